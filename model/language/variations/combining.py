"""`combine`: applies variations that were written independently of each other."""

import itertools
from collections.abc import Callable
from typing import NamedTuple

from model.language.machine.machine import Machine
from model.language.python.errors import SpecError, where
from model.language.variations.changes import Change
from model.language.variations.variation import Variation


class _Proposal(NamedTuple):
    name: str
    function: Callable[[Machine], Machine]
    changes: list[Change]


def combine(base: Machine, *variations: Callable[[Machine], Machine]) -> Variation:
    """Apply several changes to one spec.

    Two changes to a design that are each safe may fail together. To check the combination, write each change as a
    function that takes a spec and returns a changed copy. `combine(m, first, second)` then returns a copy of the spec
    `m` with both changes.

    If two changes contradict each other, `combine` raises a SpecError that names both. For example, both changes may
    replace the same `require` condition. Or one change may replace the whole action `start`, while the second removes a
    condition from the original `start`.

    Args:
        base: The spec to change, as a `Machine`.
        variations: Functions that each take a `Machine` and return a changed copy.

    Example:
        def leaks(base):
            return gangproof.vary(base).drop_write("finish", "free")

        def overcommits(base):
            return gangproof.vary(base).drop_guard("start", "has_room")

        both = combine(m, leaks, overcommits)
    """
    proposals = [_proposal(base, function) for function in variations]
    for first, second in itertools.combinations(proposals, 2):
        for own, other in itertools.product(first.changes, second.changes):
            if (subject := own.conflict_with(other)) is not None:
                raise SpecError(f"{first.name} and {second.name} conflict: both change {subject}", where())
    combined = base
    for number, proposal in enumerate(proposals):
        try:
            combined = _applied(proposal, combined)
        except SpecError as error:
            earlier = [each.name for each in proposals[:number] if _breaks(base, each, proposal)]
            names = ", ".join(earlier or (each.name for each in proposals[:number]))
            raise SpecError(f"{names} and {proposal.name} conflict: {error.message}", error.at) from None
    result = Variation(combined)
    result.base = base
    return result


def _proposal(base: Machine, function: Callable[[Machine], Machine]) -> _Proposal:
    name = getattr(getattr(function, "func", function), "__name__", repr(function))
    usage = "a function that takes a machine and returns a variation of it, as in def pause(base): new = vary(base) ..."
    if not callable(function):
        raise SpecError(f"{name} must be {usage}", where())
    alone = ancestor = function(base)
    while ancestor is not base and isinstance(ancestor, Variation):
        ancestor = ancestor.base
    if ancestor is not base:
        raise SpecError(f"{name} must be {usage}", where())
    inherited = len(getattr(base, "_changes", ()))
    return _Proposal(name, function, getattr(alone, "_changes", [])[inherited:])


def _applied(proposal: _Proposal, base: Machine) -> Machine:
    """Apply ``proposal``, whose names and texts must select what they select without the other variations."""
    result = proposal.function(base)
    changes = getattr(result, "_changes", [])[len(getattr(base, "_changes", ())) :]
    selected = [subject for change in changes for subject in change.subjects()]
    changed = {(change.kind, change.name) for change in changes}
    for change in proposal.changes:
        for subject in change.subjects():
            if subject not in selected and (change.kind, change.name) in changed:
                raise SpecError(f"{proposal.name} no longer selects {subject}. Give it a name of its own", where())
    return result


def _breaks(base: Machine, first: _Proposal, second: _Proposal) -> bool:
    try:
        _applied(second, first.function(base))
    except SpecError:
        return True
    return False
