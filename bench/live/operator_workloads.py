"""The workloads of the operators, as users write them."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from random import Random

from bench.live.client import Object, make
from bench.live.kubelet import ROLE, SERVER, SUBMITTER
from bench.live.operators import API_VERSIONS
from bench.live.situation import GPU, Situation, Work

_VOLCANO_QUEUE = "scheduling.volcano.sh/queue-name"
_WEIGHTS = {"PyTorchJob": 3, "MPIJob": 3, "RayJob": 3, "JobSet": 2, "LeaderWorkerSet": 1.5, "RayCluster": 0.5}
_WITH_HEAD = ("MPIJob", "RayJob", "RayCluster")
"""These have one more pod than replicas, which needs no GPU."""


def adopt(rng: Random, situation: Situation, kinds: Sequence[str]) -> None:
    """Give most workloads of a situation one of these kinds."""
    for work in situation.works:
        if not (kinds and work.is_scored and rng.random() < 0.8):
            continue
        (work.kind,) = rng.choices(kinds, [_WEIGHTS[each] for each in kinds])
        work.minimum = work.replicas + (work.kind in _WITH_HEAD)
        work.options |= {
            "cleans_up": rng.random() < 0.85,
            "never_restarts": rng.random() < 0.4,
            "has_gpus_only_in_limits": rng.random() < 0.3,
        }


def manifest(work: Work, scheduler: str, annotations: Object | None = None, labels: Object | None = None) -> Object:
    """Return the workload. `annotations` go on its pods. Under Volcano, the queue is where its operator reads it."""
    is_volcano, labels = scheduler == "volcano", dict(labels or {})

    def template(role: str = "", *, is_head: bool = False) -> Object:
        shape = replace(work, cpu=1, gpu=0) if is_head else work
        pod = shape.template(scheduler, {ROLE: role} if role else {}, dict(annotations or {}))
        if work.options["has_gpus_only_in_limits"]:
            pod["spec"]["containers"][0]["resources"]["requests"].pop(GPU, None)
        return pod

    own = {_VOLCANO_QUEUE: work.queue} if is_volcano and work.kind in ("MPIJob", "LeaderWorkerSet") else {}
    if is_volcano and work.kind.startswith("Ray"):
        labels["volcano.sh/queue-name"] = work.queue
        labels |= {"ray.io/priority-class-name": work.priority} if work.priority else {}
    spec = _SPECS[work.kind](work, template, is_volcano)
    return make(
        API_VERSIONS[work.kind], work.kind, work.name, work.namespace, spec=spec, labels=labels, annotations=own
    )


def _run_policy(work: Work, policy: Object) -> Object:
    return ({"cleanPodPolicy": "Running"} if work.options["cleans_up"] else {}) | (
        {"schedulingPolicy": policy} if policy else {}
    )


def _pytorch_job(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    pod, restart = template(), "Never" if work.options["never_restarts"] else "OnFailure"
    pod["spec"]["containers"][0]["name"] = "pytorch"
    del pod["spec"]["restartPolicy"]
    counts = {"Master": 1, "Worker": work.replicas - 1}
    roles = {role: {"replicas": n, "restartPolicy": restart, "template": pod} for role, n in counts.items() if n}
    policy = {"queue": work.queue} | ({"priorityClass": work.priority} if work.priority else {})
    return {"pytorchReplicaSpecs": roles, "runPolicy": _run_policy(work, policy if is_volcano else {})}


def _mpi_job(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    launcher, worker = template(is_head=True), template(SERVER)
    launcher["spec"]["containers"][0]["command"] = ["mpirun", "-n", str(work.replicas), "train"]
    del launcher["spec"]["restartPolicy"], worker["spec"]["restartPolicy"]
    roles = {
        "Launcher": {"replicas": 1, "template": launcher},
        "Worker": {"replicas": work.replicas, "template": worker},
    }
    return {"mpiReplicaSpecs": roles, "runPolicy": _run_policy(work, {})}


def _ray_cluster(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    sizes = dict.fromkeys(("replicas", "minReplicas", "maxReplicas"), work.replicas)
    return {
        "headGroupSpec": {"rayStartParams": {}, "template": template(SERVER, is_head=True)},
        "workerGroupSpecs": [{"groupName": "gpu", "rayStartParams": {}, "template": template(SERVER), **sizes}],
    }


def _ray_job(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    return {
        "entrypoint": "python train.py",
        "rayClusterSpec": _ray_cluster(work, template, is_volcano),
        "submitterPodTemplate": template(SUBMITTER, is_head=True),
        "shutdownAfterJobFinishes": work.options["cleans_up"] or not is_volcano,  # Kueue requires it
    }


def _leader_worker_set(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    return {"replicas": 1, "leaderWorkerTemplate": {"size": work.replicas, "workerTemplate": template()}}


def _job_set(work: Work, template: Callable[..., Object], is_volcano: bool) -> Object:
    pod, metadata = template(), dict[str, Object]()
    if is_volcano:  # Volcano's own controller makes a PodGroup for the Job
        pod["metadata"]["annotations"][_VOLCANO_QUEUE] = work.queue
        metadata["annotations"] = {"scheduling.volcano.sh/group-min-member": str(work.minimum)}
    job = {"parallelism": work.replicas, "completions": work.replicas, "template": pod}
    job |= {"backoffLimit": 0} if work.options["never_restarts"] else {}
    jobs = [{"name": "workers", "template": {"metadata": metadata, "spec": job}}]
    return {"replicatedJobs": jobs} | ({"failurePolicy": {"maxRestarts": 3}} if work.options["cleans_up"] else {})


_SPECS = {
    "PyTorchJob": _pytorch_job,
    "MPIJob": _mpi_job,
    "RayCluster": _ray_cluster,
    "RayJob": _ray_job,
    "LeaderWorkerSet": _leader_worker_set,
    "JobSet": _job_set,
}
