"""A policy can stop a gang through a request that a controller makes on the way to a pod, or to its eviction."""

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy
from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redact
from reference.manifests import System
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import created_gang, gang, owned_by_job, settings
from tests.helpers.gangproof.policy_objects import policy
from tests.helpers.gangproof.review_objects import obj
from tests.helpers.gangproof.sample_clusters import read

TEMPLATE = {"spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "1"}}}]}}
ONE_POD = {"replicas": 1, "template": TEMPLATE}
RAY = obj("ray.io/v1", "RayCluster", "g", spec={"headGroupSpec": {"template": TEMPLATE}})
SCALING_RAY = RAY | {"spec": RAY["spec"] | {"enableInTreeAutoscaling": True}}
MPI = obj("kubeflow.org/v2beta1", "MPIJob", "g", spec={"mpiReplicaSpecs": {"Launcher": ONE_POD}})
TORCH = obj("kubeflow.org/v1", "PyTorchJob", "g", spec={"pytorchReplicaSpecs": {"Master": ONE_POD}})


def volcano_job(*plugins):
    [job] = gang("volcano", "g", 2)
    job["spec"]["plugins"] = {name: [] for name in plugins}
    return job


def outlooks(objects, system):
    cluster = read(objects, System(system))
    return [found.outlook for found in prospects(cluster, default_policy(cluster), time_limit=600).pending]


@pytest.mark.parametrize(
    ("job", "group", "resource", "applies"),
    [
        (RAY, "", "services", True),
        (RAY, "rbac.authorization.k8s.io", "roles", False),
        (SCALING_RAY, "rbac.authorization.k8s.io", "roles", True),
        (MPI, "", "secrets", True),
        (TORCH, "", "services", True),
        (TORCH, "", "secrets", False),
        (volcano_job("env"), "", "services", False),
        (volcano_job("ssh"), "", "secrets", True),
        (volcano_job("pytorch"), "networking.k8s.io", "networkpolicies", True),
    ],
)
def test_a_policy_may_refuse_what_a_controller_creates_before_the_pods(job, group, resource, applies):
    system = "volcano" if job["kind"] == "Job" else "kubernetes"
    own, binding = policy(resource)
    own["spec"]["matchConstraints"]["resourceRules"][0]["apiGroups"] = [group]
    node = machine("n1", "a", 2)
    node["status"]["allocatable"]["memory"] = "1Gi"  # for the container of Ray's autoscaler
    objects = [node, *settings(system), job, own, binding]
    anonymous = Snapshot({"all": list(map(redact, objects))}).anonymized().objects["all"]
    assert outlooks(objects, system) == outlooks(anonymous, system) == ([Outlook.UNKNOWN] if applies else [])


def test_a_job_whose_pods_exist_has_its_service():
    job, *others = owned_by_job("volcano", "g", ["", ""])
    job["spec"]["plugins"] = {"svc": []}
    assert not outlooks([machine("n1", "a", 2), *settings("volcano"), job, *others, *policy("services")], "volcano")


def test_volcano_must_annotate_the_pods_that_name_no_group():
    template = {"spec": TEMPLATE["spec"] | {"schedulerName": "volcano"}}
    plain = obj("batch/v1", "Job", "g", spec={"template": template})
    objects = [machine("n1", "a", 2), *settings("volcano"), *policy("pods", "UPDATE")]
    assert outlooks([*objects, plain], "volcano") == [Outlook.UNKNOWN]
    assert not outlooks([*objects, volcano_job()], "volcano")
    assert not outlooks([*objects, *created_gang("volcano", "g", [""])], "volcano")


def test_a_ray_job_keeps_its_room_if_its_cluster_cannot_be_deleted():
    own, binding = policy("rayclusters", "DELETE")
    own["spec"]["matchConstraints"]["resourceRules"][0]["apiGroups"] = ["ray.io"]
    owner = obj("ray.io/v1", "RayJob", "r", spec={"shutdownAfterJobFinishes": True, "rayClusterSpec": RAY["spec"]})
    owner["spec"]["submissionMode"] = "HTTPMode"
    head = obj("v1", "Pod", "head", spec=TEMPLATE["spec"] | {"nodeName": "n1"}, status={"phase": "Running"})
    head["metadata"]["labels"] = {"ray.io/node-type": "head", "ray.io/group": "headgroup"}
    head["metadata"]["ownerReferences"] = [{"kind": "RayJob", "name": "r", "controller": True}]
    objects = [machine("n1", "a", 2), owner, head, *created_gang("kubernetes", "next", ["", ""])]
    assert outlooks(objects, "kubernetes") == [Outlook.WAIT]
    assert outlooks([*objects, own, binding], "kubernetes") == [Outlook.UNKNOWN]


def test_a_victim_stays_if_its_status_cannot_be_updated():
    urgent = created_gang("kubernetes", "urgent", [""])
    for manifest in urgent:
        manifest["spec"]["priority"] = 9
    objects = [machine("n1", "a", 2), *created_gang("kubernetes", "old", ["n1", "n1"]), *urgent]
    assert not outlooks(objects, "kubernetes")
    assert outlooks([*objects, *policy("pods/status", "UPDATE")], "kubernetes") == [Outlook.UNKNOWN]
