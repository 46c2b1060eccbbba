"""Gives a user's policy a new instance, a clock and the checks of a history, for the length of one simulation."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, replace

from reference.cluster import Cluster
from reference.external.copies import copy_with_state
from reference.external.files import HostedObject
from reference.external.guard import Guard
from reference.external.imports import LocalObject
from reference.external.instance import PolicyInstance, Target
from reference.external.monitor import Monitor
from reference.external.properties import check_history
from reference.external.session import PolicySession, Timeline
from reference.framework.context import History
from reference.framework.findings import Finding, accepting
from reference.framework.online import OnlineScheduler
from reference.framework.policy import PolicyName


def fresh_targets(guard: Guard) -> Callable[[], Target]:
    """Return a function that makes independent copies: of a file just after its import, or of an object as it is."""
    if isinstance(guard.target, HostedObject | LocalObject):
        return guard.target.fresh
    return functools.partial(copy_with_state, copy_with_state(guard.target))


@dataclass
class Monitored:
    """The ``scheduler`` to simulate. ``findings`` are complete when the run has ended."""

    scheduler: OnlineScheduler
    session: PolicySession | None = None
    findings: tuple[Finding, ...] = ()


@contextmanager
def monitored(
    scheduler: OnlineScheduler,
    options: Mapping[str, object] | None,
    cluster: Cluster,
    *,
    target: Target | None = None,
    fresh: Callable[[], Target] | None = None,
) -> Iterator[Monitored]:
    """Simulate within the block. The scheduler of a bundled policy is left as it is.

    ``target`` is the copy of the policy to run, and ``fresh`` returns others.
    """
    policy = scheduler.name.policy if isinstance(scheduler.name, PolicyName) else None
    if policy is None or not isinstance(guard := policy.schedule, Guard):
        yield Monitored(scheduler)
        return
    settings, new = guard.settings(options or {}), fresh or fresh_targets(guard)
    timeline = Timeline()
    is_used = (
        guard.target.file.is_used if isinstance(guard.target, HostedObject) else isinstance(guard.target, LocalObject)
    )
    instance = PolicyInstance(guard.name, target or (new() if is_used else guard.target))
    keeps_decisions = any(each.arity == 1 for each in settings.properties)
    session = PolicySession(guard.target, instance, timeline, [] if keeps_decisions else None)

    def fresh_session() -> AbstractContextManager[object]:
        return PolicySession(guard.target, PolicyInstance(guard.name, new()), timeline).active()

    run = Monitored(Monitor(scheduler, session, fresh_session), session)
    with session.active():
        yield run
    if session.decisions is not None:
        whole = replace(cluster, applications=tuple(timeline.gangs.values()))
        history = History(whole, tuple(timeline.events), tuple(session.decisions))
        session.findings += check_history(settings.properties, history)
    run.findings = accepting(session.findings, settings.accepts | policy.accepted)
