"""What an eviction costs. Every node has 8 GPUs, and `train` needs a whole one."""

import itertools

import pytest

import gangproof as gp
from bench.live.client import make
from reference.cluster.harm import Harm, harm_by_pod
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.fragmented import SYSTEMS, advised, budget, evicted, stranded, work

pytestmark = pytest.mark.extended

FROM_THE_WORST = {
    "ends": ("{}", {"kind": "Pod"}),
    "outages": ("{}", {}),
    "critical": ("{}2", {"pod": {"priorityClassName": "system-cluster-critical"}}),
    "interrupts": ("{}2", {"kind": "Job"}),
    "loses_local_data": ("{}2", {"pod": {"volumes": [{"name": "data", "emptyDir": {}}]}}),
    "loses_progress": ("{}", {"kind": "Job"}),
    "": ("{}2", {}),
}


def fixed(node):
    return work("fixed", node, is_protected=True)


def harms(plan):
    return {key: names for key, names in plan["harm"].items() if names}


@pytest.mark.parametrize("nodes", ["01", "10"])
@pytest.mark.parametrize(("worse", "lesser"), list(itertools.pairwise(FROM_THE_WORST)))
def test_the_lesser_harm_is_chosen_and_named(cluster, worse, lesser, nodes):
    def harmed(name, harm, node):
        layout, options = FROM_THE_WORST[harm]
        return work(name, layout.format(node), **options)

    plan = advised(cluster(3, harmed("worse", worse, nodes[0]), harmed("lesser", lesser, nodes[1]), fixed("2")))
    assert (evicted(plan), harms(plan)) == (["lesser-0"], {lesser: ["ml/lesser"]} if lesser else {})


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize(("budgets", "sizes"), [([], [1, 1, 1]), ([budget("web", 3)], [2, 1])])
def test_a_service_keeps_a_ready_replica(cluster, system, budgets, sizes):
    plan = advised(cluster(2, work("web", "000"), fixed("1"), objects=budgets, system=system))
    assert ([len(batch["pods"]) for batch in plan["turns"]], harms(plan)) == (sizes, {})


def test_a_replica_that_is_not_ready_does_not_serve(cluster):
    objects = cluster(2, fixed("1"), work("web", "01"))
    objects.pods[-1]["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
    assert harms(advised(objects)) == {"outages": ["ml/web"]}


@pytest.mark.parametrize(("groups", "is_outage"), [("00", True), ("01", False)])
def test_the_replica_of_a_leader_worker_set_is_a_group(cluster, groups, is_outage):
    objects = cluster(2, work("llm", "01"))
    for pod, group in zip(objects.pods[-2:], groups, strict=True):
        labels = {"leaderworkerset.sigs.k8s.io/name": "llm", "leaderworkerset.sigs.k8s.io/group-index": group}
        pod["metadata"]["labels"] |= labels
        pod["metadata"]["ownerReferences"] = [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "llm"}]
    assert (harm_by_pod(gp.load(objects.written()).cluster)["ml/llm-0"] is Harm.OUTAGE) == is_outage


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("defaults", "moved"), [({}, []), ({"memory": "16Gi"}, ["web-0"])])
def test_a_pod_stays_that_lacks_the_limit_which_a_later_quota_demands(cluster, defaults, moved):
    quota = make("v1", "ResourceQuota", "later", "ml", spec={"hard": {"limits.memory": "9Ti"}})
    limit = make("v1", "LimitRange", "later", "ml", spec={"limits": [{"type": "Container", "default": defaults}]})
    containers = [{"name": "main", "resources": {"limits": {"nvidia.com/gpu": "1"}}}]
    objects = cluster(2, work("web", "01", pod={"containers": containers}), fixed("1"), objects=[quota, limit])
    assert evicted(advised(objects)) == moved
    assert bool(gp.what_if(objects.written(), drain=["gpu-0"]).lost) == (not moved)


def with_refused_pod(cluster, system, kind, *others):
    limit = make("v1", "LimitRange", "later", "ml", spec={"limits": [{"type": "Container", "min": {"cpu": "10"}}]})
    return cluster(2, work("small", "0", kind=kind), *others, objects=[limit], system=system)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("kind", ["Deployment", "Job"])
def test_a_pod_that_would_be_refused_stays(cluster, system, kind):
    file = with_refused_pod(cluster, system, kind, work("large", "11", 2, "Job")).written()
    found = stranded(file)
    assert evicted(found) == evicted(found["advised_plan"]) == ["large-0", "large-1"]
    drained = gp.what_if(file, drain=["gpu-0"])
    assert ["small" in name for name in drained.lost] == [True]
    assert any("LimitRange ml/later" in caveat.text for caveat in drained.caveats)


def test_a_refusal_is_the_obstacle(cluster):
    plan = advised(with_refused_pod(cluster, "kubernetes", "Deployment", work("other", "1")))
    assert (plan["turns"], "LimitRange ml/later" in plan["obstacle"]) == ([], True)


SPREAD = {"topologyKey": "kubernetes.io/hostname", "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}


@pytest.mark.parametrize(
    ("pod", "named"),
    [
        ({"volumes": [{"name": "data", "hostPath": {"path": "/data"}}]}, "hostPath"),
        ({"topologySpreadConstraints": [SPREAD | {"labelSelector": {"matchLabels": {"app": "web"}}}]}, "topology"),
    ],
)
def test_the_reason_of_a_fixed_pod_is_given(cluster, pod, named):
    report = gp.compare(cluster(2, work("web", "01", pod=pod)).written(), witness=False)
    assert named in printed(report).partition("ml/web-0")[2].partition(".")[0]
