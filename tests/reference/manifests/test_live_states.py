"""Every workload kind under every queue system, as a live cluster shows it: owners, group object and pods."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest

from reference.cluster import GangState
from reference.manifests import LoadResult

Obj = dict[str, Any]
Load = Callable[..., LoadResult]
SPEC = {"containers": [{"name": "node", "resources": {"requests": {"cpu": "1"}}}]}
TEMPLATE = {"template": {"spec": SPEC}}
APP = {"selector": {"matchLabels": {"app": "w"}}, "template": {"metadata": {"labels": {"app": "w"}}, "spec": SPEC}}
RAY = {"headGroupSpec": TEMPLATE, "workerGroupSpecs": [{"groupName": "g", "replicas": 2, **TEMPLATE}]}
JOBS = {"replicatedJobs": [{"name": "node", "template": {"spec": {"parallelism": 3, **TEMPLATE}}}]}
YUNIKORN = "yunikorn.apache.org/"


def stored(version: str, kind: str, name: str, owner: Obj | None = None, **parts: Any) -> Obj:
    metadata = {"name": name, "uid": kind + name, "creationTimestamp": "2026-01-01T00:00:00Z"}
    owners = [{"kind": owner["kind"], "name": owner["metadata"]["name"], "controller": True}] if owner else []
    metadata |= {"labels": parts.pop("labels", {}), "annotations": {}, "ownerReferences": owners}
    return json.loads(json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, **parts}))


def pods(owner: Obj, *labels: dict[str, str]) -> list[Obj]:
    name = owner["metadata"]["name"]
    return [stored("v1", "Pod", f"{name}-{i}", owner, labels=each, spec=SPEC) for i, each in enumerate(labels)]


def condition(kind: str) -> Obj:
    return {"conditions": [{"type": kind, "status": "True"}]}


@dataclass
class Live:
    """A workload of three pods. ``ended`` is its status when it has finished."""

    top: Obj
    pods: list[Obj]
    ended: Obj | None = None
    between: list[Obj] = field(default_factory=list)
    others: list[Obj] = field(default_factory=list)


def job(owner: Obj | None = None, name: str = "w", **labels: str) -> Live:
    top = stored("batch/v1", "Job", name, owner, spec={"parallelism": 3, "completions": 3, **TEMPLATE})
    return Live(top, pods(top, *[{"batch.kubernetes.io/job-name": name, **labels}] * 3), condition("Complete"))


def cron_job() -> Live:
    cron = stored("batch/v1", "CronJob", "cron", spec={"jobTemplate": {"spec": job().top["spec"]}})
    run = job(cron)
    return Live(run.top, run.pods, run.ended, others=[cron])


def deployment() -> Live:
    top = stored("apps/v1", "Deployment", "w", spec={"replicas": 3, **APP})
    old, new = (stored("apps/v1", "ReplicaSet", f"w-{n}", top, spec={"replicas": n, **APP}) for n in (0, 3))
    return Live(top, pods(new, *[{"app": "w"}] * 3), None, [old, new])


def stateful_set() -> Live:
    top = stored("apps/v1", "StatefulSet", "w", spec={"replicas": 3, **APP})
    return Live(top, pods(top, *[{"app": "w"}] * 3))


def volcano_job() -> Live:
    tasks = [{"name": name, "replicas": n, "minAvailable": n, **TEMPLATE} for name, n in (("a", 1), ("b", 2))]
    tasks[1]["partitionPolicy"] = {"totalPartitions": 2, "partitionSize": 1, "minPartitions": 0}
    top = stored("batch.volcano.sh/v1alpha1", "Job", "w", spec={"minAvailable": 3, "tasks": tasks})
    labels = ({"volcano.sh/job-name": "w", "volcano.sh/task-spec": task} for task in "abb")
    return Live(top, pods(top, *labels), {"state": {"phase": "Completed"}})


def job_set(owner: Obj | None = None) -> Live:
    top = stored("jobset.x-k8s.io/v1alpha2", "JobSet", "w", owner, spec=JOBS)
    labels = {"jobset.sigs.k8s.io/jobset-name": "w", "jobset.sigs.k8s.io/replicatedjob-name": "node"}
    child = job(top, "w-node-0", **labels)
    return Live(top, child.pods, {"terminalState": "Completed"}, [child.top])


def train_job() -> Live:
    version = "trainer.kubeflow.org/v1alpha1"
    top = stored(version, "TrainJob", "w", spec={"runtimeRef": {"name": "r"}})
    inner, runtime = job_set(top), stored(version, "ClusterTrainingRuntime", "r", spec={"template": {"spec": JOBS}})
    return Live(top, inner.pods, condition("Complete"), [inner.top, *inner.between], [runtime])


def train_job_without_runtime() -> Live:
    live = train_job()
    live.others.clear()
    return live


def leader_worker_set() -> Live:
    spec = {"leaderWorkerTemplate": {"size": 3, "workerTemplate": TEMPLATE["template"]}}
    top, prefix = (
        stored("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "w", spec=spec),
        "leaderworkerset.sigs.k8s.io/",
    )
    labels = [{prefix + "name": "w", prefix + "group-index": "0", prefix + "worker-index": i} for i in "012"]
    leaders = stored("apps/v1", "StatefulSet", "w", top, spec={"replicas": 1, **TEMPLATE})
    [leader] = pods(leaders, labels[0])
    workers = stored("apps/v1", "StatefulSet", "w-0", leader, spec={"replicas": 2, **TEMPLATE})
    return Live(top, [leader, *pods(workers, *labels[1:])], None, [leaders, workers])


def ray_cluster(owner: Obj | None = None, spec: Obj = RAY) -> Live:
    top = stored("ray.io/v1", "RayCluster", "w-abc", owner, spec=spec)
    return Live(top, pods(top, *({"ray.io/cluster": "w-abc", "ray.io/group": g} for g in ("headgroup", "g", "g"))))


def ray_job() -> Live:
    spec = {"rayClusterSpec": RAY, "submissionMode": "HTTPMode"}  # it has no submitter
    top = stored("ray.io/v1", "RayJob", "w", spec=spec, status={"rayClusterName": "w-abc"})
    inner = ray_cluster(top)
    return Live(top, inner.pods, {"jobDeploymentStatus": "Complete"}, [inner.top])


def ray_service_scaled_down() -> Live:
    def spec(replicas: int) -> Obj:
        groups = [*RAY["workerGroupSpecs"], {"groupName": "idle", "replicas": replicas, **TEMPLATE}]
        return {**RAY, "enableInTreeAutoscaling": True, "workerGroupSpecs": groups}

    status = {"activeServiceStatus": {"rayClusterName": "w-abc"}}
    top = stored("ray.io/v1", "RayService", "w", spec={"rayClusterConfig": spec(4)}, status=status)
    inner = ray_cluster(top, spec(0))
    return Live(top, inner.pods, None, [inner.top])


def spark() -> Live:
    top = stored("sparkoperator.k8s.io/v1beta2", "SparkApplication", "w", spec={"executor": {"instances": 2}})
    labels = [{"sparkoperator.k8s.io/app-name": "w", "spark-role": role} for role in ("driver", "executor", "executor")]
    [driver] = pods(top, labels[0])
    return Live(top, [driver, *pods(driver, *labels[1:])], {"applicationState": {"state": "COMPLETED"}})


def pytorch_job() -> Live:
    spec = {"pytorchReplicaSpecs": {"Master": TEMPLATE, "Worker": {"replicas": 2, **TEMPLATE}}}
    top, prefix = stored("kubeflow.org/v1", "PyTorchJob", "w", spec=spec), "training.kubeflow.org/"
    labels = ({prefix + "job-name": "w", prefix + "replica-type": each} for each in ("master", "worker", "worker"))
    return Live(top, pods(top, *labels), condition("Succeeded"))


def mpi_job() -> Live:
    spec = {"mpiReplicaSpecs": {"Launcher": TEMPLATE, "Worker": {"replicas": 2, **TEMPLATE}}}
    top, prefix = stored("kubeflow.org/v2beta1", "MPIJob", "w", spec=spec), "training.kubeflow.org/"
    labels = [{prefix + "job-name": "w", prefix + "job-role": each} for each in ("launcher", "worker", "worker")]
    launcher = stored("batch/v1", "Job", "w-launcher", top, spec=TEMPLATE)
    return Live(top, pods(launcher, labels[0]) + pods(top, *labels[1:]), condition("Succeeded"), [launcher])


def app_wrapper() -> Live:
    wrapped = ({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"w-{i}"}, "spec": SPEC} for i in range(3))
    spec = {"components": [{"template": each} for each in wrapped]}
    top = stored("workload.codeflare.dev/v1beta2", "AppWrapper", "w", spec=spec)
    return Live(top, pods(top, *[{"workload.codeflare.dev/appwrapper": "w"}] * 3), {"phase": "Succeeded"})


KINDS = (
    job, cron_job, deployment, stateful_set, volcano_job, job_set, train_job, train_job_without_runtime,
    leader_worker_set, ray_cluster, ray_job, ray_service_scaled_down, spark, pytorch_job, mpi_job, app_wrapper,
)  # fmt: skip


def mark(live: Live, part: str, values: Obj) -> None:
    for pod in live.pods:
        (pod if part == "spec" else pod["metadata"])[part] |= values


def volcano(live: Live, state: str) -> list[Obj]:
    mark(live, "spec", {"schedulerName": "volcano"})
    mark(live, "annotations", {"scheduling.k8s.io/group-name": "pg"})
    status = {"phase": {"waiting": "Inqueue", "half": "Inqueue"}.get(state, "Running")}
    return [stored("scheduling.volcano.sh/v1beta1", "PodGroup", "pg", live.top, spec={"minMember": 3}, status=status)]


def yunikorn(live: Live, state: str) -> list[Obj]:
    groups = json.dumps([{"name": "all", "minMember": 3, "minResource": {"cpu": "1"}}])
    mark(live, "spec", {"schedulerName": "yunikorn"})
    mark(live, "labels", {"applicationId": "app"})
    mark(live, "annotations", {YUNIKORN + "task-groups": groups, YUNIKORN + "task-group-name": "all"})
    return []


def kueue(live: Live, state: str) -> list[Obj]:
    version = "kueue.x-k8s.io/v1beta2"
    live.top["metadata"]["labels"]["kueue.x-k8s.io/queue-name"] = "lq"
    mark(live, "annotations", {"kueue.x-k8s.io/workload": "pg"})
    flavors = [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": "9"}]}]
    quota = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}]}
    assigned = [{"name": "main", "count": 3, "flavors": {"cpu": "f"}, "resourceUsage": {"cpu": "3"}}]
    status = {"admission": {"clusterQueue": "cq", "podSetAssignments": assigned}}
    status |= condition("Finished" if state in ("succeeded", "cleaned") else "Admitted")
    spec = {"queueName": "lq", "podSets": [{"name": "main", "count": 3, **TEMPLATE}]}
    return [
        stored(version, "ResourceFlavor", "f"),
        stored(version, "ClusterQueue", "cq", spec=quota),
        stored(version, "LocalQueue", "lq", spec={"clusterQueue": "cq"}),
        stored(version, "Workload", "pg", live.top, spec=spec, status=status),
    ]


def kai(live: Live, state: str) -> list[Obj]:
    mark(live, "spec", {"schedulerName": "kai-scheduler"})
    mark(live, "annotations", {"pod-group-name": "pg"})
    return [stored("scheduling.run.ai/v2alpha2", "PodGroup", "pg", live.top, spec={"minMember": 3, "queue": "q"})]


def kubernetes(live: Live, state: str) -> list[Obj]:
    mark(live, "spec", {"schedulingGroup": {"podGroupName": "pg"}})
    spec = {"schedulingPolicy": {"gang": {"minCount": 3}}}
    return [stored("scheduling.k8s.io/v1alpha2", "PodGroup", "pg", live.top, spec=spec)]


def coscheduling(live: Live, state: str) -> list[Obj]:
    mark(live, "labels", {"scheduling.x-k8s.io/pod-group": "pg"})
    return [stored("scheduling.x-k8s.io/v1alpha1", "PodGroup", "pg", live.top, spec={"minMember": 3})]


SYSTEMS = (volcano, yunikorn, kueue, kai, kubernetes, coscheduling)
STATES = {
    # the phase of each pod, then the pods that are bound and those that are left to place
    "waiting": ("PPP", 0, 3),
    "half": ("RPP", 1, 2),
    "running": ("RRR", 3, 0),
    "retry": ("RRPF", 2, 1),
    "succeeded": ("SSS", 0, 0),
    "cleaned": ("", 0, 0),
}
PHASES = {"P": "Pending", "R": "Running", "S": "Succeeded", "F": "Failed"}


def in_state(live: Live, state: str) -> list[Obj]:
    failed = json.loads(json.dumps(live.pods[-1]))
    failed["metadata"] |= {"name": "failed", "uid": "failed"}
    found = []
    for pod, phase in zip([*live.pods, failed], STATES[state][0], strict=False):
        pod["spec"]["nodeName"] = None if phase == "P" else "n"
        found.append(pod | {"status": {"phase": PHASES[phase]}})
    if state in ("succeeded", "cleaned"):
        live.top["status"] = {**live.top.get("status", {}), **(live.ended or {})}
    return found


@pytest.mark.extended(cases=24)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("kind", KINDS)
def test_owner_group_and_pods_are_one_gang(load_objects: Load, kind: Callable[[], Live], system: Any) -> None:
    node = stored("v1", "Node", "n", status={"allocatable": {"cpu": "9", "memory": "9Gi", "pods": "9"}})
    got, expected = {}, {}
    for state, (_, bound, left) in STATES.items():
        for dumped in ("all", "top", "pods") if state in ("half", "cleaned") else ("all",):
            live = kind()
            is_over = state in ("succeeded", "cleaned")
            if (is_over and live.ended is None) or (state, dumped) == ("cleaned", "pods"):
                continue
            owners = {"all": [live.top, *live.between, *live.others], "top": [live.top, *live.others], "pods": []}
            objects = [*system(live, state), *in_state(live, state), *owners[dumped]]
            result = load_objects(node, *objects)
            cluster = result.cluster
            gangs = [each for each in cluster.statuses if each.state is not GangState.FINISHED]
            to_place = sum(group.max_pods for app in cluster.applications for group in app.task_groups)
            got[state, dumped] = len(gangs), len(cluster.running), to_place, len(result.findings)
            expected[state, dumped] = int(not is_over), bound, left, 0
    assert got == expected
