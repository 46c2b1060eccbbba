"""The branch and bound over time, against CP-SAT."""

import math
import random

import pytest

from reference.cluster import Application, Cluster, Node, Resources, TaskGroup
from reference.simulation import Job, Settings, Workload
from solver_placement.over_time import Schedule, best_schedule, solve, violations
from solver_placement.over_time.exact import solve_exactly
from solver_placement.over_time.problem import Solution
from tests.helpers.samples import example_count
from tests.solver_placement.over_time.test_optimum import instance, queues, runnable

pytestmark = pytest.mark.extended


@pytest.fixture
def branching():
    """Importing it loads Numba, which collecting the tests should not."""
    from solver_placement.over_time import branching

    return branching


def one_pool(draw, jobs, longest):
    """One node with two resources, a quota, equal jobs, and groups that end at different times."""
    work = []
    for number in range(jobs):
        if not work or draw.random() < 0.8:
            requests = [
                Resources(vcore=draw.randint(1, 5), memory=draw.randint(0, 4)) for _ in range(draw.randint(1, 2))
            ]
            groups = tuple(TaskGroup(f"g{i}", 1, request) for i, request in enumerate(requests))
            durations = tuple(draw.randint(1, longest) for _ in groups)
        app = Application(f"j{number}", draw.choice(("root.a", "root.b")), groups)
        work.append(Job(app, draw.randint(0, jobs * longest // 5), durations))
    tree = queues(draw.choice((None, {"vcore": 8})), draw.choice((None, 2)))
    return Cluster((Node("n", Resources(vcore=draw.randint(10, 14), memory=8)),), tree, ()), Workload(tuple(work))


def wait(problem, starts):
    return sum(starts) - sum(job.arrival for job in problem.jobs)


def least_wait(problem):
    found, is_proved = solve_exactly(problem, (0, 10**6), math.inf)
    assert is_proved
    return wait(problem, found.starts)


@pytest.mark.slow
@pytest.mark.parametrize(
    "seeds", [range(40), pytest.param(range(40, example_count(70, full=600)), marks=pytest.mark.slow)]
)
def test_one_pool_is_solved_exactly_and_a_narrow_beam_gives_a_bound(branching, seeds, monkeypatch):
    for seed in seeds:
        cluster, workload = one_pool(random.Random(seed), 6 + seed % 3, (4, 20)[seed % 2])
        problem, first = runnable(cluster, workload)
        least, starts = branching.least_pooled_wait(problem, first.starts, math.inf)
        assert least == wait(problem, starts) == least_wait(problem), seed
        schedule = Schedule(dict(solve._starts(problem, Solution(starts, first.cells))))
        assert not list(violations(cluster, problem.jobs, schedule))
        with monkeypatch.context() as patch:
            patch.setattr(branching, "_MAX_CELLS", 200)
            bound, starts = branching.least_pooled_wait(problem, first.starts, math.inf)
        assert bound <= least <= wait(problem, starts), seed


@pytest.mark.parametrize("seed", range(10))
def test_on_several_nodes_it_gives_a_bound(branching, seed):
    problem, first = runnable(*instance(random.Random(seed), 6))
    assert branching.least_pooled_wait(problem, first.starts, math.inf)[0] <= least_wait(problem)


@pytest.mark.slow
def test_twenty_jobs_in_one_pool_are_proved():
    best = best_schedule(*one_pool(random.Random(1), 20, 100_000), Settings(), 600)
    assert best.mean_bound == best.mean_completion
