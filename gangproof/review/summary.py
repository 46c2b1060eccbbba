"""A review in short: its verdict table, for the page and the terminal."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification import Verdict
from gangproof.output.text import counted, paragraph, percent, table
from gangproof.placements.compare.answer.moves import plan_details
from gangproof.placements.launches.answer import shortfall_text
from gangproof.placements.launches.answer import summary as launch_summary
from gangproof.placements.wording.placement import snapshot_text
from gangproof.review.build import Review
from gangproof.review.difference import Changes
from gangproof.review.effects import doubts_text, effects_text
from gangproof.review.lint.rules import Rule
from gangproof.review.loops import loops_clause
from gangproof.review.messages import evidence
from gangproof.review.placing import Placed
from gangproof.review.problems import open_questions
from model.results.verdict import Outcome
from reference.cluster import EvictionRule
from reference.errors import series
from reference.manifests import System
from reference.manifests.assembly.gangs import WEIGHT
from solver_placement import Status

LINES = 10
"""The most gangs or changes that the terminal lists."""
_SYSTEMS = {System.YUNIKORN: "YuniKorn", System.KAI: "KAI"}
_SHORT = 80
"""A reason up to this long is repeated instead of referred to."""
_TERMS = (
    f"The weight counts admitted gangs, each as 1 unless it has the annotation {WEIGHT}. "
    "The gap is the distance to the bound, which no placement can beat. The best placement ignores queue order and "
    "fair shares."
)


@dataclass(frozen=True, slots=True)
class Answer:
    """A row of the verdict table. ``tone`` sets its colour, and ``anchor`` links to the details."""

    question: str
    answer: str
    more: str
    tone: Outcome | None
    anchor: str


def answers(review: Review) -> Iterator[Answer]:
    """Yield the rows for the checks, the scheduler, the optimum and lint."""
    for number, check in enumerate(review.checks, 1):
        caveats = len({each.text for each in check.result.caveats})
        more = check.summary + (f" ({counted(caveats, 'caveat')})" if caveats else "")
        yield Answer(check.title, check.outcome.name, more, check.outcome, f"check-{number}")
    for each in review.not_checked:
        yield Answer(each.question.title, "NOT CHECKED", each.summary, None, "verdicts")
    placed, best = review.placed, review.placed.shown_solution
    gangs, on_hold = counted(len(placed.cluster.applications), "gang"), len(placed.cluster.on_hold())
    where = f" in {phase}" if (phase := _open_phase(placed)) else ""
    is_weighted = any(app.weight != 1 for app in placed.cluster.applications)

    def detail(text: str, weight: int, launched: Mapping[str, int]) -> str:
        if is_weighted:
            text += f"; these gangs have a total weight of {weight}"
        return text + _launches(launched)

    text = f"{'' if placed.proven else 'up to '}{percent(placed.gap)} short of the best possible{where}"
    if not placed.gap:
        text = "a placement with fewer nodes exists" if placed.falls_short else "no placement does better"
        if placed.ray and placed.falls_short:
            text = f"it {shortfall_text(placed.ray)}"
        elif placed.ray and not placed.ray.proven:
            text = "no better placement was found"
    if proviso := placed.proviso:
        text += f", {proviso}"
    if placed.loss_clause:
        text = f"{placed.loss_clause}; in the objective, {text}"
    if on_hold:
        text += f"; not counted: {counted(on_hold, 'gang')} on hold"
    more = detail("its placement failed validation" if placed.refusals else text, placed.weight, placed.launched)
    tone = Outcome.UNKNOWN if placed.gap or proviso or (placed.ray and not placed.ray.proven) else Outcome.HOLDS
    if placed.loss_clause:
        tone = Outcome.UNKNOWN
    if placed.falls_short or placed.refusals:
        tone = Outcome.VIOLATED
    yield Answer(f"greedy ({placed.policy})", f"{len(placed.greedy.admitted):,} of {gangs}", more, tone, "placements")
    name, doubt, text = "optimal", None, "the best possible, proved by the solver"
    if best.status is not Status.OPTIMAL:
        most = f"a weight of {best.bound}" if is_weighted else counted(best.bound, "gang")
        name, doubt, text = "best found", Outcome.UNKNOWN, f"not proved best; no placement admits more than {most}"
    more = detail(text, best.objective.weight, best.launched)
    yield Answer(name, f"{len(best.placement.admitted):,} of {gangs}", more, doubt, "placements")
    findings = review.subject.findings
    rules = ", ".join(dict.fromkeys(each.rule.value for each in findings))
    tone = Outcome.VIOLATED if findings else Outcome.HOLDS
    yield Answer("lint", counted(len(findings), "finding"), rules, tone, "lint")


def _open_phase(placed: Placed) -> str:
    """Return the objective in which the scheduler falls short, unless that is the admitted weight."""
    phase = placed.result.standing.open_phase if placed.result else None
    return phase.name if phase and phase.name != "admission" else ""


def _launches(launched: Mapping[str, int]) -> str:
    return "; launches " + ", ".join(f"{count} {name}" for name, count in launched.items()) if launched else ""


def lasting_summary(review: Review) -> str:
    """Say which of the verdicts that hold still do when more gangs of the same shapes arrive."""
    parts = [f"'{each.question.title}' does not last: {each.summary}" for each in review.lasting if each.violations]
    for verdict, verbs in (
        (Verdict.HOLDS, ("still holds", "still hold")),
        (Verdict.UNKNOWN, ("is unknown", "are unknown")),
    ):
        if titles := [f"'{each.question.title}'" for each in review.lasting if each.verdict is verdict]:
            parts.append(f"{series(titles)} {verbs[len(titles) > 1]}")
    return f"With any number of such gangs, {'; '.join(parts)}." if parts else ""


def system_name(review: Review) -> str:
    """Return the scheduler's name as its project writes it."""
    return _SYSTEMS.get(review.subject.system, review.subject.system.value.capitalize())


def problem_count(review: Review, problems: int) -> str:
    """Say how many problems there are. Finding none means little if a gang or a check has no answer."""
    text = counted(problems, "problem") if problems else "no problem found"
    if review.loops:
        text += f" ({loops_clause(review.loops)})"
    if undecided := sum(each.outlook is Outlook.UNKNOWN and not each.depends_on_order for each in review.diagnoses):
        text = f"{text}, " if problems else ""
        text += f"{counted(undecided, 'gang')} undecided"
    elif not problems and (waiting := open_questions(review, ())):
        text = f"{counted(sum(len(each.gangs) for each in waiting), 'gang')} not sure to start"
    elif not problems and (faults := sum(finding.rule is Rule.OBJECT for finding in review.subject.findings)):
        text = counted(faults, "lint finding")  # the checks take such objects as the scheduler sees them
    unknown = sum(check.outcome is Outcome.UNKNOWN for check in review.checks) + len(review.not_checked)
    return f"{text}, {counted(unknown, 'check')} unanswered" if unknown else text


def headline(review: Review, problems: int) -> str:
    """Name the cluster, and say how many problems it has."""
    cluster = review.placed.cluster
    size = f"{counted(len(cluster.nodes), 'node')}, " if review.subject.system is not System.RAY else ""
    on_hold = len(cluster.on_hold())
    gangs = counted(len(cluster.applications) + on_hold, "waiting gang")
    if on_hold:
        gangs += f" ({on_hold:,} on hold)"
    return f"{system_name(review)}, {size}{gangs}: {problem_count(review, problems)}"


def placement_summary(review: Review) -> str:
    """Compare the scheduler with the best placement, and say what that placement is free to ignore."""
    loss = "" if review.placed.finding.lost else review.placed.loss_clause
    opening = f"{loss[0].upper()}{loss[1:]}." if loss else ""
    sentences = (opening, _admission_summary(review), _admitted_without_room(review), review.placed.dropped_text)
    return " ".join(filter(None, sentences))


def _admission_summary(review: Review) -> str:
    placed, best = review.placed, review.placed.shown_solution
    if placed.refusals:
        return "A placement failed validation."
    if not placed.cluster.applications:
        return "The scheduler has nothing to place."
    who = "The scheduler" if review.is_own else placed.policy
    if placed.ray:
        return launch_summary(placed.ray, who)
    text = f"{who} admits {len(placed.greedy.admitted):,} of {counted(len(placed.cluster.applications), 'gang')}"
    if placed.cluster.on_hold():
        text += " not on hold"
    if any(each.rule is EvictionRule.PLACEHOLDER_TIMEOUT for each in placed.greedy.evictions):
        text += " after placeholder timeouts"
    verdict = "the best possible"
    if placed.result and placed.result.losses and placed.result.losses.may_have_loss:
        verdict = "which has no gap in the objective"
    elif placed.result and placed.result.stranding:
        verdict += " without moves"
    if not (placed.falls_short or placed.gap) and placed.proviso:
        return f"{text}, {verdict}, {placed.proviso}."
    if not placed.falls_short:
        return text + (". No better placement was found, but one may exist." if placed.gap else f", {verdict}.")
    better = f"{text}. {'The best' if placed.proven else 'A better'} placement admits {len(best.placement.admitted):,}"
    if len(best.placement.admitted) <= len(placed.greedy.admitted):
        better += _advantage(placed)
    return f"{better}, but ignores queue order and fair shares."


def _admitted_without_room(review: Review) -> str:
    """Kueue's admission is about quota, and that of a placement about nodes. A healthy Job can have only the first."""
    placement = review.placed.greedy
    running = {cell.application for cell in placement.partial} & {quota.application for quota in placement.flavors}
    names = [gang.gang for gang in review.diagnoses if gang.is_one_by_one and gang.gang in running]
    if not names:
        return ""
    return f"That leaves out {series(names, 3)}, which Kueue admits: only some of the pods find a node."


def _advantage(placed: Placed) -> str:
    """Say why a placement is better, although it admits no more gangs."""
    if not placed.gap:
        return " on fewer nodes"
    phase = _open_phase(placed) or "weight"
    return f" and serves gangs of {phase} better" if phase.startswith("priority ") else f" and does better in {phase}"


def details_text(review: Review) -> str:
    """Return the reason for each verdict, and the evidence."""
    head = [table(["question", "answer", "detail"], [(a.question, a.answer, a.more) for a in answers(review)])]
    head += ["", paragraph(text)] if (text := lasting_summary(review)) else []
    return "\n".join(head) + _details(review)


def _details(review: Review) -> str:
    """Return the evidence of each violation, the pending gangs and the caveats."""
    placed, parts = review.placed, [""]
    is_last: dict[str, bool] = {}
    caveats = [each for each in review.caveats if each.text not in review.cautions]
    causes = {**placed.greedy.pending, **{w.gang.name: w.diagnosis.reason for w in review.waiting if w.diagnosis}}

    def line(gang: str, why: str) -> str:
        """Print the scheduler's reason for a gang only once, unless another has been printed since."""
        cause = causes.get(gang, "")
        was_last, is_last[gang] = is_last.get(gang), len(cause) > _SHORT and cause in why
        return f"- {gang}: {why.replace(cause, 'cause as above') if was_last and is_last[gang] else why}"

    for number, check in enumerate(review.checks):
        if earlier := check.repeats(review.checks[:number]):
            parts += ["", f"Violation of '{check.title}': as for '{earlier.title}'."]
            continue
        violations = check.result.violations
        reasons = [pair for each in violations for pair in each.reasons.items()]
        lines = [line(*pair) if i < LINES else "" for i, pair in enumerate(reasons)]
        lines += [f"- {each.summary}" for each in violations if not each.reasons]
        parts += ["", f"Violation of '{check.title}':", *_first_lines(lines)] if lines else []
    return "\n".join([*parts, *_pending_and_notes(review, line)]) + snapshot_text(
        placed.cluster, placed.greedy, caveats
    )


def _pending_and_notes(review: Review, line: Callable[[str, str], str]) -> list[str]:
    placed, parts = review.placed, list[str]()
    pending = [
        f"{line(each.gang.name, now.reason)}. Will waiting help? {now.advice}"
        + "".join(f" {text}" for text in evidence(now) if _is_reported(now))
        if (now := each.diagnosis)
        else line(each.gang.name, each.greedy)
        for each in review.waiting
        if each.gang.name not in placed.greedy.admitted
        or (each.diagnosis and (placed.run is None or _is_reported(each.diagnosis)))
    ]
    parts += ["", f"Pending under {placed.policy}:", *_first_lines(pending)] if pending else []
    parts += ["", *_first_lines(placed.loss_lines)] if placed.loss_lines else []
    for text in plan_details(placed.plan):
        parts += ["", text]
    notes = [f"{placed.gap_text} {_TERMS}"] if placed.gap and placed.result else []
    notes += [placed.gap_text] if not placed.gap and placed.may_lose else []
    notes += [placed.gap_text] if placed.ray and placed.falls_short else []
    notes += [f"caution: {each}" for each in review.cautions]
    notes += [f"advisory for {each}" for each in review.advisories]
    parts += ["", *_first_lines(notes)] if notes else []
    return parts


def changes_text(changed: Changes, *, verbose: bool = False) -> str:
    """Return the changed settings, their effects, and what may hide others."""
    parts = [f"{counted(len(changed.settings), 'difference')} in the input"]
    if changed.after.loops:
        parts[0] = paragraph(f"{parts[0]} (afterwards, {loops_clause(changed.after.loops)})")
    parts += _first_lines([f"- {c.name}: {c.before} -> {c.after}" for c in changed.settings])
    return "\n".join(filter(None, (*parts, effects_text(changed, verbose=verbose), doubts_text(changed))))


def _first_lines(lines: list[str]) -> list[str]:
    rest = [f"... and {len(lines) - LINES} more; --json has them all"] if len(lines) > LINES else []
    return [paragraph(line, indent="  ") for line in lines[:LINES]] + rest


def _is_reported(gang: Diagnosis) -> bool:
    """Without an answer of ours, the real scheduler's message is the best evidence."""
    return gang.outlook is Outlook.UNKNOWN and bool(gang.message)
