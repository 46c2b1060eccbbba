"""Replaces a helper, or adds members to an enum, in a *variation*: a changed copy of a spec.

A *helper* is a Python function that actions and properties call. A machine holds only the expressions that the calls
returned, so there is nothing to edit. Instead the change is noted as an *amendment*, and the functions of the affected
actions and properties run again with it in force:

    new.replace_helper("fits", lambda old, a: old(a) | is_urgent[a])     # each action that calls fits runs again
    new.add_members(Phase, "PAUSED")                                     # so does each action, and Phase has one more

Both take the same steps:

1. Work out the new `Amendments`.
2. Refuse the change if code that cannot run again has used the old helper or enum; see `old_uses`.
3. Run the functions again, and adopt the results (`_amend`).
4. Note the change: in ``_changes`` to find conflicts between variations, and by ``_record`` for a notebook's cells.
"""

from __future__ import annotations

import copy
import enum
from collections.abc import Callable, Collection, Sequence
from types import FunctionType, MethodType
from typing import TYPE_CHECKING, Any

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.owners import owner_of
from model.language.machine.machine import Machine
from model.language.python.codes import MachineCode
from model.language.python.errors import SpecError, definition, where
from model.language.python.redirection import code_of
from model.language.terms.amendments import Amendments, amending, plain_function
from model.language.terms.tracing import closed
from model.language.variations import old_uses
from model.language.variations.changes import Change
from model.language.variations.edited_source import Enums, Verified, verified
from model.language.variations.enums import widen, with_members
from model.language.variations.namesakes import enum_to_widen, functions_to_replace, successors_by_name
from model.language.variations.rerunning import differ, run_again

if TYPE_CHECKING:
    from model.language.variations.variation import Variation


def replace_helper(machine: Variation, helper: FunctionType | MethodType, name: str | None, body: FunctionType) -> None:
    """Run all users of ``helper`` again with ``body`` in its place. ``name`` is what the user has called it, if any."""
    plain = plain_function(helper)
    # There may be several function objects for one helper, as after a notebook cell has run twice.
    functions = functions_to_replace(machine, plain, name, body, old_uses.all_environments(machine))
    amendments = machine._amendments
    for function in functions:
        bound = MethodType(function, helper.__self__) if isinstance(helper, MethodType) else function
        amendments = amendments.with_helper(bound, body)

    # Earlier code is read with the values that its names have now, so a later function of the same name counts too.
    old_uses.check_before_amending(machine, {plain, *functions, *successors_by_name(functions)})
    machine._check_code(body)

    parts_before = machine._parts()
    _amend(machine, amendments, functions)

    machine._changes.append(Change("helper", helper.__name__, at=definition(code_of(functions[0]))))
    name = name or helper.__name__
    # A replacement that uses ``old`` builds on the earlier ones. Only one that stands alone supersedes them.
    stands_alone = amendments.helpers[functions[0]].stands_alone
    machine._record(f"the replacement of {name}", f"helper {name}", is_replaceable=True, replaces=stands_alone)
    machine._idle.pop(frozenset(functions), None)
    if not owner_of(where().file).is_shipped and _has_same_parts(machine, parts_before):
        note = f"the replacement of {name} changes no action or property"
        machine._idle[frozenset(functions)] = Diagnostic.note(MachineCode.UNUSED_REPLACEMENT, note, place=where())


def _has_same_parts(machine: Variation, before: list[Any]) -> bool:
    now = machine._parts()
    return len(now) == len(before) and not any(differ(machine, old, new) for old, new in zip(before, now, strict=True))


def add_members(
    machine: Variation, kind: type[enum.Enum] | str, names: Sequence[str], vary: Callable[[Machine], Variation]
) -> Any:
    """Return the wider enum, which the machine uses from now on. ``vary`` makes a new variation of a machine."""
    closed("a member")
    with machine._advising():
        old: Any = enum_to_widen(machine, kind)
        new = with_members(old, names)
    # Each view describes one data construct, such as a record or a channel, and the variables that hold it.
    if any(variable.domain is old for view in machine.views for variable in view.variables):
        raise SpecError(f"a record or channel holds {new.__name__}, so it cannot gain members", where())
    with machine._transaction():
        amendments = machine._amendments.with_enum(old, new)

        # Each widening makes a new class, so code may hold any earlier form of this enum.
        forms = [old, *(first for first, latest in machine._amendments.enums.items() if latest is old)]
        old_uses.check_before_amending(
            machine,
            {*forms, *successors_by_name(forms)},
            find_harmless=lambda: _harmless_listings(vary(machine._root), amendments.enums),
        )

        _amend(machine, amendments, ())

        machine._changes += [Change("member", f"{new.__name__}.{name}") for name in names]
        machine._record(f"{new.__name__} with {', '.join(names)}", f"enum {new.__name__}")
    return new


def _harmless_listings(unchanged: Variation, enums: Enums) -> Verified | None:
    """Return the functions that list an enum outside any action or property, but to no effect, as for a description.

    That is so if widening the ``unchanged`` spec gives the same machine as adding the members in its source.
    """
    try:
        _amend(unchanged, Amendments(enums=enums), ())
    except SpecError:
        return None
    return verified(unchanged.base, unchanged, enums)


def _amend(machine: Variation, amendments: Amendments, helpers: Collection[FunctionType]) -> None:
    """Run the affected actions and properties again with ``amendments``, and adopt the results.

    ``helpers`` are the functions that are newly replaced. It is empty if an enum gains members.
    """
    try:
        actions = [run_again(machine, action, amendments, helpers) for action in machine.actions]
        claims = {claim: run_again(machine, claim, amendments, helpers) for claim in machine._claims()}
    except SpecError as error:
        if error.at is None or error.at.file == where().file:
            raise
        # The error is in another file, such as that of the base. Point to the line that has made the change.
        raise SpecError(f"with this change, {error}", where()) from None
    changed = [action for action in actions if action not in machine.actions]
    machine._amendments = amendments
    machine.actions = actions
    with amending(machine):
        _widen_variables(machine)
        machine._put_claims(claims)
        machine._relink(changed=changed)  # updates what refers to them, such as fairness
    old_uses.check_parts(machine, machine._parts(), are_new=False)


def _widen_variables(machine: Variation) -> None:
    """Let the variables of a widened enum hold its new members."""
    enums = machine._amendments.enums
    for old in [variable for variable in machine.variables if variable.domain in enums]:
        new = copy.copy(old)
        widen(new, enums)
        machine._replace_variable(old, new)
