"""The search for large clusters, on small ones: never worse than the start, and never above the bound."""

import functools
import importlib.util
import random
import subprocess
import sys
import time
from fractions import Fraction
from pathlib import Path
from types import ModuleType

import numpy as np
import pytest

from reference.cluster import (
    Application,
    Cluster,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
    TopologyConstraint,
)
from reference.validate import validate
from solver_placement import Status, Watch, solve
from solver_placement.classes.packings import check_packing
from solver_placement.classes.reduction import reduce_cluster
from solver_placement.effort import Effort
from solver_placement.methods.arrays import Arrays, columns_of
from solver_placement.methods.columns.dive import dive
from solver_placement.methods.columns.master import Master
from solver_placement.methods.columns.pricing import Pricing
from solver_placement.methods.greedy_start import greedy_start
from solver_placement.methods.phase import Phase
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

FILE = ROOT / "bench" / "placement_inputs.py"


@functools.cache
def inputs() -> ModuleType:
    """The generators of the bench. Its folder stays off the path: it has modules that are called as packages are."""
    spec = importlib.util.spec_from_file_location("bench_placement_inputs", FILE)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def patient() -> Effort:
    return Effort(time.monotonic() + 250, workers=1)


def mixed(seed: int) -> Cluster:
    made: Cluster = inputs().mixed(120, 24, 8)(Path(), seed)
    return made


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_dives_and_the_integer_master_come_near_the_bound(seed: int) -> None:
    problem = reduce_cluster(mixed(seed))
    phase = Phase(problem, None, greedy_start(problem), patient())
    for kind in (phase.generate, phase.round_off, phase.refill, phase.refill, phase.integer_master):
        before = phase.score
        phase.step(kind)
        check_packing(problem, phase.best)
        assert before <= phase.score <= phase.bound
    # on inputs of this size a dive leaves a few of a hundred at most
    assert phase.score * 100 >= phase.bound * 97


def test_a_dive_keeps_what_is_fixed_and_leaves_no_bound_behind() -> None:
    problem = reduce_cluster(mixed(1))
    start = greedy_start(problem)
    kept = columns_of(start)[::2]
    master = Master(Pricing(Arrays(problem)), None, kept, start.gangs)
    assert master.generate(patient(), lambda value, bound: False)
    before = master.value
    values = dive(master, 0, np.random.default_rng(0), patient())
    assert values is not None
    packing = master.packing(values)
    check_packing(problem, packing)
    assert problem.weight(packing) == round(master.value) <= before + 1e-6
    assert all(master.nodes[c] for c, _ in master.used(values))
    assert not master.lower.any()
    assert master.solve(patient())
    assert master.value == pytest.approx(before)


def test_whole_gangs_prove_what_prices_cannot() -> None:
    """HiGHS proves 2614 too, on pod classes and single nodes."""
    problem = reduce_cluster(inputs().mixed(1000, 200, 25)(Path(), 3))
    phase = Phase(problem, None, greedy_start(problem), patient())
    phase.step(phase.generate)
    assert phase.bound == 2615
    while phase.goes_on():
        phase.step()
    assert phase.score == phase.bound == 2614


@pytest.mark.parametrize("seed", [1, 2, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 41))])
def test_the_search_agrees_with_the_exact_model(seed: int) -> None:
    cluster = inputs().mixed(50, 8, 6)(Path(), seed)
    searched, exact = (solve(cluster, method=method, time_limit=200) for method in ("search", "nodes"))
    assert validate(cluster, searched.placement) == []
    assert searched.phases == exact.phases


def awkward(seed: int) -> Cluster:
    """Shared GPUs beside running shares, racks, a quota, memory to the byte, and weights far apart."""
    chance = random.Random(seed)

    def amounts(*gpus: int, cores: int) -> Resources:
        return Resources(gpu=chance.choice(gpus), vcore=chance.randint(1, cores), memory=chance.randint(1, cores << 33))

    nodes = tuple(
        Node(f"n{i}", amounts(1000, 2000, 3000, cores=16), {"rack": str(i // 2)}, devices=("gpu",)) for i in range(4)
    )
    running = tuple(RunningPod(n.name, n.name, "root.a", Resources(gpu=300)) for n in nodes if chance.random() < 0.4)
    heaviest = chance.choice((5, 10**10))
    apps = tuple(
        Application(
            f"a{i}",
            chance.choice(("root.a", "root.b")),
            (TaskGroup("g", chance.randint(1, 3), amounts(0, 200, 350, 400, 600, 1000, 2000, cores=3)),),
            weight=chance.randint(1, chance.choice((5, heaviest))),
            topology=(TopologyConstraint(("rack",)),) * (chance.random() < 0.2),
        )
        for i in range(8)
    )
    queues = QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b", maximum=amounts(4000, cores=20)))))
    return Cluster(nodes, queues, apps, running=running)


@pytest.mark.parametrize(
    "seeds", [range(8), pytest.param(range(8, example_count(40, full=300)), marks=pytest.mark.slow)], ids=str
)
def test_no_step_excludes_the_optimum_of_an_awkward_cluster(seeds: range) -> None:
    for seed in seeds:
        problem, exact = reduce_cluster(awkward(seed)), solve(awkward(seed), method="nodes")
        assert exact.status is Status.OPTIMAL
        weight, nodes = exact.objective.weight, exact.objective.nodes
        for at_least, optimum in ((None, weight), (weight, -nodes)) if problem.gangs else ():
            phase = Phase(problem, at_least, problem.empty(), patient())
            # backwards, the bounds come before any good packing that could cover for them
            for kind in (phase.generate, *phase.kinds[-2::-1], phase.exact):
                phase.step(kind)
                check_packing(problem, phase.best)
                assert phase.score <= optimum <= phase.bound, (seed, kind.__name__)


@pytest.mark.parametrize(("seed", "weight"), [(83, 19), (101, 9_978_779_915), (129, 20)])
def test_presolve_keeps_the_optimum_with_memory_to_the_byte(seed: int, weight: int) -> None:
    """With its default presolve CP-SAT 9.15 calls 12, 8,368,089,369 and 19 optimal."""
    answer = solve(awkward(seed), method="nodes")
    assert validate(awkward(seed), answer.placement) == []
    assert answer.objective.weight == answer.bound == weight


def test_the_same_seed_takes_the_same_steps_on_a_slower_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = inputs().mixed(400, 80, 20)(Path(), 4)

    def answer(seed: int) -> object:
        reported: list[tuple[int, int]] = []
        watch = Watch(lambda value, bound: reported.append((value, bound)))
        return solve(cluster, seed=seed, steps=4, time_limit=1e7, watch=watch).placement, reported

    first, clock = answer(1), time.monotonic
    monkeypatch.setattr(time, "monotonic", lambda: 1000 * clock())
    assert first == answer(1) != answer(2)


@pytest.mark.parametrize("method", ["search", "nodes"])
def test_a_gap_ends_the_run_before_the_proof(method: str) -> None:
    answer = solve(mixed(1), method=method, gap=Fraction(1, 5), fewest_nodes=False)
    assert 0 < answer.gap <= Fraction(1, 5)
    assert answer.status is Status.FEASIBLE


@pytest.mark.parametrize("reports", [1, 2, 3, 4])
def test_a_stopped_search_returns_its_last_reported_result(reports: int) -> None:
    reported: list[tuple[int, int]] = []

    def tell(value: int, bound: int) -> None:
        reported.append((value, bound))
        if len(reported) == reports:
            watch.stop()

    watch, cluster = Watch(tell), mixed(1)
    answer = solve(cluster, method="search", watch=watch)
    assert validate(cluster, answer.placement) == []
    assert (answer.objective.weight, answer.bound) == reported[reports - 1]


def test_a_small_input_loads_no_compiler() -> None:
    script = (
        "import runpy, sys, solver_placement\n"
        f"solver_placement.solve(runpy.run_path({str(FILE)!r})['mixed'](20, 3, 3)(None, 1))\n"
        "assert not {'numba', 'highspy'} & set(sys.modules)"
    )
    subprocess.run([sys.executable, "-c", script], check=True)


def test_the_inputs_follow_their_seed_and_are_more_than_fits() -> None:
    assert mixed(1) == mixed(1) != mixed(2)
    for seed in (1, 2):
        cluster = mixed(seed)
        assert cluster.problems() == []
        assert sum(app.members for app in cluster.applications) == 120
        answer = solve(cluster, method="search", time_limit=5, fewest_nodes=False)
        assert validate(cluster, answer.placement) == []
        assert sum(app.weight for app in cluster.applications) * 10 >= 11 * answer.bound


@pytest.mark.slow
@pytest.mark.large_data
def test_openb_with_shares_and_racks(large_data: Path) -> None:
    chance = random.Random(1)
    for make in (inputs().shared, inputs().racks):
        cluster = make(large_data, chance.randrange(100))
        answer = solve(cluster, time_limit=120, gap=Fraction(1, 50), fewest_nodes=False)
        assert validate(cluster, answer.placement) == []
        assert answer.gap.numerator * 50 <= answer.gap.denominator
