"""Rejects Python values that seem to differ from element to element, or from step to step.

A loop or generator over a sort runs once, for a symbol. So ``str(a)``, ``next(weights)`` and ``weights.pop()`` give one
value for all elements, and the spec would silently mean something else. An action runs once too, so a Python counter
that it increments is not part of the state.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import itertools
import operator
import random
import sys
from abc import ABC, abstractmethod
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping
from types import CellType, CodeType, FrameType, FunctionType

from model.language import bytecode
from model.language.errors import Location, SpecError, folder_of, line_of, nodes_at
from model.language.origins import ORIGINS

_HINT = "for a value per element use m.constant(name, Sort, [...])"
_GONE = object()
_TRUSTED = ("model", "logging", "pdb", "bdb")
_CONTAINERS = (list, deque, set, dict, CellType)


def refuse_text(what: str) -> None:
    """Raise SpecError if a body asks for the name or text of a symbolic value, other than to print it."""
    if ORIGINS.get() is None:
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
    for node in nodes_at(Location(frame.f_code.co_filename, frame.f_lineno)):
        match node:
            case ast.Raise() | ast.Expr(value=ast.Call(func=ast.Name(id="print"))):
                return True
    return False


class _PythonState(ABC):
    """A snapshot of the mutable Python objects that some code names, directly or through helpers."""

    def __init__(self, at: Location) -> None:
        self._at, self._folder = at, folder_of(at.file)
        self._seen: set[tuple[int, int]] = set()
        self._before: list[tuple[str, object, list[object]]] = []

    @abstractmethod
    def _error(self, name: str) -> SpecError:
        """The error for a change of ``name``."""

    @abstractmethod
    def _found_source(self, name: str) -> None:
        """Handle an iterator or a random number generator, whose changes cannot be seen."""

    def _is_harmless(self, before: list[object], now: list[object]) -> bool:
        return False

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
            self._found_source(name)
        elif isinstance(value, _CONTAINERS):
            self._before.append((name, value, _contents(value)))
            for inner in _contents(value) if isinstance(value, CellType) else ():
                self._watch(name, inner, attributes, scope)
        elif isinstance(value, FunctionType):
            code = value.__code__
            if folder_of(code.co_filename) == self._folder:
                variables, own, _ = _names(code, None)
                cells = dict(zip(code.co_freevars, value.__closure__ or (), strict=True))
                self._visit((*variables, *cells), own, cells, value.__globals__)
                for stored in _stored_globals(code):
                    self._watch(stored, value.__globals__, own, scope)
                if "self" in variables:  # ``scope`` holds the attributes of the method's object
                    self._visit(own, own, scope)
        elif hasattr(value, "__dict__"):
            self._before.append((name, vars(value), _contents(vars(value))))
            self._visit(attributes, attributes, vars(value), vars(kind))

    def check(self) -> None:
        """Raise SpecError if the code has changed a value, a sequence or a counter. A cache may grow."""
        for name, value, before in self._before:
            now = _contents(value)
            if self._is_harmless(before, now):
                continue
            is_counter = isinstance(value, Counter) or (isinstance(value, defaultdict) and value.default_factory is int)
            if len(now) > len(before) and (is_counter or isinstance(value, (list, deque))):
                raise self._error(name)
            if len(now) < len(before) or not (isinstance(value, set) or all(map(operator.is_, before, now))):
                raise self._error(name)


class LoopState(_PythonState):
    """The state of the loop that starts in ``frame``. Raises SpecError if it has an iterator or a random generator."""

    def __init__(self, frame: FrameType, sort: str) -> None:
        super().__init__(line_of(frame))
        self._sort = sort
        if _is_trusted(frame):
            return
        variables, attributes, carried = _names(frame.f_code, bytecode.executing(frame)[1])
        if carried and frame.f_code.co_name == "<genexpr>":
            raise self._error(carried[0])
        self._visit(variables, attributes, frame.f_locals, frame.f_globals, {"id": id})

    def _found_source(self, name: str) -> None:
        raise self._error(name)

    def _error(self, name: str) -> SpecError:
        once = f"a loop or generator over {self._sort} runs once, for a symbol"
        return SpecError(f"{name} would give every element the same value: {once}; {_HINT}", self._at)


class ActionState(_PythonState):
    """The state outside the action ``body``, which it must not use as a variable."""

    def __init__(self, body: FunctionType, at: Location) -> None:
        super().__init__(at)
        self._action = body.__name__
        self._watch(body.__name__, body, (), {})

    def handed_out(self) -> Iterator[tuple[str, object]]:
        """Yield the values that the action has stored outside itself, each with the name of its place."""
        for name, value, before in self._before:
            pairs = itertools.zip_longest(before, _contents(value))
            yield from ((name, new) for old, new in pairs if old is not new)

    def _found_source(self, name: str) -> None:
        """One value for the whole action is a constant."""

    def _is_harmless(self, before: list[object], now: list[object]) -> bool:
        """An action may initialise a value, sort a list, append text, or hand out an expression such as its guard."""
        if sorted(map(id, before)) == sorted(map(id, now)):
            return True
        pairs = itertools.zip_longest(before, now, fillvalue=_GONE)
        return all(old is new or _is_no_state(new, old) for old, new in pairs)

    def _error(self, name: str) -> SpecError:
        return SpecError(
            f"action {self._action} changes {name}, a Python value that is not part of the state: the body runs once, "
            "while the spec is read; declare it with m.scalar, m.variable or m.set",
            self._at,
        )


def _is_no_state(new: object, old: object) -> bool:
    from model.language.expressions import Expr, Symbol

    if isinstance(new, Expr):
        return not isinstance(new, Symbol)
    if type(new) is tuple and old is _GONE:
        return all(_is_no_state(each, old) for each in new)
    return old is None or (old is _GONE and type(new) is str)


def _contents(value: object) -> list[object]:
    if isinstance(value, CellType):
        with contextlib.suppress(ValueError):  # the name has no value yet
            return [value.cell_contents]
    if isinstance(value, dict):
        return list(value.values())
    return list(value) if isinstance(value, Iterable) else []


@bytecode.per_code
def _stored_globals(code: CodeType) -> list[str]:
    return [each.argval for each in bytecode.instructions(code) if each.opname == "STORE_GLOBAL"]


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
