"""A fixed map from the elements of one sort to those of another, such as the queue of a job.

It is a constant table that has a 1 for each pair, so symmetry reduction exchanges only elements that map alike.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from model.language.data.base import Derived, elements_of, sorts_of
from model.language.machine.state_declarations import check_declaration
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Expr, Lookup, Symbol
from model.language.terms.indexing import ComputedElement, Selection
from model.language.terms.open_values import BOUNDS, Open
from model.language.terms.sized import revealed
from model.language.terms.sizes import Opaque, Size, within
from model.language.terms.sorts import Sort
from model.language.terms.tracing import closed
from model.language.terms.variables import Table

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

IN_BY_SIZE = "compute the whole list inside by_size, as in by_size(lambda: [j % teams for j in range(jobs)])"


class MappingTable(Table[Any]):
    """The table of a fixed map."""


class FixedMapping[I, S: Sort](Derived):
    """``queue_of[j]`` is an element: compare it, assign it, or index with it."""

    _hint = ". It is a fixed map, so index it to get an element"

    def __init__(self, machine: Machine, name: str, index: object, sort: object, values: object) -> None:
        closed("a map")
        super().__init__(machine, name)
        sorts = (*sorts_of(machine, name, index, 1), *sorts_of(machine, name, sort, 1))
        if len(sorts) != 2:
            raise SpecError(
                f"{name} maps one sort to another, so it needs two subclasses of Sort, but got {index!r} and {sort!r}",
                where(),
            )
        check_declaration(machine, name, sorts)
        count, names = machine.sorts[sorts[0]].size, machine.sorts[sorts[1]].names
        given = values
        values = revealed(given)
        if not isinstance(values, list | tuple) or len(values) != count:
            raise SpecError(f"{name} needs {count} values, one per {sorts[0].__name__}, but got {values!r}", where())
        pairs: dict[tuple[int, ...], Any] = {
            (i, j): entry for i, target in enumerate(values) for j, entry in enumerate(_row(name, target, names))
        }
        if isinstance(given, Opaque):  # a proof covers every map, and must notice a spec that reads one back
            pairs = {pair: Opaque(given._name, entry, given._record) for pair, entry in pairs.items()}
        self.table = MappingTable(name, sorts, pairs)
        self.table.is_open = given is not values
        machine.tables.append(self.table)
        machine._handles[name] = self.table, self

    def __getitem__(self, index: I | ComputedElement[I]) -> ComputedElement[S]:
        return _Image(self.table, Selection(index))


def _row(name: str, target: Any, names: tuple[str, ...]) -> list[Any]:
    """Return 1 for the element ``target``, and 0 for each other one."""
    positions = range(len(names))
    if type(target) is Open and BOUNDS.get() is not None:
        if not within((target,), 0, positions[-1]):
            raise SpecError(f"each value of {name} must be a position from 0 to {positions[-1]}", where())
        return [Open(target._name, int(target._value == j), target._record, ("==", target._term, j)) for j in positions]
    if isinstance(target, Size | Opaque):
        raise SpecError(
            f"a proof cannot follow how the values of {name} depend on the parameters. For a proof, {IN_BY_SIZE}",
            where(),
        )
    position = position_of(name, target, names)
    return [int(j == position) for j in positions]


def position_of(name: str, value: object, names: tuple[str, ...]) -> int:
    """Return the position of the element that ``value`` names or numbers. ``name`` is for the message."""
    if isinstance(value, str) and value in names:
        return names.index(value)
    if type(value) is int and 0 <= value < len(names):
        return value
    wanted = f"a position from 0 to {len(names) - 1}, or one of {', '.join(names)}"
    raise SpecError(f"{name} needs {wanted}, but got {value!r}", where())


class _Image(ComputedElement[Any]):
    _may_be_none = False

    def __init__(self, table: MappingTable, selection: Selection) -> None:
        self._table, self._selection, self._sort = table, selection, table.sorts[1]
        (self._source,) = elements_of(f"{table.name}[...]", table.sorts[:1], selection.indices)
        self._name = f"{table.name}[{selection.given[0]!r}]"

    def _holds(self, symbol: Symbol) -> Expr:
        return self._selection.read(Lookup(self._table, (self._source, symbol)) == 1)
