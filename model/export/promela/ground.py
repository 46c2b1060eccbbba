"""Unrolls a spec's expressions into Promela terms.

It shares no code with the explorer's lowering, so that Spin can expose a fault there.
"""

import copy
import functools
import itertools
from collections.abc import Iterator, Mapping, Sequence

from model.export.after import without_after
from model.export.promela import terms
from model.export.promela.terms import Term
from model.export.promela.writes import Scratch, effect
from model.language import After, Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, SpecError, Symbol
from model.language.machine.passes import CellNumbers
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.types import BOOL, EnumType, domain_type
from model.language.terms.walking import in_scope, operands, walk

Environment = Mapping[int, int]
MOST = 2**31 - 1
"""Spin's integers have 32 bits."""
_LONGEST = 1_000_000
_LONGEST_REPEATED = 2_000
_SHORT = 30


class NeedsStatements(Exception):
    """A guard or property cannot be one expression: it follows writes, or would repeat a long named value."""


class Grounder:
    """Unrolls the expressions of one machine. ``cells`` has each cell's term, and ``members`` the names of enum
    members."""

    def __init__(self, machine: Machine, cells: list[str], members: Mapping[type, list[str]]) -> None:
        self.machine = machine
        self.members = members
        self.numbers = CellNumbers(machine)
        self._written: dict[int, Term] = {}
        self._scratch: Scratch | None = None
        self.cells = [self._cell(n, text) for n, text in enumerate(cells)]
        self._free: dict[int, tuple[Expr, tuple[int, ...]]] = {}
        self._known: dict[tuple[int, tuple[int, ...]], Term] = {}

    def _cell(self, number: int, text: str) -> Term:
        values = self.machine.values(self.numbers.variables[number].domain)
        return terms.cell(text, number, values.start, values.stop - 1)

    def bindings(
        self, symbols: tuple[Symbol, ...], env: Environment, ranges: Sequence[Sequence[int]] = ()
    ) -> Iterator[Environment]:
        """``env`` extended by every combination of values of ``symbols``, or of their ``ranges`` if given."""
        for values in itertools.product(*(ranges or (self.machine.values(s.domain) for s in symbols))):
            yield {**env, **{s.uid: v for s, v in zip(symbols, values, strict=True)}}

    def ground(self, expr: Expr, env: Environment) -> Term:
        """``expr`` before the step."""
        key = (id(expr), tuple(env[uid] for uid in self.free(expr)))
        found = self._known.get(key)
        if found is None:
            found = self._known[key] = self._checked(self._build(expr, env, None), expr)
        return found

    def after(self, expr: Expr, env: Environment, new: Mapping[int, Term]) -> Term:
        """``expr``, in which ``after`` reads the written cells from ``new``."""
        if not any(isinstance(part, After) for part in walk(expr)):
            return self.ground(expr, env)
        return self._checked(self._build(expr, env, new), expr)

    def _checked(self, term: Term, expr: Expr) -> Term:
        if not -MOST <= term.low <= term.high <= MOST:
            raise SpecError(
                f"Spin's integers have 32 bits, but this expression ranges from {term.low} to {term.high}", expr.at
            )
        if len(term.text) > _LONGEST:
            raise SpecError(f"this expression expands to more than {_LONGEST:,} characters", expr.at)
        return term

    def free(self, expr: Expr) -> tuple[int, ...]:
        """The uids of the symbols that ``expr`` depends on."""
        known = self._free.get(id(expr))
        if known is None:
            own = {expr.uid} if isinstance(expr, Symbol) else {u for c in in_scope(expr) for u in self.free(c)}
            if isinstance(expr, Quantified):
                own -= {s.uid for s in expr.symbols}
            known = self._free[id(expr)] = (expr, tuple(sorted(own)))
        return known[1]

    def position(self, indices: tuple[Expr, ...], env: Environment) -> tuple[int, ...]:
        """The elements that ``indices``, which are symbols, stand for."""
        return tuple(env[i.uid] for i in indices if isinstance(i, Symbol))

    def _build(self, expr: Expr, env: Environment, new: Mapping[int, Term] | None) -> Term:
        def part(each: Expr, inner: Environment = env) -> Term:
            return self.ground(each, inner) if new is None else self.after(each, inner, new)

        match expr:
            case Const(raw=raw):
                return self.value(expr.type, raw)
            case Symbol(uid=uid):
                return self.value(expr.type, env[uid])
            case Read(variable=variable, indices=indices):
                return self.read(self.numbers.of(variable, self.position(indices, env)))
            case Lookup(table=table, indices=indices):
                return terms.number(table.values[self.position(indices, env)])
            case After(body=body):
                assert new is not None, "after() outside a step property"
                return self._read_after(body, env, new)
            case Ite(condition=c, then=t, otherwise=e):
                return terms.choice(part(c), part(t), part(e))
            case Quantified(kind=kind, symbols=symbols, body=body):
                return _fold(
                    kind, [part(body, inner) for inner in self.bindings(symbols, env, bound_values(self.machine, expr))]
                )
            case Op(op="&" | "|" | "+" as op):
                return _chain(op, [part(each) for each in operands(expr, op)])
            case Op(op=op, args=args):
                return _apply(op, [part(each) for each in args])
            case Let():
                return self._let(expr, expr.environment(env))
        raise TypeError(f"not an expression: {type(expr).__name__}")

    def _let(self, use: Let, env: Environment) -> Term:
        definition, scratch = use.definition, self._scratch
        if scratch is None:
            if definition.deciding or len((value := self.ground(definition.body, env)).text) > _LONGEST_REPEATED:
                raise NeedsStatements
            return value
        if definition.deciding:
            values, clash = effect(self, scratch, definition.deciding, env)
            afterwards = self.reading({cell: scratch.keep(each) for cell, each in values.items()})
            value = terms.either([clash, afterwards.ground(definition.body, env)])
        else:
            value = self.ground(definition.body, env)
        return scratch.keep(value) if len(value.text) > _SHORT else value

    def read(self, cell: int) -> Term:
        """The value of a cell. A local one starts as 0."""
        if cell in self._written:
            return self._written[cell]
        return self.cells[cell] if cell < len(self.cells) else self.value_in(cell, 0)

    def using(self, scratch: Scratch) -> Grounder:
        """A grounder that keeps named values in ``scratch``."""
        other = self.reading({})
        other._scratch = scratch
        return other

    def _read_after(self, expr: Expr, env: Environment, new: Mapping[int, Term]) -> Term:
        """All of ``expr`` in the state after the step."""
        return self.reading(new)._build(without_after(expr), env, None)

    def reading(self, new: Mapping[int, Term]) -> Grounder:
        """A grounder in which these cells have new values."""
        other = copy.copy(self)
        other._written, other._known = {**self._written, **new}, {}
        return other

    def value(self, kind: object, raw: int) -> Term:
        """A constant, by name where it has one."""
        if isinstance(kind, EnumType):
            return terms.number(raw, self.members[kind.cls][raw])
        return terms.truth(bool(raw)) if kind == BOOL else terms.number(raw)

    def value_in(self, cell: int, raw: int) -> Term:
        """``raw`` as a value of a cell."""
        return self.value(domain_type(self.numbers.variables[cell].domain), raw)


def _chain(op: str, parts: list[Term]) -> Term:
    if op == "+":
        return functools.reduce(terms.add, parts)
    return terms.both(parts) if op == "&" else terms.either(parts)


def _fold(kind: str, parts: list[Term]) -> Term:
    match kind:
        case "all":
            return terms.both(parts)
        case "any":
            return terms.either(parts)
        case "min":
            return functools.reduce(terms.least, parts)
        case "max":
            return functools.reduce(terms.greatest, parts)
    return functools.reduce(terms.add, map(_as_number, parts))


def _as_number(part: Term) -> Term:
    """Booleans are 0 or 1 in Promela; only constants need converting."""
    return terms.number(part.low) if part.text in ("true", "false") else part


def _apply(op: str, x: list[Term]) -> Term:
    match op:
        case "-":
            return terms.subtract(*x)
        case "*":
            return terms.multiply(*x)
        case "//":
            return terms.divide(x[0], x[1].low)
        case "%":
            return terms.modulo(x[0], x[1].low)
        case "==":
            return terms.equal(*x)
        case "!=":
            return terms.different(*x)
        case "<":
            return terms.less(*x)
        case "<=":
            return terms.at_most(*x)
        case ">":
            return terms.less(x[1], x[0])
        case ">=":
            return terms.at_most(x[1], x[0])
        case "=>":
            return terms.either([terms.negation(x[0]), x[1]])
        case "~":
            return terms.negation(x[0])
    raise ValueError(f"unknown operator {op!r}")
