"""A run as it is told to a reader who has not seen the spec, as data, text and Markdown. `model.explain` writes it.

job1  size 3                              the constants
1  submit(job1): phase = PENDING          the steps
2  admit(job1): phase = RUNNING
     fits: size[job1] = 3 <= 4 = free()   what a step has decided
After step 2:                             the ending: what is wrong, and what is blocked
  used() = 3 > 2 = quota
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gangproof.output.markdown import code, escaped, markdown_table
from model.results.json_types import ReasonJson, StoryJson

_NO_BREAK = "\0"
"""It stands for a space at which a line should not end. No text of a spec has it."""
_UNBROKEN: Final = re.compile(r"(?<=\w)[(\[][^()\[\]]{,30}[)\]]| = \S+(?: [<>!=]=? \S+)?")
"""Short brackets, and a name with its value. A line does not end inside them."""


@dataclass(frozen=True, slots=True)
class Reason:
    """A fact such as ``total() = 5 > 4``. It explains the nearest one above it that has a smaller ``depth``."""

    depth: int
    text: str

    def to_json(self) -> ReasonJson:
        """The same as JSON."""
        return {"depth": self.depth, "text": self.text}


@dataclass(frozen=True, slots=True)
class Constants:
    """The constants of the elements of one sort. Elements with the same values share a row."""

    sort: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, tuple[str, ...]], ...]
    left_out: int = 0


@dataclass(frozen=True, slots=True)
class Row:
    """The steps from ``first`` to ``last``, where 0 is the start. ``doc`` quotes the docstring of their action."""

    first: int
    last: int
    calls: str
    changes: str
    doc: str = ""
    notes: tuple[Reason, ...] = ()
    mark: str = ""
    """In a variation, whether the action is "new" or "changed"."""

    @property
    def title(self) -> str:
        """The calls with their mark."""
        return marked(self.calls, self.mark)

    @property
    def numbers(self) -> str:
        """Such as "3" or "1-5"."""
        return str(self.last) if self.first == self.last else f"{self.first}-{self.last}"


@dataclass(frozen=True, slots=True)
class Story:
    """``parameters`` are the numbers that it mentions by name. ``loop`` has the steps that repeat, if any do."""

    constants: tuple[Constants, ...]
    parameters: tuple[tuple[str, int], ...]
    rows: tuple[Row, ...]
    loop: tuple[Row, ...]
    ending: tuple[Reason, ...]

    @property
    def parameters_text(self) -> str:
        """Such as "quota = 4, limit = 2"."""
        return ", ".join(f"{name} = {value}" for name, value in self.parameters)

    def text(self, width: int = 80) -> str:
        """The story within ``width`` columns."""
        ending = [line for reason in self.ending for line in filled(reason.text, "  " * reason.depth, width)]
        blocks = list(self._constants_text(width)), list(self._steps_text(width)), ending
        return "\n\n".join("\n".join(block) for block in blocks if block)

    def _constants_text(self, width: int) -> Iterator[str]:
        left = max(
            (len(names) for sort in self.constants for names, _ in sort.rows if len(names) < width // 3), default=0
        )
        for sort in self.constants:
            for names, values in sort.rows:
                entries = ", ".join(
                    f"{name}{_NO_BREAK}{value}" for name, value in zip(sort.columns, values, strict=True)
                )
                yield from (
                    filled(entries, f"  {names:<{left}}  ", width)
                    if len(names) <= left
                    else filled(f"{names}: {entries}", "  ", width)
                )
            if sort.left_out:
                yield f"  and {sort.left_out} more of {sort.sort}"
        if self.parameters:
            yield from filled(self.parameters_text, "  ", width)

    def _steps_text(self, width: int) -> Iterator[str]:
        left = max((len(row.numbers) for row in (*self.rows, *self.loop)), default=0)
        for row in (*self.rows, *self.loop):
            if self.loop and row is self.loop[0]:
                yield f"{'':{left}}  --- these steps repeat for ever:"
            yield from filled(": ".join(filter(None, (row.title, row.changes))), f"{row.numbers:>{left}}  ", width)
            for note in (Reason(0, f'"{row.doc}"'), *row.notes) if row.doc else row.notes:
                yield from filled(note.text, " " * (left + 4 + 2 * note.depth), width)

    def markdown(self) -> str:
        """The story as GitHub's Markdown, with tables."""
        blocks = []
        for sort in self.constants:
            rows = [map(escaped, (names, *values)) for names, values in sort.rows]
            blocks.append(markdown_table([escaped(sort.sort), *map(code, sort.columns)], rows))
            blocks += [f"And {sort.left_out} more."] if sort.left_out else []
        blocks += [f"With {code(self.parameters_text)}."] if self.parameters else []
        steps = [_cells(row) for row in self.rows]
        steps += [["", "", "**These steps repeat for ever:**"], *map(_cells, self.loop)] if self.loop else []
        blocks += [markdown_table(["Step", "Action", "What happens, and why"], steps)] if steps else []
        for reason in self.ending:
            if reason.depth == 0:
                blocks.append(escaped(reason.text))
            else:
                blocks[-1] += f"\n{'  ' * (reason.depth - 1)}- {code(reason.text)}"
        return "\n\n".join(blocks)

    def to_json(self) -> StoryJson:
        """The same as JSON."""
        return {
            "constants": [
                {"sort": sort.sort, "elements": names, "values": dict(zip(sort.columns, values, strict=True))}
                for sort in self.constants
                for names, values in sort.rows
            ],
            "parameters": dict(self.parameters),
            "steps": [
                {
                    "first": row.first,
                    "last": row.last,
                    "calls": row.calls,
                    "mark": row.mark,
                    "changes": row.changes,
                    "doc": row.doc,
                    "notes": [note.to_json() for note in row.notes],
                }
                for row in (*self.rows, *self.loop)
            ],
            "ending": [reason.to_json() for reason in self.ending],
        }


def marked(text: str, mark: str) -> str:
    """Return ``text`` with its mark, as in ``restart(pod1) [new]``."""
    return f"{text} [{mark}]" if mark else text


def _cells(row: Row) -> list[str]:
    lines = [code(row.changes), f"*{escaped(row.doc)}*" if row.doc else ""]
    lines += ["&emsp;" * note.depth + code(note.text) for note in row.notes]
    return [row.numbers, code(row.title), "<br>".join(filter(None, lines))]


def filled(text: str, first: str, width: int) -> list[str]:
    """Wrap ``text`` after the prefix ``first``. Further lines are indented by two more."""
    indent = " " * (len(first) + 2)
    lines = [first]
    for phrase in _UNBROKEN.sub(lambda match: match[0].replace(" ", _NO_BREAK), text).split(" "):
        for word in phrase.split(_NO_BREAK) if len(indent) + len(phrase) > width else [phrase]:
            if lines == [first]:
                lines[0] += word
            elif len(lines[-1]) + 1 + len(word) <= width:
                lines[-1] += f" {word}"
            else:
                lines.append(indent + word)
    return [line.replace(_NO_BREAK, " ") for line in lines]
