"""Finds a deadlock that hides behind steps which go on for ever.

`deadlock_free` asks only that some action is enabled. Add a heartbeat or a clock to a spec in which a gang never
starts, and it holds. The sign is that the spec declares where its runs end, with ``m.terminal``, and that no run gets
there. That may be meant, so it is a warning, which makes a green answer UNKNOWN.
"""

from __future__ import annotations

from gangproof.runtime.owners import owner_of
from model.language import Machine, Property, PropertyKind
from model.language.python.marks import HOW_TO_MARK
from model.lowering.trivial import reads_guards


def must_reach_its_end(machine: Machine) -> bool:
    """Return whether the spec declares an end, and relies on `deadlock_free` alone to see that runs make progress."""
    if any(claim.kind.is_liveness or claim.kind is PropertyKind.POSSIBLE for claim in machine.properties):
        return False
    places = [action.at for action in machine.actions] + [end.at for end in machine.terminals]
    if all(owner_of(at.file).is_shipped for at in places):
        return False
    return bool(_expected_ends(machine))


def endless_warning(machine: Machine) -> str:
    """Return the warning for a spec in which no run stops, and none reaches an end."""
    end = _expected_ends(machine)[0]
    return (
        f"{end.at}: no run reaches the terminal condition {end.name}, so steps that go on for ever may hide a "
        f"deadlock. To see such a run, state the same condition with @m.possible. {HOW_TO_MARK}"
    )


def _expected_ends(machine: Machine) -> list[Property]:
    """An end such as ``~m.any_enabled()`` only allows a run to stop."""
    return [end for end in machine.terminals if not end.is_intended and not reads_guards(end)]
