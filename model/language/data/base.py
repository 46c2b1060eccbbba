"""Shared parts of the data constructs.

A set, channel or timer is a handle on ordinary variables. Its methods build ordinary expressions, guards and updates,
so engines and exports need no knowledge of it.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NoReturn

from gangproof.runtime.owners import owner_of
from model.language.python.errors import Location, SpecError, is_language, where
from model.language.python.origins import Site
from model.language.terms import walking
from model.language.terms.attributes import Symbolic
from model.language.terms.expressions import Const, Expr, Op, Quantified, Read, Symbol, ite
from model.language.terms.indexing import bound_symbol, element_of
from model.language.terms.operators import arithmetic, boolean
from model.language.terms.per_element import refuse_text
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import OPEN, Kind, Recording, Update, recording
from model.language.terms.types import BOOL, Domain
from model.language.terms.variables import Initial, VariableBase

if TYPE_CHECKING:
    from model.language.data.store import Store
    from model.language.machine.machine import Machine

type Indices = tuple[Symbol, ...]
type Shown = Mapping[str, "int | bool | str"]
type CellValues = Mapping[tuple[str, tuple[int, ...]], int]
"""Raw value of each cell, by its variable's name and its position."""

TRUE = Const(True)


@dataclass(frozen=True, slots=True, eq=False)
class Holder:
    """A set or ``channel``, or one per element of ``over``. ``size`` gives its number of items."""

    name: str
    over: tuple[type[Sort], ...]
    channel: bool
    size: Callable[[Indices], Expr]


@dataclass(frozen=True, slots=True, eq=False)
class View:
    """Shows the cells of ``variables`` as compound values, with the names and values that ``show`` returns.

    ``words`` overrides the labels of variables. ``holder`` is the set or channel that they represent. With
    ``is_element``, the one variable holds an element of its last sort, and with ``is_queue`` a queue of them.
    """

    variables: tuple[VariableBase, ...]
    show: Callable[[CellValues], Shown]
    words: Mapping[str, str] = field(default_factory=dict)
    holder: Holder | None = None
    is_element: bool = False
    is_queue: bool = False
    store: Store | None = None
    """The channels that the variables represent."""
    is_timer: bool = False


class ReadOnly(Symbolic):
    """An object whose attributes a body cannot set, because that would not change the state."""

    __slots__ = ()

    if not TYPE_CHECKING:

        def __setattr__(self, name, value):
            is_write = name == "next" and hasattr(type(self), name)
            if OPEN.recording is not None and not is_write and not is_language(sys._getframe(1).f_code):
                raise SpecError(
                    f"{self!r}.{name} cannot be set, and would not change the state. To store a value, declare a "
                    "variable with m.variable or m.scalar",
                    where(),
                )
            super().__setattr__(name, value)


class Handle(ReadOnly):
    """A data construct. Assigning to its Python name in an action is an error."""

    __slots__ = ()


class Derived(Handle):
    """A handle with a display ``name``. Python's operators are errors on it."""

    name: str
    at: Location
    _hint = ""

    def __init__(self, machine: Machine, name: str) -> None:
        self.machine = machine
        self.name = name
        self.at = where()

    def __repr__(self) -> str:
        refuse_text(self.name)
        return self.name

    if not TYPE_CHECKING:  # to a type checker such a use stays the mistake that it is

        def _misused(self, how: str) -> NoReturn:
            raise SpecError(f"{self.name} {how}{self._hint}", where())

        def __bool__(self):
            if OPEN.recording is not None:
                self._misused("is neither true nor false")
            return True

        def __eq__(self, other):
            return NotImplemented if OPEN.recording is None else self._misused("cannot be compared")

        def __ne__(self, other):
            return NotImplemented if OPEN.recording is None else self._misused("cannot be compared")

        def __hash__(self):
            if OPEN.recording is not None and owner_of(sys._getframe(1)).is_users:
                self._misused("cannot be looked up in a set or a dict")
            return object.__hash__(self)

        def __iter__(self):
            self._misused("has no elements to search with 'in'")

        def __len__(self):
            self._misused("has no length")

        def __contains__(self, _):
            self._misused("has no elements to search with 'in'")

        def __getitem__(self, _):
            self._misused("is not indexed")

        def __setitem__(self, _, value):
            self._misused("is not assigned")

        def __setattr__(self, name, value):
            if OPEN.recording is not None:
                raise SpecError(f"{self.name}.{name} cannot be set{self._hint}", where())
            super().__setattr__(name, value)


def sorts_of(machine: Machine, name: str, index: object, most: int) -> tuple[type[Sort], ...]:
    """``index`` (None, a sort or a tuple of sorts) as at most ``most`` sorts that ``machine`` declares."""
    sorts: tuple[object, ...] = () if index is None else index if isinstance(index, tuple) else (index,)
    checked: list[type[Sort]] = []
    for sort in sorts:
        if not (isinstance(sort, type) and is_sort(sort) and issubclass(sort, Sort)):
            raise SpecError(f"the index of {name} must be a sort, which is a subclass of Sort, not {sort!r}", where())
        if sort not in machine.sorts:
            raise SpecError(
                f"{name} uses {sort.__name__}, which has no size yet. Declare the sort first, as in "
                f"m.sort({sort.__name__}, 2)",
                where(),
            )
        checked.append(sort)
    if len(checked) > most:
        raise SpecError(f"{name} can have at most {most} sorts, but it has {len(checked)}", where())
    return tuple(checked)


def variable_over(
    machine: Machine, name: str, sorts: tuple[type[Sort], ...], domain: Domain, init: Initial, label: str | None = None
) -> VariableBase:
    """A new variable over ``sorts``, or a single cell, shown as ``label``."""
    declare: Any = machine.variable
    made: VariableBase = declare(name, sorts, domain, init) if sorts else machine.scalar(name, domain, init)
    made.label = label or name
    return made


def elements_of(name: str, sorts: tuple[type[Sort], ...], given: Sequence[object]) -> Indices:
    """``given`` as one element of each of ``sorts``, or SpecError that names ``name``."""
    if len(given) != len(sorts):
        wanted = ", ".join(s.__name__ for s in sorts) or "nothing"
        raise SpecError(f"{name} takes {wanted} as its elements, but got {len(given)} values", where())
    return tuple(element_of(name, sort, each) for sort, each in zip(sorts, given, strict=True))


def fresh(sorts: tuple[type[Sort], ...]) -> Indices:
    """A new symbol for each sort, to be bound."""
    return tuple(map(bound_symbol, sorts))


def read(variable: VariableBase, indices: Indices) -> Expr:
    """A cell's value before the step. Reading after a write is an error."""
    return variable._read(indices)


def note(variable: VariableBase) -> None:
    """Record a read of ``variable``, which is an error after a write."""
    if OPEN.recording is not None and OPEN.recording.kind is Kind.ACTION:
        marker = Read(variable, ())
        OPEN.recording.note_read(marker, variable)
        if marker.origin is not None:
            marker.origin.built.pop()  # it is not a value of the spec's


def before(variable: VariableBase, indices: Indices) -> Expr:
    """A cell's value before the step, without the check for reads after writes. For the constructs' own updates."""
    return Read(variable, indices)


def write(
    current: Recording,
    variable: VariableBase,
    indices: Indices,
    value: Expr,
    *,
    adds: bool = False,
    binders: Indices = (),
    condition: Expr = TRUE,
    origin: Site | None = None,
) -> None:
    """Record an update, ignoring the enclosing loops and when blocks."""
    current.updates.append(Update(variable, indices, adds, value, binders, condition, where(), origin))


def in_action(use: str) -> Recording:
    """The open action. Raises a SpecError that names ``use`` if there is none."""
    return recording(use, Kind.ACTION)


def at_top(use: str) -> Recording:
    """The open action, which must be outside any loop, when block or generator."""
    current = in_action(use)
    if current.loops or current.conditions or OPEN.quantifiers:
        raise SpecError(
            f"{use} cannot stand inside a for statement, a when block or a generator. Move it before the block", where()
        )
    return current


def both(parts: Sequence[Expr]) -> Expr:
    """The conjunction of ``parts``, without literal True."""
    kept = [p for p in parts if not is_true(p)]
    return walking.conjunction(tuple(kept)) if kept else TRUE


def either(parts: Sequence[Expr]) -> Expr:
    """Any of ``parts``."""
    if any(is_true(p) for p in parts):
        return TRUE
    return walking.disjunction(parts)


def total(parts: Sequence[Expr]) -> Expr:
    """The sum of ``parts``."""
    if len(parts) > 1:
        half = len(parts) // 2
        return arithmetic("+", total(parts[:half]), total(parts[half:]))
    return parts[0] if parts else Const(0)


def negation(condition: Expr) -> Expr:
    """Not ``condition``."""
    return Op("~", BOOL, boolean(condition, "not"))


def is_true(condition: Expr) -> bool:
    """Whether ``condition`` is the literal True."""
    return isinstance(condition, Const) and condition.raw == 1


def quantified(kind: str, symbols: Indices, body: Expr) -> Expr:
    """``body`` quantified over ``symbols``; itself if there are none (a count: 0 or 1)."""
    if symbols:
        return Quantified(kind, symbols, body)
    return number(body) if kind == "count" else body


def number(condition: Expr) -> Expr:
    """1 where ``condition`` holds, else 0."""
    return Const(1) if is_true(condition) else ite(condition, 1, 0)
