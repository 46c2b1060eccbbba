"""The blocks of a document. A plain string is a paragraph, and an empty block is left out. For example::

yield Headline("VIOLATED: quota_never_exceeded.")
yield Table(("gang", "verdict"), [("train", Status("stuck"))])
yield Section("To repeat it:", [Code("gangproof check mine.py")])
"""

import enum
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import KW_ONLY, dataclass, replace
from typing import Final

_TONES: Final = {
    **dict.fromkeys(("holds", "passed", "optimal", "valid", "verified", "better", "fits"), "holds"),
    **dict.fromkeys(("violated", "failed", "invalid", "refused", "stuck", "never", "worse", "blocked"), "violated"),
    **dict.fromkeys(("unknown", "feasible", "vacuous", "no worse", "no case", "not tested"), "unknown"),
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
    status: Status | None = None
    """A verdict that stands before ``text`` without a colon."""

    def split(self) -> tuple[Status | None, str]:
        """Return the verdict, if there is one, and the text after it."""
        if self.status is not None:
            return self.status, self.text
        word, colon, rest = self.text.partition(": ")
        if colon and (word.lower() in _TONES or word.isupper()):
            return Status(word), rest
        return None, self.text


@dataclass(frozen=True, slots=True)
class Duration:
    """How long a command took, as in ``(cp-sat, 0.21 s)`` or ``(0.21 s, compiled in 0.04 s)``."""

    seconds: float
    _: KW_ONLY
    method: str = ""
    remarks: Sequence[str] = ()
    """Other measurements, which also differ from run to run."""

    def __str__(self) -> str:
        parts = [self.method, f"{self.seconds:.2f} s", *self.remarks]
        return f"({', '.join(filter(None, parts))})"


@dataclass(frozen=True, slots=True)
class Timed:
    """A headline or a paragraph, then its ``duration``, and then ``end``.

    Only a terminal shows the duration, so that a stored notebook, page or comment is the same for the same answer.
    """

    opening: Headline | str
    duration: Duration
    end: str = ""

    def block(self, *, has_duration: bool) -> Headline | str:
        """Return the whole headline or paragraph."""
        rest = f" {self.duration}{self.end}" if has_duration else self.end
        if isinstance(self.opening, Headline):
            return replace(self.opening, text=self.opening.text + rest)
        return self.opening + rest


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
    """Lines that are never wrapped, such as a command to copy. Only a terminal keeps their common indent.

    With a ``file_name``, the text is the exact content of a file, and HTML offers it as a download.
    """

    text: str
    file_name: str = ""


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

    Each may be empty, and none ends with a period. Advice that begins with a capital is a sentence of its own.
    A page and a comment have only the statement.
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


@dataclass(frozen=True, slots=True)
class Widget:
    """A chart or a player. Only the writer of HTML calls ``render``, which returns a fragment with its text escaped."""

    render: Callable[[], str]


@dataclass(frozen=True, slots=True)
class Run:
    """The blocks about one run of a spec. A page makes ``title`` their heading, and links to it."""

    title: str
    blocks: Sequence[Block]


@dataclass(frozen=True, slots=True)
class Fact:
    """A fact such as ``total() = 5 > 4``. It explains the nearest one above it that has a smaller ``depth``."""

    depth: int
    text: str


@dataclass(frozen=True, slots=True)
class Facts:
    """Facts in a spec's own terms. In a finding, which says what is wrong, those of depth 0 are sentences."""

    facts: Sequence[Fact]
    is_finding: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Constants:
    """What stays the same in a run. A terminal gives each row of ``tables`` one line, as in ``job1  size 3``."""

    tables: Sequence[Table]
    left_out: Sequence[str]
    """Such as "and 3 more of Job"."""
    values: str
    """Such as "quota = 4, limit = 2"."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StepRow:
    """One or several steps of a run. ``numbers`` is such as "3" or "1-5", and ``doc`` describes the action."""

    numbers: str
    action: str
    changes: Sequence[str]
    doc: str = ""
    notes: Sequence[Fact] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Steps:
    """The steps from the index ``loop_start`` on repeat for ever. If there are none, the last state stays."""

    steps: Sequence[StepRow]
    loop_start: int | None = None
    is_complete: bool = False
    """Whether it has the initial state and every change, but no reasons. A terminal then aligns it in columns."""

    @property
    def head(self) -> tuple[str, str, str]:
        """The names of the columns, where it is a table."""
        return "Step", "Action", "What changed" if self.is_complete else "What happens, and why"

    @property
    def loop_mark(self) -> str:
        """The row that stands at ``loop_start`` in such a table."""
        stays = self.loop_start == len(self.steps)
        return "The run stays in this state for ever." if stays else "These steps repeat for ever:"


@dataclass(frozen=True, slots=True)
class Patch:
    """For each declaration that differs, its title, and its lines after ``-`` or ``+``."""

    declarations: Sequence[tuple[str, Sequence[str]]]


type Block = (
    str
    | Headline
    | Timed
    | Heading
    | Labelled
    | Code
    | Table
    | Bullets
    | Lines
    | Section
    | Details
    | Figure
    | Widget
    | Run
    | Facts
    | Constants
    | Steps
    | Patch
    | Hint
    | Only
)


def edited(blocks: Iterable[Block], edit: Callable[[str], str]) -> Iterator[Block]:
    """Yield the blocks with ``edit`` applied to their prose and cells. Code stays as it is."""
    return (_edited(block, edit) for block in blocks)


def _edited(block: Block, edit: Callable[[str], str]) -> Block:
    match block:
        case str():
            return edit(block)
        case Headline(text) | Heading(text) | Labelled(_, text):
            return replace(block, text=edit(text))
        case Timed(str(text)):
            return replace(block, opening=edit(text))
        case Timed(Headline(text, status)):
            return replace(block, opening=Headline(edit(text), status))
        case Table(_, rows):
            cells = [[cell if isinstance(cell, Status) else edit(str(cell)) for cell in row] for row in rows]
            return replace(block, rows=cells)
        case Bullets(items):
            return Bullets([edit(item) for item in items])
        case Facts(facts):
            return replace(block, facts=[Fact(fact.depth, edit(fact.text)) for fact in facts])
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
        case Lines() | Section() | Only() | Run():
            return replace(block, blocks=list(change(block.blocks)))
        case Details(summary, folded):
            return Details(summary, lambda: change(folded()))
    return block
