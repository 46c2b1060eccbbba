"""The data of `Reviewed`. Its answer reads only this, so the two do not import each other."""

from dataclasses import dataclass
from typing import Any

from gangproof.analysis.verification import Verdict
from gangproof.output.answer import Answer, without_warnings
from gangproof.output.rows import Row
from gangproof.output.text import to_text
from gangproof.review.build import Review
from gangproof.review.checks import Check
from gangproof.review.difference import Changes
from gangproof.review.draws.results import Draws
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.display_names import DisplayNames
from reference.cluster import Caveat


@dataclass(frozen=True, slots=True)
class ReviewRecord(Answer):
    """What `Reviewed` holds, and what follows from that."""

    review: Review
    changes: Changes | None = None
    fails_on_regression: bool = False

    def __getitem__(self, name: str) -> Check:
        """Return the check of a question such as ``no_deadlock``. It is true only if it holds."""
        for check in self.checks:
            if name in (check.result.question.value, check.title):
                return check
        names = ", ".join(check.result.question.value for check in self.checks)
        raise KeyError(f"the review has no check {name!r}; it has {names}")

    @property
    def checks(self) -> tuple[Check, ...]:
        """The check of each question. One that the system has no model for is UNKNOWN."""
        review = self.review
        cluster, system = review.placed.cluster, review.subject.system.value
        return (*review.checks, *(Check(result, cluster, system) for result in review.not_checked))

    @property
    def rows(self) -> list[Row]:
        """A row for each check. A verdict may also be ``passed``, after drawn workloads, or ``no gangs``."""
        return [
            {
                "question": check.result.question.value,
                "verdict": check.word if check.has_passed or check.has_no_gangs else check.result.verdict.value,
                "violations": len(check.result.violations),
                "gangs": " ".join(check.result.gangs),
                "summary": check.summary,
            }
            for check in self.checks
        ]

    @property
    def draws(self) -> Draws | None:
        """The test with drawn workloads, if there was one."""
        return self.review.draws

    @property
    def workload(self) -> list[dict[str, Any]]:
        """The manifests of the drawn workload that breaks the configuration. It is empty if none was found."""
        return self.review.workload

    @property
    def exit_status(self) -> int:
        """1 for a violation or an invalid placement, 3 if something is undecided, and otherwise 0.

        With ``fails_on_regression``, a regression takes the place of a violation.
        """
        if self.changes and self.fails_on_regression:
            has_failed = bool(self.changes.regressions)
        else:
            has_failed = self.has_violation
        if has_failed or self.all_refusals:
            return 1
        return 0 if all(review.decided for review in self.reviews) else 3

    @property
    def has_violation(self) -> bool:
        """Whether a check is violated, now or when more such gangs arrive, or there is an eviction loop.

        For two inputs, it is about AFTER.
        """
        review = self.review
        results = (*(check.result for check in review.checks), *review.lasting)
        return bool(review.loops) or any(result.verdict is Verdict.VIOLATED for result in results)

    @property
    def reviews(self) -> tuple[Review, ...]:
        """The review of each input."""
        return (self.changes.before, self.review) if self.changes else (self.review,)

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """Those from reading each input."""
        return tuple(dict.fromkeys(warning for review in self.reviews for warning in review.subject.warnings))

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """What is not modelled."""
        return self.review.caveats

    @property
    def all_refusals(self) -> list[str]:
        """The rules that any placement breaks."""
        return [refusal for review in self.reviews for refusal in review.placed.refusals]

    @property
    def display_names(self) -> DisplayNames:
        """The owners that text shows in place of generated names."""
        earlier = self.changes.before.subject.display_names.quotations if self.changes else ()
        return self.review.subject.display_names.quoting(earlier)

    def text(self, *, verbose: bool = False, with_fixes: bool = False) -> str:
        """Return what ``gangproof review`` prints. For two inputs, that is the differences, unless more is wanted."""
        return to_text(without_warnings(self, verbose=verbose, with_fixes=with_fixes))
