"""Translates an expression of the spec into a z3 formula without quantifiers or sums.

Operators translate directly. Everything else becomes an unknown, with *clauses* that say what is known of it:

| Expression | Formula | Clauses |
|---|---|---|
| A `Read` of a cell, ``held[j]`` | The function ``held``, applied | It is within its range |
| A `Lookup` in a constant table | Likewise | It is one of the table's values |
| ``any_(runs[j] for j in Job)`` | A new boolean | If it is true, a new *witness* job runs |
| ``all_(runs[j] for j in Job)`` | A new boolean | If it is true, each job runs; `Universals` notes that for later |
| ``sum_(held[j] for j in Job)`` | A *counter*: an unknown number | None here; see `counter_laws` |

The *polarity* of a condition is ``+`` if it is asserted, ``-`` if it is denied, and ``=`` for both. A quantifier gets
only the clauses that its polarity needs. An `Env` gives the z3 term of each bound variable, such as ``j``.

`Signature` has what all queries on one spec share. A parameter or table is *open* there if the proof covers all its
values. An *end* is a bound of a variable's range. A proof must prove an end to use it, so its clause is under a
*switch*: a boolean that a query may assume.
"""

import itertools
import operator
from typing import Final, NamedTuple

import z3

from model.language import Const, Expr, Ite, Lookup, Op, Quantified, Read, Symbol
from model.language.data.mappings import MappingTable
from model.language.terms.types import BOOL, SortType
from model.language.terms.variables import Parameter
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import Unreadable, no
from model.prove.any_size.logic.links import deciding_link
from model.prove.any_size.logic.named_elements import Env, NamedElements
from model.prove.any_size.logic.products import Factor, Products, is_nonlinear
from model.prove.any_size.logic.universals import Extreme, Implied, Pattern, Universal, Universals

OPPOSITE: Final = {"+": "-", "-": "+", "=": "="}
"""The polarity of a condition under a negation."""

_OPERATORS: Final = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "//": operator.truediv,  # z3's division of integers, which rounds down for a positive divisor
    "%": operator.mod,
}
_MAX_FORMULAS: Final = 30_000
"""Encoding this many subformulas takes several seconds. Nested quantifiers over several sorts can need millions."""


class TooLarge(Exception):
    """A query has more formulas than it may have."""


class Counter(NamedTuple):
    """The unknown ``term`` stands for the sum ``expr``, whose free symbols have the terms of ``env``."""

    term: Formula
    expr: Quantified
    env: Env


class _Encoded(NamedTuple):
    """Keeps ``expr`` and ``env`` alive, because the key of the cache has their ids."""

    expr: Expr
    env: Env
    formula: Formula


class Encoder:
    """Encodes the expressions of one query, appending to its ``clauses``, and each new constant to its ``unknowns``.

    If it ``is_opaque``, a quantifier is an uninterpreted function of its free symbols, without any clause.
    """

    def __init__(
        self,
        signature: Signature,
        elements: NamedElements,
        universals: Universals,
        products: Products,
        *,
        clauses: list[Formula],
        unknowns: list[Formula],
        is_opaque: bool,
    ) -> None:
        self.reads: Final[dict[str, tuple[Formula, Read]]] = {}
        """The cells that occur, by the id of their term."""
        self.counters: Final[dict[str, Counter]] = {}
        """The sums that occur, by the id of their term."""
        self.parameters: Final[dict[int, tuple[Formula, str]]] = {}
        """The open parameters that occur, by the id of their term: that term, and the parameter's name."""
        self.generation = 0
        """That of the elements for which a fact is being stated. Its witnesses get the next; see `named_elements`."""
        self.is_opaque: Final = is_opaque
        self._signature: Final = signature
        self._elements: Final = elements
        self._universals: Final = universals
        self._products: Final = products
        self._clauses: Final = clauses
        self._unknowns: Final = unknowns
        self._known: Final[dict[tuple[int | str, tuple[int, ...], str], _Encoded]] = {}
        """Each encoded expression, by its name, the ids of its elements and its polarity."""

    def continue_from(self, other: Encoder) -> None:
        """Know what ``other`` has encoded, without repeating its clauses."""
        self.reads.update(other.reads)
        self.counters.update(other.counters)
        self.parameters.update(other.parameters)
        self._known.update(other._known)

    def check_size(self) -> None:
        """Raise TooLarge, or OutOfTime at the deadline."""
        self._signature.deadline.check()
        if len(self._known) + len(self._clauses) > _MAX_FORMULAS:
            raise TooLarge

    def leaves(self) -> list[Formula]:
        """The terms whose values determine those of all clauses."""
        known = self._known.values()
        found = [formula for expr, _, formula in known if isinstance(expr, Read | Lookup | Quantified)]
        found += [formula for expr, _, formula in known if is_ordering(expr) or is_nonlinear(expr)]
        found += [term for counter in self.counters.values() for term in counter.env.values() if z3.is_int(term)]
        for pool in self._elements.by_sort.values():
            found += [first.term == second.term for first, second in itertools.combinations(pool, 2)]
        return list({term.get_id(): term for term in found}.values())

    def truth(self, expr: Expr, env: Env, sign: str = "+") -> Formula:
        """Encode a condition that has the polarity ``sign``."""
        return self._encoded(expr, env, sign)

    def number(self, expr: Expr, env: Env) -> Formula:
        """Encode a number, a member of an enum, or an element."""
        return self._encoded(expr, env, "=")

    def _encoded(self, expr: Expr, env: Env, sign: str) -> Formula:
        """`_encode`, cached by the expression, the terms of its free symbols and the polarity."""
        if isinstance(expr, Symbol):
            return env[expr.uid]
        name: int | str
        if isinstance(expr, Quantified | Read | Lookup):
            # Equal quantifiers share their witnesses, wherever they are written.
            canonical = self._signature.name(expr)
            name = canonical.text
            relevant = {symbol.uid: env[symbol.uid] for symbol in canonical.free}
        else:
            name = id(expr)
            relevant = {uid: env[uid] for uid in self._signature.free(expr)}
        key = (name, tuple(term.get_id() for term in relevant.values()), sign)
        if key not in self._known:
            self._signature.deadline.check()
            self._known[key] = _Encoded(expr, relevant, self._encode(expr, relevant, sign))
        return self._known[key].formula

    def _encode(self, expr: Expr, env: Env, sign: str) -> Formula:
        match expr:
            case Const(raw=raw):
                terms = self._signature.terms
                return terms.truth(bool(raw)) if expr.type == BOOL else terms.constant(raw)
            case Read():
                return self._read(expr, env)
            case Lookup():
                return self._lookup(expr, env)
            case Ite(condition=condition, then=then, otherwise=otherwise):
                test = self.truth(condition, env, "=")
                if expr.type == BOOL:
                    return z3.If(test, self.truth(then, env, sign), self.truth(otherwise, env, sign))
                return z3.If(test, self.number(then, env), self.number(otherwise, env))
            case Quantified(kind="sum"):
                return self._counter(expr, env)
            case Quantified():
                return self._quantified(expr, env, sign)
            case Op():
                return self._op(expr, env, sign)
        raise Unreadable(f"{expr!r} is not supported with --any-size", expr.at)

    def _op(self, expr: Op, env: Env, sign: str) -> Formula:
        op, args = expr.op, expr.args
        if op == "~":
            return z3.Not(self.truth(args[0], env, OPPOSITE[sign]))
        if op == "=>":
            return z3.Or(z3.Not(self.truth(args[0], env, OPPOSITE[sign])), self.truth(args[1], env, sign))
        if op in ("&", "|"):
            parts = [self.truth(arg, env, sign) for arg in args]
            return z3.And(parts) if op == "&" else z3.Or(parts)
        if is_nonlinear(expr):
            first, second = (self._factor(operand, env) for operand in args)
            return self._products.apply(op, first, second)
        left, right = (self.truth(arg, env, "=") if arg.type == BOOL else self.number(arg, env) for arg in args)
        if is_ordering(expr):
            left, right = self._positions(left, right)
        return _OPERATORS[op](left, right)

    def _factor(self, expr: Expr, env: Env) -> Factor:
        return Factor(self.number(expr, env), frozenset(env[uid].get_id() for uid in self._signature.free(expr)))

    def _positions(self, first: Formula, second: Formula) -> list[Formula]:
        """The places of two elements in the order of their sort. Only equal elements share a place."""
        places = [self._signature.function(f"place in {first.sort().name()}", [e], False) for e in (first, second)]
        self._clauses.append(z3.Implies(places[0] == places[1], first == second))
        return places

    def _lookup(self, lookup: Lookup, env: Env) -> Formula:
        """An entry of a constant table. The table at other sizes is unknown, so an entry may have any of its values.

        A fixed map is a table over two sorts, whose entry is 1 if the second element is the image of the first.
        """
        table = lookup.table
        if isinstance(table, MappingTable):
            source, target = (self.number(index, env) for index in lookup.indices)
            mapped = z3.Function(table.name, source.sort(), target.sort())(source)
            self._elements.image(table, source)
            return z3.If(mapped == target, 1, 0)
        found = self._signature.function(table.name, [self.number(i, env) for i in lookup.indices], False)
        if table.name not in self._signature.open:
            self._clauses.append(z3.Or([found == value for value in sorted(set(table.values.values()))]))
        elif isinstance(table, Parameter):
            self._bound_parameter(table.label, found)
        elif entries := self._signature.known.entries.get(table.name):  # without these, the entry may be any number
            self._clauses.append(z3.Or([found == self.number(entry, {}) for entry in entries]))
        return found

    def _bound_parameter(self, name: str, value: Formula) -> None:
        """State the bounds of an open parameter. With the first one, also state the condition under which the spec
        accepts its parameters."""
        if value.get_id() in self.parameters:
            return
        is_first = not self.parameters
        self.parameters[value.get_id()] = (value, name)
        least, most = self._signature.known.bounds[name]
        self._clauses.append(value >= least if most is None else z3.And(value >= least, value <= most))
        if is_first and self._signature.known.accepted is not None:
            self._clauses.append(self.truth(self._signature.known.accepted, {}))

    def _read(self, read: Read, env: Env) -> Formula:
        """A cell. An enum always has one of its values, but a number is in its range only under the switches."""
        found = self._signature.function(
            read.variable.name, [self.number(i, env) for i in read.indices], read.type == BOOL
        )
        key = str(found.get_id())
        if key not in self.reads:
            self.reads[key] = (found, read)
            if read.type != BOOL and not isinstance(read.variable.domain, range):
                values = self._signature.machine.values(read.variable.domain)
                self._clauses.append(z3.And(values.start <= found, found < values.stop))
            for end in self._signature.ends[read.variable.name]:
                bound = self.number(end.bound, {})
                is_within = found <= bound if end.is_upper else found >= bound
                self._clauses.append(z3.Implies(self._signature.switch(end), is_within))
        return found

    def _counter(self, expr: Quantified, env: Env) -> Formula:
        term = self._uninterpreted(expr, env, is_boolean=False)
        self.counters.setdefault(str(term.get_id()), Counter(term, expr, env))
        return term

    def _uninterpreted(self, expr: Quantified, env: Env, *, is_boolean: bool) -> Formula:
        """A function that is named after ``expr``, applied to its free symbols."""
        name = self._signature.name(expr)
        return self._signature.function(name.text, [env[symbol.uid] for symbol in name.free], is_boolean)

    def _quantified(self, expr: Quantified, env: Env, sign: str) -> Formula:
        """Encode an ``all``, ``any``, ``min`` or ``max``."""
        if self.is_opaque:
            return self._uninterpreted(expr, env, is_boolean=expr.type == BOOL)
        if (at_image := self.at_image(expr, env)) is not None:
            return self.truth(expr.body, at_image, sign)
        if expr.kind in ("min", "max"):
            return self._extreme(expr, env)
        return self._all_or_any(expr, env, sign)

    def at_image(self, expr: Quantified, env: Env) -> Env | None:
        """If a map selects the one element that decides ``expr``, then ``env`` with that element; see `links`."""
        link = deciding_link(expr)
        if link is None:
            return None
        return {**env, expr.symbols[0].uid: self._elements.image(link.table, env[link.source.uid])}

    def _extreme(self, expr: Quantified, env: Env) -> Formula:
        """A min or max equals the body at a witness, and bounds it at all elements."""
        extreme = self._signature.terms.variable(f"{expr.kind}!{next(self._signature.fresh)}")
        self._unknowns.append(extreme)
        value = self.number(expr.body, self._elements.with_witnesses(expr.symbols, env, self.generation))
        self._clauses.append(extreme == value)
        bounds = Extreme(bound=extreme, body=expr.body, is_greatest=expr.kind == "max")
        self._universals.add(Universal(symbols=expr.symbols, statement=bounds, env=env, generation=self.generation))
        return extreme

    def _all_or_any(self, expr: Quantified, env: Env, sign: str) -> Formula:
        """A new boolean. Its polarity says whether we need what follows if it is true, if it is false, or both."""
        is_true = self._signature.terms.condition(f"{expr.kind}!{next(self._signature.fresh)}")
        self._unknowns.append(is_true)
        if sign != "-":
            if_true = Implied(condition=is_true, body=expr.body)
            if expr.kind == "all":
                self._holds_for_all(expr, if_true, env)
            else:
                self._holds_for_witness(expr, if_true, env)
        if sign != "+":
            if_false = Implied(condition=z3.Not(is_true), body=expr.body, is_negated=True)
            if expr.kind == "all":
                self._holds_for_witness(expr, if_false, env)
            else:
                self._holds_for_all(expr, if_false, env)
        return is_true

    def _holds_for_all(self, expr: Quantified, statement: Implied, env: Env) -> None:
        as_all = Quantified("all", expr.symbols, no(expr.body)) if statement.is_negated else expr
        self._universals.conditions.append((statement.condition, as_all, env))
        self._universals.add(Universal(symbols=expr.symbols, statement=statement, env=env, generation=self.generation))

    def _holds_for_witness(self, expr: Quantified, statement: Implied, env: Env) -> None:
        self.state(statement, self._elements.with_witnesses(expr.symbols, env, self.generation))

    def state(self, statement: Implied | Extreme | Pattern, env: Env) -> None:
        """Add the clause that ``statement`` holds for the elements of ``env``."""
        match statement:
            case Implied(condition=condition, body=body, is_negated=is_negated):
                formula = self.truth(body, env, "-" if is_negated else "+")
                self._clauses.append(z3.Implies(condition, z3.Not(formula) if is_negated else formula))
            case Extreme(bound=bound, body=body, is_greatest=is_greatest):
                value = self.number(body, env)
                self._clauses.append(bound >= value if is_greatest else bound <= value)
            case Pattern():
                for leaf in statement.leaves.values():
                    self.number(leaf, env)  # for the clauses that this adds
                self._clauses.append(statement.filled(env))


def is_ordering(expr: Expr) -> bool:
    """Whether ``expr`` compares the places of two elements."""
    return isinstance(expr, Op) and expr.op in ("<", "<=", ">", ">=") and isinstance(expr.args[0].type, SortType)
