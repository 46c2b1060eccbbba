"""Turns the Python function of an action or a property, its *body*, into data.

The body runs on symbols while `record` notes each guard and each write. For ``require(~runs[j]); runs[j] = True`` the
result is an `Action` with the guard ``~runs[j]`` and one update. A body with ``in_order`` or ``then()`` has several
*stages*, and each stage sees the writes of those before it.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable
from dataclasses import replace
from types import FunctionType
from typing import TYPE_CHECKING, Any

from model.language.machine import checks
from model.language.machine.carrying import carry_values
from model.language.machine.costs import priced
from model.language.python.errors import Location, SpecError
from model.language.python.marks import is_property_marked
from model.language.python.origins import reading_in
from model.language.slips import aliases
from model.language.terms import partial
from model.language.terms.amendments import reader
from model.language.terms.components import Action, Translation
from model.language.terms.expressions import Symbol
from model.language.terms.per_element import ActionState
from model.language.terms.properties import Property, PropertyKind, Remarks, premises
from model.language.terms.tracing import Kind, record

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def read_action(
    machine: Machine,
    name: str,
    parameters: tuple[Symbol, ...],
    body: Callable[..., Any],
    at: Location,
    python_state: ActionState | None,
) -> Action:
    """Run ``body`` and return its action.

    ``python_state`` watches for changes to Python objects, which no step would repeat. It is None if a variation runs
    the body again.
    """
    recorded, result = record(name, Kind.ACTION, body, parameters, machine)
    if python_state is not None:
        python_state.check()
    if result is not None:
        raise SpecError(
            f"action {name} returns {result!r}, but an action must not return a value. To change the state, assign to "
            "a variable. To say when the action can happen, call require(...)",
            at,
        )
    if all(update.variable.is_local for update in recorded.updates):
        raise SpecError(
            f"action {name} writes no variable, so it would change nothing. Assign to a variable, as in held[j] = 1 "
            "or free.next = 0. To let a run stop, declare a condition with @m.terminal",
            at,
        )
    if python_state is not None and recorded.stage is not None:
        aliases.note_handed_out(recorded, python_state.handed_out(), at)
    doc = inspect.cleandoc(body.__doc__ or "")
    choices = tuple(recorded.choices)
    # A variation takes an expression without a stage for one that was computed outside the action.
    with reading_in(recorded.stages[0]):
        carry_values(recorded)
        guards = tuple(recorded.guards)
        action = Action(
            name=name,
            doc=doc,
            parameters=parameters,
            choices=choices,
            guards=guards,
            updates=tuple(recorded.updates),
            at=at,
            blocks=tuple(recorded.blocks),
            later_stages=tuple(recorded.stages[1:]),
        )
        action = priced(machine, action)
        action = replace(action, updates=partial.with_checks(machine, name, action.updates))
        if recorded.stage is not None:
            action = replace(action, guards=tuple(map(action.placed, guards)))
    if recorded.is_hard_to_list and not machine._amendments and python_state is not None:
        action = replace(action, translation=Translation(tuple(recorded.functions), action.guards, action.updates))
    if python_state is not None:
        machine._audit.aliases[name] = list(aliases.findings(recorded))
    return action


def read_property(machine: Machine, kind: PropertyKind, name: str, function: FunctionType, at: Location) -> Property:
    """Run ``function``, and return the property whose condition is its result."""
    body_kind = Kind.STEP if kind is PropertyKind.STEP else Kind.PROPERTY  # only a step property may use after()
    _, result = record(name, body_kind, function, (), machine)
    condition = checks.claim(reader(machine), name, result, frozenset(), at)
    return Property(
        name=name,
        doc=inspect.cleandoc(function.__doc__ or ""),
        kind=kind,
        condition=condition,
        premises=premises(condition) if kind.is_universal else (),
        at=at,
        remarks=Remarks(is_intended=is_property_marked(function.__code__, condition.at)),
    )
