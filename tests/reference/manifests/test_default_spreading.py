"""Which pods the default constraints of PodTopologySpread spread, and from which peers."""

import json

import pytest

import gangproof
from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redact
from gangproof.review.snapshots.result import Missing
from reference.cluster import Effect
from reference.cluster.reasons import CaveatCode
from reference.cluster.spreading import NO_PEERS
from reference.errors import InputError
from reference.framework.neighbourhood import selects
from reference.manifests import System
from tests.helpers.gangproof.generated_clusters import TAKEN_AT
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.reference.spreading_objects import (
    HOSTNAME,
    ZONE,
    make,
    node,
    owner,
    pod,
    random_objects,
    service,
    template,
)

NODES = [node("n1"), node("n2")]
WEB = {"app": "web"}


def groups_of(objects, system=System.KUBERNETES, nodes=NODES):
    return [group for gang in read([*nodes, *objects], system).applications for group in gang.task_groups]


def peer_counts(objects, system=System.KUBERNETES):
    """Return, for each waiting task group, how many waiting or bound pods its selector counts."""
    cluster = read([*NODES, *objects], system)
    groups = [group for gang in cluster.applications for group in gang.task_groups]
    pods = [group.neighbours for group in groups for _ in range(group.max_pods)]
    pods += [bound.neighbours for bound in (*cluster.running, *cluster.foreign)]
    selectors = (group.neighbours.default_spread for group in groups)
    return [sum(selects(selector, other) for other in pods) if selector else 0 for selector in selectors]


def job(name="web", labels=WEB, **more):
    return make("batch/v1", "Job", name, spec={"parallelism": 3, "template": template(labels, **more)})


def job_set(**spec):
    jobs = [{"name": "a", "replicas": 3, "template": {"spec": {"template": template({})}}}]
    return make("jobset.x-k8s.io/v1alpha2", "JobSet", "set", spec={"replicatedJobs": jobs, **spec})


def volcano_job(*plugins):
    tasks = [{"name": "a", "replicas": 3, "template": template({})}]
    spec = {"tasks": tasks, "plugins": {name: [] for name in plugins}, "schedulerName": "default-scheduler"}
    return make("batch.volcano.sh/v1alpha1", "Job", "job", spec=spec)


def kubeflow(version, kind, key):
    return make(
        f"kubeflow.org/{version}", kind, "job", spec={key: {"Worker": {"replicas": 3, "template": template({})}}}
    )


def ray_cluster(hosts):
    workers = {"groupName": "g", "replicas": 2, "numOfHosts": hosts, "template": template({})}
    spec = {"headGroupSpec": {"template": template({})}, "workerGroupSpecs": [workers]}
    return make("ray.io/v1", "RayCluster", "ray", spec=spec)


def leader_worker_set(**more):
    spec = {"replicas": 2, "leaderWorkerTemplate": {"size": 3, "workerTemplate": template({})}, **more}
    return make("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "lws", spec=spec)


OWN_RULE = [{"maxSkew": 1, "topologyKey": HOSTNAME, "whenUnsatisfiable": "DoNotSchedule"}]
CASES = {
    "Deployment": ([owner("Deployment", "web", WEB, 3)], {3}),
    "StatefulSet": ([owner("StatefulSet", "web", WEB, 3)], {3}),
    "one replica": ([owner("Deployment", "web", WEB, 1)], {0}),
    "own constraints": ([owner("Deployment", "web", WEB, 3, topologySpreadConstraints=OWN_RULE)], {0}),
    "Job": ([job()], {0}),
    "Job with a Service": ([job(), service("web", WEB)], {3}),
    "a Service of two Jobs": ([job(), job("other"), service("web", WEB)], {6}),
    "Service and owner intersect": ([job(), owner("Deployment", "d", WEB, 2), service("web", WEB)], {5, 2}),
    "a Service elsewhere": ([job(), service("web", WEB, "other")], {0}),
    "Services without selectors": ([job(), service("a", None), service("b", {})], {0}),
    "an unreadable Service": ([job(), service("a", ["app"]), service("web", WEB)], {3}),
    "an owner that is not in the input": ([pod(f"p{i}", WEB, ("ReplicationController", "web")) for i in "12"], {2}),
    "JobSet": ([job_set()], {3}),
    "JobSet without a Service": ([job_set(network={"enableDNSHostnames": False})], {0}),
    "Volcano Job": ([volcano_job("env")], {0}),
    "Volcano Job with svc": ([volcano_job("svc")], {3}),
    "Volcano Job with pytorch": ([volcano_job("pytorch")], {3}),
    "MPIJob": ([kubeflow("v2beta1", "MPIJob", "mpiReplicaSpecs")], {3}),
    "PyTorchJob": ([kubeflow("v1", "PyTorchJob", "pytorchReplicaSpecs")], {0}),
    "RayCluster": ([ray_cluster(1)], {0}),
    "RayCluster with several hosts": ([ray_cluster(2)], {0, 4}),
    "LeaderWorkerSet": ([leader_worker_set()], {2, 3}),
    "a Service for each group": ([leader_worker_set(networkConfig={"subdomainPolicy": "UniquePerReplica"})], {0, 3}),
}


@pytest.mark.parametrize("case", CASES)
def test_peers_in_manifests_and_in_their_anonymized_snapshot(case):
    objects, expected = CASES[case]
    assert set(peer_counts(objects)) == expected
    anonymous = Snapshot({"all": [redact(obj) for obj in objects]}).anonymized()
    assert set(peer_counts(anonymous.objects["all"])) == expected


def test_a_stateful_set_of_another_api_group_does_not_spread():
    pods = [pod(f"web-{i}", WEB, ("StatefulSet", "web")) for i in range(2)]
    for member in pods:
        member["metadata"]["ownerReferences"][0]["apiVersion"] = "apps.kruise.io/v1beta1"
    assert peer_counts(pods) == [0, 0]


def test_new_replicas_join_the_pods_of_their_replica_set():
    labels = WEB | {"pod-template-hash": "abc"}
    running = [pod(f"web-abc-{i}", labels, ("ReplicaSet", "web-abc"), on="n1") for i in range(2)]
    assert peer_counts([owner("Deployment", "web", WEB, 3), *running]) == [3]


def test_a_service_for_one_pod_matters_only_if_some_nodes_lack_a_zone():
    objects = [pod("a", WEB), service("web", WEB)]
    assert [group.neighbours.default_spread for group in groups_of(objects)] == [()]
    mixed = [node("n1", zone="a"), node("n2")]
    assert [group.neighbours.default_spread for group in groups_of(objects, nodes=mixed)] == [NO_PEERS]


def test_a_stored_kueue_workload_has_the_peers_of_its_pods():
    spec = {"queueName": "q", "podSets": [{"name": "a", "count": 3, "template": template({})}]}
    workload = make("kueue.x-k8s.io/v1beta1", "Workload", "w", spec=spec)
    workload["metadata"]["ownerReferences"] = [{"kind": "JobSet", "name": "set"}]
    managed = job_set(suspend=True)
    managed["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": "q"}
    [status] = read([*NODES, managed, workload], System.KUEUE).statuses
    [group] = status.definition.task_groups
    assert status.kind == "Workload"
    assert group.neighbours.default_spread
    assert selects(group.neighbours.default_spread, group.neighbours)


def configured(**arguments):
    profile = {"pluginConfig": [{"name": "PodTopologySpread", "args": arguments}]}
    configuration = {"kind": "KubeSchedulerConfiguration", "profiles": [profile]}
    config_map = make("v1", "ConfigMap", "scheduler", data={"config.yaml": json.dumps(configuration)})
    return [*NODES, job(), config_map]


SOFT, HARD = (
    {"topologyKey": ZONE, "maxSkew": 2, "whenUnsatisfiable": when} for when in ("ScheduleAnyway", "DoNotSchedule")
)


@pytest.mark.parametrize(
    ("arguments", "expected", "effects"),
    [
        ({"defaultingType": "System"}, None, []),
        ({"defaultingType": "List"}, (), []),
        ({"defaultingType": "List", "defaultConstraints": [SOFT]}, ((ZONE, 2),), []),
        ({"defaultingType": "List", "defaultConstraints": [SOFT, HARD]}, ((ZONE, 2),), [Effect.BLOCKS]),
        ({"defaultingType": "<removed>"}, None, [Effect.NONE]),
        ({"defaultingType": "<removed>", "defaultConstraints": []}, (), [Effect.NONE]),
        ({"defaultingType": "<removed>", "defaultConstraints": "<removed>"}, (), [Effect.BLOCKS]),
    ],
)
def test_default_constraints_of_a_profile(arguments, expected, effects):
    objects = configured(**arguments)
    for version in (objects, [redact(obj) for obj in objects]):
        cluster = read(version, System.KUBERNETES)
        assert cluster.settings.kubernetes.profile.default_spread == expected
        assert [caveat.effects for caveat in cluster.caveats if "PodTopologySpread" in caveat.subject] == effects


def test_an_unknown_defaulting_type_is_an_error():
    with pytest.raises(InputError, match="System or List"):
        read(configured(defaultingType="None"), System.KUBERNETES)


@pytest.mark.parametrize("age", ["new", "old role", "old snapshot"])
def test_a_snapshot_without_services_keeps_its_answer_with_a_caveat(age, tmp_path):
    missing = (Missing("services", "Forbidden", ""),) if age == "old role" else ()
    snapshot = json.loads("".join(Snapshot({"all": [*NODES, pod("a", WEB)]}, missing, TAKEN_AT).lines()))
    if age == "old snapshot":
        del snapshot["metadata"]["gangproof.dev/with-services"]
    file = tmp_path / "cluster.json"
    file.write_text(json.dumps(snapshot))
    codes = [caveat.code for caveat in gangproof.load(file).cluster.caveats]
    assert codes == ([] if age == "new" else [CaveatCode.SERVICES])
    assert gangproof.explain_pending(file).starting == ("default/a",)


def test_anonymized_snapshots_get_the_same_nodes():
    def places(objects):
        cluster = read(objects, System.KUBERNETES)
        order = sorted(machine.name for machine in cluster.nodes)
        return [order.index(cell.node) for cell in gangproof.schedule(cluster).placement.assignments]

    for seed in range(8):
        objects = [obj for obj in random_objects(seed) if obj["kind"] != "ReplicationController"]
        assert places(Snapshot({"all": [redact(obj) for obj in objects]}).anonymized().objects["all"]) == places(
            objects
        )
