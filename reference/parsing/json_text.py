"""The strict JSON parser. Positions are found by a second scan, and only when a message needs one."""

import bisect
import contextlib
import functools
import json
import re
from array import array
from collections.abc import Iterator
from decimal import Decimal
from typing import Any, Final, NoReturn

from reference.parsing.position import Path, Position, Step, SyntaxProblem

MAX_DEPTH: Final = 200
_SPACE: Final = re.compile(r"[ \t\n\r]*")
_SURROGATE: Final = re.compile(r"\\u[dD][89a-fA-F]")


class _RepeatedKeyError(Exception):
    def __init__(self, key: str) -> None:
        super().__init__(key)
        self.key = key


class _ConstantError(Exception):
    pass


def parse_json(text: str) -> object:
    """Return the value of ``text``: dict, list, str, int, Decimal, bool or None. Raise SyntaxProblem."""
    with _as_syntax_problem():
        value: object = _DECODER.decode(text)
    refuse_depth(value)
    if _SURROGATE.search(text):
        try:
            json.dumps(value, ensure_ascii=False, default=str).encode("utf-8")
        except UnicodeEncodeError:
            raise SyntaxProblem(
                "invalid JSON: a string contains half a surrogate pair (\\ud800-\\udfff)", "", None
            ) from None
    return value


def value_end(text: str, start: int) -> int:
    """Return where the value at ``start`` ends, without keeping it in memory. Raise SyntaxProblem."""
    with _as_syntax_problem():
        return _SKIPPER.raw_decode(text, start)[1]


@contextlib.contextmanager
def _as_syntax_problem() -> Iterator[None]:
    try:
        yield
    except json.JSONDecodeError as error:
        at = Position(error.lineno, error.colno)
        problem = error.msg[:1].lower() + error.msg[1:]
        raise SyntaxProblem(f"invalid JSON: {problem}", "", at, error.pos) from None
    except _RepeatedKeyError as error:
        raise SyntaxProblem(f"the key {error.key!r} appears twice in one object", "", None, key=error.key) from None
    except _ConstantError as error:
        raise SyntaxProblem(f"invalid JSON: {error} is not a number", "", None) from None
    except RecursionError:
        raise SyntaxProblem("values are nested too deeply", "", None) from None
    except ValueError, ArithmeticError:  # Python refuses to convert integers of thousands of digits
        raise SyntaxProblem("a number has too many digits", "", None) from None


class JsonPositions:
    """Finds the positions of values in one text. Each object or array is scanned at most once."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._children: dict[int, dict[Step, tuple[int, int]]] = {}

    def find(self, path: Path, of_key: bool = False) -> Position | None:
        """Return the position of the value at ``path`` or of its key, or None if there is no such value."""
        at = key_at = _skip(self._text, 0)
        for step in path:
            if at not in self._children:
                self._children[at] = self._scan(at)
            found = self._children[at].get(step)
            if found is None:
                return None
            key_at, at = found
        offset = key_at if of_key else at
        line = bisect.bisect_right(self._lines, offset)
        return Position(line, offset - self._lines[line - 1] + 1)

    @functools.cached_property
    def _lines(self) -> array[int]:
        """The offset of each line. Counting lines anew for every gang would take quadratic time."""
        return array("q", (found.start() for found in re.finditer("^", self._text, re.MULTILINE)))

    def _scan(self, at: int) -> dict[Step, tuple[int, int]]:
        """Return the offsets of the key and the value of each child of the value at ``at``."""
        text, opening = self._text, self._text[at]
        children: dict[Step, tuple[int, int]] = {}
        at = _skip(text, at + 1)
        while opening in "{[" and text[at] not in "}]":
            step: Step = len(children)
            key_at = at
            if opening == "{":
                step, end = _SKIPPER.raw_decode(text, at)
                at = _skip(text, _skip(text, end) + 1)
            children[step] = key_at, at
            at = _skip(text, _SKIPPER.raw_decode(text, at)[1])
            at = _skip(text, at + 1) if text[at] == "," else at
        return children


def _skip(text: str, at: int) -> int:
    space = _SPACE.match(text, at)
    return space.end() if space else at


def refuse_depth(value: object) -> None:
    """Raise SyntaxProblem if ``value`` has more than ``MAX_DEPTH`` levels."""
    level: list[Any] = [value] if type(value) in _NESTING else []
    for _ in range(MAX_DEPTH):
        level = [v for each in level for v in (each.values() if type(each) is dict else each) if type(v) in _NESTING]
        if not level:
            return
    raise SyntaxProblem(f"values are nested more than {MAX_DEPTH} levels deep", "", None)


def _unique(pairs: list[tuple[str, object]]) -> dict[str, object]:
    result = dict(pairs)
    if len(result) != len(pairs):
        seen: set[str] = set()
        for key, _ in pairs:
            if key in seen:
                raise _RepeatedKeyError(key)
            seen.add(key)
    return result


def _no_constant(text: str) -> NoReturn:
    raise _ConstantError(text)


_DECODER: Final = json.JSONDecoder(object_pairs_hook=_unique, parse_float=Decimal, parse_constant=_no_constant)
_NESTING: Final = frozenset({dict, list})
_SKIPPER: Final = json.JSONDecoder(object_hook=len)
