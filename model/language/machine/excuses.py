"""Excuses: a spec's way to say that it expects an action never to fire, or a property to have no case.

A spec can pass because it has checked less than it seems to: an action never fires, or the *premise* of a property,
the left side of an ``implies``, is never true. The verdict is then VACUOUS. But a cluster of one node has no reason to
move a pod, so its author writes:

    m.excuse(move, unless=nodes > 1)

An excuse clears ``must_fire`` of an action, or ``must_apply`` of a property. A *goal*, a ``sometimes`` property, claims
only that something is reached, so an excused one moves to ``machine.omitted_goals``.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from model.language.python.errors import SpecError, where
from model.language.terms.components import Action
from model.language.terms.open_values import BOUNDS
from model.language.terms.properties import PropertyKind
from model.language.terms.sized import revealed
from model.language.terms.sizes import SET_ASIDE
from model.language.terms.tracing import closed

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

type Part = Callable[..., Any] | Action | str
"""An action or a property, as a spec may refer to it."""


def excuse(machine: Machine, parts: Sequence[Part], unless: bool) -> None:
    """See `Machine.excuse`."""
    # A search of a range of sizes builds one machine for all of them. What `by_size` computes may differ among those.
    is_machine_for_a_range = BOUNDS.get() is not None
    is_inside_by_size = bool(SET_ASIDE.get())
    plain_unless = revealed(unless)  # the value behind a result of `by_size`; no proof reads an excuse
    may_differ_by_size = plain_unless is not unless or is_inside_by_size
    if not isinstance(plain_unless, bool):
        raise SpecError(f"unless takes True or False, not {plain_unless!r}", where())
    names = names_of(machine, parts)
    if is_machine_for_a_range and may_differ_by_size:
        return  # only what is excused at every size of the range is excused
    if not plain_unless:
        machine._set_expected(names, False)
        _record_cell(machine, "the excuse of", names)


def expect(machine: Machine, parts: Sequence[Part]) -> None:
    """See `Machine.expect`."""
    names = names_of(machine, parts)
    machine._set_expected(names, True)
    _record_cell(machine, "the expectation of", names)


def set_must_apply(machine: Machine, names: Collection[str], must_apply: bool) -> None:
    """Say whether the named properties need a case, and move the goals among them to the list where they belong."""
    claims = [*machine.properties, *machine.omitted_goals]
    claims = [replace(claim, must_apply=must_apply) if claim.name in names else claim for claim in claims]
    omitted = [claim for claim in claims if claim.kind is PropertyKind.SOMETIMES and not claim.must_apply]
    machine.properties[:] = [claim for claim in claims if claim not in omitted]
    machine.omitted_goals[:] = omitted


def names_of(machine: Machine, parts: Sequence[Part]) -> list[str]:
    """Return the names of ``parts``. Raise SpecError for an unknown one, or inside an action or a property."""
    closed("a change", is_excuse=True)
    known = [*(action.name for action in machine.actions), *(claim.name for claim in machine._claims())]
    names = [part.name if isinstance(part, Action) else getattr(part, "__name__", part) for part in parts]
    for name in names:
        if name not in known:
            raise SpecError(f"{machine.name} has no action or property {name}. It has {', '.join(known)}", where())
    return list(map(str, names))


def _record_cell(machine: Machine, change: str, names: Collection[str]) -> None:
    """Note that the running notebook cell, if any, has made this ``change`` to each named action or property."""
    actions = {action.name for action in machine.actions}
    for name in names:
        kind = "action" if name in actions else "property"
        machine._record(f"{change} {name}", f"{kind} {name}")
