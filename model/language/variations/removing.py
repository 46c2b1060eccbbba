"""Removes parts from a *variation*, a changed copy of a spec.

    new.remove("preempt", "victim")      # an action, and the variable that only it has used

Actions and properties go first. Then go the *data*: variables, constants and sorts. It is an error if a remaining part
still uses one of those.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from model.language.machine.excuses import names_of
from model.language.machine.machine import Machine
from model.language.python.errors import SpecError, where
from model.language.terms.components import Action
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Expr, Lookup, Quantified, Read, Symbol
from model.language.terms.properties import Property
from model.language.terms.tracing import closed
from model.language.terms.walking import walk
from model.language.variations.changes import Change

if TYPE_CHECKING:
    from model.language.variations.variation import Variation


def remove_parts(machine: Variation, names: Sequence[str]) -> None:
    """See `Variation.remove`."""
    closed("a change")
    with machine._transaction():
        data = [name for name in names if not _parts_named(machine, name) and name in _data_names(machine)]
        for name in names:
            if not _parts_named(machine, name) and name not in data:
                names_of(machine, [name])  # raises the error
            _remove_action_or_claim(machine, name)
        _remove_data(machine, data)
        for name in data:
            machine._changes.append(Change("variable", name))
            machine._record(f"the removal of {name}", f"variable {name}")


def _parts_named(machine: Variation, name: str) -> list[Action | Property]:
    return [part for part in machine._parts() if part.name == name]


def _remove_action_or_claim(machine: Variation, name: str) -> None:
    """An action and a property may share the name. Both go, with the properties that were generated for them."""
    actions_before = frozenset(action.name for action in machine.actions)
    parts = _parts_named(machine, name)
    machine.actions = [action for action in machine.actions if action.name != name]
    machine._audit.forget(name)
    for part in parts:
        machine._drop_with_checks(part)
        kind = "action" if isinstance(part, Action) else "property"
        machine._changes.append(Change(kind, name))
        machine._record(f"the removal of {name}", f"{kind} {name}")
    machine._relink(actions_before)


def _data_names(machine: Machine) -> set[str]:
    """Return the names of the sorts, the constants, and the variables that no record, set or channel encodes."""
    encoded = {each.name for view in machine.views for each in view.variables}
    names = {each.name for each in machine.variables} - encoded
    return names | {each.name for each in machine.tables} | {each.__name__ for each in machine.sorts}


def _remove_data(machine: Machine, names: Collection[str]) -> None:
    """Remove the variables, constants and sorts with these names. Raise SpecError if a remaining part uses one."""
    if not names:
        return
    machine.variables = [each for each in machine.variables if each.name not in names]
    machine.tables = [each for each in machine.tables if each.name not in names]
    machine.sorts = {sort: declared for sort, declared in machine.sorts.items() if sort.__name__ not in names}
    machine._kept_checks = {}  # these old forms of generated properties, kept for stored files, may use the data
    _remove_costs_about(machine, names)
    machine.properties[:] = [_without_levels_about(names, claim) for claim in machine.properties]
    for user, used in _uses(machine):
        if used in names:
            raise SpecError(f"{used} cannot be removed, because {user} uses it", where())


def _remove_costs_about(machine: Machine, names: Collection[str]) -> None:
    """A cost keeps nothing from being removed. Without a part of its amount it would be wrong, so it goes too."""
    lost = {cost.name for cost in machine.costs if any(sort.__name__ in names for sort in cost.sorts)}
    for action in machine.actions:
        used = {name for root in expressions_of(action.charges) for name in _names_in(root)}
        if not used.isdisjoint(names):
            lost |= {charge.variable.name for charge in action.charges}
    machine.costs = [cost for cost in machine.costs if cost.name not in lost]


def _without_levels_about(names: Collection[str], claim: Property) -> Property:
    """A rank is only a hint, so it keeps nothing from being removed."""
    kept = tuple(level for level in claim.remarks.rank if set(_names_in(level)).isdisjoint(names))
    return claim if len(kept) == len(claim.remarks.rank) else claim.with_remarks(rank=kept)


def _uses(machine: Machine) -> Iterator[tuple[str, str]]:
    """Yield the name of each part with each name that it uses."""
    for variable in machine.variables:
        yield from ((variable.name, sort.__name__) for sort in variable.sorts)
    for table in machine.tables:
        yield from ((table.name, sort.__name__) for sort in table.sorts)
    for action in machine.actions:
        yield from ((action.name, each.variable.name) for each in action.updates)
        loops = (symbol for each in action.updates for symbol in each.binders)
        roots = (*action.symbols, *loops, action.guard, *expressions_of(action.updates))
        yield from ((action.name, name) for root in roots for name in _names_in(root))
    for claim in machine._claims():
        roots = (*claim.parameters, claim.condition, *(() if claim.trigger is None else (claim.trigger,)))
        yield from ((claim.name, name) for root in roots for name in _names_in(root))


def _names_in(root: Expr) -> Iterator[str]:
    for expr in walk(root):
        match expr:
            case Read(variable=variable):
                yield variable.name
            case Lookup(table=table):
                yield table.name
            case Symbol():
                yield type(expr).__name__
            case Quantified(symbols=symbols):
                yield from (type(each).__name__ for each in symbols)
