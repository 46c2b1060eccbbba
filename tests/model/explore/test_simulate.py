"""Random walks: seeds, threads, statistics, shrinking and time limits; counting distinct states."""

from dataclasses import replace

import numpy as np
import pytest

import gangproof
from model.explore import explore, simulate
from model.explore.coverage.distinct import DistinctStates, distinct
from model.explore.walks.walks import batch_size
from model.language import Expr, Machine, Sort, all_, choose, one_of, require
from model.results.simulation import Simulation
from model.results.verdict import Outcome
from model.semantics import Semantics
from specs._support.loading import SpecLoadError, load_spec
from specs.gang import gang

pytestmark = pytest.mark.extended


class Job(Sort):
    """A job."""


def without_times(answer: Simulation) -> Simulation:
    return replace(answer, seen=replace(answer.seen, seconds=0.0, compile_seconds=0.0))


def far(length: int = 60, jobs: int = 3) -> Machine:
    """A counter that moves by -1, 1 or 2, and jobs that add irrelevant steps."""
    m = Machine("far")
    m.sort(Job, jobs)
    x = m.scalar("x", range(length + 2), init=0)
    busy = m.variable("busy", Job, bool, init=False)

    @m.action
    def up() -> None:
        require(x < length)
        x.next += 1

    @m.action
    def two_up() -> None:
        require(x < length - 1, all_(~busy[j] for j in Job))
        x.next += 2

    @m.action
    def down() -> None:
        require(x > 0)
        x.next -= 1

    @m.action
    def toggle(j: Job) -> None:
        busy[j] = ~busy[j]

    @m.always
    def not_there() -> Expr:
        return x < length // 2

    @m.sometimes
    def all_busy() -> Expr:
        return all_(busy[j] for j in Job)

    return m


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("threads", [2, 3, 7])
def test_results_depend_on_the_seed_but_not_on_threads(threads: int) -> None:
    machine = gang(apps=3, size=3, nodes=2, capacity=4, quota=7)
    alone = simulate(machine, walks=3_000, steps=40, seed=9, threads=1)
    assert without_times(simulate(machine, walks=3_000, steps=40, seed=9, threads=threads)) == without_times(alone)
    other = simulate(machine, walks=3_000, steps=40, seed=10, threads=threads)
    assert other.seen.actions != alone.seen.actions


def test_walks_stop_independently_of_threads() -> None:
    machine = far()
    alone = without_times(simulate(machine, walks=5_000, steps=200, seed=4, threads=1))
    assert alone.outcome is Outcome.VIOLATED
    assert alone.stopped == "a violation was found"
    assert alone.seen.walks % batch_size(200) == 0
    assert without_times(simulate(machine, walks=5_000, steps=200, seed=4, threads=4)) == alone


def test_a_trace_is_shortened() -> None:
    machine = far()
    answer = simulate(machine, walks=2_000, steps=400, seed=1)
    result = answer["not_there"]
    assert result.outcome is Outcome.VIOLATED
    assert result.trace is not None
    assert Semantics(machine).replay(result.trace) is None
    # A walk takes hundreds of steps. The shortest trace is two_up 15 times.
    assert len(result.trace) == 15 == len(explore(machine)["not_there"].trace or ())
    assert answer["all_busy"].how == "reached after 3 steps"


def test_steps_not_taken_are_checked() -> None:
    """A fault that almost no walk takes is still seen from its source state."""
    m = Machine("beside")
    x = m.scalar("x", range(1_000), init=0)

    @m.action
    def other() -> None:
        require(x == 0)
        x.next = choose(range(900))

    @m.action
    def leave() -> None:
        require(x == 0)
        x.next = x - 1

    answer = simulate(m, walks=1, steps=1)
    assert answer["values_in_range"].how == "violated after 1 step: x becomes -1, outside 0..999"
    assert answer["values_in_range"].trace is not None
    assert Semantics(m).replay(answer["values_in_range"].trace) is None


def test_steps_and_starts_are_chosen_uniformly() -> None:
    m = Machine("even")
    m.sort(Job, 4)
    x = m.scalar("x", range(9), init=one_of(0, 1))
    last = m.variable("last", Job, bool, init=False)

    @m.action
    def one(j: Job) -> None:
        require(x < 2)
        last[j] = True
        x.next = 8

    @m.action
    def two() -> None:
        require(x < 2)
        x.next = ((x + 2) // 3) * 3 + 2

    @m.terminal
    def over() -> Expr:
        return x >= 2

    seen = simulate(m, walks=10_000, steps=1).seen
    # The probability is 1/5, and the standard deviation is 40.
    assert 1_800 < seen.actions["two"] < 2_200
    assert seen.steps == seen.walks == 10_000
    assert seen.distinct_states == 2 + 4 + 2


def test_properties_of_the_whole_graph_stay_unknown() -> None:
    answer = simulate(load_spec("yunikorn", ["edition=design"]), walks=50)
    assert answer.outcome is Outcome.UNKNOWN
    kinds = {p.kind: p.how for p in answer.properties if p.kind in ("possible", "leads_to", "eventually")}
    assert set(kinds.values()) == {"random runs cannot check this property"}
    assert all(p.outcome is Outcome.UNKNOWN for p in answer.properties if p.kind != "sometimes")


def test_statistics_of_short_walks() -> None:
    seen = simulate(gang(), walks=64, steps=3).seen
    assert (seen.walks, seen.steps, seen.depth, seen.dead_ends) == (64, 192, 3, 0)
    assert seen.values[0].never == ("FINISHED",)


def test_a_time_limit_stops_the_walks() -> None:
    answer = simulate(gang(apps=4, size=3, capacity=4, quota=7), walks=10**9, steps=100, time_limit=0.3)
    assert answer.outcome is Outcome.UNKNOWN
    assert answer.stopped == "time limit of 0.3 s ran out"
    assert 0 < answer.seen.walks < 10**9


def test_invalid_arguments() -> None:
    for wrong in ({"walks": 0}, {"steps": 0}, {"seed": -1}):
        with pytest.raises(ValueError, match="positive"):
            simulate(gang(), **wrong)  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="apps"):
        gangproof.simulate(gang(), apps=2)
    with pytest.raises(SpecLoadError, match="strolls"):
        gangproof.simulate("gang", strolls=300)


def test_the_public_api_simulates() -> None:
    assert gangproof.simulate(gangproof.machine("gang", apps=1), walks=300, steps=20).seen.distinct_states == 16
    assert gangproof.simulate("gang", apps=1).seen.distinct_states == 16
    assert gangproof.check("gang", apps=1).coverage.distinct_states == 16


@pytest.mark.parametrize("words", [1, 2, 5])
def test_distinct_states_are_counted_exactly(words: int) -> None:
    random = np.random.default_rng(words)
    states = random.integers(0, 30 if words > 1 else 5_000, (20_000, words)).astype(np.uint64)
    expected = {tuple(s) for s in states.tolist()}
    assert {tuple(s) for s in distinct(states).tolist()} == expected
    assert len(distinct(states)) == len(expected)
    counter = DistinctStates(words)
    for part in np.array_split(states, 7):
        counter.add(part)
    assert counter.count() == (len(expected), True)


def test_large_counts_are_estimated() -> None:
    counter = DistinctStates(2, most=50_000)
    rows = np.arange(400_000, dtype=np.uint64)
    states = np.stack([rows // np.uint64(7), rows % np.uint64(7)], axis=1)
    for part in np.array_split(states, 9):
        counter.add(part)
        counter.add(part[::3])
    count, exact = counter.count()
    assert not exact
    assert abs(count - 400_000) < 400_000 * 4 // 100  # five standard errors


def test_states_with_equal_hashes_stay_distinct(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("model.explore.coverage.distinct.hashes", lambda states: np.zeros(len(states), np.uint64))
    states = np.array([[1, 2], [3, 4], [1, 2], [5, 6], [3, 4]], np.uint64)
    assert sorted(map(tuple, distinct(states).tolist())) == [(1, 2), (3, 4), (5, 6)]
