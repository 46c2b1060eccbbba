"""Simulates a policy that decides on snapshots: each cycle gives it the present cluster."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, Assignment, Cluster, GangState, GangStatus, Node, RunningPod
from reference.cluster.features import Feature
from reference.cluster.status import Lifetime, remainder, required_pods, without_groups
from reference.framework import Policy
from reference.framework.card_ledger import CardLedger
from reference.framework.online import Bound, Change, Released
from reference.framework.serial_numbers import serial_numbers


class PolicyScheduler:
    """An ``OnlineScheduler`` for a cluster without bound pods. A pod that the policy moves counts as evicted."""

    def __init__(self, policy: Policy, cluster: Cluster, options: Mapping[str, object]) -> None:
        self.name, self.knows = policy.name, policy.supported(options) - {Feature.COMPOSITE}
        self._policy, self._cluster, self._options = policy, cluster, options
        self._nodes: dict[str, Node] = {}
        self._gangs: dict[str, Application] = {}
        self._pods: dict[str, dict[int, RunningPod]] = {}
        self._views: dict[str, tuple[Application | None, GangStatus | None]] = {}
        """What waits of each gang, and its status. An entry is dropped when the gang changes."""
        self._reasons: Mapping[str, str] = {}
        self.cards = CardLedger()
        self._submissions = serial_numbers()
        self._numbers, self._lost = serial_numbers(1), list[Change]()

    def fresh(self) -> PolicyScheduler:
        """Return a scheduler without nodes and gangs."""
        return PolicyScheduler(self._policy, self._cluster, self._options)

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name] = node

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        lost = {pod.name for pods in self._pods.values() for pod in pods.values() if pod.node == node}
        self._lost += self._release(lost, "its node was removed")

    def submit(self, application: Application, now: int) -> None:
        self._gangs[application.name] = replace(application, submitted=next(self._submissions))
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
        if self._lost:
            changes, self._lost = self._lost, []
            return changes
        views = [self._views.get(name) or self._views.setdefault(name, self._view(name)) for name in self._gangs]
        waiting = tuple(rest for rest, _ in views if rest)
        if not waiting or not self._nodes:
            return []
        cluster = replace(
            self._cluster,
            nodes=tuple(self._nodes.values()),
            applications=waiting,
            running=tuple(pod for pods in self._pods.values() for pod in pods.values()),
            statuses=tuple(status for _, status in views if status),
        )
        placement = self.cards.accepted(cluster, self._policy.run(self.cards.shown(cluster), self._options).placement)
        self._reasons = placement.pending
        victims = {*(each.victim for each in placement.evictions), *(each.pod for each in placement.moves)}
        bound = (pod for each in (*placement.assignments, *placement.partial) for pod in self._bind(each))
        return [*self._release(victims, "evicted"), *bound]

    def why_waiting(self, application: str) -> str:
        return str(self._reasons.get(application, ""))

    def _view(self, name: str) -> tuple[Application | None, GangStatus | None]:
        gang, pods = self._gangs[name], self._pods[name].values()
        if not pods:
            return gang, None
        labels = {pod.task_group: self._nodes[pod.node].labels for pod in pods}
        rest = remainder(gang, Counter(pod.task_group for pod in pods), labels)
        state = GangState.PARTLY_PLACED if rest else GangState.RUNNING
        return rest, GangStatus(gang, state, required_pods(gang), lifetime=Lifetime.BATCH)

    def _release(self, victims: set[str], reason: str) -> list[Change]:
        own = self._pods.items() if victims else ()
        found = [(gang, number) for gang, pods in own for number, pod in pods.items() if pod.name in victims]
        for gang, number in found:
            del self._pods[gang][number]
            self._views.pop(gang, None)
        return [Released(gang, number, reason) for gang, number in found]

    def _bind(self, assignment: Assignment) -> Iterator[Bound]:
        gang = self._gangs[assignment.application]
        group = next(each for each in gang.task_groups if each.name == assignment.task_group)
        self._views.pop(gang.name, None)
        for number in itertools.islice(self._numbers, assignment.count):
            self._pods[gang.name][number] = RunningPod(
                f"{gang.name}-{group.name}-{number}",
                assignment.node,
                gang.queue,
                group.pod_resource,
                gang.counts_as,
                group.name,
                gang.priority if group.priority is None else group.priority,
                group.neighbours,
                gang.namespace,
                group.constraints,
                gang.user,
                lifetime=Lifetime.BATCH,
            )
            yield Bound(gang.name, group.name, number, assignment.node)
