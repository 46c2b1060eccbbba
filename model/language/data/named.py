"""One fixed element of a sort, such as the resource "gpu" or the root queue.

It is a constant table that is true for that element alone. So symmetry reduction, which exchanges only elements with
the same constants, leaves it in place. A proof for any size covers every table, and so does not know that it names
exactly one element.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from model.language.data.base import ReadOnly, sorts_of
from model.language.data.mappings import position_of
from model.language.machine.state_declarations import check_declaration
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Expr, Lookup, Symbol
from model.language.terms.indexing import ComputedElement
from model.language.terms.sorts import Sort
from model.language.terms.variables import Table

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class NamingTable(Table[Any]):
    """The table of a named element. Listings and proofs recognize it by this class."""


class NamedElement[S: Sort](ComputedElement[S], ReadOnly):
    """The element for which its table is 1. A spec may compare it, assign it, or index with it."""

    _may_be_none = False

    def __init__(self, table: NamingTable) -> None:
        self._table = table
        self._name = table.name
        self._sort = table.sorts[0]

    def _holds(self, symbol: Symbol) -> Expr:
        return Lookup(self._table, (symbol,)) == 1


def declare_named_element(machine: Machine, name: str, sort: object, which: object) -> NamedElement[Any]:
    """Implements `Machine.named_element`."""
    sorts = sorts_of(machine, name, sort, 1)
    if not sorts:
        raise SpecError(f"{name} needs a sort, which is a subclass of Sort, but got {sort!r}", where())
    check_declaration(machine, name, sorts)
    names = machine.sorts[sorts[0]].names
    position = position_of(name, name if which is None else which, names)
    table = NamingTable(name, sorts, {(other,): int(other == position) for other in range(len(names))})
    table.is_open = True  # a proof for any size must not rely on its entries at this size
    machine.tables.append(table)
    machine._record_declaration("constant", name)
    element: NamedElement[Any] = NamedElement(table)
    machine._handles[name] = table, element
    return element
