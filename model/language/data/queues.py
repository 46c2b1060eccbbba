"""A queue of distinct elements, in the order in which they were appended.

    line = m.queue("line", Job)                     # line.append(j), line.head() == j, line.position(j) < 2
    lines = m.queue("lines", Job, over=Team)        # lines[t].remove(j)

It is a boolean for each pair (a, b): both are queued, and a is not behind b. So elements stay exchangeable, and the
encoding is the same at every size. A trace shows ``line = [job2, job1]``.
"""

from __future__ import annotations

import itertools
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from model.language.data.base import (
    CellValues,
    Derived,
    Holder,
    Indices,
    Shown,
    View,
    before,
    both,
    either,
    elements_of,
    fresh,
    in_action,
    note,
    quantified,
    sorts_of,
    variable_over,
    write,
)
from model.language.data.shown import QueueText
from model.language.python.errors import Location, SpecError, standing_at, where
from model.language.python.origins import STAGE, Site, current_site, reading_in
from model.language.terms.expressions import Expr, Quantified, Symbol, ite
from model.language.terms.indexing import ComputedElement, Selection
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Recording, Stage
from model.language.terms.variables import VariableBase

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class ElementQueue[S: Sort](Derived):
    """One queue. Its questions read the state before the step, and its changes apply in the order of the code."""

    _hint = ". Use its methods, such as append(), head() and position()"

    def __init__(self, machine: Machine, name: str, variable: VariableBase, over: tuple[object, ...] = ()) -> None:
        vars(self).update(machine=machine, name=name, at=where(), _variable=variable, _over=over, _stage=STAGE.get())

    _variable: VariableBase
    _over: tuple[object, ...]
    _stage: Stage | None

    def append(self, element: S | ComputedElement[S]) -> None:
        """Put a job at the back of the queue. If it is already queued, it moves to the back.

        Args:
            element: The element.

        Example:
            pending.append(j)
        """
        self._change(element, is_append=True)

    def remove(self, element: S | ComputedElement[S]) -> None:
        """Take a job out of the queue, if it is there. The jobs behind it move up.

        Args:
            element: The element.

        Example:
            pending.remove(j)
        """
        self._change(element, is_append=False)

    def contains(self, element: S | ComputedElement[S]) -> Expr:
        """Return whether a job is in the queue, as `in` does.

        Args:
            element: The element.

        Example:
            require(pending.contains(j))
        """
        selection, (*over, one) = self._read("contains", element)
        return selection.read(before(self._variable, (*over, one, one)))

    def position(self, element: S | ComputedElement[S]) -> Expr:
        """Return how many jobs are ahead of this one. If it is not queued, all queued jobs are.

        Args:
            element: The element.

        Example:
            require(pending.position(j) < 2)
        """
        selection, (*over, one) = self._read("position", element)
        (other,), cell = fresh(self._variable.sorts[-1:]), self._variable
        is_ahead = before(cell, (*over, other, other)) & ~before(cell, (*over, one, other))
        return selection.read(Quantified("count", (other,), is_ahead))

    def head(self) -> ComputedElement[S]:
        """Return the job at the front of the queue, or None if the queue is empty.

        Example:
            require(pending.head() == j)
        """
        return _Head(f"{self.name}.head()", self._variable, *self._read("head"))

    def length(self) -> Expr:
        """Return the number of jobs in the queue, as `len` does.

        Example:
            require(pending.length() < 2)
        """
        selection, over = self._read("length")
        return selection.read(_length(self._variable, over))

    def is_empty(self) -> Expr:
        """Return whether the queue is empty.

        Example:
            require(pending.is_empty())
        """
        return self.length() == 0

    def _select(self, method: str, *element: object) -> tuple[Selection, Indices]:
        over = (_Earlier(each, self._stage) if isinstance(each, ComputedElement) else each for each in self._over)
        selection, sorts = Selection((*over, *element)), self._variable.sorts
        wanted = sorts[: len(sorts) - 2 + len(element)]
        return selection, elements_of(f"{self.name}.{method}()", wanted, selection.indices)

    def _read(self, method: str, *element: object) -> tuple[Selection, Indices]:
        note(self._variable)
        return self._select(method, *element)

    def _change(self, element: object, *, is_append: bool) -> None:
        method = "append" if is_append else "remove"
        current = in_action(f"{self.name}.{method}()")
        selection, indices = self._select(method, element)
        if is_append and not all(any(loop is each for each in indices[:-1]) for loop in current.loops):
            raise SpecError(
                f"{self.name}.append() in a for statement gives the elements no order. Use in_order()", where()
            )
        changes = current.pending.setdefault(id(self._variable), _Changes(self._variable))
        assert isinstance(changes, _Changes)
        with selection.writing(self.name):
            changes.made.append(
                _Change(is_append, indices, tuple(current.loops), both(current.conditions), where(), current_site())
            )
        current.written_later.setdefault(self._variable.name, where())


class QueueFamily[I, S: Sort](Derived):
    """A queue for each element of a sort."""

    _hint = ". Index it to get one queue"

    def __init__(self, machine: Machine, name: str, variable: VariableBase) -> None:
        super().__init__(machine, name)
        self._variable = variable

    def __getitem__(self, index: I | ComputedElement[I]) -> ElementQueue[S]:
        return ElementQueue(self.machine, f"{self.name}[{index!r}]", self._variable, (index,))


class _Earlier(ComputedElement[Any]):
    """The index of ``lines[holder]``, as it was in the stage that selected the queue."""

    def __init__(self, element: ComputedElement[Any], stage: Stage | None) -> None:
        self._name, self._sort, self._may_be_none = element._name, element._sort, element._may_be_none
        self._element, self._stage = element, stage

    def _holds(self, symbol: Symbol) -> Expr:
        with reading_in(self._stage):
            return self._element._holds(symbol)


class _Head(ComputedElement[Any]):
    def __init__(self, name: str, variable: VariableBase, selection: Selection, over: Indices) -> None:
        self._name, self._variable, self._selection, self._over = name, variable, selection, over
        self._sort, self._stage = variable.sorts[-1], STAGE.get()

    def _holds(self, symbol: Symbol) -> Expr:
        (other,), cell, over = fresh((self._sort,)), self._variable, self._over
        with reading_in(self._stage):
            leads = ~before(cell, (*over, other, other)) | before(cell, (*over, symbol, other))
            return self._selection.read(before(cell, (*over, symbol, symbol)) & Quantified("all", (other,), leads))


@dataclass(frozen=True, slots=True, eq=False)
class _Change:
    is_append: bool
    indices: Indices
    binders: Indices
    condition: Expr
    at: Location
    origin: Site | None

    def hits(self, indices: Indices) -> Expr:
        """Return whether it changes this element of this queue."""
        same = [mine == theirs for mine, theirs in zip(self.indices, indices, strict=True)]
        return quantified("any", self.binders, both([*same, self.condition]))


@dataclass(slots=True)
class _Changes:
    """The changes of one body. Each writes the pairs that no later one touches."""

    variable: VariableBase
    made: list[_Change] = field(default_factory=list)

    def settle(self, recording: Recording) -> None:
        cell = fresh(self.variable.sorts)
        *over, a, b = cell
        hits = [(each.hits((*over, a)), each.hits((*over, b))) for each in self.made]
        is_queued, is_ahead = before(self.variable, (*over, a, a)), before(self.variable, cell)
        for number, (change, (hits_a, hits_b)) in enumerate(zip(self.made, hits, strict=True)):
            with standing_at(change.at):
                is_queued = is_queued | hits_a if change.is_append else is_queued & ~hits_a
                is_ahead = ite(hits_b, is_queued if change.is_append else False, is_ahead & ~hits_a)
                later = [~either(each) for each in hits[number + 1 :]]
                write(
                    recording,
                    self.variable,
                    cell,
                    is_ahead,
                    binders=cell,
                    condition=both([hits_a | hits_b, *later]),
                    origin=change.origin,
                )


def declare_queue(machine: Machine, name: str, of: object, over: object) -> Any:
    """Implements `Machine.queue`."""
    sorts, elements = sorts_of(machine, name, over, 1), sorts_of(machine, name, of, 1)
    if not elements:
        raise SpecError(f"{name} needs a sort, which is a subclass of Sort, but got {of!r}", where())
    variable = variable_over(machine, name, (*sorts, *elements, *elements), bool, False)
    holder = Holder(name, sorts, False, lambda over: _length(variable, over))
    machine.views.append(View((variable,), lambda values: _show(machine, variable, values), {}, holder, is_queue=True))
    return QueueFamily(machine, name, variable) if sorts else ElementQueue(machine, name, variable)


def _length(variable: VariableBase, over: Indices) -> Expr:
    (one,) = fresh(variable.sorts[-1:])
    return Quantified("count", (one,), before(variable, (*over, one, one)))


def _show(machine: Machine, variable: VariableBase, values: CellValues) -> Shown:
    *over, sort, _ = variable.sorts
    names, shown = machine.sorts[sort].names, {}
    for index in itertools.product(*(range(machine.sorts[each].size) for each in over)):
        pairs = [p for p in itertools.product(range(len(names)), repeat=2) if values[variable.name, (*index, *p)]]
        order = [a for _, a in sorted((sum(b == a for _, b in pairs), a) for a, same in pairs if a == same)]
        # Only a mutant has other pairs.
        odd = sorted(set(pairs) ^ set(itertools.combinations_with_replacement(order, 2)))
        label = variable.label + "".join(f"[{machine.sorts[s].names[i]}]" for s, i in zip(over, index, strict=True))
        besides = "".join(f" except ({names[a]}, {names[b]})" for a, b in odd)
        shown[label] = QueueText(({sort.__name__.lower(): names[each]} for each in order), besides)
    return shown
