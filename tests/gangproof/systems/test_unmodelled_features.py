"""If the input shows that a feature is in use which the model lacks, just the gangs that it can affect are in doubt."""

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.redact import redact
from tests.helpers.gangproof import claim_objects as claims
from tests.helpers.gangproof.generated_clusters import created_gang, gang, settings
from tests.helpers.gangproof.review_objects import obj, spec, written

NODES = [claims.machine("n1", cpu=4), claims.machine("n2", cpu=4)]
ON_N1, ON_N2 = ({"nodeSelector": {claims.HOST: name}} for name in ("n1", "n2"))


@pytest.fixture(params=["dump", "anonymized snapshot"])
def file(request, tmp_path):
    def write(*objects):
        if request.param != "dump":
            objects = anonymize({"objects": [redact(manifest) for manifest in objects]})["objects"]
        return written(tmp_path / "cluster.json", list(objects))

    return write


def scheduler(image):
    template = {"spec": {"containers": [{"name": "a", "image": image}]}}
    return obj("apps/v1", "Deployment", "scheduler", spec={"replicas": 0, "template": template})


def verdict(path, question):
    return verify(gangproof.load(path).cluster, questions=[question])[question].verdict


def growing(reason="Deferred", **changes):
    """A pod on n1 that has 1 CPU, and asks for 3."""
    container = {"name": "c", "resources": {"requests": {"cpu": "3"}}}
    status = {
        "phase": "Running",
        "conditions": [{"type": "PodResizePending", "status": "True", "reason": reason}],
        "containerStatuses": [{"name": "c", "resources": {"requests": {"cpu": "1"}}}],
    }
    pod_spec = {"containers": [container], "nodeName": "n1", "priority": 9} | changes
    return claims.stored(obj("v1", "Pod", "web", spec=pod_spec, status=status))


@pytest.mark.parametrize(
    ("release", "pod", "expected"),
    [
        ("1.38.0", growing(), Verdict.UNKNOWN),
        (None, growing(), Verdict.UNKNOWN),
        ("1.37.2", growing(), Verdict.HOLDS),
        ("1.38.0", growing("Infeasible"), Verdict.HOLDS),
        ("1.38.0", growing(priority=0), Verdict.HOLDS),
        ("1.38.0", growing(preemptionPolicy="Never"), Verdict.HOLDS),
        ("1.38.0", growing(nodeName="n2"), Verdict.HOLDS),
    ],
)
@pytest.mark.parametrize("system", ["kubernetes", "volcano"])
def test_a_deferred_resize_may_evict_a_part_of_a_gang(file, system, release, pod, expected):
    installed = [scheduler(f"kube-scheduler:v{release}")] if release else []
    path = file(*NODES, *settings(system), *created_gang(system, "train", ["n1"] * 3), pod, *installed)
    assert verdict(path, Question.BELOW_MINIMUM) is expected


def test_volcano_does_not_preempt_for_a_resize(file):
    objects = [*settings("volcano"), *created_gang("volcano", "train", ["n1"] * 3), growing(schedulerName="volcano")]
    assert verdict(file(*NODES, *objects), Question.BELOW_MINIMUM) is Verdict.HOLDS


@pytest.mark.parametrize(
    ("release", "pods", "where", "expected"),
    [
        ("1.37.2", 1, ON_N1, Verdict.VIOLATED),
        ("1.38.0", 1, ON_N1, Verdict.UNKNOWN),
        ("1.38.0", 5, ON_N2, Verdict.VIOLATED),
        ("1.38.0", 1, ON_N2, Verdict.HOLDS),
    ],
)
def test_a_deferred_resize_may_evict_the_service_that_blocks_a_gang(file, release, pods, where, expected):
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "cache", "controller": True}
    large = {"containers": [{"name": "c", "resources": {"requests": {"cpu": "3"}}}], "nodeName": "n1"}
    service = obj("v1", "Pod", "cache", {"ownerReferences": [owner]}, spec=large, status={"phase": "Running"})
    pod = growing()
    pod["metadata"]["ownerReferences"] = [owner | {"name": "web"}]
    waiting = gang("kubernetes", "train", pods, **where)
    path = file(*NODES, service, pod, *waiting, scheduler(f"kube-scheduler:v{release}"))
    assert verdict(path, Question.NEVER_STARTS) is expected


@pytest.mark.parametrize(
    ("key", "value", "is_claimed", "in_doubt"),
    [
        ("nodeAllocatableResources", {"cpu": {"mapping": {"deviceMultiplier": "4"}}}, True, 2),
        ("nodeAllocatableResourceMappings", {"cpu": {"allocationMultiplier": "4"}}, True, 2),
        ("nodeAllocatableResources", {"cpu": {"mapping": {"deviceMultiplier": "4"}}}, False, 0),
        ("nodeAllocatableResources", {}, True, 0),
    ],
)
def test_a_claimed_device_may_take_the_cpus_of_its_node(file, key, value, is_claimed, in_doubt):
    devices = claims.device_slice("n1", 1)
    devices["spec"]["devices"][0][key] = value
    gangs = [
        *gang("kubernetes", "claiming", 1, **ON_N1, **(claims.FROM_TEMPLATE if is_claimed else {})),
        *gang("kubernetes", "beside", 1, **ON_N1),
        *gang("kubernetes", "elsewhere", 1, **ON_N2),
    ]
    result = gangproof.schedule(file(*NODES, devices, claims.device_class(), claims.claim_template(), *gangs))
    elsewhere = {
        each.application for each in result.placement.assignments if each.node == result.snapshot.nodes[1].name
    }
    assert len(result.placement.admitted) == 3
    assert len(result.doubts) == in_doubt
    assert elsewhere.isdisjoint(result.doubts)


@pytest.mark.parametrize(
    "status",
    [
        {"extraNodeAllocatableResources": [{"containerName": "", "requests": {"cpu": "3"}, "limits": {}}]},
        {"nodeAllocatableResourceClaimStatuses": [{"resourceClaimName": "cpus", "resources": {"cpu": "3"}}]},
    ],
)
@pytest.mark.parametrize(("where", "is_in_doubt"), [(ON_N1, True), (ON_N2, False)])
def test_a_running_pod_may_hold_cpus_through_a_claim(file, status, where, is_in_doubt):
    holder = claims.stored(obj("v1", "Pod", "pinned", spec=spec(nodeName="n1"), status={"phase": "Running", **status}))
    result = gangproof.schedule(file(*NODES, holder, *gang("kubernetes", "train", 2, **where)))
    assert result.placement.admitted
    assert bool(result.doubts) is is_in_doubt


@pytest.mark.parametrize(
    ("release", "level", "has_placeholders", "expected"),
    [
        ("1.7.0", "restricted", False, Verdict.UNKNOWN),
        ("1.8.0", "restricted", False, Verdict.UNKNOWN),
        ("1.9.0", "restricted", False, Verdict.HOLDS),
        ("1.8.0", "baseline", False, Verdict.HOLDS),
        ("1.8.0", "restricted", True, Verdict.HOLDS),
    ],
)
def test_pod_security_may_refuse_the_placeholders_of_an_older_yunikorn(
    file, release, level, has_placeholders, expected
):
    """Without placeholders, 8 of the 9 pods would start."""
    namespace = obj("v1", "Namespace", "default", {"labels": {"pod-security.kubernetes.io/enforce": level}})
    objects = created_gang("yunikorn", "train", [""] * 9)
    for pod in objects:
        pod["metadata"]["annotations"]["yunikorn.apache.org/schedulingPolicyParameters"] = "gangSchedulingStyle=Hard"
    pods = objects if has_placeholders else objects[9:]
    path = file(*NODES, namespace, *settings("yunikorn"), *pods, scheduler(f"yunikorn:scheduler-{release}"))
    assert verdict(path, Question.BELOW_MINIMUM) is expected
