"""What YuniKorn's shim remembers while it plays gangs: who its pods are, what it will do, and which pods were lost.

The *core* is the part of YuniKorn that decides, and the *shim* (gang_shim.py) is the part that creates and deletes
pods. A *placeholder* is a dummy pod that holds room for a member of a gang. Times are milliseconds on the core's clock.
"""

from collections import deque
from collections.abc import Container, Iterator
from dataclasses import dataclass, field

from reference.cluster.placement import Eviction, EvictionRule
from reference.cluster.reasons import Reason, ReasonCode
from reference.framework.reasons import pod_of
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.messages import (
    AllocationRelease,
)


@dataclass(slots=True)
class PodKeys:
    """The core knows each pod only by a *key*, such as "17". This maps keys back to the cluster."""

    unused: Iterator[str] = field(default_factory=lambda: map(str, serial_numbers(1)))
    gang_of: dict[str, Gang] = field(default_factory=dict)
    snapshot_names: dict[str, str] = field(default_factory=dict)
    """The names of the pods that were already bound in the snapshot."""


class Agenda:
    """What the shim will do after a delay. Each delay is constant, so both lists are in the order of time."""

    def __init__(self, release_ms: int, start_ms: int) -> None:
        self._release_ms = release_ms
        self._start_ms = start_ms
        self.releases: deque[tuple[int, AllocationRelease]] = deque()
        """The pods that are being deleted, each with the time at which the shim confirms that it is gone."""
        self.starts: deque[tuple[int, Gang]] = deque()
        """The gangs that need no more placeholders, each with the time at which the shim asks for its real pods."""

    def add_release(self, release: AllocationRelease, now: int) -> None:
        self.releases.append((now + self._release_ms, release))

    def add_start(self, gang: Gang, now: int) -> None:
        self.starts.append((now + self._start_ms, gang))

    def pop_release(self, now: int) -> AllocationRelease | None:
        """Take the first release that is due, if there is one."""
        return _pop_due(self.releases, now)

    def pop_start(self, now: int) -> Gang | None:
        """Take the first start that is due, if there is one."""
        return _pop_due(self.starts, now)

    def next_times(self) -> list[int]:
        """Return the times of the next release and the next start, as far as there are any."""
        return [planned[0][0] for planned in (self.releases, self.starts) if planned]


def _pop_due[T](planned: deque[tuple[int, T]], now: int) -> T | None:
    if planned and planned[0][0] <= now:
        _, item = planned.popleft()
        return item
    return None


class Losses:
    """The pods that a run has taken away. ``required_nodes`` has the gangs and pods that must run on one node."""

    def __init__(self, keys: PodKeys, required_nodes: Container[str]) -> None:
        self._keys = keys
        self._required_nodes = required_nodes
        self.evictions: list[Eviction] = []
        """The lost pods of the snapshot."""
        self.first_bindings: dict[str, int] = {}
        """By application, the number of preemptions in this run before it got its first pod."""
        self.new_victims: dict[str, int] = {}
        """The applications that got a pod and were preempted later, each with its entry in ``first_bindings``."""

    def record(self, pod: Request, gang: Gang | None, preemptor: str) -> None:
        """Note that a pod is gone. ``preemptor`` is the gang that has evicted it, or "" if there is none."""
        if preemptor:
            self._record_preemption(pod, gang, preemptor)
        if pod.key in self._keys.snapshot_names:
            self._record_loss_of_snapshot_pod(pod, gang, preemptor)

    def _record_preemption(self, pod: Request, gang: Gang | None, preemptor: str) -> None:
        earlier = self.first_bindings.get(pod.application)
        # A lost placeholder ends no start. It matters only if it was held during the first preemption delay.
        if earlier is not None and (not pod.placeholder or earlier == 0):
            self.new_victims[pod.application] = earlier
        if gang:
            text = f"a {pod_of(pod.task_group)} is preempted for {preemptor}"
            gang.preempted = Reason(text, ReasonCode.PREEMPTED, task_group=pod.task_group, preemptor=preemptor)

    def _record_loss_of_snapshot_pod(self, pod: Request, gang: Gang | None, preemptor: str) -> None:
        """It is an eviction, unless a real pod replaces it on the same node, and so takes over its name."""
        name, replacement = self._keys.snapshot_names.pop(pod.key), pod.link
        if not name:
            return
        if gang and replacement and replacement.node == pod.node:
            self._keys.snapshot_names[replacement.key] = name
            gang.recovered.add(replacement.key)
        elif preemptor:
            rule = EvictionRule.PREEMPT if preemptor in self._required_nodes else EvictionRule.RECLAIM
            self.evictions.append(Eviction(name, preemptor, rule))
        else:
            self.evictions.append(Eviction(name, "", EvictionRule.PLACEHOLDER_TIMEOUT))
