"""Describes the bad states that the searches have found. It changes no verdict."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.deadlocks import soft_holders
from gangproof.analysis.regions import Found
from gangproof.analysis.timeouts import past_timeouts
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, prefixed, violation
from gangproof.analysis.verification.results import Holding, Violation
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from gangproof.runtime.english import plural
from reference.cluster import GangState, Reason, ReasonCode, total
from reference.dynamics import Event, Gang, Model, State, Timer, variants
from reference.dynamics.scheduler import TimerKind
from reference.dynamics.workloads import SPARK

_FOREVER: Final = "can wait forever, even after all other work has finished"
_Fates = Mapping[str, Sequence[str]]
"""What can happen, in words that follow a gang's name, and the gangs to which it can."""


def starvations(analysis: Analysis, bad: Mapping[str, Found], budget: Budget) -> Iterator[Violation]:
    """Yield the fewest of these ends that together show each gang waiting."""
    ends = dict.fromkeys(bad.values())
    stuck = [(end.state, [name for name in bad if not end.state.has_started(name)]) for end in ends]
    covered: set[str] = set()
    for state, own in sorted(stuck, key=lambda each: -len(each[1])):
        if not covered.issuperset(own):
            covered.update(own)
            yield _starvation(analysis, state, own, budget)


def _starvation(analysis: Analysis, state: State, names: Sequence[str], budget: Budget) -> Violation:
    reasons = {name: holding(state, name) for name in names}
    workloads = list(dict.fromkeys(state.gangs[name].workload for name in names if name in state.gangs))
    fates: _Fates = {_FOREVER: names}
    text, already, timeout = "", False, None
    if state.looping:
        fates = {"can be evicted and placed again without end": sorted(state.looping)}
    elif all(reasons[name].code is ReasonCode.REJECTED and name not in state.gangs for name in names):
        text, already = f"the scheduler rejects {listed(names)}", True
    elif not workloads:
        fates = {f"can fail before {'they start' if len(names) > 1 else 'it starts'}": names}
    elif staged := _staged(analysis.model, state, workloads):
        text, already = staged, _is_in_snapshot(analysis, state, workloads, budget)
    elif analysis.model.timers(state):
        fates, timeout = _with_timeouts(analysis, state, names, budget)
        already = all(map(state.pods_of, workloads)) and _is_in_snapshot(analysis, state, workloads, budget)
    predicate = ""
    if not text:
        text = ", and ".join(f"{listed(gangs)} {fate}" for fate, gangs in fates.items() if gangs)
        predicate = next((fate for fate, gangs in fates.items() if set(gangs) == set(names)), "")
    found = violation(analysis.cluster, text, reasons, state.steps, in_snapshot=already, predicate=predicate)
    return replace(found, timeout=timeout, is_loop=bool(state.looping))


def _with_timeouts(
    analysis: Analysis, state: State, names: Sequence[str], budget: Budget
) -> tuple[_Fates, Timer | None]:
    """Say which of these gangs a timeout lets start, which it fails, and which still wait.

    Also return the first timeout, unless a gang still waits after all of them.
    """
    timers = sorted(analysis.model.timers(state), key=lambda each: (each.remaining, each.gang))
    runs, freed = DefaultRuns(analysis.model, budget.share(analysis.effort)), set[str]()
    failing, candidates = {each.gang for each in timers if each.kind is TimerKind.DEADLINE}, set(names)
    try:
        candidates = {name for name in names if analysis.alone(name, runs.budget).has_started(name)}
        for first in timers:
            if freed == candidates:
                break
            for later in past_timeouts(runs, state, first.gang):
                freed.update(filter(later.has_started, candidates))
                failing.update(candidates & later.failed.keys())
    except Exhausted:
        freed = candidates
    waiting = set(names) - freed - failing
    fates = {
        f"may not start until a {timers[0].kind} passes": [name for name in names if name in freed],
        _FOREVER: [name for name in names if name in waiting],
        "can time out before starting": [name for name in names if name in failing - freed],
    }
    return fates, None if waiting else timers[0]


def _ending_timeout(model: Model, state: State, gangs: Collection[str]) -> Timer | None:
    """Return the first timeout of a deadlock, if timeouts leave at most one of its workloads with a part.

    A Soft gang does not give up at its timeout. It goes on pod by pod, and can deadlock again.
    """
    soft = soft_holders(state)
    timers = [timer for timer in model.timers(state) if timer.gang in gangs and timer.gang not in soft]
    staying = {state.gangs[name].workload for name in gangs} - {state.gangs[timer.gang].workload for timer in timers}
    return min(timers, key=lambda timer: timer.remaining, default=None) if len(staying) <= 1 else None


def reserved_node(analysis: Analysis, state: State, pair: Sequence[str]) -> Violation:
    """Describe a gang that holds a part while another reserves its node."""
    text = f"{pair[0]} can hold some of its pods while {pair[1]} reserves the node that it needs for the rest"
    found = violation(analysis.cluster, text, {name: holding(state, name) for name in pair}, state.steps)
    return replace(found, timeout=_ending_timeout(analysis.model, state, pair))


def left_below(analysis: Analysis, state: State, reasons: Mapping[str, Reason]) -> Violation:
    """Describe the gangs that a run has left below their minimum."""
    predicate = "can be left running with fewer pods than the minimum"
    return violation(analysis.cluster, f"{listed(reasons)} {predicate}", reasons, state.steps, predicate=predicate)


def soft_timeout(analysis: Analysis, found: Found, gang: Gang) -> Violation:
    """Describe a Soft gang that runs after its timeout."""
    before = found
    while before.parent and gang.name in before.state.timed_out:
        before = before.parent[0]
    cause, outcome = holding(before.state, gang.name), f"runs {len(gang.pods)} of {gang.status.minimum} pods"
    outcome = "starts pod by pod, without a reservation" if gang.has_minimum else outcome
    details = {**cause.details, "cause": cause.code.value}
    reason = Reason(
        f"{outcome} after its Soft timeout. Until then it {cause}", ReasonCode.PLACEHOLDER_TIMEOUT, **details
    ).with_gang_subject()
    text = (
        f"{gang.name} can time out and then run with fewer pods than its minimum, "
        "because its gangSchedulingStyle is Soft"
    )
    return violation(analysis.cluster, text, {gang.name: reason}, found.state.steps)


def below_minimum(model: Model) -> dict[str, Gang]:
    """Return the gangs that run below their minimum in the snapshot."""
    return {
        name: gang
        for name, gang in model.snapshot.gangs.items()
        if gang.definition.is_gang
        and (gang.lacks_pods or gang.status.state is GangState.SHORT_OF_PODS)
        and gang.runs_pods
        and not gang.has_minimum
        and not model.initial.gangs[name].awaits_stage
    }


def already_below(analysis: Analysis) -> Violation | None:
    """Describe the gangs that are below their minimum in the snapshot.

    A gang that the scheduler is about to complete was only caught in the middle of binding.
    """
    reasons = {}
    for name, gang in below_minimum(analysis.model).items():
        cause = analysis.cluster.on_hold().get(name) or Reason("its other pods do not exist", ReasonCode.SHORT_OF_PODS)
        if gang.left or gang.uncreated:
            present = analysis.present()
            if name in present.gangs and (present.gangs[name].was_admitted or not present.gangs[name].lacks_pods):
                continue
            cause = cause_of(present, name)
        reasons[name] = prefixed(f"runs {len(gang.pods)} of the {gang.status.minimum} pods that it needs", cause)
    if not reasons:
        return None
    predicate = f"{'are' if len(reasons) > 1 else 'is'} running with fewer pods than the minimum"
    return violation(analysis.cluster, f"{listed(reasons)} {predicate}", reasons, in_snapshot=True, predicate=predicate)


def holding(state: State, name: str) -> Reason:
    """Return why a gang lacks pods in an idle state, and how many it holds."""
    gang, cause = state.gangs.get(name), cause_of(state, name)
    if gang is None or not gang.pods or gang.has_minimum:
        return cause
    noun = "placeholders" if all(pod.is_placeholder for pod in gang.pods) else "pods"
    return prefixed(f"holds {len(gang.pods)} of {gang.status.minimum} {noun}", cause)


def deadlock(analysis: Analysis, state: State, workloads: Sequence[str], budget: Budget) -> Violation:
    """Describe the deadlock of these workloads."""
    gangs = (gang for name in workloads for gang in state.members[name][0] if gang.lacks_pods)
    reasons = {gang.name: holding(state, gang.name) for gang in gangs}
    already = _is_in_snapshot(analysis, state, workloads, budget)
    text = f"{listed(workloads)} {'are deadlocked' if already else 'can deadlock'}, each holding only some of its pods"
    text = _staged(analysis.model, state, workloads) or text
    found = violation(analysis.cluster, text, reasons, state.steps, in_snapshot=already)
    holdings = {name: _holding_of(state.gangs[name]) for name in reasons}
    return replace(found, holdings=holdings, timeout=_ending_timeout(analysis.model, state, reasons))


def _holding_of(gang: Gang) -> Holding:
    return Holding(len(gang.pods), gang.status.minimum, total(pod.resources for pod in gang.pods))


def _is_in_snapshot(analysis: Analysis, state: State, workloads: Collection[str], budget: Budget) -> bool:
    first = analysis.model.snapshot
    gangs = {gang.name for name in workloads for gang in state.members[name][0]}
    is_changed = any(
        step.event in (Event.BIND, Event.CREATE, Event.ARRIVE) and gangs & {*step.gangs} for step in state.steps
    )
    if is_changed or any(first.pods_of(name) != state.pods_of(name) for name in workloads):
        return False
    if not all(_cannot_start(analysis, state, name, budget) for name in gangs if not state.has_started(name)):
        return False
    if grown := {name for name in state.members if len(state.pods_of(name)) > len(first.pods_of(name))}:
        try:
            without = DefaultRuns(analysis.model, budget).settle(variants.without(state, grown))
        except Exhausted:
            return False  # the violation stands without this claim
        if any(len(without.pods_of(name)) > len(state.pods_of(name)) for name in workloads):
            return False  # they are stuck only because others got the room first
    victims = {each.victim for each in analysis.present().evictions} if state.failed else set()
    return not any(pod.name in victims for name in workloads for pod in first.pods_of(name))


def _cannot_start(analysis: Analysis, state: State, gang: str, budget: Budget) -> bool:
    """Work that has ended on the way to this state might have freed its room in another order."""
    if gang in analysis.starts.good:
        return False
    if not any(step.event in (Event.FINISH, Event.POD_END) for step in state.steps):
        return True
    try:
        return analysis.impasse.blocks(gang, state, budget) is not None
    except Exhausted:
        return False


def _staged(model: Model, state: State, names: Sequence[str]) -> str:
    """Describe workloads that each lack only their essential pod. Empty if any is in another situation."""
    workloads = [model.workloads[name] for name in names if state.pods_of(name)]
    if any(pod.is_placeholder for name in names for pod in state.pods_of(name)):
        return ""
    if not workloads or not all(
        each.kind and not any(map(each.is_essential, state.pods_of(each.name))) for each in workloads
    ):
        return ""
    if any(each.kind != SPARK and not all(g.has_minimum for g in state.members[each.name][0]) for each in workloads):
        return ""
    kinds = " and ".join(plural(kind, len(workloads)) for kind in dict.fromkeys(each.kind for each in workloads))
    late = " or ".join(dict.fromkeys(each.essential_pod for each in workloads))
    subject = listed([each.name for each in workloads], "leaves", "leave")
    return f"the {kinds} {subject} no room for any {late}, and cannot finish without one"
