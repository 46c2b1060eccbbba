"""Lays out a comparison. In a terminal, the answer for one policy fits one screen, together with its warnings."""

from collections.abc import Iterator
from typing import Final

from gangproof.analysis.profiles.registry import system_of
from gangproof.inputs.about import DESIGN_POLICY
from gangproof.output.answer import first_that_fits
from gangproof.output.diagnostics import likely_mistakes_of, other_warnings
from gangproof.output.document import Block, Details, Heading, Headline, Lines
from gangproof.output.text import to_text
from gangproof.placements.compare.answer.details import WEIGHT, details, new_pods
from gangproof.placements.compare.answer.gap import doubt_text
from gangproof.placements.compare.answer.metrics import compaction_table
from gangproof.placements.compare.answer.notes import caveat_paragraphs, notes, shown_caveats
from gangproof.placements.compare.answer.overview import distinct_answers, headline
from gangproof.placements.compare.answer.pictures import picture_of_gaps, picture_of_loss, picture_of_optima
from gangproof.placements.compare.answer.questions import MAX_EXPLAINED_POLICIES
from gangproof.placements.compare.answer.table import (
    has_weights,
    optimum_remark,
    placement_table,
    row_name,
    with_equal_rows_merged,
)
from gangproof.placements.compare.record import ComparisonRecord
from gangproof.placements.wording.placement import release_line, validation_line
from gangproof.runtime.english import counted
from reference.errors import one_line, series
from reference.framework.registry import is_external

MAX_LINES: Final = 40
_MAX_WARNING_LINES: Final = 3
_MAX_CAVEATS: Final = 5
_MAX_HEURISTICS: Final = 5
"""Someone who compares more has asked for them."""
_COLUMNS: Final = (
    "The table shows what each policy starts, on how many nodes, and its gap: how far it falls short of the best "
    "possible placement."
)


def comparison_document(
    report: ComparisonRecord, *, with_placements: bool = False, verbose: bool = False, is_view: bool = False
) -> Iterator[Block]:
    """Yield the answers, the table and the notes. Only a terminal without ``verbose`` gets a shortened text."""
    if verbose or is_view:
        yield from _screen(report, caveats=None, is_view=is_view)
    elif len(report.comparison.policies) > 1:  # they need more than a screen anyway
        yield from _screen(report, _MAX_CAVEATS)
    else:
        yield from first_that_fits(report, _ever_shorter(report), MAX_LINES - _warning_lines(shown_warnings(report)))
    yield from details(report, verbose=verbose)
    if report.compaction:
        yield from compaction_table(report.same_pods_compaction or report.compaction)
    if with_placements:
        yield from (new_pods(report, policy) for policy in report.comparison.policies)


def _legend(report: ComparisonRecord, *, is_brief: bool) -> Iterator[str]:
    """Explain the columns, and the rows whose names are not in the input. Many policies leave room for less."""
    policies = {run.policy for run in report.runs.values()}
    yield "" if is_brief else _COLUMNS
    yield WEIGHT if has_weights(report) else ""
    if "yunikorn-current" in policies:
        yield "" if is_brief else "yunikorn-current is gangproof's model of YuniKorn."
    elif DESIGN_POLICY in policies:
        yield "For today's YuniKorn, use the policy yunikorn-current."
    if report.comparison.policies[0].stranding and not (report.is_of_slurm or "moves" in report.objectives):
        yield "The gap leaves out the gain from moving (evicting) pods."
    yield _heuristics_text(report)


def _heuristics_text(report: ComparisonRecord) -> str:
    """A table of jobs gets these policies by default, so their names are new to the reader."""
    names = [name for name, run in report.runs.items() if _is_heuristic(run.policy)]
    if not 1 < len(names) <= _MAX_HEURISTICS:
        return ""
    return f"{series(names)} are simple bin-packing heuristics."


def _is_heuristic(policy: str) -> bool:
    return not (system_of(policy) or policy == DESIGN_POLICY or is_external(policy))


def shown_warnings(report: ComparisonRecord, *, verbose: bool = False) -> list[str]:
    """Return the warnings that go with the text, which has the caveats itself.

    None of a table is left out, because each names rows or columns that the answer ignores.
    """
    warnings = other_warnings(report)
    if verbose or report.is_of_table or _warning_lines(warnings) <= _MAX_WARNING_LINES:
        return warnings
    mistakes = likely_mistakes_of(report)
    if mistakes or _warning_lines(warnings[:1]) < _MAX_WARNING_LINES:
        more = [f"{counted(len(warnings) - 1, 'more warning')}; --verbose lists all"] if len(warnings) > 1 else []
        return [(mistakes or warnings)[0], *more]
    return [f"{counted(len(warnings), 'warning')} about the input; --verbose lists all"]


def _warning_lines(warnings: list[str]) -> int:
    return len(to_text([Lines([f"warning: {warning}" for warning in warnings])]).splitlines())


def _ever_shorter(report: ComparisonRecord) -> Iterator[Iterator[Block]]:
    for caveats in range(_MAX_CAVEATS, 1, -1):
        yield _screen(report, caveats)
    for caveats in (1, 0):
        yield _screen(report, caveats)
        yield _screen(report, caveats, brief_notes=True)
        yield _screen(report, caveats, brief_notes=True, brief_answer=True)


def _screen(
    report: ComparisonRecord,
    caveats: int | None,
    *,
    brief_notes: bool = False,
    brief_answer: bool = False,
    is_view: bool = False,
) -> Iterator[Block]:
    """``caveats`` is the number of kinds to show, or None for all. A view also has a picture of the first loss."""
    policies = len(report.comparison.policies)
    answers = distinct_answers(report, brief=brief_answer, lists_moves=caveats is None, is_view=is_view)
    unsaid = notes(report, answers, is_view=is_view)
    first = report.comparison.policies[0]
    is_doubt_said = any(finding.states_doubts and results[0] is first for results, finding in answers)
    is_all_in_doubt = is_doubt_said and len(answers) == 1 and all(each.doubts for each in report.comparison.policies)
    if policies > 1 and is_all_in_doubt:  # there is nothing else to say about them
        yield Headline(one_line(f"UNKNOWN: every result below is uncertain. {doubt_text(first)}"))
        answers = []
    elif policies > 1:
        yield Headline(headline(report))
    yield Lines([group.text for group in report.left_out])
    picture: list[Block] = []
    for results, finding in answers:
        names = series([row_name(report, result) for result in results], 4 if len(results) == 4 else 3)
        title = [Heading(names) if is_view else f"Under {names}:"] if policies > 1 or report.left_out else []
        yield Lines([*title, *finding.blocks()])
        if is_view and not picture:
            picture = picture_of_loss(report, results[0], finding.decision)
            yield from picture
    table = placement_table(report)
    merged = with_equal_rows_merged(table, policies)
    yield " ".join(filter(None, _legend(report, is_brief=merged is not None)))
    yield merged or table
    footnotes = [optimum_remark(report, is_view=is_view)]
    footnotes += [note.brief if brief_notes else note.text for note in unsaid]
    cause = next(iter(first.doubts.values())) if is_doubt_said else ""
    # The note on a gang also lists the other gangs that it concerns.
    footnotes += caveat_paragraphs([each for each in shown_caveats(report) if each.gang or each.text != cause], caveats)
    yield Lines([*footnotes, validation_line(report.has_unapplied_manifests), release_line(report.release)])
    if policies > MAX_EXPLAINED_POLICIES and any(result.gap for result in report.comparison.policies):
        yield picture_of_gaps(report)
    if picture:
        yield Details("The best placement in any order", lambda: picture_of_optima(report))
    elif is_view:
        yield from picture_of_optima(report)
