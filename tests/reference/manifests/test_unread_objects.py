"""A live object that cannot be read puts in doubt the gangs that it can affect, and no others."""

import json

import pytest

import gangproof
from gangproof.analysis.support import Support
from tests.helpers.reference.objects import node
from tests.reference.manifests.test_live_states import stored

KUEUE = "kueue.x-k8s.io/v1beta2"
VOLCANO = "scheduling.volcano.sh/v1beta1"
HOST = "kubernetes.io/hostname"


def pod_spec(cpu=1, **more):
    return {"restartPolicy": "Never", "containers": [{"resources": {"requests": {"cpu": cpu}}}], **more}


def job(name, labels=None, **spec):
    """A Job of one pod, in a namespace of the same name."""
    metadata = {"name": name, "namespace": name, "labels": labels}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": metadata,
        "spec": {"template": {"spec": pod_spec(**spec)}},
    }


def in_namespace(obj, namespace):
    return obj | {"metadata": obj["metadata"] | {"namespace": namespace}}


def kueue_team(name, **spec):
    groups = [
        {"coveredResources": ["cpu"], "flavors": [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": 3}]}]}
    ]
    return [
        stored(KUEUE, "ClusterQueue", name, spec={"namespaceSelector": {}, "resourceGroups": groups, **spec}),
        in_namespace(stored(KUEUE, "LocalQueue", "q", spec={"clusterQueue": name}), name),
        job(name, {"kueue.x-k8s.io/queue-name": "q"}),
    ]


def workload(pod_set, **status):
    assignment = {"name": "main", "count": 3, "flavors": {"cpu": "f"}, "resourceUsage": {"cpu": 3}}
    admission = {"clusterQueue": "a", "podSetAssignments": [assignment]}
    spec = {"queueName": "q", "podSets": [{"count": 3, "template": {"spec": pod_spec()}, **pod_set}]}
    return in_namespace(stored(KUEUE, "Workload", "w", spec=spec, status={"admission": admission, **status}), "a")


def volcano_team(name):
    spec = {"queue": name, "tasks": [{"replicas": 1, "template": {"spec": pod_spec()}}]}
    metadata = {"name": name, "namespace": name}
    return [
        stored(VOLCANO, "Queue", name, spec={"capability": {"cpu": 1}}),
        {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": metadata, "spec": spec},
    ]


def volcano_gang(**spec):
    pod = stored("v1", "Pod", "p", spec=pod_spec(schedulerName="volcano", nodeName="n1"))
    pod["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": "g"}
    return [stored(VOLCANO, "PodGroup", "g", spec={"queue": "a", **spec}), pod]


FLAVOR = stored(KUEUE, "ResourceFlavor", "f")
UNDER_KUEUE = [FLAVOR, *kueue_team("a"), *kueue_team("b")]
IN_COHORT = [FLAVOR, *kueue_team("a", cohortName="c"), *kueue_team("b")]
UNDER_VOLCANO = [*volcano_team("a"), *volcano_team("b")]
PLAIN = [job("a", nodeSelector={HOST: "n1"}), job("b", nodeSelector={HOST: "n2"})]
FINISHED = [{"type": "Finished", "status": "True"}]


@pytest.fixture
def scheduled(tmp_path):
    def schedule(*objects):
        nodes = [node(name, cpu="8") for name in ("n1", "n2")]
        for each in nodes:
            each["metadata"]["labels"] = {HOST: each["metadata"]["name"]}
        (tmp_path / "cluster.json").write_text(json.dumps([*nodes, *objects]))
        return gangproof.schedule(tmp_path / "cluster.json")

    return schedule


@pytest.mark.parametrize(
    ("objects", "doubted"),
    [
        ([*UNDER_KUEUE, workload({"minCount": 9})], {"a/a", "a/w"}),
        ([*UNDER_KUEUE, workload({"minCount": 9}, conditions=FINISHED)], set()),
        ([*UNDER_KUEUE, workload({"minCount": 9}, admission=None)], {"a/a", "a/w"}),
        ([*IN_COHORT, stored(KUEUE, "ClusterQueue", "x", spec={"cohortName": "c", "resourceGroups": 1})], {"a/a"}),
        ([*IN_COHORT, stored(KUEUE, "Cohort", "c", spec={"resourceGroups": 1})], {"a/a"}),
        ([*UNDER_VOLCANO, *volcano_gang(minMember="many")], {"a/a"}),
        ([*PLAIN, stored("v1", "Pod", "p", spec=pod_spec("lots", nodeName="n1"))], {"a/a"}),
        ([*PLAIN, in_namespace(stored("v1", "ResourceQuota", "r", spec={"hard": {"cpu": "lots"}}), "a")], {"a/a"}),
    ],
    ids=[
        "Workload",
        "finished Workload",
        "waiting Workload",
        "ClusterQueue",
        "Cohort",
        "PodGroup",
        "Pod",
        "ResourceQuota",
    ],
)
def test_only_the_gangs_that_it_can_affect_are_doubted(scheduled, objects, doubted):
    result = scheduled(*objects)
    assert "unreadable object" in {caveat.subject for caveat in result.caveats}
    assert set(result.doubts) == doubted
    assert "b/b" in result.placement.admitted


@pytest.mark.parametrize("status", [{}, {"admission": None}], ids=["admitted", "waiting"])
def test_a_workload_whose_slices_leave_a_pod_over_has_its_quota(scheduled, status):
    slices = {"topologyRequest": {"podSetSliceRequiredTopology": HOST, "podSetSliceSize": 2}}
    first = workload(slices, **status)
    first["spec"]["priority"] = 9
    topology = stored(KUEUE, "Topology", "t", spec={"levels": [{"nodeLabel": HOST}]})
    flavor = stored(KUEUE, "ResourceFlavor", "f", spec={"nodeLabels": {HOST: "n1"}, "topologyName": "t"})
    result = scheduled(topology, flavor, *kueue_team("a"), first)
    assert "a/a" in result.placement.pending
    assert "a/w" in result.doubts


def waiting_workload(cpu, **spec):
    """It is unreadable, and has three pods in a queue of its own."""
    return workload({"minCount": 9, "template": {"spec": pod_spec(cpu, **spec)}}, admission=None)


def broken_job(**status):
    return stored("batch/v1", "Job", "j", spec={"parallelism": "many", "template": {"spec": pod_spec()}}, status=status)


def waiting_volcano_gang():
    group, pod = volcano_gang(minMember="many")
    return [group, pod | {"spec": pod_spec(8, schedulerName="volcano")}]


ON_N1, ON_N2 = {"nodeSelector": {HOST: "n1"}}, {"nodeSelector": {HOST: "n2"}}
PINNED = [*UNDER_KUEUE[:-1], job("b", {"kueue.x-k8s.io/queue-name": "q"}, **ON_N2)]
WITHOUT_A = [each for each in PINNED if each != kueue_team("a")[-1]]


@pytest.mark.parametrize(
    ("objects", "is_doubted"),
    [
        ([*PLAIN, stored("v1", "Pod", "p", spec=pod_spec("lots"))], True),
        ([*PLAIN, broken_job()], True),
        ([*PLAIN, broken_job(conditions=[{"type": "Failed", "status": "True"}])], False),
        ([*UNDER_VOLCANO, *waiting_volcano_gang()], True),
        ([*WITHOUT_A, waiting_workload(3, **ON_N2)], True),
        ([*WITHOUT_A, waiting_workload(1, **ON_N2)], False),
        ([*WITHOUT_A, waiting_workload(3, **ON_N1)], False),
        ([*PINNED, waiting_workload(3, **ON_N1)], True),
    ],
    ids=["Pod", "Job", "failed Job", "PodGroup", "Workload", "room for all", "other node", "through a third gang"],
)
def test_a_rival_for_the_nodes_is_doubted_but_still_fits_alone(scheduled, tmp_path, objects, is_doubted):
    assert ("b/b" in scheduled(*objects).doubts) == is_doubted
    file = tmp_path / "cluster.json"
    assert str(gangproof.explain_pending(file, "b/b")).startswith("UNKNOWN" if is_doubted else "FITS")
    assert str(gangproof.explain_pending(file, "b/b", alone=True)).startswith("FITS")


def test_an_unreadable_job_may_evict_a_part_of_a_gang(scheduled):
    group, pod = volcano_gang(minMember=2)
    second = pod | {"metadata": pod["metadata"] | {"name": "q", "uid": "q"}}
    cluster = scheduled(stored(VOLCANO, "Queue", "a", spec={}), group, pod, second, broken_job()).snapshot
    assert any("Job default/j" in doubt for doubt in Support(cluster, cluster.caveats).eviction_doubts())


def test_an_unreadable_job_may_be_waiting(tmp_path):
    broken = stored("batch/v1", "Job", "j", spec={"parallelism": "many", "template": {"spec": pod_spec()}})
    (tmp_path / "cluster.json").write_text(json.dumps([node(), broken]))
    assert gangproof.explain_pending(tmp_path / "cluster.json").has_unread_work


@pytest.mark.parametrize(
    ("objects", "gangs", "doubted"),
    [
        ([stored("v1", "Pod", "p", spec=pod_spec("lots", nodeName="n1"))], (), {"a/a"}),
        ([stored("v1", "Pod", "p", spec=pod_spec("lots", nodeName="n1"))], ("b/b",), set()),
        ([broken_job()], (), {"a/a", "b/b"}),
        ([broken_job()], ("b/b",), set()),
    ],
)
def test_a_placement_is_not_called_optimal_if_it_may_lack_its_room(scheduled, tmp_path, objects, gangs, doubted):
    scheduled(*PLAIN, *objects)
    result = gangproof.place(tmp_path / "cluster.json", gangs=gangs)
    assert set(result.doubts) == doubted
    assert str(result).startswith("UNKNOWN" if doubted else "OPTIMAL")
