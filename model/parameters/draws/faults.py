"""Marks the stuck runs that are poor examples of a fault.

Nobody has chosen a drawn point, so it may be a cluster in which no gang fits, and in which every design is stuck. The
sign of that is a *missing* action: one that fires at the given point, and nowhere at the drawn one. The spec accepts
that point, so its violation counts like any other. But an answer shows it last, and the search goes on.
"""

from collections.abc import Collection, Iterable
from dataclasses import replace

from model.language import Machine
from model.parameters.progress import is_about_being_stuck
from model.results.verdict import Outcome, PropertyVerdict


def missing_actions(machine: Machine, fired: Collection[str], expected: Collection[str]) -> tuple[str, ...]:
    """Return the ``expected`` actions of ``machine`` that have not ``fired``."""
    return tuple(action.name for action in machine.actions if action.name in expected and action.name not in fired)


def with_missing_actions(
    results: Iterable[PropertyVerdict], machine: Machine, fired: Collection[str], expected: Collection[str]
) -> tuple[PropertyVerdict, ...]:
    """Record in each stuck run of ``machine`` the ``expected`` actions that have not ``fired``."""
    missing = missing_actions(machine, fired, expected)
    return tuple(
        replace(result, missing_actions=missing)
        if result.outcome is Outcome.VIOLATED and is_about_being_stuck(machine, result.name)
        else result
        for result in results
    )
