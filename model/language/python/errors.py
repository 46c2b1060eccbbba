"""Source locations, and the error for a mistake in a spec."""

import ast
import contextlib
import enum
import functools
import linecache
import os
import sys
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from types import CodeType, FrameType, TracebackType

from gangproof.runtime.cells import shown_file
from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import Owner, owner_of
from model.language.python.bytecode import per_code

LANGUAGE = str(Path(__file__).parents[1]) + os.sep
# `contextlib` enters the language's own context managers, and `enum` makes the comparisons of `phase in Phase`.
INSIDE = (LANGUAGE, contextlib.__file__, enum.__file__)
ADVICE_ON_TIMEOUTS = (
    "For a timeout that happens only if nothing else can, declare it after all other actions, and write require(not "
    "m.any_enabled()), without `but`. If there are several timeouts, list the other actions in each: require(not "
    "any(m.enabled(other) for other in (start, finish)))"
)


@dataclass(frozen=True, slots=True)
class Location:
    """A line in a spec's source file."""

    file: str
    line: int

    def __str__(self) -> str:
        return f"{self.shown_file}:{self.line}"

    @property
    def shown_file(self) -> str:
        """The file's path, relative to the working directory if it is below it. For a cell, its prompt."""
        return shown_file(self.file)


@per_code
def _locations(_code: CodeType) -> dict[int, Location]:
    """The known lines by their offsets. Python finds a frame's line by reading the code's table from its start."""
    return {}


class SpecError(UserError):
    """A mistake in a spec, with its line."""

    _advice: tuple[str, ...] = ()

    def __init__(self, message: str, at: Location | None) -> None:
        self.message = message
        self.at = at
        super().__init__(f"{at}: {message}" if at else message)
        if (errors := ERRORS.get()) is not None:
            errors.append(self)

    def add_advice(self, advice: str) -> None:
        """Add a line to the message, unless it has been added before."""
        if advice not in self._advice:
            self._advice += (advice,)
            self.message = f"{self.message}\n{advice}"
            self.args = (f"{self.at}: {self.message}" if self.at else self.message,)

    @property
    def was_caught(self) -> bool:
        """Whether it was raised, and the last frame that it reached is not the language's."""
        return self.__traceback__ is not None and not is_language(self.__traceback__.tb_frame.f_code)


ERRORS: ContextVar[list[SpecError] | None] = ContextVar("the errors made in the open body", default=None)


def nodes_at(at: Location) -> tuple[ast.expr | ast.stmt, ...]:
    """The statements and expressions that span the line of ``at``; none if its file cannot be parsed."""
    return _nodes_by_line("".join(linecache.getlines(at.file))).get(at.line, ())


@functools.lru_cache(maxsize=100)
def _nodes_by_line(text: str) -> dict[int, tuple[ast.expr | ast.stmt, ...]]:
    """Each build asks again, because a body in plain Python first fails in the core."""
    try:
        tree = ast.parse(text)
    except SyntaxError:
        return {}
    found: dict[int, list[ast.expr | ast.stmt]] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.expr | ast.stmt):
            for line in range(node.lineno, (node.end_lineno or node.lineno) + 1):
                found.setdefault(line, []).append(node)
    return {line: tuple(nodes) for line, nodes in found.items()}


def is_diagnostic(at: Location, *others: type[ast.stmt]) -> bool:
    """Return whether the line belongs to a ``print`` or ``raise`` statement, or to one of the kinds ``others``."""
    for node in nodes_at(at):
        match node:
            case ast.Raise() | ast.Expr(value=ast.Call(func=ast.Name(id="print"))):
                return True
            case _ if isinstance(node, others):
                return True
    return False


def precedence_hint(at: Location | None) -> str:
    """Return advice to append to an error if its line is like ``a == b & c < d``, and otherwise nothing."""
    if not at or owner_of(at.file).is_shipped:  # which spares a bundled spec in plain Python the parsing of its file
        return ""
    for node in nodes_at(at):
        if isinstance(node, ast.Compare):
            *bare, last = node.comparators
            # An operand in parentheses does not reach the edge of the comparison.
            if (node.left.lineno, node.left.col_offset) == (node.lineno, node.col_offset):
                bare.append(node.left)
            if (last.end_lineno, last.end_col_offset) == (node.end_lineno, node.end_col_offset):
                bare.append(last)
            if any(isinstance(each, ast.BinOp) and isinstance(each.op, ast.BitAnd | ast.BitOr) for each in bare):
                return ". Python applies & and | before comparisons, so add parentheses: (a == b) & (c < d)"
    return ""


def is_language(code: CodeType) -> bool:
    """Whether ``code`` belongs to this package."""
    return code.co_filename.startswith(LANGUAGE)


def user_frame(frame: FrameType) -> FrameType:
    """``frame``, or the nearest caller that is the user's."""
    while frame.f_code.co_filename.startswith(INSIDE) and frame.f_back is not None:
        frame = frame.f_back
    return frame


def line_of(frame: FrameType) -> Location:
    """The line that ``frame``, or its nearest caller outside this package, executes."""
    frame = user_frame(frame)
    known = _locations(frame.f_code)
    if (found := known.get(frame.f_lasti)) is None:
        found = known[frame.f_lasti] = Location(frame.f_code.co_filename, frame.f_lineno)
    return found


def spec_line(frame: FrameType) -> Location:
    """The current line of the nearest caller outside the language and the libraries."""
    found: FrameType | None = frame
    while found is not None and owner_of(found) in (Owner.MODEL, Owner.LIBRARY):
        found = found.f_back
    return line_of(found or frame)


STANDING: ContextVar[Location | None] = ContextVar("the line that new expressions get", default=None)


@contextlib.contextmanager
def standing_at(at: Location) -> Iterator[None]:
    """Attribute expressions built inside the block to the line ``at``."""
    token = STANDING.set(at)
    try:
        yield
    finally:
        STANDING.reset(token)


def where() -> Location:
    """The innermost line outside the language package: the user's line that is being executed."""
    return STANDING.get() or line_of(sys._getframe(1))


def definition(code: CodeType) -> Location:
    """The line of ``def``. A code object starts at its first decorator."""
    line = code.co_firstlineno
    if code.co_name != "<lambda>":
        for number in range(line, line + 20):
            if linecache.getline(code.co_filename, number).lstrip().startswith(("def ", "async def ")):
                return Location(code.co_filename, number)
    return Location(code.co_filename, line)


def raised_at(traceback: TracebackType | None) -> Location | None:
    """The innermost line of ``traceback`` outside the language and the libraries."""
    found = None
    while traceback is not None:
        if owner_of(traceback.tb_frame.f_code) not in (Owner.MODEL, Owner.LIBRARY):
            found = Location(traceback.tb_frame.f_code.co_filename, traceback.tb_lineno)
        traceback = traceback.tb_next
    return found


def quoted(node: ast.AST) -> str:
    """Return the source of ``node`` for a message."""
    text = ast.unparse(node)
    return f"'{text}'" if len(text) <= 60 else f"'{text[:57]}...'"
