"""Volcano's configuration, the causes of pending gangs, and whether waiting helps."""

import json
from typing import Any

import pytest

from bench.peers.volcano.agreement import predict
from bench.peers.volcano.clusters import API, Json
from gangproof.analysis.diagnosis import Outlook
from gangproof.review.pending.api import why_pending
from reference.cluster import Eviction, EvictionRule, Reason, ReasonCode
from reference.errors import InputError
from reference.framework import PolicyRun
from reference.validate import validate
from solver_placement.explain import Kind
from tests.helpers.gangproof.shortcuts import diagnose


def obj(api: str, kind: str, name: str, **body: Any) -> Json:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **body}


def node(name: str, cpu: int) -> Json:
    return obj("v1", "Node", name, status={"allocatable": {"cpu": str(cpu), "pods": "110"}})


def queue(name: str, **spec: Any) -> Json:
    return obj(API, "Queue", name, spec=spec)


def conf(actions: str = "enqueue, allocate", *plugins: Json) -> Json:
    first = [{"name": "priority"}, {"name": "gang", "enablePreemptable": False}]
    second = [{"name": "predicates"}, *(plugins or [{"name": "proportion"}])]
    text = json.dumps({"actions": actions, "tiers": [{"plugins": first}, {"plugins": second}]})
    return obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})


def gang(name: str, cpu: int, *nodes: str, phase: str = "Pending", pod: Json | None = None, **spec: Any) -> list[Json]:
    """A PodGroup with one pod for each of ``nodes``. An empty name is a pending pod."""
    spec = {"minMember": len(nodes), "minResources": {"cpu": str(cpu * len(nodes))}, **spec}
    items = [obj(API, "PodGroup", name, spec=spec, status={"phase": "Running" if any(nodes) else phase})]
    for i, where in enumerate(nodes):
        containers = [{"name": "main", "resources": {"requests": {"cpu": str(cpu)}}}]
        own = {"schedulerName": "volcano", "nodeName": where, "containers": containers, **(pod or {})}
        items.append(obj("v1", "Pod", f"{name}-w-{i}", spec=own))
        items[-1]["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": name}
    return items


def why(run: PolicyRun, name: str) -> Reason:
    assert validate(run.cluster, run.placement) == []
    return Reason.of(run.placement.pending[f"default/{name}"])


def outlooks(run: PolicyRun) -> dict[str, Outlook]:
    return {each.gang.removeprefix("default/"): each.outlook for each in diagnose(run.cluster, "volcano", run)}


HIGH = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=10)
TWO_QUEUES = [node("n", 10), queue("a"), queue("b")]


def test_two_gangs_above_their_shares_block_each_other() -> None:
    run = predict([*TWO_QUEUES, *gang("x", 6, "", queue="a"), *gang("y", 6, "", queue="b")])
    reason = why(run, "x")
    assert (reason.code, reason.details["deserved"], reason.details["needed"]) == (ReasonCode.FAIR_SHARE, 5000, 6000)
    assert why(run, "y").details["deserved"] == 5000
    assert outlooks(run) == {"x": Outlook.STUCK, "y": Outlook.STUCK}
    assert [each.subject for each in run.caveats] == ["volcano-scheduler.conf"]
    assert {each.outlook for each in diagnose(run.cluster, "volcano", time_limit=0)} == {Outlook.UNKNOWN}


@pytest.mark.parametrize(
    ("holder", "outlook"),
    [
        (gang("wide", 6, ""), Outlook.NEVER),
        (gang("wide", 6, phase="Inqueue", minMember=1, minResources={"cpu": "6"}), Outlook.EXTERNAL),
    ],
)
def test_an_enqueued_job_holds_the_quota(holder: list[Json], outlook: Outlook) -> None:
    run = predict([node("m", 4), node("n", 4), *holder, *gang("small", 3, "")])
    assert (why(run, "small").code, why(run, "small").details["holder"]) == (ReasonCode.QUOTA_HELD, "default/wide")
    assert outlooks(run) == {"wide": outlook, "small": Outlook.STUCK}


def test_a_pod_group_without_pods_waits_for_quota_first() -> None:
    run = predict([node("n", 4), *gang("old", 4, "n"), *gang("new", 1, minMember=1, minResources={"cpu": "1"})])
    assert (why(run, "new").code, outlooks(run)) == (ReasonCode.QUOTA, {"new": Outlook.WAIT})


def test_the_quota_keys_in_min_resources_are_no_resources() -> None:
    least = {"cpu": "1", "requests.cpu": "1", "limits.memory": "1Gi", "count/pods": "1", "pods": "1"}
    assert predict([node("n", 4), *gang("x", 1, "", minResources=least)]).placement.admitted == ("default/x",)


@pytest.mark.parametrize(("action", "own_queue"), [("preempt", "a"), ("reclaim", "b")])
def test_a_missing_action_is_named_and_would_help(action: str, own_queue: str) -> None:
    new = gang("new", 5, "", queue=own_queue, priorityClassName="high")
    items = [*TWO_QUEUES, HIGH, *gang("old", 5, "n", "n", queue="a"), *new]
    details = why(predict([*items, conf("allocate")]), "new").details
    assert (details["action"], details["victim"]) == (action, "default/old")
    placement = predict([*items, conf(f"allocate, {action}")]).placement
    assert placement.admitted == ("default/new",)
    assert placement.evictions == (Eviction("default/old-w-1", "default/new", EvictionRule(action)),)


def test_reclaim_before_allocate_keeps_a_job_pipelined() -> None:
    items = [*TWO_QUEUES, *gang("old", 1, "n", queue="a"), *gang("new", 1, "", queue="b")]
    reason = why(predict([*items, conf("enqueue, reclaim, allocate")]), "new")
    assert (reason.code, reason.details["action"]) == (ReasonCode.NODE_RESERVED, "reclaim")


@pytest.mark.parametrize(("factor", "admitted"), [(2, 1), (1.5, 1), ("2", 0), (0.5, 0)])
def test_an_invalid_argument_keeps_the_default(factor: object, admitted: int) -> None:
    plugin = {"name": "overcommit", "arguments": {"overcommit-factor": factor}}
    run = predict([node("n", 10), *gang("big", 11, ""), *gang("small", 2, ""), conf("enqueue, allocate", plugin)])
    assert len(run.placement.admitted) == admitted


@pytest.mark.parametrize(("hierarchy", "admitted"), [(True, 0), (False, 1)])
def test_only_hierarchical_capacity_limits_a_parent(hierarchy: bool, admitted: int) -> None:
    queues = [queue("p", capability={"cpu": "1"}), queue("a", parent="p")]
    plugin = {"name": "capacity", "enableHierarchy": hierarchy}
    run = predict([node("n", 4), *queues, *gang("x", 2, "", queue="a"), conf("enqueue, allocate", plugin)])
    assert (len(run.placement.admitted), validate(run.cluster, run.placement)) == (admitted, [])


def test_unknown_plugins_and_actions_are_caveats() -> None:
    run = predict([node("n", 1), *gang("x", 1, ""), conf("allocate, shuffle", {"name": "tdm"})])
    assert {each.subject for each in run.caveats} == {"action shuffle", "plugin tdm"}
    assert run.placement.admitted == ("default/x",)


def test_a_malformed_flag_is_an_input_error() -> None:
    with pytest.raises(InputError, match="enableJobOrder"):
        predict([node("n", 1), *gang("x", 1, ""), conf("allocate", {"name": "drf", "enableJobOrder": []})])


def test_a_partly_placed_gang_is_not_told_to_give_up_its_pods() -> None:
    half = gang("half", 2, "n", "")
    half[-1]["status"] = {"conditions": [{"type": "PodScheduled", "status": "False", "message": "no cpu"}]}
    report = why_pending(predict([node("n", 4), *gang("old", 2, "n"), *half]).cluster, "half")
    (found,) = report.pending
    assert (found.outlook, found.bound, found.minimum, found.message) == (Outlook.WAIT, 1, 2, "no cpu")
    assert report.explanation is not None
    lifted = [each for correction in report.explanation.corrections for each in correction.constraints]
    assert [each.what for each in lifted if each.kind is Kind.RUNNING_PODS] == ["default/old"]


def test_a_host_port_is_a_constraint() -> None:
    container = {"name": "c", "resources": {"requests": {"cpu": "1"}}, "ports": [{"containerPort": 80, "hostPort": 80}]}
    report = why_pending(predict([node("n", 4), *gang("x", 1, "", "", pod={"containers": [container]})]).cluster, "x")
    assert report.explanation is not None
    assert [each.kind for each in report.explanation.blocking] == [Kind.HOST_PORT]
