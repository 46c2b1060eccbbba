"""What admission, DRA and AppWrappers add to the objects that a user writes."""

import pytest

import gangproof
from tests.helpers.reference.objects import gang, group, groups, node

GPU = "nvidia.com/gpu"
ARM = {"kubernetes.io/arch": "arm64"}
ARM_AFFINITY = {
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [
                {"matchExpressions": [{"key": "kubernetes.io/arch", "operator": "In", "values": ["arm64"]}]}
            ]
        }
    }
}


def job(limits, pods=1, labels=None, **spec):
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"resources": {"limits": limits}}], **spec}}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "j"},
        "spec": {"parallelism": pods, "template": template},
    }


def tainted(key, value, is_gke=True):
    labels = ARM | ({"cloud.google.com/gke-nodepool": "a"} if is_gke else {})
    taints = [{"key": key, "value": value, "effect": "NoSchedule"}]
    return node(**{GPU: 4}) | {"metadata": {"name": "n1", "labels": labels}, "spec": {"taints": taints}}


def placed(cluster):
    return sum(each.count for each in gangproof.schedule(cluster).placement.assignments)


@pytest.mark.parametrize("is_gke", [True, False])
@pytest.mark.parametrize(
    ("taint", "workload", "pods"),
    [
        ((GPU, "present"), job({GPU: 1}, tolerations=[{"key": GPU, "value": "true"}]), 1),
        ((GPU, "present"), job({GPU: 1}, tolerations=[{"operator": "Exists", "effect": "NoExecute"}]), 1),
        ((GPU, "present"), gang(task_groups=groups(group(resource={GPU: "1", "cpu": "1", "memory": "1Gi"}))), 2),
        (*ARM.items(), job({"cpu": 1}, nodeSelector=ARM), 1),
        (*ARM.items(), job({"cpu": 1}, affinity=ARM_AFFINITY), 1),
        (*ARM.items(), job({"cpu": 1}), 0),
    ],
)
def test_added_tolerations(taint, workload, pods, is_gke, load_objects) -> None:
    if workload["kind"] == "Pod":
        workload["spec"]["containers"][0]["resources"] = {"limits": {GPU: "1", "cpu": "1", "memory": "1Gi"}}
        workload.pop("status", None)
    assert placed(load_objects(tainted(*taint, is_gke), workload).cluster) == pods * is_gke


def devices(expression):
    def listed(name, generation, *types):
        own = [{"attributes": {"type": {"string": each}}} for each in types]
        spec = {
            "driver": "gpu.example",
            "nodeName": "n1",
            "pool": {"name": "n1", "generation": generation},
            "devices": own,
        }
        return {"kind": "ResourceSlice", "metadata": {"name": name}, "spec": spec}

    spec = {"extendedResourceName": GPU, "selectors": [{"cel": {"expression": expression}}]}
    return (
        {"kind": "DeviceClass", "metadata": {"name": "c"}, "spec": spec},
        listed("old", 1, "gpu"),
        listed("new", 2, "gpu", "gpu", "mig"),
    )


@pytest.mark.parametrize(
    ("expression", "count"),
    [
        ("device.driver == 'gpu.example'", 3),
        ("device.driver == 'gpu.example' && device.attributes['gpu.example'].type == 'gpu'", 2),
        ("device.driver == 'other.example'", 0),
        ("device.capacity['gpu.example'].memory > 1", None),
    ],
)
def test_devices_of_a_class_count_or_are_a_caveat(expression, count, load_objects) -> None:
    cluster = load_objects(node(), *devices(expression), job({GPU: 1}, schedulerName="default-scheduler")).cluster
    assert (
        cluster.nodes[0].capacity.amount(GPU) == load_objects(node(**{GPU: count or 0})).cluster.nodes[0].capacity[GPU]
    )
    assert placed(cluster) == bool(count)
    assert [each.gang for each in cluster.caveats if each.subject == "DeviceClass"] == ["default/j"] * (count is None)


@pytest.mark.parametrize(("cpu", "pods"), [(2, 3), (3, 0)])
def test_a_wrapped_pod_group_makes_a_gang(cpu, pods, load_objects) -> None:
    pod_group = {
        "apiVersion": "scheduling.x-k8s.io/v1alpha1",
        "kind": "PodGroup",
        "metadata": {"name": "g"},
        "spec": {"minMember": 3},
    }
    member = job({"cpu": cpu}, 3, {"scheduling.x-k8s.io/pod-group": "g"}, schedulerName="scheduler-plugins-scheduler")
    spec = {"components": [{"template": pod_group}, {"template": member}]}
    wrapper = {"kind": "AppWrapper", "metadata": {"name": "w", "namespace": "ml"}, "spec": spec}
    cluster = load_objects(node(), wrapper).cluster
    assert (list(cluster.gangs()), placed(cluster)) == (["ml/g"], pods)
