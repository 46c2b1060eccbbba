"""The specs of the files beside this one. Each file was written by the release in its name."""

import gangproof
from model.language import Machine, Sort, after, all_, choose, implies, require, sum_


class Job(Sort):
    """A job."""


def turns(jobs: int = 3, is_careful: bool = True) -> Machine:
    m = Machine("turns")
    m.sort(Job, jobs)
    turn = m.element("turn", Job)
    held = m.variable("held", Job, range(4), init=0)

    @m.action
    def pick(j: Job):
        require(turn.is_none())
        turn.next = j

    @m.action
    def grow():
        require(has_room=~turn.is_none() & (held[turn] < 3) if is_careful else held[turn] < 3)
        held[turn] += 1

    @m.action
    def leave():
        require(~turn.is_none())
        held[turn] = 0
        turn.next = None

    @m.always
    def grows_only_with_room():
        return implies(m.enabled(grow), sum_(held[j] for j in Job) < 3)

    return m


def lower(jobs: int = 3) -> Machine:
    new = gangproof.vary(turns, jobs=jobs)
    s = new.state
    return new.add_guard("grow", lambda: s.held[s.turn] < 2)


def repaired(jobs: int = 3) -> Machine:
    """Release 0.8.0 kept the old guard in a check, and so called this VIOLATED."""
    new = gangproof.vary(turns, jobs=jobs, is_careful=False)
    s = new.state
    return new.replace_guard("grow", "has_room", lambda old: ~s.turn.is_none() & old)


def amounts(jobs: int = 3) -> Machine:
    """Up to release 0.9.0, the step that violates the property had another number."""
    m = Machine("amounts")
    m.sort(Job, jobs)
    cpu = m.variable("cpu", Job, range(10), init=0)

    @m.action
    def resize(j: Job):
        cpu[j] = choose([2, 5, 9])

    @m.step
    def grows_slowly():
        return all_(after(cpu[j]) <= cpu[j] + 8 for j in Job)

    return m
