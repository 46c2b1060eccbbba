"""Lays out a comparison for a terminal. The answer for one policy fits one screen, together with its warnings."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from gangproof.output.notices import other_warnings, slips_of
from gangproof.output.owners import showing_owners
from gangproof.output.text import WIDTH, counted, paragraph, table
from gangproof.placements.compare.answer.details import details, placements_text
from gangproof.placements.compare.answer.finding import Finding
from gangproof.placements.compare.answer.metrics import compaction_text
from gangproof.placements.compare.answer.notes import caveat_paragraphs, notes, shown_caveats
from gangproof.placements.compare.answer.overview import distinct_answers, headline
from gangproof.placements.compare.answer.table import optimum_remark, placement_table, row_name, with_equal_rows_merged
from gangproof.placements.compare.report import ComparisonReport
from reference.errors import series

MAX_LINES: Final = 25
_MAX_WARNING_LINES: Final = 3
_MAX_CAVEATS: Final = 5
_INDENT: Final = "  "


def comparison_text(result: ComparisonReport, *, with_placements: bool = False, verbose: bool = False) -> str:
    """Return the answers, the table and the notes. ``verbose`` shortens nothing, and adds the details."""
    with showing_owners(result.display_names):
        parts = [_screen(result, caveats=None), *details(result)] if verbose else [_fitted(result)]
        if result.compaction:
            parts.append(compaction_text(result.same_pods_compaction or result.compaction))
        if with_placements:
            parts += [placements_text(result, policy) for policy in result.comparison.policies]
        return "\n\n".join(parts)


def shown_warnings(report: ComparisonReport, *, verbose: bool = False) -> list[str]:
    """Return the warnings that go with the text, which has the caveats itself.

    None of a table is left out, because each names rows or columns that the answer ignores.
    """
    warnings = other_warnings(report)
    if verbose or report.is_of_table or _warning_lines(warnings) <= _MAX_WARNING_LINES:
        return warnings
    slips = slips_of(report)
    if slips or _warning_lines(warnings[:1]) < _MAX_WARNING_LINES:
        more = [f"{counted(len(warnings) - 1, 'more warning')}; --verbose lists all"] if len(warnings) > 1 else []
        return [(slips or warnings)[0], *more]
    return [f"{counted(len(warnings), 'warning')} about the input; --verbose lists all"]


def finding_text(finding: Finding) -> str:
    """Return the three parts, each under its heading. An option has a line of its own, so that it can be copied."""
    lines = []
    for heading, paragraphs in finding.sections():
        is_list = len(paragraphs) > 1
        lines += [f"{heading}:"] * is_list
        for text, option in paragraphs:
            lines.append(paragraph(f"- {text}" if is_list else f"{heading}: {text}", indent=_INDENT))
            if len(2 * _INDENT + option) > WIDTH:  # the options of several policies
                lines += (2 * _INDENT + own for own in re.split(" (?=--policy )", option))
            elif option:
                lines.append(2 * _INDENT + option)
    return "\n".join(lines)


def _warning_lines(warnings: list[str]) -> int:
    return sum(paragraph(f"warning: {warning}", indent=_INDENT).count("\n") + 1 for warning in warnings)


def _fitted(report: ComparisonReport) -> str:
    """Return the fullest text that fits. Several policies need more than a screen anyway."""
    if len(report.comparison.policies) > 1:
        return _screen(report, caveats=_MAX_CAVEATS)
    room = MAX_LINES - _warning_lines(shown_warnings(report))
    for text in _ever_shorter(report):
        if text.count("\n") < room:
            break
    return text


def _ever_shorter(report: ComparisonReport) -> Iterator[str]:
    for caveats in range(_MAX_CAVEATS, 1, -1):
        yield _screen(report, caveats)
    for caveats in (1, 0):
        yield _screen(report, caveats)
        yield _screen(report, caveats, brief_notes=True)
        yield _screen(report, caveats, brief_notes=True, brief_answer=True)


def _screen(
    report: ComparisonReport, caveats: int | None, *, brief_notes: bool = False, brief_answer: bool = False
) -> str:
    has_several = len(report.comparison.policies) > 1
    parts = [paragraph(headline(report), indent=_INDENT)] if has_several else []
    said = []
    for results, finding in distinct_answers(report, brief=brief_answer, lists_moves=caveats is None):
        said += finding.lost + finding.why
        heading = paragraph(series([row_name(report, result) for result in results], 4), indent=_INDENT)
        parts.append(f"{heading}\n" * has_several + finding_text(finding))
    parts.append(table(*with_equal_rows_merged(placement_table(report), len(report.comparison.policies))))
    footnotes = [optimum_remark(report)]
    footnotes += [note.brief if brief_notes else note.text for note in notes(report, " ".join(said))]
    footnotes += caveat_paragraphs(shown_caveats(report), caveats)
    if report.release:
        footnotes.append(f"release: {report.release}")
    parts.append("\n".join(paragraph(text, indent=_INDENT) for text in footnotes if text))
    return "\n\n".join(filter(None, parts))
