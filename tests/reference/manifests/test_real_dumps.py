"""What real clusters and their tools put into a dump. Expected values are model-labelled from upstream sources."""

import copy
import json

import pytest

from reference.cluster import ReasonCode
from reference.cluster.status import Lifetime
from reference.framework import get_policy
from reference.manifests import ManifestError, load, to_native
from tests.helpers.gangproof.review_objects import as_snapshot, written
from tests.helpers.reference.objects import node
from tests.reference.manifests.test_live_states import JOBS, RAY, SPEC, TEMPLATE, condition, mpi_job, ray_job, stored
from tests.reference.manifests.test_untidy_clusters import VOLCANO, job, live_pod, manifest, subjects, template

KUEUE = "kueue.x-k8s.io/v1beta2"
IN_QUEUE = {"kueue.x-k8s.io/queue-name": "lq"}
GROUP_NAME = "scheduling.k8s.io/group-name"
MOUNT = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]}


def with_metadata(obj, **members):
    return obj | {"metadata": obj["metadata"] | members}


def kueue_queues(cpu="8", name="cq", **spec):
    flavors = [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": cpu}]}]
    spec = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}], **spec}
    return [
        manifest(KUEUE, "ClusterQueue", name, spec=spec),
        manifest(KUEUE, "LocalQueue", "lq", spec={"clusterQueue": name}),
        manifest(KUEUE, "ResourceFlavor", "f"),
    ]


def zones(*names):
    return [{"matchExpressions": [{"key": "zone", "operator": "In", "values": [name]}]} for name in names]


def volume(mode, *in_zones):
    affinity = {"required": {"nodeSelectorTerms": zones(*in_zones)}} if in_zones else None
    return [
        stored("v1", "PersistentVolumeClaim", "data", spec={"volumeName": "pv", "accessModes": [mode]}),
        stored("v1", "PersistentVolume", "pv", spec={"nodeAffinity": affinity}),
    ]


@pytest.mark.parametrize("scheduler", ["default-scheduler", "volcano", "yunikorn"])
@pytest.mark.parametrize(("own", "expected"), [("", "bc"), ("ab", "b"), ("a", "")])
def test_a_bound_volume_limits_the_nodes(scheduler, own, expected, load_objects):
    nodes = [with_metadata(node(name), labels={"zone": name}) for name in "abc"]
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": zones(*own)}}
    pod = live_pod("p", schedulerName=scheduler, affinity={"nodeAffinity": required} if own else None, **MOUNT)
    cluster = load_objects(*nodes, pod, *volume("ReadWriteOnce", "b", "c")).cluster
    [[group]] = (app.task_groups for app in cluster.applications)
    assert "".join(each.name for each in cluster.nodes if each.admits(group.constraints)) == expected


@pytest.mark.parametrize(
    ("storage", "labels", "has_caveat"),
    [
        (volume("ReadWriteMany"), {}, False),
        (volume("ReadWriteMany"), IN_QUEUE, False),
        (volume("ReadWriteMany", "a"), {}, False),
        (volume("ReadWriteMany", "a"), IN_QUEUE, False),
        (volume("ReadWriteOnce"), {}, False),
        (volume("ReadWriteMany")[:1], {}, True),
    ],
)
def test_only_a_claim_that_is_fully_applied_has_no_caveat(storage, labels, has_caveat, load_objects):
    result = load_objects(node(), with_metadata(job(**MOUNT), labels=labels), *storage, *kueue_queues() * len(labels))
    assert ("spec.volumes.persistentVolumeClaim" in subjects(result)) == has_caveat


@pytest.mark.parametrize("name", ["scheduler-plugins", "my-scheduler-plugins"])
def test_only_a_listed_name_means_coscheduling(name, load_objects):
    result = load_objects(node(), live_pod("p", schedulerName=name))
    assert ("spec.schedulerName" in subjects(result)) == name.startswith("my-")


@pytest.mark.parametrize(
    ("name", "phase", "storage_class", "is_held"),
    [
        ("other", "Bound", "now", True),
        ("data", "Bound", "now", False),
        ("data", "Lost", "now", True),
        ("data", "Pending", "now", True),
        ("data", "Pending", "missing", True),
        ("data", "Pending", "", True),
        ("data", "Pending", "later", False),
    ],
)
def test_a_pod_waits_for_an_unusable_claim(name, phase, storage_class, is_held, tmp_path):
    claim = stored("v1", "PersistentVolumeClaim", name, spec={"storageClassName": storage_class})
    classes = [
        stored("storage.k8s.io/v1", "StorageClass", own, volumeBindingMode=mode)
        for own, mode in (("now", "Immediate"), ("later", "WaitForFirstConsumer"))
    ]
    objects = [node(), live_pod("p", **MOUNT), claim | {"status": {"phase": phase}}, *classes]
    cluster = load(as_snapshot(written(tmp_path / "snapshot.json", objects))).cluster
    assert [each.code for each in cluster.on_hold().values()] == [ReasonCode.MISSING_OBJECT] * is_held


def test_the_namespace_of_a_cluster_scoped_object_is_dropped(load_objects):
    queue, *others = kueue_queues(stopPolicy="Hold")
    queue = with_metadata(queue, namespace="kueue-system")
    cluster = load_objects(node(), with_metadata(job(), labels=IN_QUEUE), queue, *others).cluster
    assert cluster.on_hold()["default/w"].code is ReasonCode.QUEUE_CLOSED

    version = "trainer.kubeflow.org/v1alpha1"
    runtime = manifest(version, "ClusterTrainingRuntime", "r", spec={"template": {"spec": JOBS}})
    train_job = manifest(version, "TrainJob", spec={"runtimeRef": {"name": "r"}})
    [gang] = load_objects(node(), with_metadata(runtime, namespace="kubeflow"), train_job).cluster.applications
    assert gang.members == 3


def test_the_two_kinds_of_priority_class_may_share_a_name(load_objects):
    classes = [
        manifest("scheduling.k8s.io/v1", "PriorityClass", "high", value=7),
        manifest(KUEUE, "WorkloadPriorityClass", "high", value=900),
    ]
    labelled = with_metadata(job(), name="a", labels=IN_QUEUE | {"kueue.x-k8s.io/priority-class": "high"})
    plain = with_metadata(job(priorityClassName="high"), name="b", labels=IN_QUEUE)
    workloads = [
        manifest(KUEUE, "Workload", name, spec={"queueName": "lq", "podSets": [TEMPLATE], **spec})
        for name, spec in (
            ("c", {"priorityClassRef": {"kind": "WorkloadPriorityClass", "name": "high"}}),
            ("d", {"priorityClassName": "high", "priorityClassSource": "scheduling.k8s.io/priorityclass"}),
        )
    ]
    cluster = load_objects(node(), *classes, labelled, plain, *workloads, *kueue_queues()).cluster
    assert {app.name[-1]: app.priority for app in cluster.applications} == {"a": 900, "b": 7, "c": 900, "d": 7}


def test_a_quota_beyond_64_bits_is_unlimited(load_objects, write):
    second = kueue_queues("9223372036854775807", "other", cohortName="all")[0]
    quota = manifest("v1", "ResourceQuota", spec={"hard": {"requests.ephemeral-storage": "99999999999Gi"}})
    objects = [*kueue_queues("1e18", cohortName="all"), second, quota, with_metadata(job(), labels=IN_QUEUE)]
    cluster = load_objects(node(), *objects).cluster
    assert get_policy("kueue").run(cluster).placement.admitted == ("default/w",)
    assert load(write("native.json", to_native(cluster))).cluster == cluster


@pytest.mark.parametrize("is_first", [True, False])
def test_an_edited_export_replaces_the_object_in_the_dump(is_first, write):
    queue = with_metadata(stored(VOLCANO, "Queue", "q", spec={"capability": {"cpu": "1"}}), resourceVersion="10")
    cordoned = with_metadata(node(), uid="n") | {"spec": {"unschedulable": True}}
    dump = write("dump.json", {"kind": "List", "items": [cordoned, queue]})
    edited = [
        write("queue.json", with_metadata(queue, resourceVersion="9") | {"spec": {"capability": {"cpu": "5"}}}),
        write("node.json", cordoned | {"spec": {}}),
    ]
    result = load([*edited, dump] if is_first else [dump, *edited])
    assert result.cluster.queues.find("root.q").maximum["vcore"] == 5000
    assert result.cluster.nodes[0].schedulable
    assert any("replaces" in each.message for each in result.warnings)


@pytest.mark.parametrize(("parallelism", "has_caveat"), [(2, False), (5, True)])
def test_an_edited_export_of_a_workload_is_a_caveat(parallelism, has_caveat, write):
    live = with_metadata(job(), uid="j")
    exported = copy.deepcopy(live)
    exported["spec"]["parallelism"] = parallelism
    exported["spec"]["template"]["spec"]["containers"][0]["image"] = "redacted in the snapshot"
    result = load([write("dump.json", {"kind": "List", "items": [node(), live]}), write("job.json", exported)])
    assert ("duplicate object" in subjects(result), result.cluster.applications[0].members) == (has_caveat, 2)


@pytest.mark.parametrize("step", [1, -1])
def test_the_newer_copy_of_a_pod_counts(step, load_objects):
    copies = [
        with_metadata(live_pod("p"), resourceVersion="99"),
        with_metadata(live_pod("p", nodeName="n1"), resourceVersion="100"),
    ]
    cluster = load_objects(node(), *copies[::step]).cluster
    assert (len(cluster.foreign), cluster.applications) == (1, ())


def test_pods_and_nodes_without_a_kind_are_recognised(write):
    def bare(obj):
        return {key: value for key, value in with_metadata(obj, uid="u").items() if key not in ("kind", "apiVersion")}

    write("nodes.json", {"metadata": {}, "items": [bare(node())]})
    folder = write("pods.json", [bare(live_pod("p", nodeName="n1"))]).parent
    write("jobs.json", [bare(job())])
    result = load(folder)
    assert (result.cluster.nodes[0].occupied["vcore"], subjects(result)) == (1000, {"kind"})


@pytest.mark.parametrize(
    "content",
    [
        "NAMESPACE   NAME   READY\nml          p      0/1\n",
        "Name:         p\nNamespace:    ml\n",
        "Error from server (Forbidden): pods is forbidden\n",
        json.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure"}),
        json.dumps({"kind": "PodList", "apiVersion": "v1", "metadata": {"continue": "token"}, "items": []}),
        json.dumps(manifest("flink.apache.org/v1beta1", "FlinkDeployment", spec={"image": "flink"})),
        json.dumps(manifest("spark.apache.org/v1", "SparkApplication", spec={"sparkConf": {}})),
    ],
)
def test_a_file_that_hides_pods_is_a_caveat(content, write):
    write("nodes.json", node())
    assert load(write("pods.yaml", content).parent).cluster.caveats


@pytest.mark.parametrize(
    ("content", "remedy"),
    [
        ("NAME   READY\np      0/1\n", "-o yaml"),
        ({"kind": "Pod", "metadata": {"name": "p", "resource_version": "1"}, "spec": SPEC}, "sanitize_for"),
    ],
)
def test_other_forms_of_output_are_refused_with_the_remedy(content, remedy, write):
    with pytest.raises(ManifestError, match=remedy):
        load(write("pods.txt", content))


def test_a_broken_array_is_an_error_only_if_it_lists_a_kind_that_is_read(write):
    text = "- apiVersion: v1\n  kind: %s\n  metadata:\n    ownerReferences:\n    - kind: Node\n  ip: ***HIDDEN***\n"
    write("nodes.json", node())
    assert subjects(load(write("redacted.yaml", text % "Engine").parent)) == {"skipped files"}
    with pytest.raises(ManifestError):
        load(write("redacted.yaml", text % "Pod").parent)


def test_a_finished_workload_that_cannot_be_read_does_not_wait(load_objects):
    workload = stored(KUEUE, "Workload", "w", spec={"podSets": [{"count": 1}]}, status=condition("Finished"))
    result = load_objects(node(), workload, *kueue_queues())
    assert (result.cluster.on_hold(), subjects(result)) == ({}, {"unreadable object"})


def test_a_whole_priority_may_have_a_decimal_point(load_objects):
    [gang] = load_objects(node(), live_pod("p", priority=-5.0)).cluster.applications
    assert gang.priority == -5


@pytest.mark.parametrize(
    ("name", "has_run", "is_held", "is_in_doubt"),
    [
        ("vocalno", False, False, True),
        ("volcano-2", False, False, True),
        ("ai-scheduler", False, False, True),
        ("batch", False, False, True),
        ("vocalno", True, False, False),
        ("kube-scheduler", False, True, False),
    ],
)
def test_likeness_does_not_judge_a_scheduler_name(name, has_run, is_held, is_in_doubt, load_objects):
    pods = [live_pod("p", {GROUP_NAME: "g"}, schedulerName=name), live_pod("q", schedulerName=name, nodeName="n1")]
    result = load_objects(node(), stored(VOLCANO, "PodGroup", "g", spec={"minMember": 1}), *pods[: 1 + has_run])
    assert (len(result.cluster.on_hold()), len(result.findings)) == (is_held, not has_run)
    assert ("spec.schedulerName" in subjects(result)) == is_in_doubt


def test_an_idle_cluster_without_a_gang_scheduler_is_kubernetes(load_objects):
    pod = live_pod("driver", labels={"spark-app-selector": "a"}, schedulerName="default-scheduler", nodeName="n1")
    assert load_objects(node(), pod).cluster.system == "kubernetes"


def test_the_configuration_from_the_rest_api_is_read(load_objects):
    text = "partitions: [{name: default, queues: [{name: q}]}]\nextra: {log.level: INFO}\ndeadlocktimeoutseconds: 60"
    assert load_objects(node(), queues=text).cluster.queues.find("root.q")


@pytest.mark.parametrize(("scheduler", "minimum"), [("default-scheduler", 2), ("volcano", 3)])
def test_an_elastic_job_without_a_pod_group_needs_its_min_replicas(scheduler, minimum, load_objects):
    workers = {"Worker": {"replicas": 3, "template": template(schedulerName=scheduler)}}
    spec = {"elasticPolicy": {"minReplicas": 2}, "pytorchReplicaSpecs": workers}
    [status] = load_objects(node(), manifest("kubeflow.org/v1", "PyTorchJob", spec=spec)).cluster.statuses
    assert status.minimum == minimum


@pytest.mark.parametrize(
    ("roles", "hard", "has_caveat"),
    [(["driver"], "1", True), (["driver"], "2", False), (["driver", "executor"], "2", False)],
)
def test_a_driver_without_quota_for_an_executor_is_a_caveat(roles, hard, has_caveat, load_objects):
    pods = [live_pod(role, labels={"spark-role": role, "spark-app-selector": "a"}, nodeName="n1") for role in roles]
    quota = manifest("v1", "ResourceQuota", spec={"hard": {"requests.cpu": hard}})
    assert ("executor quota" in subjects(load_objects(node(), quota, *pods))) == has_caveat


def test_the_root_queue_of_a_rest_dump_is_not_a_quota(write):
    leaf = {"queuename": "root.a", "isLeaf": True, "maxResource": {"vcore": 500}}
    queues = write("queues.json", {"queuename": "root", "maxResource": {"vcore": 1000}, "children": [leaf]})
    cluster = load([queues, write("node.json", node())]).cluster
    assert [dict(queue.maximum) for queue in cluster.queues] == [{}, {"vcore": 500}]


def test_yaml_as_go_and_redacting_tools_write_it(write):
    text = """\
kind: Node
metadata:
  name: n
  labels:
    commit: 1234e567
  managedFields:
  - fieldsV1:
      f:tcp://***HIDDEN***: {}
      f:tcp://***HIDDEN***: {}
status: {allocatable: {cpu: 1}}
"""
    assert load(write("node.yaml", text)).cluster.nodes[0].labels == {"commit": "1234e567"}


@pytest.mark.parametrize(
    "sign",
    [
        with_metadata(node("k"), labels={"karpenter.sh/nodepool": "gpu"}),
        stored("v1", "ConfigMap", "cluster-autoscaler-status"),
        live_pod("cluster-autoscaler-aws-1", nodeName="n1"),
    ],
)
def test_a_node_autoscaler_is_a_caveat_while_gangs_wait(sign, load_objects):
    assert "node autoscaler" in subjects(load_objects(node(), sign, job()))
    assert "node autoscaler" not in subjects(load_objects(node(), sign))


def test_any_node_shows_the_provider(load_objects):
    gpu = node("self-managed", **{"nvidia.com/gpu": "8"})
    gpu["spec"] = {"taints": [{"key": "nvidia.com/gpu", "effect": "NoSchedule"}]}
    managed = with_metadata(node(), labels={"eks.amazonaws.com/nodegroup": "system"})
    containers = [{"name": "c", "resources": {"limits": {"nvidia.com/gpu": "1"}}}]
    cluster = load_objects(gpu, managed, job(containers=containers)).cluster
    assert cluster.nodes[0].admits(cluster.applications[0].task_groups[0].constraints)


def test_aks_applies_the_node_selector_of_a_namespace(load_objects):
    aks = with_metadata(node(), labels={"kubernetes.azure.com/mode": "user"})
    namespace = manifest("v1", "Namespace", "default", {"scheduler.alpha.kubernetes.io/node-selector": "pool=gpu"})
    cluster = load_objects(aks, namespace, job()).cluster
    assert (cluster.applications[0].task_groups[0].constraints.node_selector, cluster.caveats) == (
        (("pool", "gpu"),),
        (),
    )
    cluster = load_objects(aks, namespace, job(nodeSelector={"pool": "cpu"})).cluster
    assert cluster.on_hold()["default/w"].code is ReasonCode.REJECTED


@pytest.mark.parametrize(
    ("kind", "cleanup"),
    [(ray_job, {"shutdownAfterJobFinishes": True}), (mpi_job, {"runPolicy": {"cleanPodPolicy": "Running"}})],
)
def test_pods_outlive_a_job_that_asks_for_no_cleanup(kind, cleanup, load_objects):
    def lifetime(spec, status):
        live = kind()
        top = live.top | {"spec": live.top["spec"] | spec, "status": live.top.get("status", {}) | status}
        pods = [pod | {"spec": SPEC | {"nodeName": "n1", "schedulerName": "volcano"}} for pod in live.pods]
        return load_objects(node(), top, *live.between, *pods).cluster.running[-1].lifetime

    found = [lifetime(cleanup, {}), lifetime({}, {}), lifetime({}, kind().ended)]
    assert found == [Lifetime.BATCH, Lifetime.UNCERTAIN, Lifetime.SERVICE]


@pytest.mark.parametrize(
    ("policy", "owner", "expected"),
    [
        ("Always", None, Lifetime.SERVICE),
        ("Always", "StrimziPodSet", Lifetime.SERVICE),
        ("Never", "VirtualMachineInstance", Lifetime.SERVICE),
        ("Always", "TFJob", Lifetime.BATCH),
        (None, None, Lifetime.UNKNOWN),
    ],
)
def test_a_pod_that_always_restarts_is_a_service(policy, owner, expected, load_objects):
    pod = stored("v1", "Pod", "p", owner and stored("x/v1", owner, "o"), spec=SPEC | {"restartPolicy": policy})
    assert load_objects(node(), pod).cluster.statuses[0].lifetime is expected


def test_a_deployment_that_is_smaller_than_its_pod_group_has_a_limit(load_objects):
    deployment = manifest("apps/v1", "Deployment", spec={"replicas": 3, "template": template({GROUP_NAME: "g"})})
    [hold] = (
        load_objects(node(), deployment, manifest(VOLCANO, "PodGroup", "g", spec={"minMember": 5}))
        .cluster.on_hold()
        .values()
    )
    assert (hold.code, hold.details["needed"], hold.details["limit"]) == (ReasonCode.SHORT_OF_PODS, 5, 3)


def test_a_new_job_that_asks_for_no_cleanup_has_a_caveat(load_objects):
    result = load_objects(node(), manifest("ray.io/v1", "RayJob", spec={"rayClusterSpec": RAY}))
    assert "spec.shutdownAfterJobFinishes" in subjects(result)
