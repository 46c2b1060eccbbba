"""The part of the terminal's writer that lays out a run. It is denser than a table, and breaks formulas with care.

These values stay the same during the run:
  size[job1] = 3                                                 the constants
The steps, and what each one changes:
1  submit(job1): phase = PENDING                                 the steps
2  admit(job1): phase = RUNNING
     because fits: size[job1] = 3, which is at most free() = 4   what a step has decided
After step 2, the property is false, because:                    the finding: what is wrong, and what is blocked
  used() = 3, which is more than quota = 2
"""

import itertools
import re
import textwrap
from collections.abc import Iterator
from typing import Final

from gangproof.output.document import Constants, Fact, Facts, Steps, Table

_NO_BREAK: Final = "\0"
"""It stands for a space at which a line should not end. No text of a spec has it."""
_UNBROKEN: Final = re.compile(r"(?<=\w)[(\[][^()\[\]]{,30}[)\]]| = \S+(?: [<>!=]=? \S+)?")
"""Short brackets, and a name with its value. A line does not end inside them."""
_NARROWEST_ACTIONS: Final = 12
_NARROWEST_CHANGES: Final = 20
"""Narrower columns would have a word in each line."""


def facts_text(block: Facts, width: int) -> str:
    """Return each fact, indented below the one that it explains."""
    return "\n".join(line for fact in block.facts for line in _filled(fact.text, "  " * fact.depth, width))


def constants_text(block: Constants, width: int) -> str:
    """Return a line for each row, or for each table with one plain column.

    The names are aligned, unless they take a third of the width.
    """
    names = [name for table in block.tables for name in _names(table)]
    left = max((len(name) for name in names if len(name) < width // 3), default=0)
    lines = []
    for table in block.tables:
        if len(table.head) == 2 and all(str(word).isidentifier() for word in (table.head[1], *_names(table))):
            lines += _filled(", ".join(f"{table.head[1]}[{name}] = {value}" for name, value in table.rows), "  ", width)
            continue
        for name, *values in table.rows:
            pairs = zip(table.head[1:], values, strict=True)
            entries = ", ".join(f"{column} = {value}" for column, value in pairs)
            if len(str(name)) <= left:
                lines += _filled(entries, f"  {name:<{left}}  ", width)
            else:
                lines += _filled(f"{name}: {entries}", "  ", width)
    for remark in filter(None, (*block.left_out, block.values)):
        lines += _filled(remark, "  ", width)
    return "\n".join(["These values stay the same during the run:", *lines]) if lines else ""


def _names(table: Table) -> list[str]:
    return [str(row[0]) for row in table.rows]


def steps_text(block: Steps, width: int) -> str:
    """Return the steps, with a mark where their loop begins."""
    return "\n".join(_in_columns(block, width) if block.is_complete else _as_list(block, width))


def _as_list(block: Steps, width: int) -> Iterator[str]:
    left = max((len(step.numbers) for step in block.steps), default=0)
    if block.steps:
        yield "The steps, and what each one changes:"
    for index, step in enumerate(block.steps):
        if index == block.loop_start:
            yield f"{'':{left}}  --- these steps repeat for ever:"
        yield from _filled(": ".join([step.action, *step.changes]), f"{step.numbers:>{left}}  ", width)
        quotation = [Fact(0, f'"{step.doc}"')] if step.doc else []
        for note in (*quotation, *step.notes):
            yield from _filled(note.text, " " * (left + 4 + 2 * note.depth), width)


def _in_columns(block: Steps, width: int) -> Iterator[str]:
    longest = max(len(step.action) for step in block.steps)
    left = min(longest, max(_NARROWEST_ACTIONS, width // 2 - 6))
    right = max(_NARROWEST_CHANGES, width - left - len("step    "))
    yield f"step  {'action':<{left}}  what changed"
    yield f"----  {'-' * left}  {'-' * right}"
    for index, step in enumerate(block.steps):
        if index == block.loop_start:
            yield "      --- these steps repeat for ever:"
        action_lines = textwrap.wrap(step.action, left, subsequent_indent="  ")
        change_lines = [line for text in step.changes for line in textwrap.wrap(text, right, subsequent_indent="  ")]
        for number, action, change in itertools.zip_longest([step.numbers], action_lines, change_lines, fillvalue=""):
            yield f"{number:>4}  {action:<{left}}  {change}".rstrip()
    if block.loop_start == len(block.steps):
        yield "      --- the run stays in this state for ever"
    elif block.loop_start is not None:
        yield f"      --- back to step {block.steps[block.loop_start - 1].numbers}, and repeat for ever"


def _filled(text: str, first: str, width: int) -> list[str]:
    """Wrap ``text`` after the prefix ``first``. Further lines are indented by two more."""
    indent = " " * (len(first) + 2)
    lines = [first]
    for phrase in _UNBROKEN.sub(lambda match: match[0].replace(" ", _NO_BREAK), text).split(" "):
        fits_in_a_line = len(indent) + len(phrase) <= width
        for word in [phrase] if fits_in_a_line else phrase.split(_NO_BREAK):
            if lines == [first]:
                lines[0] += word
            elif len(lines[-1]) + 1 + len(word) <= width:
                lines[-1] += f" {word}"
            else:
                lines.append(indent + word)
    return [line.replace(_NO_BREAK, " ") for line in lines]
