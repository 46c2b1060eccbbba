"""A counted problem with the extra detail that its objectives and inter-pod rules need."""

from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import replace

import numpy as np

from reference.cluster import Application, Cluster, Placement, TaskGroup
from reference.cluster.harm import Harm, harm_by_pod
from reference.framework.fragmentation import gpu_resource
from solver_placement.classes import movers
from solver_placement.classes.detail import Detail
from solver_placement.classes.launches import Offer
from solver_placement.classes.naming import to_packing, to_placement
from solver_placement.classes.neighbours import Apart, Even, Tags, rules_of
from solver_placement.classes.one_per_node import as_resources
from solver_placement.classes.problem import Packing, Pattern
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.comparison.scarce_resource import amount_of
from solver_placement.objectives.amount import AMOUNT, counted_resource, without_resource

GROWING = frozenset({AMOUNT, "guaranteed", "fairness", "members", "fragmentation"})
"""Objectives that pods beyond a gang's minimum can improve."""


class Question:
    """The ``problem`` for the objectives ``names``. Raises ProblemTooLarge.

    ``groups[t]`` and ``places[c]`` represent a pod class and a node class. ``base`` is the packing that changes
    nothing, and ``home[c]`` its movable pods on one node of class c. ``staying`` is the cluster without movable pods.
    Surplus pods of the classes in ``counted`` cannot be trimmed, because a rule or an objective counts them.
    """

    def __init__(self, offered: Offer, names: Sequence[str], first: frozenset[str] = frozenset()) -> None:
        self.first = first
        self.resource = counted_resource(*names)
        """What the objective ``amount`` counts."""
        self.offered, self.cluster = offered, offered.cluster
        self.movers = movers.movable(self.cluster) if "moves" in names else {}
        lifted = frozenset(pod.name for pod in self.movers.values())
        self.staying = replace(self.cluster, running=tuple(p for p in self.cluster.running if p.name not in lifted))
        harms = harm_by_pod(self.cluster) if movers.HARM in names else {}
        moving = (movers.as_gang(name, pod, harms.get(pod.name, Harm.NONE)) for name, pod in self.movers.items())
        gangs = (*self.cluster.applications, *moving)
        lowered = as_resources(replace(self.staying, applications=gangs))
        detail = replace(self._detail(lowered, names), lifted=lifted, required=first)
        self.problem = problem = reduce_cluster(replace(lowered, running=self.cluster.running), detail)
        nodes = {node.name: node for node in self.cluster.nodes}
        self.groups, self.places = problem.task_groups(), [nodes[node.members[0]] for node in problem.nodes]
        self.prices = [offered.prices.get(node.name, 0) for node in self.places]
        self.rules = rules_of(lowered, self.groups, self.places, offered.prices)
        self.base = self.pack(Placement((), ()))
        self.home = [dict(patterns[0]) if patterns else {} for patterns in self.base.nodes]
        self.moving = frozenset(t for home in self.home for t in home)
        self.counted = self.moving.union(*(r.carriers | r.selected for r in self.rules if not isinstance(r, Apart)))
        if "fragmentation" in names or (offered.prices and any(isinstance(rule, Even) for rule in self.rules)):
            self.counted = frozenset(range(len(problem.pods)))
        kinds, width = len(problem.pods), len(problem.resources)
        self.fits = np.array([node.fits for node in problem.nodes], np.int64).reshape(len(problem.nodes), kinds)
        self.requests = np.array([pod.request for pod in problem.pods], np.int64).reshape(kinds, width)
        self.free = np.array([node.free for node in problem.nodes], np.int64).reshape(len(problem.nodes), width)
        self.rows: list[list[tuple[int, int]]] = [[] for _ in problem.gangs]
        """For each gang class, pairs of limit index and coefficient."""
        for i, row in enumerate(problem.limits):
            for g, n in row.uses.items():
                self.rows[g].append((i, n))

    def _detail(self, lowered: Cluster, names: Sequence[str]) -> Detail:
        tags = Tags(lowered)

        def gang_tag(app: Application) -> Hashable:
            return "priority" in names and app.priority, "fairness" in names and app.namespace, app.name in self.first

        def pod_tag(group: TaskGroup) -> Hashable:
            amount = self.resource and amount_of(self.resource, group.pod_resource)
            return tags.pod(group), amount, group.name == movers.GROUP and group.role

        home: dict[str, Counter[Hashable]] = {node.name: Counter() for node in lowered.nodes}
        for app in lowered.applications[len(self.cluster.applications) :]:
            (group,) = app.task_groups
            home[self.movers[app.name].node][group.min_resource, group.constraints, pod_tag(group)] += 1
        idle = _idle(self.staying) if "fragmentation" in names else {}
        launches = {
            name: (price, "size" in names and self.offered.types[name]) for name, price in self.offered.prices.items()
        }
        node_tags = {
            n.name: (launches.get(n.name), tags.node(n), frozenset(home[n.name].items()), idle.get(n.name))
            for n in lowered.nodes
        }
        grow = bool(GROWING.intersection(without_resource(names)) or tags.company)
        return Detail(gang_tag, pod_tag, node_tags, grow, lowered.topologies if "topology" in names else None)

    def pack(self, placement: Placement) -> Packing:
        """Convert a valid placement to a packing."""
        return to_packing(self.problem, movers.with_gangs(placement, self.movers))

    def invert(self, packing: Packing, left_out: str) -> Placement:
        """Like ``Problem.invert``, and also derive the moves."""
        gangs = (gang for gang in self.problem.gangs if gang.queue == movers.NO_QUEUE)
        class_of = {name: gang.pods[0][0] for gang in gangs for name in gang.members}
        return movers.with_moves(to_placement(self.problem, packing, left_out), self.movers, class_of)


def census(question: Question, packing: Packing) -> Counter[tuple[int, Pattern]]:
    """Count the nodes of each class by pattern, including the empty pattern."""
    found = Counter((c, pattern) for c, patterns in enumerate(packing.nodes) for pattern in patterns)
    for c, (node, patterns) in enumerate(zip(question.problem.nodes, packing.nodes, strict=True)):
        if node.count > len(patterns):
            found[c, ()] = node.count - len(patterns)
    return found


def running_gpus(cluster: Cluster) -> dict[str, list[int]]:
    """Return the GPU requests of the running pods on each node, in thousandths."""
    gpu = gpu_resource(cluster.nodes) or ""
    held: dict[str, list[int]] = {node.name: [] for node in cluster.nodes}
    for pod in cluster.running:
        if amount := pod.resources.amount(gpu):
            held[pod.node].append(amount)
    return held


def _idle(cluster: Cluster) -> dict[str, Hashable]:
    """Return the properties of each node that its fragmentation depends on."""
    free, held = cluster.free_by_node(), running_gpus(cluster)
    constraints = {group.constraints for app in cluster.applications for group in app.task_groups}
    return {
        node.name: (free[node.name], tuple(sorted(held[node.name])), frozenset(filter(node.admits, constraints)))
        for node in cluster.nodes
    }
