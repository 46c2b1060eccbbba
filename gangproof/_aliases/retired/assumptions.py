"""Qualify a result by what the runs leave out. If that could plausibly overturn the verdict, the answer is UNKNOWN."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof._aliases.retired.jobs import elastic_jobs, labelled_jobs, needs_minimum
from gangproof.analysis.support import exceeds_limit, unhealthy_nodes
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.inventory import Inventory, has_minimum, listed
from gangproof.analysis.verification.results import Question, Result, Verdict
from gangproof.analysis.verification.rules import Rules
from gangproof.systems.yunikorn.rules import YuniKornRules
from reference.cluster import Caveat, GangState, Reason, ReasonCode, RunningPod, TaintEffect
from reference.cluster.status import Lifetime
from reference.framework import Policy
from reference.framework.neighbourhood import selects
from reference.manifests.yunikorn.labels import TASK_GROUPS

_REFUSALS: Final = frozenset({ReasonCode.MISSING_QUEUE, ReasonCode.QUEUE_CLOSED, ReasonCode.REJECTED})
_DELIBERATE: Final = frozenset({ReasonCode.GATED, ReasonCode.SUSPENDED})
# Caveat subjects. Others, such as a volume claim or a scoring plugin, rarely change a verdict.
_EVICTING: Final = frozenset(
    {"action gangpreempt", "action gangreclaim", "action shuffle", "foreign preemptor", "tolerationSeconds"}
)
_FILTERING: Final = frozenset(
    {
        "extenders",
        "ReadWriteOncePod",
        "spec.affinity",
        "spec.resourceClaims",
        "spec.scheduling.resourceClaims",
        TASK_GROUPS,
    }
)
# Any other plugin that is not modelled may refuse a pod. These only score, sort or choose victims.
_HARMLESS_PLUGINS: Final = frozenset(
    {
        "cdp", "predicates", "rescheduling", "sla", "task-topology", "LoadVariationRiskBalancing",
        "LowRiskOverCommitment", "NodeResourcesAllocatable", "Peaks", "PodState", "PreemptionToleration", "QOSSort",
        "SySched", "TargetLoadPacking", "TopologicalSort",
    }
)  # fmt: skip
_SHARED_DEVICES: Final = ("volcano.sh/", "huawei.com/")
_HIDING_FILTERS: Final = frozenset({"REST dump", "missing pods", "sidecar injection", "unreadable object"})
_UNENFORCED: Final = frozenset({"unenforced maximum"})
_NODE_LOSS: Final = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
_DEPENDS_ON: Final = "spec.tasks.dependsOn"
_OPERATED: Final = frozenset({"ray.io/cluster", "training.kubeflow.org/job-name"})
_UNFILTERED: Final = "plugin predicates"


def qualified(result: Result, rules: Rules, caveats: Sequence[Caveat], policy: Policy) -> Result:
    """Return the result with the gangs on hold, the unmodelled parts of the input and all caveats accounted for."""
    now, question = rules.inventory, result.question
    holds = {
        name: hold
        for name, hold in now.cluster.on_hold().items()
        if name not in now.pods or not has_minimum(now.gangs[name], now.pods[name])
    }
    refused = {name: hold for name, hold in holds.items() if _is_permanent(hold)}
    holds = {name: hold for name, hold in holds.items() if name not in refused}
    if result.verdict is Verdict.HOLDS:
        doubts = _against_holding(question, rules, holds, caveats), _contradictions(question, now, caveats, policy)
        doubt = next(itertools.chain(*doubts), "")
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
    subjects = {Question.BELOW_MINIMUM: _EVICTING, Question.QUOTA: _UNENFORCED}.get(question, frozenset())
    gangs_can_stall = isinstance(rules, YuniKornRules) or not rules.is_atomic
    if now.waiting and (question is Question.NEVER_STARTS or (question is not Question.QUOTA and gangs_can_stall)):
        subjects |= _FILTERING | {each.subject for each in caveats if _may_refuse(each.subject, now)}
    yield from (each.text for each in caveats if each.subject in subjects and each.gang in ("", *now.waiting))
    late = [each.gang for each in caveats if each.subject == _DEPENDS_ON and each.gang in now.left]
    if question is Question.NEVER_STARTS:
        for name, hold in holds.items():
            if hold.code not in _DELIBERATE and (
                hold.code is not ReasonCode.SHORT_OF_PODS or _has_some_pods(now, name)
            ):
                yield f"{name} has not reached the scheduler: {hold}"
        yield from _unplaceable_extras(now)
        yield from (f"{each.gang}: {each.text}" for each in caveats if each.subject == "spec.completions")
        if any(each.subject == "foreign service" for each in caveats) and now.waiting:
            yield "another scheduler's waiting service may keep the room that a gang needs"
    if question is Question.BELOW_MINIMUM:
        yield from _taint_evictions(now)
    if question is Question.DEADLOCK:
        yield from _short_of_pods(now, holds)
    if question in (Question.DEADLOCK, Question.NEVER_STARTS):
        yield from _without_gangs(question, now)
        yield from (each.text for each in caveats if each.subject == "executor quota")
        held = [name for name in holds if name in now.pods]  # the runs take these for work that finishes
        if held and (question is Question.NEVER_STARTS or len({*held, *now.holders}) > 1):
            yield f"{listed(held, 'is', 'are')} on hold with a part of the minimum bound, and may never release it"
        if len(names := _may_stall(now, late)) > (question is Question.DEADLOCK):
            yield f"{listed(names, 'has', 'have')} tasks with dependsOn, which may find no room after the others start"


def _may_refuse(subject: str, now: Inventory) -> bool:
    """Return whether the caveat is about a plugin that may keep a waiting gang from starting."""
    kind, _, name = subject.partition(" ")
    if kind != "plugin" or name in _HARMLESS_PLUGINS:
        return False
    if name == "deviceshare":
        requests = (group.min_resource for app in now.waiting.values() for group in app.task_groups)
        return any(resource.startswith(_SHARED_DEVICES) for each in requests for resource in each)
    return name != "resourcequota" or not all(now.gangs[gang].holds_quota for gang in now.waiting)


def _contradictions(question: Question, now: Inventory, caveats: Sequence[Caveat], policy: Policy) -> Iterator[str]:
    """If the real scheduler refuses a gang that ours admits, a field that is not modelled is the likely cause."""
    general = [each for each in caveats if not each.gang and each.subject in _HIDING_FILTERS][:1]
    reported = [*caveats, *(replace(each, gang=name) for each in general for name in now.waiting)]
    reported = [each for each in reported if each.gang in now.waiting and now.gangs[each.gang].message]
    if question is Question.NEVER_STARTS and reported:
        admitted = policy.schedule(now.cluster).placement.admitted
        for each in (each for each in reported if each.gang in admitted):
            yield f"{each.gang} fits here, but the cluster reports: {now.gangs[each.gang].message} ({each.text})"


def _has_some_pods(now: Inventory, name: str) -> bool:
    gang = now.gangs[name]
    return gang.state is GangState.SHORT_OF_PODS and bool(gang.definition.task_groups)


def _unplaceable_extras(now: Inventory) -> Iterator[str]:
    """A pod outside the minimum, such as a driver in no task group, may be needed all the same."""
    for name, app in now.left.items():
        for group in (each for each in app.task_groups if not each.min_member):
            nodes = (node for node in now.cluster.nodes if node.admits(group.constraints))
            if not any(node.counted(group.pod_resource).fits_in(node.capacity) for node in nodes):
                yield f"the pods of {group.name} in {name} fit no node, though they are not part of its minimum"


def _taint_evictions(now: Inventory) -> Iterator[str]:
    """Pods tolerate an unreachable node for five minutes by default. tolerationSeconds is not modelled."""
    evicting = {n.name: t for n in now.cluster.nodes for t in n.taints if t.effect is TaintEffect.NO_EXECUTE}
    for name, gang in now.gangs.items() if evicting else ():
        for pod in now.pods.get(name, ()) if gang.definition.is_gang and gang.minimum > 1 else ():
            if (taint := evicting.get(pod.node)) and taint.key in _NODE_LOSS:
                yield f"{name} has a pod on {pod.node}, whose taint {taint.key} may evict it"


def _short_of_pods(now: Inventory, holds: dict[str, Reason]) -> Iterator[str]:
    """Controllers create pods one by one, so gangs can split a ResourceQuota between them before any is scheduled."""
    spaces: dict[str, list[str]] = {}
    for name in (*holds, *now.waiting):
        if now.gangs[name].minimum > 1:
            spaces.setdefault(now.gangs[name].definition.namespace, []).append(name)
    for names in spaces.values():
        over = [name for name in names if name in holds and holds[name].code is ReasonCode.QUOTA]
        if over and names[1:]:
            yield f"{listed(over)} and other gangs share a ResourceQuota, which may let each create only some pods"
        if len(short := [name for name in names if name in holds and _has_some_pods(now, name)]) > 1:
            yield f"{listed(short)} each have only some of their pods; a ResourceQuota may keep it that way"


def _without_gangs(question: Question, now: Inventory) -> Iterator[str]:
    """The runs submit all pods of a job together, and let a job that is known only from labels finish with any."""
    jobs = labelled_jobs(now.cluster)
    in_jobs = {name for job in jobs for name in job.waiting}
    known = [
        name
        for name, app in now.waiting.items()
        if not app.is_gang and needs_minimum(now.gangs[name]) and now.gangs[name].minimum > 1
        if name not in in_jobs
    ]
    if not jobs and len(known) < 2:
        return
    room = Room(now)
    claims = {name: replace(room.claim(name), bound=now.pods.get(name, ())) for name in known}
    for job in jobs:
        parts = [room.claim(name) for name in job.waiting]
        claims[job.name] = replace(parts[0], asks=[ask for each in parts for ask in each.asks], bound=job.bound)
    stalling = room.blockable([*claims.values()], [*claims.values()], stuck=True)
    names = sorted(name for name, claim in claims.items() if claim.name in stalling)
    if len(names) > 1 or (question is Question.NEVER_STARTS and set(names) - set(known)):
        subject = listed(names, "can start with only some of its pods", "can each start with only some of their pods")
        yield f"{subject}, and may then wait for the rest"


def _may_stall(now: Inventory, names: Iterable[str]) -> list[str]:
    """Return those of the gangs that counting cannot prove to get all their pods if these come one by one."""
    if not (names := [name for name in names if sum(g.most for g in now.gangs[name].definition.task_groups) > 1]):
        return []
    room = Room(now)
    claims = [replace(room.claim(name), bound=now.pods.get(name, ())) for name in names]
    return sorted(room.blockable(claims, claims, stuck=True))


def _against_violation(result: Result, now: Inventory, caveats: Sequence[Caveat]) -> Iterator[str]:
    if result.violations and result.question in (Question.DEADLOCK, Question.NEVER_STARTS):
        loose = elastic_jobs(now.cluster)
        if all(loose & each.reasons.keys() for each in result.violations):
            subject = listed(sorted(loose.intersection(result.gangs)), "is", "are")
            yield f"{subject} possibly elastic and may finish with fewer pods, which is not modelled"
    if result.question is not Question.NEVER_STARTS or not result.violations:
        return
    if all(_needs_others(now, name) for name in result.gangs):
        yield f"{listed(result.gangs, 'has', 'have')} pod affinity to other work, so the answer depends on timing"
    reasons = {name: why for each in result.violations for name, why in each.reasons.items()}
    if all(why.code is ReasonCode.UNSUPPORTED for why in reasons.values()):
        yield from (f"{name} is not modelled: {why}" for name, why in reasons.items())
    if all(why.code is ReasonCode.NO_NODE_FITS for why in reasons.values()):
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
    if result.violations and question is not Question.BELOW_MINIMUM:
        if sick := unhealthy_nodes(now.cluster):
            yield Caveat("nodes", f"{listed(sick, 'has', 'have')} a node condition taint, assumed to stay")
    if result.verdict is not Verdict.HOLDS:
        return
    if question is Question.DEADLOCK and any(rules.threats()):
        yield Caveat("evictions", "evicted pods are assumed not to be recreated")
    rivals = now.waiting.keys() - now.services if len(now.waiting) > 1 else ()
    unclear = [name for name in (*now.running, *sorted(rivals)) if _may_stay(now, name)]
    if unclear and not result.by_design and now.waiting.keys() & rules.contended:
        yield Caveat("services", f"{listed(unclear, 'is', 'are')} assumed to finish, but may be long-running")


def _may_stay(now: Inventory, name: str) -> bool:
    """Return whether work that is not known to finish looks long-running: a single pod, or an operator's cluster."""
    gang, pods = now.gangs.get(name), now.pods.get(name) or now.left[name].task_groups
    if isinstance(pods[0], RunningPod) and (pods[0].is_terminating or pods[0].lifetime is Lifetime.BATCH):
        return False
    if not _OPERATED.isdisjoint(pods[0].neighbours.label_map):
        return gang is None or gang.lifetime is not Lifetime.BATCH
    return name not in now.waiting and (gang is None or not gang.definition.is_gang or gang.minimum == 1)
