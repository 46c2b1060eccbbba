"""The steps that a driver reports."""

from collections.abc import Iterable, Mapping

from model.driving.vocabulary import DISABLED
from model.results.trace import Value
from specs._support.walking import Call

type Report = tuple[object, ...] | Mapping[str, Value]
"""An action with its arguments, or values of the state at that point."""


def disabled(actions: Iterable[str], *arguments: str) -> Report:
    """Say that the scheduler has none of these steps to take, so that the spec must not enable one."""
    return (DISABLED + "|".join(actions), *arguments)


def flat(calls: Iterable[Call]) -> list[Report]:
    """Convert the calls of a binding."""
    return [(action, *arguments) for action, arguments in calls]
