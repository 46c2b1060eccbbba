"""Rejects Python values that seem to differ from element to element.

A loop or generator over a sort runs once, for a symbol. So ``str(a)``, ``next(weights)`` and ``weights.pop()`` give one
value for all elements, and the spec would silently mean something else.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import linecache
import operator
import random
import sys
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping
from types import CellType, CodeType, FrameType, FunctionType

from model.language import bytecode
from model.language.discarded import STATEMENTS
from model.language.errors import SpecError, folder_of, line_of

_HINT = "for a value per element use m.constant(name, Sort, [...])"
_TRUSTED = ("model", "logging", "pdb", "bdb")
_CONTAINERS = (list, deque, set, dict, CellType)


def refuse_text(what: str) -> None:
    """Raise SpecError if a body asks for the name or text of a symbolic value, other than to print it."""
    if STATEMENTS.get() is None:
        return
    frame = sys._getframe(2)
    while frame.f_code.co_name == "__repr__" and frame.f_back is not None:
        frame = frame.f_back
    if not _is_trusted(frame) and not _is_diagnostic(frame):
        raise SpecError(
            f"{what} is symbolic while the spec is read, so its name or text is the same for every element and in "
            f"every state; compare values with ==, and {_HINT}",
            line_of(frame),
        )


def _is_trusted(frame: FrameType) -> bool:
    # A user's own model.py has no package, and is not trusted.
    module = frame.f_globals.get("__name__", "")
    return module != "model" and module.partition(".")[0] in _TRUSTED


def _is_diagnostic(frame: FrameType) -> bool:
    """Return whether ``frame`` is executing a ``print`` or ``raise`` statement."""
    with contextlib.suppress(SyntaxError):
        for node in ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename)))):
            match node:
                case ast.Raise() | ast.Expr(value=ast.Call(func=ast.Name(id="print"))):
                    if node.lineno <= frame.f_lineno <= (node.end_lineno or node.lineno):
                        return True
    return False


class LoopState:
    """The mutable Python objects that the loop starting in ``frame`` names, directly or through helpers.

    Raises SpecError if one of them is an iterator or a random number generator.
    """

    def __init__(self, frame: FrameType, sort: str) -> None:
        self._at, self._sort = line_of(frame), sort
        self._folder = folder_of(frame.f_code.co_filename)
        self._seen: set[tuple[int, int]] = set()
        self._before: list[tuple[str, object, list[object]]] = []
        if _is_trusted(frame):
            return
        variables, attributes, carried = _names(frame.f_code, bytecode.executing(frame)[1])
        if carried and frame.f_code.co_name == "<genexpr>":
            raise self._error(carried[0])
        self._visit(variables, attributes, frame.f_locals, frame.f_globals, {"id": id})

    def _visit(self, names: Iterable[str], attributes: tuple[str, ...], *scopes: Mapping[str, object]) -> None:
        for name in names:
            for scope in scopes:
                if name in scope:
                    self._watch(name, scope[name], attributes, *scopes[:1])
                    break

    def _watch(self, name: str, value: object, attributes: tuple[str, ...], scope: Mapping[str, object]) -> None:
        kind, key = type(value), (id(value), id(attributes))
        if kind.__module__.startswith("model.") or isinstance(value, (type, int, str)) or key in self._seen:
            return
        self._seen.add(key)
        is_source = isinstance(getattr(value, "__self__", value), (Iterator, random.Random))
        if value is id or (is_source and not hasattr(value, "write")):  # sys.stderr is an iterator too
            raise self._error(name)
        if isinstance(value, _CONTAINERS):
            self._before.append((name, value, _contents(value)))
            for inner in _contents(value) if isinstance(value, CellType) else ():
                self._watch(name, inner, attributes, scope)
        elif isinstance(value, FunctionType):
            code = value.__code__
            if folder_of(code.co_filename) == self._folder:
                variables, own, _ = _names(code, None)
                cells = dict(zip(code.co_freevars, value.__closure__ or (), strict=True))
                self._visit(variables, own, cells, value.__globals__)
                if "self" in variables:  # ``scope`` holds the attributes of the method's object
                    self._visit(own, own, scope)
        elif hasattr(value, "__dict__"):
            self._before.append((name, vars(value), _contents(vars(value))))
            self._visit(attributes, attributes, vars(value), vars(kind))

    def check(self) -> None:
        """Raise SpecError if the loop has changed a value, a sequence or a counter. A cache may grow."""
        for name, value, before in self._before:
            now = _contents(value)
            is_counter = isinstance(value, Counter) or (isinstance(value, defaultdict) and value.default_factory is int)
            if len(now) > len(before) and (is_counter or isinstance(value, (list, deque))):
                raise self._error(name)
            if len(now) < len(before) or not (isinstance(value, set) or all(map(operator.is_, before, now))):
                raise self._error(name)

    def _error(self, name: str) -> SpecError:
        once = f"a loop or generator over {self._sort} runs once, for a symbol"
        return SpecError(f"{name} would give every element the same value: {once}; {_HINT}", self._at)


def _contents(value: object) -> list[object]:
    if isinstance(value, CellType):
        with contextlib.suppress(ValueError):  # the name has no value yet
            return [value.cell_contents]
    if isinstance(value, dict):
        return list(value.values())
    return list(value) if isinstance(value, Iterable) else []


@functools.lru_cache(maxsize=4096)
def _names(code: CodeType, loop: int | None) -> tuple[tuple[str, ...], tuple[str, ...], tuple[str, ...]]:
    """Return the outer variables that ``code`` reads, the attributes, and the variables that it reads and then sets.

    With ``loop``, only the body of the loop at that index counts.
    """
    instructions = bytecode.instructions(code)
    if loop is not None:
        instructions = instructions[loop : instructions[loop].target]
    variables: list[str] = []
    attributes: list[str] = []
    stored: list[str] = []
    for each in instructions:
        if each.opname in ("LOAD_LOCAL", "LOAD_GLOBAL") and each.argval not in stored:
            variables.append(each.argval)
        elif each.opname in ("STORE_LOCAL", "STORE_GLOBAL"):
            stored.append(each.argval)
        elif each.opname == "LOAD_ATTR":
            attributes.append(each.argval)
    return tuple(dict.fromkeys(variables)), tuple(dict.fromkeys(attributes)), tuple(n for n in stored if n in variables)
