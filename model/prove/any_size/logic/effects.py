"""Weakest preconditions: an expression after a step, rewritten over the state before it.

Initialisation is modelled as a step that overwrites an arbitrary state.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from model.language import Action, After, Const, Expr, Location, Machine, Op, Quantified, Read, Sort, Symbol, Update
from model.language.terms.types import BOOL
from model.language.terms.variables import OneOf
from model.language.terms.walking import children
from model.parameters.family.sizes import uniform_start
from model.parameters.smt.signature import Start
from model.parameters.smt.terms import (
    FALSE,
    TRUE,
    ZERO,
    Unreadable,
    all_of,
    both,
    either,
    fresh_like,
    freshened,
    ite_of,
    no,
    plus,
    rebuilt,
    replaced,
    same,
)
from model.prove.any_size.logic.products import is_parameter, is_product, multiplied_out
from model.prove.any_size.logic.sums import Sums


@dataclass(eq=False)
class SymbolicStep:
    """An action with arbitrary arguments, initialisation, or stuttering.

    ``guards`` are in normal form. ``written`` are the variables that it may change, and ``known`` are further facts
    about the state before it.
    """

    action: Action | None
    sums: Sums
    reads: Callable[[Read], Expr]
    written: frozenset[str]
    guards: tuple[Expr, ...] = ()
    known: tuple[tuple[tuple[Sort, ...], Expr], ...] = ()
    is_start: bool = False
    _after: dict[int, tuple[Expr, Expr]] = field(default_factory=dict)

    @property
    def name(self) -> str:
        """Such as ``allocate(a, n)``."""
        if self.action is None:
            return "the start" if self.is_start else "a state"
        return f"{self.action.name}({', '.join(s.name for s in self.action.symbols)})"

    @property
    def symbols(self) -> tuple[Symbol, ...]:
        """The action's arguments."""
        return () if self.action is None else self.action.symbols

    def after(self, expr: Expr) -> Expr:
        """The value of ``expr`` after the step, in normal form."""
        if id(expr) not in self._after:
            self._after[id(expr)] = (expr, self._of(expr))
        return self._after[id(expr)][1]

    def _of(self, expr: Expr) -> Expr:
        if isinstance(expr, Read):
            return self.reads(expr)
        if isinstance(expr, Quantified) and self._has_argument_among(expr.symbols):
            return self.after(freshened(expr))
        if isinstance(expr, Quantified) and all(isinstance(s, Sort) for s in expr.symbols):
            return self.sums.normal(rebuilt(expr, (self.after(expr.body),)))
        below = children(expr)
        parts = [self.after(each) for each in below]
        if is_product(expr) and any(map(is_parameter, below)):
            return multiplied_out(*parts)
        return rebuilt(expr, parts) if below else expr

    def _has_argument_among(self, symbols: tuple[Symbol, ...]) -> bool:
        """If so, a quantifier over ``symbols`` would capture the argument in the values that the step writes."""
        return any(symbol.uid == argument.uid for symbol in symbols for argument in self.symbols)

    def goal(self, symbols: tuple[Sort, ...], body: Expr) -> Goal:
        """After the step, ``body`` holds for all ``symbols``."""
        if not self._has_argument_among(symbols):
            return Goal(symbols, self.after(body))
        fresh = {symbol.uid: type(symbol)(symbol.name) for symbol in symbols}
        return Goal(tuple(fresh.values()), self.after(replaced(body, fresh)))

    def across(self, expr: Expr) -> Expr:
        """A step property in normal form, with `After` eliminated."""
        if isinstance(expr, After):
            return self.after(expr.body)
        below = children(expr)
        parts = [self.across(each) for each in below]
        if all(a is b for a, b in zip(below, parts, strict=True)):
            return self.sums.normal(expr)
        return self.sums.normal(rebuilt(expr, parts))


def step_of(action: Action, sums: Sums) -> SymbolicStep:
    """``action`` as a step. Unreadable for writes that are not one cell for each element."""
    if action.later_stages:
        raise Unreadable(f"{action.name} uses in_order, then() or local(), which need a fixed size ({action.at})")
    effects: dict[str, list[_Write]] = {}
    for update in action.updates:
        effects.setdefault(update.variable.name, []).append(_Write(update, sums))

    def reads(read: Read) -> Expr:
        value: Expr = read
        for write in effects.get(read.variable.name, ()):
            value = write.of(value, read.indices)
        return sums.normal(value)

    guards = tuple(sums.normal(freshened(g.condition)) for g in action.guards)
    return SymbolicStep(action, sums, reads, frozenset(effects), guards)


class _Write:
    """One update, for any cell that it may write."""

    def __init__(self, update: Update, sums: Sums) -> None:
        self._update: Final = update
        used = [i for i in update.indices if any(i is b for b in update.binders)]
        self._spare: Final = tuple(b for b in update.binders if not any(b is i for i in used))
        if self._spare and not update.adds:
            names = ", ".join(b.name for b in self._spare)
            raise Unreadable(f"{update.variable.name} is assigned in the same cell once for each {names}", update.at)

    def of(self, value: Expr, indices: tuple[Expr, ...]) -> Expr:
        """The new value of the cell at ``indices``, given the ``value`` that other writes leave."""
        update = self._update
        spare = tuple(map(fresh_like, self._spare))  # ``indices`` may name the loop's own symbols
        by: dict[int, Expr] = {old.uid: new for old, new in zip(self._spare, spare, strict=True)}
        hits: Expr = TRUE
        for mine, theirs in zip(update.indices, indices, strict=True):
            assert isinstance(mine, Symbol)
            bound = any(mine is b for b in update.binders)
            if bound and mine.uid not in by:
                by[mine.uid] = theirs
            else:
                hits = both(hits, same(by.get(mine.uid, mine), theirs))
        condition = both(hits, replaced(freshened(update.condition), by))
        new = replaced(freshened(update.value), by)
        if not update.adds:
            return ite_of(condition, new, value)
        added = ite_of(condition, new, ZERO)
        return plus(value, Quantified("sum", spare, added) if spare else added)


def start_of(machine: Machine, sums: Sums, starts: Mapping[str, Start] | None = None) -> SymbolicStep:
    """Initialisation as a step, with the open initial values in ``starts``. Raises Unreadable if the elements of a sort
    start differently."""
    values: dict[str, OneOf] = {}
    known: list[tuple[tuple[Sort, ...], Expr]] = []
    for variable in machine.variables:
        one_of = uniform_start(machine, variable)
        values[variable.name] = one_of
        if len(one_of.values) > 1:
            symbols = tuple(s(s.__name__.lower()) for s in variable.sorts)
            options: Expr = FALSE
            for value in one_of.values:
                options = either(options, is_value(Read(variable, symbols), value))
            known.append((symbols, options))

    def reads(read: Read) -> Expr:
        if starts and read.variable.name in starts:
            return starts[read.variable.name](read.indices)
        choices = values[read.variable.name].values
        return Const(choices[0]) if len(choices) == 1 else read

    start = SymbolicStep(None, sums, reads, frozenset(values), known=tuple(known), is_start=True)
    constraints = [((), start.after(freshened(each.condition))) for each in machine.initial_constraints]
    return SymbolicStep(None, sums, reads, frozenset(values), known=(*known, *constraints), is_start=True)


def staying(sums: Sums) -> SymbolicStep:
    """The stuttering step, for conditions that must follow from the invariant alone."""
    return SymbolicStep(None, sums, lambda read: read, frozenset())


def is_value(read: Expr, value: object) -> Expr:
    """``read`` has ``value``."""
    if read.type == BOOL:
        return read if value else no(read)
    return same(read, Const(value))  # type: ignore[arg-type]


@dataclass(frozen=True, slots=True)
class Goal:
    """A condition that a step must establish for all ``symbols``, in normal form over the state before it."""

    symbols: tuple[Sort, ...]
    condition: Expr
    at: Location | None = None


def write_goals(step: SymbolicStep) -> list[Goal]:
    """No cell is set twice, or set and added to."""
    goals = []
    updates = () if step.action is None else step.action.updates
    for number, first in enumerate(updates):
        for second in updates[number:]:
            if first.variable is not second.variable or (first.adds and second.adds):
                continue
            mine, by_mine = _renamed(first)
            theirs, by_theirs = _renamed(second)
            if first is second and not mine:
                continue
            here = [replaced(i, by_mine) for i in first.indices]
            there = [replaced(i, by_theirs) for i in second.indices]
            clash = all_of(
                [
                    *(same(a, b) for a, b in zip(here, there, strict=True)),
                    replaced(first.condition, by_mine),
                    replaced(second.condition, by_theirs),
                ]
            )
            if first is second:
                clash = both(clash, no(all_of(same(a, b) for a, b in zip(mine, theirs, strict=True))))
            if clash is not FALSE:
                goals.append(Goal((*mine, *theirs), step.sums.normal(freshened(no(clash))), second.at))
    return goals


def _renamed(update: Update) -> tuple[tuple[Sort, ...], dict[int, Expr]]:
    """Fresh symbols for the binders of ``update``, so that two of its writes can be compared."""
    fresh = tuple(type(b)(b.name) for b in update.binders if isinstance(b, Sort))
    return fresh, {b.uid: f for b, f in zip(update.binders, fresh, strict=True)}


def parts_of(condition: Expr) -> list[tuple[tuple[Sort, ...], Expr]]:
    """Split ``condition`` at conjunctions and outer universal quantifiers."""
    match condition:
        case Op(op="&", args=(left, right)):
            return [*parts_of(left), *parts_of(right)]
        case Quantified(kind="all", symbols=symbols, body=body) if all(isinstance(s, Sort) for s in symbols):
            outer = tuple(s for s in symbols if isinstance(s, Sort))
            return [((*outer, *inner), each) for inner, each in parts_of(body)]
    return [((), condition)]
