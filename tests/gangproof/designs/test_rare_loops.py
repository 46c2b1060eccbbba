"""A retry that hides a deadlock only at rare or large sizes must not earn a proof of `deadlock_free`."""

import enum

import pytest

import gangproof
from model.language import Machine, Sort, require

pytestmark = pytest.mark.extended

RARE = 4_321


class Job(Sort):
    """A gang."""


class Phase(enum.Enum):
    WAITING = 0
    BACKOFF = 1
    RUNNING = 2
    DONE = 3


def retrying(*, is_wrong: bool, as_cycle: bool = False, retries: bool = True):
    """Return a spec in which a gang that does not fit backs off. In the wrong one, one rare quota never has room."""

    def spec(jobs: int = 2, quota: int = 1) -> Machine:
        if quota < 1:
            raise ValueError("a gang must fit")
        m = Machine("retrying")
        m.sort(Job, jobs, ordered=as_cycle)
        limit = m.constant("limit", Job, quota)
        phase = m.variable("phase", Job, Phase, init=Phase.WAITING)

        def fits(j):
            has_room = sum(1 for k in Job if phase[k] == Phase.RUNNING) < limit[j]
            return has_room and (not is_wrong or 3 * limit[j] + 1 != 3 * RARE + 1)

        if as_cycle:

            @m.action
            def cycle():
                for j in Job:
                    if phase[j] == Phase.WAITING and fits(j):
                        phase[j] = Phase.RUNNING

        else:

            @m.action
            def start(j: Job):
                require(phase[j] == Phase.WAITING, fits(j))
                phase[j] = Phase.RUNNING

        if retries:

            @m.action
            def back_off(j: Job):
                require(phase[j] == Phase.WAITING, not fits(j))
                phase[j] = Phase.BACKOFF

            @m.action
            def retry(j: Job):
                require(phase[j] == Phase.BACKOFF)
                phase[j] = Phase.WAITING

        @m.action
        def finish(j: Job):
            require(phase[j] == Phase.RUNNING)
            phase[j] = Phase.DONE

        @m.terminal
        def all_done():
            return all(phase[j] == Phase.DONE for j in Job)

        return m

    return spec


def proof_of(spec):
    return gangproof.prove(spec, only="deadlock_free", any_values=True)["deadlock_free"].outcome


@pytest.mark.extended
@pytest.mark.parametrize("as_cycle", [False, True], ids=["steps", "cycle"])
def test_a_retry_at_one_rare_value_earns_no_proof(as_cycle):
    wrong = retrying(is_wrong=True, as_cycle=as_cycle)
    assert gangproof.check(wrong)
    assert not gangproof.check(wrong, quota=RARE)
    assert proof_of(wrong) == "unknown"


@pytest.mark.slow
def test_a_retry_that_every_run_can_leave_is_proved():
    assert proof_of(retrying(is_wrong=False)) == "holds"


@pytest.mark.slow
def test_a_cycle_without_a_loop_is_proved():
    assert proof_of(retrying(is_wrong=False, as_cycle=True, retries=False)) == "holds"


def test_a_large_machine_without_a_loop_needs_no_search(monkeypatch):
    monkeypatch.setattr("model.prove.hidden_deadlock._FEW_STATES", 5)
    monkeypatch.setattr("model.prove.hidden_deadlock._MANY_STATES", 5)
    assert gangproof.prove(retrying(is_wrong=False, retries=False), only="deadlock_free", jobs=4)
    assert gangproof.prove(retrying(is_wrong=False), only="deadlock_free", jobs=4).outcome == "unknown"


def test_a_step_that_changes_nothing_at_one_rare_value_earns_no_proof():
    def spec(jobs: int = 2, quota: int = 1) -> Machine:
        m = Machine("flipping")
        m.sort(Job, jobs)
        limit = m.constant("limit", Job, quota)
        runs = m.variable("runs", Job, bool, init=False)

        @m.action
        def start_or_stop(j: Job):
            runs[j] = not runs[j] and 3 * limit[j] + 1 != 3 * RARE + 1

        return m

    assert gangproof.check(spec, quota=RARE).outcome == "unknown"
    assert proof_of(spec) == "unknown"
