"""Runs with more than plain gangs: required topology, groups larger than their minimum, limits of users."""

import random
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from reference.cluster import Application, Cluster, Limit, Node, TaskGroup, TopologyConstraint, User
from reference.cluster.features import Feature
from reference.cluster.fewer_features import reduce_to
from reference.errors import InputError
from reference.framework import get_policy
from reference.simulation import Job, Run, Settings, Workload
from reference.simulation.jobs import TrackedJob
from reference.simulation.schedulers import simulated_features
from reference.simulation.traces import read_trace
from reference.simulation.workload import NodeChange
from reference.validate import validate
from tests.helpers.paths import ROOT
from tests.helpers.reference.simulation_log import instants, parse
from tests.helpers.reference.simulation_runs import Case
from tests.helpers.reference.tiny_clusters import cluster, gang, leaf, tree, units
from tests.helpers.samples import example_count
from tests.reference.simulation.test_engines import BOTH, QUEUE, job, run, started
from tests.reference.simulation.test_runs import compare, placed

SUPPORTED_FEATURES = {
    name: simulated_features(get_policy(name)) for name in ("yunikorn-current", "volcano", "kubernetes")
}


def elastic(name: str, least: int, size: int, *keys: str) -> Application:
    near = (TopologyConstraint(keys),) if keys else ()
    return Application(name, "root.a", (TaskGroup("g0", least, units(1), size=size),), topology=near)


def node(name: str, capacity: int, **labels: str) -> Node:
    return Node(name, units(capacity), labels)


def bound(found: Run, name: str) -> list[tuple[int, str]]:
    return [(e.time, e.fields["node"]) for e in found.log if e.event == "allocate" and e.fields["application"] == name]


@pytest.mark.parametrize("policy", BOTH)
@pytest.mark.parametrize("where", [cluster([4], QUEUE), cluster([9], tree(leaf("root.a", 4)))], ids=["nodes", "quota"])
def test_a_gang_starts_at_its_minimum_and_grows(policy: str, where: Cluster) -> None:
    jobs = job(gang("a", "root.a", 2), 0, 60_000), job(elastic("b", 2, 5), 1, 200_000)
    found = run(policy, where, *jobs, job(gang("c", "root.a", 4), 300_000, 1))
    assert [time // 60_000 for time, _ in bound(found, "b")] == [0, 0, 1, 1], "the fifth pod never has room"
    assert [(each.started, each.ended) for each in found.jobs[1:]] == [(1, 200_001), (300_000, 300_001)]


@pytest.mark.parametrize("policy", BOTH)
def test_a_gang_waits_for_a_domain_and_grows_only_there(policy: str) -> None:
    later = node("b", 2, zone="y", rack="1"), node("c", 9, zone="a", rack="1"), node("d", 1, zone="y", rack="1")
    changes = tuple(NodeChange(60_000 * i, each.name, each) for i, each in enumerate(later, 1))
    found = run(policy, cluster([9], QUEUE), job(elastic("a", 2, 4, "zone", "rack"), 0, 600_000), changes=changes)
    # Volcano only tries a HyperNode with room for all pending pods.
    expected = [(2, "c")] * 4 if policy == "volcano" else [(1, "b"), (1, "b"), (3, "d")]
    assert [(time // 60_000, name) for time, name in bound(found, "a")] == expected


def test_volcano_rejects_domains_that_cut_across_its_tree() -> None:
    where = Cluster(tuple(node(x + y, 2, rack=x, power=y) for x in "ab" for y in "ab"), QUEUE, ())
    found = run("volcano", where, job(elastic("z", 2, 2, "rack"), 0, 9), job(elastic("a", 2, 2, "power"), 1, 9))
    assert [each.state.value for each in found.jobs] == ["finished", "rejected"]
    assert "power that do not form a tier" in found.jobs[1].reason


def test_the_total_minimum_delays_the_start_and_reaches_the_autoscaler() -> None:
    groups = tuple(TaskGroup(name, 1, units(1), size=3) for name in "xy")
    five = job(Application("b", "root.a", groups, min_members=5), 1, 9)
    assert TrackedJob(five).missing() == {"x": 3, "y": 2}
    found = run("volcano", cluster([5], QUEUE), job(gang("a", "root.a", 1), 0, 50), five)
    assert [e.event for e in found.log if e.time == 50 and e.event in ("allocate", "start")].index("start") == 5


def test_pods_beyond_the_minimum_fail_too() -> None:
    found = run("volcano", cluster([9], QUEUE), job(elastic("a", 1, 9), 0, 10**6), pod_mtbf_ms=1000, attempts=5)
    assert any(e.fields["pod"] % 9 != 1 for e in found.log if e.event == "fail_pod")


@pytest.mark.parametrize("limit", [Limit(("*",), applications=1), Limit(("*",), resources=units(2))])
def test_a_users_second_gang_waits_for_the_first(limit: Limit) -> None:
    where = cluster([9], tree(replace(leaf("root.a"), limits=(limit,))))
    jobs = [job(replace(gang(n, "root.a", 2), user=User(n[0])), i, 500) for i, n in enumerate(("a1", "a2", "b1"))]
    assert started(run("yunikorn-current", where, *jobs)) == {"a1": 0, "a2": 500, "b1": 2}
    with pytest.raises(InputError, match="limits of users"):
        run("volcano", where, *jobs)


def test_a_table_has_minimum_and_topology(tmp_path: Path) -> None:
    path, head = tmp_path / "jobs.csv", "name,arrival_ms,duration_ms,members,min_members,topology,cpu\n"
    path.write_text(head + "a,0,9,4,2,zone rack,1\nb,0,9,4,,,1\n")
    assert [each.application.task_groups for each in read_trace(path, cluster([1], QUEUE)).workload.jobs] == [
        (TaskGroup("members", 2, units(1), size=4, topology=(TopologyConstraint(("zone", "rack")),)),),
        (TaskGroup("members", 4, units(1)),),
    ]
    path.write_text(head + "a,0,9,4,5,,1\n")
    with pytest.raises(InputError, match=r"jobs.csv:2.*min_members is above members"):
        read_trace(path, cluster([1], QUEUE))


def test_a_job_that_needs_no_pod_is_refused() -> None:
    with pytest.raises(InputError, match="needs no pod"):
        run("volcano", cluster([1], QUEUE), job(elastic("a", 0, 2), 0, 9))


def random_case(policy: str, seed: int) -> Case:
    """A crowded run with failing nodes, missing labels, and every feature of the policy."""
    chance = random.Random(seed)
    pick, upto = chance.choice, chance.randint

    def near(odds: float) -> tuple[TopologyConstraint, ...]:
        keys = pick([("zone",), ("rack",), ("zone", "rack")])
        return (TopologyConstraint(keys, chance.random() < 0.8),) if chance.random() < odds else ()

    def app(name: str) -> Application:
        minima = [upto(1, 2), upto(0, 1)][: upto(1, 2)]
        groups = tuple(
            TaskGroup(f"g{i}", n, units(upto(1, 2)), size=max(n + upto(0, 2), 1), topology=near(0.1))
            for i, n in enumerate(minima)
        )
        whole = pick([None, None, upto(sum(minima), sum(group.max_pods for group in groups))])
        made = Application(name, "root.a", groups, min_members=whole, topology=near(0.6), priority=upto(0, 1))
        return replace(made, user=User(pick("uv"), ("all",)), placeholder_timeout_seconds=5)

    places = [{"zone": z, "rack": r} for z, r in ("a1", "a2", "b3", "b1")] + [{"rack": "4"}, {"zone": "b"}]
    nodes = tuple(node(f"n{i}", upto(2, 4), **pick(places)) for i in range(4))
    limits = Limit(("*",), (), units(upto(4, 8)), upto(0, 2)), Limit((), ("all",), units(9), upto(0, 3))
    queues = tree(replace(leaf("root.a", pick([None, 8]), most=pick([None, 3])), limits=limits))
    where, _ = reduce_to(Cluster(nodes, queues, tuple(map(app, "abcde"))), SUPPORTED_FEATURES[policy], policy)
    jobs = (Job(a, upto(0, 9) * 1000, tuple(upto(1, 20) * 1000 for _ in a.task_groups)) for a in where.applications)
    faults = Settings(seed=seed, pod_mtbf_ms=pick([None, 90_000]), node_mtbf_ms=pick([None, 60_000]), attempts=2)
    settings = replace(faults, node_repair_ms=3000, patience_ms=60_000)
    return Case(where, Workload(tuple(jobs)), policy, "fifo", False, 0, settings)


@pytest.mark.extended
@pytest.mark.parametrize("policy", SUPPORTED_FEATURES)
@pytest.mark.parametrize("runs", [15, pytest.param(example_count(100, full=600), marks=pytest.mark.slow)])
def test_every_instant_is_valid_and_every_metric_is_that_of_the_log(policy: str, runs: int) -> None:
    seen: Counter[str] = Counter()
    for seed in range(runs):
        case = random_case(policy, seed)
        found = case.run()
        _, entries = parse(case.text(found))
        for now, world in instants(entries):
            assert validate(*placed(case, world)) == [], (seed, now)
            seen["joined"] += any(
                p.began > (world.jobs[p.application].running_since or now) for p in world.pods.values()
            )
        compare(found.metrics, entries, world)
        seen.update(finished=found.metrics.finished, restarts=found.metrics.restarts)
    assert seen["finished"] > runs
    assert seen["restarts"]
    assert bool(seen["joined"]) is (Feature.ELASTIC in SUPPORTED_FEATURES[policy])


def test_the_page_says_what_each_policy_knows() -> None:
    page = (ROOT / "reference" / "simulation" / "README.md").read_text(encoding="utf-8")
    assert " | ".join(f"`{policy}`" for policy in SUPPORTED_FEATURES) in page
    for feature in frozenset().union(*SUPPORTED_FEATURES.values()):
        assert (
            " | ".join([feature.value, *("yes" if feature in known else "no" for known in SUPPORTED_FEATURES.values())])
            in page
        )
