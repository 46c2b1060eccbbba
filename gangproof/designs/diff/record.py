"""The engine's result of ``diff`` with its headline, from which the answer, the comment and the JSON are written."""

from dataclasses import dataclass, field

from gangproof.designs.diff import headline, ranges_headline
from model.difference import Difference
from model.difference.over_ranges.result import DifferenceInRanges


@dataclass(frozen=True, repr=False)
class DiffRecord(Difference):
    """What a change does at one set of values, or at several."""

    scopes: tuple[DiffRecord, ...] = field(default=(), kw_only=True)

    @property
    def label(self) -> str:
        """The first word of the headline."""
        return headline.label(self)

    @property
    def reason(self) -> str:
        """The rest of the headline."""
        return headline.reason(self)

    def where(self, part: Difference) -> str:
        """Name one of the ``scopes``, as in "in the scope tight" or "at quota=2". Without scopes, this is empty."""
        return headline.where(part)


@dataclass(frozen=True, kw_only=True, repr=False)
class RangesDiffRecord(DiffRecord, DifferenceInRanges):
    """What a change does at every set of the ranges."""

    @property
    def label(self) -> str:
        return ranges_headline.label(self)

    @property
    def reason(self) -> str:
        return ranges_headline.reason(self)

    def where(self, part: Difference) -> str:
        return ranges_headline.where(self, part)
