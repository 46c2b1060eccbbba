"""The result of a comparison on a snapshot."""

from dataclasses import dataclass

from gangproof.output.answer import Json
from gangproof.placements.compare.answer.document import comparison_document
from gangproof.placements.compare.json import COMPARE
from gangproof.placements.compare.record import ComparisonRecord


@dataclass(frozen=True, slots=True, kw_only=True)
class ComparisonReport(ComparisonRecord):
    """``comparison`` has the result of each policy, the optimum, and the smallest input on which they differ."""

    document = comparison_document
    json_format = Json("compare", COMPARE)
