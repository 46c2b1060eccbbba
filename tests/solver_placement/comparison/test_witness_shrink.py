"""Whatever is taken from a cluster on the way to a witness, the policy can still be asked about it."""

import json
from dataclasses import replace

import pytest
from hypothesis import example, given

import gangproof
from reference.cluster import (
    Application,
    Cluster,
    GangState,
    GangStatus,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.features import Feature, features
from solver_placement.comparison.shrink import fewer_members, fewer_task_groups, passes
from tests.helpers.reference.rich_clusters import rich_clusters

RIGID = Application("job", "root", (TaskGroup("worker", 2, Resources(vcore=1), size=2),), min_members=2)


@pytest.mark.extended
@given(rich_clusters(frozenset({Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.COMPOSITE})))
@example(Cluster((), QueueTree(Queue("root")), (RIGID,)))
def test_every_candidate_is_a_good_cluster_without_new_rules(cluster: Cluster) -> None:
    def judge(candidate: Cluster) -> bool:
        assert candidate.problems() == []
        assert features(candidate) <= features(cluster)
        return False

    for shrink in passes():
        shrink(cluster, judge)


def manifest(api, kind, name, spec, **metadata):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def pods(cpu):
    return {"spec": {"containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": cpu}}}]}}


def volcano_job(minimum, *tasks):
    tasks = [{"name": f"t{i}", "replicas": n, "template": pods(str(i + 1))} for i, n in enumerate(tasks)]
    return [manifest("batch.volcano.sh/v1alpha1", "Job", "job", {"minAvailable": minimum, "tasks": tasks})]


def kueue_job(count):
    api, spec = "kueue.x-k8s.io/v1beta1", {"parallelism": count, "suspend": True, "template": pods("1")}
    flavor = {"name": "any", "resources": [{"name": "cpu", "nominalQuota": 9}]}
    quota = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [flavor]}]}
    return [
        manifest(api, "ResourceFlavor", "any", {}),
        manifest(api, "ClusterQueue", "all", quota),
        manifest(api, "LocalQueue", "own", {"clusterQueue": "all"}),
        manifest("batch/v1", "Job", "job", spec, labels={"kueue.x-k8s.io/queue-name": "own"}),
    ]


@pytest.fixture
def load(tmp_path):
    def read(objects):
        node = {**manifest("v1", "Node", "n", {}), "status": {"allocatable": {"cpu": "9", "pods": "9"}}}
        (path := tmp_path / "cluster.json").write_text(json.dumps({"kind": "List", "items": [node, *objects]}))
        return gangproof.load(path).cluster

    return read


@pytest.mark.parametrize(
    ("shrink", "large", "small"),
    [
        (fewer_members, volcano_job(3, 3), volcano_job(1, 1)),
        (fewer_members, volcano_job(5, 3, 2), volcano_job(2, 1, 1)),
        (fewer_task_groups, volcano_job(4, 2, 2), volcano_job(2, 2)),
        (fewer_members, kueue_job(3), kueue_job(1)),
    ],
)
def test_a_shrunk_gang_is_the_gang_of_a_smaller_manifest(load, shrink, large, small):
    before, expected = load(large), load(small)
    first = before.applications[0].task_groups[0].name
    shrunk = shrink(before, lambda each: each.applications[0].task_groups[0].name == first)
    assert shrunk.applications[0].min_resources == expected.applications[0].min_resources
    assert [s.minimum for s in shrunk.statuses] == [s.minimum for s in expected.statuses]
    assert shrunk.settings.kueue == expected.settings.kueue
    if expected.settings.volcano:
        (own,), (other,) = (each.settings.volcano.pod_groups for each in (shrunk, expected))
        assert own.min_task_member == other.min_task_member


def test_a_partly_placed_gang_keeps_its_pods_or_stops_waiting():
    whole = Application("job", "root", (TaskGroup("worker", 4, Resources(vcore=1)),), min_resources=Resources(vcore=4))
    rest = replace(whole, task_groups=(TaskGroup("worker", 2, Resources(vcore=1)),))
    bound = tuple(
        RunningPod(name=n, node=n, queue="root", resources=Resources(vcore=1), application="job") for n in "ab"
    )
    nodes = tuple(Node(name, Resources(vcore=2)) for name in "ab")
    statuses = (GangStatus(whole, GangState.PARTLY_PLACED, 4),)
    cluster = Cluster(nodes, QueueTree(Queue("root")), (rest,), bound, statuses=statuses)
    for shrink in passes():
        shrunk = shrink(cluster, lambda each: bool(each.applications))
        assert (shrunk.applications, shrunk.running) == ((rest,), bound)
