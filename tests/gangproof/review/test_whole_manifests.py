"""Answers that follow from the manifests by reasoning, where a simpler model would be confidently wrong."""

import json
import re
from collections import Counter
from pathlib import Path

import pytest

from gangproof import explain_pending
from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.review.build import review, with_fixes
from gangproof.review.difference import changes
from reference.manifests import load
from tests.helpers.gangproof.review_objects import (
    node,
    obj,
    pod,
    pod_group,
    queue,
    resource_quota,
    spec,
    volcano_conf,
    volcano_group,
    volcano_job,
    written,
    yunikorn_conf,
    yunikorn_pod,
)
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.paths import ROOT

VOLCANO, YUNIKORN = [node(4), queue("a")], [node(4), yunikorn_conf(a=9, b=9)]
AGENT = yunikorn_pod("agent", "b", owner="DaemonSet", nodeName="n1")
LATE = {"name": "late", "replicas": 1, "template": {"spec": spec()}, "dependsOn": {"name": ["w"]}}
WORKERS = {"pytorchReplicaSpecs": {"Worker": {"replicas": 3, "template": {"spec": spec()}}}}
HOG = volcano_group("hog", 1, 4, "b", nodeName="n1")
PRESSURE = {"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"}
LOST = {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}
GATE = {"schedulingGates": [{"name": "example.com/wait"}]}
CLAIM = {
    "schedulingGroup": {"podGroupName": "g"},
    "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}],
}
REFUSED = {"conditions": [{"type": "PodScheduled", "status": "False", "message": "claim not found"}]}
RAY = {"headGroupSpec": {"template": {"spec": spec()}}}


def spark(name: str) -> list[dict]:
    def one(role: str, **more: str) -> dict:
        labels = {"spark-app-selector": name, "spark-role": role, "queue": "root.a"}
        return pod(f"{name}-{role}", "", {"labels": labels}, schedulerName="yunikorn", **more)

    return [one("driver", nodeName="n1"), one("executor")]


def spark_group(name: str, *roles: str, **driver: str) -> list[dict]:
    """A Volcano PodGroup as Spark creates it. The driver alone is the minimum."""
    group, *pods = volcano_group(name, 1, len(roles))
    for each, role in zip(pods, roles, strict=True):
        each["metadata"]["labels"] = {"spark-app-selector": name, "spark-role": role}
    pods[0]["spec"] |= driver
    return [group, *pods]


def spark_application(name: str, driver_cores: int = 1, **more: str) -> dict:
    own = {"driver": {"cores": driver_cores}, "executor": {"cores": 1, "instances": 2}}
    return obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", name, spec=own | more)


def ray_job(name: str) -> dict:
    template = {"spec": spec(schedulerName="volcano")}
    submitter = {"spec": spec(schedulerName="volcano", restartPolicy="Never")}
    own = {"rayClusterSpec": {"headGroupSpec": {"template": template}}, "submitterPodTemplate": submitter}
    labels = {"ray.io/scheduler-name": "volcano"}
    return obj("ray.io/v1", "RayJob", name, {"labels": labels}, spec=own | {"shutdownAfterJobFinishes": True})


def spark_node(cpu: int) -> dict:
    return obj("v1", "Node", "n1", status={"allocatable": {"cpu": str(cpu), "memory": "64Gi", "pods": "99"}})


def training(name: str, bound: int, waiting: int, *, is_defined: bool = False, **more: str) -> list[dict]:
    labels = {"training.kubeflow.org/job-name": name, "training.kubeflow.org/replica-type": "worker"}
    labels |= {"queue": "root.a"} if more else {}
    owner = {"apiVersion": "kubeflow.org/v1", "kind": "PyTorchJob", "name": name, "controller": True}
    metadata = {"labels": labels, "ownerReferences": [owner]}
    pods = [pod(f"{name}-{i}", "", metadata, nodeName="n1" * (i < bound), **more) for i in range(bound + waiting)]
    return pods + [obj("kubeflow.org/v1", "PyTorchJob", name, spec=WORKERS)] * is_defined


def operated(kind: str, name: str, bound: dict[str, int], waiting: dict[str, int], **more: object) -> list[dict]:
    """A Kubeflow job with so many bound and waiting pods of each role."""
    sizes, pods = Counter(bound) + Counter(waiting), []
    owner = {"apiVersion": "kubeflow.org/v1", "kind": kind, "name": name, "controller": True}
    for role, size in sizes.items():
        labels = {"training.kubeflow.org/job-name": name, "training.kubeflow.org/replica-type": role}
        metadata = {"labels": labels, "ownerReferences": [owner]}
        pods += [pod(f"{name}-{role}-{i}", "", metadata, nodeName="n1" * (i < bound.get(role, 0))) for i in range(size)]
    replicas = {role: {"replicas": size, "template": {"spec": spec()}} for role, size in sizes.items()}
    own = {f"{kind.removesuffix('Job').lower()}ReplicaSpecs": replicas, "runPolicy": {"cleanPodPolicy": "All"}}
    return [*pods, obj("kubeflow.org/v1", kind, name, spec=own | more)]


def plain_job(name: str, bound: int, waiting: int, **labels: str) -> list[dict]:
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "controller": True}
    metadata = {"labels": {"job-name": name, **labels}, "ownerReferences": [owner]}
    pods = [pod(f"{name}-{i}", "", metadata, nodeName="n1" * (i < bound)) for i in range(bound + waiting)]
    template = {"spec": spec(restartPolicy="Never")}
    own = {"parallelism": bound + waiting, "completions": bound + waiting, "template": template}
    return [*pods, obj("batch/v1", "Job", name, spec=own)]


def client_mode(name: str) -> list[dict]:
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "controller": True}
    metadata = {"labels": {"spark-app-selector": name, "spark-role": "executor"}, "ownerReferences": [owner]}
    return [pod(name, nodeName="n1", restartPolicy="Never"), pod(f"{name}-executor", "", metadata)]


def with_plugin(name: str) -> dict:
    conf = volcano_conf("enqueue, allocate")
    conf["data"]["volcano-scheduler.conf"] += f"- plugins: [{{name: {name}}}]\n"
    return conf


def changed(group: list[dict], *specs: dict) -> list[dict]:
    return [group[0], *({**each, "spec": each["spec"] | more} for each, more in zip(group[1:], specs, strict=True))]


def late_job(name: str) -> dict:
    job = volcano_job(name, 2, LATE)
    return {**job, "spec": {**job["spec"], "minAvailable": 2}}


def mpi_job(*command: str, is_running: bool = True) -> list[dict]:
    """Four workers and a launcher, of which two workers wait."""
    *pods, job = operated("MPIJob", "g", {"launcher": 1, "worker": 2}, {"worker": 2})
    job["spec"]["mpiReplicaSpecs"]["launcher"]["template"]["spec"]["containers"][0]["command"] = command
    return [*pods, job] if is_running else [job]


def live_volcano_job(minimum: int, *tasks: tuple[int, int]) -> list[dict]:
    """A Volcano Job with so many bound and waiting pods in each task."""
    roles = [{"name": f"t{i}", "replicas": sum(n), "template": {"spec": spec()}} for i, n in enumerate(tasks)]
    job = obj("batch.volcano.sh/v1alpha1", "Job", "j", spec={"queue": "a", "minAvailable": minimum, "tasks": roles})
    pods = [
        pod(
            f"j-t{i}-{k}",
            "",
            {"labels": {"volcano.sh/job-name": "j", "volcano.sh/task-spec": f"t{i}"}},
            schedulerName="volcano",
            nodeName="n1" * (k < bound),
        )
        for i, (bound, waiting) in enumerate(tasks)
        for k in range(bound + waiting)
    ]
    return [job, *pods]


def left_over(phase: str, cpu: int = 4) -> list[dict]:
    """A failed Job and the PodGroup that Volcano has made for it."""
    failed = {"conditions": [{"type": "Failed", "status": "True"}]}
    job = obj("batch/v1", "Job", "done", spec={"template": {"spec": spec(schedulerName="volcano")}}, status=failed)
    (group,) = volcano_group("done-group", 1, 0)
    group["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "name": "done"}]
    return [job, {**group, "spec": group["spec"] | {"minResources": {"cpu": str(cpu)}}, "status": {"phase": phase}}]


def empty_group(cpu: int) -> dict:
    (group,) = volcano_group("empty", 1, 0)
    return {**group, "spec": group["spec"] | {"minResources": {"cpu": str(cpu)}}, "status": {"phase": "Pending"}}


# The initials of the verdicts on deadlock, minimum, quota and start, and the outlook of each pending gang.
CASES = {
    "a gated gang holds a part": (
        [node(4), changed(pod_group("g", 2, 2), {"nodeName": "n1"}, GATE)],
        "HVHU",
        ["external"],
    ),
    "the cluster refuses a claim": (
        [node(4), pod_group("g", 1, 0), {**pod("p", **CLAIM), "status": REFUSED}],
        "HHHU",
        ["unknown"],
    ),
    "a gang runs on a lost node": (
        [{**node(4), "spec": {"taints": [LOST]}}, queue("a"), volcano_group("g", 2, 2, nodeName="n1")],
        "HUHH",
        [],
    ),
    "Spark drivers fill the queue": ([node(9), yunikorn_conf(a=2), spark("x"), spark("y")], "VHHV", ["stuck"] * 2),
    "one executor fits": ([node(9), yunikorn_conf(a=3), spark("x"), spark("y")], "HHHH", ["wait"]),
    "Spark drivers fill the node under Volcano": (
        [node(2), queue("a"), *(spark_group(n, "driver", "executor", nodeName="n1") for n in "xy")],
        "VHHV",
        ["stuck"] * 2,
    ),
    "one executor fits under Volcano": (
        [node(3), queue("a"), *(spark_group(n, "driver", "executor", nodeName="n1") for n in "xy")],
        "HHHH",
        ["wait"],
    ),
    "waiting drivers may fill the node": ([node(2), queue("a"), *(spark_group(n, "driver") for n in "xy")], "UHHU", []),
    "SparkApplications without gangs": ([spark_node(3), *map(spark_application, "xyz")], "VHHV", ["unknown"] * 3),
    "their drivers leave room": ([spark_node(4), *map(spark_application, "xyz")], "HHHH", ["wait"] * 2),
    "only the two large drivers deadlock": (
        [spark_node(6), spark_application("x", 3), spark_application("y"), spark_application("z", 3)],
        "VHHV",
        ["unknown"] * 3,
    ),
    "Volcano admits drivers without enqueue": (
        [spark_node(3), volcano_conf("allocate"), *(spark_application(n, batchScheduler="volcano") for n in "xyz")],
        "VHHV",
        ["stuck"] * 3,
    ),
    "enqueue reserves room for executors": (
        [spark_node(3), *(spark_application(n, batchScheduler="volcano") for n in "xyz")],
        "HHHH",
        ["wait"] * 2,
    ),
    "RayClusters leave no room for submitters": (
        [spark_node(2), volcano_conf("allocate"), *map(ray_job, "xy")],
        "VHHV",
        ["stuck"] * 2,
    ),
    "one submitter fits": ([spark_node(3), volcano_conf("allocate"), *map(ray_job, "xy")], "HHHH", ["wait"]),
    "a Job's pods make room for each other": ([node(4), plain_job("g", 4, 2)], "HHHH", ["wait"]),
    "a JobSet's pods may not": (
        [node(4), plain_job("g", 4, 2, **{"jobset.sigs.k8s.io/jobset-name": "s"})],
        "HHHU",
        ["unknown"],
    ),
    "drivers in client mode": ([node(2), *map(client_mode, "xy")], "VHHV", ["stuck"] * 2),
    "minAvailable is below the world size": (
        [
            node(2),
            operated(
                "PyTorchJob", "g", {"worker": 2}, {"worker": 2}, runPolicy={"schedulingPolicy": {"minAvailable": 2}}
            ),
        ],
        "HHHU",
        ["unknown"],
    ),
    "only the evaluator waits": ([node(1), operated("TFJob", "g", {"chief": 1}, {"evaluator": 1})], "HHHH", ["never"]),
    "dynamic workers": (
        [node(2), operated("TFJob", "g", {"worker": 2}, {"worker": 2}, enableDynamicWorker=True)],
        "HHHU",
        ["unknown"],
    ),
    "mpirun needs all workers": ([node(3), mpi_job("mpirun", "-np", "4")], "HHHV", ["never"]),
    "a launch script may be elastic": ([node(3), mpi_job("/train.sh")], "HHHU", ["unknown"]),
    "elastic Horovod may start with some workers": (
        [node(3), mpi_job("horovodrun", "--min-np", "2", is_running=False)],
        "HHHU",
        ["unknown"],
    ),
    "a Volcano Job's pods make room for each other": ([*VOLCANO, live_volcano_job(1, (4, 2))], "HHHH", ["wait"]),
    "those of several tasks may": ([*VOLCANO, live_volcano_job(1, (1, 0), (3, 2))], "HHHH", ["unknown"]),
    "a gang that has lost a pod may end": (
        [*VOLCANO, volcano_group("r", 4, 3, owner="Job", nodeName="n1"), volcano_job("g", 2)],
        "HVHU",
        ["external", "unknown"],
    ),
    "a failed Job leaves an enqueued PodGroup": (
        [*VOLCANO, left_over("Inqueue"), volcano_job("g", 2)],
        "HHHV",
        ["external", "stuck"],
    ),
    "a PodGroup may never get its pods": (
        [*VOLCANO, empty_group(4), volcano_job("g", 2)],
        "HHHU",
        ["external", "unknown"],
    ),
    "a small one leaves enough": ([*VOLCANO, empty_group(2), volcano_job("g", 2)], "HHHH", ["external"]),
    "one above the limit is never enqueued": ([*VOLCANO, empty_group(99), volcano_job("g", 2)], "HHHV", ["never"]),
    "a finished Job's PodGroup need not start": ([*VOLCANO, left_over("Pending", 99)], "HHHH", []),
    "a completed PodGroup reserves nothing": ([*VOLCANO, left_over("Completed"), volcano_job("g", 2)], "HHHH", []),
    "a framework plugin counts all replicas": (
        [
            *VOLCANO,
            {**(job := volcano_job("g", 6)), "spec": job["spec"] | {"minAvailable": 1, "plugins": {"pytorch": []}}},
        ],
        "HHHU",
        ["unknown"],
    ),
    "an unmodelled plugin may refuse": ([*VOLCANO, with_plugin("nodegroup"), volcano_job("g", 2)], "HHHU", ["unknown"]),
    "an unmodelled plugin only scores": ([*VOLCANO, with_plugin("task-topology"), volcano_job("g", 2)], "HHHH", []),
    "no pod shares a device": ([*VOLCANO, with_plugin("deviceshare"), volcano_job("g", 2)], "HHHH", []),
    "late tasks find no room": ([*VOLCANO, late_job("g"), late_job("h")], "UHHU", ["unknown"] * 2),
    "two gangs have some pods": ([node(9), pod_group("g", 3, 2), pod_group("h", 3, 2)], "UHHU", ["external"] * 2),
    "a node may recover": ([{**node(4), "spec": {"taints": [PRESSURE]}}, pod_group("g", 2, 2)], "HHHV", ["external"]),
    "a RayCluster beside nodes": ([node(1), obj("ray.io/v1", "RayCluster", "r", spec=RAY)], "HHHH", []),
    "a DaemonSet in a queue stays": ([*YUNIKORN, AGENT, yunikorn_pod("g", members=4)], "HVHV", ["never"]),
    "gangs deadlock beside it": (
        [node(5), *YUNIKORN[1:], AGENT, *(yunikorn_pod(n, members=3) for n in "gh")],
        "VVHV",
        ["wait"],
    ),
    "a Deployment in a queue stays": (
        [*VOLCANO, volcano_group("web", 1, 1, owner="ReplicaSet", nodeName="n1"), volcano_job("g", 4)],
        "HHHV",
        ["never"],
    ),
    "a waiting service starts and stays": (
        [node(4), pod("web", "ReplicaSet"), pod_group("g", 4, 4)],
        "HHHV",
        ["stuck"],
    ),
    "a service blocks it, not a gated gang": (
        [node(4), pod("web", "ReplicaSet"), pod_group("g", 4, 4), changed(pod_group("h", 1, 1), GATE)],
        "HHHV",
        ["stuck", "external"],
    ),
    "another scheduler's Job ends": ([*VOLCANO, pod("j", "Job", nodeName="n1"), volcano_job("g", 4)], "HHHH", ["wait"]),
    "a gang above its ResourceQuota": ([*VOLCANO, resource_quota(3), volcano_job("g", 4)], "HHHV", ["external"]),
    "gangs share a ResourceQuota": (
        [node(8), queue("a"), resource_quota(4), volcano_job("g", 3), volcano_job("h", 3)],
        "VHHV",
        ["unknown"] * 2,
    ),
    "a task waits for its own gang": ([*VOLCANO, volcano_job("g", 1, LATE)], "HHHV", ["external"]),
    "too few pods exist": ([node(4), pod_group("g", 3, 2)], "HHHU", ["external"]),
    "an unmodelled action evicts": (
        [*VOLCANO, volcano_conf("allocate, shuffle"), volcano_job("g", 2)],
        "HUHU",
        ["unknown"],
    ),
    "devices are claimed": ([*VOLCANO, volcano_job("g", 2, resourceClaims=[{"name": "gpu"}])], "HHHU", ["unknown"]),
    "a task group lacks the selector": (
        [*YUNIKORN, yunikorn_pod("g", members=2, nodeSelector={"a": "b"})],
        "UUHV",
        ["never"],
    ),
    "training without gangs": (
        [node(4), *(obj("kubeflow.org/v1", "PyTorchJob", name, spec=WORKERS) for name in "gh")],
        "VHHV",
        ["unknown"] * 2,
    ),
    "such jobs are deadlocked": (
        [node(4), *(training(name, 2, 1, is_defined=True) for name in "gh")],
        "VHHV",
        ["stuck"] * 2,
    ),
    "one such job is too large": (
        [node(2), obj("kubeflow.org/v1", "PyTorchJob", "g", spec=WORKERS)],
        "HHHV",
        ["never"],
    ),
    "an elastic job may do with less": (
        [node(2), obj("kubeflow.org/v1", "PyTorchJob", "g", spec=WORKERS | {"elasticPolicy": {"minReplicas": 2}})],
        "HHHH",
        [],
    ),
    "only labels show the jobs": ([node(4), *(training(name, 2, 1) for name in "gh")], "UHHU", ["unknown"] * 2),
    "the labelled jobs fit": ([node(5), *(training(name, 2, 1) for name in "gh")], "HHHH", ["wait"]),
    "labelled jobs under YuniKorn": (
        [*YUNIKORN, *(training(name, 2, 1, schedulerName="yunikorn") for name in "gh")],
        "UHHU",
        ["unknown"] * 2,
    ),
    "reclaim pipelines a job forever": (
        [
            *VOLCANO,
            queue("b"),
            volcano_conf("enqueue, reclaim, allocate"),
            volcano_group("g", 2, 2),
            volcano_group("web", 1, 2, "b", owner="ReplicaSet", nodeName="n1"),
        ],
        "HHHV",
        ["never"],
    ),
}


@pytest.mark.extended(cases=7)
@pytest.mark.parametrize(("objects", "verdicts", "outlooks"), CASES.values(), ids=CASES)
def test_verdicts_and_outlooks(tmp_path: Path, objects: list, verdicts: str, outlooks: list[str]) -> None:
    found = review(written(tmp_path / "cluster.json", objects))
    assert "".join(check.outcome.name[0] for check in found.checks) == verdicts
    assert [each.diagnosis.outlook.value for each in found.waiting if each.diagnosis] == outlooks


@pytest.mark.parametrize(
    "queues", [[queue("a", "Closed")], [queue("a"), queue("b", guarantee={"resource": {"cpu": 3}})]]
)
def test_the_optimum_obeys_closed_queues_and_guarantees(tmp_path: Path, queues: list) -> None:
    placed = review(written(tmp_path / "cluster.json", [node(4), queues, volcano_job("g", 2)])).placed
    assert (placed.gap, placed.refusals, list(placed.solution.placement.pending)) == (0, (), ["default/g"])


def two_queues(a: int, b: int) -> list:
    return [node(32), yunikorn_conf(a=a, b=b), *(yunikorn_pod(q + n, q, 3) for q in "ab" for n in "12")]


def guarantee(cpu: int) -> list:
    work = [volcano_group("r", 4, 4, nodeName="n1"), volcano_job("huge", 9), volcano_job("g", 3)]
    return [*VOLCANO, queue("b", guarantee={"resource": {"cpu": cpu}}), *work]


def actions(names: str) -> list:
    return [*VOLCANO, queue("b"), volcano_conf(names), HOG, volcano_group("g", 2, 2)]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("before", "after", "regressions"),
    [
        (two_queues(4, 5), two_queues(4, 4), ["no_deadlock", "gangs_keep_minimum"]),
        (two_queues(3, 4), two_queues(4, 4), []),
        (two_queues(2, 5), two_queues(3, 5), []),  # the gangs can deadlock only because they are no longer rejected
        (guarantee(1), guarantee(2), ["default/g"]),
        (actions("allocate"), actions("allocate, reclaim"), ["default/hog", "gangs_keep_minimum"]),  # for later gangs
    ],
)
def test_regressions(tmp_path: Path, before: list, after: list, regressions: list[str]) -> None:
    reviews = (review(written(tmp_path / f"{i}.json", each)) for i, each in enumerate((before, after)))
    assert [each.name for each in changes(*reviews).regressions] == regressions


@pytest.mark.extended
def test_reclaim_on_a_full_cluster_needs_enqueue_removed(tmp_path: Path) -> None:
    path = written(tmp_path / "cluster.json", [*VOLCANO, queue("b"), HOG, volcano_job("g", 2)])
    (problem,) = find_fixes(path, gangs=["g"]).problems
    assert [fix.loses for fix in problem.fixes if "reclaim" in fix.changes[0]] == [("default/hog",)]


def test_a_closed_queue_is_opened_by_a_command(tmp_path: Path) -> None:
    objects = [node(4), queue("a", "Closed"), volcano_group("g", 2, 2)]
    (problem,) = find_fixes(written(tmp_path / "cluster.json", objects), quick=True).problems
    assert (problem.fixes[0].gains, problem.fixes[0].patches) == (("default/g",), ())
    assert "action: OpenQueue" in problem.fixes[0].steps[0].attachment.content


def test_pods_without_requests_get_the_backfill_action(tmp_path: Path) -> None:
    objects = [*VOLCANO, volcano_conf("enqueue, allocate"), volcano_job("g", 2, containers=[{"name": "c"}])]
    (problem,) = find_fixes(written(tmp_path / "cluster.json", objects), quick=True).problems
    assert 'actions: \\"enqueue, allocate, backfill' in problem.fixes[0].diff


def test_elastic_jobs_below_their_placeholder_minimum_are_not_called_deadlocked(tmp_path: Path) -> None:
    groups = json.dumps([{"name": "worker", "minMember": 3, "minResource": {"cpu": "1"}}])
    notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "worker"}
    objects = list(YUNIKORN)
    for name in "gh":
        *pods, job = training(name, 2, 1, is_defined=True, schedulerName="yunikorn")
        for each in pods:
            each["metadata"] |= {"annotations": notes, "labels": each["metadata"]["labels"] | {"applicationId": name}}
        objects += [*pods, {**job, "spec": WORKERS | {"elasticPolicy": {"minReplicas": 1}}}]
    found = review(written(tmp_path / "cluster.json", objects))
    assert "".join(check.outcome.name[0] for check in found.checks) == "UVHU"


def test_a_failed_automatic_search_for_fixes_keeps_the_review(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = review(written(tmp_path / "cluster.json", [node(1), pod_group("g", 2, 2)]))
    monkeypatch.setattr("gangproof.systems.remedies.base.Remedies.all", lambda self: {}["missing"])
    with pytest.raises(KeyError):
        with_fixes(found, quick=True)
    monkeypatch.delenv("GANGPROOF_DEBUG")
    kept = with_fixes(found, quick=True)
    assert (kept.checks, kept.fixes, len(kept.cautions)) == (found.checks, None, len(found.cautions) + 1)


def test_both_sides_of_a_deadlock_are_stuck_although_one_starts_after_the_timeout() -> None:
    example = ROOT / "examples" / "stuck-gangs"
    report = explain_pending(example)
    assert ([each.outlook.value for each in report.pending], report.starting) == (["stuck", "stuck"], ())
    steps = [step for each in explain_pending(example, gang="speech").explanation.corrections for step in each.steps]
    assert any(step.startswith("delete gang vision") for step in steps)


@pytest.mark.extended
def test_a_namespace_quota_annotation_is_raised(tmp_path: Path) -> None:
    text = "partitions: [{name: default, placementrules: [{name: tag, value: namespace, create: true}], queues: [%s]}]"
    conf = obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text % "{name: root, submitacl: '*'}"})
    space = obj("v1", "Namespace", "default", {"annotations": {"yunikorn.apache.org/namespace.quota": '{"cpu": "2"}'}})
    found = find_fixes(
        written(tmp_path / "cluster.json", [node(4), conf, space, yunikorn_pod("g", members=3)]), quick=True
    )
    (patch,) = [each for each in found.problems[0].fixes[0].patches if each.target[0].lower().startswith("namespace")]
    assert [each["value"] for each in patch.operations] == ['{"cpu": "3"}']


def test_a_new_node_runs_the_daemons_too(tmp_path: Path) -> None:
    objects = [node(3), pod("agent", "DaemonSet", nodeName="n1"), pod_group("g", 5, 5)]
    (problem,) = find_fixes(written(tmp_path / "cluster.json", objects), quick=True).problems
    assert problem.fixes[0].manual == ("add 2 nodes like n1 (cpu 3)",)


def kueue(kind: str, name: str, spec: dict, **more: dict) -> dict:
    return obj("kueue.x-k8s.io/v1beta2", kind, name, spec=spec, **more)


def kueue_queue(name: str, cpu: int) -> list[dict]:
    flavors = [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": cpu}]}]
    groups = [{"coveredResources": ["cpu"], "flavors": flavors}]
    return [
        kueue("ClusterQueue", name, {"namespaceSelector": {}, "resourceGroups": groups}),
        kueue("LocalQueue", name, {"clusterQueue": name}),
    ]


def workload(name: str, pods: int, in_queue: str = "q", *, checked: bool = False) -> dict:
    own = {"queueName": in_queue, "podSets": [{"name": "main", "count": pods, "template": {"spec": spec()}}]}
    reserved = {
        "admission": {"clusterQueue": in_queue, "podSetAssignments": [{"name": "main", "flavors": {"cpu": "f"}}]},
        "admissionChecks": [{"name": "provision", "state": "Pending"}],
    }
    return kueue("Workload", name, own, status=reserved if checked else {})


@pytest.mark.parametrize(
    ("holding", "waiting", "named", "is_example"),
    [
        ({"one": 4}, [2], ["one"], False),
        ({"one": 2, "two": 2}, [4], ["one", "two"], False),
        ({"one": 1, "two": 3}, [2], ["two"], False),
        ({"one": 2, "two": 2}, [2], ["one"], True),
        ({"one": 4}, [3, 3], ["one"], False),  # the second starts a round later
    ],
)
def test_advice_names_only_the_gated_workloads_that_hold_the_quota(
    tmp_path: Path, holding: dict, waiting: list, named: list, is_example: bool
) -> None:
    objects = [node(9), kueue("ResourceFlavor", "f", {}), kueue_queue("q", 4), kueue_queue("other", 2)]
    objects += [workload(name, pods, checked=True) for name, pods in holding.items()]
    objects += [workload("unrelated", 2, "other", checked=True)]
    objects += [workload(f"behind-{i}", pods) for i, pods in enumerate(waiting)]
    report = explain_pending(written(tmp_path / "cluster.json", objects))
    assert {each.outlook.value for each in report.pending} == {"external"}
    advice = [each.advice for each in report.pending if "behind" in each.gang]
    found = [(re.findall(r"default/(\w+)", each), "for example" in each) for each in advice]
    assert found == [(named, is_example)] * len(waiting)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("cpu", "exposed"), [("1", []), ("2", [("default/g",)])])
def test_only_unequal_pods_of_one_role_expose_the_predicate_cache(cpu: str, exposed: list, tmp_path: Path) -> None:
    group = volcano_group("g", 2, 2)
    for each in group[1:]:
        each["metadata"]["annotations"]["volcano.sh/task-spec"] = "w"
    group[2]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = cpu
    job = volcano_job("partitioned", 4)
    job["spec"]["tasks"][0]["partitionPolicy"] = {"totalPartitions": 2, "partitionSize": 2}
    found = review(written(tmp_path / "cluster.json", [*VOLCANO, group, job]))
    assert [each.exposed for each in found.advisories if each.name == "volcano-predicate-cache"] == exposed


def test_a_workload_that_is_being_evicted_is_not_said_never_to_start(tmp_path: Path) -> None:
    evicted = workload("w", 2, checked=True)
    evicted["status"]["conditions"] = [{"type": each, "status": "True"} for each in ("Admitted", "Evicted")]
    objects = [node(9), kueue("ResourceFlavor", "f", {}), kueue_queue("q", 4), evicted]
    assert [each.outlook for each in explain_pending(written(tmp_path / "c.json", objects)).pending] == [Outlook.WAIT]


def test_counting_clears_ray_jobs_that_only_wait_to_be_enqueued(tmp_path):
    """The heads may keep the Job out, whose quota keeps RayJobs out. But a head that runs gets its submitter."""
    jobs = [volcano_job("big", 4), ray_job("r"), ray_job("s")]
    jobs[0]["spec"]["queue"] = "default"
    objects = [node(20), queue("default", capability={"cpu": "4"}), *jobs]
    analysis = Analysis(load(written(tmp_path / "cluster.json", objects)).cluster, "volcano")
    assert not analysis.proofs.may_wait(Budget(30, 1000))
    assert analysis.model.workloads["default/r"].late
