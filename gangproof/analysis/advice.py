"""The sentences that answer "will waiting help?". This module decides nothing."""

import itertools
from collections.abc import Collection, Sequence
from typing import Final

from gangproof.analysis.conditions import Condition, ConditionCode, provided_that
from gangproof.analysis.support import exceeds_limit
from gangproof.analysis.verification.inventory import listed
from gangproof.runtime.english import counted
from reference.cluster import GangStatus, GangStyle, Reason, ReasonCode
from reference.cluster.status import Lifetime
from reference.dynamics import Event, Model, State, Timer
from reference.dynamics.scheduler import TimerKind

ONE_BY_ONE: Final = "Its pods start one by one as running pods finish."
AFTER_OTHERS: Final = "It starts after other gangs finish."
_MAX_EVENTS: Final = 5
_MAX_ORDER_LENGTH: Final = 160
_SHORT_TIMEOUT_SECONDS: Final = 3600
"""A snapshot does not show when work ends, but jobs often run for longer than this."""
_NEXT_STEP: Final = {
    ReasonCode.GATED: "Only if a controller removes the scheduling gate.",
    ReasonCode.SUSPENDED: "No. The workload must be resumed.",
    ReasonCode.SHORT_OF_PODS: "Only if its controller creates the missing pods.",
    ReasonCode.MISSING_QUEUE: "No. Submit the gang to a leaf queue that exists, or create one.",
    ReasonCode.MISSING_OBJECT: "Only if the missing object is created.",
    ReasonCode.QUOTA: "Only if enough of that quota becomes free.",
}


def tried(orders: int) -> str:
    """Name the orders that an answer rests on."""
    return (
        "the only order of events that was tried" if orders == 1 else f"all {orders} orders of events that were tried"
    )


def probably_holds(orders: int, gap: str, limit: str, *, is_probable: bool = True) -> str:
    """Return the summary of a verdict without a violation and without a proof."""
    evidence = f"it holds in {tried(orders)}"
    evidence = f"probably: {evidence}" if is_probable else f"{evidence}, which is too few to judge"
    return f"{evidence}. There is no proof ({gap}), and {limit}"


def probably(sentence: str, orders: int, limit: str, *, starts: bool = True, is_probable: bool = True) -> str:
    """Return the advice for an outlook that rests on some runs. Runs that end many jobs at once say little."""
    if not is_probable:
        return f"Unknown, because {limit}. {sentence} That is so in {tried(orders)}, which is too few to judge."
    return f"Probably{'' if starts else ' not'}. {sentence} That is so in {tried(orders)}, but {limit}."


def default_minimum(gang: GangStatus) -> str:
    """Say that the user has not chosen the minimum of a gang."""
    return f"Its minimum of {gang.minimum:,} pods is the default, as {gang.unset_minimum} is not set."


def with_conditions(text: str, conditions: Sequence[Condition]) -> str:
    """Add the conditions to the last sentence of an advice."""
    return f"{text.removesuffix('.')}, {provided_that(conditions)}." if conditions else text


def depends_on_order(good: State, bad: State, blockers: str) -> str:
    """Describe a run in which a gang starts, and one in which it does not."""
    orders = f"It starts if {order(good, bad)}. It does not start if {order(bad, good)}"
    return f"That depends on the order of events. {orders}. In that case, {blockers}."


def depends_on_own_pods(cause: Reason) -> str:
    """Describe a gang that can fail although it has no rival."""
    return f"That depends on the order in which its own pods are placed. In one order, it stays pending: {cause}."


def condition(model: Model, state: State, subject: str = "") -> str:
    """Say what must happen for a run to go on from a state in which no work is sure to finish."""
    names = [each.subjects[0] for each in model.endings(state) if not each.is_certain]
    if partial := [name for name in names if name not in state.running]:
        if partial == [subject]:
            return "it can do its work without the pods that find no room"
        return f"{listed(partial)} can finish without {'their' if partial[1:] else 'its'} missing pods"
    if drivers := [name for name in names if model.workloads[name].lifetime is Lifetime.BATCH]:
        return f"the executors of {listed(drivers)}, which are not in the input, find room"
    return f"{listed(names, 'ends and frees its', 'end and free their')} resources, which may never happen"


def after_harmless(timers: Sequence[Timer]) -> str:
    """Name the harmless timeouts that a gang waits for."""
    text = f"after {timeouts(timers)}."
    return f"{text} No pod uses those placeholders." if timers[0].kind is TimerKind.PLACEHOLDER else text


def before_timeout(timer: Timer) -> Condition:
    """Name a timeout of its own that a gang must beat."""
    return Condition(ConditionCode.BEFORE_TIMEOUT, f"it gets its pods before its own {timer.kind} ({duration(timer)})")


def timeout_risk(timer: Timer, style: GangStyle) -> str:
    """Say what a running timer is about to do to a gang that waits for other work."""
    if timer.remaining > _SHORT_TIMEOUT_SECONDS or timer.kind not in (TimerKind.DEADLINE, TimerKind.PLACEHOLDER):
        return ""
    outcome = "run below the minimum" if timer.kind is not TimerKind.DEADLINE and style is GangStyle.SOFT else "fail"
    return f"will {outcome} unless other work ends before the {timer.kind} ({timer.seconds} s)"


def end_of_wait(timers: Sequence[Timer], style: GangStyle) -> str:
    """Say what its own timeout does to a gang that cannot start."""
    for own in timers:
        if own.kind is TimerKind.DEADLINE:
            return f"The wait ends when it fails at its deadline ({duration(own)})."
        if own.kind is TimerKind.PLACEHOLDER and not own.is_harmless:
            if style is GangStyle.SOFT:
                return (
                    f"After its {own.kind} ({duration(own)}), the pods that fit run below its minimum, "
                    f"because its gangSchedulingStyle is Soft."
                )
            return f"The wait ends when it fails at its {own.kind} ({duration(own)})."
    return ""


def never(subject: str, cause: Reason, lasting: Reason) -> str:
    """Say that pods stay pending on their own. ``lasting`` is their cause then, and ``cause`` the present one."""
    if cause.code is ReasonCode.REJECTED:
        return "The scheduler refuses it, whatever other gangs do. The workload or its queue must be changed."
    text = f"{subject} pending on the current nodes even after all other gangs have finished"
    is_said = cause.endswith(lasting) or (
        cause.code is lasting.code and "needed" in cause.details and exceeds_limit(cause)
    )
    return f"{text}." if is_said else f"{text}: {lasting}."


def next_step(hold: Reason) -> str:
    """Say what must happen for a gang on hold."""
    if exceeds_limit(hold):
        return "No. It needs more than it can ever have, so the workload or a limit must be changed."
    if "objects" in hold.details:
        return "No. Finished objects count too: delete one or raise the limit, and apply it again."
    if hold.code is ReasonCode.REJECTED and "quota" in hold.details:
        return "No. Its pods or the ResourceQuota must be changed."
    if "check" in hold.details:
        return "Only if the controller of that admission check lets it pass."
    if "annotation" in hold.details:
        return "Only if a controller removes that annotation."
    if hold.code is ReasonCode.MISSING_QUEUE and hold.details.get("queue") == "":
        return "No. Add that label, with the name of a LocalQueue."
    if hold.code is ReasonCode.MISSING_QUEUE and hold.details.get("kind") in ("LocalQueue", "ClusterQueue"):
        return f"No. Create that {hold.details['kind']}, or use one that exists."
    if "invalid_job" in hold.details:
        return "No. Delete the RayJob, and submit a valid one."
    if "orphan" in hold.details:
        return "No. Delete its Workload or PodGroup."
    if "failure" in hold.details:
        return "No. Delete the workload, wait until its pods are gone, and submit it again."
    return _NEXT_STEP.get(hold.code, "No. The workload or its queue must be changed.")


def unless_it_exists(hold: Reason) -> str:
    """Say what to do about an object that the input lacks, and that the cluster may have."""
    return (
        f"Unknown. If the cluster lacks that {hold.details['kind']} too, create it or name another. "
        "Otherwise add it to the input, or use `gangproof snapshot`, which lists them all."
    )


def order(state: State, other: State) -> str:
    """Describe the choices in the run to ``state``. Bindings are named only if ``other`` has the same endings."""
    events, theirs = _events(state), _events(other)
    if any(step.event is Event.OBSERVE for step in state.steps):
        events = [f"the scheduler sees {_first_seen(state)} before the other new gangs", *events]
    elif any(step.event is Event.OBSERVE for step in other.steps):
        events = ["the scheduler sees the new gangs together", *events]
    elif retried := [step.text for step in state.steps if step.event is Event.RETRY]:
        events = [*events[:1], retried[0], *events[1:]]
    elif events[: len(theirs)] == theirs or theirs[: len(events)] == events:
        both_bind = all(any(step.event is Event.BIND for step in each.steps) for each in (state, other))
        events = _events(state, (Event.BIND,) if both_bind else (Event.BIND, Event.CREATE))
    lengths = itertools.accumulate(map(len, events[:_MAX_EVENTS]))
    count = max(sum(length <= _MAX_ORDER_LENGTH for length in lengths), 1)
    shown = ", then ".join(events[:count]) or "nothing else happens first"
    return f"{shown}, and so on" if events[count:] else shown


def _first_seen(state: State) -> str:
    return listed(next(step.gangs for step in state.steps if step.event is Event.OBSERVE))


def _events(state: State, moves: Collection[Event] = ()) -> list[str]:
    """Describe the endings and these ``moves`` in order. Endings with no step between them have the effect of one."""
    texts: list[str] = []
    kept = (step for step in state.steps if not moves or step.event in (*moves, Event.FINISH, Event.POD_END))
    for (event, mover), steps in itertools.groupby(kept, lambda s: (s.event, s.gangs[0] if s.event in moves else "")):
        if mover:
            count = sum(len(step.nodes) or step.count for step in steps)
            pods = counted(count, "pod")
            texts.append(f"{mover} gets {pods} {'placed' if event is Event.BIND else 'created'}")
            continue
        names = list(dict.fromkeys(name for step in steps for name in step.gangs))
        if event is Event.FINISH:
            texts.append(listed(names, "finishes", "finish together"))
        elif event is Event.POD_END:
            texts += [text for name in names if (text := f"{name} ends pod by pod") not in texts]
    return texts


def timeouts(timers: Sequence[Timer]) -> str:
    """Name the last of these timeouts, and all their gangs."""
    longest = max(timers, key=lambda each: each.remaining)
    return f"the {longest.kind} of {listed([each.gang for each in timers])} ({duration(longest)})"


def duration(timer: Timer) -> str:
    """Say how long a timeout is."""
    return f"{timer.seconds} s" + (
        f", of which at most {timer.remaining} s remain" if timer.remaining < timer.seconds else ""
    )
