"""The result of ``review``."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from gangproof.output.answer import Answer, Json, without_notices
from gangproof.output.text import to_text
from gangproof.review.answer import review_document
from gangproof.review.build import Review
from gangproof.review.difference import Changes
from gangproof.review.json import REVIEW
from reference.cluster import Caveat


@dataclass(frozen=True, slots=True)
class Reviewed(Answer):
    """The ``review`` of the input. For two inputs it is that of AFTER, and ``changes`` has the differences."""

    review: Review
    changes: Changes | None = None
    fails_on_regression: bool = False

    document = review_document
    json_format = Json("review", REVIEW)

    @property
    def exit_status(self) -> int:
        """1 for an invalid placement or a regression that counts, 3 if undecided, and 0 whatever else is found."""
        if self.all_refusals or (self.fails_on_regression and self.changes and self.changes.regressions):
            return 1
        return 0 if all(review.decided for review in self.reviews) else 3

    @property
    def reviews(self) -> tuple[Review, ...]:
        """The review of each input."""
        return (self.changes.before, self.review) if self.changes else (self.review,)

    @property
    def warnings(self) -> tuple[str, ...]:
        """Those from reading each input."""
        return tuple(dict.fromkeys(str(warning) for review in self.reviews for warning in review.subject.warnings))

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """What is not modelled."""
        return self.review.caveats

    @property
    def all_refusals(self) -> list[str]:
        """The rules that any placement breaks."""
        return [refusal for review in self.reviews for refusal in review.placed.refusals]

    @property
    def display_names(self) -> Mapping[str, str]:
        """The owners that text shows in place of generated names."""
        return self.review.subject.display_names

    def text(self, *, verbose: bool = False, with_fixes: bool = False) -> str:
        """Return what ``gangproof review`` prints. For two inputs, that is the differences, unless more is wanted."""
        return to_text(without_notices(self, verbose=verbose, with_fixes=with_fixes))


def review_html(review: Review) -> str:
    """Return what a notebook shows for the ``review`` of a result."""
    return Reviewed(review)._repr_html_()
