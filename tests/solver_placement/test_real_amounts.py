"""Bounds and optima are true for amounts in bytes, mixed units, odd allocatable values and durations of days."""

import random
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.simulation import Job, Settings, Workload
from solver_placement import Status, explain, solve
from solver_placement.methods.by_name import METHODS
from solver_placement.objectives.names import OBJECTIVES
from solver_placement.over_time import best_schedule
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.every_placement import check_methods, good_placements
from tests.helpers.solver_placement.real_amounts import (
    DAY_MS,
    DISK,
    best_placements,
    contended,
    least_mean_completion,
    tiny_with_memory,
    trace,
)

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

CHANCE = st.integers(0, 2**32).map(random.Random)
OVER_GANGS = ("fairness", "guaranteed", "priority", "admission", "amount")
ROOT = QueueTree(Queue("root"))


def check_contended(cluster, name, methods):
    check_methods(cluster, (name, "nodes"), list(best_placements(cluster)), methods)


def check_trace(cluster, jobs):
    best = best_schedule(cluster, Workload(jobs), Settings(), 600)
    assert best.mean_bound == best.mean_completion == least_mean_completion(cluster, jobs)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", OBJECTIVES)
@settings(max_examples=example_count(6))
@given(chance=CHANCE)
def test_each_objective_with_every_feature(name, chance):
    names = tuple(dict.fromkeys((name, "admission") if name in OVER_GANGS else ("admission", name)))
    cluster = tiny_with_memory(chance, names, chance.sample(("one per node", "anti", "spread"), chance.randrange(2)))
    check_methods(cluster, names, list(good_placements(cluster, names)), list(METHODS))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", OVER_GANGS)
@settings(max_examples=example_count(12))
@given(chance=CHANCE)
def test_gangs_that_compete_for_bytes(name, chance):
    check_contended(contended(chance), name, ["auto", "nodes", chance.choice(("search", "greedy", "relaxation"))])


@settings(max_examples=example_count(15, full=120))
@given(chance=CHANCE)
def test_schedules_over_days(chance):
    check_trace(*trace(chance))


@pytest.mark.parametrize("seed", [1_000_170, 1_000_700, 1_000_940])
def test_schedules_that_the_cuts_of_a_cumulative_constraint_exclude(seed):
    check_trace(*trace(random.Random(seed)))


@pytest.mark.parametrize(
    ("nodes", "rows"),
    [
        pytest.param(
            1,
            [
                (0, 758032241, 1041000000000),
                (20384940, 360049747, 353000000000),
                (40814398, 370852077, 1573031772160),
                (45991907, 777836440, 1451698946048),
            ],
            id="false proof",
        ),
        pytest.param(
            2,
            [
                (0, 4567645, 1189304067471),
                (418216, 6846668, 1040310135438),
                (213245, 1481767, 1609331518579),
                (164818, 4384996, 687112585434),
                (214552, 3029390, 849222587320),
            ],
            id="abort",
        ),
    ],
)
def test_capacity_times_horizon_above_64_bits(nodes, rows):
    size = Resources(memory=2113412384 * 1024)
    jobs = tuple(
        Job(Application(f"j{arrival}", "root", (TaskGroup("g", 1, Resources(memory=memory)),)), arrival, (duration,))
        for arrival, duration, memory in rows
    )
    check_trace(Cluster(tuple(Node(f"n{number}", size) for number in range(nodes)), ROOT, ()), jobs)


def larger(chance, app):
    (group,) = app.task_groups
    more = Resources(memory=chance.choice((1, 2**30 - group.min_resource["memory"] % 2**30, 10**11)))
    return replace(app, task_groups=(replace(group, min_resource=group.min_resource + more),))


@settings(max_examples=example_count(12, full=90))
@given(chance=CHANCE)
def test_a_larger_request_never_improves_a_placement(chance):
    cluster = contended(chance)
    grown = replace(cluster, applications=tuple(larger(chance, app) for app in cluster.applications))
    before = solve(cluster, method="nodes")
    assert before.status is Status.OPTIMAL
    assert not solve(grown, method="nodes").objective.better_than(before.objective)


@settings(max_examples=example_count(8, full=60))
@given(chance=CHANCE)
def test_a_larger_request_never_improves_a_schedule(chance):
    cluster, jobs = trace(chance)
    grown = tuple(replace(job, application=larger(chance, job.application)) for job in jobs)
    before = best_schedule(cluster, Workload(jobs), Settings(), 600)
    after = best_schedule(cluster, Workload(grown), Settings(), 600)
    if after.schedule.starts and after.schedule.starts.keys() == before.schedule.starts.keys():
        assert after.mean_completion >= before.mean_bound


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, 1000, 100))
@pytest.mark.subset(1)
def test_many_seeds(first):
    for seed in range(first, first + 100):
        print("seed", seed)
        check_contended(contended(random.Random(seed)), OVER_GANGS[seed % 4], ["auto", "nodes"])
        check_trace(*trace(random.Random(seed)))


@pytest.mark.parametrize(("excess", "days"), [(0, 1), (1, 2)])
def test_one_byte_decides_whether_jobs_share_a_node(excess, days):
    """The second node keeps the jobs out of the pooled search, which does not use CP-SAT."""
    nodes = (Node("large", Resources(memory=2**41)), Node("small", Resources(memory=10**12)))
    sizes = {"a": 2**40 + 12_345, "b": 2**40 - 12_345 + excess, "c": 7}
    jobs = tuple(
        Job(Application(name, "root", (TaskGroup("g", 1, Resources(memory=size)),)), 0, (DAY_MS + number,))
        for number, (name, size) in enumerate(sizes.items())
    )
    best = best_schedule(Cluster(nodes, ROOT, ()), Workload(jobs), Settings(), 600)
    assert best.mean_bound == best.mean_completion == (2 + days) * DAY_MS // 3 + 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("objectives", [(), ("fairness",)], ids=str)
def test_petabytes_of_disks_are_not_refused(objectives):
    nodes = tuple(Node(f"n{number}", Resources({DISK: 7558325633517})) for number in range(2000))
    gangs = tuple(
        Application(name, f"root.{name}", (TaskGroup("g", 2000, Resources({DISK: size})),))
        for name, size in (("a", 3_000_000_000_001), ("b", 2**42))
    )
    queues = QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b"))))
    found = solve(Cluster(nodes, queues, gangs), objectives=objectives).accepted()
    assert (found.status, found.placement.admitted) == (Status.OPTIMAL, ("a", "b"))


def test_the_room_of_many_nodes_may_exceed_64_bits():
    """With the capacity lifted, each node has room for the whole gang."""
    nodes = tuple(Node(f"n{number}", Resources({DISK: 10**12})) for number in range(2000))
    gang = Application("a", "root", (TaskGroup("g", 3000, Resources({DISK: 2**41})),))
    found = explain.explain_pending(Cluster(nodes, ROOT, (gang,)), "a", time_limit=600)
    assert [constraint.what for constraint in found.blocking] == [DISK]
