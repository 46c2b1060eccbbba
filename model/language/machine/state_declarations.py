"""Checks and stores a spec's sorts, variables and constants, for the methods of `Machine` that declare them.

A *sort* is a finite set, and a variable or a constant has one value for each of its elements:

    m.sort(Job, 2)                                       # job1 and job2
    m.variable("held", Job, range(3), init=0)            # held[job1] and held[job2]
    m.constant("size", Job, [1, 2])                      # a *table*, which never changes

A mistake raises SpecError with ``where()``, the user's line that is running. ``closed(what)`` raises if that line is
inside an action or a property. In a notebook, a name may be "declared twice" only because a cell has run twice, so
``machine._advising`` adds to such an error which cell to run again.

A proof for any size or value calls the spec with *open* parameters: objects that stand for all values, and record how
the spec uses them. What `by_size` computes from them is `Opaque`. ``revealed`` gives the plain value behind that, and
``hidden`` wraps a part of it again. Both leave ordinary values as they are.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from model.language.machine import checks
from model.language.python.errors import SpecError, where
from model.language.terms.components import SortDeclaration
from model.language.terms.open_values import is_open
from model.language.terms.sized import hidden, revealed
from model.language.terms.sizes import Opaque
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import closed
from model.language.terms.types import LARGEST
from model.language.terms.variables import BooleanTable, Initial, Scalar, Table, Variable

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def declare_sort(
    machine: Machine, sort: type[Sort], size: int | None, names: Sequence[str] | None, *, symmetric: bool, ordered: bool
) -> None:
    """See `Machine.sort`."""
    closed("a sort")
    if not is_sort(sort):
        name = getattr(sort, "__name__", repr(sort))
        raise SpecError(
            f"{name} is not a subclass of Sort, which m.sort needs. Define it as in 'class Job(Sort): ...'", where()
        )
    with machine._advising(sort.__name__):
        if sort in machine.sorts:
            raise SpecError(f"{sort.__name__} is declared twice. Remove one call of m.sort", where())
    if revealed(symmetric) and ordered:
        raise SpecError(
            f"{sort.__name__} cannot be both ordered and symmetric, because an order tells its elements apart. Remove "
            "one option",
            where(),
        )
    element_names = checks.element_names(sort, size, names)
    machine.sorts[sort] = SortDeclaration(
        sort=sort, names=element_names, symmetric=symmetric, ordered=ordered, at=where()
    )
    machine._record_declaration("sort", sort.__name__)


def declare_variable(machine: Machine, name: str, index: Any, domain: Any, init: Initial) -> Variable[Any]:
    """See `Machine.variable`."""
    sorts = _checked_index(machine, name, index)
    checks.check_cells(machine, name, sorts)
    variable: Variable[Any] = Variable(name, sorts, domain, init)
    machine._add_variable(variable)
    return variable


def declare_scalar(machine: Machine, name: str, domain: Any, init: Initial) -> Scalar:
    """See `Machine.scalar`."""
    check_declaration(machine, name, ())
    scalar = Scalar(name, domain, init)
    machine._add_variable(scalar)
    return scalar


def declare_constant(machine: Machine, name: str, index: Any, values: Any) -> Table[Any]:
    """See `Machine.constant`."""
    sorts = _checked_index(machine, name, index)
    entries = dict(machine._per_element(name, sorts, values if is_open(values) else revealed(values)))
    table: Table[Any] = Table(name, sorts, entries)
    if all(isinstance(entry, bool) for entry in entries.values()):
        table = BooleanTable(name, sorts, {position: int(entry) for position, entry in entries.items()})
    for position, value in table.values.items():
        if not is_open(value) and (type(value) is not int or abs(value) > LARGEST):
            raise SpecError(
                f"the constant {name}{list(position)} must be an int within -2**40..2**40, not {value!r}", where()
            )
    # If ``values`` is a result of `by_size`, a proof must notice each read of an entry, so wrap them again.
    table.is_open = isinstance(values, Opaque)
    table.values = {position: hidden(values, value) for position, value in table.values.items()}
    machine.tables.append(table)
    machine._record_declaration("constant", name)
    return table


def _checked_index(machine: Machine, name: str, index: Any) -> tuple[type[Sort], ...]:
    """Return the sorts of ``index``, which is one sort or a tuple."""
    sorts = index if isinstance(index, tuple) else (index,)
    check_declaration(machine, name, sorts)
    if not 1 <= len(sorts) <= 3:
        raise SpecError(f"{name} must be indexed by one to three sorts, not {len(sorts)}", where())
    return sorts


def check_declaration(machine: Machine, name: str, sorts: tuple[type[Sort], ...]) -> None:
    """Raise SpecError unless a new variable or table may have this name and these indices."""
    closed("a variable or constant")
    machine._note_scope()
    if not name.isidentifier():
        raise SpecError(f"a name must be a Python identifier, not {name!r}", where())
    with machine._advising(name):
        check_name_is_free(machine, name)
    for sort in sorts:
        if not is_sort(sort):
            raise SpecError(f"the index of {name} must be a sort, which is a subclass of Sort, not {sort!r}", where())
        if sort not in machine.sorts:
            raise SpecError(
                f"{name} uses {sort.__name__}, which has no size yet. Declare the sort first, as in "
                f"m.sort({sort.__name__}, 2)",
                where(),
            )


def check_name_is_free(machine: Machine, name: str) -> None:
    """Raise SpecError if a variable, a constant or a group of variables already has this name."""
    variables = [variable.name for variable in machine.variables]
    tables = [table.name for table in machine.tables]
    if name in (*variables, *tables, *machine._groups):
        raise SpecError(f"two variables or constants are named {name}. Rename one of them", where())
