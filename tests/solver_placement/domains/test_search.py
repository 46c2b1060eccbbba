"""The ruin-and-recreate search in topology domains, against the validator, the exact model and planted optima."""

import random
import time
from collections import Counter
from dataclasses import replace
from fractions import Fraction

import pytest
from hypothesis import given, settings

from reference.cluster import (
    Application,
    Cluster,
    InterPodConstraints,
    Node,
    Operator,
    PodAffinityTerm,
    Queue,
    QueueTree,
    ReasonCode,
    Requirement,
    Resources,
    RunningPod,
    TaskGroup,
    TopologyConstraint,
)
from reference.validate import validate
from solver_placement import solve
from solver_placement.domains.rules import separate
from solver_placement.domains.search import search_domains
from solver_placement.effort import Effort
from solver_placement.methods.by_name import METHODS
from solver_placement.supported import SUPPORTED_FEATURES
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

QUEUES = QueueTree(Queue("root", children=(Queue("root.a"),)))
RACK = (TopologyConstraint(("rack",)),)


def term(key: str, label: str, value: str) -> PodAffinityTerm:
    return PodAffinityTerm(key, (Requirement(label, Operator.IN, (value,)),))


def planted(racks: int, rules: str, seed: int = 0) -> tuple[Cluster, int]:
    """Return different nodes that are sized around gangs in racks of eight, with spare gangs, and the optimum."""
    chance = random.Random(seed)
    shapes = [Resources({"gpu": 1000 * n, "vcore": 1000 * n * chance.randint(4, 13)}) for n in (1, 1, 1, 2, 2, 4) * 2]
    used, gangs = [Resources()] * (8 * racks), []
    for rack in range(racks):
        for _ in range(40):
            shape, nodes = chance.choice(shapes), chance.sample(range(8 * rack, 8 * rack + 8), chance.randint(1, 4))
            if all(used[n].amount("gpu") + shape["gpu"] <= 8000 for n in nodes):
                used = [each + shape if n in nodes else each for n, each in enumerate(used)]
                gangs.append((shape, len(nodes)))
    gangs += [(chance.choice(shapes), chance.randint(1, 4)) for _ in gangs[::2]]

    def gang(name: str, shape: Resources, members: int) -> Application:
        own = InterPodConstraints(
            (("job", name),),
            affinity=(term("rack", "job", name),) * (rules == "affinity"),
            anti_affinity=(term("host", "job", name),) * (rules == "apart"),
        )
        group = TaskGroup("w", members, shape, neighbours=own)
        weight = shape["gpu"] * members // 1000
        return Application(name, "root.a", (group,), weight=weight, topology=RACK * (rules != "affinity"))

    nodes = tuple(
        Node(f"n{n}", each + Resources({"vcore": chance.randrange(8000)}), {"rack": f"r{n // 8}", "host": f"n{n}"})
        for n, each in enumerate(used)
    )
    apps = tuple(gang(f"g{i}", *each) for i, each in enumerate(gangs))
    return Cluster(nodes, QUEUES, apps), sum(each.amount("gpu") for each in used) // 1000


def tangled(seed: int) -> Cluster:
    """A few gangs with shares of GPUs, nested and crossing domains, and rules about their own and other pods."""
    chance = random.Random(seed)

    def some(*choices: object) -> tuple:
        return tuple(each for each in choices if chance.random() < 0.3)

    def rules(job: str, role: str) -> InterPodConstraints:
        def other() -> PodAffinityTerm:
            label = chance.choice([("job", job), ("job", job), ("role", f"{job}-0"), ("job", "old"), ("job", "g0")])
            return term(chance.choice(("host", "rack", "row")), *label)

        return InterPodConstraints((("job", job), ("role", role)), some(other()), some(other()))

    def near() -> tuple[TopologyConstraint, ...]:
        return some(TopologyConstraint(chance.choice([("zone",), ("zone", "rack"), ("row",)])))

    def group(job: str, number: int) -> TaskGroup:
        request = Resources({"gpu": chance.choice((300, 600, 1000)), "vcore": chance.randint(1, 2)})
        return TaskGroup(
            f"w{number}", chance.randint(1, 3), request, topology=near(), neighbours=rules(job, f"{job}-{number}")
        )

    def node(n: int) -> Node:
        labels = {"host": f"n{n}", "zone": f"z{n // 4}", "rack": f"r{n // 2}", "row": f"w{n % 2}"}
        labels = {key: value for key, value in labels.items() if chance.random() < 0.95}
        capacity = Resources({"gpu": 1000 * chance.randint(1, 3), "vcore": chance.randint(3, 6)})
        return Node(f"n{n}", capacity, labels, devices=("gpu",))

    apps = tuple(
        Application(
            job,
            "root.a",
            tuple(group(job, i) for i in range(chance.randint(1, 2))),
            weight=chance.randint(1, 5),
            topology=near(),
        )
        for job in ("g0", "g1", "g2", "g3")
    )
    old = RunningPod("old", "n1", "root.a", Resources({"gpu": 600, "pods": 1}), "old", neighbours=rules("old", "old"))
    limited = Queue("root.a", maximum=Resources({"vcore": chance.randint(8, 24)}))
    return Cluster(tuple(map(node, range(6))), QueueTree(Queue("root", children=(limited,))), apps, (old,))


def check(cluster: Cluster) -> str:
    """Check the search on its own against the exact model, and say how close it came."""
    found = search_domains(cluster, Effort(time.monotonic() + 600, steps=4), is_only_start=False)
    if found is None:
        return "not searched"
    weight, nodes = found.phases
    assert validate(cluster, found.placement) == []
    assert weight.value == sum(app.weight for app in cluster.applications if app.name in found.placement.admitted)
    assert nodes.value == found.placement.nodes_used()
    best = solve(cluster, method="nodes", time_limit=600).objective
    assert weight.value <= best.weight <= weight.bound
    assert nodes.bound <= best.nodes
    if len(separate(cluster)[1]) < len(cluster.applications):
        return "some gangs left out"
    return "optimal" if weight.value == best.weight else "short"


def test_placements_are_valid_and_bounds_hold() -> None:
    seeds = range(example_count(40, full=600))
    outcomes = Counter(check(tangled(seed)) for seed in seeds)
    assert outcomes["optimal"] > max(3 * outcomes["short"], len(seeds) / 20)


@settings(max_examples=example_count(30), deadline=None)
@given(rich_clusters(SUPPORTED_FEATURES))
def test_placements_are_valid_with_every_rule(cluster: Cluster) -> None:
    apps = tuple(replace(app, topology=app.topology or RACK) for app in cluster.applications)
    nodes = tuple(replace(n, labels={"rack": f"r{i % 2}", **n.labels}) for i, n in enumerate(cluster.nodes))
    check(replace(cluster, nodes=nodes, applications=apps))


@pytest.mark.parametrize("rules", ["rack", "apart", "affinity"])
def test_a_planted_optimum_is_nearly_reached_and_repeated(rules: str) -> None:
    cluster, best = planted(8, rules)
    one, two = (solve(cluster, gap=Fraction(1, 100), fewest_nodes=False, time_limit=600) for _ in range(2))
    assert (one.bound, one.refusals, one.placement) == (best, (), two.placement)
    assert 100 * one.objective.weight >= 99 * best


def test_gangs_that_all_fit_use_the_fewest_nodes() -> None:
    nodes = tuple(Node(f"n{n}", Resources({"gpu": 8000}), {"rack": f"r{n // 8}"}) for n in range(64))
    sizes = [(4, 4000), (3, 2000), (2, 1000)] * 12
    apps = [
        Application(f"g{i}", "root.a", (TaskGroup("w", n, Resources({"gpu": gpu})),), topology=RACK)
        for i, (n, gpu) in enumerate(sizes)
    ]
    apps.append(Application("wide", "root.a", (TaskGroup("w", 9, Resources({"gpu": 8000})),), topology=RACK))
    found = solve(Cluster(nodes, QUEUES, tuple(apps)), time_limit=600)
    assert (found.status.value, found.objective.weight, found.objective.nodes, found.refusals) == (
        "OPTIMAL",
        36,
        36,
        (),
    )
    assert found.placement.pending["wide"].code is ReasonCode.NO_TOPOLOGY_DOMAIN


@pytest.mark.parametrize("objective", ["admission", "priority", "members"])
@pytest.mark.parametrize("method", sorted(set(METHODS) - {"patterns"}))
def test_every_bound_respects_pooled_capacity_even_without_time(method: str, objective: str) -> None:
    cluster, best = planted(2, "rack")
    assert solve(cluster, method=method, objectives=[objective], time_limit=0).bound == best


@pytest.mark.parametrize("names", [("ab", "cd"), ("ab", "ba")], ids=["other names", "swapped names"])
def test_equal_gangs_keep_the_names_of_their_task_groups(names: tuple[str, str]) -> None:
    def gang(name: str, leader: str, worker: str, topology: tuple[TopologyConstraint, ...] = ()) -> Application:
        groups = (TaskGroup(leader, 1, Resources({"gpu": 1000})), TaskGroup(worker, 2, Resources({"gpu": 4000})))
        return Application(name, "root.a", groups, topology=topology)

    nodes = tuple(Node(f"n{n}", Resources({"gpu": 8000}), {"rack": f"r{n // 4}"}) for n in range(8))
    apps = (gang("near", "a", "b", RACK), gang("first", *names[0]), gang("second", *names[1]))
    found = solve(Cluster(nodes, QUEUES, apps), method="search").accepted()
    assert len(found.placement.admitted) == 3
