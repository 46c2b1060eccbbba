"""Sets of the elements of a sort: a boolean for each element.

    waiting = m.set("waiting", App)                 # waiting.add(a), waiting.contains(a), waiting.size()
    members = m.set("members", App, over=Queue)     # members[q].add(a)
    pairs = m.set("pairs", (App, Node))             # pairs.add((a, n))

A trace shows ``waiting = {app1, app3}``.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NoReturn

from model.language.data.base import (
    CellValues,
    Derived,
    Handle,
    Holder,
    Indices,
    Shown,
    View,
    before,
    elements_of,
    fresh,
    in_action,
    negation,
    note,
    quantified,
    read,
    sorts_of,
    variable_over,
    write,
)
from model.language.data.shown import SetText
from model.language.python.errors import SpecError, where
from model.language.python.origins import STAGE, note_built, reading_in
from model.language.terms.expressions import Const, Expr, Op
from model.language.terms.indexing import ComputedElement, Selection
from model.language.terms.operators import logic
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import Sort
from model.language.terms.types import BOOL
from model.language.terms.variables import VariableBase
from model.language.terms.walking import conjunction

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class SetValue[T](NoPythonValue):
    """A set in the state before the step: one of the spec's, or what ``| & -`` make of two."""

    _hint = ". Ask contains(), size() or is_empty() first, as in after(waiting.contains(a))"

    def __init__(self, name: str, sorts: tuple[type[Sort], ...], holds: Callable[[Indices], Expr]) -> None:
        self._name = name
        self._sorts = sorts
        self._stage, self._is_member = STAGE.get(), holds

    def _holds(self, indices: Indices) -> Expr:
        with reading_in(self._stage):
            return self._is_member(indices)

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name

    def contains(self, element: T | ComputedElement[T]) -> Expr:
        """Return whether something is in the set, as `in` does.

        Args:
            element: The element.

        Example:
            require(waiting.contains(j))
        """
        selection = Selection(element)
        return selection.read(self._holds(elements_of(f"{self._name}.contains()", self._sorts, selection.indices)))

    def size(self) -> Expr:
        """Return the number of members, as `len` does.

        Example:
            require(waiting.size() < 2)
        """
        symbols = fresh(self._sorts)
        return quantified("count", symbols, self._holds(symbols))

    def is_empty(self) -> Expr:
        """Return whether the set has no members.

        Example:
            require(waiting.is_empty())
        """
        symbols = fresh(self._sorts)
        return quantified("all", symbols, negation(self._holds(symbols)))

    def _other(self, other: object, use: str) -> SetValue[T]:
        if not isinstance(other, SetValue) or other._sorts != self._sorts:
            wanted = ", ".join(s.__name__ for s in self._sorts)
            raise SpecError(f"{use} takes a set of {wanted}, but got {other!r}", where())
        return other

    def _combined(self, op: str, other: object, how: Callable[[Expr, Expr], Expr]) -> SetValue[T]:
        second = self._other(other, f"'{op}'")
        combined: SetValue[T] = SetValue(
            f"({self._name} {op} {second._name})", self._sorts, lambda s: how(self._holds(s), second._holds(s))
        )
        note_built(combined)
        return combined

    def __or__(self, other: SetValue[T]) -> SetValue[T]:
        return self._combined("|", other, lambda a, b: logic("|", a, b))

    def __and__(self, other: SetValue[T]) -> SetValue[T]:
        return self._combined("&", other, lambda a, b: logic("&", a, b))

    def __sub__(self, other: SetValue[T]) -> SetValue[T]:
        return self._combined("-", other, lambda a, b: logic("&", a, negation(b)))

    def __le__(self, other: SetValue[T]) -> Expr:
        return self._everywhere("<=", other, "=>")

    def __ge__(self, other: SetValue[T]) -> Expr:
        return self._other(other, "'>='")._everywhere("<=", self, "=>")

    def __eq__(self, other: object) -> Expr:  # type: ignore[override]
        return self._everywhere("==", other, "==")

    def __ne__(self, other: object) -> Expr:  # type: ignore[override]
        return negation(self._everywhere("!=", other, "=="))

    def _everywhere(self, op: str, other: object, boolean: str) -> Expr:
        second, symbols = self._other(other, f"'{op}'"), fresh(self._sorts)
        return quantified("all", symbols, Op(boolean, BOOL, self._holds(symbols), second._holds(symbols)))

    __hash__ = NoPythonValue.__hash__

    if not TYPE_CHECKING:

        def __contains__(self, _):
            raise SpecError(
                f"'in' works on a set of the state only in an action or a property. Write {self._name}.contains(...)",
                where(),
            )

        def __iter__(self):
            sorts = ", ".join(s.__name__ for s in self._sorts)
            raise SpecError(
                f"a loop can go through {self._name} only in an action or a property. Iterate over {sorts} and use "
                f"{self._name}.contains(...)",
                where(),
            )

        def __len__(self):
            raise SpecError(
                f"len() works on a set of the state only in an action or a property. Write {self._name}.size()", where()
            )

        def __getitem__(self, _) -> NoReturn:
            raise SpecError(
                f"{self._name} is a set, so it takes no index. To test for an element, write 'x in {self._name}'",
                where(),
            )

        def __lt__(self, _) -> NoReturn:
            raise SpecError("sets of the state cannot be compared with < or >. Use <=, >=, == or !=", where())

        __gt__ = __lt__


class BoundedSet[T](SetValue[T], Handle):
    """A set that is part of the state. In an action ``add``, ``discard``, ``assign`` and ``clear`` change it."""

    def __init__(self, name: str, variable: VariableBase, over: Indices, selection: Selection | None = None) -> None:
        self._selection = selection or Selection(over)
        super().__init__(
            name, variable.sorts[len(over) :], lambda symbols: self._selection.read(read(variable, (*over, *symbols)))
        )
        self._variable = variable
        self._over = over
        self._stage = None  # like a variable, it is read where it is used

    @property
    def now(self) -> SetValue[T]:
        """The set before the step, read at this point: for a name that is used after the set is written."""
        note(self._variable)
        return SetValue(
            self._name,
            self._sorts,
            lambda symbols: self._selection.read(before(self._variable, (*self._over, *symbols))),
        )

    def _write(self, element: T | ComputedElement[T], use: str, value: bool) -> None:
        selection = Selection(element)
        symbols = elements_of(f"{self._name}.{use}()", self._sorts, selection.indices)
        with self._selection.writing(self._name), selection.writing(self._name):
            self._variable._write((*self._over, *symbols), value)

    def add(self, element: T | ComputedElement[T]) -> None:
        """Add a member to the set.

        Args:
            element: The element.

        Example:
            waiting.add(j)
        """
        self._write(element, "add", True)

    def discard(self, element: T | ComputedElement[T]) -> None:
        """Remove a member from the set, if it is there.

        Args:
            element: The element.

        Example:
            waiting.discard(j)
        """
        self._write(element, "discard", False)

    def assign(self, value: SetValue[T]) -> None:
        """Replace the members with those of another set of the same type.

        Args:
            value: Another set of the same sort.

        Example:
            waiting.assign(choose_subset(Job))
        """
        symbols = fresh(self._sorts)
        self._assign("assign", symbols, self._other(value, "assign()")._holds(symbols))

    def clear(self) -> None:
        """Remove all members.

        Example:
            waiting.clear()
        """
        self._assign("clear", fresh(self._sorts), Const(False))

    def _assign(self, use: str, symbols: Indices, value: Expr) -> None:
        current = in_action(f"{self._name}.{use}()")
        with self._selection.writing(self._name):
            binders, condition = (*current.loops, *symbols), conjunction(tuple(current.conditions))
            write(current, self._variable, (*self._over, *symbols), value, binders=binders, condition=condition)

    if not TYPE_CHECKING:

        def __ior__(self, _) -> NoReturn:
            raise SpecError(
                f"this operator cannot change the set {self._name}. Use its add(), discard(), assign() or clear()",
                where(),
            )

        __iand__ = __isub__ = __ior__


class SetHandle(Derived):
    """Declares the variable and the view of a set, or of one set per element of ``over``."""

    def __init__(self, machine: Machine, name: str, of: object, over: object, full: bool) -> None:
        super().__init__(machine, name)
        self.over = sorts_of(machine, name, over, 2)
        self.of = sorts_of(machine, name, of, 3 - len(self.over))
        if not self.of:
            raise SpecError(f"the set {name} must hold elements of a sort, not {of!r}", where())
        if not isinstance(full, bool):
            raise SpecError(f"the option full of {name} must be True or False, not {full!r}", where())
        self.variable = variable_over(machine, name, (*self.over, *self.of), bool, full)
        machine.views.append(View((self.variable,), self.show, {}, Holder(name, self.over, False, self._size)))

    def show(self, values: CellValues) -> Shown:
        """``waiting``: ``{app1, app2}``."""
        sizes = [range(self.machine.sorts[s].size) for s in self.over]
        return {self._label(index): self._members(index, values) for index in itertools.product(*sizes)}

    def _size(self, over: Indices) -> Expr:
        symbols = fresh(self.of)
        return quantified("count", symbols, before(self.variable, (*over, *symbols)))

    def _label(self, index: tuple[int, ...]) -> str:
        names = [self.machine.sorts[s].names[i] for s, i in zip(self.over, index, strict=True)]
        return f"{self.name}[{', '.join(names)}]" if names else self.name

    def _members(self, index: tuple[int, ...], values: CellValues) -> str:
        names = [self.machine.sorts[s].names for s in self.of]
        found = [
            tuple(n[i] for n, i in zip(names, position, strict=True))
            for position in itertools.product(*(range(len(n)) for n in names))
            if values[self.name, (*index, *position)]
        ]
        return SetText(f if len(f) > 1 else f[0] for f in found)


class SetFamily[I, T](Derived):
    """A set for each element (or pair): ``members[q]``."""

    _hint = ". Index it to get one set"

    def __init__(self, handle: SetHandle) -> None:
        super().__init__(handle.machine, handle.name)
        self._handle = handle

    def __getitem__(self, index: I | ComputedElement[I]) -> BoundedSet[T]:
        selection = Selection(index)
        over = elements_of(f"{self.name}[...]", self._handle.over, selection.indices)
        return BoundedSet(
            f"{self.name}[{', '.join(map(repr, selection.given))}]", self._handle.variable, over, selection
        )

    if not TYPE_CHECKING:

        def __setitem__(self, index, value):
            raise SpecError(f"a set is not assigned with =. Write {self.name}[...].assign(...)", where())


def declare_set(machine: Machine, name: str, of: object, over: object, full: bool) -> Any:
    """Implements `Machine.set`."""
    handle = SetHandle(machine, name, of, over, full)
    return SetFamily(handle) if handle.over else BoundedSet(name, handle.variable, ())
