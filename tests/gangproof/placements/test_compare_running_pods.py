"""What the running pods cost: the stranded gangs, the fewest moves, and the setting that a replay finds."""

import itertools
import json
import random
from dataclasses import replace

import pytest

import gangproof as gp
from reference.cluster import Constraints, GangStyle, Limit, RunningPod, TopologyConstraint, User
from reference.cluster.controller import Controller
from reference.cluster.edits import with_foreign
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.neighbours import InterPodConstraints, PodAffinityTerm
from reference.cluster.resource_quota import Charge, ResourceQuota
from reference.manifests import to_native
from reference.manifests.core.constraints import on_node
from reference.validate import validate
from tests.helpers.gangproof.answers import printed, review_text

pytestmark = pytest.mark.extended

GPU = "nvidia.com/gpu"
SCHEDULERS = ["yunikorn", "yunikorn-current", "volcano", "kubernetes", "kueue"]


def gpus(count):
    return gp.Resources({GPU: 1000 * count, "vcore": 8000 * count, "memory": count * 2**36})


def gang(name, pods, size, **more):
    return gp.Application(name, "root.a", (gp.TaskGroup("w", pods, gpus(size)),), style=GangStyle.HARD, **more)


def snapshot(layout, *gangs, maximum=None):
    """``layout`` has the GPUs of the pods on each node. They were created in this order."""
    nodes = tuple(gp.Node(f"n{number:03}", gpus(8), {"rack": str(number // 2)}) for number in range(len(layout)))
    places = [(node.name, size) for node, sizes in zip(nodes, layout, strict=True) for size in sizes]
    running = tuple(
        RunningPod(f"p{age}", node, "root.a", gpus(size) + gp.Resources(pods=1), f"job{age}", created=age + 1)
        for age, (node, size) in enumerate(places)
    )
    queues = gp.QueueTree(
        gp.Queue("root", children=(gp.Queue("root.a", gpus(maximum) if maximum else gp.Resources()),))
    )
    return gp.Cluster(nodes, queues, tuple(replace(app, submitted=rank) for rank, app in enumerate(gangs)), running)


def as_daemon(pod):
    return replace(pod, is_pinned=True, constraints=Constraints(affinity_terms=on_node(pod.node)))


def pod_manifest(name, cpus, **spec):
    containers = [{"name": "main", "resources": {"requests": {"cpu": cpus}}}]
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": containers, **spec}}


def two_used_nodes(folder, *objects, scheduler="default-scheduler", **spec):
    """Write manifests with two nodes of 8 CPUs, and a pod of 1 CPU on each."""
    status = {"allocatable": {"cpu": 8, "memory": "8Gi", "pods": 110}}
    nodes = [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}, "status": status} for node in "ab"]
    pods = [pod_manifest(f"on-{node}", 1, nodeName=node, schedulerName=scheduler, **spec) for node in "ab"]
    file = folder / "cluster.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [*nodes, *pods, *objects]}))
    return file


def compared(cluster, policy="kubernetes"):
    return gp.compare(cluster, policy, witness=False, regrets=False, time_limit=3600)


def stranded(cluster, policy="kubernetes"):
    return gp.to_json(compared(cluster, policy))["policies"][0]["stranded"]


SPREAD = snapshot([[1]] * 4, gang("train", 2, 8))


@pytest.mark.parametrize("policy", SCHEDULERS)
def test_spread_pods_strand_a_gang_and_a_replay_finds_the_setting(policy):
    report = compared(SPREAD, policy)
    (row,) = gp.to_json(report)["policies"]
    found = row["stranded"]
    assert (row["gap"], row["packing_loss"]["bound"], row["setting"]) == (0, 0, None)
    assert (found["gangs"], found["idle"], found["value"]) == (["train"], 28000, 16000)
    assert (found["gangs_after_moves"], len(found["moves"]), found["fewest_moves"]) == (["train"], 2, 2)
    setting = found["replay"]["setting"]
    assert (setting["policy"], setting["started"]) == (f"{policy}:config=+pack", ["train"])
    assert "train" in printed(report).splitlines()[0]
    assert "reaches the optimum" not in printed(report, verbose=True)


def fewest_moves(layout, pods, size):
    """Try every node for every running pod. Return None if the gang never fits."""
    running = [(node, amount) for node, sizes in enumerate(layout) for amount in sizes]
    counts = []
    for targets in itertools.product(range(len(layout)), repeat=len(running)):
        free = [8] * len(layout)
        for target, (_, amount) in zip(targets, running, strict=True):
            free[target] -= amount
        if min(free) >= 0 and sum(left // size for left in free) >= pods:
            counts.append(sum(target != node for target, (node, _) in zip(targets, running, strict=True)))
    return min(counts, default=None)


@pytest.mark.extended(only=["True"])
@pytest.mark.parametrize("is_large", [False, True])
def test_the_moves_agree_with_enumeration(is_large, monkeypatch):
    if is_large:
        monkeypatch.setattr("solver_placement.comparison.moves._MAX_PODS", 2)
    kinds = set()
    for seed in range(40):
        draw = random.Random(seed)
        layout = [draw.choice([[1], [2], [5], [6], [1, 2], [2, 3], [1, 5]]) for _ in range(3)]
        pods, size = draw.choice([(1, 8), (2, 8), (2, 6), (3, 4), (2, 5)])
        cluster = snapshot(layout, gang("train", pods, size))
        found = compared(cluster, "first-fit").comparison.policies[0].stranding
        fewest = fewest_moves(layout, pods, size)
        adds_up = 24 - sum(map(sum, layout)) >= pods * size
        assert bool(found) == (adds_up and fewest != 0), seed
        if not found:
            continue
        plan = found.plan
        kinds.add(bool(plan.moves))
        if plan.moves:
            assert plan.fewest <= fewest <= len(plan.moves), seed
            assert not validate(cluster, plan.placement), seed
        if not is_large:
            assert (len(plan.moves) or None, plan.fewest or None, plan.is_impossible) == (fewest, fewest, not fewest)
        assert not (plan.is_impossible and fewest), seed
    assert kinds == {False, True}


@pytest.mark.parametrize(
    "cluster",
    [
        pytest.param(snapshot([[4]] * 3, gang("train", 2, 8)), id="too little is idle"),
        pytest.param(snapshot([[1]] * 4, gang("train", 2, 8), maximum=18), id="the quota is too small"),
        pytest.param(snapshot([[1]] * 4, gang("train", 1, 9)), id="no node is large enough"),
        pytest.param(
            snapshot([[1]] * 4, gang("train", 3, 8, topology=(TopologyConstraint(("rack",)),))),
            id="no rack is large enough",
        ),
        pytest.param(snapshot([[], [], [8]], gang("a", 2, 5), gang("train", 1, 6)), id="new pods are in the way"),
        pytest.param(replace(SPREAD, running=tuple(map(as_daemon, SPREAD.running))), id="daemons"),
    ],
)
def test_running_pods_are_not_blamed_for_another_cause(cluster):
    report = compared(cluster)
    assert report.comparison.policies[0].stranding is None
    assert "train" in "".join(printed(report).splitlines()[:3])


@pytest.mark.parametrize("policy", ["volcano", "kubernetes"])
@pytest.mark.parametrize("near", [(), (TopologyConstraint(("zone",)),)])
def test_a_gang_that_only_its_own_pods_keep_out_is_not_stranded(policy, near):
    cluster = snapshot([[6]] * 3, gang("train", 1, 6, topology=near))
    nodes = tuple(replace(node, labels={"zone": "a"}) for node in cluster.nodes)
    assert stranded(replace(cluster, nodes=nodes), policy)
    own = tuple(replace(pod, application="train", task_group="w") for pod in cluster.running)
    assert stranded(replace(cluster, nodes=nodes, running=own), policy) is None


@pytest.mark.parametrize("size", [2, 8])
def test_a_gang_over_the_limit_of_its_user_is_not_stranded(size):
    cluster = snapshot([[1]] * 4, gang("train", 16 // size, size, user=User("ann")))
    queue = gp.Queue("root.a", limits=(Limit(users=("ann",), resources=gpus(12)),))
    report = compared(replace(cluster, queues=gp.QueueTree(gp.Queue("root", children=(queue,)))), "yunikorn-current")
    assert report.comparison.policies[0].stranding is None
    assert "ann" in printed(report)


def test_a_quota_is_named_although_the_policy_blames_the_nodes():
    report = compared(snapshot([[1]] * 4, gang("train", 2, 8), maximum=18), "yunikorn-current")
    assert "root.a" in printed(report)


def test_no_moves_are_advised_for_a_gang_behind_the_head_of_a_strict_queue(tmp_path):
    def kueue(kind, name, **spec):
        return {"apiVersion": "kueue.x-k8s.io/v1beta1", "kind": kind, "metadata": {"name": name}, "spec": spec}

    def workload(name, count):
        pod_set = {"name": "main", "count": count, "template": {"spec": pod_manifest(name, 8)["spec"]}}
        return kueue("Workload", name, queueName="jobs", podSets=[pod_set])

    flavor = {"name": "default", "resources": [{"name": "cpu", "nominalQuota": 16}]}
    groups = [{"coveredResources": ["cpu"], "flavors": [flavor]}]
    file = two_used_nodes(
        tmp_path,
        kueue("ResourceFlavor", "default"),
        kueue("ClusterQueue", "team", namespaceSelector={}, queueingStrategy="StrictFIFO", resourceGroups=groups),
        kueue("LocalQueue", "jobs", clusterQueue="team"),
        workload("head", 3),
        workload("train", 1),
    )
    report = compared(file, "kueue")
    assert report.comparison.moves.gangs == ("default/train",)
    assert "make room" not in printed(report)


def test_a_plan_says_that_it_needs_other_nodes_for_the_gangs_that_start():
    report = compared(snapshot([[1]] * 4, gang("early", 4, 1), gang("train", 2, 8)))
    assert gp.to_json(report)["policies"][0]["stranded"]["relocated"] == ["early"]
    assert "early" in printed(report)
    assert (
        stranded(snapshot([[1], [1], [6, 1]], gang("train", 1, 8), gang("late", 1, 1)), "best-fit")["relocated"] == []
    )


LOOSE_SPREAD = {"maxSkew": 3, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}}


@pytest.mark.parametrize(
    "spec",
    [
        {"volumes": [{"name": "time", "hostPath": {"path": "/etc/localtime"}}]},
        {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "absent"}}]},
        {"topologySpreadConstraints": [LOOSE_SPREAD]},
    ],
)
def test_pods_that_the_solver_does_not_move_still_strand_a_gang(tmp_path, spec):
    report = compared(two_used_nodes(tmp_path, pod_manifest("large", 8, schedulerName="default-scheduler"), **spec))
    found = gp.to_json(report)["policies"][0]["stranded"]
    assert (found["gangs"], found["fixed_pods"]) == (["default/large"], ["default/on-a", "default/on-b"])
    assert (found["moves"], found["moves_cannot_help"]) == ([], False)
    assert "on-a" in printed(report)


@pytest.mark.parametrize(("pinned", "moves"), [("p0", 3), ("p1", 1)])
def test_the_fewest_moves_allow_for_pods_that_the_solver_does_not_move(pinned, moves):
    cluster = snapshot([[1], [1, 1, 1]], gang("train", 1, 8))
    running = tuple(replace(pod, is_pinned=pod.name == pinned) for pod in cluster.running)
    found = stranded(replace(cluster, running=running))
    assert (len(found["moves"]), found["fewest_moves"], found["fixed_pods"]) == (moves, 1, [pinned])


@pytest.mark.parametrize("scheduler", ["default-scheduler", "other"])
@pytest.mark.parametrize(("key", "hard", "moves"), [("cpu", 2, 1), ("cpu", 1, 0), ("requests.nvidia.com/gpu", 1, 1)])
def test_a_pod_is_not_moved_if_a_quota_refuses_its_replacement(tmp_path, scheduler, key, hard, moves):
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "lowered"}}
    quota |= {"spec": {"hard": {key: hard}}, "status": {"used": {key: 2}}}
    large = pod_manifest("large", 8, schedulerName="default-scheduler")
    large["metadata"]["namespace"] = "ml"
    found = stranded(two_used_nodes(tmp_path, large, quota, scheduler=scheduler))
    assert (len(found["moves"]), len(found["fixed_pods"])) == (moves, 0 if moves else 2)


def test_a_pod_of_a_gang_is_not_moved_if_a_quota_refuses_its_replacement():
    cluster = snapshot([[1], [1, 1, 1]], gang("train", 1, 8))
    charge = Charge("job0", "", gp.Resources(pods=1))
    quota = ResourceQuota("lowered", gp.Resources(pods=1), gp.Resources(pods=2), (charge,))
    found = stranded(replace(cluster, resource_quotas=(quota,)))
    assert (len(found["moves"]), found["fixed_pods"]) == (3, ["p0"])


def test_each_resource_that_limits_a_node_is_named():
    cluster = snapshot([[1], [1], [1]], gang("train", 1, 7))
    hogs = ({"vcore": 32_000}, {"memory": 2**38}, {"vcore": 32_000})
    running = (
        replace(pod, resources=pod.resources + gp.Resources(more))
        for pod, more in zip(cluster.running, hogs, strict=True)
    )
    report = compared(replace(cluster, running=tuple(running)))
    shortage = report.comparison.policies[0].stranding.shortage
    assert (shortage.lacking, shortage.also_lacking) == ("vcore", ("memory",))
    assert "or memory" in " ".join(printed(report).split())


def test_equal_pods_of_several_task_groups_are_counted_together():
    groups = (gp.TaskGroup("master", 1, gpus(8)), gp.TaskGroup("worker", 1, gpus(8)))
    cluster = snapshot([[], [1], [1]], replace(gang("train", 2, 8), task_groups=groups))
    shortage = compared(cluster).comparison.policies[0].stranding.shortage
    assert (shortage.pods, shortage.places) == (2, 1)


@pytest.mark.parametrize(("backoff_limit", "may_fail"), [(0, True), (6, False)])
def test_a_move_that_may_fail_a_job_is_named(backoff_limit, may_fail):
    controller = Controller(losses=LossRules(on_pod_loss=PodLoss.ABORT, tolerated_losses=backoff_limit))
    jobs = replace(SPREAD, running=tuple(replace(pod, controller=controller) for pod in SPREAD.running))
    assert ("for good" in printed(compared(jobs))) == may_fail


def test_a_pod_that_would_not_return_is_named():
    bare = replace(SPREAD, running=tuple(replace(pod, is_bare=True) for pod in SPREAD.running))
    assert "for good" in printed(compared(bare))
    assert "for good" not in printed(compared(SPREAD))


@pytest.mark.parametrize(("scheduler", "is_replayed"), [("default-scheduler", True), ("in-house", False)])
def test_a_pod_with_another_scheduler_name_is_not_replayed(tmp_path, scheduler, is_replayed):
    found = stranded(
        two_used_nodes(tmp_path, pod_manifest("large", 8, schedulerName="default-scheduler"), scheduler=scheduler)
    )
    assert len(found["moves"]) == 1
    assert bool(found["replay"]["setting"]) == is_replayed


def test_running_pods_can_strand_a_rack():
    found = stranded(snapshot([[], [1], [], [1]], gang("train", 2, 8, topology=(TopologyConstraint(("rack",)),))))
    assert (found["gangs_after_moves"], len(found["moves"])) == (["train"], 1)


def test_an_anti_affinity_is_not_called_fragmentation():
    cluster = snapshot([[1]], gang("train", 1, 2))
    shy = InterPodConstraints(anti_affinity=(PodAffinityTerm("rack", ()),))
    text = printed(compared(replace(cluster, running=(replace(cluster.running[0], neighbours=shy),))))
    assert "fragment" not in text
    assert "anti-affinity" in text


def test_later_gangs_do_not_hide_a_stranded_one():
    found = stranded(snapshot([[1]] * 4, gang("train", 2, 8), gang("late", 4, 6)))
    assert (found["gangs"], found["idle"], found["later_gangs"]) == (["train"], 28000, ["late"])


def test_the_moves_serve_the_earlier_gang_first():
    found = stranded(snapshot([[1]] * 3, gang("first", 1, 8), gang("second", 2, 8)))
    assert (found["gangs"], found["gangs_after_moves"], len(found["moves"])) == (["first", "second"], ["first"], 1)


def test_no_setting_is_named_if_the_present_ones_start_the_gang_in_a_replay():
    replay = stranded(SPREAD, "kubernetes:config=+pack")["replay"]
    assert (replay["setting"], replay["started_anyway"]) == (None, ["train"])


def test_no_setting_is_named_if_it_leaves_a_running_pod_out():
    # Packing puts the small pods on the first node, which the last pod is tied to.
    cluster = snapshot([[7, 1], [1], [1]], gang("train", 1, 8))
    large, *small = cluster.running
    tied = replace(large, created=9, constraints=Constraints((("host", "a"),)))
    nodes = (replace(cluster.nodes[0], labels={"host": "a"}), *cluster.nodes[1:])
    found = stranded(replace(cluster, nodes=nodes, running=(tied, *small)))
    assert len(found["moves"]) == 1
    assert "kubernetes:config=+pack" in found["replay"]["tried"]
    assert found["replay"]["setting"] is None


def test_the_priority_of_the_waiting_gang_does_not_put_it_before_the_replayed_pods():
    cluster = snapshot([[1]] * 4, gang("train", 2, 8, priority=100, can_preempt=False))
    assert stranded(cluster)["replay"]["setting"]["started"] == ["train"]


@pytest.mark.parametrize(("system", "is_replayed"), [("kubernetes", True), ("volcano", False)])
def test_only_the_pods_of_this_scheduler_are_replayed(system, is_replayed):
    others = [replace(pod, queue="", application="") for pod in SPREAD.running]
    found = stranded(with_foreign(replace(SPREAD, running=(), system=system), others), system)
    assert len(found["moves"]) == 2
    assert bool(found["replay"]["setting"]) == is_replayed


@pytest.mark.slow
def test_many_nodes_get_the_same_answer():
    found = stranded(snapshot([[1, 2]] * 120, gang("train", 4, 8), gang("tune", 1, 8)))
    assert (found["gangs_after_moves"], len(found["moves"]), found["fewest_moves"]) == (["train", "tune"], 10, 10)
    assert found["replay"]["setting"]["started"] == ["train", "tune"]


def test_a_review_has_the_same_answer(tmp_path):
    cluster = replace(SPREAD, system="kubernetes")
    (file := tmp_path / "cluster.json").write_text(json.dumps(to_native(cluster)))
    result = gp.review_cluster(file, output=tmp_path / "page.html")
    found = stranded(cluster)
    assert gp.to_json(result)["stranded"] == found
    assert printed(compared(cluster)).partition("\n\n")[0] in review_text(result.review)
    assert found["replay"]["setting"]["policy"] == "kubernetes:config=+pack"
    assert "MostAllocated" in (tmp_path / "page.html").read_text()  # a page names the setting, and not our option
