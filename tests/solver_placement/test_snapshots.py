"""The solver and the comparison on busy clusters, against every placement that the validator accepts."""

import random
from collections.abc import Iterable
from dataclasses import replace
from fractions import Fraction

import pytest

import gangproof
from gangproof.placements.compare.answer.gap import gap_json
from gangproof.placements.compare.brief import compare_policies
from reference.cluster import (
    Application,
    Assignment,
    Cluster,
    Eviction,
    EvictionRule,
    HostPort,
    Limit,
    Node,
    Placement,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
    Toleration,
    User,
    total,
)
from reference.cluster.status import remainder
from reference.framework import policy_names
from solver_placement import Status, solve
from solver_placement.comparison.compare import compare
from solver_placement.methods.by_name import METHODS
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.every_placement import good_placements, scores, tiny

pytestmark = pytest.mark.no_cover

PORTS = [(), (), (), (HostPort(80),), (HostPort(80, address="10.0.0.1"),), (HostPort(80, address="10.0.0.2"),)]
USERS = [User("ann", ("ml",)), User("bob", ("web", "ml")), User("cy")]
OBJECTIVES = [("admission", "nodes"), ("priority", "nodes"), ("fairness", "members"), ("admission", "moves")]


def busy(chance: random.Random, names: tuple[str, ...]) -> Cluster:
    """A tiny cluster with partly placed gangs, service pods, ports, cordons, user limits and overcommitted nodes."""
    pick = chance.choice
    cluster = tiny(chance, names, pick([(), (), ("anti",), ("one per node",), ("affinity",), ("spread",)]))
    ports = pick([PORTS, [()]])

    def group(old: TaskGroup) -> TaskGroup:
        constraints = replace(old.constraints, tolerations=pick([(), (Toleration("", True),)]))
        return replace(old, constraints=constraints, neighbours=replace(old.neighbours, host_ports=pick(ports)))

    def queue(old: Queue) -> Queue:
        who = pick([{"users": ("ann",)}, {"users": ("*",)}, {"groups": ("ml",)}, {"groups": ("*",)}])
        limit = Limit(**who, resources=Resources(vcore=pick([0, 4])), applications=pick([0, 1, 2]))
        return replace(old, limits=pick([(), (), (limit,)]), children=tuple(map(queue, old.children)))

    running, foreign, apps = [], [], []
    for pod in cluster.running:
        pod = replace(pod, neighbours=replace(pod.neighbours, host_ports=pick(ports)), user=pick(USERS))
        if "moves" not in names:
            pod = replace(pod, is_terminating=chance.random() < 0.2)
        pick([running, foreign]).append(pod)
    for app in cluster.applications:
        app = replace(app, task_groups=tuple(map(group, app.task_groups)), user=pick(USERS))
        first, node = app.task_groups[0], pick(cluster.nodes)
        if "moves" not in names and chance.random() < 0.3:
            bound = RunningPod(f"{app.name}-0", node.name, app.queue, first.pod_resource, app.name, first.name)
            running.append(replace(bound, neighbours=first.neighbours, user=app.user, namespace=app.namespace))
            apps += filter(None, [remainder(app, {first.name: 1}, {first.name: node.labels})])
        else:
            apps.append(replace(app, application_id=pick(["", "shared", "shared"])))
    foreign = [replace(pod, queue="", resources=Resources(vcore=0 if "fairness" in names else 1)) for pod in foreign]
    nodes = (
        replace(n, schedulable=chance.random() < 0.9, occupied=total(p.resources for p in foreign if p.node == n.name))
        for n in cluster.nodes
    )
    cluster = replace(cluster, nodes=tuple(nodes), queues=QueueTree(queue(cluster.queues.root)))
    return replace(cluster, applications=tuple(apps), running=tuple(running), foreign=tuple(foreign))


def check(seed: int) -> None:
    chance = random.Random(seed)
    names = chance.choice(OBJECTIVES)
    cluster = busy(chance, names)
    good = [placement for _, placement in good_placements(cluster, names)]
    every = [scores(cluster, cluster, each, names) for each in good]
    for method in ("auto", chance.choice(list(METHODS))):
        found = solve(cluster, objectives=names, method=method, starts=[chance.choice(good)], workers=1).accepted()
        if method == "auto" or found.status is Status.OPTIMAL:
            assert (scores(cluster, cluster, found.placement, names), found.gap) == (max(every), 0), (seed, method)
    i = chance.randrange(len(good))
    [row] = compare(cluster, {"any": lambda _: good[i]}, objectives=names, witness=False).policies
    decisive = slice(-1 if names[-1] == "nodes" else None)
    assert row.standing.falls_short == bool(row.gap) == (every[i][decisive] < max(every)[decisive]), seed


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "seeds",
    [range(40), [335, 383, 507, 628], pytest.param(range(40, example_count(200, full=1000)), marks=pytest.mark.slow)],
)
def test_the_optimum_and_the_gap_are_exact(seeds: Iterable[int]) -> None:
    for seed in seeds:
        check(seed)


def gang(name: str, gpus: int, **more: object) -> Application:
    return Application(name, "root.q", (TaskGroup("g", 1, Resources(gpu=1000 * gpus, vcore=500)),), **more)


def four_gpus(*apps: Application, running: tuple[RunningPod, ...] = (), limit: int | None = None) -> Cluster:
    queues = QueueTree(Queue("root", children=(Queue("root.q", max_applications=limit),)))
    return Cluster((Node("n", Resources(gpu=4000, vcore=8000)),), queues, apps, running)


@pytest.mark.extended
def test_priorities_come_first_unless_other_objectives_are_named() -> None:
    cluster = four_gpus(gang("urgent", 4, priority=1000), gang("a", 1), gang("b", 1))
    assert compare_policies(cluster, ["kubernetes"]).comparison.policies[0].gap == 0
    by_weight = compare_policies(cluster, ["kubernetes"], objectives=["admission"])
    assert by_weight.comparison.policies[0].gap == Fraction(1, 2)
    found = compare_policies(cluster, ["first-fit"]).comparison
    assert found.policies[0].gap == 1
    said = gap_json(found.policies[0])
    assert (said["gap_phase"], said["idle_gap"]) == ("priority 1000", {"gpu": 2000, "cpu": -500})
    witness = gangproof.compare(cluster, "first-fit").comparison.witness
    assert witness
    assert len(witness.cluster.applications) == 2


def test_the_optimum_has_the_same_evictions_and_serves_their_preemptor() -> None:
    victim = RunningPod("old", "n", "root.q", Resources(gpu=4000, pods=1), "old")
    cluster = four_gpus(gang("p", 3), gang("a", 1), gang("b", 1), gang("c", 1), running=(victim,))
    evictions = (Eviction("old", "p", EvictionRule.PREEMPT),)
    evicting = Placement((Assignment("p", "g", "n", 1),), ("p",), dict.fromkeys("abc", "waits"), evictions=evictions)
    waiting = Placement((), (), dict.fromkeys("abcp", "waits"))
    found = compare(cluster, {"evicts": lambda _: evicting, "waits": lambda _: waiting}, witness=False)
    assert (found.solution.placement.admitted, found.solution.placement.evictions) == (("a", "p"), evictions)
    assert [each.gap for each in found.policies] == [Fraction(1, 2), 0]


def test_the_pods_of_one_application_count_once() -> None:
    pods = (gang(f"web/{i}", 1, application_id="web") for i in range(3))
    assert solve(four_gpus(gang("a", 1, weight=2), *pods, limit=1)).accepted().objective.weight == 3


@pytest.mark.parametrize("policy", ["first-fit", "fgd"])
def test_a_started_gang_needs_no_second_application_slot(policy: str) -> None:
    bound = RunningPod("half-0", "n", "root.q", Resources(gpu=1000, pods=1), "half", "g")
    found = compare_policies(four_gpus(gang("a", 1), gang("half", 1), running=(bound,), limit=1), [policy]).comparison
    assert found.policies[0].placement.admitted == found.solution.placement.admitted == ("half",)


def test_nothing_waits() -> None:
    found = compare_policies(four_gpus(), policy_names()).comparison
    assert {each.gap for each in found.policies} == {0}
    assert found.solution.status is Status.OPTIMAL
