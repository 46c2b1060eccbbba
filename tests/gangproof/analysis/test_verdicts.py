"""Clusters whose verdicts follow from arithmetic, including some that are too large for an exhaustive search."""

from dataclasses import replace
from pathlib import Path

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.lasting import lasting
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from reference.cluster import (
    Application,
    Cluster,
    Constraints,
    GangState,
    GangStatus,
    GangStyle,
    Node,
    Queue,
    QueueTree,
    Reason,
    ReasonCode,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)
from reference.cluster.controller import Controller, Needs
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.node import Toleration
from reference.cluster.settings import Settings
from reference.cluster.settings.kubernetes import DisruptionGroup, DisruptionUnit, KubernetesSettings
from reference.cluster.settings.volcano import PodGroupStatus, VolcanoSettings
from reference.cluster.status import Lifetime
from reference.manifests import load
from tests.helpers.gangproof.shortcuts import diagnose
from tests.helpers.gangproof.small_clusters import TAINT, bound_pod
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"


def cpu(cores: int) -> Resources:
    return Resources(vcore=cores * 1000)


def gang(pods: int, cores: int = 1, queue: str = "a", pool: str = "", **more: object) -> Application:
    group = TaskGroup("w", pods, cpu(cores), Constraints((("pool", pool),) if pool else ()))
    return Application("", f"root.p.{queue}", (group,), min_resources=cpu(pods * cores), **more)


def cluster(system: str, nodes: list[int], *gangs: Application, **parent: object) -> Cluster:
    leaves = tuple(Queue(f"root.p.{name}") for name in "abc")
    return Cluster(
        tuple(Node(f"n{i}", cpu(cores), {"pool": f"n{i}"}) for i, cores in enumerate(nodes)),
        QueueTree(Queue("root", children=(Queue("root.p", children=leaves, **parent),))),
        tuple(replace(each, name=f"g{i}", submitted=i) for i, each in enumerate(gangs)),
        settings=Settings(volcano=VolcanoSettings() if system == "volcano" else None),
        system=system,
    )


def verdicts(found: Cluster) -> str:
    """Return the initials of the verdicts on deadlock, minimum, quota and start."""
    return "".join(each.verdict.name[0] for each in verify(found).results)


def beside_two_gangs(lifetime: Lifetime, bystanders: int = 0) -> Cluster:
    """A pod of a higher priority needs a whole node, on which two gangs have one of their two pods."""
    found = cluster(
        "kubernetes", [2, 2, *[1] * bystanders], gang(1, 2, priority=9), gang(2), gang(2), *[gang(1)] * bystanders
    )
    nodes = {"g1": [0, 1], "g2": [0, 1]} | {f"g{3 + i}": [2 + i] for i in range(bystanders)}
    return with_pods(found, nodes, "g0" * (lifetime is Lifetime.SERVICE))


def test_victims_do_not_get_room_back_on_a_node_that_is_tainted_now() -> None:
    found = beside_two_gangs(Lifetime.BATCH)
    [first], tolerant = found.applications, Constraints(tolerations=(Toleration(TAINT.key, True),))
    first = replace(first, task_groups=(replace(first.task_groups[0], constraints=tolerant),))
    nodes = (replace(found.nodes[0], taints=(TAINT,)), found.nodes[1])
    statuses = (replace(found.statuses[0], definition=first), *found.statuses[1:])
    assert verdicts(replace(found, nodes=nodes, applications=(first,), statuses=statuses))[0] == "V"


@pytest.mark.extended
def test_a_deadlock_of_future_victims_is_not_ruled_out_by_design() -> None:
    gangs = [gang(2), gang(1, 2, priority=5), gang(1, 3, priority=9)]
    found = with_pods(cluster("kubernetes", [3, 2, 2, 3], *gangs), {"g0": [1, 2], "g1": [0], "g2": [3]}, "g1")
    [now] = verify(found, questions=[Question.DEADLOCK]).results
    assert now.verdict is Verdict.HOLDS
    assert lasting(found, [now])[0].verdict is not Verdict.HOLDS


def test_gangs_deadlock_if_a_service_evicts_a_part_of_each() -> None:
    assert verdicts(beside_two_gangs(Lifetime.SERVICE))[0] == "V"


def test_victims_get_their_room_back_from_work_that_ends_on_a_cluster_of_any_size() -> None:
    [result] = verify(beside_two_gangs(Lifetime.BATCH, 60), questions=[Question.DEADLOCK]).results
    assert result.verdict is Verdict.HOLDS
    assert "evictions" not in {each.subject for each in result.caveats}


def with_pods(found: Cluster, nodes: dict[str, list[int]], service: str = "") -> Cluster:
    """Bind the pods of some gangs to the nodes with these numbers."""
    lifetimes = {each.name: Lifetime.SERVICE if each.name == service else Lifetime.BATCH for each in found.applications}
    pods, statuses = [], []
    for each in found.applications:
        own = [bound_pod(each, each.task_groups[0], i, f"n{n}") for i, n in enumerate(nodes.get(each.name, ()))]
        pods += [replace(pod, lifetime=lifetimes[each.name]) for pod in own]
        state = GangState.RUNNING if own else GangState.WAITING
        statuses.append(GangStatus(each, state, each.members, lifetime=lifetimes[each.name]))
    waiting = tuple(each for each in found.applications if each.name not in nodes)
    return replace(found, applications=waiting, running=tuple(pods), statuses=tuple(statuses))


def in_pools(found: Cluster, pools: str) -> Cluster:
    nodes = (replace(node, labels={"pool": pool}) for node, pool in zip(found.nodes, pools, strict=True))
    return replace(found, nodes=tuple(nodes))


@pytest.mark.parametrize("bystanders", [0, 700])
@pytest.mark.parametrize(("service", "expected"), [("", "HV"), ("g2", "VV")])
def test_an_evicted_pod_returns_to_other_nodes_and_breaks_gangs_there(service, expected, bystanders) -> None:
    gangs = [gang(2, pool="y"), gang(2, pool="y"), gang(1, 2, priority=5), gang(1, 2, pool="x", priority=9)]
    gangs += [gang(bystanders, pool="z", priority=9)] * bool(bystanders)
    found = in_pools(cluster("kubernetes", [2, 2, 2, bystanders], *gangs), "xyyz")
    nodes = {"g0": [1, 2], "g1": [1, 2], "g2": [0]} | ({"g4": [3] * bystanders} if bystanders else {})
    assert verdicts(with_pods(found, nodes, service))[:2] == expected


@pytest.mark.extended
def test_an_evicted_service_may_take_the_nodes_that_a_gang_waits_for() -> None:
    running = [gang(1, 2, priority=5), gang(1, 2, priority=20), gang(1, 2, priority=20)]
    waiting = [gang(1, 3, priority=9), gang(2, 2, pool="y", priority=6, can_preempt=False)]
    found = in_pools(cluster("kubernetes", [3, 2, 2], *running, *waiting), "xyy")
    assert verdicts(with_pods(found, {"g0": [0], "g1": [1], "g2": [2]}, "g0"))[3] == "V"


def outside_queues(found: Cluster, name: str) -> Cluster:
    """Make the pods of a gang those of a Deployment that no queue manages."""
    own = [replace(pod, queue="", application="", task_group="") for pod in found.running if pod.application == name]
    nodes = (replace(n, occupied=total(pod.resources for pod in own if pod.node == n.name)) for n in found.nodes)
    return replace(
        found,
        nodes=tuple(nodes),
        running=tuple(pod for pod in found.running if pod.application != name),
        foreign=tuple(own),
        statuses=tuple(each for each in found.statuses if each.name != name),
    )


def test_an_evicted_service_outside_the_queues_breaks_a_gang_elsewhere() -> None:
    gangs = [gang(2, 2, pool="y"), gang(1, 2, priority=5), gang(1, 2, pool="x", priority=9)]
    found = with_pods(in_pools(cluster("kubernetes", [2, 2, 2], *gangs), "xyy"), {"g0": [1, 2], "g1": [0]}, "g1")
    assert verdicts(outside_queues(found, "g1"))[1] == "V"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("is_outside", [False, True])
@pytest.mark.parametrize(("bystanders", "verdict"), [(0, "V"), (15, "U")])
def test_no_gang_is_cleared_that_an_evicted_service_may_crowd_out(is_outside, bystanders, verdict) -> None:
    """The service finds no room until batch work ends, and then takes the node that is free first."""
    crowd = 700 if bystanders else 1
    running = [gang(1, 2, priority=5), gang(1, 3, priority=20), gang(1, 2, priority=20), gang(crowd, pool="z")]
    waiting = [gang(1, 4, pool="x", priority=9), gang(1, 3, pool="y"), gang(1, pool="y")]
    small = [gang(1, pool="y", priority=20)] * bystanders
    found = cluster("kubernetes", [4, 3, 2, crowd, *[1] * bystanders], *running, *waiting, *small)
    nodes = {"g0": [0], "g1": [1], "g2": [2], "g3": [3] * crowd} | {f"g{7 + i}": [4 + i] for i in range(bystanders)}
    found = with_pods(in_pools(found, "xyyz" + "y" * bystanders), nodes, "g0")
    found = outside_queues(found, "g0") if is_outside else found
    assert verdicts(found)[3] == verdict
    outlooks = {each.gang: each for each in prospects(found, "kubernetes").pending}
    assert outlooks.keys() == {"g5", "g6"}
    assert outlooks["g5"].outlook.value == "unknown"
    assert (
        outlooks["g6"].likely if bystanders and outlooks["g6"].is_sampled else outlooks["g6"].outlook
    ).value == "wait"


def test_placeholders_deadlock_with_the_gang_that_they_have_evicted_in_part() -> None:
    gangs = [gang(3, 2, "b"), gang(2), gang(3, 2, priority=9)]
    found = with_pods(cluster("yunikorn", [3, 3, 2], *gangs), {"g0": [2, 1, 0], "g1": [0, 1]}, "g2")
    leaves = tuple(Queue(f"root.p.{name}", guaranteed=cpu(4)) for name in "ab")
    queues = QueueTree(Queue("root", children=(Queue("root.p", children=leaves),)))
    pods = tuple(replace(pod, is_placeholder=False) for pod in found.running)
    assert verdicts(replace(found, queues=queues, running=pods))[0] == "V"


def test_a_caveat_names_a_victim_that_needs_all_its_pods_but_declares_no_minimum() -> None:
    found = with_pods(cluster("kubernetes", [2], gang(2, is_gang=False), gang(1, priority=9)), {"g0": [0, 0]})
    job = replace(found.statuses[0], controller=Controller(Needs.ALL_PODS, Needs.ALL_PODS))
    [result] = verify(replace(found, statuses=(job, found.statuses[1])), questions=[Question.BELOW_MINIMUM]).results
    assert "no minimum" in {each.subject for each in result.caveats}


@pytest.mark.extended
def test_a_gang_starts_if_another_one_evicts_what_blocks_it() -> None:
    gangs = [gang(1, 3, priority=5), gang(2, 4, priority=9), gang(2, 4)]
    found = with_pods(cluster("kubernetes", [4, 4, 3], *gangs), {"g0": [0]}, "g0")
    assert {each.gang: each.outlook for each in diagnose(found, "kubernetes")} == {"g2": Outlook.WAIT}
    # If g1 finishes before the evicted pod is tried again, that pod returns to its old node.
    assert verdicts(found)[3] == "V"


def test_counting_clears_a_volcano_job_without_requests_beside_any_services() -> None:
    found = cluster("volcano", [20], gang(2, 0), *[gang(1)] * 15)
    statuses = (GangStatus(each, GangState.WAITING, 1, lifetime=Lifetime.SERVICE) for each in found.applications[1:])
    assert verdicts(replace(found, statuses=tuple(statuses))) == "HHHH"


@pytest.mark.parametrize(("cores", "is_proved"), [(4, False), (6, True)])
def test_a_job_of_single_pods_is_no_lasting_victim_on_nodes_that_have_room_for_all(cores, is_proved) -> None:
    rivals = [gang(1, 2, pool="n0", priority=9), gang(1, 2, pool="n0"), gang(2, pool="n1", priority=9)]
    found = cluster("kubernetes", [2, cores], *rivals, gang(3, pool="n1", is_gang=False))
    *waiting, job = found.applications
    statuses = [GangStatus(each, GangState.WAITING, each.members) for each in waiting]
    statuses.append(GangStatus(job, GangState.RUNNING, 3, controller=Controller(Needs.ALL_PODS, Needs.ALL_PODS)))
    pods = tuple(bound_pod(job, job.task_groups[0], i, "n1") for i in range(3))
    analysis = Analysis(
        replace(found, applications=tuple(waiting), running=pods, statuses=tuple(statuses)), "kubernetes"
    )
    assert (
        not analysis.proofs.may_hold(Budget(30, 1000)) and not analysis.proofs.may_wait(Budget(30, 1000))
    ) == is_proved


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("found", "expected"),
    [
        (cluster("yunikorn", [99], gang(5), gang(5, queue="b"), maximum=cpu(8)), "VVHV"),
        (cluster("yunikorn", [99], gang(5), gang(5, queue="b"), maximum=cpu(9)), "HHHH"),
        (cluster("yunikorn", [99], gang(1, 6), gang(1, 6, "b"), maximum=cpu(8)), "HHHH"),
        (cluster("yunikorn", [4, 16], gang(3, pool="n0"), gang(3, pool="n0")), "VVHV"),
        (cluster("yunikorn", [4], *[gang(3, style=GangStyle.HARD)] * 2), "VHHV"),
        (cluster("yunikorn", [3, 3], gang(3, 2)), "HVHV"),
        (cluster("yunikorn", [7] * 30, *[gang(8)] * 30), "VVHV"),
        (cluster("yunikorn", [7] * 30 + [1], *[gang(8)] * 30), "HHHH"),
        (cluster("yunikorn", [7] * 3, *[gang(8)] * 30, max_applications=3), "VVHV"),
        (cluster("yunikorn", [7] * 3, *[gang(8)] * 30, max_applications=2), "HHHH"),
        (cluster("yunikorn", [4], gang(1), guaranteed=cpu(5)), "HHVH"),
        (cluster("volcano", [8] * 3, *[gang(8, queue=name) for name in "abc" * 10]), "HHHH"),
        (cluster("volcano", [8] * 3, *[gang(9, queue=name) for name in "abc" * 10]), "HHHV"),
        (cluster("volcano", [9], gang(3), gang(3, queue="b"), maximum=cpu(4)), "HHVH"),
        (cluster("kubernetes", [8] * 3, *[gang(20)] * 30), "HHHH"),
        (cluster("kubernetes", [4], gang(4), gang(1, priority=9)), "HVHH"),
        (cluster("kubernetes", [5], gang(4), gang(1, priority=9)), "HHHH"),
        (cluster("kubernetes", [4], gang(4), gang(1, priority=9, can_preempt=False)), "HHHH"),
        (cluster("kueue", [1], gang(2)), "HVHV"),  # admitted by quota, so one pod runs alone
        *((cluster(system, [1], gang(2)), "NNNN") for system in ("kai", "coscheduling", "ray")),
    ],
)
def test_verdicts(found: Cluster, expected: str) -> None:
    assert verdicts(found) == expected


@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kubernetes"])
def test_a_busy_cluster_is_healthy(system: str) -> None:
    both = cluster(system, [4], gang(3), gang(3))
    first, second = both.applications
    pods = tuple(bound_pod(first, first.task_groups[0], i, "n0") for i in range(3))
    status = GangStatus(first, GangState.RUNNING, 3)
    assert verdicts(replace(both, applications=(second,), running=pods, statuses=(status,))) == "HHHH"


@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kubernetes"])
@pytest.mark.parametrize(("is_terminating", "expected"), [(False, "HHHV"), (True, "HHHH")])
def test_a_service_pod_stays_unless_it_terminates(system: str, is_terminating: bool, expected: str) -> None:
    pod = RunningPod("web", "n0", "", cpu(2), is_terminating=is_terminating)
    found = replace(cluster(system, [], gang(1, 3)), nodes=(Node("n0", cpu(4), occupied=cpu(2)),), foreign=(pod,))
    assert verdicts(found) == expected


@pytest.mark.extended
def test_shares_starve_jobs_only_if_their_pods_exist_together() -> None:
    found = cluster("volcano", [6], *(gang(4, queue=name) for name in "abc"))
    assert verify(found)[Question.NEVER_STARTS].gangs == ("g0", "g1", "g2")
    # A Volcano Job gets its pods once it is enqueued, and overcommit enqueues one of these at a time.
    jobs = VolcanoSettings(pod_groups=tuple(PodGroupStatus(f"g{i}", awaits_enqueue=True) for i in range(3)))
    assert verdicts(replace(found, settings=Settings(volcano=jobs))) == "HHHH"


def test_a_job_that_fits_no_node_holds_the_quota_of_another() -> None:
    (violation,) = verify(cluster("volcano", [3, 3], gang(3), gang(1, 5)))[Question.NEVER_STARTS].violations
    assert violation.reasons["g1"].code is ReasonCode.NO_NODE_FITS
    assert violation.reasons["g0"].details["holder"] == "g1"


@pytest.mark.parametrize(("cores", "enqueued", "stuck"), [(4, False, ()), (9, False, ("empty",)), (4, True, ("g0",))])
def test_a_pod_group_without_pods(cores: int, enqueued: bool, stuck: tuple[str, ...]) -> None:
    empty = replace(gang(cores), name="empty", task_groups=())
    hold = Reason("no pods", ReasonCode.SHORT_OF_PODS)
    status = GangStatus(empty, GangState.SHORT_OF_PODS, cores, hold=hold, holds_quota=enqueued)
    result = verify(replace(cluster("volcano", [4], gang(3)), statuses=(status,)))[Question.NEVER_STARTS]
    assert result.gangs == stuck
    assert "on hold" in {each.subject for each in result.caveats}


def test_a_snapshot_that_is_deadlocked_already() -> None:
    (violation,) = verify(load(EXAMPLES / "stuck-gangs").cluster)[Question.DEADLOCK].violations
    assert (violation.in_snapshot, len(violation.reasons)) == (True, 2)


@pytest.mark.extended
def test_one_application_at_a_time_rules_out_deadlock_and_preemption() -> None:
    found = load(EXAMPLES / "spark-gangs").cluster
    root = replace(found.queues.root, max_applications=1)
    assert (verdicts(found), verdicts(replace(found, queues=QueueTree(root)))) == ("VVHV", "HHHH")


@pytest.mark.extended
def test_a_waiting_group_that_is_disrupted_whole_keeps_its_minimum(tmp_path: Path) -> None:
    for file in (EXAMPLES / "podgroup-topology").glob("*.yaml"):
        text = file.read_text().replace("\n  schedulingPolicy:", "\n  disruptionMode: {all: {}}\n  schedulingPolicy:")
        (tmp_path / file.name).write_text(text)
    assert [verdicts(load(path).cluster) for path in (EXAMPLES / "podgroup-topology", tmp_path)] == ["HVHH", "HHHH"]


@pytest.mark.parametrize(
    ("spare", "on_pod_loss", "verdict"),
    [(1, PodLoss.REPLACE, "V"), (0, PodLoss.REPLACE, "H"), (2, PodLoss.REPLACE, "H"), (1, PodLoss.RESTART, "H")],
)
def test_terminating_pods_let_a_part_of_an_evicted_group_return(spare, on_pod_loss, verdict):
    urgent = replace(gang(2, pool="n0"), priority=10)
    found = with_pods(cluster("kubernetes", [2, spare], gang(2), urgent), {"g0": [0, 0]})
    statuses = tuple(
        replace(each, controller=Controller(losses=LossRules(on_pod_loss=on_pod_loss))) for each in found.statuses
    )
    together = KubernetesSettings(
        disruption_groups=(DisruptionGroup("g0", (found.running[0].task_group,)),),
        disruption_units=(DisruptionUnit(tuple(pod.name for pod in found.running)),),
    )
    assert verdicts(replace(found, statuses=statuses, settings=Settings(kubernetes=together)))[1] == verdict


def test_only_results_that_hold_for_any_workload_are_by_design() -> None:
    found = [verify(cluster(system, [9], gang(2), gang(2)))[Question.DEADLOCK] for system in ("volcano", "yunikorn")]
    assert [(each.verdict, each.by_design) for each in found] == [(Verdict.HOLDS, True), (Verdict.HOLDS, False)]


def test_an_exhausted_budget_is_unknown() -> None:
    found = verify(cluster("yunikorn", [4], gang(3), gang(3)), questions=[Question.DEADLOCK], time_limit=0)
    assert [each.verdict for each in found.results] == [Verdict.UNKNOWN]
