"""A review in short: its verdict table, for the page and the terminal."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Verdict
from gangproof.inputs.about import policy_title
from gangproof.output.text import percent
from gangproof.placements.launches.answer import shortfall_text
from gangproof.placements.launches.answer import summary as launch_summary
from gangproof.review.build import Review
from gangproof.review.lint.rules import Rule
from gangproof.review.loops import loops_clause
from gangproof.review.placing import Placed
from gangproof.review.problems import open_questions
from gangproof.runtime.english import capitalised, counted
from model.results.verdict import Outcome
from reference.cluster import EvictionRule, Reason, ReasonCode
from reference.cluster.features import Feature
from reference.dynamics.events import listed
from reference.errors import series
from reference.manifests import System
from solver_placement import Status
from solver_placement.answer import Phase

_SYSTEMS = {System.YUNIKORN: "YuniKorn", System.KAI: "KAI"}


@dataclass(frozen=True, slots=True)
class VerdictRow:
    """A row of the verdict table. ``tone`` sets its colour, and ``anchor`` links to the details."""

    question: str
    answer: str
    more: str
    tone: Outcome | None
    anchor: str


def verdict_rows(review: Review) -> Iterator[VerdictRow]:
    """Yield the rows for the checks, the scheduler, the optimum and lint."""
    for number, check in enumerate(review.checks, 1):
        caveats = len({each.text for each in check.result.caveats})
        more = check.summary + (f" ({counted(caveats, 'note')})" if caveats else "")
        tone = Outcome.HOLDS if check.has_passed else check.outcome
        yield VerdictRow(check.title, check.word.upper(), more, tone, f"check-{number}")
    for each in review.not_checked:
        yield VerdictRow(each.question.title, "NOT CHECKED", each.summary, None, "verdicts")
    if review.subject.has_gangs or not review.draws:
        yield from _placement_rows(review.placed)
    findings = review.subject.findings
    rules = ", ".join(dict.fromkeys(each.rule.value for each in findings))
    tone = Outcome.VIOLATED if findings else Outcome.HOLDS
    yield VerdictRow("lint", counted(len(findings), "finding"), rules, tone, "lint")


def _placement_rows(placed: Placed) -> Iterator[VerdictRow]:
    best = placed.shown_solution
    gangs, on_hold = counted(len(placed.cluster.applications), "gang"), len(placed.cluster.on_hold())
    where = f" in {phase.name}" if (phase := _open_phase(placed)) else ""
    is_weighted = any(app.weight != 1 for app in placed.cluster.applications)

    def detail(text: str, weight: int, launched: Mapping[str, int]) -> str:
        if is_weighted:
            text += f"; these gangs have a total weight of {weight}"
        return text + _launches(launched)

    text = f"{'' if placed.proven else 'up to '}{percent(placed.gap)} short of the best possible{where}"
    if not placed.gap:
        text = "a placement with fewer nodes exists" if placed.falls_short else "no placement does better"
        if placed.ray is not None and placed.falls_short:
            text = f"it {shortfall_text(placed.ray)}"
        elif placed.ray is not None and not placed.ray.proven:
            text = "no better placement was found"
    if proviso := placed.proviso:
        text += f", {proviso}"
    if placed.loss_clause:
        text = f"{placed.loss_clause}; by the objective, {text}"
    if on_hold:
        text += f"; not counted: {counted(on_hold, 'gang')} on hold"
    more = detail("its placement failed validation" if placed.refusals else text, placed.weight, placed.launched)
    tone = (
        Outcome.UNKNOWN
        if placed.gap or proviso or (placed.ray is not None and not placed.ray.proven)
        else Outcome.HOLDS
    )
    if placed.loss_clause:
        tone = Outcome.UNKNOWN
    if placed.falls_short or placed.refusals:
        tone = Outcome.VIOLATED
    yield VerdictRow(
        f"greedy ({placed.policy})", f"{len(placed.greedy.admitted):,} of {gangs}", more, tone, "placements"
    )
    name, doubt, text = "optimal", None, "the best possible, proved by the solver"
    if best.status is not Status.OPTIMAL:
        most = f"a weight of {best.bound}" if is_weighted else counted(best.bound, "gang")
        name, doubt, text = "best found", Outcome.UNKNOWN, f"not proved best; no placement admits more than {most}"
    more = detail(text, best.objective.weight, best.launched)
    yield VerdictRow(name, f"{len(best.placement.admitted):,} of {gangs}", more, doubt, "placements")


def _open_phase(placed: Placed) -> Phase | None:
    """Return the objective in which the scheduler falls short, unless that is the admitted weight."""
    phase = placed.result.standing.open_phase if placed.result else None
    return phase if phase and phase.name != "admission" else None


def _launches(launched: Mapping[str, int]) -> str:
    return "; launches " + ", ".join(f"{count} {name}" for name, count in launched.items()) if launched else ""


def lasting_summary(review: Review) -> str:
    """Say which of the verdicts that hold still do when more gangs of the same shapes arrive."""
    parts = [f"'{each.question.title}' is violated ({each.summary})" for each in review.lasting if each.violations]
    for verdict, verbs in (
        (Verdict.HOLDS, ("still holds", "still hold")),
        (Verdict.UNKNOWN, ("is unknown", "are unknown")),
    ):
        if titles := [f"'{each.question.title}'" for each in review.lasting if each.verdict is verdict]:
            parts.append(f"{series(titles)} {verbs[len(titles) > 1]}")
    return f"If any number of gangs like the present ones arrive, {', and '.join(parts)}." if parts else ""


def system_name(review: Review) -> str:
    """Return the scheduler's name as its project writes it."""
    return _SYSTEMS.get(review.subject.system, review.subject.system.value.capitalize())


def cluster_in_words(review: Review) -> str:
    """For example, ``Kueue on 32 nodes``."""
    return f"{system_name(review)} on {counted(len(review.placed.cluster.nodes), 'node')}"


def problem_count(review: Review, problems: int) -> str:
    """Say what the review has found, without a full stop. No problem means little if a gang or a check is undecided."""
    found = [f"found {counted(problems, 'problem')}"] if problems else []
    if review.loops:
        found = [f"found {counted(problems, 'problem')} ({loops_clause(review.loops)})"]
    if undecided := sum(each.outlook is Outlook.UNKNOWN and not each.depends_on_order for each in review.diagnoses):
        found.append(f"cannot tell whether {counted(undecided, 'gang')} will start")
    elif not problems and (waiting := open_questions(review, ())):
        found.append(f"found {counted(sum(len(each.gangs) for each in waiting), 'gang')} that may not start")
    elif not problems and (faults := sum(finding.rule is Rule.OBJECT for finding in review.subject.findings)):
        found.append(f"found {counted(faults, 'lint finding')}")  # the checks take such objects as the scheduler does
    loss = "" if found else _avoidable_wait(review.placed)
    found = found or ["found no problem in its checks" if loss else "found no problem"]
    unknown = sum(check.word == Outcome.UNKNOWN.value for check in review.checks) + len(review.not_checked)
    if unknown := unknown + review.may_miss_loops:
        found.append(f"has no answer for {counted(unknown, 'check')}")
    return f"The review {', and '.join(found)}{f', but {loss}' if loss else ''}"


def _avoidable_wait(placed: Placed) -> str:
    """Name the gangs that wait although they could start. That violates no check, but is what the reader must know."""
    if (result := placed.result) is None:
        return ""
    stranded = result.stranding.gangs if result.stranding else ()
    passed_over = (*result.losses.packing.gangs, *result.losses.passed_over) if result.losses else ()
    causes = (stranded, "because running pods fragment the nodes"), (passed_over, "although that could be avoided")
    for names, why in causes:
        if gangs := [gang for gang in dict.fromkeys(names) if gang not in result.doubts]:
            return f"{listed(gangs, 'waits', 'wait')} {why}"
    return ""


def headline(review: Review, problems: int) -> str:
    """Say how many problems there are, and name the cluster."""
    cluster = review.placed.cluster
    size = f"{counted(len(cluster.nodes), 'node')} and " if review.subject.system is not System.RAY else ""
    on_hold = len(cluster.on_hold())
    gangs = counted(len(cluster.applications) + on_hold, "waiting gang")
    if on_hold:
        gangs += f" ({on_hold:,} on hold)"
    return f"{problem_count(review, problems)}. This {system_name(review)} cluster has {size}{gangs}."


def placement_summary(review: Review) -> str:
    """Compare the scheduler with the best placement, and say what that placement is free to ignore."""
    loss = "" if review.placed.finding().lost else review.placed.loss_clause
    opening = f"{capitalised(loss)}." if loss else ""
    sentences = (opening, _admission_summary(review), _admitted_without_room(review), *_dropped_rules(review))
    return " ".join(filter(None, sentences))


def _dropped_rules(review: Review) -> Iterator[str]:
    """Pods above a group's minimum do not change what is admitted. Reserved amounts may have a note of their own."""
    has_note = any(caveat.subject == Feature.RESERVED.value for caveat in review.caveats)
    skipped = ("elastic", "reserved") if has_note else ("elastic",)
    return (rule.text for rule in review.placed.dropped_rules if rule.feature not in skipped)


def _admission_summary(review: Review) -> str:
    placed, best = review.placed, review.placed.shown_solution
    if placed.refusals:
        return "A placement failed validation, so the scheduler is not compared with the best placement."
    if not placed.cluster.applications:
        return "The scheduler has nothing to place."
    who = "The scheduler" if review.is_own else policy_title(placed.policy)
    if placed.ray is not None:
        return launch_summary(placed.ray, who)
    is_one_order = _has_violation_in_other_order(review) and not _has_timeouts(review)
    if is_one_order:
        who = "the scheduler" if review.is_own else who
        who = f"In the simplest order of events, {who} sees all gangs at once and"
    text = f"{who} admits {len(placed.greedy.admitted):,} of {counted(len(placed.cluster.applications), 'gang')}"
    if placed.cluster.on_hold():
        text += " that are not on hold"
    if _has_timeouts(review):
        text += " after placeholder timeouts"
    elif not placed.proviso:
        text += " now"
    if is_one_order and not (placed.falls_short or placed.gap):  # praise would seem to contradict the violation
        return f"{text}, {placed.proviso}." if placed.proviso else f"{text}."
    verdict = "which is the best possible"
    if placed.result and placed.result.losses and placed.result.losses.may_have_loss:
        verdict = "which is optimal by the chosen objective"
    elif placed.result and placed.result.stranding:
        verdict += " without moving running pods"
    if not (placed.falls_short or placed.gap) and placed.proviso:
        return f"{text}, {verdict}, {placed.proviso}."
    if placed.falls_short and placed.finding().lost:  # that follows, and says what a better placement starts
        return f"{text}."
    if not placed.falls_short:
        return text + (". No better placement was found, but one may exist." if placed.gap else f", {verdict}.")
    better = f"{'the best' if placed.proven else 'a better'} placement admits {len(best.placement.admitted):,}"
    if len(best.placement.admitted) <= len(placed.greedy.admitted):
        better += _advantage(placed)
    return f"{text}. If queue order and fair shares are set aside, {better}."


def _has_timeouts(review: Review) -> bool:
    """Return whether placeholders time out before the scheduler's placement is complete."""
    placed = review.placed
    if any(each.rule is EvictionRule.PLACEHOLDER_TIMEOUT for each in placed.greedy.evictions):
        return True
    expired = (gang for gangs in placed.after_timeouts.values() for gang in gangs)
    reasons = (Reason.of(placed.greedy.pending.get(gang, "")) for gang in expired)
    return any(reason.code is ReasonCode.PLACEHOLDER_TIMEOUT for reason in reasons)


def _has_violation_in_other_order(review: Review) -> bool:
    """Return whether the gangs of the input violate a check only after certain steps."""
    own = (check for check in review.checks if not check.is_drawn)
    return any(each.steps and not each.in_snapshot for check in own for each in check.result.violations)


def _admitted_without_room(review: Review) -> str:
    """Kueue's admission is about quota, and that of a placement about nodes. A healthy Job can have only the first."""
    placement = review.placed.greedy
    running = {cell.application for cell in placement.partial} & {quota.application for quota in placement.flavors}
    names = [gang.gang for gang in review.diagnoses if gang.is_one_by_one and gang.gang in running]
    if not names:
        return ""
    return f"That leaves out {series(names, 3)}, which Kueue admits although only some of the pods find a node."


def _advantage(placed: Placed) -> str:
    """Say why a placement is better, although it admits no more gangs."""
    if not placed.gap:
        return " on fewer nodes"
    if (phase := _open_phase(placed)) is None:
        return " and does better in weight"
    return f", with more work of {phase.name}" if phase.counts_weight else f" and does better in {phase.name}"
