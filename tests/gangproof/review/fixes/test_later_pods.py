"""A service can take the node of a Job's succeeded pod. The Job then keeps its quota for ever."""

import pytest

from tests.gangproof.review.fixes.test_operator_rules import outlooks
from tests.helpers.gangproof.fix_objects import (
    job,
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod_spec,
    pods_of,
    saved,
    stored,
    yunikorn_conf,
)

NODES = [
    node(2, "n1", {"pool": "a", "host": "n1"}),
    node(8, "n2", {"pool": "a", "host": "n2"}),
    node(4, "n3", {"pool": "b"}),
]
OTHER = stored(job("other", 1, cpu=8))


def service(selector, labels=None, **spec):
    pod = pod_spec(2, nodeSelector=selector, restartPolicy="Always", **spec)
    template = {"metadata": {"labels": {"app": "serve", **(labels or {})}}, "spec": pod}
    return obj("apps/v1", "Deployment", "serve", spec={"replicas": 1, "template": template})


def sweep(found, completions, nodes):
    found = stored(found)
    found["spec"] |= {"completions": completions, "completionMode": "NonIndexed"}
    return [found, *pods_of(found, nodes)]


def outlook(tmp_path, *objects):
    found = outlooks(saved(tmp_path, [*NODES, OTHER, *pods_of(OTHER, ["n2"]), *objects]))
    return next(each for name, each in found.items() if "train" in name)


def under_kueue(completions, nodes):
    running = sweep(kueue_job("sweep", len(nodes), cpu=2, nodeSelector={"host": "n1"}), completions, nodes)
    return [*kueue_queues(2 * len(nodes)), *running, kueue_job("train", 2, nodeSelector={"pool": "b"})]


SERVICES = pytest.mark.parametrize(("selector", "expected"), [({"pool": "a"}, "unknown"), ({"host": "n2"}, "wait")])


@SERVICES
@pytest.mark.parametrize("nodes", [["n1"], ["n1", ""]])
def test_later_pods_keep_the_quota_of_kueue(tmp_path, nodes, selector, expected):
    assert outlook(tmp_path, *under_kueue(10, nodes), service(selector)) == expected


@pytest.mark.extended
@SERVICES
def test_an_evicted_service_can_take_the_node_too(tmp_path, selector, expected):
    rival = stored(service(selector))
    (replica,) = pods_of(rival, ["n2"])
    replica["metadata"]["ownerReferences"][0] |= {"apiVersion": "apps/v1", "kind": "Deployment"}
    high = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=10)
    urgent = job("urgent", 1, cpu=8, priorityClassName="high")
    objects = [*NODES, *under_kueue(10, ["n1"]), rival, replica, high, urgent]
    assert outlooks(saved(tmp_path, objects))["default/train"] == expected


@pytest.mark.extended
@pytest.mark.parametrize(("reclaims", "expected"), [(False, "unknown"), (True, "wait")])
def test_a_succeeded_pod_frees_quota_only_with_the_feature_gate(tmp_path, reclaims, expected):
    config = kueue_conf(featureGates={"ReclaimablePods": reclaims}, integrations={"frameworks": ["batch/job"]})
    assert outlook(tmp_path, config, *under_kueue(2, ["n1", ""]), service({"pool": "a"})) == expected


@SERVICES
def test_later_pods_keep_a_place_under_maxapplications(tmp_path, selector, expected):
    def queued(name, **selector):
        labels = {"applicationId": name, "queue": "root.a"}
        return job(name, 1, {"labels": labels}, cpu=2, schedulerName="yunikorn", nodeSelector=selector)

    config = yunikorn_conf({"name": "a", "maxapplications": 1}, {"name": "b"})
    rival = service(selector, {"applicationId": "serve", "queue": "root.b"}, schedulerName="yunikorn")
    running = sweep(queued("sweep", host="n1"), 10, ["n1"])
    assert outlook(tmp_path, config, *running, queued("train", pool="b"), rival) == expected
