"""What a terminal and a notebook show of a run that a user takes step by step; see `model.explain.stepping`."""

import abc
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.output.document import Block, Details, Fact, Facts, Labelled, Lines, Medium, Only
from gangproof.output.text import to_text
from model.results.display.runs import run_of
from model.results.trace import Trace

_MAX_LISTED: Final = 12
"""Of the enabled steps. That is about two lines, and a notebook folds the others away."""


class _View(abc.ABC):
    @abc.abstractmethod
    def _document(self) -> Iterator[Block]: ...

    def text(self) -> str:
        """Return what ``print`` shows."""
        return to_text(self._document())

    def html(self) -> str:
        """Return what a notebook shows."""
        from gangproof.output.html import to_html  # a terminal needs none

        return to_html(self._document())


@dataclass(frozen=True)
class WhyNotView(_View):
    """Whether a step is blocked, and the ``reasons``, each with the depth of its indentation."""

    headline: str
    reasons: Sequence[tuple[int, str]]

    def _document(self) -> Iterator[Block]:
        facts = [Fact(depth + 1, text) for depth, text in self.reasons]
        yield Lines([f"{self.headline}, because:" if facts else f"{self.headline}.", Facts(facts)])


@dataclass(frozen=True)
class RunView(_View):
    """The steps so far, the properties that are ``violated`` now, and the steps that are ``enabled``."""

    trace: Trace
    violated: Sequence[str]
    enabled: Sequence[str]

    def _document(self) -> Iterator[Block]:
        yield Only(Medium.NOTEBOOK, [self.trace.violation_sentence])
        yield run_of(self.trace)
        first, later = self.enabled[:_MAX_LISTED], self.enabled[_MAX_LISTED:]
        listed = (", ".join(first) or "nothing") + (f" and {len(later)} more" if later else "")
        violated = Labelled("Violated", ", ".join(self.violated)) if self.violated else ""
        yield Lines([violated, Labelled("Can happen next", listed)])
        yield Details("The other steps that can happen", lambda: [", ".join(later)])
