"""The declarations that differ, as a block of a document."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from os.path import commonprefix

from gangproof.output.document import Embedded
from gangproof.output.markdown import fenced
from model.difference import Edited
from model.explain.listing import wrapped

_MAX_LINES = 12
"""Of each sign, in one declaration. ``--json`` has all."""
_MAX_ROWS = 4
"""Of one such line, once it is wrapped."""
_CONTEXT = 40
"""Characters that are kept at the beginning of a long line, and before the place where it differs."""


@dataclass(frozen=True, slots=True)
class Edits(Embedded):
    """HTML has every line, in colour. The other formats shorten long ones."""

    edits: Sequence[Edited]

    def text(self, width: int) -> str:
        """Return each declaration under its title."""
        return "\n\n".join("\n".join(_lines(edit)) for edit in self.edits)

    def markdown(self) -> str:
        """Return the same as code."""
        return fenced(self.text(80)) if self.edits else ""

    def html(self) -> str:
        """Return the declarations, folded away if they are many."""
        from model.results.display import environment  # a terminal needs no templates

        return environment("model.explain").get_template("edits.html.j2").render(edits=self.edits) if self.edits else ""


def _lines(edit: Edited) -> list[str]:
    """Shorten a long change, but keep lines of both signs, and in each the place where it begins to differ."""
    shown = list(edit.lines)
    if len(shown) > _MAX_LINES:
        numbers = ([i for i, line in enumerate(shown) if line.startswith(sign)][:_MAX_LINES] for sign in "-+")
        shown = [shown[i] for i in sorted(itertools.chain(*numbers))]
    lines = [row for line in shown for row in wrapped(_from_difference(line, edit.lines))[:_MAX_ROWS]]
    is_cut = lines != [row for line in edit.lines for row in wrapped(line)]
    return [edit.title, *lines, *(["  (shortened; --json has all lines)"] if is_cut else [])]


def _from_difference(line: str, lines: Sequence[str]) -> str:
    """If ``line`` will be cut, leave out the middle of what it shares with a line of the other sign."""
    pairs = ([line[1:], other[1:]] for other in lines if {line[:1], other[:1]} == {"-", "+"})
    shared = max((len(commonprefix(pair)) for pair in pairs), default=0)  # noqa: RUF071
    if len(wrapped(line)) <= _MAX_ROWS or shared <= 3 * _CONTEXT:
        return line
    return f"{line[:_CONTEXT]} ... {line[shared - _CONTEXT :]}"
