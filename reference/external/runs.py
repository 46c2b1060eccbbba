"""Sets a user's scheduling policy up for one simulation, and checks the whole run afterwards.

A bundled policy has no state, but a user's may remember earlier cycles, ask for the time, and have properties about the
whole history. So a simulation of any policy is wrapped like this:

    with monitored(scheduler, options, cluster) as run:
        simulate(run.scheduler, ...)
    run.findings     # such as a gang that was never retried, or a property that has failed

Within the block, a `PolicySession` holds one instance of the policy, and a `Monitor` around the scheduler keeps its
clock. The user's code itself, a function, a class or a program, is the *target* of the policy's `Guard`.

A policy in a file begins each simulation with the global variables that it had just after the import. One that was
passed as an object is used as it is, so that its caller can look at it afterwards.
"""

import functools
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, replace

from reference.cluster import Cluster
from reference.external.copies import copy_with_state
from reference.external.errors import PolicyError
from reference.external.files import HostedObject
from reference.external.guard import Guard
from reference.external.imports import LocalObject
from reference.external.instance import PolicyInstance, Target
from reference.external.monitor import Monitor
from reference.external.properties import check_history
from reference.external.session import PolicySession, Timeline
from reference.framework.context import History
from reference.framework.findings import Finding, accepting
from reference.framework.online import OnlineScheduler, SchedulerError
from reference.framework.policy import PolicyName


def fresh_targets(guard: Guard) -> Callable[[], Target]:
    """Return a function that makes independent copies: of a file just after its import, or of an object as it is."""
    if isinstance(guard.target, HostedObject | LocalObject):
        return guard.target.fresh
    unused = copy_with_state(guard.target)  # now, before a run changes the original
    return functools.partial(copy_with_state, unused)


@dataclass
class Monitored:
    """What `monitored` yields."""

    scheduler: OnlineScheduler
    """The one to simulate."""
    session: PolicySession | None = None
    """None for a bundled policy."""
    findings: tuple[Finding, ...] = ()
    """Empty until the block has ended, because a property of the history needs the whole run."""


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

    A caller that manages copies of the policy itself gives the ``target`` to run, and a function for ``fresh`` ones.
    """
    policy = scheduler.name.policy if isinstance(scheduler.name, PolicyName) else None
    guard = None if policy is None else policy.schedule
    if policy is None or not isinstance(guard, Guard):
        yield Monitored(scheduler)
        return

    settings = guard.settings(options or {})
    make_copy = fresh or fresh_targets(guard)
    target = target or (make_copy() if _needs_a_copy(guard.target) else guard.target)
    needs_history = any(user_property.is_of_history for user_property in settings.properties)
    timeline = Timeline()
    session = PolicySession(
        guard.target, PolicyInstance(guard.name, target), timeline, decisions=[] if needs_history else None
    )

    def fresh_session() -> AbstractContextManager[object]:
        """The monitor uses this to ask whether an unused policy would start a gang that still waits."""
        return PolicySession(guard.target, PolicyInstance(guard.name, make_copy()), timeline).active()

    run = Monitored(Monitor(scheduler, session, fresh_session), session)
    try:
        with session.active():
            yield run
    except SchedulerError as error:
        # For a bundled scheduler that is our bug, but here the user's code has broken the protocol.
        raise PolicyError(f"the policy {error}") from None

    if session.decisions is not None:
        with_all_gangs = replace(cluster, applications=tuple(timeline.gangs.values()))
        history = History(with_all_gangs, tuple(timeline.events), tuple(session.decisions))
        session.findings += check_history(settings.properties, history)
    run.findings = accepting(session.findings, settings.accepts | policy.accepted)  # marks those that are intended


def _needs_a_copy(target: Target) -> bool:
    """Whether the target is in a file whose global variables may have changed since the import."""
    if isinstance(target, HostedObject):
        return target.file.is_used
    return isinstance(target, LocalObject)  # the user's program may have changed them too
