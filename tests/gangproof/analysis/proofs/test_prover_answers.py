"""What the proofs decide, how far a doubt reaches, and what a limit does to them."""

import subprocess
import sys
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.proofs import solver
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import (
    Application,
    Cluster,
    Constraints,
    GangState,
    GangStatus,
    InterPodConstraints,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.controller import Controller
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.settings import Settings
from reference.cluster.settings.volcano import STOCK_TIERS, PluginSettings, PodGroupStatus, VolcanoSettings
from reference.cluster.status import Lifetime
from tests.helpers.gangproof.provers import answers, prover_of
from tests.helpers.gangproof.small_clusters import snapshot
from tests.helpers.paths import ROOT


def cpu(cores: int) -> Resources:
    return Resources(vcore=cores * 1000)


def gang(name: str, pods: int, cores: int, pool: str = "x", **more: object) -> Application:
    group = TaskGroup("w", pods, cpu(cores), Constraints((("pool", pool),)))
    return Application(name, f"root.{pool}", (group,), **more)


def cluster(system: str, pools: dict[str, list[int]], *gangs: Application) -> Cluster:
    """Each pool has a queue of its name, and nodes with these numbers of cores."""
    nodes = (Node(f"{p}{i}", cpu(cores), {"pool": p}) for p, own in pools.items() for i, cores in enumerate(own))
    queues = QueueTree(Queue("root", children=tuple(Queue(f"root.{pool}") for pool in pools), is_parent=True))
    return Cluster(tuple(nodes), queues, gangs, system=system)


def running(before: Cluster, app: Application, *nodes: str, **fields: object) -> Cluster:
    (group,) = app.task_groups
    pod = RunningPod("", "", app.queue, group.pod_resource, app.name, "w", app.priority, constraints=group.constraints)
    pods = (replace(pod, name=f"{app.name}-{i}", node=node, **fields) for i, node in enumerate(nodes))
    status = GangStatus(app, GangState.RUNNING, app.members, lifetime=fields.get("lifetime", Lifetime.BATCH))
    return replace(before, running=(*before.running, *pods), statuses=(*before.statuses, status))


@pytest.fixture(scope="module")
def solved() -> Cluster:
    """A cluster in which counting leaves gangs open, and the solver proves all."""
    clusters = (snapshot("yunikorn", Random(seed).choice) for seed in range(40))
    return next(each for each in clusters if answers(each, solve=False).waiting and not any(answers(each)))


@pytest.mark.parametrize(("applications", "unproved"), [(1, 0), (2, 8)])
def test_gangs_that_take_turns_cannot_block_each_other(applications, unproved) -> None:
    found = cluster("yunikorn", {"x": [4] * 40}, *(gang(f"g{i}", 30, 3 + i % 2) for i in range(8)))
    found = replace(found, queues=QueueTree(replace(found.queues.root, max_applications=applications)))
    assert [len(each) for each in answers(found)] == [unproved] * 3


def test_a_solution_is_a_hint_for_the_search() -> None:
    prover = prover_of(cluster("yunikorn", {"x": [2, 2]}, gang("a", 3, 1), gang("b", 3, 1)))
    assert list(prover.may_deadlock(Budget(600, 0), solve=True)) == ["a", "b"]
    assert prover.hints[0].lacking == {"a", "b"}
    assert set(prover.hints[0].held) <= {("a", "w"), ("b", "w")}


def test_a_solver_that_gives_up_proves_nothing(solved, monkeypatch) -> None:
    monkeypatch.setattr(solver, "WORK", 0)
    assert answers(solved) == answers(solved, solve=False)


def test_a_time_limit_changes_no_later_answer(solved) -> None:
    prover, names = prover_of(solved), solved.gangs()
    with pytest.raises(Exhausted):
        prover.may_wait(Budget(0, 0), solve=names)
    assert not prover.may_wait(Budget(600, 0), solve=names)


@pytest.mark.slow
def test_counting_does_not_import_the_solver() -> None:
    code = """
import sys
from random import Random
from tests.helpers.gangproof.provers import answers
from tests.helpers.gangproof.small_clusters import snapshot
assert answers(snapshot("yunikorn", Random(2).choice), solve=False).waiting
assert "ortools" not in sys.modules
"""
    subprocess.run([sys.executable, "-c", code], cwd=ROOT, check=True)


def test_a_gang_that_may_be_blocked_keeps_its_room_from_others_only_in_its_pool() -> None:
    gangs = gang("blocked", 2, 2), gang("near", 2, 2), gang("far", 2, 2, "y")
    prover = prover_of(cluster("yunikorn", {"x": [2, 2], "y": [2, 2]}, *gangs))
    assert list(prover.may_wait(Budget(600, 0), blocked=["blocked"], solve=["near"])) == ["blocked", "near"]


def test_a_gang_that_yunikorn_rejects_is_not_proved_and_blocks_no_other() -> None:
    found = cluster("yunikorn", {"x": [4, 4]}, gang("large", 5, 1), gang("small", 2, 2))
    queues = QueueTree(Queue("root", children=(Queue("root.x", maximum=cpu(4)),), is_parent=True))
    assert answers(replace(found, queues=queues)) == ({"large"}, set(), set())


@pytest.mark.parametrize(("system", "unproved"), [("yunikorn", {"g"}), ("kubernetes", set())])
def test_an_overcommitted_node_takes_headroom_from_yunikorns_root_queue(system, unproved) -> None:
    found = cluster(system, {"x": [2], "y": [2]}, gang("g", 1, 2, "y"))
    assert answers(running(found, gang("service", 1, 4), "x0", lifetime=Lifetime.SERVICE)).waiting == unproved


@pytest.mark.parametrize(("loss", "unproved"), [(PodLoss.REPLACE, set()), (PodLoss.IGNORE, {"wide"})])
def test_a_victim_whose_pod_does_not_return_keeps_its_other_pods(loss, unproved) -> None:
    found = cluster("kubernetes", {"x": [2, 2]}, gang("urgent", 1, 2, priority=9), gang("wide", 2, 2))
    found = running(found, gang("victim", 2, 2), "x0", "x1")
    statuses = tuple(
        replace(each, controller=Controller(losses=LossRules(on_pod_loss=loss))) for each in found.statuses
    )
    assert answers(replace(found, statuses=statuses)).waiting - {"urgent"} == unproved


def preempting_volcano(*plugins: str, **fields: object) -> Cluster:
    """One gang may evict another in pool x. A third only waits for work in pool y."""
    found = cluster("volcano", {"x": [2, 2], "y": [2]}, gang("urgent", 1, 2, priority=9), gang("far", 1, 2, "y"))
    found = running(running(found, gang("victim", 2, 2), "x0", "x1", **fields), gang("other", 1, 2, "y"), "y0")
    groups = (PodGroupStatus("urgent", protected=("w",)),)
    tiers = (STOCK_TIERS[0], tuple(map(PluginSettings, ("predicates", *plugins))))
    settings = VolcanoSettings(("allocate", "preempt"), tiers, is_configured=True, pod_groups=groups)
    return replace(found, settings=Settings(volcano=settings))


def test_evictions_under_volcano_cast_doubt_only_where_they_can_happen() -> None:
    assert answers(preempting_volcano()).waiting == {"urgent"}
    assert answers(preempting_volcano("proportion")).waiting == {"urgent", "far"}  # a victim keeps its share


def test_pods_that_are_not_preemptable_are_no_victims() -> None:
    assert answers(preempting_volcano(preemptable=False)) == (set(), set(), set())


@pytest.mark.parametrize(("nodes", "unproved"), [([4, 4], {"wide"}), ([4, 4, 4], set())])
def test_evicted_services_may_spread_over_the_nodes(nodes, unproved) -> None:
    found = cluster("kubernetes", {"x": nodes}, gang("wide", 1, 4, priority=5, can_preempt=False))
    found = replace(found, applications=(*found.applications, gang("urgent", 3, 3, priority=9)))
    for name in ("a", "b"):
        found = running(found, gang(name, 1, 1), "x0", lifetime=Lifetime.SERVICE)
    assert answers(found).waiting - {"urgent"} == unproved


def spark(name: str, driver: int, executor: int) -> Application:
    def role(role: str, least: int, cores: int) -> TaskGroup:
        labels = InterPodConstraints((("spark-app-selector", name), ("spark-role", role)))
        return TaskGroup(role, least, cpu(cores), size=None if least else 2, neighbours=labels)

    return Application(name, "root.x", (role("driver", 1, driver), role("executor", 0, executor)))


@pytest.mark.parametrize(("priority", "unproved"), [(0, set()), (9, {"etl"})])
def test_a_driver_that_may_be_evicted_may_fail_before_it_starts(priority, unproved) -> None:
    found = cluster("kubernetes", {"x": [3]}, spark("etl", 1, 1), gang("urgent", 1, 3, priority=priority))
    assert answers(running(found, gang("job", 1, 2), "x0")).waiting == unproved


def test_one_run_does_not_prove_a_gang_whose_first_pod_may_take_another_node() -> None:
    """Alone, the driver takes the small node. While that is busy it takes the only one that fits an executor."""
    found = running(cluster("kubernetes", {"x": [3, 4]}, spark("etl", 1, 4)), gang("job", 1, 3), "x0")
    prover = prover_of(found, lambda gang: True)
    assert list(prover.may_wait(Budget(600, 0), solve=["etl"])) == ["etl"]
