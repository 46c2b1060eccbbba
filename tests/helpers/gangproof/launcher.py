"""A small scheduler with switches, for the tests of what `check` and `prove` say."""

import enum

from model.language import Machine, Sort, all_, by_size, implies, require, sum_


class Job(Sort):
    """A gang."""


class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    OVER = 2


class Gate(enum.Enum):
    QUOTA = "quota"
    NONE = "none"
    CLOSED = "closed"
    HUGE_QUOTA = "huge_quota"
    RARE_QUOTA = "rare_quota"


def launcher(jobs: int = 2, size: int = 2, quota: int = 4, gate: Gate = Gate.QUOTA, marked: bool = True) -> Machine:
    m = Machine("launcher")
    m.sort(Job, jobs)
    limit = m.constant("limit", Job, quota)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    held = m.variable("held", Job, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def launch(j: Job):
        require(phase[j] == Phase.WAITING)
        if gate is not Gate.NONE:
            require(sum_(held[k] for k in Job) + size <= limit[j])
        if gate is Gate.CLOSED:
            require(held[j] > 0)
        if gate is Gate.HUGE_QUOTA:
            require(limit[j] > 1_000_000)
        if gate is Gate.RARE_QUOTA:  # far from each number that the spec mentions, so no draw has it
            require(limit[j] * 7 == 700_007 + size * 77)
        phase[j] = Phase.RUNNING
        held[j] = size

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.RUNNING)
        phase[j] = Phase.OVER
        held[j] = 0

    @m.action
    def give_up(j: Job):
        require(phase[j] == Phase.WAITING)
        phase[j] = Phase.OVER

    @m.terminal
    def all_over():
        return all_(phase[j] == Phase.OVER for j in Job)

    @m.always
    def within_quota():
        """Pods, e.g. Spark's, fit the <quota>. This is the second sentence."""
        return sum_(held[j] for j in Job) <= quota

    @m.always
    def whole_gangs():
        return all_(implies(phase[j] == Phase.RUNNING, held[j] >= size) for j in Job)

    @m.eventually(fairness=[m.progress()])
    def every_gang_ends(j: Job):
        return phase[j] == Phase.OVER

    if marked:
        m.main(within_quota, "deadlock_free")
        m.main(every_gang_ends, prove=False)
    return m
