"""The result of ``review``."""

from dataclasses import dataclass

from gangproof.output.answer import Json
from gangproof.review.answer import review_document
from gangproof.review.build import Review
from gangproof.review.json import REVIEW
from gangproof.review.record import ReviewRecord


@dataclass(frozen=True, slots=True)
class Reviewed(ReviewRecord):
    """The ``review`` of the input. For two inputs it is that of AFTER, and ``changes`` has the differences."""

    document = review_document
    json_format = Json("review", REVIEW)


def review_html(review: Review) -> str:
    """Return what a notebook shows for the ``review`` of a result."""
    return Reviewed(review)._repr_html_()
