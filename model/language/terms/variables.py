"""State variables and constant tables."""

from __future__ import annotations

import enum
import operator
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NoReturn

from gangproof.runtime.owners import owner_of
from model.language.python.errors import Location, SpecError, where
from model.language.terms.attributes import Symbolic
from model.language.terms.expressions import Const, Expr, Ite, Lookup, Op, Operand, Read, Symbol, lift
from model.language.terms.indexing import ComputedElement, Selection
from model.language.terms.open_values import OpenRange, is_open
from model.language.terms.operators import integer
from model.language.terms.per_element import refuse_text
from model.language.terms.sized import revealed_domain
from model.language.terms.sizes import Opaque, Term
from model.language.terms.sorts import Sort, how_to_name
from model.language.terms.tracing import OPEN, Kind, recording
from model.language.terms.types import (
    BOOL,
    INT,
    LARGEST,
    Domain,
    EnumType,
    SortType,
    Type,
    check_value_domain,
    domain_type,
)

type Value = int | bool | enum.Enum


@dataclass(frozen=True)
class OneOf:
    """An initial value that may be any of ``values``: every choice is an initial state."""

    values: tuple[Value, ...]

    def __repr__(self) -> str:
        return f"one_of({', '.join(map(repr, self.values))})"


def one_of(*values: Value) -> OneOf:
    """Let a variable start with any of several values.

    To check a design from several starting points, give a variable the initial value `one_of(...)`. For example, if
    each of two nodes starts with `healthy` set to `one_of(True, False)`, gangproof checks all four combinations of
    healthy and unhealthy nodes.

    Args:
        values: The possible initial values.

    Example:
        healthy = m.variable("healthy", Node, bool, init=one_of(True, False))
    """
    if not values:
        raise SpecError("one_of() takes at least one value", where())
    return OneOf(values)


type Initial = Value | OneOf | list[Any] | tuple[Any, ...]


class Addition(Expr):
    """The value that ``x[i] += e`` passes to ``__setitem__``."""

    __slots__ = ("amount", "read", "selection")

    def __init__(self, read: Read, amount: Expr, selection: Selection | None = None) -> None:
        super().__init__(read.type)
        self.read = read
        self.amount = amount
        self.selection = selection
        if OPEN.recording is not None:
            OPEN.recording.unwritten[id(self)] = self, self._misuse()
        for site in (self.origin, read.origin):
            if site is not None:
                site.has_effect = True  # unless it is written, the body ends with an error

    def _misuse(self) -> SpecError:
        return SpecError(
            f"+= and -= add to a variable. For a Python name that holds {self.read!r}, write name = name + ...", where()
        )

    def operand(self) -> Expr:
        raise self._misuse()

    def __repr__(self) -> str:
        return f"{self.read!r} += {self.amount!r}"


class _SelectedCell(Expr):
    """``x[holder]``. It remembers the cell for ``+=``; as an operand it is an ordinary expression."""

    __slots__ = ("_read", "_selection", "_value")

    def __init__(self, selection: Selection, read: Read) -> None:
        self._selection, self._read, self._value = selection, read, selection.read(read)
        super().__init__(read.type)

    def operand(self) -> Expr:
        return self._value

    def __iadd__(self, amount: Operand) -> Any:
        return Addition(self._read, integer(amount, "+="), self._selection)

    def __isub__(self, amount: Operand) -> Any:
        return Addition(self._read, -integer(amount, "-="), self._selection)

    def __repr__(self) -> str:
        return f"{self._read.variable.name}[{', '.join(map(repr, self._selection.given))}]"


class _NoValue(Symbolic):
    """Base of indexed objects. Using one without an index is an error while a body is open."""

    name: str
    _hint = ". Give it its index"

    if not TYPE_CHECKING:  # to a type checker such a use stays the mistake that it is

        def _misused(self, how: str) -> NoReturn:
            raise SpecError(
                f"{self.name} is {how} without its index. It has a value for each element, so write {self.name}[...]",
                where(),
            )

        def __eq__(self, other):
            return NotImplemented if OPEN.recording is None else self._misused("compared")

        def __ne__(self, other):
            return NotImplemented if OPEN.recording is None else self._misused("compared")

        def _as_number(self, *_):
            self._misused("used as a number")

        __add__ = __sub__ = __mul__ = __floordiv__ = __mod__ = __neg__ = _as_number
        __radd__ = __rsub__ = __rmul__ = __rfloordiv__ = __rmod__ = _as_number
        __lt__ = __le__ = __gt__ = __ge__ = __index__ = _as_number

        def __hash__(self):
            return object.__hash__(self) if OPEN.recording is None else self._misused("looked up")

        def __bool__(self):
            return True if OPEN.recording is None else self._misused("used as a truth value")

        def __iter__(self):
            raise SpecError(
                f"a loop cannot go through {self.name}. Loop over the elements that index it, as in "
                f"sum({self.name}[j] for j in Job)",
                where(),
            )


def _frozen(initial: Any) -> Any:
    """An immutable copy of ``initial``, so that later changes to a list do not affect the machine."""
    return tuple(map(_frozen, initial)) if isinstance(initial, (list, tuple)) and not is_open(initial) else initial


class _Next(Read):
    """``x.next`` where it is not assigned: only ``+=`` and ``-=`` may take it."""

    __slots__ = ()

    def operand(self) -> NoReturn:
        name = self.variable.name
        raise SpecError(
            f"{name}.next is only for writing. To read the value, write {name}. In a step property, after({name}) is "
            "the value after the step",
            where(),
        )


class VariableBase(Symbolic):
    """A named array of cells over 0 to 3 sorts, each in ``domain`` and with a value in ``initial``.

    ``label`` is its display name, such as ``pod.phase`` for a field of a record.
    """

    may_be_undefined = False
    """Whether it is a local variable that may be given an undefined value, because its readers check that."""
    _sized_range: Opaque | None = None
    ends: tuple[Any, Any] = (None, None)
    """The first and the last value of an open range, as far as they are known."""

    def __init__(self, name: str, sorts: tuple[type[Sort], ...], domain: Domain, initial: Initial) -> None:
        self.name = name
        self.label = name
        self.is_generated = False
        self.is_local = False
        self.sorts = sorts
        self._set_domain(domain)
        self.initial = _frozen(initial)
        self.at: Location = where()

    def _set_domain(self, domain: object) -> None:
        self.domain = check_value_domain(revealed_domain(domain), self.name)
        if self.is_open or isinstance(domain, Opaque):
            self._sized_range = domain if isinstance(domain, Opaque) else None
            self.ends = domain._ends if isinstance(domain, OpenRange) else (None, None)

    @property
    def is_open(self) -> bool:
        """Whether `by_size` computes its range from a size that is being recorded."""
        return self._sized_range is not None

    @property
    def domain(self) -> Domain:
        """The values of a cell. A spec that reads an open range could depend on it, so that is a use of its size."""
        if self._sized_range is not None and not owner_of(sys._getframe(1)).is_shipped:
            self._sized_range._used("is read from the machine")
        domain: Domain = vars(self)["domain"]
        return domain

    @domain.setter
    def domain(self, domain: Domain) -> None:
        vars(self)["domain"] = domain

    def __repr__(self) -> str:
        refuse_text(self.name)
        return self.name

    if not TYPE_CHECKING:  # a type checker would then let any attribute be set

        def __setattr__(self, name: str, value: object) -> None:
            if OPEN.recording is not None and not (name == "next" and not self.sorts):
                how = f"{self.name}[...] = ..." if self.sorts else f"{self.name}.next = ..."
                raise SpecError(f"{self.name}.{name} cannot be set. To change the variable, write {how}", where())
            super().__setattr__(name, value)

    def _indices(self, index: object) -> tuple[Expr, ...]:
        return check_indices(self.name, self.sorts, index)

    def _read(self, indices: tuple[Expr, ...], kind: type[Read] = Read) -> Read:
        read = kind(self, indices)
        if OPEN.recording is not None and OPEN.recording.kind is Kind.ACTION:
            OPEN.recording.note_read(read, self)
        return read

    def _write(self, indices: tuple[Expr, ...], value: object) -> None:
        current = recording(f"writing {self.name}", Kind.ACTION)
        if self.is_local and not any(each.variable is self for each in current.updates):
            raise SpecError(f"{self.name} is local to the action that declares it at line {self.at.line}", where())
        if isinstance(value, Addition):
            current.take_back_read(value.read, self)
            current.unwritten.pop(id(value), None)
            same = value.read.variable is self and all(x is y for x, y in zip(value.read.indices, indices, strict=True))
            if not same:
                raise SpecError(f"+= must add to the value of {self.name} that it writes", where())
            if domain_type(self.domain) != INT:
                raise SpecError(f"+= needs an integer variable, and {self.name} is not one", where())
            current.write(self, indices, True, value.amount)
            return
        expr = lift(value)
        if expr.type != domain_type(self.domain):
            raise SpecError(
                f"{self.name} holds {domain_type(self.domain)}, but this line assigns {expr!r}, which is {expr.type}",
                where(),
            )
        current.write(self, indices, False, expr)


class Variable[I](_NoValue, VariableBase):
    """A variable over one to three sorts: ``x[a]``, ``x[a, n]``; in an action also ``x[a] = e``, ``x[a] += e``."""

    # A type checker does not learn from `require(job is not None)`. `NAME_is_well_defined` checks such an index.
    def __getitem__(self, index: I | ComputedElement[I] | None) -> Expr:
        if isinstance(index, Symbol):
            return self._read(self._indices(index))
        selection = Selection(index)
        read = self._read(self._indices(selection.indices))
        return _SelectedCell(selection, read) if selection.computed else read

    def __setitem__(self, index: I | ComputedElement[I] | None, value: Operand) -> None:
        selection = Selection(index)
        if (
            isinstance(value, Addition)
            and value.selection
            and all(map(operator.is_, value.selection.given, selection.given, strict=False))
        ):
            selection = value.selection  # += writes through the symbols that it read through
        with selection.writing(self.name):
            self._write(self._indices(selection.indices), value)


class Scalar(VariableBase, Expr):
    """A variable that is one cell: read by its name, written in an action with ``x.next = e`` or ``x.next += e``.

    A Python name for it (``old = x``) is the variable, read where ``old`` is used; ``old = let(x)`` reads it here.
    """

    __slots__ = ()

    def __init__(self, name: str, domain: Domain, initial: Initial) -> None:
        VariableBase.__init__(self, name, (), domain, initial)
        self.type = domain_type(self.domain)
        self.origin = self.stage = self.stands_for = None

    def operand(self) -> Expr:
        return self._read(())

    def __iadd__(self, _: Operand) -> NoReturn:
        raise SpecError(f"{self.name} is a variable. Write {self.name}.next += ...", where())

    def __isub__(self, _: Operand) -> NoReturn:
        raise SpecError(f"{self.name} is a variable. Write {self.name}.next -= ...", where())

    @property
    def now(self) -> Expr:
        """The value before the step, read at this point: for a name that is used after ``x`` is written."""
        return self._read(())

    @property
    def next(self) -> Expr:
        """The value after the step, to be assigned."""
        return self._read((), _Next)

    @next.setter
    def next(self, value: Operand) -> None:
        self._write((), value)


def local_variable(
    name: str, sorts: tuple[type[Sort], ...], kind: Type, label: str = "", *, may_be_undefined: bool = False
) -> VariableBase:
    """Return a variable that is not part of the state. Its cells start each step with the raw value 0."""
    domain: Domain = kind.cls if isinstance(kind, EnumType) else bool if kind == BOOL else range(-LARGEST, LARGEST)
    body, OPEN.recording = OPEN.recording, None  # which may not set attributes
    try:
        variable = Variable[Any](name, sorts, domain, 0) if sorts else Scalar(name, domain, 0)
        variable.is_local = True
        variable.may_be_undefined = may_be_undefined
        variable.label = label or name
    finally:
        OPEN.recording = body
    return variable


class Table[I](_NoValue):
    """A constant integer per element, per pair or per triple of elements."""

    is_open = False
    """Whether `by_size` computes its values from a size that is being recorded."""

    def __init__(self, name: str, sorts: tuple[type[Sort], ...], values: Mapping[tuple[int, ...], int]) -> None:
        self.name = name
        self.sorts = sorts
        self.values = values

    def __repr__(self) -> str:
        refuse_text(self.name)
        return self.name

    def __getitem__(self, index: I | ComputedElement[I] | None) -> Expr:
        selection = Selection(index)
        return selection.read(self._entry(check_indices(self.name, self.sorts, selection.indices)))

    def _entry(self, indices: tuple[Expr, ...]) -> Expr:
        return Lookup(self, indices)

    if not TYPE_CHECKING:

        def __setitem__(self, index, value):
            raise SpecError(
                f"{self.name} is a constant, so it cannot be written. To change it, declare it with m.variable", where()
            )


class BooleanTable[I](Table[I]):
    """A table of booleans. Engines see 0 and 1."""

    def _entry(self, indices: tuple[Expr, ...]) -> Expr:
        return Lookup(self, indices) == 1


class Parameter(Table[Any]):
    """The open parameter ``label``: one number, or one for each element. No machine declares it."""

    is_open = True

    def __init__(self, label: str, sorts: tuple[type[Sort], ...], values: Mapping[tuple[int, ...], Any]) -> None:
        super().__init__(f"parameter {label}", sorts, values)  # a variable or a constant may be named ``label``
        self.label = label


def expression_of(term: Term, parameter: Callable[[str], Expr]) -> Expr:
    """``term`` as an expression. ``parameter`` returns that of a parameter's name."""
    if isinstance(term, tuple):
        sign, left, right = term
        first, second = expression_of(left, parameter), expression_of(right, parameter)
        if sign in ("max", "min"):
            return Ite(Op(">" if sign == "max" else "<", BOOL, first, second), first, second)
        return Op(sign, INT if sign in ("+", "-", "*", "//", "%") else BOOL, first, second)
    return parameter(term) if isinstance(term, str) else Const(term)


def check_indices(name: str, sorts: tuple[type[Sort], ...], index: object) -> tuple[Expr, ...]:
    """``index`` as one symbol per sort, or SpecError: too many, too few, of another sort."""
    given = index if isinstance(index, tuple) else (index,)
    if len(given) == len(sorts) and all(map(operator.is_, map(type, given), sorts, strict=True)):
        return given
    wanted = ", ".join(s.__name__ for s in sorts)
    if len(given) != len(sorts):
        raise SpecError(f"{name} is indexed by [{wanted}], but got {len(given)} indices", where())
    for each, sort in zip(given, sorts, strict=True):
        if not isinstance(each, Symbol) or each.type != SortType(sort):
            found = f"{each!r}, which is {each.type}" if isinstance(each, Expr) else repr(each)
            if isinstance(each, Expr) and each.type == SortType(sort):
                found = f"the expression {each!r}. Use a parameter, a choice or a loop variable"
            hint = f". {how_to_name(sort, each)}" if type(each) in (int, str) else ""
            raise SpecError(
                f"{name} is indexed by [{wanted}], so it needs an element of {sort.__name__}, but got {found}{hint}",
                where(),
            )
    return given
