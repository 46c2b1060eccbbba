"""Writes a document as GitHub's Markdown, for a comment that shows users' text as it is and mentions nobody."""

import re
import textwrap
from collections.abc import Iterable, Sequence
from typing import Final

from gangproof.output.document import (
    Block,
    Bullets,
    Code,
    Constants,
    Fact,
    Facts,
    Heading,
    Headline,
    Labelled,
    Lines,
    Medium,
    Patch,
    Run,
    Section,
    StepRow,
    Steps,
    Table,
)
from gangproof.output.media import suited
from gangproof.output.patches import patch_text
from gangproof.output.text import MAX_ROWS, WIDTH
from gangproof.runtime.streams import printable

_MARKUP: Final = re.compile(r"[\\`*\[\]<>&~$#!]|(?<!\w)_|_(?!\w)")
_LIST_OR_RULE: Final = re.compile(r"^(\d+(?=[.)](?: |$))|(?=[-+]))")
"""Where a backslash keeps a paragraph from becoming a list or a rule."""
_MENTION: Final = re.compile(r"(\S*@\w\S*)")
"""A word with a mention. GitHub notifies the person even after a backslash, but not in code."""
_WORD: Final = re.compile(r"(?:\w\([^()]*\)|\S)+")
"""A call is one word, even with spaces between its arguments."""
_CODE_FORMS: Final = (
    r"(?<![\w./-])[\w./-]*\w\.py\b(?::\d+)?",  # a Python file, and its line
    r"\b\w+=[\w.,-]*\w",  # an assignment
    r"\b[a-z0-9]+(?:_\w+)+(?:\([^()]*\)|\.\w+)?",  # a name with an underscore
    r"\b\w+\([^()]*\)",  # a call
    r"(?<![\w-])--\w[\w-]*",  # an option
)
_CODE: Final = re.compile(f"((?:{'|'.join(_CODE_FORMS)})+)")
"""Two code spans may not touch, so neighbours become one."""
_LONGEST_FORMULA: Final = 160
"""In characters. That is about two lines in a cell of a comment's table."""


def to_markdown(blocks: Iterable[Block]) -> str:
    """Return the blocks, without figures and details."""
    return printable("\n\n".join(filter(None, map(_block, suited(blocks, Medium.COMMENT)))))


def _block(block: Block) -> str:
    match block:
        case str():
            return prose(block)
        case Headline():
            status, text = block.split()
            return f"**{escaped(status.word)}:** {prose(text)}" if status else prose(text)
        case Heading(text):
            return f"### {prose(text)}"
        case Labelled(label, text):
            return f"**{escaped(label)}:** {prose(text)}"
        case Code(text):
            return fenced(textwrap.dedent(text)) if text else ""
        case Table(head, rows, may_be_cut=True) if len(rows) > MAX_ROWS:
            return to_markdown([Table(head, rows[:MAX_ROWS]), f"... and {len(rows) - MAX_ROWS:,} more"])
        case Table(head, rows) if rows:
            cells = ([prose(str(cell)) for cell in row] for row in rows)
            return markdown_table([escaped(name) for name in head] or [""] * len(rows[0]), cells)
        case Bullets(items):
            return "\n".join(f"- {prose(item)}" for item in items)
        case Lines(inner) | Run(_, inner):
            return to_markdown(inner)
        case Section(title, inner):
            return to_markdown([title, *inner])
        case Facts():
            return _facts(block)
        case Constants(tables=tables, left_out=left_out, values=values):
            parts = to_markdown([*tables, *left_out]), f"With {code(values)}." if values else ""
            return "\n\n".join(filter(None, parts))
        case Steps(steps=steps) if steps:
            return _steps(block)
        case Patch(declarations) if declarations:
            return fenced(patch_text(block, width=WIDTH, most_rows=2, note="shortened"), language="diff")
    return ""


def _facts(block: Facts) -> str:
    """Return a nested list. In a finding, it stands below a sentence."""
    parts: list[str] = []
    top = 1 if block.is_finding else min((fact.depth for fact in block.facts), default=0)
    for fact in block.facts:
        if fact.depth < top:
            parts.append(f"\n{escaped(fact.text)}")
        else:
            parts.append(f"{'  ' * (fact.depth - top)}- {code(_shortened(fact))}")
    return "\n".join(parts).lstrip("\n")


def _shortened(fact: Fact) -> str:
    """Leave out the middle of a long formula. Its values and its comparison are at the end."""
    if len(fact.text) <= _LONGEST_FORMULA:
        return fact.text
    half = _LONGEST_FORMULA // 2
    return f"{fact.text[:half].rsplit(' ', 1)[0]} ... {fact.text[-half:].split(' ', 1)[-1]}"


def _steps(block: Steps) -> str:
    rows = [_step_cells(step) for step in block.steps]
    if block.loop_start is not None:
        rows.insert(block.loop_start, ["", "", f"**{block.loop_mark}**"])
    return markdown_table(block.head, rows)


def _step_cells(step: StepRow) -> list[str]:
    lines = [code(change) for change in step.changes]
    if step.doc:
        lines.append(f"*{escaped(step.doc)}*")
    lines += ["&emsp;" * note.depth + code(_shortened(note)) for note in step.notes]
    return [step.numbers, code(step.action), "<br>".join(lines)]


def prose(text: str) -> str:
    """Escape ``text``, and set its names and values as code."""
    words = (code(word) if _MENTION.search(word) else _with_code(_CODE, word) for word in _WORD.findall(text))
    return _LIST_OR_RULE.sub(r"\1\\", " ".join(words))


def escaped(text: str) -> str:
    """Return ``text`` as Markdown that shows it as it is."""
    return _with_code(_MENTION, " ".join(text.split()))


def _with_code(pattern: re.Pattern[str], text: str) -> str:
    """Set the matches of ``pattern`` as code, and escape the text between them."""
    pieces = pattern.split(text)
    pieces[0::2] = [_MARKUP.sub(r"\\\g<0>", piece) for piece in pieces[0::2]]
    pieces[1::2] = map(code, pieces[1::2])
    return "".join(pieces)


def code(text: str) -> str:
    """Return ``text`` as a code span."""
    if not (text := " ".join(text.split())):
        return ""
    fence = _fence(text, 1)
    return f"{fence} {text} {fence}" if "`" in text else f"`{text}`"


def fenced(text: str, language: str = "") -> str:
    """Return ``text`` as a block of code."""
    fence = _fence(text, 3)
    return f"{fence}{language}\n{text}\n{fence}"


def _fence(text: str, shortest: int) -> str:
    """A fence must be longer than any run of backticks inside it."""
    longest = max(map(len, re.findall("`+", text)), default=0)
    return "`" * max(shortest, longest + 1)


def markdown_table(head: Sequence[str], rows: Iterable[Iterable[str]]) -> str:
    """Return a table of cells that are Markdown. A bar ends a cell even in a code span, unless it is escaped."""
    lines = ([cell.replace("|", "\\|") for cell in row] for row in (head, ["---"] * len(head), *rows))
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)
