"""What a change does, as a comment in Markdown for a maintainer who will not read the specs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from gangproof.designs.diff.answer import edit_lines
from gangproof.output.markdown import code, escaped, fenced, markdown_table
from model.difference import Difference
from model.difference.over_ranges.result import DifferenceInRanges
from model.results.trace_blocks import TraceBlock
from model.results.verdict import BUILT_IN_CLAIMS
from specs._support.design_rules import description

_WORD = re.compile(r"(?:\w\([^()]*\)|\S)+")
"""A call is one word, even with spaces between its arguments."""
_CODE = re.compile(r"(\b\w+=[\w.,-]*\w|\b[a-z0-9]+(?:_\w+)+(?:\([^()]*\))?|\b\w+\([^()]*\))")
"""An assignment, a name with an underscore, or a call."""


def difference_markdown(found: Difference, shown: str | None = None) -> str:
    """Return the verdict, the table of properties, and the run of the property ``shown`` or of one that is violated."""
    old, new = map(code, found.names)
    blocks = [f"**{found.label}:** from {old} to {new}, {_reason(found)}."]
    blocks += [_prose(found.extent)] if found.extent else []
    blocks += _counts(found) if isinstance(found, DifferenceInRanges) else _verdicts(found)
    if name := shown or found.leading_name:
        blocks += _run(found, name)
    shown_edits = (found.part_with(found[name].new or found.new[name]) if name else found).edits
    if lines := [line for edit in shown_edits for line in edit_lines(edit)][1:]:
        blocks += ["The change:", fenced("\n".join(lines))]
    blocks += [f"Warning: {escaped(warning)}" for warning in found.other_warnings]
    return "\n\n".join(blocks) + "\n"


def _reason(found: Difference) -> str:
    """The headline, with its assumption as one piece of code."""
    assumption = found.ranges.covered.assumption if isinstance(found, DifferenceInRanges) else ""
    before, quoted, after = found.reason.partition(f"(assuming {assumption})")
    return f"{_prose(before)} (assuming {code(assumption)}){_prose(after)}" if quoted else _prose(before)


def _counts(found: DifferenceInRanges) -> Iterator[str]:
    headings, rows = found.ranges.table
    if rows:
        yield _table(headings, rows)
    yield from filter(None, (_prose(" ".join(found.remarks)), _prose(" ".join(found.ranges.cost()))))


def _verdicts(found: Difference) -> Iterator[str]:
    if found.notable:
        yield _table(["property", "change"], [[change.name, change.description] for change in found.notable])
    yield _prose(" ".join(f"{runs.summary}." for runs in found.comparisons))


def _run(found: Difference, name: str) -> Iterator[str]:
    verdict = found[name].new or found.new[name]
    if verdict.trace is None:
        yield f"{code(name)} has no run: {escaped(verdict.how)}."
        return
    part = found.part_with(verdict)
    if isinstance(found, DifferenceInRanges):
        yield f"{_prose(found.lead_in(name))}:"
    else:
        yield f"A run for {code(name)}{f', {_prose(found.where(part))}' if part.scope else ''}:"
    claim, *_ = description(verdict.doc, verdict.file) or [""]
    if claim and name not in BUILT_IN_CLAIMS:
        yield f"> Expected: {escaped(claim)}"
    yield TraceBlock(verdict.trace).markdown()
    if isinstance(found, DifferenceInRanges):
        yield from ("To repeat it:", fenced(found.command_of(part, name)))


def _table(headings: list[str], rows: Sequence[Sequence[str]]) -> str:
    return markdown_table(headings, ([code(name), *rest] for name, *rest in rows))


def _prose(text: str) -> str:
    """Escape ``text``, and set its names and values as code."""
    words = (_CODE.split(word) for word in _WORD.findall(text))
    return " ".join(
        "".join(code(piece) if odd % 2 else escaped(piece) for odd, piece in enumerate(word)) for word in words
    )
