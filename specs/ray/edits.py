"""Edits that several variations share. An earlier variation may have added or removed the parts that they name."""

from collections.abc import Callable
from typing import Final

from model.language import Machine, Variation, each, weak
from specs.ray.design import Instance, Loop

LIVENESS: Final = ("released_instances_leave", "requests_are_answered", "pending_jobs_run")


def stated(machine: Machine, *properties: str) -> list[str]:
    """Return those of ``properties`` that ``machine`` has."""
    known = {claim.name for claim in machine.properties}
    return [name for name in properties if name in known]


def has_action(machine: Machine, name: str) -> bool:
    """Return whether ``machine`` has this action."""
    return any(action.name == name for action in machine.actions)


def make_mandatory(new: Variation, phase: Loop, action: Callable[[Instance], None]) -> None:
    """Let ``phase`` end only when ``action`` is disabled, and assume that the loop takes that step."""
    loop = new.state.loop
    new.replace_helper("has_work", lambda old: old() | ((loop == phase) & new.enabled(action)))
    new.add_fairness(stated(new, *LIVENESS), weak(each(action)))
