"""Lets a simulation run a policy that only maps a whole cluster to a placement.

A simulation speaks in events, and expects changes in return; see `reference.framework.online`. So `PolicyScheduler`
keeps the nodes, gangs and bound pods that the events describe, and makes a snapshot of them in each cycle:

    add_node(n1), submit(a), submit(b)
    cycle()        the policy gets a cluster in which a and b wait, and places a   ->  [Bound(a, pod 1, n1)]
    cycle()        it gets one in which a's pod runs and b waits, and places none  ->  []

The simulation repeats `cycle` until it returns nothing. A pod that the policy moves counts as evicted.
"""

import itertools
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Application, Assignment, Cluster, GangState, GangStatus, Node, RunningPod
from reference.cluster.features import Feature
from reference.cluster.status import Lifetime, remainder, required_pods, without_groups
from reference.framework import Policy
from reference.framework.card_ledger import CardLedger
from reference.framework.online import Bound, Change, Released
from reference.framework.serial_numbers import serial_numbers


class _GangView(NamedTuple):
    """How a snapshot shows one gang."""

    waiting: Application | None
    """The part of it that has no pods yet."""
    status: GangStatus | None
    """None unless it has a pod."""


class PolicyScheduler:
    """An ``OnlineScheduler`` around ``policy``. ``cluster`` supplies the queues and settings, and has no bound pods."""

    def __init__(self, policy: Policy, cluster: Cluster, options: Mapping[str, object]) -> None:
        self.name = policy.name
        self.knows = policy.supported(options) - {Feature.COMPOSITE}
        self._policy = policy
        self._cluster = cluster
        self._options = options

        self._nodes: dict[str, Node] = {}
        self._gangs: dict[str, Application] = {}
        self._pods: dict[str, dict[int, RunningPod]] = {}
        """The bound pods, by gang and number."""
        self.cards = CardLedger()
        """Which GPU card of its node each pod has."""
        self._views: dict[str, _GangView] = {}
        """A cache, since most gangs stay the same from cycle to cycle. Drop an entry when its view must change."""

        self._reasons: Mapping[str, str] = {}
        """Why each gang waits, as the policy said in the latest cycle."""
        self._unreported: list[Change] = []
        """The pods that were lost with their node since the latest cycle."""
        self._submission_numbers = serial_numbers()
        self._pod_numbers = serial_numbers(1)

    def fresh(self) -> PolicyScheduler:
        """Return a scheduler without nodes and gangs."""
        return PolicyScheduler(self._policy, self._cluster, self._options)

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name] = node

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        lost = {pod.name for pods in self._pods.values() for pod in pods.values() if pod.node == node}
        self._unreported += self._release(lost, "its node was removed")

    def submit(self, application: Application, now: int) -> None:
        self._gangs[application.name] = replace(application, submitted=next(self._submission_numbers))
        self._pods[application.name] = {}

    def withdraw(self, application: str, now: int) -> None:
        for table in (self._gangs, self._pods, self._views):
            table.pop(application, None)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        del self._pods[application][pod]

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        rest = without_groups(replace(self._gangs[application], min_members=None), {task_group})
        self._gangs[application] = rest
        self._views.pop(application, None)
        if not rest.task_groups:
            self.withdraw(application, now)

    def next_timer(self) -> int | None:
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        if self._unreported:  # the simulation must react to these before the policy decides again
            changes = self._unreported
            self._unreported = []
            return changes
        cluster = self._snapshot()
        if cluster is None:
            return []
        result = self._policy.run(self.cards.shown(cluster), self._options)
        placement = self.cards.accepted(cluster, result.placement)
        self._reasons = placement.pending

        victims = {eviction.victim for eviction in placement.evictions} | {move.pod for move in placement.moves}
        changes = self._release(victims, "evicted")
        for assignment in (*placement.assignments, *placement.partial):
            changes += self._bind(assignment)
        return changes

    def why_waiting(self, application: str) -> str:
        return str(self._reasons.get(application, ""))

    def _snapshot(self) -> Cluster | None:
        """Return the present cluster, or None if the policy would have nothing to decide."""
        for name in self._gangs:
            if name not in self._views:
                self._views[name] = self._view(name)
        views = [self._views[name] for name in self._gangs]
        waiting = tuple(view.waiting for view in views if view.waiting)
        if not waiting or not self._nodes:
            return None
        return replace(
            self._cluster,
            nodes=tuple(self._nodes.values()),
            applications=waiting,
            running=tuple(pod for pods in self._pods.values() for pod in pods.values()),
            statuses=tuple(view.status for view in views if view.status),
        )

    def _view(self, name: str) -> _GangView:
        gang = self._gangs[name]
        pods = self._pods[name].values()
        if not pods:
            return _GangView(waiting=gang, status=None)
        bound_by_group = Counter(pod.task_group for pod in pods)
        node_labels = {pod.task_group: self._nodes[pod.node].labels for pod in pods}
        waiting = remainder(gang, bound_by_group, node_labels)
        state = GangState.PARTLY_PLACED if waiting else GangState.RUNNING
        return _GangView(waiting, GangStatus(gang, state, required_pods(gang), lifetime=Lifetime.BATCH))

    def _release(self, victims: set[str], reason: str) -> list[Change]:
        """Remove the pods with these names, and return the change for each."""
        if not victims:  # as in most cycles
            return []
        released: list[Change] = []
        for gang, pods in self._pods.items():
            for number in [number for number, pod in pods.items() if pod.name in victims]:
                del pods[number]
                self._views.pop(gang, None)
                released.append(Released(gang, number, reason))
        return released

    def _bind(self, assignment: Assignment) -> list[Bound]:
        """Add the pods of ``assignment``, and return the change for each."""
        gang = self._gangs[assignment.application]
        group = next(group for group in gang.task_groups if group.name == assignment.task_group)
        self._views.pop(gang.name, None)
        bound = []
        for number in itertools.islice(self._pod_numbers, assignment.count):
            self._pods[gang.name][number] = RunningPod(
                name=f"{gang.name}-{group.name}-{number}",
                node=assignment.node,
                queue=gang.queue,
                resources=group.pod_resource,
                application=gang.counts_as,
                task_group=group.name,
                priority=gang.priority if group.priority is None else group.priority,
                neighbours=group.neighbours,
                namespace=gang.namespace,
                constraints=group.constraints,
                user=gang.user,
                lifetime=Lifetime.BATCH,
            )
            bound.append(Bound(gang.name, group.name, number, assignment.node))
        return bound
