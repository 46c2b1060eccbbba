"""Keys are judged by upstream's schemas, and the refusals that people meet put a gang in doubt."""

import contextlib
import copy
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

import gangproof
from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.redact import redact
from reference.errors import InputError
from reference.manifests.fields import NOT_MODELLED
from reference.manifests.known_kinds import known_kinds
from reference.manifests.schemas.table import table, versions_of
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.review_objects import obj, written
from tests.helpers.reference.upstream_schemas import read_folder

Object = dict[str, Any]
GPU = "nvidia.com/gpu"
NODE = obj("v1", "Node", "n1", status={"allocatable": {"cpu": "64", "memory": "99Gi", GPU: "8", "pods": "99"}})
KUEUE = "kueue.x-k8s.io/v1beta2"
IN_QUEUE = {"labels": {"kueue.x-k8s.io/queue-name": "team"}}
QUOTAS = [{"name": name, "nominalQuota": "99Gi"} for name in ("cpu", "memory", GPU)]
GROUP = {"coveredResources": ["cpu", "memory", GPU], "flavors": [{"name": "plain", "resources": QUOTAS}]}
QUEUES = [
    obj(KUEUE, "ResourceFlavor", "plain"),
    obj(KUEUE, "ClusterQueue", "lab", spec={"namespaceSelector": {}, "resourceGroups": [GROUP]}),
    obj(KUEUE, "LocalQueue", "team", spec={"clusterQueue": "lab"}),
]


def template(container: Object | None = None, **spec: Any) -> Object:
    main = {"name": "main", "image": "train", "resources": {"limits": {GPU: 1}}, **(container or {})}
    return {"spec": {"restartPolicy": "Never", "containers": [main], **spec}}


def job(pods: Object | None = None, name: str = "train", metadata: Object | None = None, **spec: Any) -> Object:
    return obj("batch/v1", "Job", name, metadata or {}, spec={"template": pods or template(), **spec})


def deployment(pods: Object, selected: str = "web") -> Object:
    labelled = pods | {"metadata": {"labels": {"app": "web"}}}
    return obj(
        "apps/v1", "Deployment", "web", spec={"selector": {"matchLabels": {"app": selected}}, "template": labelled}
    )


def job_set(name: str) -> Object:
    replicated = {"name": "workers", "template": {"spec": {"completions": 1, "template": template(restartPolicy=None)}}}
    return obj("jobset.x-k8s.io/v1alpha2", "JobSet", name, spec={"replicatedJobs": [replicated]})


def ray_cluster(group: Object | None = None, **spec: Any) -> Object:
    pods = template({"resources": {"limits": {"cpu": 1, GPU: 1}}})
    workers = {"groupName": "gpu", "replicas": 2, "minReplicas": 2, "maxReplicas": 2, "template": pods, **(group or {})}
    return {"headGroupSpec": {"template": pods}, "workerGroupSpecs": [workers], **spec}


def ray_job(cluster: Object | None = None, metadata: Object | None = None, **spec: Any) -> Object:
    own = {"shutdownAfterJobFinishes": True, "rayClusterSpec": cluster or ray_cluster(), **spec}
    return obj("ray.io/v1", "RayJob", "train", metadata or {}, spec=own)


def with_worker_groups(count: int) -> Object:
    [group] = ray_cluster({"replicas": 1, "minReplicas": 1})["workerGroupSpecs"]
    return ray_cluster(workerGroupSpecs=[group | {"groupName": f"g{number}"} for number in range(count)])


def volcano_job(name: str, **spec: Any) -> Object:
    tasks = [{"name": "worker", "replicas": 11, "template": template({"resources": {}})}]
    return obj("batch.volcano.sh/v1alpha1", "Job", name, spec={"tasks": tasks, **spec})


def stateful_set(name: str) -> Object:
    return obj("apps/v1", "StatefulSet", name, spec=deployment(template(restartPolicy=None))["spec"])


def leader_worker_set(name: str) -> Object:
    group = {"size": 2, "workerTemplate": template(restartPolicy=None)}
    return obj("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", name, spec={"leaderWorkerTemplate": group})


def spark(metadata: Object | None = None, **spec: Any) -> Object:
    own = {"type": "Python", "driver": {"cores": 1}, "executor": {"instances": 1}, **spec}
    return obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "pi", metadata or {}, spec=own)


def doubts(folder: Path, *objects: Object) -> dict[str, str]:
    return dict(gangproof.schedule(written(folder / "cluster.json", [NODE, *objects])).doubts)


def stored(manifest: Object) -> Object:
    return manifest | {"metadata": manifest["metadata"] | {"uid": "1"}}


def with_each_key_renamed(value: Any) -> Iterator[Any]:
    """Yield a copy for each key below ``value``. The new name resembles no valid one."""
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, member in members:
        if isinstance(key, str) and key not in ("cpu", GPU):
            yield {"zzz" if other == key else other: kept for other, kept in value.items()}
        for changed in with_each_key_renamed(member):
            whole = copy.copy(value)
            whole[key] = changed
            yield whole


@pytest.mark.extended
@pytest.mark.parametrize("manifest", [ray_job(), job(template(tolerations=[{"operator": "Exists"}]), parallelism=2)])
def test_no_renamed_key_leaves_a_confident_answer(tmp_path: Path, manifest: Object) -> None:
    assert not doubts(tmp_path, manifest)
    for spec in with_each_key_renamed(manifest["spec"]):
        with contextlib.suppress(InputError):  # a key that the reader needs is now missing
            assert doubts(tmp_path, manifest | {"spec": spec}), spec


REFUSED = {
    "workerGroupSpec": ray_job({"headGroupSpec": {"template": template()}, "workerGroupSpec": []}),
    "env.value": job(template({"env": [{"name": "EPOCHS", "value": 8}]})),
    "args": obj("v1", "Pod", "train", **template({"args": "--epochs 8"})),
    "imagePullPolicy": job(template({"imagePullPolicy": "always"})),
    "limits.cpu": ray_job(ray_cluster({"template": template({"resources": {"limits": {"cpu": 0.5}}})})),
    "apiVersion": job() | {"apiVersion": "batch/v2"},
    "without a limit": job(template({"resources": {"requests": {GPU: 1}}})),
    "lack restartPolicy": job(template(restartPolicy=None)),
    "lack restartPolicy: Never": ray_job(submitterPodTemplate=template(restartPolicy=None)),
    "other than Always": deployment(template()),
    "selector": deployment(template(restartPolicy="Always"), selected="other"),
    "no completions": job(completionMode="Indexed", parallelism=2),
    "lower-case": job(name="my_train"),
    "at most 63": job(name="a" * 64),
    "at most 61": job(name="a" * 62, completionMode="Indexed", completions=2),
    "at most 45": job_set("a" * 46),
    "at most 52": stateful_set("a" * 53),
    "no dot": stateful_set("db.v2"),
    "at most 50": leader_worker_set("a" * 51),
    "more than 6 worker groups": ray_job(with_worker_groups(7), IN_QUEUE),
    "begin with a letter": job_set("7b"),
    "containers.name": job(template({"name": "Main"})),
    "labels.model": job(metadata={"labels": {"model": "meta/llama"}}),
    "minReplicas": ray_job(ray_cluster({"minReplicas": 3})),
    "shutdownAfterJobFinishes": ray_job(metadata=IN_QUEUE, shutdownAfterJobFinishes=False),
    "enableInTreeAutoscaling": ray_job(ray_cluster(enableInTreeAutoscaling=True), IN_QUEUE),
    "named head": ray_job(ray_cluster({"groupName": "head"}), IN_QUEUE),
    "clusterSelector": ray_job(metadata=IN_QUEUE, clusterSelector={"ray.io/cluster": "shared"}),
}


@pytest.mark.parametrize("cause", REFUSED)
def test_a_refused_manifest_is_in_doubt_and_a_finding(tmp_path: Path, cause: str) -> None:
    other = job(name="other", metadata=IN_QUEUE)
    [(gang, doubt)] = doubts(tmp_path, *QUEUES, REFUSED[cause], other).items()
    assert cause in doubt
    assert gang != "default/other"
    assert any(cause in finding.why for finding in gangproof.lint(tmp_path / "cluster.json").findings)


@pytest.mark.parametrize(
    "manifest",
    [
        job(template({"resources": {"limits": {"cpu": 0.5}}, "readinessProbe": {"httpGet": {"port": "http"}}})),
        job(name="a" * 63),
        job(metadata={"name": None, "generateName": "a" * 70}),
        job_set("a" * 45),
        deployment(template(restartPolicy=None)),
        ray_job(shutdownAfterJobFinishes=False),
        ray_job(metadata=IN_QUEUE),
        spark(managedBy="sparkoperator.k8s.io/spark-operator"),
        stored(job(template({"securityContext": {"newerField": True}}, restartPolicy=None), newerField={})),
        job(name="a" * 70, manualSelector=True),
        volcano_job("a" * 54),
        stateful_set("a" * 52),
        leader_worker_set("a" * 50),
        obj("kubeflow.org/v1", "MPIJob", "7b", spec={"mpiReplicaSpecs": {"Launcher": {"template": template()}}}),
        spark(driver={"template": template({"resources": {"limits": {"cpu": 1.5}}})}),
        ray_job(with_worker_groups(6), IN_QUEUE),
        ray_job(with_worker_groups(7), IN_QUEUE, submissionMode="HTTPMode"),
    ],
)
def test_a_valid_manifest_is_not_in_doubt(tmp_path: Path, manifest: Object) -> None:
    assert not doubts(tmp_path, *QUEUES, manifest)


def test_yaml_is_typed_as_kubectl_types_it(tmp_path: Path) -> None:
    pods = template({"tty": "TTY"}, volumes=[{"name": "code", "configMap": {"defaultMode": "MODE"}}])
    text = yaml.safe_dump_all([NODE, job(pods)]).replace("MODE", "0755")
    for spelling, is_valid in (("yes", True), ("'yes'", False)):
        path = tmp_path / f"{is_valid}.yaml"
        path.write_text(text.replace("TTY", spelling))
        assert (not gangproof.schedule(path).doubts) is is_valid


def test_the_name_of_a_train_job_names_a_service(tmp_path: Path) -> None:
    train_job = obj("trainer.kubeflow.org/v1alpha1", "TrainJob", "7b", spec={"runtimeRef": {"name": "torch"}})
    findings = gangproof.lint(written(tmp_path / "cluster.json", [NODE, train_job])).findings
    assert any("begin with a letter" in finding.why for finding in findings)


def test_kueue_runs_spark_only_in_cluster_mode(tmp_path: Path) -> None:
    configuration = KUEUE_CONFIGURATION | {"integrations": {"frameworks": ["sparkoperator.k8s.io/sparkapplication"]}}
    config_map = obj("v1", "ConfigMap", "kueue", data={"c": json.dumps(configuration)})
    assert not doubts(tmp_path, *QUEUES, config_map, spark(IN_QUEUE, mode="cluster"))
    assert "mode" in str(doubts(tmp_path, *QUEUES, config_map, spark(IN_QUEUE, mode="client")))


def test_volcano_limits_the_name_of_each_pod_only_if_it_is_a_host_name(tmp_path: Path) -> None:
    assert not doubts(tmp_path, volcano_job("a" * 54))
    assert "at most 53" in str(doubts(tmp_path, volcano_job("a" * 54, plugins={"svc": []})))
    assert "at most 54" in str(doubts(tmp_path, volcano_job("a" * 55)))


@pytest.mark.parametrize(
    "live",
    [
        [job(futureRule=True)],
        [job(template({"resources": {"limts": {GPU: 99}}}))],
        [obj("v1", "Pod", "train", **template(affinity={"nodeAfinity": {"required": True}}))],
        [ray_job(ray_cluster({"hosts": 0}))],
        [job(), obj("v1", "ResourceQuota", "q", spec={"limits": {GPU: 0}})],
        [job(metadata=IN_QUEUE), QUEUES[0] | {"spec": {"nodeLabel": {"a": "b"}}}, *QUEUES[1:]],
    ],
)
def test_a_newer_field_of_a_live_object_is_a_doubt_but_no_finding(tmp_path: Path, live: list[Object]) -> None:
    [doubt] = doubts(tmp_path, *map(stored, live)).values()
    assert "newer" in doubt
    assert not gangproof.lint(tmp_path / "cluster.json").findings


@pytest.mark.parametrize(
    "edited",
    [
        obj("batch.volcano.sh/v1alpha1", "Job", "v", spec={"tasks": [{"count": 99, "template": template()}]}),
        job(template({"resource": {"limits": {GPU: 99}}})),
        job(metadata={"lables": {"kueue.x-k8s.io/queue-name": "team"}}),
        obj("v1", "Node", "n2", spec={"cordoned": True}, status=NODE["status"]),
    ],
)
def test_a_slip_anywhere_in_an_edited_copy_is_a_doubt(tmp_path: Path, edited: Object) -> None:
    copied = tmp_path / "copy.json"
    copied.write_text(json.dumps(stored(edited)))
    assert gangproof.schedule([written(tmp_path / "nodes.json", [NODE, job(name="other")]), copied]).doubts


SLIPS = {
    "resorces": obj("v1", "Pod", "p", spec={"containers": [{"name": "c", "resorces": {"limits": {GPU: 99}}}]}),
    "resource": job(template({"resource": {"limits": {GPU: 99}}})),
    "limts": obj("v1", "Pod", "running", **template({"resources": {"limts": {GPU: 8}}}, nodeName="n1")),
    "lables": job(metadata={"lables": {"kueue.x-k8s.io/queue-name": "team"}}),
    "label": obj("v1", "Pod", "running", {"label": {"app": "web"}}, **template(nodeName="n1")),
    "pvc": job(template(volumes=[{"name": "data", "pvc": {"claimName": "data"}}])),
    "cordoned": obj("v1", "Node", "n2", spec={"cordoned": True}, status=NODE["status"]),
}


@pytest.mark.parametrize("in_snapshot", [False, True])
@pytest.mark.parametrize("key", SLIPS)
def test_a_slip_in_an_edited_list_is_a_doubt(tmp_path: Path, key: str, in_snapshot: bool) -> None:
    edited = redact(stored(SLIPS[key])) if in_snapshot else stored(SLIPS[key])
    assert edited is not None
    assert f".{key} is a newer field" in str(doubts(tmp_path, job(name="other"), edited))


def running(container: Object | None = None, **spec: Any) -> Object:
    return obj(
        "v1", "Pod", "running", {"namespace": "other"}, **template(container, **spec), status={"phase": "Running"}
    )


DRA = "resource.k8s.io/v1"
MISSPELT = {
    "nodName": running(nodName="n1"),
    "initContainer": running(nodeName="n1", initContainer=template()["spec"]["containers"]),
    "hostport": running({"ports": [{"containerPort": 80, "hostport": 80}]}, nodeName="n1"),
    "podAntiAfinity": running(nodeName="n1", affinity={"podAntiAfinity": {"required": True}}),
    "nodeAfinity": obj("v1", "PersistentVolume", "v", spec={"nodeAfinity": {"required": True}}),
    "volumName": obj("v1", "PersistentVolumeClaim", "c", spec={"volumName": "v"}),
    "allowedTopology": obj("storage.k8s.io/v1", "StorageClass", "s", provisioner="a", allowedTopology=["a"]),
    "taint": obj(DRA, "ResourceSlice", "s", spec={"driver": "a", "devices": [{"name": "d", "taint": ["a"]}]}),
    "alocation": obj(DRA, "ResourceClaim", "c", {"namespace": "other"}, spec={}, status={"alocation": {"devices": 1}}),
    # These resemble no valid key.
    "machine": running(machine="n1"),
    "sidecars": running(nodeName="n1", sidecars=template()["spec"]["containers"]),
    "zones": obj("v1", "PersistentVolume", "v", spec={"zones": ["a"]}),
}


@pytest.mark.parametrize("key", MISSPELT)
def test_a_misspelt_key_of_a_running_pod_storage_or_devices_in_a_list_is_a_doubt(tmp_path: Path, key: str) -> None:
    assert f"{key} is a newer field" in doubts(tmp_path, job(), stored(MISSPELT[key])).get("default/train", "")


def test_a_slip_that_hides_what_a_node_offers_is_a_doubt(tmp_path: Path) -> None:
    status = {"capacity": {GPU: "8"}, "allocatble": {GPU: "0"}}
    assert "allocatble" in str(doubts(tmp_path, job(), stored(obj("v1", "Node", "n2", status=status))))


@pytest.mark.parametrize(
    "newer",
    [
        obj("v1", "Node", "n2", status=NODE["status"] | {"futureReport": ["a"]}),
        running(nodeName="n1", securityContext={"runAsUsers": [1]}),
        job(template({"securityContext": {"futureSetting": True}}, volumes=[{"name": "v", "emptyDir": {"mode": 1}}])),
    ],
)
def test_the_usual_additions_of_a_newer_server_are_no_doubt(tmp_path: Path, newer: Object) -> None:
    assert not doubts(tmp_path, job(name="other"), stored(newer))


def test_a_slip_in_a_patch_of_a_live_object_is_a_caveat(tmp_path: Path) -> None:
    cluster = written(tmp_path / "cluster.json", [NODE, *map(stored, QUEUES), stored(job(metadata=IN_QUEUE))])
    patch = tmp_path / "patch.json"
    patch.write_text(json.dumps(QUEUES[1] | {"spec": {"preemption": {"withinQueue": "LowerPriority"}}}))
    caveats = gangproof.what_if(cluster, patches=[patch]).caveats
    assert "spec.preemption.withinQueue" in [caveat.subject for caveat in caveats]


@pytest.mark.parametrize(
    ("other", "in_doubt"),
    [
        (obj("v1", "ResourceQuota", "q", {"namespace": "a"}, spec={"limits": {GPU: 0}}), {"a/train"}),
        (obj("v1", "Node", "n2", spec={"cordoned": True}, status=NODE["status"]), {"a/train", "b/train"}),
        (obj("v1", "Pod", "web", **template({"limits": {GPU: 8}}, nodeName="n1")), {"a/train", "b/train"}),
        (obj("v1", "Quota", "q"), {"a/train", "b/train"}),
        (obj("v1", "ReplicationController", "q"), set()),
    ],
)
def test_a_mistake_in_another_object_concerns_the_gangs_that_it_can_affect(
    tmp_path: Path, other: Object, in_doubt: set[str]
) -> None:
    jobs = [job(metadata={"namespace": namespace}) for namespace in "ab"]
    assert doubts(tmp_path, *jobs, other).keys() == in_doubt


def test_a_mistake_that_leaves_no_pods_is_a_doubt(tmp_path: Path) -> None:
    tasks = [{"name": "worker", "count": 99, "template": template()}]
    assert doubts(tmp_path, obj("batch.volcano.sh/v1alpha1", "Job", "train", spec={"tasks": tasks}))


KUBE_SCHEDULER = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
KUEUE_CONFIGURATION = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration"}
FIT = {"name": "NodeResourcesFit", "args": {"KEY": {"type": "MostAllocated"}}}
TIERS = [{"plugins": [{"name": "gang", "KEY": True}, {"name": "predicates"}]}]


@pytest.mark.parametrize(
    ("configuration", "valid_key", "work"),
    [
        (KUBE_SCHEDULER | {"KEY": [{}]}, "profiles", [job()]),
        (KUBE_SCHEDULER | {"profiles": [{"pluginConfig": [FIT]}]}, "scoringStrategy", [job()]),
        (KUEUE_CONFIGURATION | {"KEY": {"timeout": "5m"}}, "waitForPodsReady", [*QUEUES, job(metadata=IN_QUEUE)]),
        ({"actions": "enqueue, allocate", "tiers": TIERS}, "enableJobReady", [job(template(schedulerName="volcano"))]),
    ],
)
def test_an_unknown_key_of_a_new_configuration_is_a_doubt(
    tmp_path: Path, configuration: Object, valid_key: str, work: list[Object]
) -> None:
    def config_map(key: str) -> Object:
        text = json.dumps(configuration).replace("KEY", key)
        return obj("v1", "ConfigMap", "scheduler", data={"volcano-scheduler.conf" if "tiers" in text else "c": text})

    assert not doubts(tmp_path, config_map(valid_key), *work)
    assert "zzz" in doubts(tmp_path, config_map("zzz"), *work)["default/train"]
    is_skipped_by_the_scheduler = "tiers" in configuration
    live = gangproof.schedule(written(tmp_path / "live.json", [NODE, stored(config_map("zzz")), *work]))
    assert any("zzz" in caveat.text for caveat in live.snapshot.caveats)
    assert (not live.doubts) is is_skipped_by_the_scheduler


def volcano_conf(plugin: Object, *actions: Object) -> list[Object]:
    plugins = [{"name": "gang"}, plugin] + [{"name": "predicates"}] * (plugin["name"] != "predicates")
    conf = {"actions": "enqueue, allocate", "tiers": [{"plugins": plugins}], "configurations": actions}
    config_map = obj("v1", "ConfigMap", "scheduler", data={"volcano-scheduler.conf": json.dumps(conf)})
    return [config_map, job(template(schedulerName="volcano"))]


def yunikorn_gang(queue: Object | None = None, group: Object | None = None, parameters: str = "") -> list[Object]:
    queues = [{"name": "root", "submitacl": "*", "queues": [{"name": "default", **(queue or {})}]}]
    queues_yaml = json.dumps({"partitions": [{"name": "default", "queues": queues}]})
    groups = [{"name": "main", "minMember": 1, "minResource": {GPU: 1}, **(group or {})}]
    stated = {"task-groups": json.dumps(groups), "task-group-name": "main", "schedulingPolicyParameters": parameters}
    metadata = {
        "labels": {"applicationId": "train", "queue": "root.default"},
        "annotations": {f"yunikorn.apache.org/{key}": text for key, text in stated.items()},
    }
    pod = obj("v1", "Pod", "train", metadata, **template(schedulerName="yunikorn"))
    return [obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": queues_yaml}), pod]


SKIPPED_BY_THE_SCHEDULER = {
    "binpack.weight": lambda key: volcano_conf({"name": "binpack", "arguments": {key: 5}}),
    f"binpack.resources.{GPU}": lambda key: volcano_conf(
        {"name": "binpack", "arguments": {"binpack.resources": GPU, key: 5}}
    ),
    "predicateErrorCacheEnable": lambda key: volcano_conf(
        {"name": "drf"}, {"name": "allocate", "arguments": {key: False}}
    ),
    "priority.offset": lambda key: yunikorn_gang({"properties": {key: "5"}}),
    "preemption.delay": lambda key: yunikorn_gang({"childtemplate": {"properties": {key: "5s"}}}),
    "NODESELECTOR": lambda key: yunikorn_gang(group={key: {}}),
    "placeholderTimeoutInSeconds": lambda key: yunikorn_gang(parameters=f"{key}=60"),
}


@pytest.mark.parametrize("valid_key", SKIPPED_BY_THE_SCHEDULER)
def test_a_key_that_the_scheduler_skips_is_a_doubt_unless_it_is_in_use(tmp_path: Path, valid_key: str) -> None:
    objects, unknown_key = SKIPPED_BY_THE_SCHEDULER[valid_key], "zzz.zzz"

    def answer(*inputs: Any) -> Any:
        return gangproof.explain_pending([written(tmp_path / "nodes.json", [NODE]), *inputs])

    assert answer(written(tmp_path / "valid.json", objects(valid_key))).exit_status == 0
    assert answer(written(tmp_path / "new.json", objects(unknown_key))).exit_status == 3
    live = list(map(stored, objects(unknown_key)))
    in_use = answer(written(tmp_path / "live.json", live))
    assert in_use.exit_status == 0
    assert any("zzz" in caveat.text for caveat in in_use.caveats)
    copies = tmp_path / "copies.yaml"
    copies.write_text(yaml.safe_dump_all(live))
    assert answer(copies).exit_status == 3


def test_settings_that_the_scheduler_reads_and_we_do_not_are_doubts(tmp_path: Path) -> None:
    proportional = volcano_conf({"name": "predicates", "arguments": {"predicate.ProportionalEnable": True}})
    assert doubts(tmp_path, *map(stored, proportional))
    assert doubts(tmp_path, *map(stored, yunikorn_gang(group={"tolerations": [{"operator": "Exists", "Key": "gpu"}]})))


def test_a_mistake_in_a_ray_cluster_leaves_its_demand_unknown(tmp_path: Path) -> None:
    cluster = ray_cluster(enableInTreeAutoscaling=True)
    cluster["workers"] = cluster.pop("workerGroupSpecs")
    manifest, demand = tmp_path / "cluster.json", tmp_path / "demand.json"
    manifest.write_text(json.dumps(obj("ray.io/v1", "RayCluster", "ray", spec=cluster)))
    gangs = [{"id": f"of-{size}", "strategy": "PACK", "bundles": [{"GPU": 1}] * size} for size in (1, 2)]
    demand.write_text(json.dumps({"gangs": gangs}))
    pending = gangproof.explain_pending([manifest, demand]).pending
    assert [diagnosis.outlook.value for diagnosis in pending] == ["unknown", "unknown"]
    assert gangproof.lint(manifest).exit_status == 1
    decision = gangproof.schedule([manifest, demand])
    assert decision.exit_status == 3
    assert str(decision).startswith("UNKNOWN")


@pytest.mark.extended
@pytest.mark.parametrize(
    "command",
    [
        gangproof.schedule,
        gangproof.explain_pending,
        gangproof.lint,
        gangproof.place,
        gangproof.review_cluster,
        gangproof.compare,
    ],
)
def test_an_answer_about_a_new_ray_cluster_says_that_validation_is_left_out(tmp_path: Path, command: Any) -> None:
    new = obj("ray.io/v1", "RayCluster", "ray", spec=ray_cluster(enableInTreeAutoscaling=True))
    demand = {"gangs": [{"id": "train", "strategy": "PACK", "bundles": [{"GPU": 1}]}]}
    (tmp_path / "demand.json").write_text(json.dumps(demand))
    for manifest, is_new in ((new, True), (stored(new), False)):
        (tmp_path / "cluster.json").write_text(json.dumps(manifest))
        answer = command(tmp_path)
        assert answer.exit_status == 0
        options = {"verbose": True} if command in (gangproof.explain_pending, gangproof.review_cluster) else {}
        assert ("dry run" in " ".join(printed(answer, **options).split())) is is_new
        assert f'"has_unapplied_manifests": {json.dumps(is_new)}' in json.dumps(gangproof.to_json(answer))


def test_schedule_is_unknown_for_a_doubt_that_is_about_no_unknown_name(tmp_path: Path) -> None:
    without_limit = job(template({"resources": {"requests": {GPU: 1}}}), name="refused")
    answer = gangproof.schedule(written(tmp_path / "cluster.json", [NODE, job(), without_limit]))
    assert list(answer.doubts) == ["default/refused"]
    assert answer.exit_status == 3
    assert str(answer).startswith("UNKNOWN")


def test_schedule_is_unknown_for_an_unquoted_fraction_that_the_api_server_refuses(tmp_path: Path) -> None:
    cluster = ray_cluster({"template": template({"resources": {"limits": {"cpu": 0.5}}})})
    answer = gangproof.schedule(written(tmp_path / "cluster.json", [NODE, ray_job(cluster)]), system="kubernetes")
    assert answer.doubts
    assert answer.exit_status == 3


@pytest.mark.extended
@pytest.mark.parametrize(
    "command",
    [
        gangproof.schedule,
        gangproof.explain_pending,
        gangproof.lint,
        gangproof.place,
        gangproof.review_cluster,
        gangproof.compare,
        gangproof.simulate_cluster,
        lambda path: gangproof.rank(path, ["first-fit", "best-fit"], samples=2),
    ],
)
def test_only_an_answer_about_new_manifests_says_that_validation_is_left_out(tmp_path: Path, command: Any) -> None:
    for manifest, is_new in ((job(), True), (stored(job()), False)):
        answer = command(written(tmp_path / f"{is_new}.json", [NODE, manifest]))
        options = {"verbose": True} if command in (gangproof.explain_pending, gangproof.review_cluster) else {}
        assert ("dry run" in " ".join(printed(answer, **options).split())) is is_new
        assert f'"has_unapplied_manifests": {json.dumps(is_new)}' in json.dumps(gangproof.to_json(answer))


@pytest.mark.parametrize("has_spec", [False, True])
def test_both_forms_of_a_ray_cron_job_are_read(tmp_path: Path, has_spec: bool) -> None:
    run = {"metadata": IN_QUEUE, "spec": ray_job()["spec"]} if has_spec else ray_job()["spec"]
    cron = obj("ray.io/v1", "RayCronJob", "train", spec={"schedule": "@daily", "jobTemplate": run})
    answer = gangproof.schedule(written(tmp_path / "cluster.json", [NODE, *QUEUES, cron]))
    [gang] = answer.snapshot.applications
    assert sum(group.max_pods for group in gang.task_groups if group.min_resource.amount(GPU)) == 3
    assert (gang.queue == "root.lab", answer.doubts) == (has_spec, {})


@pytest.mark.parametrize("level", ["example.com/rack", "rack"])
def test_kai_names_a_level_by_its_label_or_its_alias(tmp_path: Path, level: str) -> None:
    node = NODE | {"metadata": {"name": "n1", "labels": {"example.com/rack": "a"}}}
    levels = [{"nodeLabel": "example.com/rack", "alias": "rack"}]
    near = {"topology": "racks", "requiredTopologyLevel": level}
    group = {"minMember": 1, "queue": "team", "markUnschedulable": True, "topologyConstraint": near}
    member = {"annotations": {"pod-group-name": "train"}}
    objects = [
        obj("kai.scheduler/v1alpha1", "Topology", "racks", spec={"levels": levels}),
        obj("scheduling.run.ai/v2", "Queue", "team", spec={"resources": {"gpu": {"quota": -1, "limit": -1}}}),
        obj("scheduling.run.ai/v2alpha2", "PodGroup", "train", spec=group),
        obj("v1", "Pod", "train-0", member, **template(schedulerName="kai-scheduler")),
    ]
    cluster = gangproof.load(written(tmp_path / "cluster.json", [node, *objects])).cluster
    assert [constraint.keys for constraint in cluster.applications[0].topology] == [("example.com/rack",)]
    assert not [caveat for caveat in cluster.caveats if caveat.is_about_input]


def test_the_table_has_each_kind_that_is_read_and_each_field_that_is_not_modelled() -> None:
    assert [kind for kind in known_kinds() if not versions_of(*kind)] == [("cloud.google.com", "ComputeClass")]
    for (group, kind), fields in NOT_MODELLED.items():
        for field in fields if group != "kubeflow.org" else ():  # its kinds share one list
            types = list(versions_of(group, kind).values())
            for key in ("spec", *field.partition("=")[0].split(".")):
                members = [table().structs.get(name.lstrip("[]"), {}) for name in types]
                types = [struct[key] for struct in members if key in struct]
            assert types, (kind, field)


def test_the_generator_merges_the_releases_of_a_kind(tmp_path: Path) -> None:
    releases = {
        "v1": {"size": {"type": "integer"}, "mode": {"type": "string", "enum": ["A"]}},
        "v2": {"hosts": {"type": "array", "items": {"type": "string"}}, "mode": {"type": "string", "enum": ["B"]}},
    }
    for release, properties in releases.items():
        schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": properties}}}
        versions = [{"name": "v1", "schema": {"openAPIV3Schema": schema}}]
        definition = {"spec": {"group": "example.com", "names": {"kind": "Run"}, "versions": versions}}
        (tmp_path / "project" / release).mkdir(parents=True)
        (tmp_path / "project" / release / "runs.yaml").write_text(json.dumps(definition))
    merged = read_folder(tmp_path)
    run = merged.structs[merged.kinds["example.com", "Run"]["v1"]]
    assert merged.structs[run["spec"]] == {"size": "integer", "mode": "=A|=B", "hosts": "[]text"}


@pytest.mark.parametrize(
    ("name", "is_in_doubt"),
    [("scheduler-plugin-scheduler", True), ("defualt-scheduler", True), ("scheduler-plugins-scheduler", False)],
)
def test_the_label_of_coscheduling_does_not_confirm_a_scheduler(tmp_path: Path, name: str, is_in_doubt: bool) -> None:
    group = obj("scheduling.x-k8s.io/v1alpha1", "PodGroup", "g", spec={"minMember": 1})
    pod = obj("v1", "Pod", "p", {"labels": {"scheduling.x-k8s.io/pod-group": "g"}}, **template(schedulerName=name))
    assert bool(doubts(tmp_path, group, pod)) == is_in_doubt


@pytest.mark.parametrize("name", ["gke.io/optimize-utilization-scheduler", "agent-scheduler"])
def test_a_public_scheduler_that_is_not_modelled_is_a_doubt_and_no_finding(tmp_path: Path, name: str) -> None:
    live = stored(job(template(schedulerName=name)))
    for waiting in (live, *anonymize({"jobs": [live]})["jobs"]):
        assert name in str(doubts(tmp_path, waiting))
        assert not gangproof.lint(written(tmp_path / "cluster.json", [NODE, waiting])).findings


def test_a_misplaced_private_key_is_anonymized_and_stays_a_doubt(tmp_path: Path) -> None:
    pods = template({"FALCON_TOKEN": "a"}, **{"acme.com/heron": "b"})
    inner = job(pods, metadata={"osprey": "c"})
    wrapper = obj("workload.codeflare.dev/v1beta2", "AppWrapper", "a", spec={"components": [{"template": inner}]})
    for live in (stored(inner), stored(wrapper)):
        [anonymous] = anonymize({"all": list(filter(None, [redact(live)]))})["all"]
        assert not [word for word in ("FALCON", "acme", "heron", "osprey") if word in json.dumps(anonymous)]
        assert "is a newer field" in str(doubts(tmp_path, anonymous))


def test_a_cohort_of_kueue_0_12_may_have_a_weight(tmp_path: Path) -> None:
    cohort = obj("kueue.x-k8s.io/v1alpha1", "Cohort", "all", spec={"fairSharing": {"weight": "2"}})
    assert not doubts(tmp_path, *QUEUES, job(metadata=IN_QUEUE), cohort)


def test_an_error_that_a_misspelt_key_has_caused_comes_with_that_key(tmp_path: Path) -> None:
    misspelt = volcano_job("train", minAvailable=2)
    (task,) = misspelt["spec"]["tasks"]
    task["replica"] = task.pop("replicas")
    with pytest.raises(InputError, match="minAvailable") as refusal:
        gangproof.load(written(tmp_path / "cluster.json", [NODE, misspelt]))
    assert any("spec.tasks.replica " in str(warning) for warning in refusal.value.warnings)
