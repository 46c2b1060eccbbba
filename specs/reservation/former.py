"""What variations of release 0.7.0 rely on, and a copy of design.py does not need: the main marks, and the rank."""

from __future__ import annotations

import enum
import functools
from collections.abc import Callable
from dataclasses import replace
from typing import Any, Final

from model.language import Expr, Machine, ite, sum_
from model.language.machine.liveness import levels_of_rank
from model.language.released.former import FormerHelpers
from model.language.terms.amendments import AMENDING
from model.language.terms.environments import Environment, Rerun
from model.language.terms.properties import Property
from model.language.variations.lookup import State

_MAIN: Final = (
    "no_partial_gang_runs",
    "quota_never_exceeded",
    "no_instance_overfull",
    "every_gang_starts",
    "deadlock_free",
)
_RANKED: Final = "every_gang_starts"


def with_former_names(spec: Callable[..., Machine]) -> Callable[..., Machine]:
    """Decorate the bundled function. Without marks to inherit, a variation that calls ``main`` would prove less."""

    @functools.wraps(spec)
    def build(*arguments: object, **keywords: object) -> Machine:
        machine = spec(*arguments, **keywords)
        helpers = _Helpers(State(machine))
        machine.attach(helpers)
        machine.properties = [
            _ranked_when_replaced(claim, machine, helpers.work_left) if claim.name == _RANKED else claim
            for claim in machine.properties
        ]
        return machine.main(*_MAIN)

    return build


def _ranked_when_replaced(claim: Property, machine: Machine, rank: Any) -> Property:
    """The prover finds a rank for the design itself. A variation that replaces the former one wants that used."""
    without_rank = claim.rerun
    assert without_rank is not None

    def read() -> Property:
        new = without_rank()
        amending = AMENDING.get()
        if amending is None or amending.amendments.helpers.keys().isdisjoint((rank, steps)):
            return new
        return replace(new, rank=levels_of_rank(machine, new, rank, new.at))

    return replace(claim, rerun=Rerun(read, (*without_rank.environments, Environment(rank))))


class _Helpers(FormerHelpers):
    def __init__(self, state: Any) -> None:
        def work_left() -> tuple[Expr, ...]:  # a rank must be a function, and no method
            return _work_left(state)

        self.steps = steps
        self.work_left = work_left


def _work_left(s: Any) -> tuple[Expr, ...]:
    """Why no run is endless: each step lowers one of these, and raises none that comes before it."""
    until_done = (s.Phase.NEW, s.Phase.ACCEPTED, s.Phase.RESERVING, s.Phase.RUNNING)
    until_ready = (s.Status.DRAINING, s.Status.ABSENT, s.Status.REQUESTED)
    until_absent = (s.Status.REQUESTED, s.Status.READY, s.Status.DRAINING)
    return (
        sum_(steps(s.phase[a], until_done) for a in s.App),
        sum_(s.quota - s.placeholders[a, i] for a in s.App for i in s.Instance),
        sum_(
            ite(s.phase[a] == s.Phase.RESERVING, steps(s.status[i], until_ready), 0) for a in s.App for i in s.Instance
        ),
        sum_(steps(s.status[i], until_absent) for i in s.Instance),
    )


def steps(state: Expr, path: tuple[enum.Enum, ...]) -> Expr:
    """How many steps of ``path`` are left from ``state``."""
    return sum_([ite(state == member, len(path) - place, 0) for place, member in enumerate(path)])
