"""What variations of release 0.7.0 rely on, and a copy of design.py does not need: the main marks, and the rank."""

from __future__ import annotations

import enum
import functools
from collections.abc import Callable
from typing import Any, Final

from model.language import Expr, Machine, ite, sum_
from model.language.released.former import FormerHelpers, keep_former_helpers
from model.language.variations.lookup import State

_MAIN: Final = (
    "no_partial_gang_runs",
    "quota_never_exceeded",
    "no_instance_overfull",
    "every_gang_starts",
    "deadlock_free",
)


def with_former_names(spec: Callable[..., Machine]) -> Callable[..., Machine]:
    """Decorate the bundled function. Without marks to inherit, a variation that calls ``main`` would prove less."""

    @functools.wraps(spec)
    def build(*arguments: object, **keywords: object) -> Machine:
        machine = spec(*arguments, **keywords)
        keep_former_helpers(machine, _Helpers(State(machine)))
        return machine.main(*_MAIN)

    return build


class _Helpers(FormerHelpers):
    def __init__(self, state: Any) -> None:
        self._state = state
        self.steps = steps
        self.work_left = lambda: self._work_left()  # a rank must be a function, and no method

    def _work_left(self) -> tuple[Expr, ...]:
        """Why no run is endless: each step lowers one of these, and raises none that comes before it."""
        s = self._state
        until_done = (s.Phase.NEW, s.Phase.ACCEPTED, s.Phase.RESERVING, s.Phase.RUNNING)
        until_ready = (s.Status.DRAINING, s.Status.ABSENT, s.Status.REQUESTED)
        until_absent = (s.Status.REQUESTED, s.Status.READY, s.Status.DRAINING)
        return (
            sum_(steps(s.phase[a], until_done) for a in s.App),
            sum_(s.quota - s.placeholders[a, i] for a in s.App for i in s.Instance),
            sum_(
                ite(s.phase[a] == s.Phase.RESERVING, steps(s.status[i], until_ready), 0)
                for a in s.App
                for i in s.Instance
            ),
            sum_(steps(s.status[i], until_absent) for i in s.Instance),
        )


def steps(state: Expr, path: tuple[enum.Enum, ...]) -> Expr:
    """How many steps of ``path`` are left from ``state``."""
    return sum_([ite(state == member, len(path) - place, 0) for place, member in enumerate(path)])
