"""Which properties every design violates at values where no gang fits."""

from model.language import Machine
from model.language.terms.properties import DEADLOCK_FREE
from model.language.terms.walking import walk


def is_about_being_stuck(machine: Machine, name: str) -> bool:
    """Whether a property asks for progress, as an invariant that uses ``any_enabled`` does too."""
    claim = next((claim for claim in machine.properties if claim.name == name), None)
    if claim is None:
        return name == DEADLOCK_FREE
    if not claim.kind.is_universal:  # neither an invariant nor a step property
        return True
    # Both `enabled` and `any_enabled` mark their expression, and only the mark of `any_enabled` has a ``but``.
    marks = (part.stands_for for part in walk(claim.condition))
    return any(mark and mark.but is not None for mark in marks)
