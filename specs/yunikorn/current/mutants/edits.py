"""Edits that several mutants share."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, Final

from model.language import Expr, Op, Operand, ite
from model.language.machine.machine import Action
from model.language.mutation import Edit
from model.language.terms.expressions import lift
from specs.mutant import Faults
from specs.yunikorn.machine import yunikorn
from specs.yunikorn.parameters import Edition

report: Final = Faults(yunikorn, tracker="YUNIKORN-", everywhere={"edition": Edition.CURRENT}).report
"""Creates the mutant of a YuniKorn report number, or a seeded fault for an empty one."""


def keeps_state(action: str, state: Any) -> Edit:
    """Make the action keep an application in ``state``, as if the core's table lacked the transition."""

    def change(old: Action) -> Action:
        (update,) = [u for u in old.updates if u.variable.name == "core"]
        now: Expr = update.variable[old.parameters[0]]  # type: ignore[index]
        new = replace(update, value=lift(ite(now == state, state, update.value)))
        return replace(old, updates=tuple(new if u is update else u for u in old.updates))

    return Edit(action, f"{action} does not change an application that is {state.name}", change)


def also(other: Any) -> Callable[[Expr], Operand]:
    """Widen a guard ``x == y`` to accept ``other`` too."""

    def widen(old: Expr) -> Expr:
        assert isinstance(old, Op)
        either: Expr = old | (old.args[0] == other)
        return either

    return widen


def first_half(old: Expr) -> Operand:
    """The left side of an ``and``."""
    assert isinstance(old, Op)
    left: Expr = old.args[0]
    return left


def counts_only_if(action: str, variable: str, condition: Callable[[Callable[[str], Expr]], Operand]) -> Edit:
    """Make the action write zero to ``variable`` unless ``condition`` holds."""

    def change(old: Action) -> Action:
        (update,) = [u for u in old.updates if u.variable.name == variable]

        def cell(name: str) -> Expr:
            (found,) = {u.variable for u in old.updates if u.variable.name == name}
            index = old.parameters[: len(found.sorts)]
            read: Expr = found[index if len(index) > 1 else index[0]]  # type: ignore[index]
            return read

        holds = lift(condition(cell))
        new = replace(update, value=lift(ite(holds, update.value, _nothing(update.value))))
        return replace(old, updates=tuple(new if u is update else u for u in old.updates))

    return Edit(action, f"{action} writes {variable} in some cases only", change)


def _nothing(value: Expr) -> Operand:
    """0, or the first member of an enum."""
    members = getattr(value.type, "members", None)
    return members[0] if members else 0
