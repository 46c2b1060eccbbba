"""Reduces an `eventually` or `leads_to` property to conditions on single states and steps.

`model.semantics.liveness` defines the meaning. Suppose that a fair run violates the property.

1. Each step that changes the state lowers a rank, which cannot fall for ever. That includes the steps for which no
   fairness is assumed. So from some point on, the run stays in one state.
2. There, no action that the fairness names can change the state. Otherwise it would be enabled for ever and never
   taken, which is unfair, whether weakly or strongly, alone or in a group. Other actions may be enabled, and it does
   not matter whether the state is terminal.
3. A condition ``waiting`` holds from the trigger, or the start, until the response. So it holds in that state, and the
   response does not.
4. `stages` shows that there is no such state.

This also proves `finitely_often`, because by part 1 each action stops. Its trigger is true wherever its condition is
false, so by the other parts the condition holds in the last state.

A run cannot go on through a step that leaves a range, although fairness may demand it. The invariant must therefore
include every end that is known. At an unknown end, the claim is about a variable without that bound.
"""

import functools
from collections.abc import Callable, Collection, Sequence

from model.language import Action, Expr, Machine, Property, Quantified, Read
from model.language.terms.types import BOOL
from model.parameters.smt.terms import (
    FALSE,
    ZERO,
    all_of,
    both,
    either,
    elements,
    freshened,
    no,
    op_of,
    plus,
    same,
    times,
)
from model.prove.any_size.logic.consequences import Consequence, Consequences, closed
from model.prove.any_size.logic.effects import Goal, SymbolicStep
from model.prove.any_size.logic.stages import Stuck, deadlock
from model.results.argument import Rank, RankTerm


def total(terms: Sequence[RankTerm], measure: Callable[[Expr], Expr] = lambda number: number) -> Expr:
    """The value of one level of a rank, or a linear ``measure`` of it."""
    found: Expr = ZERO
    for term in terms:
        found = plus(found, times(term.weight, measure(closed("sum", term.symbols, term.body))))
    return found


def changes_nothing(step: SymbolicStep, machine: Machine) -> Expr:
    """Each cell keeps its value in ``step``."""
    kept = []
    for variable in machine.variables:
        if variable.name in step.written:
            symbols = tuple(sort(sort.__name__.lower()) for sort in variable.sorts)
            cell = Read(variable, symbols)
            is_kept = same(step.after(cell), cell)
            kept.append(Quantified("all", symbols, is_kept) if symbols else is_kept)
    return all_of(kept)


def cannot_move(logic: Consequences, action: Action) -> Expr:
    """``action`` has no step that changes the state."""
    is_idle = changes_nothing(logic.steps[action.name], logic.read.signature.machine)
    return closed("all", action.symbols, either(no(action.guard), is_idle))


def is_bounded(logic: Consequences, term: RankTerm) -> Consequence:
    """``term`` is never negative."""
    assert term.weight > 0, "a rank with a negative weight could fall for ever"
    return logic.in_state(term.symbols, op_of(">=", BOOL, term.body, ZERO))


def falls(logic: Consequences, action: str, rank: Rank) -> Expr:
    """A step of ``action`` lowers ``rank``, or changes nothing if the rank allows that."""
    found: Expr = FALSE
    for level in reversed(rank.levels):
        change = total(level, functools.partial(logic.growth, action))
        found = either(op_of("<", BOOL, change, ZERO), both(op_of("<=", BOOL, change, ZERO), found))
    if action in rank.idle:
        found = either(found, changes_nothing(logic.steps[action], logic.read.signature.machine))
    return found


def lowers(logic: Consequences, action: str, rank: Rank) -> Consequence:
    """The rank `falls` in each step of ``action``."""
    return logic.in_step(action, Goal((), falls(logic, action, rank)))


def runs_are_finite(logic: Consequences, rank: Rank, actions: Collection[str] | None = None) -> list[Consequence]:
    """Part 1 above. With ``actions``, it is only about the runs that take no others."""
    bounds = [is_bounded(logic, term) for level in rank.levels for term in level]
    return [*bounds, *(lowers(logic, action, rank) for action in logic.steps if actions is None or action in actions)]


def moves(logic: Consequences, action: str) -> Consequence:
    """Each step of ``action`` changes the state."""
    return logic.in_step(action, Goal((), no(changes_nothing(logic.steps[action], logic.read.signature.machine))))


def without_progress(logic: Consequences, actions: Collection[str], maybe_idle: Collection[str]) -> Stuck:
    """A state that is not terminal, and that none of ``actions`` changes.

    If there is no such state, and the runs of these actions are finite, they lead from every state to a terminal one.
    Each of them that is not in ``maybe_idle`` must be proved to change the state.
    """
    machine = logic.read.signature.machine
    plain = deadlock(machine)
    disabled = {
        action.name: cannot_move(logic, action) if action.name in maybe_idle else plain.disabled[action.name]
        for action in machine.actions
        if action.name in actions
    }
    return Stuck(disabled, plain.conditions)


def keeps_waiting(logic: Consequences, claim: Property, waiting: Expr) -> list[Consequence]:
    """Part 3 above."""
    symbols = elements(claim.parameters)
    normal = logic.read.sums.normal
    before = normal(freshened(both(waiting, no(claim.condition))))
    after = normal(freshened(either(waiting, claim.condition)))
    if claim.trigger is None:
        found = [logic.at_start(Goal(symbols, logic.start.after(after)))]
    else:
        found = [logic.in_state(symbols, either(no(claim.trigger), after))]
    for action, step in logic.steps.items():
        found.append(logic.in_step(action, Goal(symbols, either(no(before), step.after(after)))))
    return found


def last_state(logic: Consequences, claim: Property, rank: Rank, waiting: Expr) -> Stuck:
    """The state of parts 2 and 3 above. A step that lowers the rank changes the state."""
    machine = logic.read.signature.machine
    fair = {action.name for fairness in claim.fairness for action in fairness.actions}
    disabled = {}
    for action in machine.actions:
        if action.name in fair:
            is_disabled = closed("all", action.symbols, no(action.guard))
            disabled[action.name] = cannot_move(logic, action) if action.name in rank.idle else is_disabled
    return Stuck(disabled, (closed("any", claim.parameters, both(waiting, no(claim.condition))),))
