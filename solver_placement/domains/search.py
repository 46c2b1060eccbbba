"""Runs the ruin-and-recreate search on a cluster, and bounds its result."""

# float: seconds and temperatures
import itertools
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

import numpy as np

from reference.cluster import Application, Cluster, Placement, TaskGroup
from reference.cluster.neighbours import ALONE
from solver_placement.answer import Phase, left_out
from solver_placement.classes.detail import Detail
from solver_placement.classes.problem import Problem
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.domains import MANY_NODE_CLASSES
from solver_placement.domains.rules import GangRules, separate
from solver_placement.domains.tables import Layout, State
from solver_placement.effort import Effort
from solver_placement.methods.arrays import Arrays
from solver_placement.methods.pooled import pooled
from solver_placement.methods.prices import bound_at

MAX_PODS = 2_000_000
MAX_DEVICES = 256
"""The search has a record for each pod, and a load for each device of a node."""

MAX_CELLS = 1_000_000
"""The other methods follow if their pod classes times their node classes are at most this many."""

FEW_GANGS = 30
"""With fewer, counting or CP-SAT usually ends before the kernel has loaded."""

STEP = 5_000_000
"""The most work between two looks at the clock: about a twentieth of a second."""

WORK_PER_NODE = 20_000
"""The length of the first round of annealing. Each later round is twice as long."""

TEMPERATURE = 0.15
"""At the start of a round, relative to the median weight of a pod."""


@dataclass(frozen=True, slots=True)
class Searched:
    """A placement with its weight and nodes. If ``is_final``, no other method is likely to do better in time."""

    placement: Placement
    phases: tuple[Phase, Phase]
    is_final: bool
    loading: float
    """The seconds that it took to load or compile the kernel. They do not count against the time limit."""


def search_domains(
    cluster: Cluster, effort: Effort, *, is_only_start: bool = False, is_optional: bool = False
) -> Searched | None:
    """Maximise the weight, then minimise the nodes. Return None if the search does not suit the cluster.

    With ``is_only_start``, there are other objectives, and the search leaves time for them. If it ``is_optional``, a
    few gangs are left to the other methods.
    """
    relaxed, rules = separate(cluster)
    problem = reduce_cluster(relaxed, Detail(gang_tag=lambda app: (rules.get(app.name), _unlabelled_groups(app))))
    has_rules = any(own.scopes or own.apart for own in rules.values())
    if not (has_rules or len(problem.nodes) >= MANY_NODE_CLASSES) or not _is_representable(problem):
        return None
    layout = Layout(relaxed, problem, rules)
    is_large = _cells(cluster, layout, rules) > MAX_CELLS
    if not layout.ways or (is_optional and not is_large and len(cluster.applications) < FEW_GANGS):
        return None
    is_whole = len(rules) == len(cluster.applications) and not is_only_start
    is_alone = is_whole and is_large and has_rules
    search = _Search(layout, effort if is_alone else effort.until(0.6 * effort.left()))
    search.raise_weight(is_alone=is_alone)
    if is_whole and effort.fewest_nodes and (is_alone or search.effort.reached(search.weight, search.bound)):
        search.effort = search.effort.for_tie_break()
        search.lower_nodes(is_alone=is_alone)
    phases = (
        Phase("admission", "maximise", search.weight, search.bound),
        Phase("nodes", "minimise", search.nodes, search.nodes_bound),
    )
    is_settled = all(effort.reached(each.value, each.bound) for each in phases[: 1 + effort.fewest_nodes])
    return Searched(search.placement(), phases, is_alone or (is_settled and not is_only_start), search.loading)


def _unlabelled_groups(app: Application) -> tuple[TaskGroup, ...]:
    """Return the task groups that the gangs of a family must share, as the layout takes them from the first gang."""
    return tuple(replace(group, neighbours=ALONE) for group in app.task_groups)


def _is_representable(problem: Problem) -> bool:
    """Return whether the search can hold the problem: each gang has pods, and at most one resource has devices."""
    devices = {(r, each.count) for node in problem.nodes for r, each in enumerate(node.devices) if each}
    return (
        bool(problem.gangs and problem.nodes)
        and all(gang.pods for gang in problem.gangs)
        and sum(pod.total for pod in problem.pods) <= MAX_PODS
        and len({r for r, _ in devices}) <= 1
        and all(count <= MAX_DEVICES for _, count in devices)
    )


def _cells(cluster: Cluster, layout: Layout, rules: Mapping[str, GangRules]) -> int:
    """Estimate the size of the problem that has a pod class for each domain, and for each gang with its own labels."""
    problem = layout.problem
    domains = max((layout.domains(scope.keys) for own in set(rules.values()) for scope in own.scopes), default=1)
    labelled = sum(any(g.neighbours.has_required_rules for g in app.task_groups) for app in cluster.applications)
    nodes = len(layout.names) if labelled else min(len(layout.names), len(problem.nodes) * domains)
    return (len(problem.pods) + labelled) * domains * nodes


class _Search:
    def __init__(self, layout: Layout, effort: Effort) -> None:
        began = time.monotonic()
        from solver_placement.domains.kernel import anneal
        from solver_placement.domains.scratch import scratch_for
        from solver_placement.methods.compiled import compiled_for

        self.loading = time.monotonic() - began
        possible = (replace(g, weight=0) if i in layout.impossible else g for i, g in enumerate(layout.problem.gangs))
        self._layout, self._problem = layout, replace(layout.problem, gangs=tuple(possible))
        self._arrays = Arrays(self._problem) if layout.impossible else layout.arrays
        prices = pooled(self._arrays, None, effort.until(0.3 * effort.left()))
        self.bound, self.nodes_bound = min(bound_at(self._problem, prices, None), self._problem.everything), 0
        self._tables = tables = layout.tables(prices.pods)
        self._state, self._scratch = layout.empty(tables), scratch_for(tables, effort.seed)
        self._best = layout.empty(tables)
        """The heaviest state at the end of a step. The search for fewer nodes starts there."""
        self._step = min(STEP, WORK_PER_NODE * len(layout.names) // 4)
        self._temperature = TEMPERATURE * float(np.median(tables.ways["weight"] / tables.ways["pods"]))
        began = time.monotonic()
        self._anneal = compiled_for(anneal, tables, self._state, self._scratch, 0, 0.0, 0, 0)
        self.loading += time.monotonic() - began
        self.effort = replace(effort, deadline=effort.deadline + self.loading)

    @property
    def weight(self) -> int:
        return int(self._scratch.best.weight)

    @property
    def nodes(self) -> int:
        return int(self._scratch.best.nodes)

    def placement(self) -> Placement:
        why = left_out(self.weight == self.bound)
        return self._layout.placement(self._tables, self._scratch.best_way, self._scratch.best_node, why)

    def raise_weight(self, *, is_alone: bool) -> None:
        """Anneal until the weight is close to its bound. If other methods follow, stop once it no longer grows."""
        effort, is_priced = self.effort.for_weight() if is_alone else self.effort, False
        for has_stalled, temperature in self._steps(effort):
            effort.watch.tell(self.weight, self.bound)
            if effort.reached(self.weight, self.bound) or (has_stalled and not is_alone):
                return
            if has_stalled and not is_priced:
                self._price_patterns(effort.until(0.4 * effort.left()))
                is_priced = True
            self._run(temperature, self.bound - int(effort.gap * self.bound), len(self._layout.names))

    def lower_nodes(self, *, is_alone: bool) -> None:
        """Look for fewer nodes with the same weight."""
        effort, weight = self.effort, -1
        self._state = State(*(part.copy() for part in self._best))
        for has_stalled, _ in self._steps(effort):
            if weight != self.weight:  # a placement on fewer nodes may also be heavier
                weight = self.weight
                prices = pooled(self._arrays, weight, effort.until(0.3 * effort.left()))
                self.nodes_bound = max(self.nodes_bound, -bound_at(self._problem, prices, weight))
            effort.watch.phase = "nodes"
            effort.watch.tell(self.nodes, self.nodes_bound)
            if effort.reached(self.nodes, self.nodes_bound) or (has_stalled and not is_alone):
                return
            self._run(0.0, weight, self.nodes_bound)

    def _run(self, temperature: float, weight: int, nodes: int) -> None:
        self._anneal(self._tables, self._state, self._scratch, self._step, temperature, weight, nodes)
        if self._state.totals.weight > self._best.totals.weight:
            self._best = State(*(part.copy() for part in self._state))

    def _steps(self, effort: Effort) -> Iterator[tuple[bool, float]]:
        """Yield for each step whether the round before it gained under a thousandth, and its temperature."""

        def rounds() -> Iterator[tuple[bool, float]]:
            length, has_stalled = WORK_PER_NODE * len(self._layout.names) // self._step, False
            while True:
                weight, nodes = self.weight, self.nodes
                yield from ((has_stalled, self._temperature * (1 - step / length)) for step in range(1, length + 1))
                has_stalled = 1000 * (self.weight - weight) <= weight and 1000 * (nodes - self.nodes) <= nodes
                length *= 2

        # The first step is taken even without time, so that there is a placement.
        steps = enumerate(itertools.islice(rounds(), effort.steps))
        return (each for _, each in itertools.takewhile(lambda step: not step[0] or effort.left() > 0, steps))

    def _price_patterns(self, effort: Effort) -> None:
        """Lower the bound by column generation, which knows what single nodes can hold."""
        from solver_placement.methods.phase import Phase as Columns

        columns = Columns(self._problem, None, self._problem.empty(), effort)
        columns.step(columns.generate)
        self.bound = min(self.bound, columns.bound)
