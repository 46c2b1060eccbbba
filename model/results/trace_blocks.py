"""A run and its facts as blocks of a document."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from html import escape

from gangproof.output.document import Embedded
from gangproof.output.markdown import code, fenced
from model.results.story import Reason, filled
from model.results.trace import Trace


@dataclass(frozen=True, slots=True)
class TraceBlock(Embedded):
    """The story of a run, or else its table. HTML adds the pictures and the chart."""

    trace: Trace
    as_table: bool = False
    """Whether a terminal gets the table of all steps even if there is a story."""
    title: str = ""
    """The heading of the run on a page."""
    draw: Callable[[], str | None] = lambda: None
    """May return an SVG document to show in place of the trace's own. Only HTML calls it."""

    def text(self, width: int) -> str:
        """Return the story or the table."""
        return self.trace.table(width) if self.as_table else self.trace.explained(width)

    def markdown(self) -> str:
        """Return the story as tables, or the table as code."""
        story = self.trace.story
        return fenced(self.text(80)) if story is None or self.as_table else story.markdown()

    def html(self) -> str:
        """Return the story, with the pictures above it and all steps folded below it."""
        from model.results.display import environment  # a terminal needs no templates

        template = environment().get_template("trace.html.j2")
        return template.render(trace=self.trace, picture=self.draw(), with_claim=False)


@dataclass(frozen=True, slots=True)
class Facts(Embedded):
    """Facts in the spec's own terms, each indented below the one that it explains."""

    reasons: Sequence[Reason]

    def text(self, width: int) -> str:
        """Return the facts. A line does not end between a name and its value."""
        return "\n".join(line for fact in self.reasons for line in filled(fact.text, "  " * fact.depth, width))

    def markdown(self) -> str:
        """Return a nested list."""
        return "\n".join(f"{'  ' * fact.depth}- {code(fact.text)}" for fact in self.reasons)

    def html(self) -> str:
        """Return a line for each fact."""
        line = '<div style="font-family:monospace;margin-left:{}ch">{}</div>'
        return "".join(line.format(2 * fact.depth, escape(fact.text)) for fact in self.reasons)
