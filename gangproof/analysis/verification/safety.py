"""Gangs below their minimum and queues above their maximum, in the snapshot or after the scheduler has run."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.budget import Exhausted
from gangproof.analysis.verification.inventory import has_minimum, listed, prefixed
from gangproof.analysis.verification.quotas import exceeded, impossible_guarantees
from gangproof.analysis.verification.results import Event, Question, Result, Verdict, Violation
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import Runs, State
from reference.cluster import GangState, Reason, ReasonCode

MAX_THREATS: Final = 12
"""How many pairs of preemptor and victim get runs of their own."""


def quota(rules: Rules, runs: Runs) -> Result:
    """Decide whether maxima and guarantees are honoured. Raises Exhausted."""
    question, cluster = Question.QUOTA, runs.inventory.cluster
    if found := [*exceeded(cluster), *impossible_guarantees(cluster)]:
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
    waves = ([a.name for a in cluster.applications if f"{a.queue}.".startswith(f"{queue}.")] for queue in exposed)
    plays = (state for wave in waves for drained in (False, True) for state in runs.play([wave], drained=drained))
    for state in itertools.chain(plays, runs.explore()):
        for each in exceeded(state.now.cluster):
            text = f"the configured plugins allow a run in which {each.summary}"
            return Result.violated(question, replace(each, summary=text, steps=state.steps, in_snapshot=False))
    return Result(question, Verdict.HOLDS, "every order of arrival and completion was tried")


def below_minimum(rules: Rules, runs: Runs, evicts_between_requests: Callable[[], bool]) -> Result:
    """Decide whether a gang can run below its minimum, timeouts aside. Raises Exhausted.

    In ``runs`` a gang requests all its pods at once. ``evicts_between_requests`` covers the other interleavings.
    """
    question, now = Question.BELOW_MINIMUM, runs.inventory
    if already := _already_below(runs):
        return Result.violated(question, already)
    if rules.is_atomic and not rules.evicts():
        return Result(question, Verdict.HOLDS, "this configuration never preempts a pod", by_design=True)
    threats = list(itertools.islice(rules.threats(), MAX_THREATS))
    if not threats and (rules.is_atomic or not any(now.gangs[name].minimum > 1 for name in rules.contended)):
        return Result(question, Verdict.HOLDS, "no waiting gang can evict a pod that another gang needs")
    at_risk, is_open = {victim for _, victim in threats}, False
    for state in _eviction_states(runs, threats):
        if rules.picks_victims_at_random and any(step.event is Event.EVICT for step in state.steps):
            is_open |= any(has_minimum(now.gangs[n], state.now.pods.get(n, ())) for n in at_risk)
        if state.broken:
            text = f"{listed(state.broken)} can be left running below the minimum"
            return Result.violated(question, now.violation(text, state.broken, state.steps))
    if is_open:
        raise Exhausted("no run breaks a gang, but pods are evicted and the scheduler may choose other victims")
    if evicts_between_requests():
        raise Exhausted("no order of arrival breaks a gang, but preemption between single requests is not explored")
    return Result(question, Verdict.HOLDS, "every order of arrival and completion was tried")


def _already_below(runs: Runs) -> Violation | None:
    """A gang that the scheduler is about to complete was only caught in the middle of binding."""
    now = runs.inventory
    short = {
        name: gang
        for name, gang in now.gangs.items()
        if gang.definition.is_gang
        and (name in now.left or gang.hold or gang.state is GangState.SHORT_OF_PODS)
        and any(not pod.is_placeholder for pod in now.pods.get(name, ()))
        and not has_minimum(gang, now.pods[name])
    }
    pending = runs.schedule(State(now, ())).pending if short.keys() & now.left.keys() else {}
    reasons = {}
    for name, gang in short.items():
        missing = Reason("its other pods do not exist", ReasonCode.SHORT_OF_PODS)
        if cause := pending.get(name) if name in now.left else gang.hold or missing:
            reasons[name] = prefixed(f"runs {len(now.pods[name])} of the {gang.minimum} pods that it needs", cause)
    text = f"{listed(reasons, 'is', 'are')} running below the minimum"
    return now.violation(text, reasons, in_snapshot=True) if reasons else None


def _eviction_states(runs: Runs, threats: Sequence[tuple[str, str]]) -> Iterator[State]:
    """Yield the runs that most often evict, then all runs."""
    left = runs.inventory.left
    yield next(runs.play([left], drained=False))
    levels = sorted({app.priority for app in left.values()})
    yield from runs.play(([n for n, app in left.items() if app.priority == level] for level in levels), drained=False)
    for drained, (preemptor, victim) in itertools.product((False, True), threats):
        waves = [[victim], [name for name in left if name != preemptor], [preemptor]]
        yield from itertools.islice(runs.play(waves, drained=drained), len(waves))
    yield from runs.explore()
