"""Simulates a policy that has no adapter of its own, by running it on a snapshot after each change."""

from __future__ import annotations

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, Node, RunningPod
from reference.cluster.features import Feature
from reference.framework import Policy
from reference.simulation.scheduler import Bound, Change, Released, SchedulerError

SUPPORTED = frozenset({Feature.TOPOLOGY, Feature.PRIORITY, Feature.SHARES, Feature.RESERVED, Feature.USER_LIMITS})


class BatchScheduler:
    """An ``OnlineScheduler`` for whole gangs. The policy sees nodes, queues and pods, but no system settings."""

    def __init__(self, cluster: Cluster, policy: Policy, options: Mapping[str, object]) -> None:
        self.name, self.knows = policy.name, policy.supported(options) & SUPPORTED
        self._cluster, self._policy, self._options = cluster, policy, options
        self._nodes: dict[str, Node] = {}
        self._waiting: dict[str, Application] = {}
        self._pods: dict[int, RunningPod] = {}
        self._numbers, self._arrivals = itertools.count(1), itertools.count()
        self._changes: list[Change] = []
        self._is_stale = False

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name], self._is_stale = node, True

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        for number, pod in list(self._pods.items()):
            if pod.node == node:
                self.pod_ended(pod.application, number, now)
                self._changes.append(Released(pod.application, number, "its node was removed"))

    def submit(self, application: Application, now: int) -> None:
        self._waiting[application.name] = replace(application, submitted=next(self._arrivals), can_preempt=False)
        self._is_stale = True

    def withdraw(self, application: str, now: int) -> None:
        self._waiting.pop(application, None)
        self._pods = {number: pod for number, pod in self._pods.items() if pod.application != application}
        self._is_stale = True

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        del self._pods[pod]
        self._is_stale = True

    def next_timer(self) -> int | None:
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        """Start the gangs that the policy admits."""
        if self._is_stale and self._waiting and self._nodes:
            self._schedule()
        changes, self._changes, self._is_stale = self._changes, [], False
        return changes

    def _schedule(self) -> None:
        running = (*(pod for pod in self._cluster.running if pod.node in self._nodes), *self._pods.values())
        snapshot = Cluster(tuple(self._nodes.values()), self._cluster.queues, tuple(self._waiting.values()), running)
        placement = self._policy.schedule(snapshot, **self._options).placement
        if placement.evictions:
            raise SchedulerError(f"{self.name} evicts pods, which needs a simulation adapter of its own")
        for each in placement.assignments:
            app = self._waiting[each.application]
            group = next(group for group in app.task_groups if group.name == each.task_group)
            for number in itertools.islice(self._numbers, each.count):
                self._pods[number] = RunningPod(
                    f"#{number}",
                    each.node,
                    app.queue,
                    group.pod_resource,
                    app.name,
                    group.name,
                    app.priority,
                    user=app.user,
                )
                self._changes.append(Bound(app.name, group.name, number, each.node))
        for name in placement.admitted:
            del self._waiting[name]
