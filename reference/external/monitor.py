"""Follows a user's scheduler through a simulation: it keeps the clock, and notices gangs that are never retried.

`Monitor` stands between the simulation and the scheduler, and passes every event on. It has three jobs:

1. It records arrivals, starts and ends in the session's `Timeline`, from which the policy and its properties get times.
2. It gives the policy a cycle at the time for which that has asked with ``context.wake_at``.
3. It looks for a lost gang, which is a common bug in a scheduler with state:

       t=0    b does not fit beside a, and the policy notes that b has failed
       t=60   a ends and the cluster is idle, but the policy skips b for ever

   But b may also be too large for the cluster. So we *probe*: a fresh instance of the policy gets the same nodes and
   waiting gangs. If that starts b, the old one gets some more cycles, in case it is backing off. If b then still waits,
   that is the finding NEVER_RETRIED.

The events and changes are those of `reference.framework.online`. Times are in milliseconds.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from typing import Final, NamedTuple, Protocol, runtime_checkable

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
"""Ends the probe of a scheduler that keeps changing something, and never starts a gang."""


@runtime_checkable
class _Renewable(Protocol):
    def fresh(self) -> OnlineScheduler: ...


@runtime_checkable
class _Wakeable(Protocol):
    """A scheduler that calls its policy only after a change, or after ``wake``."""

    def wake(self) -> None: ...


class _ProbeInput(NamedTuple):
    """What a probe depends on. It is repeated only if this changes, because a fresh instance may need a new process."""

    nodes: tuple[Node, ...]
    waiting: tuple[str, ...]
    is_final: bool
    """The probe before a finding is made anew, because the fresh instance's answer may depend on the time."""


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
        self._inner = inner
        self._elastic = inner if isinstance(inner, SupportsElasticGroups) else None
        self._session = session
        self._fresh_session = fresh_session
        self._timeline = session.timeline

        # The cluster, as the events and changes so far describe it.
        self._nodes: dict[str, Node] = {}
        self._waiting: dict[str, Application] = {}
        self._bound: dict[str, dict[int, Bound]] = {}
        """The pods, by gang and number."""
        self._running_groups: dict[str, set[str]] = {}
        """The unfinished task groups of each gang that has started."""
        self._expected: dict[str, tuple[int, tuple[int, ...]]] = {}
        """The arrival and the durations of each gang, to be told to a fresh instance."""

        # The cycles that we add.
        self._timer: int | None = None
        self._idle_cycles = 0
        """How many of them have changed nothing, since the last new node, gang or pod."""
        self._probe_input: _ProbeInput | None = None
        self._started_in_probe: list[str] = []

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name] = node
        self._idle_cycles = 0
        self._timeline.record("add_node", node.name, now)
        self._inner.add_node(node, now)

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        self._timeline.record("remove_node", node, now)
        self._inner.remove_node(node, now)

    def expect(self, application: str, arrival: int, durations: tuple[int, ...]) -> None:
        self._timeline.duration_ms[application] = max(durations)
        self._expected[application] = (arrival, durations)
        if isinstance(self._inner, UsesDurations):
            self._inner.expect(application, arrival, durations)

    def submit(self, application: Application, now: int) -> None:
        name = application.name
        self._waiting[name] = application
        self._idle_cycles = 0
        self._timeline.gangs[name] = application
        self._timeline.record("restart" if name in self._timeline.arrival_ms else "arrive", name, now)
        self._inner.submit(application, now)

    def withdraw(self, application: str, now: int) -> None:
        self._forget(application)
        self._inner.withdraw(application, now)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._inner.pod_ended(application, pod, now)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        left = self._running_groups.get(application, set())
        left.discard(task_group)
        if not left:
            self._forget(application)
            self._timeline.record("finish", application, now)
        if self._elastic:
            self._elastic.group_ended(application, task_group, now)

    def next_timer(self) -> int | None:
        timers = [timer for timer in (self._inner.next_timer(), self._timer) if timer is not None]
        return min(timers, default=None)

    def cycle(self, now: int) -> Sequence[Change]:
        self._timeline.now_ms = now
        is_our_timer = self._timer is not None and self._timer <= now
        if is_our_timer:
            self._timer = None
            if isinstance(self._inner, _Wakeable):
                self._inner.wake()
        changes = self._inner.cycle(now)
        if changes:  # the simulation then calls again, until there are none
            self._follow(changes, now)
            return changes
        if is_our_timer:
            self._idle_cycles += 1
        self._timer = self._next_cycle(now)
        return changes

    def _forget(self, gang: str) -> None:
        for table in (self._waiting, self._bound, self._running_groups):
            table.pop(gang, None)

    def _follow(self, changes: Sequence[Change], now: int) -> None:
        """Apply the changes to our picture of the cluster, and record what they mean for each gang."""
        gaining_pods = []
        evicted = []
        for change in changes:
            if isinstance(change, Bound):
                self._bound.setdefault(change.application, {})[change.pod] = change
                self._idle_cycles = 0
                gaining_pods.append(change.application)
            elif isinstance(change, Released):
                pod = self._bound.get(change.application, {}).pop(change.pod, None)
                if pod and not pod.placeholder and pod.node in self._nodes:  # otherwise it was lost with its node
                    evicted.append(change.application)
            elif isinstance(change, Closed):
                self._forget(change.application)
                self._timeline.record("close", change.application, now)
        for name in dict.fromkeys(evicted):
            self._timeline.record("evict", name, now)
        for name in dict.fromkeys(gaining_pods):
            self._start_if_whole(name, now)

    def _start_if_whole(self, name: str, now: int) -> None:
        pods = self._bound.get(name, {}).values()
        real_pods = Counter(pod.task_group for pod in pods if not pod.placeholder)
        if name in self._waiting and is_whole(self._waiting[name], real_pods):
            gang = self._waiting.pop(name)
            self._running_groups[name] = {group.name for group in gang.task_groups}
            self._timeline.record("start", name, now)

    # ---- the cycles that we add

    def _next_cycle(self, now: int) -> int | None:
        """Return when to run the policy again if nothing happens before. If we give up, add the findings."""
        requested = self._session.wake_ms
        if requested is not None and requested <= now:
            requested = None
        if self._running_groups or not self._waiting:  # a gang will end and cause a cycle, or nothing is to be done
            self._idle_cycles = 0
            return requested

        # Gangs wait on an idle cluster. A policy that keeps asking for cycles must not keep the run alive for ever.
        if requested is not None:
            if self._idle_cycles < _IDLE_WAKEUPS:
                return requested
            if self._idle_cycles < _IDLE_WAKEUPS + _RETRIES:
                return max(requested, now + _backoff_ms(self._idle_cycles - _IDLE_WAKEUPS))

        if any(self._bound.values()) or self._inner.next_timer() is not None:  # it is not idle after all
            return None
        lost_gangs = self._probe(now)
        if not lost_gangs:
            return None
        if self._idle_cycles < _RETRIES:
            return now + _backoff_ms(self._idle_cycles)
        self._report_never_retried(lost_gangs)
        return None

    def _report_never_retried(self, gangs: list[str]) -> None:
        reported = {finding.where for finding in self._session.findings if finding.rule is Check.NEVER_RETRIED}
        text = "it still waits on the idle cluster, but a fresh instance of the policy starts it"
        self._session.add(Finding(Check.NEVER_RETRIED, name, text) for name in gangs if name not in reported)

    def _probe(self, now: int) -> list[str]:
        """Return the gangs that a fresh instance starts on the idle cluster."""
        given = _ProbeInput(tuple(self._nodes.values()), tuple(self._waiting), is_final=self._idle_cycles >= _RETRIES)
        if given != self._probe_input and isinstance(self._inner, _Renewable):
            self._probe_input = given
            self._started_in_probe = []
            with suppress(PolicyError), self._fresh_session():  # a copy that fails counts as starting nothing
                self._started_in_probe = self._first_started_by(self._inner.fresh(), now)
        return self._started_in_probe

    def _first_started_by(self, scheduler: OnlineScheduler, now: int) -> list[str]:
        """Give a new scheduler the nodes and the waiting gangs, and return the first gangs that it starts."""
        for node in self._nodes.values():
            scheduler.add_node(node, now)
        for gang in self._waiting.values():
            if isinstance(scheduler, UsesDurations):
                scheduler.expect(gang.name, *self._expected[gang.name])
            scheduler.submit(gang, now)
        counts = {name: Counter[str]() for name in self._waiting}
        for _ in range(_MAX_PROBE_CYCLES):
            changes = scheduler.cycle(now)
            for change in changes:
                if isinstance(change, Bound) and not change.placeholder:
                    counts[change.application][change.task_group] += 1
            started = [name for name, gang in self._waiting.items() if is_whole(gang, counts[name])]
            if started or not changes:
                return started
        return []


def _backoff_ms(retries_so_far: int) -> int:
    """Return 1, 2, 4, ... seconds."""
    return 1000 << retries_so_far
