"""Tracks across decisions how long pending nodes have been unneeded, because nothing reports their idle time."""

from collections.abc import Sequence
from dataclasses import replace

from reference.schedulers.ray.node import NodeStatus, SchedulingNode, TerminationCause
from reference.schedulers.ray.request import InstanceStatus

_PROGRESS = (InstanceStatus.QUEUED, InstanceStatus.ALLOCATED, InstanceStatus.RAY_INSTALLING)
"""The statuses of pending nodes that can be given up, least advanced first."""


class PendingIdle:
    """By node type, the times in milliseconds since which pending nodes have been unneeded, oldest first.

    Which of several identical nodes gets a request is arbitrary, so only counts are tracked: at least k nodes have been
    unneeded at every decision since the k-th time.
    """

    def __init__(self) -> None:
        self._since: dict[str, list[int]] = {}

    def told(self, nodes: Sequence[SchedulingNode], now_ms: int) -> list[SchedulingNode]:
        """Return the nodes with the idle times of the unneeded ones set. The least advanced gets the longest."""
        unneeded: dict[str, list[int]] = {}
        for place, node in enumerate(nodes):
            pending = node.instance_status in _PROGRESS
            if pending and node.status is NodeStatus.SCHEDULABLE and not node.is_head and not any(node.scheduled):
                unneeded.setdefault(node.node_type, []).append(place)
        since = {}
        result = list(nodes)
        for node_type, places in unneeded.items():
            before = self._since.get(node_type, [])[: len(places)]
            times = since[node_type] = before + [now_ms] * (len(places) - len(before))
            ordered = sorted(places, key=lambda place: _PROGRESS.index(nodes[place].instance_status or _PROGRESS[0]))
            for place, at in zip(ordered, times, strict=True):
                result[place] = replace(nodes[place], idle_ms=now_ms - at)
        self._since = since
        return result

    def forget(self, nodes: Sequence[SchedulingNode]) -> None:
        """Drop the oldest time for each pending node that is terminated as idle."""
        for node in nodes:
            gone = node.cause is TerminationCause.IDLE and node.instance_status in _PROGRESS
            if gone and self._since.get(node.node_type):
                self._since[node.node_type].pop(0)
