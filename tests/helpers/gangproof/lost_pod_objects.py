"""A running workload of three pods with one CPU each, of every kind and under every scheduler."""

import json

from tests.helpers.gangproof.review_objects import VOLCANO, node, obj, queue, spec, volcano_conf, yunikorn_conf

STORED = {"creationTimestamp": "2026-01-31T12:00:00Z", "resourceVersion": "1", "uid": "u"}
SETUPS = ("kubernetes", "kubernetes gang", "volcano", "yunikorn", "yunikorn gang", "kueue")
_KUEUE = "kueue.x-k8s.io/"


def _template(container="c", **more):
    return {"spec": {"containers": [{**spec()["containers"][0], "name": container}], **more}}


def _job(**more):
    return {"parallelism": 3, "completions": 3, "template": _template(restartPolicy="Never"), **more}


def _roles(common, key, first, others):
    return [{**common, key: role} for role in (first, others, others)]


def _kinds():
    """Return the API version, kind, spec and status of each owner, and the labels of its pods."""
    jobs = [{"job-name": "w", "batch.kubernetes.io/job-name": "w"}] * 3
    replicas = {"replicas": 3, "selector": {"matchLabels": {"app": "w"}}, "template": _template()}
    replicas["podManagementPolicy"] = "Parallel"
    training = "training.kubeflow.org/"
    torch = {role: {"replicas": n, "template": _template("pytorch")} for role, n in (("Master", 1), ("Worker", 2))}
    ray = {
        "headGroupSpec": {"template": _template()},
        "workerGroupSpecs": [{"groupName": "g", "replicas": 2, "minReplicas": 2, "template": _template()}],
    }
    rays = [
        {"ray.io/cluster": "w", "ray.io/group": group, "ray.io/node-type": role}
        for group, role in (("headgroup", "head"), ("g", "worker"), ("g", "worker"))
    ]
    job_set = {"jobset.sigs.k8s.io/jobset-name": "w", "jobset.sigs.k8s.io/replicatedjob-name": "r"}
    spark = {"sparkoperator.k8s.io/app-name": "w", "spark-app-selector": "s"}
    return {
        "bare": ("", "", {}, {}, [{}] * 3),
        "bare Spark": ("", "", {}, {}, _roles({"spark-app-selector": "s"}, "spark-role", "driver", "executor")),
        "Job": ("batch/v1", "Job", _job(), {}, jobs),
        "Job without retries": ("batch/v1", "Job", _job(backoffLimit=0), {}, jobs),
        "StatefulSet": (
            "apps/v1",
            "StatefulSet",
            replicas,
            {},
            [{"app": "w"}] * 3,
        ),
        "JobSet": (
            "jobset.x-k8s.io/v1alpha2",
            "JobSet",
            {"replicatedJobs": [{"name": "r", "template": {"spec": _job()}}]},
            {},
            [job_set] * 3,
        ),
        "JobSet without retries": (
            "jobset.x-k8s.io/v1alpha2",
            "JobSet",
            {"replicatedJobs": [{"name": "r", "template": {"spec": _job(backoffLimit=0)}}]},
            {},
            [job_set] * 3,
        ),
        "PyTorchJob": (
            "kubeflow.org/v1",
            "PyTorchJob",
            {"pytorchReplicaSpecs": torch},
            {},
            _roles({training + "job-name": "w"}, training + "replica-type", "master", "worker"),
        ),
        "SparkApplication": (
            "sparkoperator.k8s.io/v1beta2",
            "SparkApplication",
            {"executor": {"instances": 2}},
            {"applicationState": {"state": "RUNNING"}},
            _roles(spark, "spark-role", "driver", "executor"),
        ),
        "RayJob": (
            "ray.io/v1",
            "RayJob",
            {"rayClusterSpec": ray, "submissionMode": "HTTPMode", "shutdownAfterJobFinishes": True},
            {"jobDeploymentStatus": "Running", "jobStatus": "RUNNING", "rayClusterName": "w"},
            rays,
        ),
        "Volcano Job": (
            "batch.volcano.sh/v1alpha1",
            "Job",
            {"queue": "a", "tasks": [{"name": "t", "replicas": 3, "template": _template(restartPolicy="Never")}]},
            {},
            [{"volcano.sh/job-name": "w", "volcano.sh/task-spec": "t"}] * 3,
        ),
    }


KINDS = _kinds()


def kueue_queues(resource="cpu"):
    api, quota = _KUEUE + "v1beta2", {"name": "f", "resources": [{"name": resource, "nominalQuota": "99"}]}
    groups = [{"coveredResources": [resource], "flavors": [quota]}]
    return [
        obj(api, "ResourceFlavor", "f"),
        obj(api, "ClusterQueue", "a", spec={"namespaceSelector": {}, "resourceGroups": groups}),
        obj(api, "LocalQueue", "a", spec={"clusterQueue": "a"}),
    ]


def _marks(setup, name, size):
    """Return the labels, annotations and spec with which a pod of the workload ``name`` asks for its scheduler."""
    if setup == "volcano":
        notes = {"scheduling.k8s.io/group-name": name} if size > 1 else {"scheduling.volcano.sh/queue-name": "a"}
        return {}, notes, {"schedulerName": "volcano"}
    if setup.startswith("yunikorn"):
        groups = json.dumps([{"name": "g", "minMember": size, "minResource": {"cpu": "1"}}])
        notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "g"}
        labels = {"applicationId": name, "queue": "root.a"}
        return labels, notes if size > 1 and "gang" in setup else {}, {"schedulerName": "yunikorn"}
    group = {"schedulingGroup": {"podGroupName": name}} if size > 1 and "gang" in setup else {}
    return {}, {}, {"schedulerName": "default-scheduler", **group}


def running_workload(kind, setup, **changes):
    """Return the objects of a cluster with four CPUs, and apart from them the pods ``w-0`` to ``w-2``."""
    api, owner_kind, own, status, labels = KINDS[kind]
    marks, notes, fields = _marks(setup, "w", 3)
    queued = {"labels": {_KUEUE + "queue-name": "a"}} if setup == "kueue" else {}
    owners = [{"apiVersion": api, "kind": owner_kind, "name": "w", "controller": True}] if api else []
    objects = [node(4)]
    if api:
        own = {**own, **changes, **({"schedulerName": fields["schedulerName"]} if "tasks" in own else {})}
        objects.append(obj(api, owner_kind, "w", STORED | queued, spec=own, status=status))
    if setup == "kueue" and api in ("", "apps/v1"):
        marks = {_KUEUE + "queue-name": "a", _KUEUE + "pod-group-name": "w"}
        notes = {_KUEUE + "pod-group-total-count": "3"}
    if setup == "volcano":
        stated = {"spec": {"queue": "a", "minMember": 3}, "status": {"phase": "Running"}}
        objects.append(obj(VOLCANO, "PodGroup", "w", STORED | {"ownerReferences": owners}, **stated))
        objects += [volcano_conf("enqueue, allocate"), queue("a")]
    elif setup == "kubernetes gang":
        policy = {"schedulingPolicy": {"gang": {"minCount": 3}}}
        objects.append(obj("scheduling.k8s.io/v1beta1", "PodGroup", "w", STORED, spec=policy))
    elif setup != "kubernetes":
        objects += kueue_queues() if setup == "kueue" else [yunikorn_conf(a=99)]
    restarts = "Always" if api == "apps/v1" else "Never"
    pods = [
        obj(
            "v1",
            "Pod",
            f"w-{i}",
            STORED | {"labels": each | marks, "annotations": notes, "ownerReferences": owners},
            spec=spec(nodeName="n1", restartPolicy=restarts, **fields),
            status={"phase": "Running"},
        )
        for i, each in enumerate(labels)
    ]
    return objects, pods


def waiting_job(setup, cpu):
    """Return the Job ``next``, of one pod."""
    labels, notes, fields = _marks(setup, "next", 1)
    containers = [{"name": "c", "resources": {"requests": {"cpu": str(cpu)}}}]
    template = {
        "metadata": {"labels": labels, "annotations": notes},
        "spec": {"containers": containers, "restartPolicy": "Never", **fields},
    }
    queued = {"labels": {_KUEUE + "queue-name": "a"}} if setup == "kueue" else {}
    return obj("batch/v1", "Job", "next", queued, spec={"template": template})


def service_pod(cpu):
    containers = [{"name": "c", "resources": {"requests": {"cpu": str(cpu)}}}]
    return obj("v1", "Pod", "web", spec={"containers": containers, "nodeName": "n1", "restartPolicy": "Always"})
