"""Gangs below their minimum and queues above their maximum, in the snapshot or after the scheduler has run."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, prefixed, violation
from gangproof.analysis.verification.progress import EVERY_ORDER, every_run
from gangproof.analysis.verification.quotas import exceeded, impossible_guarantees
from gangproof.analysis.verification.results import Event, Question, Result, Verdict, Violation
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import Order, Runs, cause_of
from reference.cluster import GangState, Reason, ReasonCode
from reference.dynamics import Action, State

MAX_THREATS: Final = 12
"""How many pairs of preemptor and victim get runs of their own."""


def quota(analysis: Analysis, rules: Rules, budget: Budget) -> Result:
    """Decide whether maxima and guarantees are honoured. Raises Exhausted."""
    question, cluster, runs = Question.QUOTA, rules.inventory.cluster, Runs(analysis.model, budget)
    if found := [*rules.exceeded(), *impossible_guarantees(cluster)]:
        return Result.violated(question, *found)
    if not any(queue.maximum or queue.guaranteed or queue.limits for queue in cluster.queues):
        return Result(question, Verdict.HOLDS, "no queue has an effective maximum or guarantee", by_design=True)
    exposed = [
        queue.name
        for queue in cluster.queues
        for name, limit in queue.maximum.items()
        if not rules.enforces(queue.name, name) and rules.demand[queue.name].amount(name) > limit
    ]
    if not exposed:
        return Result(question, Verdict.HOLDS, "usage stays within every maximum, and the guarantees fit")
    waves = [[a.name for a in cluster.applications if f"{a.queue}.".startswith(f"{queue}.")] for queue in exposed]
    first = runs.model.unsubmitted()
    plays = (runs.play(state, waves=[wave]) for wave in waves for state in (first, runs.drained(first)))
    gangs = [name for wave in waves for name in wave]
    every = (states for states, _ in every_run(analysis, runs, gangs, until_started=False))
    for state in itertools.chain.from_iterable(itertools.chain(plays, every)):
        for each in exceeded(runs.model.cluster_of(state)):
            text = f"the configured plugins allow a run in which {each.summary}"
            return Result.violated(question, replace(each, summary=text, steps=state.steps, in_snapshot=False))
    return Result(question, Verdict.HOLDS, EVERY_ORDER)


def below_minimum(analysis: Analysis, budget: Budget, between_requests: Iterable[State] = ()) -> Result:
    """Decide whether a gang can run below its minimum, timeouts aside. Raises Exhausted.

    In the runs a gang requests all its pods at once. ``between_requests`` has the other evictions.
    """
    question, rules, runs = Question.BELOW_MINIMUM, analysis.rules, Runs(analysis.model, budget)
    assert rules is not None
    if already := _already_below(analysis, budget):
        return Result.violated(question, already)
    gangs = analysis.model.snapshot.gangs
    for name, gang in gangs.items() if analysis.model.scheduler.has_admission else ():
        hold = gang.status.hold
        if hold and hold.code is ReasonCode.SHORT_OF_PODS and gang.status.holds_quota and gang.status.minimum > 1:
            raise Exhausted(f"{name} is admitted but lacks pods, and those that exist may run without the others")
    singly = [
        n for n, g in gangs.items() if g.definition.is_gang and g.status.minimum > 1 and n in rules.inventory.left
    ]
    singly = [
        n
        for n in singly
        if not rules.is_atomic and not rules.has_timer(n) and (n in rules.contended or gangs[n].uncreated)
    ]
    if not singly and not rules.evicts():
        text = "this configuration never evicts a part of a gang"
        return Result(
            question,
            Verdict.HOLDS,
            text,
            by_design=rules.is_atomic or bool(analysis.profile and analysis.profile.races),
        )
    threats = list(itertools.islice(rules.threats(), MAX_THREATS))
    if not threats and not singly:
        return Result(question, Verdict.HOLDS, "no waiting gang can evict a pod that another gang needs")
    at_risk, is_open = {victim for _, victim in threats}, False
    for state in itertools.chain(_eviction_states(analysis, runs, threats, singly), between_requests):
        if rules.picks_victims_at_random and state.evictions:
            whole = (name for name in at_risk & state.gangs.keys() if state.gangs[name].has_minimum)
            is_open = is_open or any(_may_be_chosen(rules, state, name) for name in whole)
        if state.broken:
            text = f"{listed(state.broken)} can be left running below the minimum"
            return Result.violated(question, violation(analysis.cluster, text, state.broken, state.steps))
    if is_open:
        raise Exhausted("no run breaks a gang, but pods are evicted and the scheduler may choose other victims")
    return Result(question, Verdict.HOLDS, EVERY_ORDER)


def _may_be_chosen(rules: Rules, state: State, gang: str) -> bool:
    """Return whether a run's preemptors could have chosen this gang, or other work that then returns and evicts it."""
    now, preemptors = rules.inventory, {each.preemptor for each in state.evictions}
    if len(rules.displaced) > 1 or not preemptors <= now.gangs.keys():
        return True
    return any(rules.threatens(now.definition(name), gang) for name in preemptors)


def _already_below(analysis: Analysis, budget: Budget) -> Violation | None:
    """A gang that the scheduler is about to complete was only caught in the middle of binding."""
    short = {
        name: gang
        for name, gang in analysis.model.snapshot.gangs.items()
        if gang.definition.is_gang
        and (gang.lacks_pods or gang.status.state is GangState.SHORT_OF_PODS)
        and gang.runs_pods
        and not gang.has_minimum
        and not analysis.model.initial.gangs[name].awaits_stage
    }
    reasons = {}
    for name, gang in short.items():
        cause = analysis.cluster.on_hold().get(name) or Reason("its other pods do not exist", ReasonCode.SHORT_OF_PODS)
        if gang.left or gang.uncreated:
            present = analysis.present(budget)
            if name in present.gangs and (present.gangs[name].was_admitted or not present.gangs[name].lacks_pods):
                continue
            cause = cause_of(present, name)
        reasons[name] = prefixed(f"runs {len(gang.pods)} of the {gang.status.minimum} pods that it needs", cause)
    text = f"{listed(reasons, 'is', 'are')} running below the minimum"
    return violation(analysis.cluster, text, reasons, in_snapshot=True) if reasons else None


def _eviction_states(
    analysis: Analysis, runs: Runs, threats: Sequence[tuple[str, str]], singly: Sequence[str]
) -> Iterator[State]:
    """Yield the runs that most often break a gang, then all runs."""
    assert analysis.rules is not None
    left, first = analysis.rules.inventory.left, runs.model.unsubmitted()
    yield analysis.present(runs.budget)
    yield from _fragmented_states(analysis.rules, runs, first, singly)
    levels = sorted({app.priority for app in left.values()})
    yield from runs.play(first, waves=([n for n, app in left.items() if app.priority == level] for level in levels))
    if singly:
        yield from runs.play(analysis.start, Order.OLDEST_FIRST)
    for state, (preemptor, victim) in itertools.product((first, runs.drained(first)), threats):
        waves = [[victim], [name for name in left if name != preemptor], [preemptor]]
        yield from itertools.islice(runs.play(state, waves=waves), len(waves))
    preemptors = {name for name, _ in analysis.rules.threats()}
    for states, _ in every_run(analysis, runs, {*preemptors, *singly}, until_started=False):
        yield from states


def _fragmented_states(rules: Rules, runs: Runs, first: State, gangs: Sequence[str]) -> Iterator[State]:
    """Yield the states in which one gang arrives after all work has finished that does not get in its way."""
    for name, kept in itertools.islice(rules.fragmenting(gangs, runs.budget), MAX_THREATS):
        staying = {first.gangs[each].workload for each in kept if each in first.gangs}
        ending = (each.subjects[0] for each in runs.model.endings(first) if each.is_certain)
        gone = tuple(each for each in ending if each not in staying)
        state = runs.step(first, Action(Event.FINISH, gone)) if gone else first
        yield runs.settle(runs.submit(state, [name]))
