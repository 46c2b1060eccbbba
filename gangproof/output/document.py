"""The blocks of a document. A plain string is a paragraph, and an empty block is left out. For example::

yield Headline("VIOLATED: quota_never_exceeded.")
yield Table(("gang", "verdict"), [("train", Status("stuck"))])
yield Section("To repeat it:", [Code("gangproof check mine.py")])
"""

from __future__ import annotations

import abc
import enum
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import KW_ONLY, dataclass, replace
from typing import Final, TypeAlias

_TONES: Final = {
    **dict.fromkeys(("holds", "passed", "optimal", "valid", "verified", "better", "fits"), "holds"),
    **dict.fromkeys(("violated", "failed", "invalid", "refused", "stuck", "never", "worse", "blocked"), "violated"),
    **dict.fromkeys(("unknown", "feasible", "vacuous", "no worse", "no case"), "unknown"),
}


@dataclass(frozen=True, slots=True)
class Status:
    """A verdict in a cell of a table. HTML gives it a colour."""

    word: str

    @property
    def tone(self) -> str:
        """Whether it is good, bad or in doubt, as a CSS class."""
        return _TONES.get(self.word.lower(), "other")

    def __str__(self) -> str:
        return self.word


@dataclass(frozen=True, slots=True)
class Headline:
    """The paragraph that answers the question. It may begin with a verdict and a colon."""

    text: str

    def split(self) -> tuple[Status | None, str]:
        """Return the verdict, if there is one, and the text after it."""
        word, colon, rest = self.text.partition(": ")
        if colon and (word.lower() in _TONES or word.isupper()):
            return Status(word), rest
        return None, self.text


@dataclass(frozen=True, slots=True)
class Heading:
    """The title of the blocks that follow."""

    text: str


@dataclass(frozen=True, slots=True)
class Labelled:
    """A paragraph after a label and a colon, such as "Why"."""

    label: str
    text: str


@dataclass(frozen=True, slots=True)
class Code:
    """Lines that are never wrapped, such as a command to copy. Only a terminal keeps their common indent."""

    text: str


@dataclass(frozen=True, slots=True)
class Table:
    """``head`` may be empty. Writers show only the first rows of a table that ``may_be_cut``."""

    head: Sequence[str]
    rows: Sequence[Sequence[object]]
    may_be_cut: bool = False


@dataclass(frozen=True, slots=True)
class Bullets:
    """A list of paragraphs."""

    items: Sequence[str]


@dataclass(frozen=True, slots=True)
class Lines:
    """Blocks that belong together. A terminal puts no empty line between them, and gives them a hanging indent."""

    blocks: Sequence[Block]


@dataclass(frozen=True, slots=True)
class Section:
    """A line, and the blocks that are indented below it."""

    title: str
    blocks: Sequence[Block]


@dataclass(frozen=True, slots=True)
class Details:
    """Further evidence, which HTML folds away under ``summary``. Only that writer calls ``blocks``."""

    summary: str
    blocks: Callable[[], Iterable[Block]]


@dataclass(frozen=True, slots=True)
class Figure:
    """A picture. Only the writer of HTML calls ``draw``, which returns an SVG document or None."""

    description: str
    draw: Callable[[], str | None]
    caption: str = ""


class Medium(enum.Flag):
    """Where a document is read. `media` suits it to each."""

    TERMINAL = enum.auto()
    NOTEBOOK = enum.auto()
    PAGE = enum.auto()
    COMMENT = enum.auto()


@dataclass(frozen=True, slots=True)
class Hint:
    """A ``statement`` for everyone, and what the user of a ``command`` or of ``python`` can type next.

    Each may be empty, and none ends with a period. A page and a comment have only the statement.
    """

    statement: str = ""
    _: KW_ONLY
    command: str = ""
    python: str = ""


@dataclass(frozen=True, slots=True)
class Only:
    """Blocks for some media, as in ``Only(~Medium.COMMENT, [...])``."""

    media: Medium
    blocks: Sequence[Block]


class Embedded(abc.ABC):
    """A block with a shape of its own, such as the run of a spec. It escapes its text itself."""

    __slots__ = ()

    @abc.abstractmethod
    def text(self, width: int) -> str:
        """Return the block for a terminal."""

    @abc.abstractmethod
    def markdown(self) -> str:
        """Return the block as GitHub's Markdown."""

    @abc.abstractmethod
    def html(self) -> str:
        """Return the block as an HTML fragment."""


Block: TypeAlias = (
    str
    | Headline
    | Heading
    | Labelled
    | Code
    | Table
    | Bullets
    | Lines
    | Section
    | Details
    | Figure
    | Embedded
    | Hint
    | Only
)


def edited(blocks: Iterable[Block], edit: Callable[[str], str]) -> Iterator[Block]:
    """Yield the blocks with ``edit`` applied to their prose and cells. Code stays as it is."""
    for block in blocks:
        yield _edited(block, edit)


def _edited(block: Block, edit: Callable[[str], str]) -> Block:
    match block:
        case str():
            return edit(block)
        case Headline(text) | Heading(text) | Labelled(_, text):
            return replace(block, text=edit(text))
        case Table(_, rows):
            cells = [[cell if isinstance(cell, Status) else edit(str(cell)) for cell in row] for row in rows]
            return replace(block, rows=cells)
        case Bullets(items):
            return Bullets([edit(item) for item in items])
        case Hint(statement):
            return replace(block, statement=edit(statement))
        case Figure(caption=caption):
            return replace(block, caption=edit(caption))
        case Section(title):
            block = replace(block, title=edit(title))
        case Details(summary):
            block = replace(block, summary=edit(summary))
    return with_inner_blocks(block, lambda inner: edited(inner, edit))


def with_inner_blocks(block: Block, change: Callable[[Iterable[Block]], Iterable[Block]]) -> Block:
    """Return ``block`` with ``change`` applied to the blocks that it holds, if it holds any."""
    match block:
        case Lines() | Section() | Only():
            return replace(block, blocks=list(change(block.blocks)))
        case Details(summary, folded):
            return Details(summary, lambda: change(folded()))
    return block
