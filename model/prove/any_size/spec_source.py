"""Writes formulas in the spec language, so that a user can paste them into the spec's function."""

import ast
import contextlib
import itertools
import linecache
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from model.language import Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, Sort, Symbol
from model.language.data.mappings import MappingTable
from model.language.data.timers import OFF
from model.language.terms.types import EnumType
from model.language.terms.variables import BooleanTable, Parameter
from model.language.terms.walking import free_symbols

Bound = Mapping[int, str]
"""The Python names of symbols, by uid."""


class SpecSource:
    """Writes formulas about ``machine``. The slots of a channel have no syntax, and appear as cells."""

    def __init__(self, machine: Machine) -> None:
        self._views: Final = {view.variables[0].name: view for view in machine.views if view.store is None}
        self._names: Final[dict[str, str]] = {}
        """After ``room = m.constant("cpus", Node, capacity)``, Python knows "cpus" as room."""
        self._filled_by: Final[dict[str, str]] = {}
        """There, the capacity of one node is also an entry of room."""
        for assignment in _assignments(machine):
            match assignment.targets, assignment.value:
                case [ast.Name(name)], ast.Call(ast.Attribute(attr=method), [ast.Constant(str(declared)), *rest]):
                    self._names.setdefault(declared, name)
                    if method == "constant" and rest:
                        self._filled_by.setdefault(ast.unparse(rest[-1]), name)
        self._taken: Final = {*self._names.values(), *machine.parameters, *(v.name for v in machine.variables)}

    def lemma(self, symbols: tuple[Sort, ...], body: Expr) -> str:
        """``body`` for all ``symbols``. The text stays valid if it is wrapped over several lines."""
        return self._operand(Quantified("all", symbols, body) if symbols else body, {})

    def expression(self, expr: Expr) -> str:
        """``expr``, whose free symbols keep their names."""
        return self._text(expr, {symbol.uid: symbol.name for symbol in free_symbols(expr)})

    def _text(self, expr: Expr, bound: Bound) -> str:
        match expr:
            case Const(type=EnumType() as kind):
                return f"{kind.cls.__name__}.{kind.members[expr.raw].name}"
            case Const():
                return str(expr.value)
            case Symbol():
                return bound[expr.uid]
            case Read():
                return self.cell(expr, [self._text(index, bound) for index in expr.indices])
            case Op(op="==", args=(Lookup(table=MappingTable() | BooleanTable()) as entry, Const(raw=1))):
                return self._entry(entry, bound)
            case Lookup(table=MappingTable() | BooleanTable()):
                return f"ite({self._entry(expr, bound)}, 1, 0)"
            case Lookup():
                return self._entry(expr, bound)
            case Op(op="=>", args=(premise, conclusion)):
                return f"implies({self._text(premise, bound)}, {self._text(conclusion, bound)})"
            case Op(op="~", args=(operand,)):
                return f"~{self._operand(operand, bound)}"
            case Op(op=op, args=(left, right)):
                is_chain = isinstance(left, Op) and ({op, left.op} <= {"+", "-"} or op == left.op in ("&", "|"))
                first = self._text(left, bound) if is_chain else self._operand(left, bound)
                return f"{first} {op} {self._operand(right, bound)}"
            case Ite(condition=condition, then=then, otherwise=otherwise):
                return f"ite({', '.join(self._text(part, bound) for part in (condition, then, otherwise))})"
            case Quantified(kind="sum", body=Ite(condition=condition, then=Const(raw=1), otherwise=Const(raw=0))):
                return f"count_({self._generator(expr.symbols, condition, bound)})"
            case Quantified():
                return f"{expr.kind}_({self._generator(expr.symbols, expr.body, bound)})"
        return repr(expr)

    def _operand(self, expr: Expr, bound: Bound) -> str:
        is_infix = isinstance(expr, Op) and expr.op not in ("~", "=>")
        return f"({self._text(expr, bound)})" if is_infix else self._text(expr, bound)

    def _generator(self, symbols: Sequence[Symbol], body: Expr, outer: Bound) -> str:
        bound = dict(outer)
        for symbol in symbols:
            names = itertools.chain([symbol.name], (f"{symbol.name}_{number}" for number in itertools.count(2)))
            bound[symbol.uid] = next(name for name in names if name not in {*self._taken, *bound.values()})
        loops = (
            f"for {bound[symbol.uid]} in {getattr(symbol.domain, '__name__', symbol.domain)}" for symbol in symbols
        )
        return " ".join([self._text(body, bound), *loops])

    def _entry(self, entry: Lookup, bound: Bound) -> str:
        table = entry.table
        indices = [self._text(index, bound) for index in entry.indices]
        if isinstance(table, Parameter):
            return indexed(self._filled_by.get(table.label, table.label), indices) if indices else table.label
        name = self._names.get(table.name, table.name)
        return f"{name}[{indices[0]}] == {indices[1]}" if isinstance(table, MappingTable) else indexed(name, indices)

    def cell(self, read: Read, indices: Sequence[str]) -> str:
        """A cell that encodes an element, a queue, a set or a timer is written with the words of that construct."""
        declared, dot, field = read.variable.label.partition(".")
        name = self._names.get(declared, declared) + dot + field
        view = self._views.get(read.variable.name)
        if view is None:
            return indexed(name, indices)
        if view.is_element:
            return f"({indexed(name, indices[:-1])} == {indices[-1]})"
        if view.is_queue:
            *over, first, second = indices
            queue = indexed(name, over)
            is_queued = f"{queue}.contains({second})"
            is_ahead = f"{queue}.position({first}) <= {queue}.position({second})"
            return is_queued if first == second else f"({is_queued} & ({is_ahead}))"
        if view.holder is not None:
            depth = len(view.holder.over)
            member = indices[depth:]
            element = member[0] if len(member) == 1 else f"({', '.join(member)})"
            return f"{indexed(name, indices[:depth])}.contains({element})"
        if view.is_timer:
            return f"ite({name}.off({', '.join(indices)}), {OFF}, {name}.left({', '.join(indices)}))"
        return indexed(name, indices)


def _assignments(machine: Machine) -> Iterator[ast.Assign]:
    """Those in the files that declare variables. A file may have other specs too, so the nearest come first."""
    for file, line in {variable.at.file: variable.at.line for variable in reversed(machine.variables)}.items():
        with contextlib.suppress(SyntaxError):  # the file has been edited since
            nodes = ast.walk(ast.parse("".join(linecache.getlines(file))))
            distances = {node: abs(node.lineno - line) for node in nodes if isinstance(node, ast.Assign)}
            yield from sorted(distances, key=distances.__getitem__)


def indexed(name: str, indices: Sequence[str]) -> str:
    """Such as ``pods[a, n]``."""
    return f"{name}[{', '.join(indices)}]" if indices else name
