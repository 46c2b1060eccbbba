"""The mutants that `vacuity` tries. They change only actions."""

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from model.language import Const, Expr, Machine, Variation
from model.language.mutation import Edit, disabled
from model.language.python.errors import Location
from model.language.terms.components import Action
from model.language.terms.definitions import as_written
from model.language.terms.expressions import Op
from model.mutants.generation import Mutant
from model.mutants.result import MutationKind

_DISRUPTIVE: Final = (MutationKind.GUARD, MutationKind.CONDITION, MutationKind.WRITE)


@dataclass(frozen=True, slots=True)
class Fault:
    """A mutant of ``action``. It affects the writes of the variables ``touches``."""

    what: str
    action: str
    touches: frozenset[str]
    build: Callable[[], Machine]
    order: int
    """Lower for a fault that is more likely to break a property."""


def single_faults(machine: Machine, slips: Sequence[Mutant]) -> list[Fault]:
    """Return the generated ``slips`` of ``machine``, and for each action a mutant in which it never fires."""
    faults = [_fault(machine, slip) for slip in slips]
    for action in machine.actions:
        edit = disabled(action.name)
        faults.append(Fault(edit.what, action.name, _written(action), partial(_varied, machine, edit), order=1))
    return faults


def paired_guards(machine: Machine, slips: Sequence[Mutant]) -> list[Fault]:
    """Return a mutant for each pair of conjuncts in an action's guard. Two redundant ones hide each other's removal."""
    pairs = {}
    for action in machine.actions:
        parts = {id(guard) for guard in action.guards}
        parts.update(id(part) for guard in action.guards for part in _conjunctions(as_written(guard.condition)))
        dropping = [
            slip
            for slip in slips
            if slip.mutation.kind in _DISRUPTIVE and not parts.isdisjoint([*slip.dropped, *slip.changes])
        ]
        for first, second in itertools.combinations(dropping, 2):
            pairs[first.key, second.key] = replace(_both(first, second), action=action.name)
    return [_fault(machine, pair) for pair in pairs.values()]


def _both(first: Mutant, second: Mutant) -> Mutant:
    changes = {**first.changes, **second.changes}
    for conjunction in first.changes.keys() & second.changes.keys():
        changes[conjunction] = lambda _: Const(True)  # each drops one of its two operands
    mutation = replace(first.mutation, change=f"{first.mutation.change} and {second.mutation.change}")
    return replace(first, mutation=mutation, dropped=first.dropped | second.dropped, changes=changes)


def _conjunctions(expr: Expr) -> Iterator[Expr]:
    if isinstance(expr, Op) and expr.op == "&":
        yield expr
        for operand in expr.args:
            yield from _conjunctions(operand)


def _fault(machine: Machine, slip: Mutant) -> Fault:
    mutation = slip.mutation
    action = next(action for action in machine.actions if action.name == slip.action)
    dropped = frozenset(update.variable.name for update in action.updates if id(update) in slip.dropped)
    return Fault(
        what=f"{mutation.name} ({Location(mutation.file, mutation.line)})",
        action=slip.action,
        touches=dropped or _written(action),
        build=partial(slip.applied_to, machine, only_actions=True),
        order=0 if mutation.kind in _DISRUPTIVE else 2,
    )


def _varied(machine: Machine, edit: Edit) -> Machine:
    return Variation(machine).apply(edit)


def _written(action: Action) -> frozenset[str]:
    return frozenset(update.variable.name for update in action.updates)
