"""Says which state of an old spec a state of the new one stands for, so that their runs can be compared.

A *cell* is one entry of a variable, such as ``phase[job1]``. A *raw* state is a row with an integer for each cell. The
two machines have different cells, and may number the members of an enum differently. So the states of both are reduced
to some cells of the old machine, in its encoding. Two states look the same if those rows are equal.

    a plain diff          the cells that both machines have, under one name and with one kind of type
    a refinement check    all cells of the old machine; the user's mapping computes those that the new one lacks:
                          {"busy[j]": "phase[j] == RUNNING"}

Variables, elements and enum members correspond by name, so the machines need not share any class. Everything works on
arrays with a row for each state, because there may be millions.
"""

import ast
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

import numpy as np

from model.explain.query import parsed, read_query
from model.export.columns import Column, Columns
from model.language import Cell, Expr, Machine, Operand, Sort
from model.language.terms.expressions import lift
from model.language.terms.types import BOOL, EnumType, Type, domain_type
from model.results.errors import QueryError

type RefinementMapping = Mapping[str, str | Callable[..., Operand]]
type Reader = Callable[[Column], Column]
"""Maps raw states of the new machine, one in each row, to the values of one cell of the old."""

_NEW_MEMBER: Final = -1
"""The raw value for a member of an enum that the old machine lacks. It equals no value of that machine."""


@dataclass(frozen=True)
class Observer:
    """``cells`` are positions among the old machine's cells, and ``readers`` compute them from the new machine's."""

    old: Machine
    cells: list[int]
    readers: list[Reader]
    is_refinement: bool

    def of_old(self, states: Column) -> Column:
        """Reduce raw states of the old machine."""
        return states[:, self.cells]

    def of_new(self, states: Column) -> Column:
        """Reduce raw states of the new machine."""
        if not self.readers:  # the machines share no cell, and `np.stack` needs an array
            return states[:, :0]
        return np.stack([read(states) for read in self.readers], axis=1)

    def named(self, row: Column) -> dict[str, str]:
        """Return a reduced state with the old machine's names."""
        all_cells = self.old.cells()
        values = {}
        for number, raw in zip(self.cells, row.tolist(), strict=True):
            cell = all_cells[number]
            domain = cell.variable.domain
            is_known = isinstance(domain, range) or raw in self.old.values(domain)
            values[self.old.show_cell(cell)] = self.old.show(domain, raw) if is_known else "a new member"
        return values


def observer(old: Machine, new: Machine, mapping: RefinementMapping | None) -> Observer:
    """Observe the cells that both machines have or, with a ``mapping``, all cells of ``old``. Raises QueryError."""
    new_cells = {new.show_cell(cell): (column, cell) for column, cell in enumerate(new.cells())}
    rules = [_Rule(old, new, target, value) for target, value in (mapping or {}).items()]

    def reader_for(cell: Cell) -> Reader | None:
        name = old.show_cell(cell)
        matching = [rule for rule in rules if rule.covers(cell)]
        if len(matching) > 1:
            raise QueryError(f"the mapping gives {name} twice")
        if matching:
            return matching[0].reader(cell)
        if name not in new_cells:
            return None
        column, new_cell = new_cells[name]
        given = domain_type(new_cell.variable.domain)
        wanted = domain_type(cell.variable.domain)
        return _converted(lambda states: states[:, column], given, wanted) if type(given) is type(wanted) else None

    cells = []
    readers = []
    missing = []
    for number, cell in enumerate(old.cells()):
        reader = reader_for(cell)
        if reader is None:
            missing.append(old.show_cell(cell))
        else:
            cells.append(number)
            readers.append(reader)
    if mapping is not None and missing:
        variables = ", ".join(dict.fromkeys(name.partition("[")[0] for name in missing))
        raise QueryError(f"the mapping must give {variables}: {new.name} has no {missing[0]} of the same type")
    return Observer(old, cells, readers, is_refinement=mapping is not None)


def _converted(read: Reader, given: Type, wanted: Type) -> Reader:
    """If ``read`` gives members of the enum ``given``, make it give those of the same name in ``wanted``."""
    if not isinstance(given, EnumType) or not isinstance(wanted, EnumType):
        return read
    positions = {member.name: number for number, member in enumerate(wanted.members)}
    table = np.array([positions.get(member.name, _NEW_MEMBER) for member in given.members], np.int64)
    return lambda states: table[read(states)]


class _Rule:
    """One entry of a mapping. Its ``target`` names cells of the old machine, and its ``value`` computes them.

    "busy[j]": "phase[j] == RUNNING"         `j` is a free name, and stands for every job
    "busy[job1]": "phase[job1] == RUNNING"   only this cell
    "busy": lambda j: phase[j] == RUNNING    a function gets the indices as its arguments
    """

    def __init__(self, old: Machine, new: Machine, target: str, value: str | Callable[..., Operand]) -> None:
        self._old = old
        self._new = new
        self._target = target
        self._value = value
        self._columns = Columns(new)
        name, self._indices = _name_and_indices(target)

        variable = next((variable for variable in old.variables if name in (variable.name, variable.label)), None)
        if variable is None:
            known = ", ".join(variable.label for variable in old.variables)
            raise QueryError(f"the mapping gives {name}, which is not a variable of {old.name}; it has {known}")
        self._variable = variable
        may_omit_indices = not self._indices and not isinstance(value, str)
        if len(self._indices) != len(variable.sorts) and not may_omit_indices:
            example = ", ".join(sort.__name__.lower() for sort in variable.sorts)
            proper = f"{name}[{example}]" if example else name
            raise QueryError(f"in the mapping, write {proper}, not {target}")
        if not isinstance(value, str) and not callable(value):
            raise QueryError(f"in the mapping, {target} must be an expression as text, or a function, not {value!r}")

    def covers(self, cell: Cell) -> bool:
        """Return whether the entry gives ``cell``: each index is the cell's element, or a free name."""
        return cell.variable is self._variable and all(
            index == element or index not in self._old.sorts[sort].names
            for index, element, sort in zip(self._indices, self._elements(cell), cell.variable.sorts, strict=False)
        )

    def reader(self, cell: Cell) -> Reader:
        """Return the function that computes ``cell``."""
        wanted = domain_type(self._variable.domain)
        if isinstance(self._value, str):
            element_of_index = dict(zip(self._indices, self._elements(cell), strict=True))
            return self._of_text(_Substitution(element_of_index).visit(parsed(self._value)), wanted)
        # As a spec's own functions are, it is called with a symbol for each index, and returns an expression.
        symbols: list[Sort] = []
        bindings = {}
        for old_sort, element in zip(cell.variable.sorts, self._elements(cell), strict=True):
            new_sort, position = self._in_new_machine(old_sort.__name__, element)
            symbol = new_sort(old_sort.__name__.lower())
            symbols.append(symbol)
            bindings[symbol.uid] = position
        return self._of_expression(lift(self._value(*symbols)), bindings, wanted)

    def _elements(self, cell: Cell) -> list[str]:
        """Return the names of the cell's indices."""
        return [self._old.sorts[sort].names[at] for sort, at in zip(cell.variable.sorts, cell.indices, strict=True)]

    def _in_new_machine(self, sort_name: str, element: str) -> tuple[type[Sort], int]:
        """Return the sort of that name, and the position of ``element`` in it."""
        for elements in self._new.sorts.values():
            if elements.sort.__name__ == sort_name and element in elements.names:
                return elements.sort, elements.names.index(element)
        raise QueryError(f"{self._target}: {self._new.name} has no {sort_name} named {element}")

    def _of_text(self, node: ast.expr, wanted: Type) -> Reader:
        """The branches of a conditional may name members of the old enum, which the new machine need not know.

        So conditionals and such members are handled here. All else is an expression of the new machine.
        """
        members = [member.name for member in wanted.members] if isinstance(wanted, EnumType) else []
        match node:
            case (
                ast.IfExp(test=test, body=then, orelse=otherwise)
                | ast.Call(func=ast.Name(id="ite"), args=[test, then, otherwise])
            ):
                read_test = self._of_text(test, BOOL)
                read_then = self._of_text(then, wanted)
                read_otherwise = self._of_text(otherwise, wanted)
                return lambda states: np.where(read_test(states) != 0, read_then(states), read_otherwise(states))
            case ast.Name(id=name) | ast.Attribute(attr=name) if name in members:
                return lambda states: np.full(len(states), members.index(name), np.int64)
        query = read_query(self._new, ast.unparse(node))
        return self._of_expression(query.expr, query.elements, wanted)

    def _of_expression(self, expr: Expr, bindings: Mapping[int, int], wanted: Type) -> Reader:
        if type(expr.type) is not type(wanted):
            raise QueryError(f"in the mapping, {self._target} needs {wanted}, but {expr!r} is {expr.type}")
        return _converted(lambda states: self._columns.value(expr, states, bindings), expr.type, wanted)


def _name_and_indices(target: str) -> tuple[str, list[str]]:
    """Split ``pods[j, "node-1"]`` into ``pods`` and ``["j", "node-1"]``."""
    node = parsed(target)
    if not isinstance(node, ast.Subscript):
        return ast.unparse(node), []
    indices = getattr(node.slice, "elts", [node.slice])  # several are a tuple
    # A quoted element is a constant, which has a `value`.
    return ast.unparse(node.value), [str(getattr(index, "value", None) or ast.unparse(index)) for index in indices]


class _Substitution(ast.NodeTransformer):
    """Replaces the free names of indices with elements."""

    def __init__(self, elements: Mapping[str, str]) -> None:
        self._elements = elements

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if node.id in self._elements and isinstance(node.ctx, ast.Store):
            raise QueryError(f"in the mapping, {node.id} is both an index and the variable of a generator")
        return ast.Constant(self._elements[node.id]) if node.id in self._elements else node
