"""The text and the JSON of results, and of the parts of a review."""

from typing import Any

from gangproof.output.answer import Answer, without_warnings
from gangproof.output.json_views import plain
from gangproof.output.text import to_text
from gangproof.review.build import Review
from gangproof.review.fixes.results import Fixes
from gangproof.review.json import _PROBLEM, _REVIEW, _named
from gangproof.review.result import Reviewed


def printed(result: Answer, **options: Any) -> str:
    """Return what the command prints on standard output."""
    return to_text(without_warnings(result, **options))


def review_text(review: Review, *, verbose: bool = False) -> str:
    return Reviewed(review).text(verbose=verbose)


def review_json(review: Review) -> dict[str, Any]:
    return plain(_REVIEW(review))


def fixes_json(fixes: Fixes) -> list[dict[str, Any]]:
    return [plain(_PROBLEM(problem)) for problem in _named(fixes)]
