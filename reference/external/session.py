"""One run of a user's scheduling policy: its state, its clock, and what the checks have found.

A policy may remember things from cycle to cycle of a simulation, but not from one simulation to the next. The
simulation knows nothing of that, and just calls the policy's `Guard`. So whoever starts the run makes a session active,
and the guard looks it up:

    session = PolicySession(guard.target, PolicyInstance(name, target), Timeline())
    with session.active():
        simulate(...)        # each call of the guard finds the session with PolicySession.of(guard.target)
    session.findings         # what the checks have found in all those calls

A call outside any such block gets a session of its own, which has no `Timeline`. The active session is kept in a
context variable, so threads and nested runs do not mix.
"""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Application, Cluster
from reference.external.instance import PolicyInstance
from reference.framework.context import DEFAULT_DURATION_MS, Context, Decision, EventKind, HistoryEvent
from reference.framework.findings import Finding
from reference.framework.result import ScheduleResult

_current: Final[ContextVar[PolicySession | None]] = ContextVar("session", default=None)


@dataclass
class Timeline:
    """The clock of a simulation, and the events so far. `monitor` keeps it up to date. The tables are by gang."""

    now_ms: int = 0
    gangs: dict[str, Application] = field(default_factory=dict)
    duration_ms: dict[str, int] = field(default_factory=dict)
    arrival_ms: dict[str, int] = field(default_factory=dict)
    start_ms: dict[str, int] = field(default_factory=dict)
    events: list[HistoryEvent] = field(default_factory=list)

    def record(self, kind: EventKind, name: str, now: int) -> None:
        """Add an event."""
        self.now_ms = now
        self.events.append(HistoryEvent(now, kind, name))
        if kind == "arrive":
            self.arrival_ms[name] = now
        elif kind == "start":
            self.start_ms[name] = now

    def context(self, cluster: Cluster) -> Context:
        """Return the times of the gangs in ``cluster``. Work that is no job of the run is there from time 0."""
        running = dict.fromkeys(pod.application for pod in cluster.running)
        gangs = [*running, *(gang.name for gang in cluster.applications)]
        return Context(
            now_ms=self.now_ms,
            arrival_ms={name: self.arrival_ms.get(name, 0) for name in gangs},
            duration_ms={name: self.duration_ms.get(name, DEFAULT_DURATION_MS) for name in gangs},
            start_ms={name: self._start_of(name) for name in running},
        )

    def _start_of(self, gang: str) -> int:
        """Return when a gang with running pods has started. If it has only some of its pods, that is now."""
        if gang in self.start_ms:
            return self.start_ms[gang]
        return self.now_ms if gang in self.arrival_ms else 0


@dataclass
class PolicySession:
    """One run. Its caller may ask for ``decisions`` and ``inputs`` by giving empty lists."""

    owner: object
    """The target of the guard whose calls belong to the run. The calls of any other policy do not."""
    instance: PolicyInstance
    timeline: Timeline | None = None
    decisions: list[Decision] | None = None
    """Each decision so far, if a property of the whole history needs them."""
    findings: list[Finding] = field(default_factory=list)
    inputs: list[Cluster] | None = None
    """The cluster of each call, if the caller wants them."""
    calls: int = 0
    evicting_calls: int = 0
    wake_ms: int | None = None
    """When the policy has asked, in its latest call, to get its next cycle."""

    @staticmethod
    def of(owner: object) -> PolicySession | None:
        """Return the active session, if it is one of this policy."""
        session = _current.get()
        return session if session and session.owner is owner else None

    @contextmanager
    def active(self) -> Iterator[PolicySession]:
        """Make every call of the policy in the block part of this session. Then close the policy's instance."""
        token = _current.set(self)
        try:
            yield self
        finally:
            _current.reset(token)
            self.instance.close()

    def context(self, cluster: Cluster) -> Context:
        """Return the context of a cycle."""
        times = self.timeline.context(cluster) if self.timeline else Context.of_snapshot(cluster)
        return replace(times, state=self.instance.state)

    def decide(
        self, cluster: Cluster, options: Mapping[str, object], *, seconds: float, hint: str, keep_alive: bool
    ) -> ScheduleResult:
        """Call the policy once, and record the call. Takes and raises what `PolicyInstance.decide` does."""
        if self.inputs is not None:
            self.inputs.append(cluster)  # first, so that it is there if the policy crashes

        # Most policies take no context, and making one costs a pass over the gangs. So it is made on demand.
        given_contexts: list[Context] = []

        def give_context() -> Context:
            given_contexts.append(self.context(cluster))
            return given_contexts[-1]

        result = self.instance.decide(cluster, give_context, options, seconds=seconds, hint=hint, keep_alive=keep_alive)
        wake_times = [time for context in given_contexts for time in context.wake_ms if time > context.now_ms]
        self.wake_ms = min(wake_times, default=None)
        self.calls += 1
        if result.placement.evictions:
            self.evicting_calls += 1
        return result

    def keep_decision(self, decision: Decision) -> None:
        """Add to ``decisions``, if those are wanted."""
        if self.decisions is not None:
            self.decisions.append(decision)

    def add(self, findings: Iterable[Finding]) -> None:
        """Keep findings, each with the present time in its message."""
        now = self.timeline.now_ms if self.timeline else 0
        for finding in findings:
            self.findings.append(replace(finding, message=f"at {now:,} ms, {finding.message}"))
