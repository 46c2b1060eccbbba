"""The outlook of a gang that has started already, and wants more pods or keeps losing them."""

from collections.abc import Callable
from typing import Final

from gangproof.analysis import advice
from gangproof.analysis.fates import Fates
from gangproof.analysis.inquiry import Attempt, investigate
from gangproof.analysis.outlook_results import Outlook, OutlookAnswer
from gangproof.analysis.regions import TOO_LARGE, regions_of
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, may_stay
from gangproof.analysis.verification.parts import Part
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from reference.cluster import Reason
from reference.cluster.status import Lifetime
from reference.dynamics import Gang, Model, State, Transitions, variants
from reference.dynamics.other_outcomes import before_evictions

_EVICTED_AGAIN: Final = "The scheduler evicts its pods again whenever they return"


def is_independent(model: Model, gang: Gang) -> bool:
    """Return whether it is a plain Job of several pods, which finish one by one and so make room for the rest."""
    is_free = not gang.definition.is_gang or gang.status.minimum <= max(len(gang.pods), 1)
    return is_free and model.workloads[gang.workload].ends_by_pod


def leaves_loop(analysis: Analysis, name: str, budget: Budget) -> OutlookAnswer:
    """Answer for a gang that loses its pods whenever they return. Other work may still end. Raises Exhausted."""
    present = analysis.present()
    part = Part({name}, set(present.members))
    fates, limit = _searched(analysis, Transitions(analysis.model, present), part, name, State.has_started, budget)
    good, bad = fates.good.get(name), fates.bad.get(name)
    if good and bad:
        orders = f"That ends if {advice.order(good, bad.state)}, but not if {advice.order(bad.state, good)}"
        return OutlookAnswer(Outlook.UNKNOWN, f"That depends on the order of events. {_EVICTED_AGAIN}. {orders}.", True)
    if doubtful := None if bad else fates.doubtful.get(name):
        return OutlookAnswer(Outlook.UNKNOWN, f"Only if {advice.condition(analysis.model, doubtful)}.")
    outlook, text = (Outlook.WAIT, ", until other work has finished.") if good else (Outlook.STUCK, ".")
    return _answer(fates, name, limit, outlook, _EVICTED_AGAIN + text)


def grows(analysis: Analysis, name: str, cause: Reason, budget: Budget) -> OutlookAnswer:
    """Answer for a gang that has its minimum and asks for more pods. Raises Exhausted."""
    model, start = analysis.model, analysis.model.initial
    gang, one_by_one = model.snapshot.gangs[name], is_independent(model, model.snapshot.gangs[name])
    text = advice.ONE_BY_ONE if one_by_one else "It has its minimum, and can grow when other gangs are gone."
    if one_by_one:
        start = start.with_gangs([variants.after_bound_pods(model, gang)])

    def has_grown(state: State, name: str) -> bool:
        own = state.gangs.get(name)
        return own is None or not own.lacks_pods or len(own.pods) > len(start.gangs[name].pods)

    prover = analysis.proofs.prover(budget)
    is_proved = bool(prover and gang.left and prover.can_grow(name))
    if not is_proved and not has_grown(alone := _alone(analysis, start, gang, budget), name):
        if not one_by_one and "volcano.sh/job-name" in gang.definition.task_groups[0].neighbours.label_map:
            return OutlookAnswer(Outlook.UNKNOWN, "Only if some of its own running pods finish first.")
        if analysis.impasse.may_gain_by_eviction(start, alone, name):
            return OutlookAnswer(Outlook.UNKNOWN, "Only if it is evicted, and then finds more room on other nodes.")
        return OutlookAnswer(
            Outlook.NEVER, f"No. {advice.never('Its remaining pods stay', cause, cause_of(alone, name))}"
        )
    if _may_be_stranded(model, gang):
        text = "Only if room becomes free before its own pods finish. Succeeded pods do not count for minCount."
        return OutlookAnswer(Outlook.UNKNOWN, text)
    parts = analysis.parts(model.initial)
    part = next((each for each in parts if name in each.gangs), Part({name}, {gang.workload}))
    if is_proved or (prover and not _rivals(analysis, part, gang, budget)):
        return OutlookAnswer(Outlook.WAIT, f"Yes. {text}", is_one_by_one=one_by_one)
    own = {gang.workload}
    runs = Transitions(model, by_pod=own) if one_by_one else Transitions(model, start.changed(), staying=own)
    fates, limit = _searched(analysis, runs, part, name, _has_all_pods if one_by_one else has_grown, budget)
    if bad := fates.bad.get(name):
        why = f"{listed(sorted(bad.state.members.keys() & part.workloads - {gang.workload}))}, which will not finish"
        if name in fates.good:
            return OutlookAnswer(Outlook.UNKNOWN, f"Only if it gets the room before {why}.")
        if _may_finish_before_eviction(model, gang):
            return OutlookAnswer(
                Outlook.UNKNOWN, "It gets its pods now, but loses some for good unless it finishes first."
            )
        return _answer(fates, name, limit, Outlook.STUCK, f"Its remaining pods would start without {why}.")
    if doubtful := fates.doubtful.get(name):
        is_own = one_by_one and may_stay(model, gang.workload)
        needed = (
            "its running pods end and no other work takes their room" if is_own else advice.condition(model, doubtful)
        )
        return OutlookAnswer(Outlook.UNKNOWN, f"Only if {needed}.")
    return _answer(fates, name, limit, Outlook.WAIT, text, is_one_by_one=one_by_one)


def _may_finish_before_eviction(model: Model, gang: Gang) -> bool:
    """Return whether batch work has all its pods while a preemptor waits for its delay."""
    state = before_evictions(model, model.initial)
    is_batch = model.workloads[gang.workload].lifetime is not Lifetime.SERVICE
    return is_batch and state is not None and _has_all_pods(state, gang.name)


def _has_all_pods(state: State, name: str) -> bool:
    return not state.gangs[name].lacks_pods if name in state.gangs else state.has_started(name)


def _alone(analysis: Analysis, start: State, gang: Gang, budget: Budget) -> State:
    staying = analysis.impasse.lasting_services(analysis.model.initial, gang.name)
    state = variants.beside(analysis.model, start, gang.workload, staying)
    return DefaultRuns(analysis.model, budget).past_stages(state, gang.workload)


def _may_be_stranded(model: Model, gang: Gang) -> bool:
    """Return whether its own pods can end before the last ones are placed, which are then too few."""
    is_batch = model.workloads[gang.workload].lifetime is not Lifetime.SERVICE
    return (
        is_batch and gang.definition.is_gang and gang.status.minimum > 1 and not model.scheduler.counts_succeeded_pods
    )


def _rivals(analysis: Analysis, part: Part, gang: Gang, budget: Budget) -> set[str]:
    """Return the work that may keep more room than the services have now. Without any, the gang is alone in the end."""
    model, state = analysis.model, analysis.model.snapshot
    services = variants.services(model, state)
    moving = {name for name in services if any(pod.name in analysis.at_risk.pods for pod in state.pods_of(name))}
    growing = {state.gangs[name].workload for name in part.gangs} & services
    waiting = {state.gangs[name].workload for name in analysis.proofs.may_wait(budget)}
    unsure = {name for name in part.workloads - services if may_stay(model, name)}
    return {*moving, *growing, *waiting, *unsure, *analysis.proofs.may_hold(budget)} & part.workloads - {gang.workload}


def _searched(
    analysis: Analysis, runs: Transitions, part: Part, name: str, goal: Callable[[State, str], bool], budget: Budget
) -> tuple[Fates, str]:
    fates = Fates(analysis, regions_of(runs, [part]), goal)
    fates.ask([name])
    if not all(region.is_small for region in fates.regions):  # each such gang would need a search of its own
        fates.attempt(Attempt.FIRST_RUN, budget, lambda: False)
        return fates, TOO_LARGE
    return fates, investigate([fates], budget)


def _answer(
    fates: Fates, name: str, limit: str, outlook: Outlook, text: str, *, is_one_by_one: bool = False
) -> OutlookAnswer:
    if name in fates.decided:
        return OutlookAnswer(
            outlook, f"{'Yes' if outlook is Outlook.WAIT else 'No'}. {text}", is_one_by_one=is_one_by_one
        )
    if not (orders := fates.orders(name)):
        raise Exhausted(limit)
    is_probable = fates.has_samples(name)
    text = advice.probably(text, orders, limit, starts=outlook is Outlook.WAIT, is_probable=is_probable)
    return OutlookAnswer(Outlook.UNKNOWN, text, likely=outlook, orders=orders, is_probable=is_probable)
