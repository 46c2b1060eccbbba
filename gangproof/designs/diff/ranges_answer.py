"""What a change does over ranges of values, as text."""

from __future__ import annotations

from gangproof.designs.blocks import instance_text, warning_lines
from gangproof.designs.diff.answer import edit_lines, told_run
from gangproof.output.text import paragraph, table, to_text
from model.difference.over_ranges.changes import FIGURES
from model.difference.over_ranges.result import DifferenceInRanges
from model.difference.result import Difference
from model.results.verdict import changes_text
from model.results.wording import listed_briefly

_MAX_EDIT_LINES = 7
"""Enough for two guards. With more, the counts would scroll out of sight."""


def ranges_text(found: DifferenceInRanges, shown: str | None = None) -> str:
    """Return the verdict, the counts, the cost, and the run of the property ``shown`` or of one that is violated."""
    parts = []
    for side, spec, verdict in (("old", found.names[0], found.old), ("new", found.names[1], found.new)):
        about = f" ({verdict.about})" if verdict.about else ""
        parts.append(
            paragraph(f"{side}: {instance_text(spec, found.fixed_parameters(verdict))}{about}", indent="     ")
        )
    parts += [paragraph(f"{found.label}: {found.reason}.", indent="  "), paragraph(found.extent, indent="  ")]
    headings, rows = found.ranges.table
    if rows:
        parts += ["", table(headings, rows)]
    if remarks := found.remarks:
        parts += ["", *(paragraph(remark, indent="  ") for remark in remarks)]
    if figures := found.ranges.figures(found.costs):
        parts += ["", paragraph(found.ranges.extent_of_figures, indent="  "), table(FIGURES, figures)]
    if cost := " ".join(found.ranges.cost()):
        parts += ["", paragraph(cost, indent="  ")]
    if name := shown or found.leading_name:
        parts += _run(found, name)
    elif (example := found.example_of_cost) is not None:
        parts += [*_edits(example), "", "To see that lost run:", f"  {found.command_of(example)}"]
    parts += changes_text(found.changes_in_force)
    parts += ["", to_text([warning_lines(found.other_warnings)])] if found.other_warnings else []
    return "\n".join(parts)


def _run(found: DifferenceInRanges, name: str) -> list[str]:
    verdict = found[name].new or found.new[name]
    part = found.part_with(verdict)
    parts = ["", paragraph(f"{found.lead_in(name)}.", indent="  "), *told_run(part, verdict, is_in_headline=True)]
    parts += [*_edits(part), "", "To repeat it:", f"  {found.command_of(part, name)}"]
    others = [change.name for change in found.counterexamples if change.name != name]
    return [*parts, paragraph(f"--property NAME shows the run of {', '.join(others)}.")] if others else parts


def _edits(part: Difference) -> list[str]:
    """The changed declarations, which have the values of one set. The plain diff of that set has the long ones."""
    lines = [line for edit in part.edits for line in edit_lines(edit)]
    if len(lines) <= _MAX_EDIT_LINES:
        return lines
    changed = listed_briefly([f"{edit.kind} {edit.name}" for edit in part.edits])
    return ["", paragraph(f"Changed: {changed}.", indent="  ")]
