"""KubeSchedulerConfiguration, ResourceQuota and PodGroup validation, from a file to the answer."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from bench.peers.kubernetes.clusters import Case, Object
from bench.peers.kubernetes.experiments import composite, group, node, pod
from reference.cluster import Reason, ReasonCode
from reference.errors import InputError
from reference.framework import PolicyRun, get_policy
from reference.manifests import LoadResult, System, load
from reference.validate import validate

Run = Callable[..., PolicyRun]


@pytest.fixture
def run(tmp_path: Path) -> Run:
    def scheduled(*objects: Object, **options: object) -> PolicyRun:
        path = tmp_path / "cluster.json"
        path.write_text(Case({}, list(objects)).snapshot())
        found = get_policy("kubernetes").run(load([str(path)]).cluster, options)
        assert validate(found.cluster, found.placement) == []
        return found

    return scheduled


def core(kind: str, **fields: object) -> Object:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": "own"}, **fields}


def scoring(**strategy: object) -> Object:
    return Case({"pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": strategy}}]}).configuration


def job(minimum: int) -> list[Object]:
    spec = {"parallelism": 4, "template": {"spec": pod("train-0", "low")["spec"]}}
    return [node("n1", 9), group("train", "low", minimum), core("Job", apiVersion="batch/v1", spec=spec)]


def nodes(found: PolicyRun) -> list[str]:
    return [each.node for each in found.placement.assignments for _ in range(each.count)]


def reason(found: PolicyRun) -> Reason:
    return Reason.of(found.placement.pending["default/train"])


def test_a_config_map_decides_the_scoring_unless_an_option_overrides_it(run: Run) -> None:
    objects = [node("large", 16), node("small", 2), pod("web", "low")]
    config = core("ConfigMap", data={"config.yaml": json.dumps(scoring(type="MostAllocated"))})
    stock, configured = run(*objects), run(*objects, config)
    assert (nodes(stock), [each.subject for each in stock.caveats]) == (["large"], ["KubeSchedulerConfiguration"])
    assert (nodes(configured), configured.caveats) == (["small"], ())
    assert nodes(run(*objects, config, scoring_strategy="LeastAllocated")) == ["large"]


def test_unmodelled_configuration_is_a_caveat(run: Run) -> None:
    profile = {
        "plugins": {"filter": {"enabled": [{"name": "Numa"}], "disabled": [{"name": "NodePorts"}]}},
        "pluginConfig": [{"name": "NodeResourcesFit", "args": {"ignoredResources": ["example.com/x"]}}],
    }
    found = run(node("n1"), pod("web", "low"), Case(profile).configuration | {"extenders": [{}]})
    assert {c.subject for c in found.caveats} == {
        "plugin Numa",
        "NodePorts",
        "NodeResourcesFit.ignoredResources",
        "extenders",
    }


@pytest.mark.parametrize(
    ("strategy", "message"),
    [
        ({"type": "Fullest"}, "MostAllocated or RequestedToCapacityRatio"),
        ({"type": "RequestedToCapacityRatio", "requestedToCapacityRatio": {"shape": [{}, {}]}}, "increasing"),
    ],
)
def test_an_invalid_strategy_is_an_input_error(run: Run, strategy: Object, message: str) -> None:
    with pytest.raises(InputError, match=message):
        run(node("n1"), pod("web", "low"), scoring(**strategy))


@pytest.mark.parametrize(
    ("spec", "used", "pods"),
    [
        ({"hard": {"requests.cpu": "3", "services": "0"}}, {}, 2),
        ({"hard": {"cpu": "5"}}, {"cpu": "2"}, 3),
        ({"hard": {"count/pods": "2"}}, {}, 1),
        ({"hard": {"pods": "0"}, "scopes": ["BestEffort"]}, {}, 4),
        ({"hard": {"pods": "2"}, "scopeSelector": {"matchExpressions": [
            {"scopeName": "PriorityClass", "operator": "In", "values": ["low"]}]}}, {}, 2),
    ],
)  # fmt: skip
def test_a_resource_quota_limits_the_pods_of_a_job(run: Run, spec: Object, used: Object, pods: int) -> None:
    quota = core("ResourceQuota", spec=spec, status={"used": used})
    assert len(nodes(run(*job(1), pod("web", "top", nodeName="n1"), quota))) == pods


def test_a_quota_on_limits_needs_them_and_adds_them_up(run: Run) -> None:
    objects = [*job(4), core("ResourceQuota", spec={"hard": {"limits.cpu": "7"}})]
    assert reason(run(*objects)).code is ReasonCode.REJECTED
    objects[2]["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"] = {"cpu": "2"}
    why = reason(run(*objects))
    assert (why.code, why.details["needed"], why.details["available"]) == (ReasonCode.QUOTA, 8000, 7000)


def test_a_resource_quota_does_not_stop_pods_that_exist(run: Run) -> None:
    assert nodes(run(node("n1"), pod("web", "low"), core("ResourceQuota", spec={"hard": {"pods": "0"}}))) == ["n1"]


@pytest.mark.parametrize(("field", "value"), [("priority", 5), ("preemptionPolicy", "Never"), ("schedulerName", "x")])
def test_pods_that_disagree_are_rejected(run: Run, field: str, value: Any) -> None:
    odd = pod("train-1", "low")
    odd["spec"][field] = value
    why = reason(run(node("n1", 4), group("train", "low", 1), pod("train-0", "low"), odd))
    assert (why.code, why.details["field"]) == (ReasonCode.REJECTED, field)


def test_a_reason_names_the_resource_that_is_short(run: Run) -> None:
    why = reason(run(node("n1", 3), group("train", "low", 2), pod("train-0", "low", 2), pod("train-1", "low", 2)))
    assert why.code is ReasonCode.NO_NODE_FITS
    assert [why.details[key] for key in ("resource", "needed", "available")] == ["vcore", 2000, 1000]


def test_a_gang_that_loses_its_bound_pod_names_the_preemptor(run: Run) -> None:
    gang = [group("train", "low", 2), pod("train-0", "low", nodeName="n1"), pod("train-1", "low")]
    why = reason(run(node("n1", 2), node("n2"), *gang, pod("web", "top", 2)))
    assert (why.code, why.details) == (ReasonCode.PREEMPTED, {"preemptor": "default/web"})


def test_a_gang_that_loses_all_bound_pods_may_change_its_domain(run: Run) -> None:
    near = group("train", "low", 1, schedulingConstraints={"topology": [{"key": "kubernetes.io/hostname"}]})
    gang = [near, pod("train-0", "low", nodeName="n1"), pod("train-1", "low")]
    assert nodes(run(node("n1", 2), node("n2"), *gang, pod("web", "top", 2))) == ["n2", "n1"]


def test_a_nominated_pod_keeps_its_node(run: Run) -> None:
    nominated = pod("late", "low") | {"status": {"nominatedNodeName": "n1"}}
    assert run(node("n1"), pod("early", "low"), nominated).placement.admitted == ("default/late",)


def test_the_oldest_child_of_a_composite_is_tried_first(run: Run) -> None:
    objects = [node("n1"), composite("serve", "low", 1)]
    for name, second in (("serve-a", 2), ("serve-b", 1)):
        objects += [pod(f"{name}-0", "low"), group(name, "low", 1)]
        objects[-1]["metadata"]["creationTimestamp"] = f"2026-01-01T00:00:0{second}Z"
    assert [each.task_group for each in run(*objects).placement.assignments] == ["serve-b"]


def test_a_job_without_a_gang_is_placed_in_part(run: Run) -> None:
    spec = {"parallelism": 4, "template": {"spec": pod("web", "low")["spec"]}}
    placement = run(node("n1", 3), core("Job", apiVersion="batch/v1", spec=spec)).placement
    assert sum(each.count for each in (*placement.partial, *placement.assignments)) == 3


@pytest.mark.parametrize("is_in_config_map", [False, True])
def test_a_configuration_without_pods_names_its_scheduler(
    load_objects: Callable[..., LoadResult], is_in_config_map: bool
) -> None:
    configuration = scoring(type="MostAllocated")
    if is_in_config_map:
        configuration = core("ConfigMap", data={"config.yaml": json.dumps(configuration)})
    machine = core("Node", status={"allocatable": {"cpu": "4", "pods": "10"}})
    loaded = load_objects(machine, configuration)
    assert (loaded.system, loaded.other_systems) == (System.KUBERNETES, ())
