"""A heartbeat must not hide the deadlock of some runs because other runs reach the terminal condition."""

import pytest

import gangproof
from gangproof import Between
from gangproof.designs.check.draws import search_around
from gangproof.designs.specs import Instance
from gangproof.runtime.deadline import Deadline
from gangproof.testing import assert_holds
from model.explore.search.budget import OutOfMemory
from model.explore.walks.ends import SeenEnds, seen_ends
from model.language import Machine, Sort, all_, any_, require, weak
from model.parameters.draws.nearby_batches import nearby_batches
from model.results.doubts import hidden_deadlocks


class Job(Sort):
    """A gang."""


def pausing(*, resumes_below: int, claim: str | None = None):
    """Return a spec whose scheduler may pause. Before a job is done, it resumes only below the given quota.

    It may ``claim`` that the heart "beats", which holds in any case, or that the jobs "end".
    With "known", it marks the second claim as a known violation.
    """

    def spec(jobs: int = 2, quota: int = 2) -> Machine:
        m = Machine("pausing")
        m.sort(Job, jobs, symmetric=True)
        limit = m.constant("limit", Job, quota)
        done = m.variable("done", Job, bool, init=False)
        paused = m.scalar("paused", bool, init=False)
        beat = m.scalar("beat", bool, init=False)

        @m.action
        def finish(j: Job):
            require(~paused, ~done[j])
            done[j] = True

        @m.action
        def pause():
            require(~paused)
            paused.next = True

        @m.action
        def resume():
            require(paused, any_(done[j] | (limit[j] < resumes_below) for j in Job))
            paused.next = False

        @m.action
        def heartbeat():
            beat.next = ~beat

        @m.terminal
        def all_done():
            return all_(done[j] for j in Job)

        if claim == "beats":

            @m.eventually(fairness=[weak(heartbeat)])
            def beats():
                return beat

        if claim in ("end", "known"):

            @m.possible
            def can_end():
                return all_(done[j] for j in Job)

        if claim == "known":
            m.known_violation("can_end")
        return m

    return spec


right = pausing(resumes_below=1_000_000)
wrong = pausing(resumes_below=3)


def test_the_answer_names_the_step_after_which_no_run_ends():
    result = gangproof.check(wrong, quota=3)
    (warning,) = hidden_deadlocks(result.warnings)
    assert result.outcome == "unknown"
    assert "after 1 step, ending with pause, the system can no longer reach all_done" in warning


@pytest.mark.extended(only=["one set", "beats-small", "beats-wide"])
@pytest.mark.parametrize(
    "cover",
    [{"quota": 3}, {"quota": Between(1, 4)}, {"quota": Between(1, 5_000)}, {"draws": 10}],
    ids=["one set", "small ranges", "wide ranges", "draws"],
)
@pytest.mark.parametrize("claim", [None, "beats"])
def test_every_search_looks_for_a_lost_end(cover, claim):
    right, wrong = pausing(resumes_below=1_000_000, claim=claim), pausing(resumes_below=3, claim=claim)
    assert gangproof.check(right, **cover)
    assert gangproof.check(wrong, **cover).outcome == "unknown"
    assert gangproof.diff(right, wrong, **cover).outcome == "unknown"
    assert gangproof.diff(wrong, right, **cover)


@pytest.mark.extended
@pytest.mark.parametrize("quota", [3, Between(1, 4), Between(1, 5_000)], ids=str)
def test_a_violation_that_shows_the_lost_end_needs_no_warning(quota):
    result = gangproof.check(pausing(resumes_below=3, claim="end"), quota=quota)
    assert result.outcome == "violated"
    assert hidden_deadlocks(result.warnings) == []


@pytest.mark.extended
@pytest.mark.parametrize("cover", [{"quota": 3}, {"quota": Between(1, 4)}, {"draws": 10}], ids=str)
def test_a_violation_that_is_not_selected_hides_no_lost_end(cover):
    spec = pausing(resumes_below=3, claim="end")
    assert gangproof.check(spec, only="deadlock_free", **cover).outcome == "unknown"


@pytest.mark.extended
def test_a_violation_that_is_excused_earns_no_other_pass():
    unselected, known = pausing(resumes_below=3, claim="end"), pausing(resumes_below=3, claim="known")
    assert gangproof.check(known, draws=10).outcome == "unknown"
    assert gangproof.prove(known, only="deadlock_free", quota=3).outcome == "unknown"
    assert gangproof.sweep(unselected, {"quota": [3]}, only="deadlock_free", workers=1).exit_status == 3
    with pytest.raises(AssertionError):
        assert_holds(unselected, only=["deadlock_free"], quota=3)


@pytest.mark.extended
@pytest.mark.parametrize("quota", [3, Between(1, 5_000)], ids=str)
def test_marking_a_violation_as_known_does_not_change_a_diff(quota):
    plain, known = pausing(resumes_below=3, claim="end"), pausing(resumes_below=3, claim="known")
    assert gangproof.diff(known, known, quota=quota).outcome is gangproof.diff(plain, plain, quota=quota).outcome


@pytest.fixture
def no_room_for_the_graph(monkeypatch):
    """The searches fit in memory, but the check that each state can end does not."""

    def refuse(*_):
        raise OutOfMemory

    monkeypatch.setattr("model.explore.coverage.endless.able_to_reach", refuse)


@pytest.mark.extended
def test_a_check_of_the_ends_that_is_cut_short_earns_no_proof(no_room_for_the_graph):
    assert gangproof.prove(wrong, only="deadlock_free", quota=3).outcome == "unknown"


@pytest.mark.extended
def test_a_batch_whose_ends_are_not_checked_covers_no_set(request):
    def spec(quota: tuple[int, ...] = (2, 2, 2)) -> Machine:
        return right(jobs=len(quota), quota=quota)

    def covered():
        search = search_around(Instance.parse(spec), fired=(), deadline=Deadline(None), tell=print, fixed=())
        return next(nearby_batches(search)).count

    assert covered() > 0
    request.getfixturevalue("no_room_for_the_graph")
    assert covered() == 0


@pytest.mark.extended
def test_symmetry_hides_no_lost_end():
    assert gangproof.check(right, jobs=3, quota=3, symmetry=True)
    assert gangproof.check(wrong, jobs=3, quota=3, symmetry=True).outcome == "unknown"
    with_liveness = gangproof.check(pausing(resumes_below=3, claim="beats"), jobs=3, quota=3, symmetry=True)
    assert hidden_deadlocks(with_liveness.warnings)


@pytest.mark.extended
@pytest.mark.parametrize("jobs", [2, 20], ids=["searched", "walked"])
def test_a_lost_end_earns_no_proof_of_deadlock_freedom(jobs):
    assert gangproof.prove(right, only="deadlock_free", jobs=jobs, quota=3)
    assert gangproof.prove(wrong, only="deadlock_free", jobs=jobs, quota=3).outcome == "unknown"


@pytest.mark.extended
def test_a_long_walk_is_not_taken_for_a_lost_end():
    assert seen_ends(right(jobs=400)) == SeenEnds(is_reached=True, is_lost=False)
