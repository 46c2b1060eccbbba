"""Indices that are computed from the state, such as ``x[holder]`` and ``x[successor(n)]``.

Engines index cells only by symbols. A read becomes a quantifier that selects the element, and a write becomes a
conditional write for every element.
"""

import contextlib
from collections.abc import Iterator

from model.language.python.errors import SpecError, where
from model.language.python.origins import STAGE, current_site, note_built, reading_in
from model.language.terms.definitions import Definition, define
from model.language.terms.expressions import Const, Expr, Quantified, Symbol, ite
from model.language.terms.partial import Partial
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import Sort, how_to_name
from model.language.terms.tracing import Kind, recording
from model.language.terms.types import BOOL, EnumType, SortType
from model.language.terms.walking import conjunction, substitute


def bound_symbol[S: Sort](sort: type[S]) -> S:
    """Return a new symbol of ``sort`` for a generated quantifier."""
    return sort(sort.__name__.lower())


class ComputedElement[S](NoPythonValue):
    """An element of a sort, or none, given by a condition that at most one element satisfies."""

    _name: str
    _sort: type[Sort]
    _hint = ". Compare it with an element first, as in after(holder == a)"
    _may_be_none = True
    _compares_with_symbols = True

    def _holds(self, symbol: Symbol) -> Expr:
        """Return whether the element is ``symbol``. An abstract base class would slow down each `isinstance`."""
        raise NotImplementedError

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name

    def is_none(self) -> Expr:
        """Return whether the value is None, as ``is None`` does.

        Example:
            require(holder.is_none())
        """
        symbol = bound_symbol(self._sort)
        return Quantified("all", (symbol,), ~self._holds(symbol))

    def __eq__(self, other: object) -> Expr:  # type: ignore[override]
        if other is None:
            return self.is_none()
        if isinstance(other, ComputedElement) and other._sort is self._sort:
            symbol = bound_symbol(self._sort)
            return Quantified("all", (symbol,), self._holds(symbol) == other._holds(symbol))
        return self._holds(element_of(f"{self._name} ==", self._sort, other))

    def __ne__(self, other: object) -> Expr:  # type: ignore[override]
        return ~(self == other)

    __hash__ = NoPythonValue.__hash__


class DefinedElement[S](ComputedElement[S]):
    """The element for which ``definition`` holds, as its first parameter."""

    def __init__(self, name: str, definition: Definition, may_be_none: bool) -> None:
        symbol = definition.parameters[0]
        assert isinstance(symbol, Sort)
        self._name, self._sort, self._may_be_none = name, type(symbol), may_be_none
        self._definition, self._operands = definition, (definition.body,)
        self._is_none = define(f"no_{definition.name}", super().is_none())
        note_built(self)

    def _holds(self, symbol: Symbol) -> Expr:
        return self._definition(symbol)

    def is_none(self) -> Expr:
        """Whether it is none."""
        return self._is_none()


def element_of(name: str, sort: type[Sort], given: object) -> Symbol:
    """Return ``given`` as a symbol of ``sort``, or raise a SpecError that names ``name``."""
    if isinstance(given, Symbol) and given.type == SortType(sort):
        return given
    found = f"{given!r}, which is {given.type}" if isinstance(given, Expr) else repr(given)
    if isinstance(given, ComputedElement) and given._sort is sort:
        found += f". Name it first, with e = choose({sort.__name__}) and require({given!r} == e)"
    if type(given) in (int, str):
        found += f". {how_to_name(sort, given)}"
    raise SpecError(f"{name} takes an element of {sort.__name__}, but got {found}", where())


class Selection:
    """An index in which each computed element is replaced by a new symbol. The caller checks ``indices``."""

    def __init__(self, index: object) -> None:
        self.given: tuple[object, ...] = index if isinstance(index, tuple) else (index,)
        self.computed: list[tuple[Symbol, ComputedElement[object]]] = []
        indices = list(self.given)
        for position, each in enumerate(self.given):
            if not isinstance(each, Symbol) and isinstance(each, ComputedElement):  # the second test is slow
                indices[position] = symbol = bound_symbol(each._sort)
                self.computed.append((symbol, each))
        self.indices, self._stage = tuple(indices), STAGE.get()
        if self.computed and (site := current_site()) is not None:
            site.mark_as_construct()

    def _selected(self) -> Expr:
        with reading_in(self._stage):
            return conjunction(tuple(element._holds(symbol) for symbol, element in self.computed))

    def _if_defined(self, value: Expr, default: Const) -> Expr:
        with reading_in(self._stage):
            defined = tuple(~element.is_none() for _, element in self.computed if element._may_be_none)
        return Partial(conjunction(defined), value, default) if defined else value

    def read(self, value: Expr) -> Expr:
        """Return ``value``, an expression over ``indices``, at the selected elements."""
        if not self.computed:
            return value
        # A handle can be read inside its own write, so every read binds new symbols.
        with reading_in(self._stage):
            again = Selection(self.given)
        symbols, selected = tuple(symbol for symbol, _ in again.computed), again._selected()
        value = substitute(value, {old.uid: new for (old, _), new in zip(self.computed, symbols, strict=True)})
        if value.type == BOOL:
            return self._if_defined(Quantified("any", symbols, selected & value), Const(False))
        if not isinstance(value.type, EnumType):
            return self._if_defined(Quantified("sum", symbols, ite(selected, value, 0)), Const(0))
        first, *others = value.type.members
        found: Expr = Const(first)
        for member in others:
            found = ite(Quantified("any", symbols, selected & (value == member)), member, found)
        return self._if_defined(found, Const(first))

    @contextlib.contextmanager
    def writing(self, name: str) -> Iterator[None]:
        """Restrict the writes to ``name`` inside the block to the selected elements."""
        if not self.computed:
            yield
            return
        current = recording(f"writing {name}", Kind.ACTION)
        current.conditions.append(self._if_defined(self._selected(), Const(False)))
        current.loops.extend(symbol for symbol, _ in self.computed)
        try:
            yield
        finally:
            current.conditions.pop()
            del current.loops[-len(self.computed) :]
