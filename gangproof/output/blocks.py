"""The parts of a view, and their HTML and plain text."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, TypeAlias

from gangproof.output.html import data_uri
from gangproof.output.notices import unsaid
from gangproof.output.text import paragraph, table
from model.results.display import environment
from model.results.trace import Trace

if TYPE_CHECKING:
    from reference.cluster import Caveat

MAX_ROWS: Final = 20
_TIME: Final = re.compile(r"\s\([^()]*\d\.\d+\ss\b[^()]*\)")
_COLOURS: Final = {
    **dict.fromkeys(("holds", "passed", "optimal", "valid"), "holds"),
    **dict.fromkeys(("violated", "failed", "invalid", "stuck", "never"), "violated"),
    **dict.fromkeys(("unknown", "feasible", "vacuous"), "unknown"),
}


@dataclass(frozen=True, slots=True)
class Status:
    """A coloured word, and the sentence that follows it."""

    word: str
    text: str = ""

    @property
    def colour(self) -> str:
        """The CSS class."""
        return _COLOURS.get(self.word.lower(), "other")

    def __str__(self) -> str:
        return f"{self.word.upper()} {self.text}".strip()


@dataclass(frozen=True, slots=True)
class Heading:
    """The title of the blocks that follow."""

    text: str

    def __str__(self) -> str:
        return f"{self.text}:"


@dataclass(frozen=True, slots=True)
class Table:
    """Rows beyond ``limit`` are only counted. A cell may be a ``Status``."""

    head: Sequence[str]
    rows: Sequence[Sequence[object]]
    limit: int | None = MAX_ROWS

    @property
    def omitted(self) -> int:
        """The number of rows that are not shown."""
        return len(self.rows) - len(self.rows[: self.limit])


@dataclass(frozen=True, slots=True)
class Preformatted:
    """Text in a fixed-width font."""

    text: str


@dataclass(frozen=True, slots=True)
class Image:
    """An SVG document. It is embedded as an image, because notebook viewers remove inline SVG."""

    svg: str
    description: str

    @property
    def uri(self) -> str:
        """The document as a data URI."""
        return data_uri(self.svg)


@dataclass(frozen=True, slots=True)
class Details:
    """Blocks that are folded away under ``summary``."""

    summary: str
    blocks: Sequence[Block]


Block: TypeAlias = str | Heading | Status | Table | Preformatted | Image | Details | Trace


def report(text: str) -> Preformatted:
    """Return a command's report without its times."""
    return Preformatted(_TIME.sub("", text))


def opening(sentence: str) -> Block:
    """Return a command's headline without its times. A verdict at its start gets its colour."""
    sentence = _TIME.sub("", sentence)
    word, _, rest = sentence.partition(": ")
    return Status(word, rest) if word.lower() in _COLOURS else sentence


def figure(description: str, draw: Callable[[], str | None]) -> Iterator[Block]:
    """Yield the figure that ``draw`` returns, if any, or a hint if its library is not installed."""
    try:
        svg = draw()
    except ModuleNotFoundError as error:
        if (error.name or "").partition(".")[0] not in ("matplotlib", "pygraphviz"):
            raise
        yield f"To see a figure here, install gangproof[plots]: {error.name} is missing."
    else:
        if svg:
            yield Image(svg, description)


def caveats(found: Iterable[Caveat]) -> Iterator[Block]:
    """Yield the caveats, each with the gangs that it concerns."""
    from reference.errors import sample

    gangs: dict[str, list[str]] = {}
    for each in found:
        gangs.setdefault(each.text, []).append(each.gang)
    yield Table(
        ("caveat", "for"), [(text, sample(names) if all(names) else "all gangs") for text, names in gangs.items()]
    )


def warnings(result: object, said: str) -> Table:
    """Return the warnings of a result that the text ``said`` lacks."""
    return Table(("warning",), [(warning,) for warning in unsaid(result, said)])


def to_html(blocks: Sequence[Block]) -> str:
    """Return an HTML fragment with its styles. All text is escaped."""
    return environment(__package__).get_template("view.html.j2").render(blocks=blocks)


def to_text(blocks: Sequence[Block]) -> str:
    """Return the blocks for a terminal, without the figures."""
    return "\n\n".join(filter(None, map(_text, blocks)))


def _text(block: Block) -> str:
    match block:
        case Table(head, rows, limit):
            more = f"\nand {block.omitted:,} more" if block.omitted else ""
            return table(head, rows[:limit]) + more if rows else ""
        case Preformatted(text):
            return text
        case Trace():
            return str(block)
        case Details(_, blocks):
            return to_text(blocks)
        case Image():
            return ""
    return paragraph(str(block))
