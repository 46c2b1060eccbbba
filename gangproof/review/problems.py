"""Groups what a review has found by cause. One cause can violate several checks, for several gangs."""

from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gangproof.analysis.diagnosis import BLOCKED, Diagnosis, Outlook
from gangproof.analysis.eviction_loops import EvictionLoop
from gangproof.analysis.support import ON_PURPOSE
from gangproof.analysis.verification import Question, Verdict, Violation
from gangproof.output.document import Medium
from gangproof.placements.wording.reasons import as_example, cause_sentence
from gangproof.review.build import Review
from gangproof.review.causes import by_outlook, cause_key, is_same_quota, outlook_in_words
from gangproof.review.deadlock import Deadlock, deadlock_of
from gangproof.review.draws.flaws import Flaw
from gangproof.review.fixes.report import without_fix
from gangproof.review.fixes.results import Fix, Fixes
from gangproof.review.loops import loop_ending, loop_title
from gangproof.runtime.english import capitalised, plural
from reference.cluster import Cluster, Reason, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.dynamics.events import Event, Step, listed
from reference.errors import series

_SERIOUS_FIRST: Final = (Question.DEADLOCK, Question.NEVER_STARTS, Question.BELOW_MINIMUM, Question.QUOTA)
_OUTCOMES: Final = {
    Question.NEVER_STARTS: "can be left waiting",
    Question.BELOW_MINIMUM: "can run with fewer pods than the minimum",
    Question.QUOTA: "can exceed a quota",
}


@dataclass(slots=True)
class ReportedProblem:
    """What goes wrong and why. ``questions`` are the checks that it violates, the main one first."""

    title: str
    why: list[str] = field(default_factory=list)
    gangs: tuple[str, ...] = ()
    questions: list[Question] = field(default_factory=list)
    deadlock: Deadlock | None = None
    reasons: Mapping[str, Reason] = field(default_factory=dict)
    steps: Sequence[Step] = ()
    """The run that leads to a deadlock."""
    is_loop: bool = False
    """Whether it is an eviction loop that violates no check. ``why`` then has the change that ends it."""
    future_question: Question | None = None
    """The check that holds for the present gangs, and is violated when more arrive."""


@dataclass(slots=True)
class Remedy:
    """The fixes of the problems with these ``numbers``, the best first, or else the reason that there are none."""

    numbers: list[int]
    fixes: Sequence[Fix]
    why_none: str = ""
    partial: set[int] = field(default_factory=set)
    """The numbers of the problems with a gang that the best fix is not known to help."""

    @property
    def label(self) -> str:
        """For example, ``Fix for problems 1 and 2``."""
        numbers = series((f"{each} (in part)" if each in self.partial else str(each) for each in self.numbers), 9)
        kind = "No fix"
        if self.fixes:
            kind = "Suggestion" if self.fixes[0].assumptions else "Fix"
        return f"{kind} for {plural('problem', len(self.numbers))} {numbers}"


def problems(review: Review) -> list[ReportedProblem]:
    """Return the problems, the most serious first. Waiting in turn is not one of them."""
    diagnoses = {row.diagnosis.gang: row.diagnosis for row in review.waiting if row.diagnosis}
    violations = {check.result.question: check.result.violations for check in review.checks}
    clusters = {check.result.question: check.cluster for check in review.checks}
    # A deadlock that lasts for ever comes before one that a timeout ends.
    deadlocks = sorted(violations.get(Question.DEADLOCK, ()), key=lambda violation: violation.timeout is not None)
    found = [_deadlock(violation, clusters[Question.DEADLOCK]) for violation in deadlocks]
    for question in _SERIOUS_FIRST[1:]:
        found += list(_of_check(question, violations.get(question, ()), found, diagnoses))
    waiting = (violations.get(question, ()) for question in _SERIOUS_FIRST[:2])
    covered = {gang for own in waiting for each in own for gang in each.reasons}
    found += _blocked([each for name, each in diagnoses.items() if name not in covered])
    found += at_risk([each for name, each in diagnoses.items() if name not in covered])
    found += list(_loops(review, found))
    return [*found, *_lost(review), *_failing(review), *_in_future(review)]


def is_drawn(problem: ReportedProblem, review: Review) -> bool:
    """Return whether it takes the drawn workload, as opposed to the gangs of the input."""
    breaking = review.draws.breaking if review.draws else None
    if breaking is None:
        return False
    if problem.questions:
        return all(check.is_drawn for check in review.checks if check.result.question in problem.questions)
    return any(gang.name in problem.gangs for gang in breaking.gangs)


def _loops(review: Review, earlier: Sequence[ReportedProblem]) -> Iterator[ReportedProblem]:
    """Yield a problem for each eviction loop. If an ``earlier`` one is that loop, only add what ends it."""
    for loop in review.loops:
        ending = [] if _has_setting_search(loop, review) else [loop_ending(loop)]
        if known := next((each for each in earlier if _is_evicted_in(each, loop.gangs)), None):
            known.why += [f"{loop_title(loop)}."] if loop.condition else []
            known.why += ending
        else:
            why = "The evicted pods return and are evicted again, at least until other work ends."
            yield ReportedProblem(loop_title(loop), [why, *ending], loop.gangs, is_loop=True)


def _has_setting_search(loop: EvictionLoop, review: Review) -> bool:
    """Return whether the paragraph about the setting for a random workload says what ends this loop."""
    breaking = review.draws.breaking if review.draws else None
    if breaking is None or not any(gang.name in loop.gangs for gang in breaking.gangs):
        return False
    return bool(loop.ends_with) or breaking.flaw == Flaw.LOOP.code


def _is_evicted_in(problem: ReportedProblem, gangs: Collection[str]) -> bool:
    reasons = (reason for gang, reason in problem.reasons.items() if gang in gangs)
    return Question.NEVER_STARTS in problem.questions and any(each.code is ReasonCode.PREEMPTED for each in reasons)


def at_risk(diagnoses: Sequence[Diagnosis]) -> Iterator[ReportedProblem]:
    """Yield the gangs that start only under a condition which is usually false."""
    groups: dict[str, dict[str, Reason]] = {}
    for each in (each for each in diagnoses if each.risk):
        groups.setdefault(each.risk, {})[each.gang] = each.reason
    for risk, reasons in groups.items():
        yield ReportedProblem(f"{listed(reasons)} {risk}", _cause(reasons), tuple(reasons))


def open_questions(review: Review, found: Sequence[ReportedProblem]) -> list[ReportedProblem]:
    """Return the gangs that are undecided or on hold and are in none of the problems, with a cause for each outlook."""
    covered, questions = {gang for each in found for gang in each.gangs}, []
    unknown = [each for each in review.diagnoses if each.outlook is Outlook.UNKNOWN and each.gang not in covered]
    for own in by_outlook(unknown):
        reasons = {each.gang: each.reason for each in own}
        why = [*_cause(reasons), f"Will waiting help? {own[0].advice_after_reason}"]
        questions.append(
            ReportedProblem(f"{listed(reasons)} {outlook_in_words(own[0], len(own))}", why, tuple(reasons))
        )
    covered.update(each.gang for each in unknown)
    if holds := {name: hold for name, hold in review.placed.cluster.on_hold().items() if name not in covered}:
        questions.append(ReportedProblem(f"{listed(holds, 'is', 'are')} on hold", _cause(holds), tuple(holds)))
    return questions


def _deadlock(violation: Violation, cluster: Cluster) -> ReportedProblem:
    picture = deadlock_of(violation, cluster)
    gangs = tuple(violation.reasons)
    if picture and picture.limit:
        why = picture.sentences()
    else:
        why = _cause(violation.reasons, is_certain=violation.in_snapshot)
        if why and picture and (others := [each for each in picture.members if each.gang != gangs[0]]):
            why[0] += f" Meanwhile, {series([f'{each.gang} holds {each.holds}' for each in others], 2)}."
    return ReportedProblem(
        violation.summary, why, gangs, [Question.DEADLOCK], picture, violation.reasons, violation.steps
    )


def _explains(problem: ReportedProblem, violation: Violation, gang: str) -> bool:
    """Return whether the problem already has this gang with this cause, or is a deadlock that the gang waits behind."""
    reason = violation.reasons[gang]
    if gang in problem.reasons:
        return cause_key(reason) == cause_key(problem.reasons[gang])
    is_same_run = Question.DEADLOCK in problem.questions and violation.steps == problem.steps
    return is_same_run and reason.details.get("holder") in problem.reasons


def _of_check(
    question: Question,
    violations: Sequence[Violation],
    earlier: Sequence[ReportedProblem],
    diagnoses: Mapping[str, Diagnosis],
) -> Iterator[ReportedProblem]:
    """Yield a problem for each new cause. What an ``earlier`` problem explains is added to that one."""
    groups: dict[Hashable, dict[str, Reason]] = {}
    results: dict[int, list[str]] = {}
    for violation in violations:
        for gang, reason in violation.reasons.items():
            known = next((i for i, each in enumerate(earlier) if _explains(each, violation, gang)), None)
            if known is None:
                outlook = diagnoses[gang].outlook if question is Question.NEVER_STARTS and gang in diagnoses else None
                groups.setdefault((cause_key(reason), outlook is Outlook.NEVER), {}).setdefault(gang, reason)
            else:
                results.setdefault(known, []).append(gang)
    for known, gangs in results.items():
        _add_result(earlier[known], question, list(dict.fromkeys(gangs)), violations, diagnoses)
    for reasons in groups.values():
        yield _of_cause(question, reasons, violations, earlier, diagnoses)
    yield from _of_queues(question, [each for each in violations if not each.reasons])


def _add_result(
    problem: ReportedProblem,
    question: Question,
    gangs: Sequence[str],
    violations: Sequence[Violation],
    diagnoses: Mapping[str, Diagnosis],
) -> None:
    opening = "As a result" if problem.questions == [Question.DEADLOCK] else "Also"
    problem.questions.append(question)
    exact = _about_just(gangs, violations)
    predicate = exact.predicate if exact else _OUTCOMES[question]
    text = exact.summary if exact else f"{listed(gangs)} {predicate}"
    if predicate and len(gangs) > 1 and set(gangs) == set(problem.gangs):
        text = f"they {predicate}"
    if text != problem.title and not _advice_has_timeout(problem, violations, diagnoses.get(gangs[0])):
        problem.why.append(f"{opening}, {text}.")


def _advice_has_timeout(problem: ReportedProblem, violations: Sequence[Violation], own: Diagnosis | None) -> bool:
    """Return whether a violation is the timeout that the advice about the problem's only gang describes."""
    if not (own and own.times_out and problem.gangs == (own.gang,) and problem.questions[0] is Question.NEVER_STARTS):
        return False
    reasons = (each.reasons[own.gang] for each in violations if own.gang in each.reasons)
    return all(each.code is ReasonCode.PLACEHOLDER_TIMEOUT for each in reasons)


def _about_just(gangs: Collection[str], violations: Sequence[Violation]) -> Violation | None:
    """Return the violation that is about just these gangs. Its own summary is the most exact."""
    return next((each for each in violations if each.reasons.keys() == set(gangs)), None)


def _of_cause(
    question: Question,
    reasons: Mapping[str, Reason],
    violations: Sequence[Violation],
    earlier: Sequence[ReportedProblem],
    diagnoses: Mapping[str, Diagnosis],
) -> ReportedProblem:
    own = [diagnoses.get(gang) if question is Question.NEVER_STARTS else None for gang in reasons]
    is_final = all(each and each.outlook in (Outlook.STUCK, Outlook.NEVER) and not each.after_timeouts for each in own)
    title = f"{listed(reasons)} {'cannot start' if is_final else _OUTCOMES[question]}"
    if own[0] and own[0].outlook is Outlook.NEVER:  # its advice follows on from its present cause
        why = _cause({**reasons, own[0].gang: own[0].reason}, earlier)
    else:
        exact, reason = _about_just(reasons, violations), next(iter(reasons.values()))
        title = exact.summary if exact else title
        is_certain = question is not Question.BELOW_MINIMUM or any(
            each.in_snapshot for each in violations if each.reasons.keys() & reasons.keys()
        )
        why = [] if exact and exact.states_reason else _cause(reasons, earlier, is_certain=is_certain)
        loops = (each for each in violations if each.is_loop and each.reasons.keys() == reasons.keys())
        if (loop := next(loops, None)) and reason.code is ReasonCode.PREEMPTED:  # that reason repeats the title
            why = _evictions(loop)
    if own[0] and own[0].outlook in BLOCKED:
        why.append(f"Will waiting help? {own[0].advice}")
    return ReportedProblem(title, why, tuple(reasons), [question], reasons=reasons)


def _evictions(loop: Violation) -> list[str]:
    """Say who evicts whom, if the steps show that."""
    evictions = dict.fromkeys(step.text for step in loop.steps if step.event is Event.EVICT and step.nodes)
    return [f"In one order of events, {series(evictions, 3)}."] if evictions else []


def _of_queues(question: Question, violations: Sequence[Violation]) -> Iterator[ReportedProblem]:
    """Violations that differ only in the resource are one problem."""
    groups: dict[Hashable, list[Violation]] = {}
    for number, each in enumerate(violations):
        groups.setdefault(each.queues or number, []).append(each)
    for first, *others in groups.values():
        yield ReportedProblem(capitalised(first.summary), [f"Also, {each.summary}." for each in others], (), [question])


def _cause(
    reasons: Mapping[str, Reason], earlier: Sequence[ReportedProblem] = (), *, is_certain: bool = True
) -> list[str]:
    """Give the reason of the first gang, or refer to a deadlock that has described the same quota."""
    if not reasons:
        return []
    (gang, reason), *others = reasons.items()
    for number, each in enumerate(earlier, 1):
        if each.deadlock and each.deadlock.limit and is_same_quota(reason, next(iter(each.reasons.values()))):
            return [f"{'They lack' if others else 'It lacks'} the same quota as the gangs of problem {number}."]
    if others or (reason.has_gang_subject and not is_certain):
        return [as_example(gang, reason, is_certain=is_certain)]
    return [cause_sentence(reason)]


def _blocked(diagnoses: Sequence[Diagnosis]) -> Iterator[ReportedProblem]:
    groups: dict[Hashable, list[Diagnosis]] = {}
    for each in diagnoses:
        if each.outlook in BLOCKED and each.reason.code not in ON_PURPOSE:
            groups.setdefault((each.outlook, cause_key(each.reason)), []).append(each)
    for own in groups.values():
        reasons = {each.gang: each.reason for each in own}
        why = [*_cause(reasons), f"Will waiting help? {own[0].advice}"]
        why += [f"The cluster reports: {own[0].message}"] if own[0].message else []
        state = "left over" if "orphan" in own[0].reason.details else "blocked"
        yield ReportedProblem(f"{listed(reasons, 'is', 'are')} {state}", why, tuple(reasons))


def _lost(review: Review) -> Iterator[ReportedProblem]:
    if texts := {each.gang: each.text for each in review.caveats if each.code is CaveatCode.LOST_WORK}:
        opening = "For example, " if len(texts) > 1 else "Cause: "
        title = f"{listed(texts, 'runs', 'run')} now, but can lose pods that nothing creates again"
        yield ReportedProblem(title, [f"{opening}{next(iter(texts.values()))}."], tuple(texts))


def _failing(review: Review) -> Iterator[ReportedProblem]:
    if texts := {each.gang: each.text for each in review.caveats if each.code is CaveatCode.POD_LOSS}:
        opening = "For example, " if len(texts) > 1 else ""
        title = f"{listed(texts, 'starts', 'start')}, but can then fail"
        yield ReportedProblem(title, [f"{opening}{next(iter(texts.values()))}."], tuple(texts))


def _in_future(review: Review) -> Iterator[ReportedProblem]:
    for number, each in enumerate(each for each in review.lasting if each.violations):
        why = f"{capitalised(each.summary)}." + " A name with a + stands for a new gang." * (number == 0)
        title = f"The check '{each.question.title}' holds only for the present gangs"
        yield ReportedProblem(title, [why], future_question=each.question)


def remedies(found: Sequence[ReportedProblem], fixes: Fixes | None, medium: Medium = Medium.TERMINAL) -> list[Remedy]:
    """Return each fix once, with all the problems that it is for."""
    shared: dict[Hashable, Remedy] = {}
    for number, problem in enumerate(found, 1):
        for remedy in _remedies_of(problem, fixes or Fixes(), medium):
            key = remedy.fixes[0].changes if remedy.fixes else remedy.why_none
            if number not in (numbers := shared.setdefault(key, remedy).numbers):
                numbers.append(number)
            if remedy.fixes and _is_partial(remedy.fixes[0], problem):
                shared[key].partial.add(number)
    return sorted(shared.values(), key=lambda each: not each.fixes)


def _is_partial(fix: Fix, problem: ReportedProblem) -> bool:
    resolved = {*fix.likely_holds, *(question for question, _, new in fix.verdicts if new is Verdict.HOLDS)}
    others = set(problem.gangs).difference(fix.gains, fix.unblocks, fix.likely_starts)
    return 0 < len(others) < len(problem.gangs) and resolved.isdisjoint(problem.questions)


def _remedies_of(problem: ReportedProblem, fixes: Fixes, medium: Medium) -> list[Remedy]:
    searched = [each for question in problem.questions for each in fixes.problems if each.question is question]
    searched += [e for e in fixes.problems if not (e.question or e.only_waits) and e.name in problem.gangs]
    offered = (each.offered or fixes.also_resolving(each) for each in searched)
    if best := next(filter(None, offered), ()):
        suggested, others = [each for each in best if each.assumptions], [each for each in best if not each.assumptions]
        return [Remedy([], own) for own in (suggested, others) if own]
    return [Remedy([], (), without_fix(each, medium)) for each in searched[:1]]
