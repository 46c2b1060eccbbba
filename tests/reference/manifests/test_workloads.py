"""Workload adapters: what each controller creates, under every queue system."""

import pytest

from reference.cluster import GangState, ReasonCode, total
from reference.manifests.schemas.table import table, versions_of
from reference.manifests.workloads import ADAPTERS, PodSet, Workload
from reference.manifests.workloads.kubeflow import REPLICA_SPECS
from reference.schedulers.ray.cluster_files import read_files
from tests.helpers.reference.objects import node
from tests.reference.manifests.test_snapshot_states import obj, pod, pod_spec, queues

MIB = 2**20


def specs(scheduler=""):
    """A spec of every kind for three pods of one CPU, and the runtime of the TrainJob."""
    template = {"spec": pod_spec(schedulerName=scheduler)}
    job, three = {"parallelism": 3, "template": template}, {"replicas": 3, "template": template}
    ray = {"headGroupSpec": {"template": template}, "workerGroupSpecs": [{**three, "groupName": "w", "maxReplicas": 2}]}
    step = {"metadata": {"labels": {"trainer.kubeflow.org/trainjob-ancestor-step": "trainer"}}}
    jobs = [{"name": "node", "template": {**step, "spec": {"template": template}}}]
    runtime = obj(
        "trainer.kubeflow.org/v1alpha1", "ClusterTrainingRuntime", "r", {"template": {"spec": {"replicatedJobs": jobs}}}
    )
    spark = {"driver": {"schedulerName": scheduler}, "executor": {"schedulerName": scheduler, "instances": 2}}
    return runtime, {
        ("batch", "Job"): job,
        ("batch", "CronJob"): {"jobTemplate": {"spec": job}},
        **{("apps", kind): three for kind in ("Deployment", "ReplicaSet", "StatefulSet")},
        ("batch.volcano.sh", "Job"): {"tasks": [three]},
        ("batch.volcano.sh", "CronJob"): {"jobTemplate": {"spec": {"tasks": [three]}}},
        ("jobset.x-k8s.io", "JobSet"): {"replicatedJobs": [{**jobs[0], "replicas": 3}]},
        ("leaderworkerset.x-k8s.io", "LeaderWorkerSet"): {
            "leaderWorkerTemplate": {"size": 3, "workerTemplate": template}
        },
        ("ray.io", "RayCluster"): ray,
        ("ray.io", "RayJob"): {"rayClusterSpec": ray, "submissionMode": "HTTPMode"},
        ("ray.io", "RayService"): {"rayClusterConfig": ray},
        ("ray.io", "RayCronJob"): {"jobTemplate": {"rayClusterSpec": ray, "submissionMode": "HTTPMode"}},
        ("sparkoperator.k8s.io", "SparkApplication"): spark,
        ("sparkoperator.k8s.io", "ScheduledSparkApplication"): {"template": spark},
        **{("kubeflow.org", kind): {key: {"Worker": three}} for kind, key in REPLICA_SPECS.items()},
        ("trainer.kubeflow.org", "TrainJob"): {"runtimeRef": {"name": "r"}, "trainer": {"numNodes": 3}},
        ("workload.codeflare.dev", "AppWrapper"): {"components": [{"template": obj("batch/v1", "Job", "inner", job)}]},
    }


def workload(group, kind, **more):
    return obj(f"{group}/{next(iter(versions_of(group, kind)))}", kind, "w", {**specs()[1][group, kind], **more})


def requested(cluster):
    return total(g.pod_resource * g.max_pods for each in cluster.gangs().values() for g in each.definition.task_groups)


def test_kuberay_sets_the_scheduler_name_of_a_cluster_in_a_kai_queue(load_objects):
    spec = specs("")[1]["ray.io", "RayCluster"]
    ray = obj("ray.io/v1", "RayCluster", "ray", spec, labels={"kai.scheduler/queue": "q"})
    cluster = load_objects(node(), *queues("kai"), ray).cluster
    assert cluster.system == "kai"
    assert "spec.schedulerName" not in {each.subject for each in cluster.caveats}


SYSTEMS = {
    "kubernetes": ("", {}),
    "yunikorn": ("yunikorn", {}),
    "volcano": ("volcano", {"volcano.sh/queue-name": "q"}),
    "kai": ("kai-scheduler", {"kai.scheduler/queue": "q"}),
    "kueue": ("", {"kueue.x-k8s.io/queue-name": "q"}),
}


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_kind_is_read_under_every_queue_system(system, load_objects):
    scheduler, labels = SYSTEMS[system]
    runtime, kinds = specs(scheduler)
    assert kinds.keys() == ADAPTERS.keys()
    for (group, kind), spec in kinds.items():
        own = {**spec, "queue": "q"} if (group, kind) == ("batch.volcano.sh", "Job") else spec
        if kind == "CronJob":
            own = {"jobTemplate": {**spec["jobTemplate"], "metadata": {"labels": labels}}}
        cluster = load_objects(
            node(), *queues(system), runtime, obj(f"{group}/v1", kind, "w", own, labels=labels)
        ).cluster
        assert (requested(cluster)["pods"], requested(cluster)["vcore"]) == (3, 3000), kind
        is_ignored = system == "volcano" and group != "ray.io"  # only KubeRay reads this label
        if kind == "RayCronJob":  # its runs get no labels
            assert "root.q" not in {each.definition.queue for each in cluster.gangs().values()}
        elif group != "batch.volcano.sh":
            expected = "root.q" if labels and not is_ignored else "root.default"
            assert {each.definition.queue for each in cluster.gangs().values()} == {expected}, kind


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_new_kind_needs_one_adapter_and_one_registration(system, load_objects, monkeypatch):
    def sweep_job(source, index):
        trials = source.spec.need("trials", "a number").integer(1, 9)
        yield Workload(source, source.name, (PodSet("trial", trials, source.spec.need("pod", "a template")),))

    monkeypatch.setitem(ADAPTERS, ("example.com", "SweepJob"), sweep_job)
    scheduler, labels = SYSTEMS[system]
    spec = {"trials": 4, "pod": {"spec": pod_spec(schedulerName=scheduler)}}
    cluster = load_objects(node(), *queues(system), obj("example.com/v1", "SweepJob", "s", spec, labels=labels)).cluster
    assert (cluster.system, requested(cluster)["pods"]) == (system, 4)


@pytest.mark.parametrize(
    ("group", "kind", "status"),
    [
        ("batch", "Job", {"conditions": [{"type": "Complete", "status": "True"}]}),
        ("batch.volcano.sh", "Job", {"state": {"phase": "Aborted"}}),
        ("jobset.x-k8s.io", "JobSet", {"terminalState": "Failed"}),
        ("ray.io", "RayJob", {"jobDeploymentStatus": "Complete"}),
        ("sparkoperator.k8s.io", "SparkApplication", {"applicationState": {"state": "COMPLETED"}}),
        ("kubeflow.org", "TFJob", {"conditions": [{"type": "Succeeded", "status": "True"}]}),
        ("workload.codeflare.dev", "AppWrapper", {"phase": "Succeeded"}),
    ],
)
def test_a_finished_workload_asks_for_nothing(group, kind, status, load_objects):
    cluster = load_objects(node(), workload(group, kind) | {"status": status}).cluster
    assert all(each.state is GangState.FINISHED for each in cluster.gangs().values())
    assert not cluster.applications


def test_suspended_jobs_and_missing_runtimes_are_on_hold(load_objects):
    objects = [workload("batch", "Job", suspend=True), workload("trainer.kubeflow.org", "TrainJob")]
    holds = load_objects(node(), *objects).cluster.on_hold()
    assert [each.code for each in holds.values()] == [ReasonCode.SUSPENDED, ReasonCode.MISSING_OBJECT]


@pytest.mark.parametrize(
    ("more", "driver", "executor"),
    [
        ({}, 1408, 1408),
        ({"type": "Python", "sparkConf": {"spark.executor.pyspark.memory": "100"}}, 1433, 1533),
        ({"executor": {"memory": "8g"}, "driver": {"memoryOverhead": "1g"}}, 2048, 9011),
    ],
)
def test_spark_adds_memory_overhead(more, driver, executor, load_objects):
    (app,) = load_objects(node(), workload("sparkoperator.k8s.io", "SparkApplication", **more)).cluster.applications
    assert [each.min_resource["memory"] for each in app.task_groups] == [driver * MIB, executor * MIB]


@pytest.mark.parametrize(
    ("kind", "more", "pods"),
    [
        ("RayCluster", {"enableInTreeAutoscaling": True}, 3),
        ("RayJob", {"submissionMode": "SidecarMode"}, 3),
        ("RayJob", {"submissionMode": None}, 4),
    ],
)
def test_kuberay_adds_containers(kind, more, pods, load_objects):
    asked = requested(load_objects(node(), workload("ray.io", kind, **more)).cluster)
    assert (asked["pods"], asked["vcore"]) == (pods, 3500)


def test_ray_derives_the_tpu_head_resource(write):
    selector = {"cloud.google.com/gke-tpu-accelerator": "tpu-v4-podslice", "cloud.google.com/gke-tpu-topology": "2x2x4"}
    spec = {"containers": [{"resources": {"limits": {"cpu": 1, "google.com/tpu": 4}}}], "nodeSelector": selector}
    cluster = workload(
        "ray.io", "RayCluster", workerGroupSpecs=[{"groupName": "w", "maxReplicas": 1, "template": {"spec": spec}}]
    )
    assert read_files([str(write("ray.json", cluster))]).cluster.node_types["w"].resources["TPU-v4-32-head"] == 1


def test_admission_applies_only_to_pods_that_do_not_exist_yet(load_objects):
    limits = obj("v1", "LimitRange", "l", {"limits": [{"type": "Container", "default": {"cpu": "2", "memory": "1Mi"}}]})
    runtime = obj("node.k8s.io/v1", "RuntimeClass", "vm") | {"overhead": {"podFixed": {"cpu": "100m"}}}
    job = workload("batch", "Job", template={"spec": pod_spec(runtimeClassName="vm")})
    cluster = load_objects(node(), limits, runtime, job, pod("old", "bound")).cluster
    assert dict(requested(cluster)) == {"pods": 3, "vcore": 3300, "memory": 3 * MIB}
    assert "memory" not in cluster.nodes[0].occupied


# The JSON names in k8s.io/api v0.37.2, core/v1 PodSpec, and workloadRef of 1.35.
POD_SPEC = """volumes initContainers containers ephemeralContainers restartPolicy terminationGracePeriodSeconds
activeDeadlineSeconds dnsPolicy nodeSelector serviceAccountName serviceAccount automountServiceAccountToken nodeName
hostNetwork hostPID hostIPC shareProcessNamespace securityContext imagePullSecrets hostname subdomain affinity
schedulerName tolerations hostAliases priorityClassName priority dnsConfig readinessGates runtimeClassName
enableServiceLinks preemptionPolicy overhead topologySpreadConstraints setHostnameAsFQDN os hostUsers schedulingGates
resourceClaims resources hostnameOverride workloadRef schedulingGroup evictionResponders podNetwork"""


def test_the_schemas_cover_pod_spec_and_every_kind():
    """A key that a new release adds to pods counts as harmless, so decide whether it is before you add it here."""
    assert table().structs["core.v1.PodSpec"].keys() == set(POD_SPEC.split())
    assert all(versions_of(group, kind) for group, kind in ADAPTERS)


@pytest.mark.parametrize(
    ("spec", "annotations", "subjects"),
    [
        ({"volumes": [{"name": "a", "emptyDir": {}}], "dnsPolicy": "None"}, {}, []),
        ({"volumes": [{"persistentVolumeClaim": {"claimName": "c"}}]}, {}, ["spec.volumes.persistentVolumeClaim"]),
        ({"futureRule": True}, {}, ["spec.futureRule"]),
        ({}, {"gpu-fraction": "0.5"}, ["gpu-fraction"]),
    ],
)
def test_unmodelled_and_unknown_fields_are_caveats(spec, annotations, subjects, load_objects):
    caveats = load_objects(node(), pod("p", spec=spec, annotations=annotations)).cluster.caveats
    assert [each.subject for each in caveats if each.gang == "default/p"] == subjects
