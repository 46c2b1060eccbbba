"""Grounds a spec's expressions: unrolls quantifiers, and replaces symbols by their values.

With two jobs whose ``held`` are the cells 0 and 1, and with ``j`` bound to job2::

    sum_(held[k] for k in Job) < size[j]      becomes      cell0 + cell1 < 3      if the constant size[job2] is 3

Nested helpers would repeat that work thousands of times, so results are cached. The key is an expression's *shape*,
which two calls of one helper share (see `shapes`), with the values of its free symbols.

An ``in_order`` loop reads what its earlier *passes* have written. Each pass has a grounder of its own, from `reading`.
They all share the cache, so a key also has a *version*: a number for the values written so far to the variables that
the expression reads.

An *environment* maps the uid of each symbol to its value as an integer. A *chain* is a run of ``&`` or of ``|``.
"""

import copy
import itertools
from collections.abc import Iterator, Mapping, Sequence

from model.language import After, Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, SpecError, Symbol
from model.language.machine.passes import CellNumbers
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.types import BOOL
from model.language.terms.walking import operands
from model.lowering.effects import Effect
from model.lowering.ground import Graph
from model.lowering.shapes import Shapes
from model.results.node import Node

Environment = Mapping[int, int]

_ALL_INTEGERS = range(-(2**4096), 2**4096)
"""Folding needs finite bounds. No expression of a spec, whose values have 64 bits, can tell these from infinity."""


class Grounder:
    """Lowers the expressions of one machine into a new or existing `Graph`."""

    def __init__(self, machine: Machine, graph: Graph | None = None, *, has_ranges: bool = True) -> None:
        self.machine = machine
        self.graph = graph if graph is not None else Graph()
        self.cells = machine.cells()
        self.numbers = CellNumbers(machine)
        self.index = self.numbers.of_state
        """The number of each cell of the state, by the name of its variable and its position."""
        self._values = {variable.name: machine.values(variable.domain) for variable in machine.variables}
        self.has_ranges = has_ranges
        if not has_ranges:
            self._values |= {
                variable.name: _ALL_INTEGERS for variable in machine.variables if isinstance(variable.domain, range)
            }
        self._shapes = Shapes()
        self._done: dict[tuple[int, ...], Node] = {}
        """The grounders of all passes share this: a result stands until a variable that it reads is written."""
        self._versions: dict[frozenset[tuple[int, Node]], int] = {frozenset(): 0}
        """The version of each set of writes, which are pairs of a cell and its new value."""
        self._version_of: dict[int, int] = {}
        """The results of `_version` for the writes of this grounder."""
        self._chains: dict[tuple[object, ...], list[Node]] = {}
        """The ground operands of each definition that continues a chain."""
        self._written: Mapping[int, Node] = {}
        """The new value of each cell that the step has written so far."""
        self._writes_by_bit: dict[int, list[tuple[int, Node]]] | None = None
        """The same for each variable, once `_version` has needed them."""
        self._operands: dict[tuple[int, str], tuple[Expr, list[Expr]]] = {}
        """Each chain with its operands, by its ID and operator. Holding the chain keeps its ID unique."""
        self.every_clash_enables = False
        """Whether a guard after writes is true if any of them clash, as stored certificates may state it."""

    def copy(self) -> Grounder:
        """A grounder that knows the results of this one, and adds to a copy of its graph."""
        other = copy.copy(self)
        other.graph = self.graph.copy()
        other._shapes = self._shapes.copy()
        other._versions = self._versions.copy()
        other._version_of = {}
        other._done = self._done.copy()
        other._chains = self._chains.copy()
        other._operands = self._operands.copy()
        return other

    def reading(self, written: Mapping[int, Node]) -> Grounder:
        """A grounder for the middle of a step, where these cells have new values."""
        other = copy.copy(self)
        other._written = {**self._written, **written}
        other._version_of = {}
        other._chains = {}
        other._writes_by_bit = None
        return other

    def ground(self, expr: Expr, env: Environment, after: bool = False) -> Node:
        """Ground ``expr`` with the raw values of ``env``, keyed by symbol uid. ``after`` reads the next state."""
        shape, free, reads = self._shapes.of(expr)
        version = self._version_of.get(reads)
        if version is None:
            version = self._version(reads)
            self._version_of[reads] = version
        key = (shape, after, version, *map(env.__getitem__, free))
        found = self._done.get(key)
        if found is None:
            found = self._build(expr, env, after)
            self._done[key] = found
        return found

    def _version(self, reads: int) -> int:
        """A number for the values that the step has written so far to the variables ``reads``. 0 is for none."""
        if self._writes_by_bit is None:
            self._writes_by_bit = {}
            for cell, new in self._written.items():
                bit = self._shapes.bit(self.numbers.variables[cell])
                self._writes_by_bit.setdefault(bit, []).append((cell, new))
        relevant = [writes for bit, writes in self._writes_by_bit.items() if bit & reads]
        return self._versions.setdefault(frozenset().union(*relevant), len(self._versions))

    def bindings(
        self, symbols: tuple[Symbol, ...], env: Environment, ranges: Sequence[Sequence[int]] = ()
    ) -> Iterator[Environment]:
        """``env`` extended by every combination of values of ``symbols``, or of their ``ranges`` if given."""
        for values in itertools.product(*(ranges or (self.machine.values(symbol.domain) for symbol in symbols))):
            yield {**env, **{symbol.uid: value for symbol, value in zip(symbols, values, strict=True)}}

    def read(self, cell: int, after: bool = False) -> Node:
        """The value of cell number ``cell``."""
        if cell in self._written:
            return self._written[cell]
        variable = self.numbers.variables[cell]
        if variable.is_local:
            return self.graph.false if variable.domain is bool else self.graph.const(0)
        return self.graph.cell(cell, self._values[variable.name], variable.domain is bool, after)

    def position(self, indices: tuple[Expr, ...], env: Environment) -> tuple[int, ...]:
        """Concrete element positions: a variable is indexed by symbols only."""
        return tuple(env[index.uid] if isinstance(index, Symbol) else self._position(index) for index in indices)

    def _position(self, index: Expr) -> int:
        raise SpecError(f"an index is an element, found {index!r}", index.at)

    def _build(self, expr: Expr, env: Environment, after: bool) -> Node:
        """Ground ``expr`` without the cache. Setting ``graph.at`` gives an overflow its line in the spec."""
        graph = self.graph
        match expr:
            case Const(raw=raw):
                return graph.truth(bool(raw)) if expr.type == BOOL else graph.const(raw)
            case Symbol(uid=uid):
                return graph.truth(bool(env[uid])) if expr.type == BOOL else graph.const(env[uid])
            case Read(variable=variable, indices=indices):
                return self.read(self.numbers.of(variable, self.position(indices, env)), after)
            case Lookup(table=table, indices=indices):
                return graph.const(table.values[self.position(indices, env)])
            case After(body=body):
                return self.ground(body, env, True)
            case Ite(condition=condition, then=then, otherwise=otherwise):
                parts = [self.ground(operand, env, after) for operand in (condition, then, otherwise)]
                graph.at = expr.at
                return graph.ite(*parts)
            case Op(op="&" | "|" as op):
                parts = self._chain(expr, op, env, after)
                return graph.both(parts) if op == "&" else graph.either(parts)
            case Op(op=op, args=args):
                parts = [self.ground(operand, env, after) for operand in args]
                graph.at = expr.at
                return applied(graph, op, parts)
            case Quantified(kind=kind, symbols=symbols, body=body):
                parts = [
                    self.ground(body, inner, after)
                    for inner in self.bindings(symbols, env, bound_values(self.machine, expr))
                ]
                graph.at = expr.at
                return self._fold(kind, parts)
            case Let():
                return self._let(expr, expr.environment(env), after)
        raise TypeError(f"not an expression: {expr!r}")

    def _chain(self, expr: Expr, op: str, env: Environment, after: bool) -> list[Node]:
        """Ground the operands of a chain of ``op``. Stored certificates need it to continue inside an encoding."""
        chain = id(expr), op
        if chain not in self._operands:
            self._operands[chain] = expr, operands(expr, op)
        parts = []
        for operand in self._operands[chain][1]:
            if isinstance(operand, Let) and operand.definition.is_encoding:
                inner = operand.environment(env)
                key = (operand.definition, op, after, *inner.values())
                if key not in self._chains:
                    self._chains[key] = self._chain(operand.definition.body, op, inner, after)
                parts += self._chains[key]
            else:
                parts.append(self.ground(operand, env, after))
        return parts

    def _let(self, use: Let, env: Environment, after: bool) -> Node:
        """Ground the use of a definition. One with writes is a guard that is read after them.

        That guard is also true if the writes that decide it clash, so that the step is taken and its fault is reported.
        """
        definition = use.definition
        if not definition.updates:
            return self.ground(definition.body, env, after)
        # Under after(), the writes apply to the next state.
        start = self.reading({cell: self.read(cell, True) for cell in range(len(self.cells))}) if after else self
        effect = Effect(start, definition, env)
        deciding = {(update.stage, id(update.variable)) for update in definition.deciding}
        pairs = zip(effect.clashing, effect.clashes, strict=True)
        clashes = [clash for written, clash in pairs if written in deciding or self.every_clash_enables]
        return self.graph.either([*clashes, effect.afterwards().ground(definition.body, env)])

    def _fold(self, kind: str, parts: list[Node]) -> Node:
        """Combine the cases of a quantifier."""
        graph = self.graph
        match kind:
            case "all":
                return graph.both(parts)
            case "any":
                return graph.either(parts)
            case "sum":
                return graph.fold(graph.add, parts)
            case "count":
                return graph.fold(graph.add, [graph.integer(part) for part in parts])
            case "min":
                return graph.fold(graph.least, parts)
            case "max":
                return graph.fold(graph.greatest, parts)
        raise ValueError(f"unknown quantifier {kind!r}")


def applied(graph: Graph, op: str, args: list[Node]) -> Node:
    """Apply an operator of the language to the operands ``args``."""
    match op:
        case "+":
            return graph.add(*args)
        case "-":
            return graph.sub(*args)
        case "*":
            return graph.mul(*args)
        case "//":
            return graph.div(args[0], args[1].value)
        case "%":
            return graph.mod(args[0], args[1].value)
        case "==":
            return graph.equal(*args)
        case "!=":
            return graph.no(graph.equal(*args))
        case "<":
            return graph.less(*args)
        case "<=":
            return graph.no(graph.less(args[1], args[0]))
        case ">":
            return graph.less(args[1], args[0])
        case ">=":
            return graph.no(graph.less(*args))
        case "=>":
            return graph.either([graph.no(args[0]), args[1]])
        case "~":
            return graph.no(args[0])
    raise ValueError(f"unknown operator {op!r}")
