"""The result of ``diff``."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from gangproof.designs.check.result import Checked
from gangproof.designs.diff.answer import below_headline, diff_blocks
from gangproof.designs.diff.comment import comment_blocks
from gangproof.designs.diff.costs import cost_table, costed_sets, same_costs
from gangproof.designs.diff.gains import without_doubtful_gains
from gangproof.designs.diff.json import diff_answer
from gangproof.designs.diff.ranges_answer import ranges_blocks, ranges_comment
from gangproof.designs.diff.ranges_counts import property_table
from gangproof.designs.diff.record import DiffRecord, RangesDiffRecord
from gangproof.output.answer import Answer, Json, as_markdown, with_warnings
from gangproof.output.document import Block
from gangproof.output.rows import Row, searched_rows
from gangproof.output.text import to_text
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.errors import UsageError
from model.difference import Difference, PropertyChange
from model.difference.over_ranges.result import DifferenceInRanges
from model.results.covered import in_sets
from model.results.verdict import Verdict


@dataclass(frozen=True, repr=False)
class Diffed(Answer, DiffRecord):
    """What a change does. It is true if nothing got worse. ``result[name]`` is what became of one property."""

    scopes: tuple[Diffed, ...] = field(default=(), kw_only=True)
    """With several scopes or sets, the answers of which this one is merged."""

    json_format = Json("diff", diff_answer)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def remark_on(self, change: PropertyChange) -> str:
        """What became of a property in the other sets, for a report that has only the one of ``change``."""
        return "" if change.elsewhere is None else f"In another configuration: {change.elsewhere.description}"

    @searched_rows
    def rows(self, *, time_limit: float | None = None) -> list[Row]:
        """With ranges, one row for each set."""
        raise UsageError("`rows` needs a diff with a range, as in quota=gangproof.Between(1, 6)")

    def document(self, *, shown: str | None = None, is_comment: bool = False, verbose: bool = False) -> Iterator[Block]:
        """Yield the answer or the comment, with the new spec's run for the property ``shown``."""
        if not is_comment:
            return diff_blocks(self, shown, verbose=verbose)
        table = cost_table(self, costed_sets(self), prefers_named=True)
        costs = (
            table if to_text([table]) else same_costs(self) or "The comparison found no change in what a run can cost."
        )
        return comment_blocks(self, shown, first_lines=list(below_headline(self)), costs=costs)

    def text(self, name: str | None = None, *, verbose: bool = False) -> str:
        """Return the answer of the command. It has the run of the property ``name``, or the one that matters most."""
        return to_text(with_warnings(self, shown=name, verbose=verbose))

    def markdown(self, name: str | None = None) -> str:
        """Return a comment that is fit to post: what the change repairs, breaks and costs, with one run."""
        return as_markdown(self, shown=name, is_comment=True)

    def __repr__(self) -> str:
        changes = (f"  {change.name}: {change.description}" for change in self.notable)
        return "\n".join([f"{self.label}: {self.reason}", *changes])


@dataclass(frozen=True, kw_only=True, repr=False)
class DiffedInRanges(Diffed, RangesDiffRecord):
    """What a change does at every set of the ranges. ``ranges`` has the counts."""

    __repr__ = Diffed.__repr__

    @searched_rows
    def rows(self, *, time_limit: float | None = None) -> list[Row]:
        """One row for each set that both specs accept, for ``pandas.DataFrame``. This searches the ranges again.

        A row has the parameters with a range, what became of each property, and each cost before and after the change.
        Above 100,000 sets, the rows are a seeded uniform sample, and a warning says so.
        """
        return self.find_rows(time_limit)

    def remark_on(self, change: PropertyChange) -> str:
        """The row of the table for this property."""
        (_, *headings), rows = property_table(self.ranges.tally)
        counts = next((counts for name, *counts in rows if name == change.name), ())
        cells = [f"{heading} in {count}" for heading, count in zip(headings, counts, strict=False) if count != "0"]
        return f"Of {in_sets(self.ranges.covered.searched)}: {', '.join(cells)}" if cells else ""

    def document(self, *, shown: str | None = None, is_comment: bool = False, verbose: bool = False) -> Iterator[Block]:
        return ranges_comment(self, shown) if is_comment else ranges_blocks(self, shown)


def _checked(verdict: Verdict, called: str) -> Checked:
    return Checked(**fields_of(replace(verdict, background=replace(verdict.background, called=called))))


def diffed(found: Difference, names: tuple[str, str]) -> Diffed:
    """Return the engine's result and its parts as answers. ``names`` are what the user calls the specs."""
    answers = replace(
        without_doubtful_gains(found),
        old=_checked(found.old, called=names[0]),
        new=_checked(found.new, called=names[1]),
        scopes=tuple(diffed(part, names) for part in found.scopes),
    )
    return (DiffedInRanges if isinstance(found, DifferenceInRanges) else Diffed)(**fields_of(answers))
