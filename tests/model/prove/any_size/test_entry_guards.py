"""The guard by which a gang enters a phase is guessed to hold there, and a waiting gang's timer to be on."""

import enum
from pathlib import Path

import pytest

import gangproof
from model.language import Machine, Sort, all_, ite, require, when
from model.parameters.draws.counterexamples import Finder
from model.results.verdict import Outcome


class Job(Sort):
    pass


class Phase(enum.Enum):
    NEW = 0
    QUEUED = 1
    STARTING = 2
    RUNNING = 3
    BACKOFF = 4
    DONE = 5


def retrying(
    jobs: int = 2, size: tuple[int, ...] = (1, 2), small: int = 1, large: int = 2, wait: int = 1, forgets_above: int = 0
) -> Machine:
    """A gang is accepted if it fits one of two pools. Each later phase ends by a timer of one clock."""
    m = Machine("retrying")
    m.sort(Job, jobs)
    need = m.constant("need", Job, size)
    phase = m.variable("phase", Job, Phase, init=Phase.NEW)
    startup, walltime, backoff = (m.timer(name, Job, most=wait) for name in ("startup", "walltime", "backoff"))
    m.clock(startup, walltime, backoff)

    def fits(j):
        return (need[j] <= small) | (need[j] <= large)

    @m.action
    def submit(j: Job):
        require(phase[j] == Phase.NEW)
        phase[j] = ite(fits(j), Phase.QUEUED, Phase.DONE)

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.QUEUED, fits(j))
        phase[j] = Phase.STARTING
        startup.start(j)

    @m.action
    def run(j: Job):
        startup.expire(j)
        phase[j] = Phase.RUNNING
        walltime.start(j)

    @m.action
    def time_out(j: Job):
        walltime.expire(j)
        phase[j] = Phase.BACKOFF
        with when(need[j] <= (forgets_above or need[j])):
            backoff.start(j)

    @m.action
    def retry(j: Job):
        backoff.expire(j)
        phase[j] = Phase.QUEUED

    @m.terminal
    def over():  # intended: a gang that fits retries for ever
        return all_(phase[j] == Phase.DONE for j in Job)

    return m


@pytest.mark.slow
def test_a_design_with_three_timers_never_deadlocks(tmp_path: Path) -> None:
    opened = ["size", "small", "large", "wait"]
    proof = gangproof.prove(retrying, only="deadlock_free", any_values=opened, certificate=tmp_path / "proof.smt2")
    assert (proof.outcome, proof.certified) == (Outcome.HOLDS, 1)


@pytest.mark.slow
def test_a_guess_that_only_the_samples_support_is_not_trusted(monkeypatch: pytest.MonkeyPatch) -> None:
    assert gangproof.check(retrying, size=(41, 41), large=41, forgets_above=40).outcome is Outcome.VIOLATED
    monkeypatch.setattr(Finder, "visit", lambda *_, **__: iter(()))
    proof = gangproof.prove(retrying, only="deadlock_free", any_values=["size", "large"], forgets_above=40)
    assert proof.outcome is Outcome.UNKNOWN
