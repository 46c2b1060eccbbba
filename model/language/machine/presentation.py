"""Checks and stores what a spec's author says about checking it and showing the answer.

    m.main(quota_holds)                                   list this property first
    m.known_violation("deadlock_free")                    show any other counterexample first
    m.scope("tight", "The quota is the limit.", quota=2)  check these sizes too, with --scopes
    m.picture(draw)                                       draw each state of a run as a cluster

None of these changes the states or the steps of the machine. The methods of `Machine` have the details.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from types import FunctionType
from typing import TYPE_CHECKING, Any

from gangproof.runtime.signatures import signature_of
from model.language.machine.excuses import names_of
from model.language.python.errors import SpecError, where
from model.language.terms.components import DEFAULT_SCOPE, Scope
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.language.terms.tracing import closed

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def mark_as_main(machine: Machine, properties: Sequence[Callable[..., Any] | str], prove: bool) -> None:
    """See `Machine.main`."""
    if not isinstance(prove, bool):
        raise SpecError(f"prove takes True or False, not {prove!r}", where())
    closed("a change", is_excuse=True)
    known = [*(claim.name for claim in (*machine.properties, *machine.omitted_goals)), *BUILT_IN]
    names = [str(getattr(claim, "__name__", claim)) for claim in properties]
    for name in names:
        if name not in known:
            raise SpecError(
                f"m.main takes properties that are declared above it, and {name} is not one of them. They are "
                f"{', '.join(known)}",
                where(),
            )
    machine.main_marks = machine.main_marks | dict.fromkeys(names, prove)


def mark_as_violated(machine: Machine, properties: Sequence[Callable[..., Any] | str]) -> None:
    """See `Machine.known_violation`."""
    # "deadlock_free" is built in, so it is not among the declared properties.
    names = names_of(machine, [claim for claim in properties if claim != DEADLOCK_FREE])
    for name in names:
        if all(claim.name != name for claim in machine._claims()):
            raise SpecError(f"known_violation takes properties, but {name} is an action", where())
    if DEADLOCK_FREE in properties:
        names.append(DEADLOCK_FREE)
    machine.known_violations = machine.known_violations.union(names)


def declare_scope(machine: Machine, name: str, doc: str, parameters: dict[str, object]) -> None:
    """See `Machine.scope`."""
    closed("a scope")
    if not (str(name).isidentifier() and doc and parameters):
        example = 'm.scope("tight_quota", "The quota is the tightest limit.", quota=2)'
        raise SpecError(f"m.scope takes a name, a sentence and at least one parameter, as in {example}", where())
    base = getattr(machine, "base", None)  # only a variation, a changed copy of a machine, has one
    inherited = () if base is None else base.scopes
    if any(scope.name == name and scope not in inherited for scope in (DEFAULT_SCOPE, *machine.scopes)):
        raise SpecError(f"m.scope has two configurations named {name}. Rename one of them", where())
    others = [scope for scope in machine.scopes if scope.name != name]
    machine.scopes = [*others, Scope(name, doc, parameters)]


def declare_picture(machine: Machine, body: Callable[..., Any]) -> None:
    """See `Machine.picture`."""
    closed("a picture")
    try:
        signature_of(body).bind(None, None)
    except TypeError, ValueError:
        raise SpecError("a picture is a function with two parameters, as in def draw(s, cluster)", where()) from None
    if isinstance(body, FunctionType):
        body.__gangproof_declared__ = True  # type: ignore[attr-defined]
    machine.picture_function = body
