"""The optimum over time, against enumeration, every policy, and the validator."""

import itertools
import random
import time
from dataclasses import replace
from fractions import Fraction

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from reference.cluster import (
    Application,
    Assignment,
    Cluster,
    Constraints,
    Node,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
    TopologyConstraint,
)
from reference.errors import InputError
from reference.simulation import Job, Settings, Workload, make, simulate
from reference.simulation.workload import NodeChange, PodFailure
from solver_placement.over_time import PlannedScheduler, Schedule, Start, best_schedule, solve, violations
from solver_placement.over_time.bounds import busy_time_bound
from solver_placement.over_time.problem import build
from tests.helpers.samples import example_count

RACK = (TopologyConstraint(("rack",)),)
POLICIES = ("first-fit", "best-fit", "easy", "shortest-first", "smallest-gpu-time-first", "yunikorn", "volcano", "fgd")


def queues(maximum=None, most=None):
    limited = Queue("root.a", Resources(maximum or {}), max_applications=most)
    return QueueTree(Queue("root", children=(limited, Queue("root.b"))))


def job(name, arrival, duration, count=1, **request):
    return Job(Application(name, "root.b", (TaskGroup("g", count, Resources(request)),)), arrival, (duration,))


def instance(draw, jobs, *, racks=True):
    """Two or three nodes with cards. A third of the instances have equal pods, which become slots."""
    nodes = tuple(
        Node(
            f"n{i}",
            Resources(vcore=draw.randint(2, 4), gpu=1000 * draw.randint(1, 2)),
            {"rack": f"r{i // 2}", "zone": draw.choice("ab")},
            devices=("gpu",),
        )
        for i in range(draw.randint(2, 3))
    )

    def request():
        return Resources(vcore=draw.randint(1, 2), gpu=draw.choice((0, 400, 600, 1000)))

    same, work = draw.random() < 1 / 3 and request(), []
    for number in range(jobs):
        groups = tuple(
            TaskGroup(
                f"g{i}",
                draw.randint(1, 2 - i),
                same or request(),
                Constraints((("zone", "a"),) * (draw.random() < 0.15)),
                topology=RACK * (racks and draw.random() < 0.15),
            )
            for i in range(draw.choice((1, 1, 2)))
        )
        near = RACK * (racks and draw.random() < 0.2)
        app = Application(f"j{number}", draw.choice(("root.a", "root.b")), groups, topology=near)
        work.append(Job(app, draw.randint(0, jobs // 2 + 1), tuple(draw.randint(1, 6) for _ in groups)))
    tree = queues(draw.choice((None, {"vcore": 3})), draw.choice((None, None, 1)))
    return Cluster(nodes, tree, ()), Workload(tuple(work))


def ways(cluster, app):
    """Every way to give each pod a node and a card, as (task group number, node, card)."""
    spots = [(node, card) for node in cluster.nodes for card in range(node.capacity["gpu"] // 1000)]
    of_groups = []
    for number, group in enumerate(app.task_groups):
        own = [(number, n, c) for n, c in spots if n.admits(group.constraints) and (group.min_resource["gpu"] or not c)]
        each = itertools.combinations_with_replacement(own, group.min_member)
        of_groups.append([pods for pods in each if not group.topology or len({p[1].labels["rack"] for p in pods}) == 1])
    for chosen in itertools.product(*of_groups):
        pods = sum(chosen, ())
        if not app.topology or len({p[1].labels["rack"] for p in pods}) == 1:
            yield pods


def holds(cluster, each, pods):
    """What a job holds, as (capacity's name, capacity, amount, duration)."""
    app, queue = each.application, cluster.queues.path(each.application.queue)[-1]
    if queue.max_applications:
        yield "applications", queue.max_applications, 1, max(each.durations)
    for number, node, card in pods:
        request, duration = app.task_groups[number].min_resource, each.durations[number]
        yield node.name, node.capacity["vcore"], request["vcore"], duration
        yield (node.name, card), 1000, request["gpu"], duration
        if queue.maximum:
            yield "quota", queue.maximum["vcore"], request["vcore"], duration


def fits(new, held, now):
    every = [*new, *((key, most, amount, end) for key, most, amount, end in held if end > now)]
    return all(sum(other[2] for other in every if other[0] == key) <= most for key, most, _, _ in new)


def least_mean_completion(cluster, jobs):
    """Try every order of starts and every placement. Each job starts as early as that order allows."""
    options = {each.name: [list(holds(cluster, each, p)) for p in ways(cluster, each.application)] for each in jobs}
    options = {name: [new for new in each if fits(new, [], 0)] for name, each in options.items()}
    jobs, best = [each for each in jobs if options[each.name]], [10**9]

    def extend(left, now, held, total):
        if total + sum(max(now - each.arrival, 0) + max(each.durations) for each in left) >= best[0]:
            return
        if not left:
            best[0] = total
        for each in left:
            for new in options[each.name]:
                start = next(t for t in itertools.count(max(now, each.arrival)) if fits(new, held, t))
                more = [(key, most, amount, start + duration) for key, most, amount, duration in new]
                completion = start + max(each.durations) - each.arrival
                extend([other for other in left if other is not each], start, held + more, total + completion)

    extend(jobs, 0, [], 0)
    return Fraction(best[0], len(jobs)) if jobs else None


def mean_completion(run):
    return run.metrics.completion and run.metrics.completion.mean


@pytest.mark.extended
@settings(max_examples=example_count(60), deadline=None)
@given(st.integers(0, 2**32), st.integers(3, 4))
def test_the_optimum_equals_enumeration(seed, jobs):
    cluster, workload = instance(random.Random(seed), jobs)
    best = best_schedule(cluster, workload, Settings(), 600)
    run = simulate(cluster, workload, PlannedScheduler(best.schedule))
    assert (
        mean_completion(run) == best.mean_completion == best.mean_bound == least_mean_completion(cluster, workload.jobs)
    )


@pytest.mark.extended
@settings(max_examples=example_count(20), deadline=None)
@given(st.integers(0, 2**32), st.sampled_from((0, 600)))
def test_no_policy_that_finishes_every_job_beats_the_bound(seed, time_limit):
    cluster, workload = instance(random.Random(seed), 6, racks=False)
    result = gangproof.compare_over_time(cluster, (*POLICIES, "optimal"), trace=workload, time_limit=time_limit)
    best = result.policies[-1].first.run.metrics
    for row in result.policies:
        metrics = row.first.run.metrics
        assert metrics.finished <= best.finished
        if metrics.finished == best.finished > 0:
            assert metrics.completion.mean >= result.completion_bound
            assert row.gap.mean == metrics.completion.mean / result.completion_bound - 1
        else:
            assert row.gap is None


def runnable(cluster, workload):
    alone, _ = solve._placements_alone(cluster, workload.jobs)
    problem = build(cluster, [each for each in workload.jobs if each.name in alone])
    return problem, next(solve._baselines(cluster, problem, alone))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("seed", range(60))
@pytest.mark.subset(15)
def test_the_compiled_bound_and_search_enclose_the_optimum(seed):
    from solver_placement.over_time.prices import price_bound
    from solver_placement.over_time.search import search

    cluster, workload = instance(random.Random(seed), 8)
    problem, first = runnable(cluster, workload)
    least = sum(each.time for each in best_schedule(cluster, workload, Settings(), 600).schedule.starts.values())
    found = search(problem, first, time.monotonic() + 600, 2)
    assert not list(violations(cluster, problem.jobs, Schedule(dict(solve._starts(problem, found)))))
    bound = max(busy_time_bound(problem), price_bound(problem, first.starts, time.monotonic() + 600))
    assert bound + sum(each.arrival for each in problem.jobs) <= least <= sum(found.starts) <= sum(first.starts)


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("jobs", "examples"), [(50, 3), (150, 2), slow(120, example_count(2, full=20)), slow(500, example_count(1, full=8))]
)
def test_large_traces_with_several_limits_get_a_valid_schedule_above_the_bound(jobs, examples):
    from solver_placement.over_time.prices import price_bound
    from solver_placement.over_time.search import search

    for seed in range(examples):
        cluster, workload = instance(random.Random(seed), jobs)
        problem, first = runnable(cluster, workload)
        found = search(problem, first, time.monotonic() + 600, 8)
        assert not list(violations(cluster, problem.jobs, Schedule(dict(solve._starts(problem, found)))))
        bound = price_bound(problem, first.starts, time.monotonic() + 600)
        assert 0 < bound <= sum(found.starts) - sum(each.arrival for each in problem.jobs)
        assert sum(found.starts) < sum(first.starts)


def gpus(*counts):
    nodes = (Node(f"n{i}", Resources(gpu=1000 * count), devices=("gpu",)) for i, count in enumerate(counts))
    return Cluster(tuple(nodes), queues(), ())


def test_the_best_schedule_may_leave_the_cluster_idle():
    rows = ((0, 100, 4), (1, 10, 2), (2, 10, 2), (3, 20, 1), (5, 30, 3))
    jobs = tuple(job(f"j{i}", 1000 * at, 1000 * length, count, gpu=1000) for i, (at, length, count) in enumerate(rows))
    result = gangproof.simulate_cluster(gpus(4), "optimal", trace=Workload(jobs))
    assert [each.started // 1000 for each in result.run.jobs] == [42, 1, 2, 11, 12]
    assert (result.status, result.completion_bound) == ("optimal", Fraction(57_000 + 170_000, 5))


def test_a_gang_that_first_fit_cannot_place_still_runs():
    groups = TaskGroup("small", 1, Resources(gpu=1000)), TaskGroup("large", 1, Resources(gpu=2000))
    workload = Workload(tuple(Job(Application(name, "root.b", groups), 0, (5, 5)) for name in "ab"))
    assert simulate(gpus(2, 1), workload, make("first-fit", gpus(2, 1))).metrics.finished == 0
    assert best_schedule(gpus(2, 1), workload, Settings(), 60).mean_completion == Fraction(15, 2)


@pytest.mark.parametrize(
    ("arrival", "second", "fault"), [(0, 4, "node capacity"), (6, 5, "has not arrived"), (0, 5, None)]
)
def test_the_replay_finds_what_is_wrong(arrival, second, fault):
    jobs = job("a", 0, 5, gpu=600), job("b", arrival, 5, gpu=600)
    starts = {name: Start(at, (Assignment(name, "g", "n0", 1),)) for name, at in (("a", 0), ("b", second))}
    assert [fault in each for each in violations(gpus(1), jobs, Schedule(starts))] == [True] * bool(fault)


def test_the_replay_counts_a_quota_across_nodes():
    jobs = [job(name, 0, 5, gpu=1000) for name in "ab"]
    jobs = [replace(each, application=replace(each.application, queue="root.a")) for each in jobs]
    starts = {name: Start(at, (Assignment(name, "g", f"n{at}", 1),)) for at, name in enumerate("ab")}
    (fault,) = violations(replace(gpus(1, 1), queues=queues({"gpu": 1000})), jobs, Schedule(starts))
    assert "queue maximum" in fault


@pytest.mark.parametrize(
    ("more", "given"),
    [
        ({}, Settings(pod_mtbf_ms=1000)),
        ({}, Settings(node_mtbf_ms=1000)),
        ({"node_changes": (NodeChange(1, "n0"),)}, Settings()),
        ({"pod_failures": (PodFailure(1, "a", "g"),)}, Settings()),
    ],
)
def test_what_a_fixed_schedule_cannot_honour_is_refused(more, given):
    with pytest.raises(InputError, match="does not support"):
        best_schedule(gpus(1), Workload((job("a", 0, 5, gpu=1000),), **more), given, 60)
