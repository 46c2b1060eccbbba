"""Kueue from manifests to a validated placement: reasons, caveats, and the validator's check of flavors."""

from dataclasses import replace
from typing import Any

import pytest

from bench.peers.kueue.agreement import predict
from bench.peers.kueue.clusters import HOST, Object, config_map, kueue_object, pod_spec
from reference.cluster import Assignment, Eviction, EvictionRule, Placement, Reason, ReasonCode
from reference.cluster.placement import FlavorAssignment
from reference.framework import get_policy
from reference.framework.policy import PolicyRun
from reference.parsing.document import ManifestError
from reference.validate import Rule, validate


def queue(name: str, quotas: dict[str, int], limits: Object | None = None, **spec: Any) -> list[Object]:
    flavors = [
        {"name": f, "resources": [{"name": "cpu", "nominalQuota": n, **(limits or {})}]} for f, n in quotas.items()
    ]
    spec = {"cohortName": "all", "namespaceSelector": {}, **spec}
    spec["resourceGroups"] = [{"coveredResources": ["cpu"], "flavors": flavors}]
    return [
        kueue_object("ClusterQueue", name, spec, uid=name),
        kueue_object("LocalQueue", name, {"clusterQueue": name}),
    ]


def waiting(name: str, count: int, priority: int = 0, at: str = "q", **pod_set: Any) -> Object:
    pod_sets = [{"count": count, "template": {"spec": pod_spec({"cpu": 1})}, **pod_set}]
    return kueue_object("Workload", name, {"queueName": at, "priority": priority, "podSets": pod_sets})


def admitted(count: int, at: str = "q", topology: Object | None = None, **status: Any) -> list[Object]:
    """Return the Workload `old` in flavor a, with one bound pod."""
    assignment = {
        "flavors": {"cpu": "a"},
        "resourceUsage": {"cpu": count},
        "count": count,
        "topologyAssignment": topology,
    }
    status["admission"] = {"clusterQueue": at, "podSetAssignments": [assignment]}
    metadata = {"name": "old-0", "annotations": {"kueue.x-k8s.io/workload": "old"}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod_spec({"cpu": 1}, nodeName="a1")}
    return [waiting("old", count, at=at) | {"status": status}, pod]


def run(*objects: Object, topology: str | None = None, **settings: Any) -> PolicyRun:
    """Schedule on the nodes a1 and a2 of flavor a and b1 of flavor b, with 4 CPUs each."""
    base = [config_map(**settings), kueue_object("Topology", "hosts", {"levels": [{"nodeLabel": HOST}]})]
    base += [kueue_object("ResourceFlavor", f, {"nodeLabels": {"pool": f}, "topologyName": topology}) for f in "ab"]
    for name in ("a1", "a2", "b1"):
        metadata, status = (
            {"name": name, "labels": {"pool": name[0], HOST: name}},
            {"allocatable": {"cpu": 4, "memory": 8}},
        )
        base.append({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status})
    result = predict([*base, *objects])
    assert validate(result.cluster, result.placement) == []
    return result


def pods(result: PolicyRun) -> dict[str, int]:
    return {f"{a.application.removeprefix('default/')}@{a.node}": a.count for a in result.placement.assignments}


Q = queue("q", {"a": 4})
WITH_MEMORY = waiting("w", 1, template={"spec": pod_spec({"cpu": 1, "memory": 1})})


@pytest.mark.parametrize(
    ("objects", "code", "details"),
    [
        ([*queue("q", {"a": 1}), *queue("r", {"b": 9})], ReasonCode.QUOTA, {"flavor": "a", "available": 1000}),
        (queue("q", {"a": 1, "b": 1}), ReasonCode.QUOTA, {"needed": 2000}),
        ([*Q, *admitted(3)], ReasonCode.QUOTA_HELD, {"holder": "default/old", "available": 1000}),
        (
            [*queue("q", {"a": 4}, queueingStrategy="StrictFIFO"), waiting("big", 5)],
            ReasonCode.QUEUE_ORDER,
            {"blocker": "default/big"},
        ),
        (queue("q", {"a": 4}, stopPolicy="Hold"), ReasonCode.QUEUE_CLOSED, {}),
        (queue("q", {"a": 4}, namespaceSelector=None), ReasonCode.REJECTED, {}),
        (queue("q", {"a": 4, "gone": 4}), ReasonCode.MISSING_OBJECT, {}),
        ([], ReasonCode.MISSING_QUEUE, {"queue": "q"}),
    ],
)
def test_reasons_name_the_cause(objects: list[Object], code: ReasonCode, details: Object) -> None:
    reason = Reason.of(run(*objects, waiting("w", 2)).placement.pending["default/w"])
    assert reason.code is code
    assert details.items() <= reason.details.items()


def test_an_unknown_topology_level_costs_only_its_workload() -> None:
    result = run(*Q, waiting("w", 1, topologyRequest={"required": "zone"}), waiting("v", 1), topology="hosts")
    assert Reason.of(result.placement.pending["default/w"]).code is ReasonCode.REJECTED
    assert result.placement.admitted == ("default/v",)


def test_a_workload_keeps_a_flavor_whose_nodes_are_too_small() -> None:
    placement = run(*queue("q", {"b": 6, "a": 6}), waiting("w", 6)).placement
    assert (placement.admitted, placement.partial) == ((), (Assignment("default/w", "main", "b1", 4),))


@pytest.mark.parametrize(("at", "rule"), [("q", EvictionRule.PREEMPT), ("r", EvictionRule.RECLAIM)])
def test_evictions_name_the_preemptor_and_the_rule(at: str, rule: EvictionRule) -> None:
    own = queue("q", {"a": 4}, preemption={"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": "Any"})
    result = run(*own, *queue("r", {"a": 0}), *admitted(3, at), waiting("w", 2, priority=1))
    placement = result.placement
    assert (placement.admitted, placement.evictions) == (
        ("default/w",),
        (Eviction("default/old-0", "default/w", rule),),
    )
    for wrong in (replace(placement, released=()), replace(placement, evictions=())):
        assert [each.rule for each in validate(result.cluster, wrong)] == [Rule.FLAVOR]


def test_reclaimable_pods_return_their_quota() -> None:
    old = admitted(4, reclaimablePods=[{"name": "main", "count": 3}])
    assert run(*Q, *old, waiting("w", 3), waiting("v", 1)).placement.admitted == ("default/w",)


def test_a_workload_holds_its_quota_while_it_waits_for_an_admission_check() -> None:
    old, _ = admitted(4, admissionChecks=[{"name": "provision", "state": "Pending"}])
    pending = run(*Q, old, waiting("w", 1)).placement.pending
    assert [Reason.of(each).code for each in pending.values()] == [ReasonCode.GATED, ReasonCode.QUOTA_HELD]


@pytest.mark.parametrize(
    "stated",
    [
        {"domains": [{"values": ["a1"], "count": 3}, {"values": ["a2"], "count": 1}]},
        {
            "slices": [
                {
                    "domainCount": 2,
                    "valuesPerLevel": [{"individual": {"prefix": "a", "roots": ["1", "2"]}}],
                    "podCounts": {"individual": [3, 1]},
                }
            ]
        },
    ],
)
def test_missing_pods_follow_the_topology_assignment(stated: Object) -> None:
    old = admitted(4, topology={"levels": [HOST], **stated})
    assert pods(run(*Q, *old, topology="hosts")) == {"old@a1": 2, "old@a2": 1}


def test_only_excluded_resources_need_no_quota() -> None:
    assert not pods(run(*Q, WITH_MEMORY))
    assert pods(run(*Q, WITH_MEMORY, resources={"excludeResourcePrefixes": ["mem"]}))


def test_caveats_appear_only_where_a_field_is_used() -> None:
    assert run(*queue("q", {"a": 4}, preemption={"reclaimWithinCohort": "Any"}), waiting("w", 1)).caveats == ()
    result = run(*queue("q", {"a": 4}, admissionChecks=["c"]), waiting("w", 1), waitForPodsReady={"timeout": "1m"})
    assert {each.subject for each in result.caveats} == {"spec.admissionChecks"}


def test_a_policy_without_flavors_says_that_it_adds_them_up() -> None:
    one, two = (run(*queue("q", quotas), waiting("w", 2)).cluster for quotas in ({"a": 2}, {"a": 1, "b": 1}))
    exact, relaxed = map(get_policy("first-fit").run, (one, two))
    assert len(relaxed.caveats) == len(exact.caveats) + 1
    assert validate(relaxed.cluster, relaxed.placement) == []


def test_an_unknown_policy_is_an_error() -> None:
    objects = queue("q", {"a": 4}, preemption={"withinClusterQueue": "Any"})
    for each in objects:
        each["metadata"].pop("uid", None)  # in a live object it is a finding
    with pytest.raises(ManifestError, match="withinClusterQueue"):
        run(*objects)


@pytest.mark.parametrize(
    ("borrow", "lend", "flavor", "count", "node", "is_valid"),
    [
        (2, 2, "a", 3, "a1", True),
        (1, 2, "a", 3, "a1", False),
        (2, 1, "a", 3, "a1", False),
        (2, 2, "b", 3, "b1", False),
        (2, 2, "a", 3, "b1", False),
        (2, 2, "a", 2, "a1", False),
        (2, 2, "c", 3, "a1", False),
    ],
)
def test_the_validator_checks_reservations(
    borrow: int, lend: int, flavor: str, count: int, node: str, is_valid: bool
) -> None:
    queues = [*queue("q", {"a": 1, "b": 2}, {"borrowingLimit": borrow}), *queue("r", {"a": 9}, {"lendingLimit": lend})]
    reserved = (FlavorAssignment("default/w", "main", "vcore", flavor, count),)
    placement = Placement((Assignment("default/w", "main", node, 3),), ("default/w",), flavors=reserved)
    broken = {each.rule for each in validate(run(*queues, waiting("w", 3)).cluster, placement)}
    assert broken == (set() if is_valid else {Rule.FLAVOR})


def job(name: str, pods: int, labels: Object | None = None, **spec: Any) -> Object:
    metadata = {"name": name, "labels": {"kueue.x-k8s.io/queue-name": "q"} if labels is None else labels}
    template = {"spec": pod_spec({"cpu": 1}, **spec) | {"restartPolicy": "Never"}}
    own = {"parallelism": pods, "suspend": labels is None, "template": template}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": own}


def codes(result: PolicyRun) -> dict[str, ReasonCode]:
    return {name.partition("/")[2]: Reason.of(why).code for name, why in result.placement.pending.items()}


def test_a_new_job_goes_to_the_default_local_queue() -> None:
    default = kueue_object("LocalQueue", "default", {"clusterQueue": "q"})
    assert codes(run(*queue("q", {"a": 4}), default, job("j", 6, {}))) == {"j": ReasonCode.QUOTA}


def test_a_job_that_a_resource_quota_stops_still_takes_its_quota() -> None:
    limit = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "rq"}, "spec": {"hard": {"pods": 2}}}
    objects = [*queue("q", {"a": 4}), limit]
    assert codes(run(*objects, job("i", 4), job("j", 1))) == {"j": ReasonCode.QUOTA_HELD}  # i runs two pods at a time
    assert [each.name for each in run(*objects, job("i", 2), job("j", 2)).cluster.resource_quotas] == ["default/rq"]


def test_a_missing_priority_class_stops_a_job() -> None:
    known = kueue_object("WorkloadPriorityClass", "high", {}) | {"value": 9}
    labels = {"kueue.x-k8s.io/queue-name": "q", "kueue.x-k8s.io/priority-class": "typo"}
    assert codes(run(*queue("q", {"a": 4}), known, job("j", 1, labels))) == {"j": ReasonCode.MISSING_OBJECT}


def test_another_scheduler_is_a_caveat() -> None:
    result = run(*queue("q", {"a": 4}), job("j", 1, schedulerName="volcano"))
    assert [each.subject for each in result.caveats] == ["spec.schedulerName"]


@pytest.mark.parametrize("section", ["labels", "annotations"])
def test_nothing_replaces_a_lost_pod_of_a_bare_pod_group(section: str) -> None:
    workload, pod = admitted(2)
    pod["metadata"] = {"name": "old-0", "labels": {"kueue.x-k8s.io/queue-name": "q"}}
    pod["metadata"].setdefault(section, {})["kueue.x-k8s.io/pod-group-name"] = "old"
    assert codes(run(*queue("q", {"a": 4}), workload, pod)) == {"old": ReasonCode.SHORT_OF_PODS}


def test_admitted_pods_preempt_a_pod_of_negative_priority() -> None:
    spec = pod_spec({"cpu": 4}, nodeName="b1", priority=-1)
    balloon = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "balloon"}, "spec": spec}
    placement = run(*queue("q", {"b": 4}), balloon, waiting("w", 4)).placement
    assert (placement.admitted, [each.victim for each in placement.evictions]) == (("default/w",), ["default/balloon"])


def test_an_admitted_workload_whose_job_is_still_suspended_is_a_caveat() -> None:
    workload, _ = admitted(1, conditions=[{"type": "Admitted", "status": "True"}])
    workload["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "name": "j"}]
    assert [each.subject for each in run(*queue("q", {"a": 4}), workload, job("j", 1)).caveats] == ["spec.suspend"]


def test_a_cluster_queue_without_a_namespace_selector_admits_nothing() -> None:
    objects = queue("q", {"a": 4}, namespaceSelector=None)
    del objects[0]["metadata"]["uid"]
    assert codes(run(*objects, waiting("w", 1))) == {"w": ReasonCode.REJECTED}


@pytest.mark.extended
def test_a_workload_that_is_evicted_often_during_a_long_reclaim_is_in_no_loop() -> None:
    queues = [*queue("q", {"a": 240}, preemption={"reclaimWithinCohort": "Any"}), *queue("r", {"a": 0})]
    borrowers = [waiting(f"old{i}", 4, at="r") | {"status": admitted(4, at="r")[0]["status"]} for i in range(60)]
    owners = [waiting(f"w{i}", 3) for i in range(60)]
    changes = run(*queues, *queue("s", {"a": 0}), *borrowers, *owners, waiting("small", 1, -1, at="s")).state
    assert not changes.has_loops
    assert {f"default/w{i}" for i in range(60)} <= set(changes.admitted)
