"""A refinement check as text."""

from __future__ import annotations

from gangproof.designs.check.answer import instance_text, with_spec_line
from gangproof.designs.slice import Refinement
from gangproof.output.text import WIDTH, paragraph, table
from specs._support.subjects import subject_of


def refinement_text(report: Refinement) -> str:
    """Return the verdict, and how actions and properties map to the slice."""
    return with_spec_line(_comparison_text(report), report.full.name, subject_of(report.full))


def _comparison_text(report: Refinement) -> str:
    slice_, full, small = report.definition, report.full, report.small
    abstraction = instance_text(small.name, small.parameters)
    if report.first_bad is not None:
        return (
            paragraph(f"VIOLATED: {full.name} does not refine {abstraction}", indent="  ")
            + f"\n\n{report.first_bad.text}"
        )
    claims = [p.name for p in full.properties if p.name in slice_.follows]
    names = [*(v.name for v in full.variables), *(a.name for a in full.actions)]
    counts = (
        f"All {report.steps:,} steps compared; {report.stutters:,} leave the slice unchanged. "
        f"{report.states:,} states, {report.slice_states:,} for the slice."
    )
    lines = [
        paragraph(f"HOLDS: {full.name} refines {abstraction}", indent="  "),
        paragraph(counts, indent="  "),
        "",
        table(("action", "in the slice"), [(name, ", ".join(seen)) for name, seen in report.seen_as.items()], WIDTH),
        "",
        table(
            ("property", "implied by these properties of the slice"),
            [(n, ", ".join(slice_.follows[n])) for n in claims],
            WIDTH,
        ),
        "",
        table(("left out", "because"), [(n, slice_.removed[n]) for n in names if n in slice_.removed], WIDTH),
    ]
    return "\n".join(lines)
