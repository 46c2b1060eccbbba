"""A variable whose value is an element of a sort, or none.

    holder = m.element("holder", App)               # holder == a, holder.is_none(), holder.next = a
    node = m.element("node", Node, over=Pod)        # node[p] == n, node[p] = n, node[p] = None

It is a boolean for each element, at most one of which is true: so elements stay exchangeable, and no element needs a
number. A trace shows ``node[pod1]: none -> node2``.
"""

from __future__ import annotations

import itertools
from typing import TYPE_CHECKING, Any

from model.language.data.base import (
    CellValues,
    Derived,
    Handle,
    Indices,
    ReadOnly,
    Shown,
    View,
    before,
    elements_of,
    fresh,
    in_action,
    note,
    quantified,
    read,
    sorts_of,
    variable_over,
    write,
)
from model.language.python.errors import SpecError, where
from model.language.python.origins import STAGE, reading_in
from model.language.terms.expressions import Const, Expr, Op, Symbol
from model.language.terms.indexing import ComputedElement, Selection, element_of
from model.language.terms.operators import compare
from model.language.terms.sorts import Sort
from model.language.terms.types import BOOL
from model.language.terms.variables import Initial, OneOf, VariableBase
from model.language.terms.walking import conjunction

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class AtMostOne(Op):
    """The representation invariant of an element variable."""

    __slots__ = ()


class ElementValue[S: Sort](ComputedElement[S], ReadOnly):
    """The element that a variable holds before the step, or none: ``== a``, ``== other``, ``is_none()``."""

    def __init__(self, name: str, variable: VariableBase, over: Indices, selection: Selection | None = None) -> None:
        self._name = name
        self._variable = variable
        self._over = over
        self._sort = variable.sorts[-1]
        self._selection = selection or Selection(over)
        self._stage = STAGE.get()

    def is_(self, element: S) -> Expr:
        """Return whether the variable holds this job or node, as `==` does.

        Args:
            element: The element.

        Example:
            require(holder.is_(j))
        """
        return self._holds(element_of(self._name, self._sort, element))

    def consistent(self) -> Expr:
        """The invariant that it holds at most one element, for use in proofs."""
        (symbol,) = fresh((self._sort,))
        return AtMostOne("<=", BOOL, quantified("count", (symbol,), self._holds(symbol)), Const(1))

    def _holds(self, symbol: Symbol) -> Expr:
        with reading_in(self._stage):
            return self._selection.read(before(self._variable, (*self._over, symbol)))

    def _assign(self, value: object) -> None:
        current, (symbol,) = in_action(f"writing {self._name}"), fresh((self._sort,))
        new = _value_at(self._sort, value, symbol, self._name)
        with self._selection.writing(self._name):
            binders, condition = (*current.loops, symbol), conjunction(tuple(current.conditions))
            write(current, self._variable, (*self._over, symbol), new, binders=binders, condition=condition)


def _value_at(sort: type[Sort], value: object, symbol: Symbol, use: str) -> Expr:
    """Whether ``value`` (an element, another variable's value, or None) is ``symbol``."""
    if value is None:
        return Const(False)
    if isinstance(value, ComputedElement):
        if value._sort is not sort:
            raise SpecError(f"{use} takes an element of {sort.__name__}, but got {value!r}", where())
        return value._holds(symbol)
    return compare("==", symbol, element_of(use, sort, value))


class ElementScalar[S: Sort](ElementValue[S], Handle):
    """A single variable of this kind: written ``holder.next = a`` or ``= None``."""

    def _holds(self, symbol: Symbol) -> Expr:
        return read(self._variable, (*self._over, symbol))

    @property
    def now(self) -> ElementValue[S]:
        """The value before the step, read at this point: for a name that is used after ``holder`` is written."""
        note(self._variable)
        return ElementValue(self._name, self._variable, self._over)

    @property
    def next(self) -> Any:
        """The value after the step, to be assigned."""
        raise SpecError(f"{self._name}.next is only for writing. To read the value, write {self._name}", where())

    @next.setter
    def next(self, value: S | ComputedElement[S] | None) -> None:
        self._assign(value)


class ElementArray[I, S: Sort](Derived):
    """A variable of this kind for each element of one or two sorts: ``node[p]``, ``node[p] = n``."""

    _hint = ". Index it to get one value"

    def __init__(self, machine: Machine, name: str, label: str, variable: VariableBase) -> None:
        super().__init__(machine, name)
        self.label = label
        self.variable = variable

    def _value(self, index: object) -> ElementValue[S]:
        selection = Selection(index)
        over = elements_of(f"{self.label}[...]", self.variable.sorts[:-1], selection.indices)
        return ElementValue(f"{self.label}[{', '.join(map(repr, selection.given))}]", self.variable, over, selection)

    def __getitem__(self, index: I | ComputedElement[I]) -> ElementValue[S]:
        note(self.variable)
        return self._value(index)

    def __setitem__(self, index: I | ComputedElement[I], value: S | ComputedElement[S] | None) -> None:
        self._value(index)._assign(value)


def declare_element(
    machine: Machine, name: str, sort: object, over: object, label: str | None = None, init: int | None = None
) -> Any:
    """Implements `Machine.element`."""
    sorts = sorts_of(machine, name, over, 2)
    of = sorts_of(machine, name, sort, 1)
    if not of:
        raise SpecError(f"{name} needs a sort, which is a subclass of Sort, but got {sort!r}", where())
    initial: Initial = False
    if init is not None:
        size = machine.sorts[of[0]].size
        if type(init) is not int or not -size <= init < size:
            hint = ". To start at any element, let a first action choose it" if isinstance(init, OneOf) else ""
            raise SpecError(
                f"the init of {name} must be a position from {-size} to {size - 1}, not {init!r}{hint}", where()
            )
        initial = [position == init % size for position in range(size)]
        for outer in reversed(sorts):
            initial = [initial] * machine.sorts[outer].size
    variable = variable_over(machine, name, (*sorts, *of), bool, initial, label)
    machine.views.append(View((variable,), lambda values: _show(machine, variable, values), is_element=True))
    if sorts:
        return ElementArray(machine, name, variable.label, variable)
    return ElementScalar(variable.label, variable, ())


def held_elements(machine: Machine, variable: VariableBase, index: tuple[int, ...], values: CellValues) -> list[str]:
    """The names of the elements held at ``index``. Only a mutant can hold more than one."""
    names = machine.sorts[variable.sorts[-1]].names
    return [n for i, n in enumerate(names) if values[variable.name, (*index, i)]]


def _show(machine: Machine, variable: VariableBase, values: CellValues) -> Shown:
    sizes = [range(machine.sorts[s].size) for s in variable.sorts[:-1]]
    shown: dict[str, int | bool | str] = {}
    for index in itertools.product(*sizes):
        names = [machine.sorts[s].names[i] for s, i in zip(variable.sorts, index, strict=False)]
        label = f"{variable.label}[{', '.join(names)}]" if names else variable.label
        shown[label] = "+".join(held_elements(machine, variable, index, values)) or "none"
    return shown
