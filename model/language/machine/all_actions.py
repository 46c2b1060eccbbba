"""The two ways in which a spec refers to all of its actions at once: `Machine.any_enabled` and `Machine.progress`.

    @m.action
    def timeout() -> None:
        require(~m.any_enabled())      # nothing else can happen

Both are worked out at once, from the actions that have been declared so far. An action that came later would silently
be missing. So they note their line in ``machine._actions_fixed_at``, and `check_not_too_late` then refuses new actions.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from model.language.python.errors import ADVICE_ON_TIMEOUTS, Location, SpecError, where
from model.language.terms import enabling
from model.language.terms.components import Action
from model.language.terms.expressions import Expr, Symbol
from model.language.terms.fairness import Fairness
from model.language.terms.variables import VariableBase

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def any_enabled(
    machine: Machine, but: Sequence[Callable[..., Any] | Action], toward: Sequence[object], arguments: Sequence[Symbol]
) -> Expr:
    """See `Machine.any_enabled`."""
    try:
        left_out = [machine._action_of(action, "any_enabled(but=...)") for action in but]
    except SpecError as error:
        if enabling.is_in_action():
            error.add_advice(ADVICE_ON_TIMEOUTS)
        raise
    machine._actions_fixed_at = where()
    counted = tuple(action for action in machine.actions if action not in left_out)
    names_left_out = tuple(action.name for action in left_out)
    if arguments and not toward:
        raise SpecError(
            "any_enabled(arguments=...) also needs toward=[...], with the actions that take those arguments", where()
        )
    if not toward:
        return enabling.any_enabled(counted, names_left_out)
    goals = [
        goal if isinstance(goal, VariableBase) else machine._action_of(goal, "any_enabled(toward=...)")
        for goal in toward
    ]
    question = enabling.EnabledToward(
        actions=counted,
        arguments=tuple(arguments),
        but=names_left_out,
        toward=tuple(goal.name for goal in goals),
        targets=tuple(goal for goal in goals if isinstance(goal, Action)),
    )
    return enabling.enabled_toward(question)


def progress(machine: Machine, but: Sequence[Callable[..., Any]]) -> Fairness:
    """See `Machine.progress`."""
    left_out = [machine._action_of(action, "progress(but=...)") for action in but]
    machine._actions_fixed_at = where()
    counted = tuple(action for action in machine.actions if not any(action is other for other in left_out))
    if not counted:
        raise SpecError(
            "progress() excludes every action, so it assumes nothing. Declare the actions first, and leave at least "
            "one out of but=[...]",
            where(),
        )
    return Fairness(strong=False, actions=counted, apart=(), at=where(), progress=True)


def check_not_too_late(machine: Machine, name: str, at: Location) -> None:
    """Raise SpecError if a line before the new action ``name`` has referred to all actions."""
    earlier = machine._actions_fixed_at
    if earlier is None:
        return
    # An action whose guard uses `any_enabled` is typically a timeout, which gets advice of its own.
    if machine.actions and enabling.uses_any_enabled(machine.actions[-1]):
        timeout = machine.actions[-1]
        problem = f"action {name} comes after {timeout.name}, whose guard at {earlier} refers to all actions"
        raise SpecError(f"{problem}. {ADVICE_ON_TIMEOUTS}", at)
    raise SpecError(
        f"action {name} is declared after {earlier}, which refers to all actions and would miss this one. Declare the "
        "action first",
        at,
    )
