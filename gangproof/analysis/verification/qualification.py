"""Qualifies a verdict by what the runs leave out. If that could overturn it, the answer is UNKNOWN."""

import contextlib
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from gangproof.analysis.by_design import holds_by_design
from gangproof.analysis.doubt_kinds import DoubtCode, doubt_from
from gangproof.analysis.node_pools import NodePools
from gangproof.analysis.separate_jobs import SeparateJobs
from gangproof.analysis.support import Support, is_deliberate, is_permanent, unhealthy_nodes
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, may_stay, needs_peers, violation
from gangproof.analysis.verification.results import Question, Result, Verdict, Violation
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import DefaultRuns
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Reason, ReasonCode, RunningPod
from reference.cluster.status import Lifetime
from reference.dynamics import Gang, Transitions, variants
from reference.dynamics.pods import is_transient
from reference.dynamics.workloads import SPARK

_OPERATED = frozenset({"ray.io/cluster", "training.kubeflow.org/job-name"})


def qualified(result: Result, analysis: Analysis, budget: Budget) -> Result:
    """Return the result with the gangs on hold, the unmodelled parts of the input and all caveats accounted for."""
    question, rules = result.question, analysis.proofs.rules
    assert rules is not None
    holds = _lasting_holds(analysis)
    refused = {name: hold for name, hold in holds.items() if is_permanent(hold)}
    holds = {name: hold for name, hold in holds.items() if name not in refused}
    if Verdict.HOLDS in (result.verdict, result.likely):
        doubt = next(_against_holding(question, analysis, rules, holds, budget), None)
    else:
        doubt = _against_violation(result, analysis, budget)
    if doubt:
        result = Result.unknown(question, doubt, caveats=result.caveats)
    if refused and question is Question.NEVER_STARTS:
        predicate = "cannot start as submitted"
        summary = f"{listed(refused)} {predicate}"
        first = violation(analysis.cluster, summary, refused, in_snapshot=True, predicate=predicate)
        others = (each for each in result.violations if not refused.keys() >= each.reasons.keys())
        result = Result.violated(question, first, *others)
    unsure = (each for each in analysis.model.workloads.values() if each.lifetime is not Lifetime.SERVICE)
    uncertain = {name for each in unsure for name in (each.name, *each.gangs)}
    every = (*result.caveats, *_assumptions(result, rules, list(holds), uncertain), *analysis.caveats)
    return replace(result, caveats=tuple(dict.fromkeys(every)), by_design=holds_by_design(result, analysis))


def _lasting_holds(analysis: Analysis) -> dict[str, Reason]:
    """Return the holds of the gangs that have not started, apart from those that a run can lift."""
    gangs = analysis.model.snapshot.gangs
    holds = {n: hold for n, hold in analysis.cluster.on_hold().items() if n in gangs and not gangs[n].has_started}
    return {name: hold for name, hold in holds.items() if not (gangs[name].uncreated and is_transient(hold))}


def _against_holding(
    question: Question, analysis: Analysis, rules: Rules, holds: dict[str, Reason], budget: Budget
) -> Iterator[Diagnostic]:
    support = analysis.support
    if question is Question.QUOTA:
        yield from support.quota_doubts()
        return
    yield from support.eviction_doubts() if question is Question.BELOW_MINIMUM else support.unread_work_doubts()
    yield from _against_starts(_exposed(question, analysis, rules, holds), analysis, budget)
    if question is not Question.BELOW_MINIMUM:
        yield from _unserved_drivers(analysis, budget)
        yield from (_held_parts if question is Question.DEADLOCK else _held_gangs)(analysis.model.snapshot.gangs, holds)


def _exposed(question: Question, analysis: Analysis, rules: Rules, holds: dict[str, Reason]) -> list[str]:
    """Return the gangs that violate the question if something unknown blocks them."""
    gangs = analysis.model.snapshot.gangs
    waiting = [name for name in gangs if analysis.support.is_waiting(name) and name not in holds]
    if question is Question.NEVER_STARTS:
        return waiting
    several = [name for name in waiting if gangs[name].status.minimum > 1]
    if rules.is_atomic:  # the scheduler binds no part of a gang that something blocks
        return [name for name in several if question is Question.DEADLOCK and not gangs[name].definition.is_gang]
    return several


def _against_starts(names: list[str], analysis: Analysis, budget: Budget) -> Iterator[Diagnostic]:
    for name in filter(analysis.support.against_start, names):
        if doubt := analysis.support.against_start(name, at_once=analysis.present().has_started(name)):
            yield doubt
    if names:
        yield from (doubt_from(each) for each in analysis.contradictions(budget) if each.gang in names)


def _lacks_pods(gang: Gang, hold: Reason) -> bool:
    return hold.code is ReasonCode.SHORT_OF_PODS and bool(gang.definition.task_groups)


def _held_parts(gangs: Mapping[str, Gang], holds: dict[str, Reason]) -> Iterator[Diagnostic]:
    short = [name for name, hold in holds.items() if _lacks_pods(gangs[name], hold)]
    spaces = Counter(gangs[name].definition.namespace for name in short if gangs[name].status.minimum > 1)
    if names := [name for name in short if spaces[gangs[name].definition.namespace] > 1]:
        text = (
            f"{listed(names)} each have only some of their pods, and a rollout or a ResourceQuota may keep it that way"
        )
        yield Diagnostic(DoubtCode.ON_HOLD, text)


def _held_gangs(gangs: Mapping[str, Gang], holds: dict[str, Reason]) -> Iterator[Diagnostic]:
    for name, hold in holds.items():
        if gangs[name].pods:
            text = f"{name} is on hold with a part of its minimum bound, and may never get the rest"
            yield Diagnostic(DoubtCode.ON_HOLD, text)
        if not is_deliberate(hold) and (_lacks_pods(gangs[name], hold) or hold.code is not ReasonCode.SHORT_OF_PODS):
            yield Diagnostic(DoubtCode.ON_HOLD, f"{name} has not reached the scheduler: {hold}", subject=hold.code)


def _unserved_drivers(analysis: Analysis, budget: Budget) -> Iterator[Diagnostic]:
    """The runs have no executors for a Spark driver whose executors are not in the input."""
    model, runs = analysis.model, DefaultRuns(analysis.model, budget)
    batch = [name for name in model.initial.members if model.workloads[name].lifetime is Lifetime.BATCH]
    drivers = {name for name in batch if model.workloads[name].kind == SPARK and may_stay(model, name)}
    if len(drivers) < 2:
        return
    try:
        for state in runs.play(variants.without(model.initial, set(batch) - drivers)):
            rest = Transitions(model).rest(state)
            names = [each.subjects[0] for each in rest.optional if each.subjects[0] in drivers] if rest else []
            if names[1:]:
                text = f"{listed(names)} are Spark drivers whose executors are not in the input"
                text += ", and executors as large as the drivers can find no room"
                yield Diagnostic(DoubtCode.MISSING_EXECUTORS, text)
    except Exhausted as error:
        yield error.why


def _is_hopeless(analysis: Analysis, budget: Budget, name: str) -> bool:
    """More caveats can lift a refusal that depends on other work, so an unknown answer counts as False."""
    with contextlib.suppress(Exhausted):
        return name not in analysis.starts.good and not analysis.alone(name, budget).has_started(name)
    return False


def _against_violation(result: Result, analysis: Analysis, budget: Budget) -> Diagnostic | None:
    """Return a doubt if there is one about every violation, and about every gang that cannot start."""
    pools = NodePools(analysis, budget)
    if result.question is Question.NEVER_STARTS:
        support, jobs = analysis.support, SeparateJobs(analysis, budget)
        doubts = (
            _against_refusal(name, why, analysis, _narrowed(support, jobs, name, analysis), pools, budget)
            or _freed_by_release(name, each, analysis)
            for each in result.violations
            for name, why in each.reasons.items()
        )
    else:
        violations = result.violations if result.question is not Question.QUOTA else ()
        # A gang that is already below its minimum is a fact under any release.
        is_fact = result.question is Question.BELOW_MINIMUM and any(each.in_snapshot for each in violations)
        release = None if is_fact else analysis.support.uncompared_release()
        doubts = (
            release or _started_by_release(each, result.question, analysis) or pools.against(each)
            for each in violations
        )
    first = next(doubts, None)
    return first if first and all(doubts) else None


def _started_by_release(found: Violation, question: Question, analysis: Analysis) -> Diagnostic | None:
    """Return why the user's release may avoid or end a violation, by starting whole what the model starts in part."""
    doubts = [analysis.support.started_by_release(name) for name in found.reasons]
    # A deadlock needs each of its gangs, but any one gang below its minimum is a violation, and one that is so now is
    # a fact.
    if question is Question.BELOW_MINIMUM and (found.in_snapshot or not all(doubts)):
        return None
    return next(filter(None, doubts), None)


def _freed_by_release(name: str, found: Violation, analysis: Analysis) -> Diagnostic | None:
    """Return why the user's release may start a gang that waits only in other orders than the likeliest one.

    The differences of a release are looked for in that order, so such a gang shares the doubts of those beside it.
    """
    doubt = _started_by_release(found, Question.NEVER_STARTS, analysis)
    return doubt if doubt and analysis.present().has_started(name) else None


def _narrowed(support: Support, jobs: SeparateJobs, name: str, analysis: Analysis) -> Support:
    bad = analysis.starts.bad.get(name)
    with contextlib.suppress(Exhausted):
        return jobs.narrowed(support, name, bad.state if bad else None)
    return support


def _against_refusal(
    name: str, why: Reason, analysis: Analysis, support: Support, pools: NodePools, budget: Budget
) -> Diagnostic | None:
    if not (support.against_refusal(name, why) or pools.may_grow):
        return None
    is_hopeless = _is_hopeless(analysis, budget, name)
    try:
        awaited = pools.awaited(name, alone=is_hopeless)
    except Exhausted as error:
        return Diagnostic(DoubtCode.NEW_NODES, f"an autoscaler may add nodes, and {error}")
    if awaited:
        return Diagnostic(DoubtCode.NEW_NODES, awaited)
    return support.against_refusal(name, why, is_hopeless=is_hopeless)


def _assumptions(result: Result, rules: Rules, held: Sequence[str], uncertain: set[str]) -> Iterator[Caveat]:
    now, question = rules.inventory, result.question
    if question is Question.QUOTA:
        return
    if held and not result.rests_on_rule:
        yield Caveat("on hold", f"{listed(held, 'is', 'are')} on hold and assumed to stay so")
    if result.violations and question is not Question.BELOW_MINIMUM:
        if services := sorted(now.services - uncertain):
            yield Caveat("services", f"{listed(services, 'is a service', 'are services')}, assumed never to end")
        if sick := unhealthy_nodes(now.cluster):
            yield Caveat("nodes", f"{listed(sick, 'has', 'have')} a node condition taint, assumed to stay")
    if result.verdict is Verdict.HOLDS:
        yield from _assumptions_of_holding(result, rules)


def _assumptions_of_holding(result: Result, rules: Rules) -> Iterator[Caveat]:
    now, question = rules.inventory, result.question
    yield from rules.assumptions(question)
    loose = (n for n, gang in now.gangs.items() if not gang.definition.is_gang and needs_peers(gang))
    if question is Question.BELOW_MINIMUM and (
        names := [n for n in loose if now.pods_of(n)[1:] and n in rules.displaced]
    ):
        yield Caveat("no minimum", f"{listed(names, 'declares', 'declare')} no minimum, and may lose needed pods")
    rivals = now.waiting.keys() - now.services if len(now.waiting) > 1 else ()
    unclear = [name for name in (*now.running, *sorted(rivals)) if _looks_long_running(rules, name)]
    if unclear and not result.rests_on_rule and now.waiting.keys() & rules.contended:
        yield Caveat("services", f"{listed(unclear, 'is', 'are')} assumed to finish, but may be long-running")


def _looks_long_running(rules: Rules, name: str) -> bool:
    """Return whether work that is not known to finish is a single pod, or an operator's cluster."""
    now = rules.inventory
    gang, pods = now.gangs.get(name), now.pods.get(name) or now.left[name].task_groups
    if isinstance(pods[0], RunningPod) and (pods[0].is_terminating or pods[0].lifetime is Lifetime.BATCH):
        return False
    if not _OPERATED.isdisjoint(pods[0].neighbours.label_map):
        return gang is None or gang.lifetime is not Lifetime.BATCH
    return name not in now.waiting and (gang is None or not gang.definition.is_gang or gang.minimum == 1)
