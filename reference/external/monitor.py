"""Follows a user's scheduler through a simulation: it keeps the clock, and notices gangs that are never retried."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from typing import Final, Protocol, runtime_checkable

from reference.cluster import Application, Node
from reference.cluster.features import Feature
from reference.cluster.status import is_whole
from reference.external.errors import PolicyError
from reference.external.session import PolicySession
from reference.framework.findings import Check, Finding
from reference.framework.online import (
    Bound,
    Change,
    Closed,
    OnlineScheduler,
    Released,
    SupportsElasticGroups,
    UsesDurations,
)

_RETRIES: Final = 12
"""A policy may be backing off, so it gets more cycles after 1, 2, 4, ... seconds: for 68 minutes in all."""
_IDLE_WAKEUPS: Final = 100
"""After this many on an idle cluster, the intervals double as those of retries do, and the run can end."""
_MAX_PROBE_CYCLES: Final = 10_000


@runtime_checkable
class _Renewable(Protocol):
    def fresh(self) -> OnlineScheduler: ...


@runtime_checkable
class _Wakeable(Protocol):
    """A scheduler that calls its policy only after a change, or after ``wake``."""

    def wake(self) -> None: ...


class Monitor:
    """An ``OnlineScheduler`` around ``inner``. Within ``fresh_session``, the policy is a new instance."""

    def __init__(
        self,
        inner: OnlineScheduler,
        session: PolicySession,
        fresh_session: Callable[[], AbstractContextManager[object]],
    ) -> None:
        assert session.timeline
        self.name = inner.name
        self.knows: frozenset[Feature] = getattr(inner, "knows", frozenset())
        self._inner, self._session, self._fresh_session = inner, session, fresh_session
        self._elastic = inner if isinstance(inner, SupportsElasticGroups) else None
        self._timeline, self._record = session.timeline, session.timeline.record
        self._nodes: dict[str, Node] = {}
        self._waiting: dict[str, Application] = {}
        self._bound: dict[str, dict[int, Bound]] = {}
        self._open: dict[str, set[str]] = {}
        """The unfinished task groups of each gang that has started."""
        self._expected: dict[str, tuple[int, tuple[int, ...]]] = {}
        self._idle_cycles = 0
        self._timer: int | None = None
        self._probed: tuple[object, list[str]] = (None, [])

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name], self._idle_cycles = node, 0
        self._record("add_node", node.name, now)
        self._inner.add_node(node, now)

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        self._record("remove_node", node, now)
        self._inner.remove_node(node, now)

    def expect(self, application: str, arrival: int, durations: tuple[int, ...]) -> None:
        self._timeline.duration_ms[application], self._expected[application] = max(durations), (arrival, durations)
        if isinstance(self._inner, UsesDurations):
            self._inner.expect(application, arrival, durations)

    def submit(self, application: Application, now: int) -> None:
        name = application.name
        self._waiting[name], self._idle_cycles = application, 0
        self._timeline.gangs[name] = application
        self._record("restart" if name in self._timeline.arrival_ms else "arrive", name, now)
        self._inner.submit(application, now)

    def withdraw(self, application: str, now: int) -> None:
        self._forget(application)
        self._inner.withdraw(application, now)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._inner.pod_ended(application, pod, now)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        left = self._open.get(application, set())
        left.discard(task_group)
        if not left:
            self._forget(application)
            self._record("finish", application, now)
        if self._elastic:
            self._elastic.group_ended(application, task_group, now)

    def next_timer(self) -> int | None:
        return min((each for each in (self._inner.next_timer(), self._timer) if each is not None), default=None)

    def cycle(self, now: int) -> Sequence[Change]:
        self._timeline.now_ms = now
        if is_due := self._timer is not None and self._timer <= now:
            self._timer = None
            if isinstance(self._inner, _Wakeable):
                self._inner.wake()
        changes = self._inner.cycle(now)
        if changes:
            self._follow(changes, now)
        else:
            self._idle_cycles += is_due
            self._timer = self._next_cycle(now)
        return changes

    def _forget(self, gang: str) -> None:
        for table in (self._waiting, self._bound, self._open):
            table.pop(gang, None)

    def _follow(self, changes: Sequence[Change], now: int) -> None:
        evicted: dict[str, None] = {}
        for change in changes:
            if isinstance(change, Bound):
                self._bound.setdefault(change.application, {})[change.pod] = change
                self._idle_cycles = 0
            elif isinstance(change, Released):
                pod = self._bound.get(change.application, {}).pop(change.pod, None)
                if pod and not pod.placeholder and pod.node in self._nodes:
                    evicted[change.application] = None
            elif isinstance(change, Closed):
                self._forget(change.application)
                self._record("close", change.application, now)
        for name in evicted:
            self._record("evict", name, now)
        for name in dict.fromkeys(each.application for each in changes if isinstance(each, Bound)):
            counts = Counter(each.task_group for each in self._bound.get(name, {}).values() if not each.placeholder)
            if name in self._waiting and is_whole(self._waiting[name], counts):
                self._open[name] = {group.name for group in self._waiting.pop(name).task_groups}
                self._record("start", name, now)

    def _next_cycle(self, now: int) -> int | None:
        """Return when to run the policy again if nothing happens before."""
        wake = self._session.wake_ms if (self._session.wake_ms or 0) > now else None
        if self._open or not self._waiting:
            self._idle_cycles = 0
            return wake
        if wake is not None and (extra := self._idle_cycles - _IDLE_WAKEUPS) < _RETRIES:
            return wake if extra < 0 else max(wake, now + (1000 << extra))
        if any(self._bound.values()) or self._inner.next_timer() is not None or not (gangs := self._probe(now)):
            return None
        if self._idle_cycles < _RETRIES:
            return now + (1000 << self._idle_cycles)
        known = {each.where for each in self._session.findings if each.rule is Check.NEVER_RETRIED}
        text = "it still waits on the idle cluster, but a fresh instance of the policy starts it"
        self._session.add(Finding(Check.NEVER_RETRIED, name, text) for name in gangs if name not in known)
        return None

    def _probe(self, now: int) -> list[str]:
        """Return the gangs that a fresh instance starts on the idle cluster."""
        question = (tuple(self._nodes.values()), tuple(self._waiting), self._idle_cycles >= _RETRIES)
        if self._probed[0] != question and isinstance(self._inner, _Renewable):
            self._probed = question, []
            with suppress(PolicyError), self._fresh_session():  # a copy that fails counts as starting nothing
                self._probed = question, self._starts(self._inner.fresh(), now)
        return self._probed[1]

    def _starts(self, scheduler: OnlineScheduler, now: int) -> list[str]:
        for node in self._nodes.values():
            scheduler.add_node(node, now)
        for gang in self._waiting.values():
            if isinstance(scheduler, UsesDurations):
                scheduler.expect(gang.name, *self._expected[gang.name])
            scheduler.submit(gang, now)
        counts = {name: Counter[str]() for name in self._waiting}
        for _ in range(_MAX_PROBE_CYCLES):
            changes = scheduler.cycle(now)
            for each in changes:
                if isinstance(each, Bound) and not each.placeholder:
                    counts[each.application][each.task_group] += 1
            started = [name for name, gang in self._waiting.items() if is_whole(gang, counts[name])]
            if started or not changes:
                return started
        return []
