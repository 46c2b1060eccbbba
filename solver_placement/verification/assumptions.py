"""Qualify a result by what the runs leave out. If that could plausibly overturn the verdict, the answer is UNKNOWN."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Reason, ReasonCode
from reference.cluster.status import Lifetime
from reference.framework.neighbourhood import selects
from reference.manifests.yunikorn.labels import TASK_GROUPS
from solver_placement.explain.diagnosis import exceeds_limit
from solver_placement.verification.bounds import Room
from solver_placement.verification.inventory import Inventory, has_minimum, listed
from solver_placement.verification.results import Question, Result, Verdict
from solver_placement.verification.rules import Rules, YuniKornRules

_REFUSALS: Final = frozenset({ReasonCode.MISSING_QUEUE, ReasonCode.QUEUE_CLOSED, ReasonCode.REJECTED})
_DELIBERATE: Final = frozenset({ReasonCode.GATED, ReasonCode.SUSPENDED})
_NEED_ALL_PODS: Final = frozenset(
    {"JAXJob", "MPIJob", "MXJob", "PaddleJob", "PyTorchJob", "TFJob", "TrainJob", "XGBoostJob"}
)
# Caveat subjects. Others, such as a volume claim or a scoring plugin, rarely change a verdict.
_EVICTING: Final = frozenset({"action gangpreempt", "action gangreclaim", "action shuffle"})
_FILTERING: Final = frozenset(
    {
        "extenders",
        "plugin extender",
        "spec.affinity",
        "spec.resourceClaims",
        "spec.scheduling.resourceClaims",
        TASK_GROUPS,
    }
)
_UNFILTERED: Final = "plugin predicates"


def qualified(result: Result, rules: Rules, caveats: Sequence[Caveat]) -> Result:
    """Return the result with the gangs on hold, the unmodelled parts of the input and all caveats accounted for."""
    now, question = rules.inventory, result.question
    holds = {
        name: hold
        for name, hold in now.cluster.on_hold().items()
        if not has_minimum(now.gangs[name], now.pods.get(name, ()))
    }
    refused = {name: hold for name, hold in holds.items() if _is_permanent(hold)}
    holds = {name: hold for name, hold in holds.items() if name not in refused}
    if result.verdict is Verdict.HOLDS:
        doubt = next(_against_holding(question, rules, holds, caveats), "")
    else:
        doubt = next(_against_violation(result, now, caveats), "")
    if doubt:
        result = Result(question, Verdict.UNKNOWN, doubt, caveats=result.caveats)
    if refused and question is Question.NEVER_STARTS:
        violation = now.violation(f"{listed(refused)} cannot start as submitted", refused, in_snapshot=True)
        result = Result.violated(question, violation, *result.violations)
    every = (*result.caveats, *_caveats(result, rules, list(holds)), *caveats)
    return replace(result, caveats=tuple(dict.fromkeys(every)))


def _is_permanent(hold: Reason) -> bool:
    return hold.code in _REFUSALS or exceeds_limit(hold)


def _against_holding(
    question: Question, rules: Rules, holds: dict[str, Reason], caveats: Sequence[Caveat]
) -> Iterator[str]:
    now = rules.inventory
    subjects = _EVICTING if question is Question.BELOW_MINIMUM else frozenset[str]()
    gangs_can_stall = isinstance(rules, YuniKornRules) or not rules.is_atomic
    if now.waiting and (question is Question.NEVER_STARTS or (question is not Question.QUOTA and gangs_can_stall)):
        subjects |= _FILTERING
    yield from (each.text for each in caveats if each.subject in subjects and each.gang in ("", *now.waiting))
    if question is Question.NEVER_STARTS:
        for name, hold in holds.items():
            has_no_pods = hold.code is ReasonCode.SHORT_OF_PODS and not hold.details.get("available")
            if hold.code not in _DELIBERATE and not has_no_pods:
                yield f"{name} has not reached the scheduler: {hold}"
    if question is Question.DEADLOCK:
        over = [name for name, hold in holds.items() if hold.code is ReasonCode.QUOTA and now.gangs[name].minimum > 1]
        spaces = Counter(now.gangs[n].definition.namespace for n in (*over, *now.waiting) if now.gangs[n].minimum > 1)
        if shared := [name for name in over if spaces[now.gangs[name].definition.namespace] > 1]:
            yield f"{listed(shared)} and other gangs share a ResourceQuota, which may let each create only some pods"
        if len(names := _ungrouped(now)) > 1:
            yield f"{listed(names)} are not scheduled as gangs, so each may get some pods and wait for the rest"


def _ungrouped(now: Inventory) -> list[str]:
    """Return the training jobs without gang scheduling that counting cannot prove to complete."""
    names = [n for n, app in now.left.items() if not app.is_gang and now.gangs[n].kind in _NEED_ALL_PODS]
    if len(names := [name for name in names if now.gangs[name].minimum > 1]) < 2:
        return []
    room = Room(now)
    claims = [replace(room.claim(name), bound=now.pods.get(name, ())) for name in names]
    return sorted(room.blockable(claims, claims, stuck=True))


def _against_violation(result: Result, now: Inventory, caveats: Sequence[Caveat]) -> Iterator[str]:
    if result.question is not Question.NEVER_STARTS or not result.violations:
        return
    if all(_needs_others(now, name) for name in result.gangs):
        yield f"{listed(result.gangs, 'has', 'have')} pod affinity to other work, so the answer depends on timing"
    if all(why.code is ReasonCode.NO_NODE_FITS for each in result.violations for why in each.reasons.values()):
        yield from (each.text for each in caveats if each.subject == _UNFILTERED)


def _needs_others(now: Inventory, name: str) -> bool:
    """A gang with affinity to other work cannot start once that work has finished. This proves no fault."""
    selectors = [
        term.selector for group in now.gangs[name].definition.task_groups for term in group.neighbours.affinity
    ]
    others = [pod.neighbours for owner in now.running for pod in now.pods[owner]]
    others += [group.neighbours for app in now.left.values() if app.name != name for group in app.task_groups]
    return any(selects(selector, other) for selector in selectors for other in others)


def _caveats(result: Result, rules: Rules, held: Sequence[str]) -> Iterator[Caveat]:
    now, question = rules.inventory, result.question
    if question is Question.QUOTA:
        return
    if held and not result.by_design:
        yield Caveat("on hold", f"{listed(held, 'is', 'are')} on hold and assumed to stay so")
    if result.violations and question is not Question.BELOW_MINIMUM and now.services:
        yield Caveat(
            "services", f"{listed(sorted(now.services), 'is a service', 'are services')}, assumed never to end"
        )
    if result.verdict is not Verdict.HOLDS:
        return
    if question is Question.DEADLOCK and any(rules.threats()):
        yield Caveat("evictions", "evicted pods are assumed not to be recreated")
    unclear = [name for name in now.running if _may_stay(now, name)]
    if unclear and not result.by_design and now.waiting.keys() & rules.contended:
        yield Caveat("services", f"{listed(unclear, 'is', 'are')} assumed to finish, but may be long-running")


def _may_stay(now: Inventory, name: str) -> bool:
    pod, gang = now.pods[name][0], now.gangs.get(name)
    if pod.is_terminating or pod.lifetime is Lifetime.BATCH:
        return False
    return gang is None or gang.kind == "RayCluster" or not gang.definition.is_gang
