"""Valid inputs at the edges: very many classes or shares, devices that are full or overcommitted, a poor machine."""

import errno
import random
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import pytest

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.cards import GaveUp
from reference.validate import validate
from reference.validate.gangs import shares_fit
from solver_placement import solve
from solver_placement.attempts import run
from solver_placement.classes.arrange import _by_completion, arrange
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.effort import Effort
from solver_placement.engine import Outcome
from solver_placement.formulations.cpsat import NodeModel
from solver_placement.methods.by_name import METHODS
from solver_placement.methods.compiled import compiled
from tests.solver_placement.methods.test_dives import inputs

pytestmark = pytest.mark.no_cover


def one_node(gpus: int, held: Sequence[int], *groups: tuple[int, Resources]) -> Cluster:
    return Cluster(
        (Node("n", Resources(gpu=1000 * gpus, vcore=40_000), devices=("gpu",)),),
        QueueTree(Queue("root")),
        tuple(Application(f"a{i}", "root", (TaskGroup("g", *group),), weight=1) for i, group in enumerate(groups)),
        tuple(RunningPod(f"r{i}", "n", "root", Resources(gpu=share, pods=1)) for i, share in enumerate(held)),
    )


def admitted(cluster: Cluster, **options: object) -> int:
    answer = solve(cluster, **options)
    assert validate(cluster, answer.placement) == []
    return len(answer.placement.admitted)


@pytest.mark.extended
def test_more_pod_classes_than_levels_of_recursion() -> None:
    assert admitted(one_node(1, (), *((1, Resources(vcore=1000 + i)) for i in range(1100))), steps=0) == 39


def test_more_shares_than_levels_of_recursion() -> None:
    assert admitted(one_node(8, (), (1200, Resources(gpu=5)))) == 1


def test_a_seed_of_any_size() -> None:
    assert admitted(one_node(1, (), (1, Resources(vcore=1))), seed=2**70) == 1


@pytest.mark.parametrize("objectives", [(), ("admission", "moves"), ("admission", "fragmentation")], ids=",".join)
@pytest.mark.parametrize("share", [600, 900])
def test_overcommitted_devices_leave_the_rest_of_the_node(share: int, objectives: tuple[str, ...]) -> None:
    cluster = one_node(2, [share] * 3, (1, Resources(gpu=100)), (2, Resources(vcore=1)))
    assert {admitted(cluster, method=method, objectives=objectives) for method in METHODS} == {1}


def test_devices_that_are_full_to_the_last_thousandth() -> None:
    chance = random.Random(1)
    pairs = [(chance.randint(100, 400), chance.randint(100, 400)) for _ in range(8)]
    last, *held = (share for a, b in pairs for share in (a, b, (900 - a - b) // 2, (1101 - a - b) // 2))
    with pytest.raises(GaveUp):
        arrange((last, *held), 8, 1000)
    assert admitted(one_node(9, (last, *held), (1, Resources(gpu=last)))) == 1
    assert admitted(one_node(8, (last, *held), (1, Resources(gpu=1)), (1, Resources(vcore=1))), method="greedy") == 1
    assert shares_fit((last, *held), 8, 1000)


def test_the_three_searches_for_an_arrangement_agree() -> None:
    chance, seen = random.Random(0), Counter[bool]()
    for _ in range(1000):
        shares = [chance.randint(4, 17) for _ in range(chance.randint(6, 12))]
        devices = -(-sum(shares) // 24)
        fits = arrange(shares, devices, 24) is not None
        assert fits == shares_fit(shares, devices, 24) == (_by_completion(Counter(shares), devices, 24) is not None)
        seen[fits] += 1
    assert min(seen[True], seen[False]) > 50


@pytest.mark.slow
def test_steps_end_an_exact_model_whatever_the_clock() -> None:
    def attempt() -> object:
        model = NodeModel(reduce_cluster(inputs().mixed(400, 80, 20)(Path(), 4)))
        model.hint(model.problem.empty())
        model.model.maximize(model.weight())
        found = run(model.model, Effort(time.monotonic() + 200, patience=0.02, steps=1), maximise=True)
        assert found.outcome is Outcome.FEASIBLE
        assert found.work < 0.5
        return found.values, found.bound

    assert attempt() == attempt()


def twice(n: int) -> int:
    return 2 * n


@pytest.mark.extended
def test_kernels_do_without_their_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*arguments: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr("numba.config.CACHE_DIR", str(tmp_path))
    with monkeypatch.context() as patch:
        patch.setattr("os.replace", full)
        assert compiled("i8(i8)")(twice)(2) == 4
    compiled("i8(i8)")(twice)
    (index,) = tmp_path.rglob("*.nbi")
    for length in (40, 0):
        index.write_bytes(index.read_bytes()[:length])
        assert compiled("i8(i8)")(twice)(2) == 4
