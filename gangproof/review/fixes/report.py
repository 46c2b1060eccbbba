"""Fixes as text and files."""

import re
import string
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from gangproof.analysis.conditions import provided_that
from gangproof.analysis.verification import Question, Verdict
from gangproof.output.document import Medium
from gangproof.output.text import paragraph, to_text
from gangproof.placements.compare.answer.moves import plan_details, plan_text
from gangproof.review.fixes.results import Fix, Fixes, Harm, Problem
from gangproof.review.instructions import Instructions
from gangproof.runtime.english import capitalised, counted
from gangproof.runtime.files import write_text
from gangproof.systems.moves.results import AdvisedPlan
from reference.errors import one_line, series

_SHOWN: Final = 5
_MAX_FIXES: Final = 3
_HOW_TO_APPLY: Final = (
    "The fixes below are alternatives, with the best first. Apply only one, and then review the cluster again. "
    "Paste each block of commands as a whole. A block stops at a failed step or Ctrl-C, and undoes nothing. "
    "To continue, go on from the step that it printed last."
)
_OBJECT: Final = re.compile(r"\b[A-Z]\w+ [\w.-]+/[\w.-]+|\b(?:queue|node|ClusterQueue) [\w.-]+")


def describe(fix: Fix, *, verbose: bool = True) -> str:
    """Return `fix_sentences` as one paragraph."""
    return " ".join(fix_sentences(fix, verbose=verbose))


def fix_sentences(fix: Fix, *, verbose: bool = True) -> list[str]:
    """Return the change, any harm that it does, and then its effects and its price. Cautions need ``verbose``."""
    parts = list(_in_short(fix.changes))
    changes = ", and ".join(parts) if len(parts) <= 2 else "; ".join(parts)
    cautions = [f"Caution: {each}" for each in fix.cautions]
    if cautions and not verbose:
        cautions = ["This fix has a caution. Read it with --verbose before you apply the fix."]
    effects = (*_harms_and_effects(fix), *_durability(fix), *_costs(fix), *cautions)
    return [one_line(text) for text in (f"{capitalised(changes)}.", *effects)]


def _harms_and_effects(fix: Fix) -> list[str]:
    """If the only drawback is a timeout that the checks assume away, state both together."""
    harms = list(_harms(fix))
    is_only_timeout = len(harms) == 1 and {harm for _, harm in fix.harms} == {Harm.TIMES_OUT}
    if not (fix.loses and is_only_timeout and _assumes_no_timeout(fix)) or fix.assumptions or fix.provided:
        return [*harms, *_effects(fix)]
    verdict, *others = _effects(fix, follows_timeout=True)
    return [f"{harms[0]} {verdict}", *others]


def _assumes_no_timeout(fix: Fix) -> bool:
    holding = (question for question, _, after in fix.verdicts if after is Verdict.HOLDS)
    return bool(fix.may_time_out) and Question.NEVER_STARTS in holding


def _durability(fix: Fix) -> Iterator[str]:
    """Say whether the problem stays away when more gangs of the same shapes arrive."""
    if fix.assumptions or fix.lasting is None:
        return
    gangs = series(fix.lasts_for, 3) if fix.lasts_for else "the present ones"
    if fix.lasts_for or fix.lasting.verdict is Verdict.HOLDS:
        condition = ", provided that they get the same change" if fix.edits_workloads else ""
        others = " Other gangs were not examined." if fix.lasts_for else ""
        yield f"The problem stays away even if more gangs like {gangs} arrive{condition}.{others}"
    elif fix.lasting.verdict is Verdict.VIOLATED:
        yield f"The problem can return: {fix.lasting.summary}."
    else:
        yield "gangproof cannot tell whether this is enough when more gangs arrive."


def _harms(fix: Fix) -> Iterator[str]:
    if fix.loses:
        by_harm: dict[Harm, list[str]] = {}
        for gang, harm in fix.harms:
            by_harm.setdefault(harm, []).append(gang)
        how = ", and ".join(f"{series(gangs, 3)} {harm.value}" for harm, gangs in by_harm.items())
        yield f"Drawback: {how or f'the change leaves {series(fix.loses, 3)} worse off'}."
    if fix.deleted_pods:
        yield f"The change deletes {counted(fix.deleted_pods, 'running pod')}."
    for question, _, after in fix.verdicts:
        if question in fix.worsens:
            yield f"With the change, the check '{question.title}' becomes {after.name}."
    if fix.at_risk:
        yield f"With the change, {series(fix.at_risk, 3)} may have to wait for work that may never end."


def _costs(fix: Fix) -> Iterator[str]:
    if fix.still_pending:
        pods = [
            f"{each.pending} of the {counted(each.waiting, 'waiting pod')} of {each.gang}" for each in fix.still_pending
        ]
        yield f"The change leaves {series(pods, 3)} pending."
    if fix.prices:
        yield f"Price: {', and '.join(fix.prices)}."


def _effects(fix: Fix, *, follows_timeout: bool = False) -> Iterator[str]:
    """Yield what is known about the checks, and then about the gangs. The first sentence says how well it is known."""
    if fix.assumptions:
        yield f"Not verified: the change helps only if {', and '.join(fix.assumptions)}."
        return
    basis = (
        f"Not proved, but seen in {counted(fix.orders_tried, 'order')} of events" if fix.orders_tried else "Verified"
    )
    if fix.provided:
        basis += f", {provided_that(fix.provided)}"
    if follows_timeout:
        basis += ", provided that no gang times out in that way"
    checks, gangs = list(_better_verdicts(fix)), list(_helped_gangs(fix))
    summary = checks or gangs[:1] or ["the change resolves the problem"]
    is_harmless = not (fix.loses or fix.worsens or fix.at_risk or fix.undecided or fix.orders_tried)
    sentence = f"{basis}: {', and '.join(summary)}"
    if _assumes_no_timeout(fix) and not follows_timeout:
        sentence += ", as long as running work ends before a waiting gang times out"
    yield f"{sentence}." + " No gang is worse off." * is_harmless
    if others := gangs if checks else gangs[1:]:
        yield " ".join(f"{sentence}." for sentence in others)


def _helped_gangs(fix: Fix) -> Iterator[str]:
    if fix.gains:
        yield f"{series(fix.gains)} can start"
    if fix.unblocks:
        yield f"{series(fix.unblocks)} can start after other work ends"
    if fix.orders_tried and fix.likely_starts:
        yield f"{series(fix.likely_starts)} can start in the orders that were tried"
    if still := [name for name in fix.may_time_out if (name, Harm.TIMES_OUT) not in fix.harms]:
        yield f"{series(still)} may still time out before other work ends"
    if unknown := [name for name in fix.undecided if not (fix.orders_tried and name in fix.likely_starts)]:
        yield f"gangproof cannot tell how the change affects {series(unknown, 3)}"


def _better_verdicts(fix: Fix) -> Iterator[str]:
    better = [(question, after) for question, _, after in fix.verdicts if question not in fix.worsens]
    holding = [question for question, after in better if after is Verdict.HOLDS]
    if titles := [f"'{question.title}'" for question in (*holding, *(fix.likely_holds if fix.orders_tried else ()))]:
        yield f"the checks {series(titles)} then hold" if titles[1:] else f"the check {titles[0]} then holds"
    for question, after in better:
        if after is not Verdict.HOLDS:
            yield f"the check '{question.title}' becomes {after.name}"


def _in_short(changes: Sequence[str]) -> Sequence[str]:
    """Name a change that is made in many objects only once."""
    alike: dict[str, list[str]] = {}
    for each in changes:
        alike.setdefault(_OBJECT.sub("", each), []).append(each)
    parts: list[tuple[str, int]] = []
    for own in alike.values():
        is_many = len(own) > _SHOWN // 2 and len(changes) > _SHOWN
        parts += [(f"{own[0]} (likewise for {len(own) - 1} more)", len(own))] if is_many else [(e, 1) for e in own]
    shown = [text for text, _ in parts[:_SHOWN]]
    if more := sum(count for _, count in parts[_SHOWN:]):
        shown.append(f"make {counted(more, 'more change')}")
    return shown


def without_fix(problem: Problem, medium: Medium = Medium.TERMINAL) -> str:
    """Say why a problem has no fix. Only a terminal gets the option that searches further."""
    if medium is not Medium.TERMINAL and not (problem.offered or problem.complete):
        is_asked = not (problem.is_outlook_unknown or problem.only_waits)
        return "The search ran out of time." if is_asked else "No fix was searched for."
    if problem.likely:
        return "No fix is proved. The likely fixes resolve the problem in every order of events that was tried."
    if problem.suggestions:
        return "No fix is verified. The suggestions depend on nodes that the input does not show."
    if not problem.complete and problem.is_outlook_unknown:
        return "Whether this gang needs a fix is unknown. Name it with --gang to search for one."
    if not problem.complete and problem.only_waits:
        return "A gang that only waits needs no fix. Name one with --gang to search for a way to start it now."
    if not problem.complete:
        return "The search ran out of time. To search longer, raise --time-limit, and --total-time-limit if you set it."
    if problem.unplaceable:
        pod, where = ("placeholder", " in the task-groups annotation") if problem.has_placeholders else ("pod", "")
        cause = f"No setting helps: a {pod} of {series(problem.unplaceable)} fits no node that it may use"
        advice = f"its requests, selectors or tolerations{where}, or add another type of node."
        if problem.occupants:
            return f"{cause}, with {series(problem.occupants, 3)} holding room there. Free that room, change {advice}"
        return f"{cause}, even an empty one. Change {advice}"
    gave_up = "The search gave up before it had tried every combination of changes, so a fix may exist."
    if not problem.rejected:
        return gave_up if problem.gave_up else "No setting applies to this cause. A person or a controller must act."
    change, reason = problem.rejected[0]
    opening = gave_up if problem.gave_up else "None of the changes that were tried is a verified fix."
    return one_line(f"{opening} If you {change}, {reason.removesuffix('.')}.")


def fix_lines(
    fixes: Fixes, among: Sequence[Problem] | None = None, *, verbose: bool = True, medium: Medium = Medium.TERMINAL
) -> list[str]:
    """Return the best fix of the first problems, or of those ``among`` them. Those with the same fix share it."""
    texts: dict[object, tuple[str, str, list[str]]] = {}
    for each in fixes.problems if among is None else among:
        if each.only_waits and not each.fixes:
            continue
        offered = each.offered or fixes.also_resolving(each)
        text = describe(offered[0], verbose=verbose) if offered else without_fix(each, medium)
        label = "To speed up" if each.only_waits else "Fix for" if offered else "No fix for"
        texts.setdefault((label, offered[0].changes if offered else text), (label, text, []))[2].append(each.name)
    lines = [f"{label} {series(names, 3)}: {text}" for label, text, names in texts.values()]
    if medium is not Medium.TERMINAL:
        return list(map(one_line, lines))
    rest = [f"... and {len(lines) - _MAX_FIXES} more; --json lists them all"] if lines[_MAX_FIXES:] else []
    return [*map(one_line, lines[:_MAX_FIXES]), *rest, *map(one_line, _about_waiting(fixes))]


def _about_waiting(fixes: Fixes) -> list[str]:
    lines = []
    unfixed = [each for each in fixes.problems if not each.fixes]
    if waiting := sum(each.only_waits and not each.is_outlook_unknown for each in unfixed):
        own = "gang only waits and needs" if waiting == 1 else "gangs only wait and need"
        lines.append(f"{waiting:,} {own} no fix. To ask how one could start now, add --gang NAME.")
    best = [each.fixes[0] for each in fixes.problems if each.fixes]
    helped = {gang for fix in best for gang in (*fix.gains, *fix.unblocks)}
    if unknown := [each.name for each in unfixed if each.is_outlook_unknown and each.name not in helped]:
        lines.append(
            f"Whether waiting helps is unknown for {series(unknown, 3)}. To search for a fix, add --gang NAME."
        )
    return lines


def write_fixes(fixes: Fixes, directory: Path, plan: AdvisedPlan | None = None) -> None:
    """Write each fix into an existing directory, with a README.txt that says how to apply it."""
    lines = [paragraph(_HOW_TO_APPLY) if fixes.problems or plan else "No fix is proposed."]
    if plan:
        lines += ["", f"== Move running pods for {one_line(plan.gang)}"]
        lines.append(to_text([plan_text(plan), *plan_details(plan)]))
    stems, written = file_stems(fixes), set[str]()
    skipped = [each for each in fixes.problems if each.only_waits and not (each.complete or each.offered)]
    for problem in fixes.problems:
        if problem in skipped:
            continue
        lines += ["", f"== {one_line(problem.name)}", *_introduction(problem, fixes)]
        for fix in problem.offered:
            stem = stems[fix.changes]
            lines += (
                ["", f"{stem} above applies here too."]
                if stem in written
                else _write_fix(stem, fix, fixes.base, directory)
            )
            written.add(stem)
    if skipped:
        lines += ["", f"== {one_line(series([each.name for each in skipped]))}", paragraph(without_fix(skipped[0]))]
    write_text(directory / "README.txt", "\n".join(lines) + "\n")


def _introduction(problem: Problem, fixes: Fixes) -> Iterator[str]:
    """Yield what README.txt says about a problem before its fixes."""
    if problem.only_waits and problem.fixes:
        yield (
            "This gang may or may not start. With these changes it is sure to."
            if problem.is_outlook_unknown
            else "This gang only waits, and needs no fix. These changes would start it now."
        )
    yield from map(paragraph, problem.untried)
    if not problem.offered and (others := fixes.also_resolving(problem)):
        yield paragraph(f"A fix of another problem resolves this too. {describe(others[0])}")
        return
    if not problem.offered:
        yield paragraph(without_fix(problem))
    elif not problem.offered[0].risk.is_costly:
        return
    elif problem.rejected:
        yield "None of these changes resolves the problem alone:"
    for change, why in problem.rejected:
        yield paragraph(one_line(f"  Tried: {change}. Then {why.removesuffix('.')}."), indent="    ")


def _write_fix(stem: str, fix: Fix, base: Path, directory: Path) -> list[str]:
    """Write the files of a fix, and return its lines in README.txt."""
    lines = ["", paragraph(describe(fix))]
    if len(fix.changes) > _SHOWN:
        lines += [paragraph(one_line(f"  - {each}"), indent="    ") for each in fix.changes]
    return lines + Instructions(stem=stem, steps=fix.steps, diff=fix.diff, base=base).write(directory)


def file_stems(fixes: Fixes) -> dict[tuple[str, ...], str]:
    """Return the stem of the files for the changes of each fix. A fix of several problems is named after the first."""
    stems: dict[tuple[str, ...], str] = {}
    for number, problem in enumerate(fixes.problems, 1):
        slug = re.sub(r"[^A-Za-z0-9]+", "-", problem.name)[:60]
        for letter, fix in zip(string.ascii_lowercase, problem.offered, strict=False):
            stems.setdefault(fix.changes, f"{number:02}{letter}-{slug}")
    return stems
