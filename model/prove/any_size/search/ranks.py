"""Guesses a rank from sample steps, one level at a time, by linear programming.

Suppose that `take` gives a waiting gang a slot, `start` runs the gang, and `finish` takes its slots away. The first
level is twice the waiting gangs plus the running ones: `start` and `finish` lower it, and `take` leaves it alone. The
second level then has only `take` to account for, and is the number of slots that the gangs lack.
"""

import itertools
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

import numpy as np
import z3

from model.language import Const, Expr, Op, Read, Sort
from model.language.terms.types import BOOL, INT, EnumType
from model.language.terms.walking import free_symbols, operands
from model.lowering.z3_context import Context
from model.parameters.smt.solving import limited, limited_work
from model.parameters.smt.terms import (
    ONE,
    ZERO,
    all_of,
    elements,
    ite_of,
    minus,
    name_of,
    no,
    op_of,
    plus,
    same,
    variables_in,
)
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.effects import SymbolicStep, is_value
from model.prove.any_size.logic.linear import linear
from model.prove.any_size.logic.liveness import total
from model.prove.any_size.search.evaluation import distinct
from model.prove.any_size.search.samples import Samples, values_in
from model.prove.any_size.search.stages import cells_of, generalized
from model.prove.any_size.search.transitions import sample_steps, transitions
from model.results.argument import Rank, RankTerm

_PLAIN_TIERS: Final = 2
"""Counts and amounts suffice for most specs, and the other terms are slow to sample."""
_MAX_WORK: Final = 20_000_000
"""In z3's resource units, several seconds. YuniKorn's levels take a small fraction of that."""


@dataclass(frozen=True, slots=True)
class _Move:
    """The steps of ``action`` that change each term in the same direction. The smallest of ``changes`` is first."""

    action: str
    changes: tuple[tuple[int, ...], ...]


class RankSearch:
    """The terms of which a rank may consist, and how the sample steps change them."""

    def __init__(self, logic: Consequences, samples: Samples) -> None:
        self._logic: Final = logic
        self._samples: Final = samples
        self._signature: Final = logic.read.signature
        tiers = [_counts(logic), _amounts(logic), _rooms(logic, samples), _phases(logic, samples)]
        self._tiers: Final = [_distinct(bodies) for bodies in tiers]
        self._terms: Final[list[RankTerm]] = []
        self._steps: Final = dict(logic.steps)
        self._moves: Final[dict[str, list[_Move]]] = {}
        """Those of the actions that have been sampled. A try that is given up leaves the rest to the next."""
        self._idle: Final[set[str]] = set()
        self._guesses: Final[dict[tuple[tuple[int, ...], bool, frozenset[str]], tuple[Rank, list[str]]]] = {}
        self._use(self._tiers[:_PLAIN_TIERS])

    def _use(self, tiers: Sequence[Sequence[RankTerm]]) -> None:
        self._terms[:] = itertools.chain.from_iterable(tiers)
        self._moves.clear()
        self._guesses.clear()

    def widen(self, failing: Sequence[str]) -> None:
        """Use all terms. Also sample the ``failing`` actions without the guards that no sample satisfies, such as
        ``size > 100``."""
        if len(self._terms) < sum(map(len, self._tiers)):
            self._use(self._tiers)
        for action in failing:
            step = self._steps[action]
            guards = list(operands(all_of(step.guards), "&"))
            kept = tuple(guard for guard in guards if any(sample_steps(replace(step, guards=(guard,)), self._samples)))
            if len(kept) < len(guards):
                self._steps[action] = replace(step, guards=kept)
                self._moves.pop(action, None)
                self._guesses.clear()

    def _sample(self, action: str, step: SymbolicStep) -> list[_Move]:
        by_direction: dict[tuple[int, ...], set[tuple[int, ...]]] = {}
        terms = enumerate(self._terms, 1)
        changing = {number: total([term]) for number, term in terms if variables_in(term.body) & step.written}
        for sample in self._samples:
            self._signature.deadline.check()
            if not (taken := list(transitions(step, [sample]))):
                continue
            before = np.asfortranarray(np.concatenate([some.before for some in taken]))
            after = np.asfortranarray(np.concatenate([some.after for some in taken]))
            table = np.zeros((1 + len(self._terms), len(before)), np.int64)
            table[0] = (before == after).all(axis=1)
            for sign, states in ((-1, before), (1, after)):
                for number, amount in changing.items():
                    table[number] += sign * taken[0].columns.value(amount, states, {})
            for is_idle, *change in table[:, distinct(table)].T.tolist():
                if is_idle:
                    self._idle.add(action)
                else:
                    by_direction.setdefault(tuple(np.sign(change).tolist()), set()).add(tuple(change))
        return [
            _Move(action, tuple(sorted(changes, key=lambda row: (sum(map(abs, row)), row))))
            for _, changes in sorted(by_direction.items())
        ]

    def guess(
        self, without: Collection[Expr], *, is_cautious: bool, detours: Collection[str] = ()
    ) -> tuple[Rank, list[str]]:
        """A rank with none of the bodies in ``without``, and the actions that have a step which does not lower it.

        A cautious rank has many small levels, so it does not weigh one term against another where it need not. The
        actions in ``detours`` need not lower it.
        """
        for action, step in self._steps.items():
            if action not in self._moves:
                self._moves[action] = self._sample(action, step)
        usable = [n for n, term in enumerate(self._terms) if not any(term.body is body for body in without)]
        key = (tuple(usable), is_cautious, frozenset(detours))
        if key not in self._guesses:
            self._guesses[key] = self._guess(usable, is_cautious, detours)
        return self._guesses[key]

    def _guess(self, usable: Sequence[int], is_cautious: bool, detours: Collection[str]) -> tuple[Rank, list[str]]:
        # Counts depend on no value, and a level that a whole action lowers depends on no rare case.
        ends = dict.fromkeys(itertools.accumulate(map(len, self._tiers)))
        tiers = [[number for number in usable if number < end] for end in ends if end <= len(self._terms)]
        choices = list(itertools.product((True, False), tiers))
        levels = []
        moves = [move for action in self._steps if action not in detours for move in self._moves[action]]
        while moves:
            tries = (self._weights(moves, numbers, by_action, is_cautious) for by_action, numbers in choices)
            if (weights := next(filter(None, tries), None)) is None:
                break
            levels.append(tuple(replace(self._terms[number], weight=weight) for number, weight in weights.items()))
            moves = [move for move in moves if sum(move.changes[0][n] * weight for n, weight in weights.items()) == 0]
        return Rank(tuple(levels), frozenset(self._idle)), list(dict.fromkeys(move.action for move in moves))

    def _weights(
        self, moves: Sequence[_Move], numbers: Sequence[int], by_action: bool, is_cautious: bool
    ) -> dict[int, int]:
        """Positive weights of some of the terms ``numbers``. No move raises their sum, and one or as many as
        possible lower it. ``by_action`` counts only the actions of which all moves do."""
        context = Context()
        zero = z3.IntVal(0, context)
        weights = {number: z3.Int(f"weight {number}", context) for number in numbers}
        solver = z3.Optimize(ctx=context)
        solver.add([weight >= 0 for weight in weights.values()])
        falls: dict[str | _Move, list[z3.BoolRef]] = {}
        for move in moves:
            rows = dict.fromkeys(tuple((n, change[n]) for n in numbers if change[n]) for change in move.changes)
            smallest, *others = (z3.Sum(zero, *(amount * weights[n] for n, amount in row)) for row in rows)
            # An amount that varies in the samples may be of any size, so no fixed weight can make up for it.
            solver.add(smallest <= 0, *(other <= smallest for other in others))
            falls.setdefault(move.action if by_action else move, []).append(smallest < 0)
        solver.add(z3.Or([z3.And(together) for together in falls.values()]))
        if not is_cautious:
            for together in falls.values():
                solver.add_soft(z3.And(together))
        # The later terms are the more complex ones.
        solver.minimize(z3.Sum(zero, *((len(self._terms) + n) * weight for n, weight in weights.items())))
        with limited_work(context, _MAX_WORK), limited(context, self._signature.deadline):
            answer = solver.check()
        self._signature.deadline.check()
        if answer != z3.sat:
            return {}
        found = {n: solver.model().eval(weight, model_completion=True).as_long() for n, weight in weights.items()}
        return {number: weight for number, weight in found.items() if weight}


def _distinct(bodies: Iterator[Expr]) -> list[RankTerm]:
    found = {name_of(body).text: body for body in bodies}
    return [RankTerm(1, *generalized(body)) for body in found.values()]


def _counts(logic: Consequences) -> Iterator[Expr]:
    """Whether a cell has a certain member of an enum, or truth value."""
    for cell in cells_of(logic.read.signature):
        if isinstance(cell.type, EnumType):
            yield from (ite_of(same(cell, Const(member)), ONE, ZERO) for member in cell.type.members)
        elif cell.type == BOOL:
            yield from (ite_of(case, ONE, ZERO) for case in (cell, no(cell)))


def _amounts(logic: Consequences) -> Iterator[Expr]:
    """How far a number is above the start of its range."""
    signature = logic.read.signature
    for cell in cells_of(signature):
        if cell.type == INT:
            yield minus(cell, next((end.bound for end in signature.ends[cell.variable.name] if not end.is_upper), ZERO))


def _rooms(logic: Consequences, samples: Samples) -> Iterator[Expr]:
    """How far a number is from the end of its range, or from the limit at which a guard stops it."""
    signature = logic.read.signature
    for cell in cells_of(signature):
        if cell.type == INT:
            yield from (
                linear(minus(end.bound, cell)).expr() for end in signature.ends[cell.variable.name] if end.is_upper
            )
    for step in logic.steps.values():
        yield from _guarded_rooms(step, samples)


def _guarded_rooms(step: SymbolicStep, samples: Samples) -> Iterator[Expr]:
    for guard in _element_guards(step):
        room = _room(guard)
        if room is not None and variables_in(room) & step.written:
            is_natural = values_in(room, elements(free_symbols(room)), samples).min() >= 0
            yield room if is_natural else ite_of(op_of(">", BOOL, room, ZERO), room, ZERO)


def _phases(logic: Consequences, samples: Samples) -> Iterator[Expr]:
    """A number may rise in one phase and fall in another. So count what an action uses up only in its own phase."""
    for step in logic.steps.values():
        used_up = list(_guarded_rooms(step, samples))
        if step.action:
            for update in step.action.updates:
                if update.value.type == BOOL and isinstance(update.value, Const):
                    used_up.append(
                        ite_of(is_value(Read(update.variable, update.indices), not update.value.raw), ONE, ZERO)
                    )
        for guard in _element_guards(step):
            if _room(guard) is None and variables_in(guard):
                yield from (ite_of(guard, number, ZERO) for number in used_up)


def _element_guards(step: SymbolicStep) -> list[Expr]:
    """The conjuncts of the guard that mention no chosen value."""
    guards = operands(all_of(step.guards), "&")
    return [guard for guard in guards if all(isinstance(symbol, Sort) for symbol in free_symbols(guard))]


def _room(guard: Expr) -> Expr | None:
    """A number that is positive exactly if ``guard`` holds."""
    match guard:
        case Op(op="<", args=(low, high)) | Op(op=">", args=(high, low)) if low.type == INT:
            return minus(high, low)
        case Op(op="<=", args=(low, high)) | Op(op=">=", args=(high, low)) if low.type == INT:
            return plus(minus(high, low), ONE)
    return None
