"""Each operator builds its PodGroup, and reacts to losses and patches, by its own rules."""

import json
from random import Random

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.review.build import review
from gangproof.systems.kubernetes.terminating import replaces_pods_at_once
from reference.cluster import ReasonCode
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    VOLCANO,
    job,
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod_spec,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
)
from tests.helpers.gangproof.public_reports import rolling_update
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

QUEUE, SET = "scheduling.volcano.sh/queue-name", "leaderworkerset.sigs.k8s.io/"
K8S, NOON = "scheduling.k8s.io/v1beta1", "2026-03-02T12:00:00Z"
STOCK = [volcano_queue("default"), volcano_conf("enqueue, allocate", "priority", "gang", "predicates", "proportion")]


def owned_by(owner):
    name = owner["metadata"]["name"]
    return {"ownerReferences": [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": name}]}


def template(**more):
    return {"spec": pod_spec(schedulerName="volcano", **more)}


def training(kind="PyTorchJob", pod=None, replica=None, **members):
    api, key = ("v2beta1", "mpiReplicaSpecs") if kind == "MPIJob" else ("v1", "pytorchReplicaSpecs")
    roles = {"Worker": {"replicas": 2, "template": pod or template(), **(replica or {})}}
    return obj(f"kubeflow.org/{api}", kind, "w", spec={key: roles, **members.pop("spec", {})}, **members)


def bound(name, where, labels, group, owner, **more):
    metadata = {"labels": labels, "annotations": {"scheduling.k8s.io/group-name": group}, **owned_by(owner)}
    spec = pod_spec(schedulerName="volcano", **({"nodeName": where} if where else {}), **more)
    return stored(obj("v1", "Pod", name, metadata=metadata, spec=spec))


def pod_group(name, size, owner, phase="Running", cpu=None):
    spec = {"minMember": size, "queue": "default", "minResources": {"cpu": str(cpu or size)}}
    metadata = {"creationTimestamp": NOON, **owned_by(owner)}
    return stored(obj(VOLCANO, "PodGroup", name, metadata=metadata, spec=spec, status={"phase": phase}))


def leader_worker_set(*groups, replicas=None, revisions="aaa"):
    """Each group lists the nodes of its two pods."""
    shape = {"size": 2, "workerTemplate": template(restartPolicy="Always")}
    spec = {"replicas": replicas or len(groups), "leaderWorkerTemplate": shape}
    found = [owner := stored(obj("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "w", spec=spec))]
    for i, nodes in enumerate(groups):
        labels = {SET + "name": "w", SET + "group-index": str(i), SET + "template-revision-hash": revisions[i]}
        pods = [
            bound(f"w-{i}-{j}", where, labels | {SET + "worker-index": str(j)}, f"w-{i}", owner, restartPolicy="Always")
            for j, where in enumerate(nodes)
        ]
        found += [*pods, pod_group(f"w-{i}", 2, pods[0])]
    return found


def gang(tmp_path, *objects):
    return load(saved(tmp_path, [node(4), *objects])).cluster.applications[0]


def outlooks(path):
    return {each.gang: each.outlook.value for each in gangproof.explain_pending(path).pending}


def answer(tmp_path, objects, patch=None, **arguments):
    if patch:
        (tmp_path / "patch.json").write_text(json.dumps(patch))
        arguments["patches"] = [tmp_path / "patch.json"]
    return gangproof.what_if(saved(tmp_path, objects), **arguments)


@pytest.fixture
def operator_sees_the_loss(monkeypatch):
    """Follow only the outcome of a drain in which the job fails. test_operator_races.py has both."""
    monkeypatch.setattr("gangproof.review.whatif.drains.racing_jobs", lambda model, lost: ())


def outlook(result):
    return "starts" if result.gangs[0].starts else result.gangs[0].diagnosis.outlook.value


@pytest.mark.parametrize(("kind", "queue"), [("PyTorchJob", "root.default"), ("MPIJob", "root.a")])
def test_only_mpi_operator_reads_the_queue_annotation(tmp_path, kind, queue):
    annotated = training(kind, metadata={"annotations": {QUEUE: "a"}})
    assert gang(tmp_path, *STOCK, volcano_queue("a"), annotated).queue == queue


@pytest.mark.parametrize(("on_set", "queue"), [(True, "root.a"), (False, "root.default")])
def test_the_queue_of_a_leader_worker_set_is_not_on_its_pods(tmp_path, on_set, queue):
    owner, metadata = leader_worker_set(replicas=1)[0], {"annotations": {QUEUE: "a"}}
    holder = owner if on_set else owner["spec"]["leaderWorkerTemplate"]["workerTemplate"]
    holder["metadata"] = holder.get("metadata", {}) | metadata
    assert gang(tmp_path, *STOCK, volcano_queue("a"), owner).queue == queue


@pytest.mark.parametrize(("kind", "gpus"), [("PyTorchJob", 0), ("MPIJob", 2000)])
def test_training_operator_ignores_the_limits_beside_requests(tmp_path, kind, gpus):
    pod = template()
    pod["spec"]["containers"][0]["resources"]["limits"] = {"nvidia.com/gpu": "1"}
    assert gang(tmp_path, *STOCK, training(kind, pod)).min_resources.amount("nvidia.com/gpu") == gpus


@pytest.mark.parametrize(("cleanup", "expected"), [("Running", "starts"), ("None", "unknown")])
@pytest.mark.usefixtures("operator_sees_the_loss")
def test_a_failed_training_job_keeps_its_other_pods(tmp_path, cleanup, expected):
    owner = stored(training(replica={"restartPolicy": "Never"}, spec={"runPolicy": {"cleanPodPolicy": cleanup}}))
    labels = {"training.kubeflow.org/job-name": "w", "training.kubeflow.org/replica-type": "worker"}
    pods = [bound(f"w-{i}", where, labels, "w", owner) for i, where in enumerate(["n1", "n2"])]
    objects = [node(1), node(2, "n2"), *STOCK, owner, *pods, pod_group("w", 2, owner), volcano_job("next", 2)]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"])
    assert (outlook(result), result.lost) == (expected, ("default/w",))


def torch_pods(owner, **nodes):
    name = "training.kubeflow.org/"
    labels = {role: {name + "job-name": "w", name + "replica-type": role} for role in nodes}
    pods = [bound(f"w-{role}", where, labels[role], "w", owner) for role, where in nodes.items()]
    return [owner, *pods, pod_group("w", 2, owner)]


def master_and_worker(master, worker, **spec):
    policies = {"Master": master, "Worker": worker}
    roles = {role: {"restartPolicy": each, "template": template()} for role, each in policies.items()}
    return stored(training(spec={"pytorchReplicaSpecs": roles, **spec}))


@pytest.mark.usefixtures("operator_sees_the_loss")
def test_the_pods_of_a_failed_training_job_hold_their_nodes_but_no_quota(tmp_path):
    queue = volcano_queue("default", capability={"cpu": "2"})
    running = torch_pods(master_and_worker("Never", "Never"), master="n1", worker="n2")
    objects = [node(1), node(3, "n2"), queue, *STOCK[1:], *running, volcano_job("next", 2)]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"])
    assert (outlook(result), [pod.node for pod in result.snapshot.foreign]) == ("starts", ["n2"])


@pytest.mark.parametrize(
    ("owner", "drained", "is_lost"),
    [
        (master_and_worker("Never", "OnFailure"), "n1", True),
        (master_and_worker("Never", "OnFailure"), "n2", False),
        (master_and_worker("OnFailure", "OnFailure", runPolicy={"backoffLimit": 0}), "n2", True),
        (master_and_worker("Never", "Never", elasticPolicy={"minReplicas": 1}), "n2", True),
    ],
)
@pytest.mark.usefixtures("operator_sees_the_loss")
def test_the_role_of_a_lost_pod_decides_whether_a_training_job_fails(tmp_path, owner, drained, is_lost):
    objects = [node(2), node(2, "n2"), *STOCK, *torch_pods(owner, master="n1", worker="n2")]
    assert bool(answer(tmp_path, objects, drain=[drained]).lost) is is_lost


@pytest.mark.parametrize(
    ("spec", "failed", "reactions"),
    [
        ({"backoffLimitPerIndex": 2}, 0, "restart_pod restart_pod unknown"),
        ({"backoffLimitPerIndex": 2, "backoffLimit": 2**31 - 1}, 1, "restart_pod unknown unknown"),
        ({"backoffLimitPerIndex": 2, "backoffLimit": 1}, 0, "replace abort abort"),
        ({"backoffLimitPerIndex": 1, "backoffLimit": 9}, 0, "replace unknown unknown"),
    ],
)
def test_an_index_is_sure_to_return_only_while_it_has_a_retry(tmp_path, spec, failed, reactions):
    old = stored(job("old", 2, schedulerName="volcano")) | {"status": {"failed": failed}}
    old["spec"] |= spec
    (found,) = load(saved(tmp_path, [node(4), *STOCK, old])).cluster.gangs().values()
    assert [found.controller.losses.reaction([""], n + 1, n)[0].value for n in range(3)] == reactions.split()


@pytest.mark.parametrize(("pods", "is_lost"), [(6, False), (7, True)])
def test_a_drain_can_use_up_the_retries_of_a_job_set(tmp_path, pods, is_lost):
    jobs = [{"name": "r", "template": {"spec": job("r", pods, schedulerName="volcano")["spec"]}}]
    owner = stored(obj("jobset.x-k8s.io/v1alpha2", "JobSet", "w", spec={"replicatedJobs": jobs}))
    labels = {"jobset.sigs.k8s.io/jobset-name": "w", "jobset.sigs.k8s.io/replicatedjob-name": "r"}
    running = [owner, *(bound(f"w-{i}", "n1", labels, "w", owner) for i in range(pods)), pod_group("w", pods, owner)]
    assert bool(answer(tmp_path, [node(8), node(8, "n2"), *STOCK, *running], drain=["n1"]).lost) is is_lost


def test_a_drain_fails_a_job_that_kueue_would_only_suspend(tmp_path):
    old = stored(kueue_job("old", 2))
    old["spec"] |= {"backoffLimit": 0}
    queues = kueue_queues(preemption={"withinClusterQueue": "LowerPriority"})
    objects = [node(1), node(2, "n2"), *queues, old, *pods_of(old, ["n1", "n2"])]
    assert answer(tmp_path, objects, drain=["n1"]).lost == ("default/old",)


def test_a_restarted_group_loses_its_place(tmp_path):
    objects = [node(1), node(2, "n2"), *STOCK, *leader_worker_set(["n1", "n2"]), volcano_job("next", 2)]
    assert outlook(answer(tmp_path, objects, drain=["n1"], gangs=["next"])) == "starts"


@pytest.mark.parametrize(("revisions", "expected"), [("aa", "never"), ("ab", "unknown")])
def test_a_rollout_may_give_room_back(tmp_path, revisions, expected):
    groups = leader_worker_set(["n1", "n1"], ["n1", "n1"], revisions=revisions)
    assert outlooks(saved(tmp_path, [node(4), *STOCK, *groups, volcano_job("next", 2)])) == {"default/next": expected}


@pytest.mark.parametrize(
    ("change", "expected"),
    [({"replicas": 1}, "starts"), ({"replicas": 2}, "never"), ({"leaderWorkerTemplate": {"size": 3}}, "unknown")],
)
def test_a_patch_of_a_size_takes_effect(tmp_path, change, expected):
    groups = leader_worker_set(["n1", "n1"], ["n1", "n1"])
    patch = obj(groups[0]["apiVersion"], "LeaderWorkerSet", "w", spec=change)
    result = answer(tmp_path, [node(4), *STOCK, *groups, volcano_job("next", 2)], patch, gangs=["next"])
    assert outlook(result) == expected


def test_a_suspended_job_gives_up_its_pods(tmp_path):
    old = stored(job("old", 2))
    objects = [node(2), old, *pods_of(old, ["n1", "n1"]), job("next", 2, schedulerName="default-scheduler")]
    patch = obj("batch/v1", "Job", "old", spec={"suspend": True})
    assert outlook(answer(tmp_path, objects, patch, gangs=["next"])) == "starts"


@pytest.mark.parametrize("has_plain_pod", [False, True])
def test_a_move_that_restarts_a_group_costs_all_its_pods(tmp_path, has_plain_pod):
    plain = stored(job("plain", 1, schedulerName="volcano"))
    others = [node(2, "n3"), plain, *pods_of(plain, ["n3"])] if has_plain_pod else []
    objects = [node(2), node(2, "n2"), *STOCK, *leader_worker_set(["n1", "n2"]), *others, volcano_job("big", 1, cpu=2)]
    plan = answer(tmp_path, objects, gangs=["big"], moves=True).gangs[0].moves
    assert (len(plan.moves), plan.is_proved, plan.restarts) == (
        1,
        has_plain_pod,
        ("default/w-0",) * (not has_plain_pod),
    )


def test_a_victim_that_fails_is_lost(tmp_path):
    old = stored(job("old", 2, schedulerName="default-scheduler"))
    old["spec"]["backoffLimit"] = 0
    urgent = saved(tmp_path, [job("urgent", 1, schedulerName="default-scheduler", priority=9)], "new.json")
    result = answer(tmp_path, [node(2), old, *pods_of(old, ["n1", "n1"])], submit=[urgent], system="kubernetes")
    assert result.gangs[0].evicts
    assert result.lost


FAIL_ON_DISRUPTION = {"rules": [{"action": "FailJob", "onPodConditions": [{"type": "DisruptionTarget"}]}]}


@pytest.mark.parametrize("scheduler", ["yunikorn", "volcano", "default-scheduler"])
@pytest.mark.parametrize(
    ("spec", "status", "is_lost"),
    [
        ({}, {}, False),
        ({"podFailurePolicy": FAIL_ON_DISRUPTION}, {}, True),
        ({"completions": None, "completionMode": None, "parallelism": 3}, {"succeeded": 1}, True),
    ],
)
def test_a_drain_follows_the_job_controller(tmp_path, scheduler, spec, status, is_lost):
    old = stored(job("old", 2, {"labels": {"job-name": "old"}}, schedulerName=scheduler)) | {"status": status}
    old["spec"] |= spec
    result = answer(tmp_path, [node(1), node(2, "n2"), old, *pods_of(old, ["n1", "n2"])], drain=["n1"])
    assert (bool(result.lost), bool(result.requeued)) == (is_lost, not is_lost)


def ray_job(**members):
    workers = {"groupName": "g", "replicas": 1, "template": {"spec": pod_spec(2)}}
    cluster = {"headGroupSpec": {"template": {"spec": pod_spec()}}, "workerGroupSpecs": [workers]}
    metadata = {"labels": {"ray.io/scheduler-name": "volcano"}}
    spec = {"rayClusterSpec": cluster, "shutdownAfterJobFinishes": True}
    return obj("ray.io/v1", "RayJob", "w", metadata=metadata, spec=spec, **members)


@pytest.mark.parametrize(("cpu", "admitted"), [(2, ()), (4, ("default/w",))])
def test_a_submitter_does_not_help_to_reach_the_minimum(tmp_path, cpu, admitted):
    path = saved(tmp_path, [node(cpu), volcano_conf("allocate", "gang", "predicates"), ray_job()])
    assert gangproof.schedule(path).placement.admitted == admitted


def test_the_pod_group_of_a_finished_ray_job_is_enqueued_again_and_keeps_its_quota(tmp_path):
    done, old = (
        stored(ray_job(status={"jobDeploymentStatus": "Complete"})),
        stored(job("old", 4, schedulerName="volcano")),
    )
    left = pod_group("ray-w-pg", 2, done, "Pending")
    path = saved(tmp_path, [node(4), *STOCK, done, left, old, *pods_of(old, ["n1"] * 4), volcano_job("next", 4)])
    assert outlooks(path)["default/next"] == "stuck"
    assert "delete PodGroup default/ray-w-pg" in find_fixes(path).problems[0].fixes[0].changes[0]


@pytest.mark.parametrize(
    ("evicted", "has_time", "waits"), [("11:59:50", True, True), ("07:00:00", True, False), ("07:00:00", False, False)]
)
def test_no_timeout_runs_for_a_workload_that_was_evicted_long_ago(tmp_path, evicted, has_time, waits):
    old = stored(kueue_job("old", 4))
    old["spec"]["suspend"] = True
    conditions = [
        {"type": kind, "status": "True", "reason": kind, "lastTransitionTime": f"2026-03-02T{evicted}Z"}
        for kind in ("QuotaReserved", "Admitted", "Evicted")
    ]
    assigned = {"name": "main", "count": 4, "flavors": {"cpu": "f"}, "resourceUsage": {"cpu": "4"}}
    status = {"conditions": conditions, "admission": {"clusterQueue": "team", "podSetAssignments": [assigned]}}
    spec = {"queueName": "team", "podSets": [{"name": "main", "count": 4, "template": old["spec"]["template"]}]}
    workload = stored(obj(KUEUE, "Workload", "old", metadata=owned_by(old), spec=spec, status=status))
    items = [
        node(4),
        *kueue_queues(),
        kueue_conf(waitForPodsReady={"timeout": "5m"}),
        old,
        workload,
        kueue_job("next", 1),
    ]
    path = tmp_path / "cluster.json"
    metadata = {"gangproof.dev/taken-at": NOON} if has_time else {}
    path.write_text(json.dumps({"kind": "List", "metadata": metadata, "items": items}))
    assert (outlooks(path).get("default/next", "wait") == "wait") is waits


def gang_job(name, pods, **scheduling):
    found = job(name, pods, priority=scheduling.pop("priority", 0))
    found["spec"]["scheduling"] = {"schedulingPolicy": {"gang": {}}, **scheduling}
    return found


@pytest.mark.parametrize(("mode", "verdict"), [({}, "violated"), ({"disruptionMode": {"all": {}}}, "holds")])
def test_a_job_passes_its_disruption_mode_on(tmp_path, mode, verdict):
    path = saved(tmp_path, [node(2), gang_job("low", 2, **mode), gang_job("high", 1, priority=9)])
    checks = {each.result.question.value: each.result.verdict.value for each in review(path).checks}
    assert checks["gangs_keep_minimum"] == verdict


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("priority", "may_be_lost"), [(0, ()), (9, ("default/young",))])
def test_a_gang_may_overtake_another_after_a_change_and_be_evicted_by_it(tmp_path, priority, may_be_lost):
    old = stored(job("old", 2, schedulerName="default-scheduler", priority=9))
    first, young = gang_job("first", 2, priority=priority), gang_job("young", 2)
    young["spec"]["backoffLimit"] = 0
    objects = [node(2), old, *pods_of(old, ["n1"] * 2), first, young]
    result = answer(tmp_path, objects, obj("batch/v1", "Job", "old", spec={"suspend": True}), gangs=["young"])
    assert result.gangs[0].diagnosis.reason.code.value == "unsupported"
    assert (result.lost, result.may_be_lost) == ((), may_be_lost)


def test_a_victim_of_a_drained_pod_is_lost(tmp_path):
    high, low = (
        stored(job(name, 1, schedulerName="default-scheduler", priority=n)) for name, n in (("a", 9), ("b", 0))
    )
    low["spec"]["backoffLimit"] = 0
    objects = [node(1), node(1, "n2"), high, *pods_of(high, ["n1"]), low, *pods_of(low, ["n2"])]
    assert answer(tmp_path, objects, drain=["n1"], system="kubernetes").lost == ("default/b-0",)


@pytest.mark.parametrize("has_gate", [False, True])
def test_a_plain_job_gets_a_basic_group_where_others_have_one(tmp_path, has_gate):
    metadata = owned_by(job("old", 1)) if has_gate else {}
    group = stored(obj(K8S, "PodGroup", "old", metadata=metadata, spec={"schedulingPolicy": {"basic": {}}}))
    found = gang(tmp_path, group, job("new", 2))
    assert (found.is_gang, found.task_groups[0].min_member) == (has_gate, 1 if has_gate else 2)


def test_a_pod_group_takes_no_priority_from_its_template(tmp_path):
    policy = {"schedulingPolicy": {"gang": {"minCount": 1}}}
    workload = obj(K8S, "Workload", "w", spec={"podGroupTemplates": [{"name": "t", "priority": 9, **policy}]})
    group = obj(K8S, "PodGroup", "g", spec={"workloadRef": {"workloadName": "w", "templateName": "t"}, **policy})
    pods = job("j", 1, priority=9, schedulingGroup={"podGroupName": "g"})
    assert (
        load(saved(tmp_path, [node(4), workload, group, pods])).cluster.on_hold()["default/g"].code.value == "rejected"
    )


def first_fix(tmp_path, *objects):
    return find_fixes(saved(tmp_path, list(objects))).problems[0].fixes[0]


def test_a_missing_pod_group_is_created_in_a_served_version_with_the_priority_of_its_pods(tmp_path):
    high = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
    pods = job("j", 2, priorityClassName="high", schedulingGroup={"podGroupName": "g"})
    created = yaml.safe_load(first_fix(tmp_path, node(4), high, pods).steps[0].attachment.content)
    assert (created["apiVersion"], created["spec"]["priorityClassName"]) == (K8S, "high")


def test_a_minimum_is_patched_in_place(tmp_path):
    group = stored(obj(K8S, "PodGroup", "g", spec={"schedulingPolicy": {"gang": {"minCount": 3}}}))
    fix = first_fix(tmp_path, node(4), group, job("j", 2, schedulingGroup={"podGroupName": "g"}))
    assert fix.steps[0].words[:3] == ("kubectl", "patch", "podgroup.scheduling.k8s.io/g")


@settings(max_examples=example_count(12), deadline=None)
@given(st.integers(0, 10**6))
def test_what_if_agrees_with_the_changed_cluster(tmp_path_factory, seed):
    random, folder = Random(seed), tmp_path_factory.mktemp("cluster")
    old = stored(job("old", size := random.randint(1, 3), schedulerName="volcano"))
    objects = [node(4), *STOCK, old, *pods_of(old, ["n1"] * size), volcano_job("next", random.randint(1, 5))]
    new = volcano_job("new", random.randint(1, 5))
    result = answer(folder, objects, submit=[saved(folder, [new], "new.json")])
    assert outlook(result) == outlooks(saved(folder, [*objects, new], "after.json")).get("default/new", "starts")


@settings(max_examples=example_count(8), deadline=None)
@given(st.integers(0, 10**6))
def test_what_if_agrees_with_a_review_of_the_patched_and_grown_cluster(tmp_path_factory, seed):
    random, folder = Random(seed), tmp_path_factory.mktemp("cluster")
    old = stored(job("old", size := random.randint(1, 3), schedulerName="volcano"))
    waiting = [volcano_job(name, random.randint(1, 7)) for name in ("a", "b")]
    objects = [node(4), STOCK[1], old, *pods_of(old, ["n1"] * size), *waiting]
    before, after = (volcano_queue("default", capability={"cpu": str(random.randint(3, 9))}) for _ in range(2))
    grows = random.random() < 0.5
    result = answer(folder, [*objects, before], after, add_nodes={"n1": 1} if grows else None, gangs=["a", "b"])
    changed = saved(folder, [*objects, after, *[node(4, "n2")] * grows], "after.json")
    said = {each.gang: each.diagnosis.outlook.value for each in result.gangs if each.diagnosis}
    assert said == outlooks(changed)
    verdicts = ([each.result.verdict for each in one.checks] for one in (result.comparison.after, review(changed)))
    assert next(verdicts) == next(verdicts)


def ray_cluster(workers=3, has_pods=True, phase="Running", **spec):
    group = {"groupName": "g", "replicas": workers, "template": {"spec": pod_spec()}}
    spec = {"headGroupSpec": {"template": {"spec": pod_spec()}}, "workerGroupSpecs": [group], **spec}
    labels = {"ray.io/scheduler-name": "volcano"}
    owner = stored(obj("ray.io/v1", "RayCluster", "w", metadata={"labels": labels}, spec=spec))
    roles = ({"ray.io/cluster": "w", "ray.io/group": each} for each in ["headgroup", *["g"] * workers] * has_pods)
    pods = [bound(f"w-{i}", "n1", own, "ray-w-pg", owner, restartPolicy="Always") for i, own in enumerate(roles)]
    return [owner, *pods, pod_group("ray-w-pg", workers + 1, owner, phase)]


def running_job(pods):
    old = stored(job("old", pods, schedulerName="volcano"))
    return [old, *pods_of(old, ["n1"] * pods)]


def without_owner(group):
    return group | {"metadata": group["metadata"] | {"ownerReferences": []}}


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("phase", ["Pending", "Running"])
@pytest.mark.parametrize("owner", ["suspended", "not in the input", "none"])
def test_a_pod_group_that_gets_no_pods_is_enqueued_again(tmp_path, owner, phase):
    cluster, group = ray_cluster(has_pods=False, phase=phase, suspend=True)
    left = {"suspended": [cluster, group], "not in the input": [group], "none": [without_owner(group)]}[owner]
    path = saved(tmp_path, [node(4), *STOCK, *left, *running_job(4), volcano_job("next", 4)])
    assert outlooks(path)["default/next"] == "stuck"
    if phase == "Pending":
        assert "delete PodGroup default/ray-w-pg" in find_fixes(path).problems[0].fixes[0].changes[0]


def test_the_pod_group_of_a_cluster_that_a_patch_suspends_takes_its_quota_back(tmp_path):
    objects = [node(8), *STOCK, *ray_cluster(), *running_job(4), volcano_job("next", 8)]
    patch = obj("ray.io/v1", "RayCluster", "w", spec={"suspend": True})
    assert outlook(answer(tmp_path, objects, patch, gangs=["next"])) == "stuck"


def test_a_lone_leader_keeps_its_quota_from_later_jobs(tmp_path):
    owner = leader_worker_set(replicas=1)[0] | {
        "metadata": {"name": "w", "annotations": {SET + "exclusive-topology": "os"}}
    }
    assert outlooks(saved(tmp_path, [node(3), *STOCK, owner, volcano_job("next", 2)]))["default/next"] == "stuck"


def effects(result):
    return {each.name: each.after for each in result.comparison.effects if each.kind == "gang"}


@pytest.mark.parametrize(("autoscales", "expected"), [(False, "starts"), (True, "unknown")])
def test_a_ray_cluster_that_is_scaled_down_runs_on_with_a_smaller_pod_group(tmp_path, autoscales, expected):
    patch = ray_cluster(workers=0 if autoscales else 1)[0]
    objects = [node(4), *STOCK, *ray_cluster(enableInTreeAutoscaling=autoscales), volcano_job("next", 2)]
    result = answer(tmp_path, objects, patch, gangs=["next"])
    assert (outlook(result), "default/w" in effects(result)) == (expected, False)


def test_a_new_job_races_the_pod_group_of_a_cluster_that_is_being_suspended(tmp_path):
    patch, new = obj("ray.io/v1", "RayCluster", "w", spec={"suspend": True}), [volcano_job("new", 4)]
    result = answer(tmp_path, [node(4), *STOCK, *ray_cluster()], patch, submit=[saved(tmp_path, new, "new.json")])
    assert outlook(result) == "unknown"


@pytest.mark.parametrize(
    ("policy", "expected"), [({"minAvailable": 1}, "starts"), ({"priorityClass": "system-node-critical"}, "unknown")]
)
def test_an_operator_updates_the_pod_group_of_a_job_without_pods(tmp_path, policy, expected):
    owner = stored(training())
    patch = obj("kubeflow.org/v1", "PyTorchJob", "w", spec={"runPolicy": {"schedulingPolicy": policy}})
    objects = [*STOCK, owner, pod_group("w", 2, owner, "Pending")]
    one_free_cpu = [node(2), obj("v1", "Pod", "batch", spec=pod_spec(nodeName="n1", restartPolicy="Never"))]
    assert outlook(answer(tmp_path, [*one_free_cpu, *objects], patch, gangs=["w"])) == expected
    # The job is not elastic, so it may be useless if its second pod never fits.
    assert outlook(answer(tmp_path, [node(1), *objects], patch, gangs=["w"])) == "unknown"


def test_volcano_updates_the_pod_group_of_its_job(tmp_path):
    owner = stored(volcano_job("w", 2))
    patch = obj(owner["apiVersion"], "Job", "w", spec={"minAvailable": 1})
    objects = [node(1), *STOCK, owner, pod_group("w", 2, owner, "Pending")]
    assert outlook(answer(tmp_path, objects, patch, gangs=["w"])) == "starts"


@pytest.mark.parametrize(("kind", "expected"), [("Job", "starts"), ("PodGroup", "unknown")])
def test_the_job_controller_keeps_the_minimum_of_its_pod_group(tmp_path, kind, expected):
    owner, policy = stored(gang_job("w", 3)), {"schedulingPolicy": {"gang": {"minCount": 2}}}
    pods = pods_of(owner, [""] * 3)
    for each in pods:
        each["spec"]["schedulingGroup"] = {"podGroupName": "g"}
    spec = {"schedulingPolicy": {"gang": {"minCount": 3}}}
    group = stored(obj(K8S, "PodGroup", "g", metadata=owned_by(owner), spec=spec))
    patch = (
        obj("batch/v1", kind, "w", spec={"scheduling": policy}) if kind == "Job" else obj(K8S, kind, "g", spec=policy)
    )
    assert outlook(answer(tmp_path, [node(2), owner, *pods, group], patch, gangs=["w"])) == expected


def running_ray_job(nodes, **spec):
    """``nodes`` are those of the head and the worker."""
    owner = stored(ray_job(status={"jobDeploymentStatus": "Running", "jobStatus": "RUNNING", "rayClusterName": "w"}))
    owner["spec"] |= {"submissionMode": "SidecarMode", **spec}
    labels = ({"ray.io/cluster": "w", "ray.io/group": each} for each in ("headgroup", "g"))
    pods = [bound(f"w-{i}", nodes[i], own, "ray-w-pg", owner) for i, own in enumerate(labels)]
    return [owner, *pods, pod_group("ray-w-pg", 2, owner)]


def test_a_suspended_ray_job_may_keep_its_quota(tmp_path):
    """KubeRay 1.5 and 1.6 do not touch its PodGroup, and 1.7 empties it."""
    objects = [node(6), *STOCK, *running_ray_job(["n1", "n1"]), *running_job(4), volcano_job("next", 6)]
    patch = obj("ray.io/v1", "RayJob", "w", spec={"suspend": True})
    assert outlook(answer(tmp_path, objects, patch, gangs=["next"])) == "unknown"


def test_a_pod_group_goes_with_the_cluster_of_a_suspended_ray_job(tmp_path):
    """In KubeRay 1.4, the RayCluster owns it."""
    owner, *pods, group = running_ray_job(["n1", "n1"])
    cluster = stored(
        obj("ray.io/v1", "RayCluster", "w", metadata=owned_by(owner), spec=owner["spec"]["rayClusterSpec"])
    )
    group["metadata"] |= owned_by(cluster)
    objects = [node(2), *STOCK, owner, cluster, *pods, group, volcano_job("next", 2)]
    patch = obj("ray.io/v1", "RayJob", "w", spec={"suspend": True})
    assert outlook(answer(tmp_path, objects, patch, gangs=["next"])) == "starts"


NO_SHUTDOWN = {"shutdownAfterJobFinishes": False}
DELETES_CLUSTER = NO_SHUTDOWN | {"deletionPolicy": "DeleteCluster"}


@pytest.mark.parametrize(
    ("spec", "state", "starts"),
    [
        ({}, "Running", True),
        (NO_SHUTDOWN, "Running", False),
        (DELETES_CLUSTER, "Running", False),
        ({"submissionMode": "InteractiveMode"}, "Waiting", False),
        ({"ttlSecondsAfterFinished": 600}, "Complete", False),
    ],
)
def test_kuberay_does_not_act_on_every_suspension(tmp_path, spec, state, starts):
    owner, *pods, _ = running_ray_job(["n1", "n1"], **spec)
    owner["status"]["jobDeploymentStatus"] = state
    patch = obj("ray.io/v1", "RayJob", "w", spec={"suspend": True})
    result = answer(tmp_path, [node(2), *STOCK, owner, *pods, volcano_job("next", 2)], patch, gangs=["next"])
    assert bool(result.gangs[0].starts) == starts
    assert any("KubeRay refuses" in each.text for each in result.caveats) == (NO_SHUTDOWN.items() <= spec.items())


@pytest.mark.parametrize(
    ("spec", "state"), [(DELETES_CLUSTER | {"suspend": True}, "Running"), ({}, "ValidationFailed")]
)
def test_kuberay_leaves_the_cluster_of_an_invalid_job(tmp_path, spec, state):
    owner, *rest = running_ray_job(["n1", "n1"], **spec)
    owner["status"]["jobDeploymentStatus"] = state
    path = saved(tmp_path, [node(2), *STOCK, owner, *rest, volcano_job("next", 2)])
    assert outlooks(path)["default/next"] == "unknown"


@pytest.mark.parametrize("spec", [NO_SHUTDOWN, {"clusterSelector": {"ray.io/cluster": "c"}}])
def test_a_new_ray_job_with_an_invalid_suspension_is_rejected(tmp_path, spec):
    owner = ray_job()
    owner["spec"] |= {"suspend": True, "submissionMode": "K8sJobMode", **spec}
    (status,) = load(saved(tmp_path, [node(4), owner])).cluster.statuses
    assert status.hold.code.value == "rejected"


def stateful_set(updated):
    """Its two pods have one revision."""
    spec = {"replicas": 2, "template": template(restartPolicy="Always"), "updateStrategy": {"type": "OnDelete"}}
    owner = stored(obj("apps/v1", "StatefulSet", "w", spec=spec, status={"replicas": 2, "updatedReplicas": updated}))
    return [owner, *(bound(f"w-{i}", "n1", {}, "w", owner) for i in range(2)), pod_group("w", 2, owner)]


RECREATE = {"type": "Recreate"}


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize(
    ("objects", "spec", "is_doubted"),
    [
        (rolling_update(), {"strategy": {"rollingUpdate": {"maxSurge": "100%"}}}, True),
        (rolling_update(), {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}, True),
        (rolling_update(), {"strategy": RECREATE | {"rollingUpdate": None}}, True),
        (rolling_update(), {"replicas": 0}, False),
        (stateful_set(0), {"updateStrategy": {"type": "RollingUpdate"}}, True),
        (stateful_set(2), {"updateStrategy": {"type": "RollingUpdate"}}, False),
        (leader_worker_set(["n1"] * 2, [""] * 2, revisions="ab"), {"rolloutStrategy": {"type": "RollingUpdate"}}, True),
        (leader_worker_set(["n1"] * 2, [""] * 2), {"rolloutStrategy": {"type": "RollingUpdate"}}, False),
        (ray_cluster(1), {"upgradeStrategy": RECREATE}, True),
        (ray_cluster(1, upgradeStrategy=RECREATE), {"headGroupSpec": {"template": {"spec": {"hostIPC": True}}}}, True),
    ],
)
def test_a_patch_during_a_rollout_is_not_followed(tmp_path, objects, spec, is_doubted):
    owner = objects[0]
    patch = obj(owner["apiVersion"], owner["kind"], owner["metadata"]["name"], spec=spec)
    result = answer(tmp_path, [node(2), *STOCK, *objects, volcano_job("next", 1)], patch, gangs=["next"])
    assert any(each.subject == "patched workload" for each in result.caveats) == is_doubted
    assert (outlook(result) == "unknown") == is_doubted


def test_a_snapshot_without_counts_of_updated_pods_shows_no_rollout(tmp_path):
    objects = stateful_set(2)
    del objects[0]["status"]["updatedReplicas"]
    objects[0]["spec"].pop("updateStrategy", None)
    patch = obj("apps/v1", "StatefulSet", "w", spec={"replicas": 1})
    result = answer(tmp_path, [node(2), *STOCK, *objects, volcano_job("next", 1)], patch, gangs=["next"])
    assert not any("rollout" in each.text for each in result.caveats)


@pytest.mark.parametrize("minimum", [1, 2])
def test_a_gang_that_an_unfollowed_patch_may_start_is_not_said_to_wait(tmp_path, minimum):
    objects = rolling_update()
    next(each for each in objects if each["metadata"]["name"] == "new")["spec"]["minMember"] = minimum
    patch = obj("apps/v1", "Deployment", "web", spec={"strategy": {"rollingUpdate": {"maxSurge": "100%"}}})
    result = answer(tmp_path, [node(2), *STOCK, *objects], patch, gangs=["new"])
    assert result.gangs[0].diagnosis.reason.code is ReasonCode.UNSUPPORTED
    assert (outlook(result), result.is_acceptable()) == ("unknown", None)


@pytest.mark.parametrize(("unavailable", "more"), [(0, ""), (1, ", unless maxUnavailable lets more go")])
def test_a_caveat_names_the_rollout_of_a_waiting_pod(tmp_path, unavailable, more):
    objects = rolling_update()
    objects[0]["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"] = unavailable
    (caveat,) = (
        c for c in load(saved(tmp_path, [node(2), *STOCK, *objects])).cluster.caveats if c.subject == "rollout"
    )
    assert caveat.text == f"Deployment default/web is in a rollout: its old pods stay until a new one is ready{more}"
    assert caveat.gang == "default/new"


def test_no_remedy_lets_a_refused_suspension_take_effect(tmp_path):
    objects = [node(2), *STOCK, *running_ray_job(["n1", "n1"], suspend=True, **NO_SHUTDOWN), volcano_job("next", 2)]
    fixes = [fix for each in find_fixes(saved(tmp_path, objects), gangs=["next"]).problems for fix in each.fixes]
    assert not any("shutdownAfterJobFinishes" in change for fix in fixes for change in fix.changes)


def running_mpi_job(api, **spec):
    roles = {role: {"replicas": 1, "template": template()} for role in ("Launcher", "Worker")}
    owner = stored(obj(f"kubeflow.org/{api}", "MPIJob", "w", spec={"mpiReplicaSpecs": roles, **spec}))
    found = torch_pods(owner, launcher="n1", worker="n2")
    for each in found[1:3]:
        labels = each["metadata"]["labels"]
        labels["training.kubeflow.org/job-role"] = labels["training.kubeflow.org/replica-type"]
    return found


@pytest.mark.parametrize(
    ("running", "expected"),
    [(running_mpi_job("v2beta1", runPolicy={"backoffLimit": 0}), "unknown"), (running_mpi_job("v1"), "starts")],
)
@pytest.mark.usefixtures("operator_sees_the_loss")
def test_only_mpi_operator_keeps_the_workers_of_a_failed_job_in_their_queue(tmp_path, running, expected):
    queue = volcano_queue("default", capability={"cpu": "2"})
    objects = [node(1), node(3, "n2"), queue, *STOCK[1:], *running, volcano_job("next", 2)]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"])
    assert (outlook(result), result.lost) == (expected, ("default/w",))


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        ({"backoffLimit": 0}, "unknown"),  # 1.9.3 deletes them, and 1.9.4 does not (kubeflow/trainer#3420)
        ({"backoffLimit": 0, "cleanPodPolicy": "All"}, "starts"),
        ({"ttlSecondsAfterFinished": 0}, "starts"),
        ({"ttlSecondsAfterFinished": 3600}, "unknown"),
    ],
)
@pytest.mark.usefixtures("operator_sees_the_loss")
def test_when_training_operator_deletes_the_pods_of_a_failed_job(tmp_path, policy, expected):
    running = torch_pods(master_and_worker("Never", "Never", runPolicy=policy), master="n1", worker="n2")
    objects = [node(1), node(2, "n2"), *STOCK, *running, volcano_job("next", 2)]
    assert outlook(answer(tmp_path, objects, drain=["n1"], gangs=["next"])) == expected


@pytest.mark.parametrize(
    ("spec", "is_lost", "frees_room"),
    [
        ({}, True, True),
        ({"ttlSecondsAfterFinished": 3600}, True, False),
        ({"shutdownAfterJobFinishes": False}, True, False),
        ({"submissionMode": "HTTPMode"}, False, False),
    ],
)
def test_a_ray_job_loses_its_head(tmp_path, spec, is_lost, frees_room):
    objects = [node(1), node(2, "n2"), *STOCK, *running_ray_job(["n1", "n2"], **spec), volcano_job("next", 2)]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"])
    assert (bool(result.lost), outlook(result) == "starts") == (is_lost, frees_room)


def test_a_job_that_another_object_controls_gets_no_pod_group(tmp_path):
    child = gang_job("w", 2)
    child["metadata"]["ownerReferences"] = [{"apiVersion": "x.io/v1", "kind": "Flow", "name": "f", "controller": True}]
    assert not gang(tmp_path, child).is_gang
    child["metadata"]["annotations"] = {"scheduling.k8s.io/group-template-name": "t"}
    assert gang(tmp_path, child).is_gang


def test_a_job_can_ask_for_a_basic_group(tmp_path):
    assert gang(tmp_path, gang_job("w", 2, schedulingPolicy={"basic": {}})).is_gang


@pytest.mark.parametrize(("completions", "verdict"), [(4, "holds"), (8, "unknown")])
def test_completions_that_are_a_multiple_of_parallelism_can_leave_pods_behind(tmp_path, completions, verdict):
    owner = gang_job("w", 4)
    owner["spec"]["completions"] = completions
    assert review(saved(tmp_path, [node(4), owner])).checks[3].result.verdict.value == verdict


@pytest.mark.parametrize(
    ("pods", "spec", "grace", "verdict"),
    [
        (2, {}, 30, "violated"),
        (2, {}, 0, "holds"),
        (3, {}, 30, "holds"),
        (3, {}, 60, "violated"),
        (3, {"podReplacementPolicy": "Failed"}, 30, "violated"),
    ],
)
def test_a_job_can_back_off_until_its_evicted_pods_are_gone(tmp_path, pods, spec, grace, verdict):
    low, high = gang_job("low", pods, disruptionMode={"all": {}}), gang_job("high", pods, priority=9)
    low["spec"] |= spec
    low["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = grace
    high["spec"]["template"]["spec"]["nodeSelector"] = {"pool": "a"}
    path = saved(tmp_path, [node(pods, labels={"pool": "a"}), node(1, "n2"), low, high])
    assert review(path).checks[1].result.verdict.value == verdict


@pytest.mark.parametrize(
    ("replicas", "strategy", "overlaps"),
    [(1, "Recreate", False), (2, "Recreate", True), (2, "BlockingRecreate", False)],
)
def test_only_a_job_set_of_several_jobs_can_restart_beside_its_old_pods(tmp_path, replicas, strategy, overlaps):
    spec = job("r", 2)["spec"] | {"backoffLimit": 0}
    jobs = [{"name": "r", "replicas": replicas, "template": {"spec": spec}}]
    policy = {"maxRestarts": 3, "restartStrategy": strategy}
    owner = obj("jobset.x-k8s.io/v1alpha2", "JobSet", "w", spec={"replicatedJobs": jobs, "failurePolicy": policy})
    (found,) = load(saved(tmp_path, [node(4), owner])).cluster.gangs().values()
    assert replaces_pods_at_once(found) is overlaps


def test_a_drained_pod_may_not_return_to_a_gang_with_succeeded_pods(tmp_path):
    owner = stored(gang_job("w", 3)) | {"status": {"succeeded": 1}}
    pods = pods_of(owner, ["n1", "n2"])
    for each in pods:
        each["spec"]["schedulingGroup"] = {"podGroupName": "g"}
    spec = {"schedulingPolicy": {"gang": {"minCount": 3}}}
    group = stored(obj(K8S, "PodGroup", "g", metadata=owned_by(owner), spec=spec))
    result = answer(tmp_path, [node(1), node(3, "n2"), owner, *pods, group], drain=["n1"], gangs=["w"])
    assert (outlook(result), result.may_be_lost) == ("unknown", ("default/g",))


def test_a_job_whose_fate_depends_on_an_exit_code_may_be_lost(tmp_path):
    old = stored(job("old", 2, schedulerName="volcano"))
    rule = {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [137]}}
    old["spec"]["podFailurePolicy"] = {"rules": [rule]}
    result = answer(tmp_path, [node(1), node(3, "n2"), *STOCK, old, *pods_of(old, ["n1", "n2"])], drain=["n1"])
    assert (result.requeued, result.may_be_lost) == ((), ("default/old",))
    assert [each.subject for each in result.caveats] == ["eviction outcome"]


def test_yunikorn_does_not_mark_the_victims_that_its_admission_controller_has_claimed(tmp_path):
    old = stored(job("old", 1, {"labels": {"applicationId": "old", "queue": "root.a"}}))
    old["spec"]["podFailurePolicy"] = FAIL_ON_DISRUPTION
    (pod,) = pods_of(old, ["n1"])
    pod["spec"]["schedulerName"] = "yunikorn"
    controller = load(saved(tmp_path, [node(2), old, pod])).cluster.running[0].controller
    assert [each.reaction([""], 1)[0].value for each in (controller.losses, controller.losses.on_drain)] == [
        "replace",
        "abort",
    ]


def test_a_set_that_is_scaled_to_zero_leaves_no_pod_group(tmp_path):
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "w"}}, "template": template(restartPolicy="Always")}
    owner = stored(obj("apps/v1", "StatefulSet", "w", spec=spec))
    objects = [node(1), *STOCK, owner, bound("w-0", "n1", {"app": "w"}, "g", owner), pod_group("g", 1, owner)]
    assert answer(tmp_path, objects, obj("apps/v1", "StatefulSet", "w", spec={"replicas": 0})).is_acceptable()
