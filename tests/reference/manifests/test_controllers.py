"""Rules of controllers, admission plugins and KAI. Expected values are model-labelled from their source."""

import pytest

from reference.cluster import ReasonCode
from tests.helpers.reference.objects import node
from tests.reference.manifests.test_snapshot_states import obj, pod, pod_spec
from tests.reference.manifests.test_workloads import requested, specs, workload

SPARK = ("sparkoperator.k8s.io", "SparkApplication")
JOBSET = ("jobset.x-k8s.io", "JobSet")
ONE = {"replicas": 1, "template": {"spec": pod_spec()}}
THREE = {**ONE, "replicas": 3}
JOBS = [{"name": name, "replicas": 2, "template": {"spec": {"template": ONE["template"]}}} for name in "ab"]
LATE_LAUNCHER = {"mpiReplicaSpecs": {"Launcher": ONE, "Worker": THREE}, "launcherCreationPolicy": "WaitForWorkersReady"}


def marked(made, **metadata):
    return made | {"metadata": made["metadata"] | metadata}


def holds(cluster):
    return [each.code for each in cluster.on_hold().values()]


def limit_range(**rule):
    return obj("v1", "LimitRange", "l", {"limits": [{"type": "Container", **rule}]})


@pytest.mark.parametrize(
    ("rule", "rejected"),
    [
        ({"max": {"cpu": 1}, "min": {"cpu": 1}}, False),
        ({"max": {"cpu": "999m"}}, True),
        ({"min": {"cpu": "1001m"}}, True),
        ({"default": {"cpu": "500m"}}, True),
        ({"default": {"cpu": 2}, "maxLimitRequestRatio": {"cpu": 2}}, False),
        ({"default": {"cpu": 2}, "maxLimitRequestRatio": {"cpu": "1.5"}}, True),
        ({"type": "Pod", "max": {"cpu": 8}}, True),
    ],
)
def test_a_limit_range_rejects_new_pods(rule, rejected, load_objects):
    for new in (workload("batch", "Job"), obj("v1", "Pod", "p", pod_spec())):
        elsewhere = marked(new, namespace="other")
        cluster = load_objects(node(), limit_range(**rule), new, elsewhere, pod("existing")).cluster
        assert holds(cluster) == [ReasonCode.REJECTED] * rejected


@pytest.mark.parametrize(("hard", "codes"), [("6500m", []), ("6499m", [ReasonCode.QUOTA])])
def test_default_limits_and_those_of_sidecars_count_against_a_quota(hard, codes, load_objects):
    quota = obj("v1", "ResourceQuota", "q", {"hard": {"limits.cpu": hard}})
    ray = marked(
        workload("ray.io", "RayCluster", enableInTreeAutoscaling=True),
        labels={"ray.io/gang-scheduling-enabled": "true"},
    )
    assert holds(load_objects(node(), limit_range(default={"cpu": 2}), quota, ray).cluster) == codes


@pytest.mark.parametrize(("minimum", "codes"), [(None, [ReasonCode.SHORT_OF_PODS]), (3, [])])
def test_a_gang_cannot_wait_for_pods_that_wait_for_it(minimum, codes, load_objects):
    policy = {"schedulingPolicy": {"queue": "default", "minAvailable": minimum}}
    tasks = [{**THREE, "name": "a"}, {**ONE, "name": "b", "dependsOn": {"name": ["a"]}}]
    for job in (
        workload("kubeflow.org", "MPIJob", **LATE_LAUNCHER, runPolicy=policy),
        workload("batch.volcano.sh", "Job", tasks=tasks, minAvailable=minimum),
    ):
        assert holds(load_objects(node(), job).cluster) == codes
    assert not holds(load_objects(node(), workload("kubeflow.org", "MPIJob", **LATE_LAUNCHER)).cluster)


def test_a_job_set_is_no_gang_under_volcano(load_objects):
    job = marked(workload(*JOBSET, replicatedJobs=JOBS), labels={"volcano.sh/queue-name": "default"})
    assert load_objects(node(), job).cluster.gangs()["default/w"].minimum == 1


@pytest.mark.parametrize(
    ("made", "pods"),
    [
        (marked(workload("batch", "Job"), deletionTimestamp="2026-01-01T00:00:00Z"), 0),
        (
            workload(*JOBSET, replicatedJobs=JOBS)
            | {"status": {"replicatedJobsStatus": [{"name": "a", "succeeded": 2}]}},
            2,
        ),
        (workload("batch.volcano.sh", "Job", tasks=[THREE, {**ONE, "replicas": None}]), 3),
        (workload("ray.io", "RayService", suspend=True), 0),
        (workload("ray.io", "RayJob", submissionMode=None, clusterSelector={"ray.io/cluster": "c"}), 1),
        (marked(workload("ray.io", "RayCronJob"), uid="1"), 0),
    ],
)
def test_only_pods_that_the_controller_creates_wait(made, pods, load_objects):
    cluster = load_objects(node(), made).cluster
    assert sum(group.max_pods for gang in cluster.applications for group in gang.task_groups) == pods


@pytest.mark.parametrize(
    ("kind", "name", "waiting"), [("DaemonSet", "w", 3), ("ReplicaSet", "w-canary-5d", 3), ("ReplicaSet", "w-5d", 2)]
)
def test_a_deployment_does_not_take_the_pods_of_other_controllers(kind, name, waiting, load_objects):
    deployment = workload("apps", "Deployment", selector={"matchLabels": {"app": "a"}})
    bound = pod("p", "bound", labels={"app": "a"}, ownerReferences=[{"kind": kind, "name": name}])
    cluster = load_objects(node(), deployment, bound).cluster
    assert len(cluster.applications) == waiting


@pytest.mark.parametrize("on_host", [False, True])
def test_default_ports_are_host_ports_on_the_host_network(on_host, load_objects):
    group = {"template": {"spec": pod_spec(hostNetwork=on_host)}}
    for port, made in (
        (8080, workload("ray.io", "RayCluster", headGroupSpec=group)),
        (23456, workload("kubeflow.org", "PyTorchJob", pytorchReplicaSpecs={"Worker": group})),
    ):
        (gang,) = load_objects(node(), made).cluster.applications
        assert [each.port for each in gang.task_groups[0].neighbours.host_ports] == [port] * on_host


def test_spark_conf_sets_the_scheduler_the_queue_and_gpus(load_objects):
    conf = {
        "spark.kubernetes.scheduler.name": "volcano",
        "spark.kubernetes.driver.annotation.scheduling.volcano.sh/queue-name": "q",
        "spark.executor.resource.gpu.vendor": "nvidia.com",
        "spark.executor.resource.gpu.amount": "2",
    }
    cluster = load_objects(node(), workload(*SPARK, sparkConf=conf, driver={}, executor={"instances": 2})).cluster
    assert (cluster.system, cluster.applications[0].queue) == ("volcano", "root.q")
    assert requested(cluster)["nvidia.com/gpu"] == 4000


def spread(key):
    return {"spec": pod_spec(topologySpreadConstraints=[{"topologyKey": "z", "maxSkew": 1, "matchLabelKeys": [key]}])}


@pytest.mark.parametrize(
    ("made", "subjects"),
    [
        (workload("apps", "Deployment", template=spread("pod-template-hash")), set()),
        (workload("apps", "StatefulSet", template=spread("apps.kubernetes.io/pod-index")), {"matchLabelKeys"}),
        (
            workload("batch", "Job", template={"spec": pod_spec(runtimeClassName="vm", restartPolicy="Never")}),
            {"spec.runtimeClassName"},
        ),
        (workload(*JOBSET, managedBy="kueue.x-k8s.io/multikueue"), {"spec.managedBy"}),
        (workload("trainer.kubeflow.org", "TrainJob"), {"spec.volumeClaimPolicies"}),
        (
            workload("workload.codeflare.dev", "AppWrapper", components=[{"template": workload(*JOBSET, new=1)}]),
            {"spec.new"},
        ),
    ],
)
def test_caveats_of_templates_reach_the_gang(made, subjects, load_objects):
    runtime, _ = specs()
    runtime["spec"]["template"]["spec"]["volumeClaimPolicies"] = [{}]
    assert {each.subject for each in load_objects(node(), runtime, made).cluster.caveats if each.gang} == subjects


@pytest.mark.parametrize(
    ("made", "minima"),
    [
        (workload("apps", "Deployment"), [1, 1, 1]),
        (workload("apps", "ReplicaSet"), [1]),
        (workload(*SPARK), [1]),
        (workload(*JOBSET), [3]),
        (workload(*JOBSET, replicatedJobs=JOBS, startupPolicy={"startupPolicyOrder": "InOrder"}), [2, 2]),
        (workload("kubeflow.org", "PyTorchJob"), [3]),
        (workload("kubeflow.org", "PyTorchJob", elasticPolicy={"minReplicas": 2}), [2]),
        (workload("kubeflow.org", "MPIJob", **LATE_LAUNCHER), [3]),
        (workload("ray.io", "RayCluster", enableInTreeAutoscaling=True), [3]),
        (workload("ray.io", "RayCluster", workerGroupSpecs=[{**THREE, "groupName": "g", "minReplicas": 1}]), [2]),
    ],
)
def test_kai_groups_each_kind_by_its_own_rule(made, minima, load_objects):
    gangs = load_objects(node(), marked(made, labels={"kai.scheduler/queue": "q"})).cluster.gangs().values()
    assert [each.minimum for each in gangs] == minima
    assert {each.definition.priority for each in gangs} == {125 if made["kind"] == "Deployment" else 50}


def test_a_kai_limit_defaults_to_zero_and_caps_the_quota(load_objects):
    resources = {"cpu": {"quota": 5, "limit": 1}, "gpu": {"limit": -1}}
    cluster = load_objects(node(), obj("scheduling.run.ai/v2", "Queue", "q", {"resources": resources})).cluster
    queue = cluster.queues.find("root.q")
    assert (dict(queue.maximum), dict(queue.deserved)) == ({"vcore": 1, "memory": 0}, {"vcore": 1})
