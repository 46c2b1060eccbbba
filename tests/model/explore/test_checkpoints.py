"""A search that resumes from a checkpoint gives the same results as an uninterrupted one."""

import functools
from pathlib import Path

import numpy as np
import pytest

from model.explore import INTERRUPTED, CheckpointError, Exploration, Saving
from model.explore.search import expansion, search
from model.explore.search.checkpoint import file_format
from model.language import Expr, Machine, all_, require, sum_
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from specs.gang import gang
from tests.helpers.model.checkpointing import SMALL, after, assert_same, interrupted, resume, sized

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


@pytest.fixture
def level_by_level(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the kernel return to Python after every level."""
    monkeypatch.setattr(expansion, "_LEVELS", 0)


@functools.cache
def broken_gang() -> Machine:
    """With violations, goals and cycles at different depths."""
    m = gang(**SMALL)
    state, reals = m.scalar("laps", range(3), init=0), next(v for v in m.variables if v.name == "reals")
    app, node = reals.sorts

    @m.action
    def lap() -> None:
        require(state < 2)
        state.next += 1

    @m.action
    def unlap() -> None:
        require(state == 2)
        state.next = 0

    @m.always
    def few_reals() -> Expr:
        return sum_(reals[a, n] for a in app for n in node) < 3

    @m.sometimes
    def four_reals() -> Expr:
        return sum_(reals[a, n] for a in app for n in node) == 4

    @m.possible
    def back() -> Expr:
        return all_(reals[a, n] == 0 for a in app for n in node)

    return m


@pytest.mark.usefixtures("level_by_level")
def test_interrupted_at_every_level(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """One thread interrupts and two resume, or the reverse, however small the level is."""
    monkeypatch.setattr(expansion, "_STATES_FOR_THREADS", 0)
    path = tmp_path / "run.checkpoint"
    whole = Exploration(broken_gang(), threads=1)
    assert {p.outcome for p in whole.verdict.properties} >= {Outcome.HOLDS, Outcome.VIOLATED}
    depths: list[int] = []
    for calls in range(1, whole.verdict.coverage.depth + 1):
        part = interrupted(broken_gang(), path, calls, 1 + calls % 2)
        coverage = part.verdict.coverage
        assert coverage.budget == INTERRUPTED
        depth = part.search.complete_depth
        assert (part.distances <= depth).sum() == (whole.distances <= depth).sum()
        assert depth >= coverage.depth - 1
        depths.append(depth)
        assert 0 < coverage.distinct_states < whole.search.count
        assert_same(Exploration(broken_gang(), threads=2 - calls % 2, resume=path), whole)
    assert {*depths} >= {*range(whole.verdict.coverage.depth - 1)}


@pytest.mark.usefixtures("level_by_level")
def test_interrupted_repeatedly(tmp_path: Path) -> None:
    path = tmp_path / "run.checkpoint"
    whole = Exploration(broken_gang(), threads=1)
    interrupted(broken_gang(), path, 2)
    runs = 1
    while True:
        part = interrupted(broken_gang(), path, 2, resume=path)
        runs += 1
        if part.verdict.coverage.complete:
            break
    assert runs > whole.verdict.coverage.depth / 2
    assert_same(Exploration(broken_gang(), threads=1, resume=path), whole)


def test_another_number_of_threads(tmp_path: Path) -> None:
    path, machine = tmp_path / "run.checkpoint", sized()
    whole = Exploration(machine)
    for before, then in [(1, 2), (2, 1), (2, 4), (4, 1), (3, 2)]:
        assert not interrupted(machine, path, 9, before).verdict.coverage.complete
        assert_same(Exploration(machine, threads=then, resume=path), whole)


@pytest.mark.slow
def test_buffers_grow_at_the_same_level_in_every_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    machine, path = gang(apps=5, size=2, nodes=2, capacity=4, quota=8), tmp_path / "run.checkpoint"
    small_buffers = Exploration(machine)
    monkeypatch.setattr(search, "_LARGE_LEVEL", 20_000)
    whole = Exploration(machine, threads=1)
    assert whole.search.shards[0].most > small_buffers.search.shards[0].most
    assert (whole.search.counts, whole.search.fired) == (small_buffers.search.counts, small_buffers.search.fired)
    for calls, before, then in [(2, 1, 2), (14, 2, 1), (24, 4, 3)]:
        assert not interrupted(machine, path, calls, before).verdict.coverage.complete
        assert_same(Exploration(machine, threads=then, resume=path), whole)


@pytest.mark.extended(cases=1)
@pytest.mark.usefixtures("level_by_level")
@pytest.mark.parametrize(
    ("name", "given"), [("gang", ()), ("yunikorn", ()), pytest.param("autoscaled_gang", (), marks=pytest.mark.slow)]
)
def test_shipped_specs(tmp_path: Path, name: str, given: tuple[str, ...]) -> None:
    path, machine = tmp_path / "run.checkpoint", load_spec(name, given)
    whole = Exploration(machine)
    for calls in {1, 3, max(1, whole.verdict.coverage.depth // 2), whole.verdict.coverage.depth}:
        part = interrupted(machine, path, calls, threads=2)
        assert part.verdict.outcome is Outcome.UNKNOWN
        assert_same(Exploration(machine, threads=1, resume=path), whole)


def test_interrupted_during_liveness_checking(tmp_path: Path) -> None:
    path, machine = tmp_path / "run.checkpoint", load_spec("yunikorn", ("edition=design",))
    whole = Exploration(machine)
    asked: list[Exploration] = []
    saving = Saving(path)
    lively = {p.name for p in machine.properties if p.kind.is_liveness}
    assert lively
    for calls in range(1, 200):
        part = Exploration(machine, threads=1, stop=after(calls), saving=saving)
        if part.search.complete:
            asked.append(part)
            break
    unknown = [p for p in asked[0].verdict.properties if p.outcome is Outcome.UNKNOWN]
    assert unknown
    assert all(p.how.startswith(f"{INTERRUPTED} while ") for p in unknown)
    assert asked[0].verdict.outcome is Outcome.UNKNOWN
    assert saving.written == path.stat().st_size
    assert_same(Exploration(machine, resume=path), whole)


def test_resuming_with_a_larger_budget(tmp_path: Path) -> None:
    parameters = {"apps": 4, "size": 3, "nodes": 2, "capacity": 4, "quota": 7}
    whole = Exploration(gang(**parameters), threads=2)
    budgets: list[dict[str, int | float]] = [{"max_states": 30_000}, {"max_memory": 1_300_000}, {"time_limit": 1e-9}]
    for number, budget in enumerate(budgets):
        path = tmp_path / str(number)
        part = Exploration(gang(**parameters), threads=2, saving=Saving(path), **budget)  # type: ignore[arg-type]
        assert not part.verdict.coverage.complete
        again = Exploration(gang(**parameters), threads=2, resume=path)
        assert again.verdict.properties == whole.verdict.properties
        assert again.verdict.coverage.actions == whole.verdict.coverage.actions
        assert (np.bincount(again.distances) == np.bincount(whole.distances)).all()


def test_a_complete_run_writes_no_checkpoint(tmp_path: Path) -> None:
    saving = Saving(tmp_path / "run.checkpoint")
    assert Exploration(gang(), saving=saving).verdict.outcome is Outcome.HOLDS
    assert saving.written is None
    assert list(tmp_path.iterdir()) == []


def test_periodic_checkpoints(tmp_path: Path) -> None:
    path = tmp_path / "run.checkpoint"
    parameters = {"apps": 4, "size": 3, "nodes": 2, "capacity": 4, "quota": 7}
    whole = Exploration(gang(**parameters), threads=1, saving=Saving(path, every=1e-9))
    assert whole.verdict.coverage.complete
    assert_same(Exploration(gang(**parameters), threads=1, resume=path), whole)


@pytest.mark.usefixtures("level_by_level")
def test_with_symmetry(tmp_path: Path) -> None:
    path = tmp_path / "run.checkpoint"
    whole = Exploration(sized(), symmetry=True)
    for calls in (1, 5, 20):
        interrupted(sized(), path, calls, symmetry=True)
        assert_same(Exploration(sized(), symmetry=True, resume=path), whole)
    with pytest.raises(CheckpointError, match="another --symmetry setting"):
        resume(path)


@pytest.mark.usefixtures("level_by_level")
@pytest.mark.parametrize("symmetry", [False, True])
def test_a_checkpoint_of_the_first_release(tmp_path: Path, symmetry: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its header has no symmetry flag, so the states themselves must be checked."""
    path, real = tmp_path / "run.checkpoint", file_format.identity
    with monkeypatch.context() as patch:
        patch.setattr(
            file_format, "identity", lambda p: {k: v for k, v in real(p).items() if k != "symmetry"} | {"code": ""}
        )
        interrupted(sized(), path, 5, symmetry=symmetry)
    assert_same(Exploration(sized(), symmetry=symmetry, resume=path), Exploration(sized(), symmetry=symmetry))
    with pytest.raises(CheckpointError, match="another --symmetry setting"):
        Exploration(sized(), symmetry=not symmetry, resume=path)
