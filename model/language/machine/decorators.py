"""What the decorators ``@m.action``, ``@m.always`` and their like do with the function below them, its *body*.

    @m.action
    def start(j: Job) -> None: ...

1. Check the name, the parameters, and the Python code for constructs that would not mean what they seem to.
2. Run the body once, on symbols. That gives an `Action` or a `Property`; see `bodies`.
3. Store it with a `Rerun`, by which a *variation* (a changed copy of the machine) can run the body again, after it has
   replaced a function that the body calls.

If any step fails, the machine stays as it was, so that a notebook's user can correct the cell and run it again.

``machine._audit`` collects the user's code, to search it later for likely mistakes. Where a variation must behave
otherwise, as when it replaces an action of the same name, these functions call a private method of the machine.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import replace
from types import FunctionType
from typing import TYPE_CHECKING, Any

from gangproof.runtime.signatures import signature_of
from model.language.machine import checks
from model.language.machine.bodies import read_action, read_property
from model.language.python.errors import Location, SpecError, definition
from model.language.slips.declaring import paused
from model.language.terms import partial
from model.language.terms.amendments import is_rerun, reader
from model.language.terms.components import Action
from model.language.terms.environments import Rerun
from model.language.terms.expressions import Symbol
from model.language.terms.per_element import ActionState
from model.language.terms.properties import Property, PropertyKind

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

BEFORE_A_BODY = ContextVar[Callable[["Machine"], None] | None]("BEFORE_A_BODY", default=None)
"""A hook that is called with the machine before each body runs.

A caller that wants only the sorts, variables and constants of a spec sets one that raises, to stop the spec there.
"""


@contextlib.contextmanager
def declaring(machine: Machine, kind: str, body: Any) -> Iterator[None]:
    """Surround the declaration of ``body``, where ``kind`` is "actions" or "properties".

    A declaration that fails is remembered, in case the spec catches the error and goes on without it.
    """
    before_body = BEFORE_A_BODY.get()
    if before_body is not None:
        before_body(machine)
    name = getattr(body, "__name__", "")
    try:
        with paused(), machine._advising(name), machine._transaction():
            machine._forget(kind, name)
            with machine._audit.noting(name):
                yield
            if kind == "properties":
                machine._record_declaration("property", name, replaces=machine._CAN_REPLACE)
    except SpecError as error:
        if isinstance(body, FunctionType) and all(declared.name != name for declared in getattr(machine, kind)):
            machine._audit.note_failure(name, definition(body.__code__), error)
        raise
    machine._audit.failed.pop(name, None)
    body.__gangproof_declared__ = True  # so it is taken neither for a helper nor for a forgotten declaration


# ---- actions


def declare_action(machine: Machine, name: str, body: Callable[..., Any], must_fire: bool = True) -> None:
    """Check the name, the parameters and the Python code of ``body``, and then add it as the action ``name``."""
    function = checks.is_function(body, "an action")
    at = definition(function.__code__)
    machine._check_new_action(name, at)
    caller = sys._getframe(1)  # leads to the user's local names, which annotations and the body may mention
    parameters = checks.parameters(machine, function, caller, at)
    machine._check_code(function, checks.handles(machine, caller))
    add_action(machine, name, parameters, body, at, python_state=ActionState(function, at), must_fire=must_fire)


def add_action(
    machine: Machine,
    name: str,
    parameters: tuple[Symbol, ...],
    body: Callable[..., Any],
    at: Location,
    *,
    python_state: ActionState | None = None,
    must_fire: bool = True,
) -> None:
    """Run the body, and add its action. ``python_state`` detects a body that changes Python objects."""

    def read() -> Action:
        # When a variation runs the body again, ``reader`` gives that variation, and the body has been checked before.
        return read_action(reader(machine), name, parameters, body, at, None if is_rerun() else python_state)

    rerun = Rerun.of(body, read)
    action = replace(rerun(), must_fire=must_fire, rerun=rerun)
    machine._put_action(action)
    body.__gangproof_action__ = action  # type: ignore[attr-defined]


# ---- properties


def declare_property(machine: Machine, kind: PropertyKind, body: Callable[[], Any], into: list[Property]) -> None:
    """Add the condition that ``body`` returns to ``into``, which is one of the machine's lists."""
    with machine._declaring("properties", body):
        _add_property(machine, kind, body, into)


def declare_auxiliary(machine: Machine, body: Callable[[], Any]) -> None:
    """Add an invariant that only the prover sees."""
    with machine._declaring("properties", body):
        _add_property(machine, PropertyKind.ALWAYS, body, machine.properties)
        position = [claim.name for claim in machine.properties].index(body.__name__)
        added = machine.properties[position:]  # with the property that `_add_property` may have generated
        del machine.properties[position:]
        # They lose their premises, because an aid to a proof may be vacuous.
        machine.auxiliaries += [replace(claim, premises=()).with_remarks(is_auxiliary=True) for claim in added]


def _add_property(machine: Machine, kind: PropertyKind, body: Callable[[], Any], into: list[Property]) -> None:
    function, at = checks.property_function(machine, body)
    name = function.__name__
    machine._note_scope()
    if any(parameter.default is parameter.empty for parameter in signature_of(function).parameters.values()):
        raise SpecError(
            f"the property {name} takes no parameters. To state it for every element, remove them and return a "
            "condition like all(held[j] <= 2 for j in Job)",
            at,
        )
    machine._check_code(function)

    def read() -> Property:
        return read_property(machine, kind, name, function, at)

    rerun = Rerun.of(function, read)
    claim = replace(rerun(), rerun=rerun)
    into.append(claim)
    # If it reads ``x[holder]``, and ``holder`` may be none, this adds a property that says it never is.
    partial.check_property(machine, claim)
