"""Applies the changes of a *variation*, a changed copy of a spec, that need none of the spec's Python again.

A machine holds its actions, properties and variables as data, and shares them with its base. So an edit never changes
one of them. It makes a changed copy, puts that in the old one's place, and has ``machine._relink`` update all that
refers to it:

    new.drop_guard("admit", "fits")                 apply_edits      and enabled(admit) loses the guard too
    new.weaken("no_overload", unless=...)           edit_claims
    new.change_variable("held", domain=range(5))    change_variable  and each read of held points to the copy

Each change is noted twice: in ``_changes`` to find conflicts between variations, and by ``_record``, which notices when
a notebook's cell is edited afterwards. ``closed(what)`` refuses a change from inside an action or a property.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING

from model.language.machine import checks
from model.language.machine.decorators import declare_action
from model.language.mutation import Edit
from model.language.python.errors import SpecError, where
from model.language.terms.properties import Property
from model.language.terms.tracing import closed
from model.language.terms.types import describe_domain, domain_type
from model.language.terms.variables import Initial, _frozen
from model.language.variations import old_uses
from model.language.variations.changes import Change
from model.language.variations.enums import widen
from model.language.variations.redeclaring import store_action
from model.language.variations.rerunning import edited

if TYPE_CHECKING:
    from model.language.variations.variation import Variation

# ---- actions


def apply_edits(machine: Variation, edits: Sequence[Edit]) -> None:
    """An edit may declare an action ``instead`` of its own, add one ``beside`` it, or ``change`` guards and writes."""
    replaced = [edit.action for edit in edits if edit.instead is not None]
    twice = [name for name in replaced if replaced.count(name) > 1]
    if twice:
        raise SpecError(f"two edits replace {twice[0]}, so one of them would be lost", where())
    with machine._transaction():
        machine._note_scope()
        for action in list(machine.actions):
            _declare_actions(machine, action.name, edits)
        for edit in edits:
            _change_action(machine, edit)


def _declare_actions(machine: Variation, name: str, edits: Sequence[Edit]) -> str:
    """Declare the actions that ``edits`` want instead of the action ``name``, or beside it.

    Added actions are placed after ``name``, in order, and may have edits of their own. Returns the name of the last
    one, or else ``name``, so that the caller can place its next action after it.
    """
    own_edits = [edit for edit in edits if edit.action == name]
    for edit in own_edits:
        if edit.instead is not None:
            declare_action(machine, name, edit.instead(machine), machine._action_named(name).must_fire)
    last = name
    for edit in own_edits:
        if edit.beside is not None:
            added = _add_action_after(machine, last, edit.beside(machine))
            last = _declare_actions(machine, added, edits)
    return last


def _add_action_after(machine: Variation, neighbour: str, body: Callable[..., object]) -> str:
    if any(action.name == body.__name__ for action in machine.actions):
        raise SpecError(f"two actions are named {body.__name__}", where())
    machine.action(body)
    added = machine.actions.pop()
    machine.actions.insert(machine.actions.index(machine._action_named(neighbour)) + 1, added)
    return added.name


def _change_action(machine: Variation, edit: Edit) -> None:
    old = machine._action_named(edit.action, f", so this changes nothing: {edit.what}")
    with machine._audit.noting(old.name):  # a likely mistake in the edit's code belongs to this action
        new = edited(old, edit.change)
    if new is not old:
        store_action(machine, new)
        machine._changes.append(Change("action", old.name, edit=(old, new)))
        machine._record(edit.what, f"action {old.name}", is_replaceable=True)


# ---- properties


def edit_claims(
    machine: Variation,
    names: str | Iterable[str],
    change: Callable[[Property], Property],
    description: str,
    *,
    is_additive: bool = True,
) -> None:
    """Replace each named property by its ``change``. Two changes of one property conflict unless they are additive."""
    closed("a change")
    machine._note_scope()
    declared = {claim.name: claim for claim in machine._claims() if not claim.is_generated}
    with machine._transaction():
        successors = {}
        for name in [names] if isinstance(names, str) else names:
            if name not in declared:
                raise SpecError(f"{machine.name} has no property {name}. It has {', '.join(declared)}", where())
            successors[declared[name]] = change(declared[name])
            machine._changes.append(Change("property", name, is_additive=is_additive))
            machine._record(f"{name} {description}", f"property {name}", is_replaceable=True)
        machine._put_claims(successors)
        machine._relink()
        old_uses.check_parts(machine, successors.values())


# ---- variables


def change_variable(machine: Variation, name: str, domain: range | None, init: Initial | None) -> None:
    """Give a variable another ``domain`` or other initial values. None keeps the old ones."""
    closed("a change")
    old = next((variable for variable in machine.variables if name in (variable.name, variable.label)), None)
    if old is None:
        known = ", ".join(variable.name for variable in machine.variables)
        raise SpecError(f"{machine.name} has no variable {name}. It has {known}", where())
    # Each view describes one data construct, such as a record or a channel, and the variables that hold it.
    if any(old is variable for view in machine.views for variable in view.variables):
        raise SpecError(
            f"{name} is part of a set, queue, record or channel of {machine.name}, so it cannot be changed alone",
            where(),
        )
    machine._note_scope()
    new = copy.copy(old)
    if domain is not None:
        new._set_domain(domain)
        if domain_type(new.domain) != domain_type(old.domain):
            raise SpecError(f"{name} holds {describe_domain(old.domain)}. For another type, add a variable", where())
    new.initial = old.initial if init is None else _frozen(init)
    widen(new, machine._amendments.enums)  # ``init`` may name members of an enum that has been widened since
    checks.check_initial(machine, new)
    machine._replace_variable(old, new)
    machine._relink()
    machine._changes.append(Change("variable", old.name))
    machine._record(f"{name} with other values", f"variable {old.name}")
