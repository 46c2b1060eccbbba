"""Jobs that preempt each other on one node: the smallest design with an endless loop."""

import enum

from model.language import Expr, Machine, Sort, all_, each, require, weak


class Job(Sort):
    pass


class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    EVICTING = 2


FLOPPING = [
    ({}, {"preemption_stops", "no_flopping"}),
    ({"once": True}, set()),
    ({"once": True, "victims_leave": False}, {"no_flopping"}),
]
"""Parameters, and the properties that they violate."""


def flopping(jobs: int = 2, once: bool = False, victims_leave: bool = True) -> Machine:
    """With ``once``, no job is preempted twice. Without ``victims_leave``, an eviction need not end."""
    m = Machine("flopping")
    m.sort(Job, jobs)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    spared = m.variable("spared", Job, bool, init=False)

    @m.action
    def start(j: Job) -> None:
        require(all_(phase[k] == Phase.WAITING for k in Job))
        phase[j] = Phase.RUNNING

    @m.action
    def preempt(victim: Job) -> None:
        require(phase[victim] == Phase.RUNNING, ~spared[victim])
        phase[victim] = Phase.EVICTING
        spared[victim] = once

    @m.action
    def pods_gone(j: Job) -> None:
        require(phase[j] == Phase.EVICTING)
        phase[j] = Phase.WAITING

    @m.terminal
    def settled() -> Expr:
        return ~m.any_enabled()

    @m.finitely_often(fairness=[])
    def preemption_stops() -> object:
        return preempt

    @m.finitely_often(fairness=[weak(each(pods_gone))] if victims_leave else [])
    def no_flopping(j: Job) -> Expr:
        return phase[j] == Phase.EVICTING

    return m
