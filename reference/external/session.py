"""One run of a user's policy: its instance, its clock, and what the checks have found."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Application, Cluster
from reference.external.instance import PolicyInstance
from reference.framework.context import DEFAULT_DURATION_MS, Context, Decision, EventKind, HistoryEvent
from reference.framework.findings import Finding

_current: Final[ContextVar[PolicySession | None]] = ContextVar("session", default=None)


@dataclass
class Timeline:
    """The clock of a simulation, and the events so far."""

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
        gangs = [*running, *(app.name for app in cluster.applications)]
        return Context(
            self.now_ms,
            {name: self.arrival_ms.get(name, 0) for name in gangs},
            {name: self.duration_ms.get(name, DEFAULT_DURATION_MS) for name in gangs},
            {name: self.start_ms.get(name, self.now_ms if name in self.arrival_ms else 0) for name in running},
        )


@dataclass
class PolicySession:
    """``owner`` is the target of the guard whose calls belong to the run. A single decision has no ``timeline``."""

    owner: object
    instance: PolicyInstance
    timeline: Timeline | None = None
    decisions: list[Decision] | None = None
    """None unless a property needs them."""
    findings: list[Finding] = field(default_factory=list)
    inputs: list[Cluster] | None = None
    """The cluster of each call, if the caller wants them."""
    calls: int = 0
    evicting_calls: int = 0
    wake_ms: int | None = None
    """When the policy wants its next cycle."""

    @staticmethod
    def of(owner: object) -> PolicySession | None:
        """Return the active session of a policy."""
        found = _current.get()
        return found if found and found.owner is owner else None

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

    def add(self, findings: Iterable[Finding]) -> None:
        """Keep findings, with the time."""
        now = self.timeline.now_ms if self.timeline else 0
        self.findings += (replace(each, message=f"at {now:,} ms, {each.message}") for each in findings)
