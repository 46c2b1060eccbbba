"""A pod whose template has a ``nodeName`` goes to that node's kubelet, and no scheduler sees it."""

import pytest

import gangproof
from solver_placement.explain import Status
from tests.gangproof.review.test_controllers_and_time import owned, running
from tests.helpers.gangproof.review_objects import node, obj, pod, written
from tests.helpers.gangproof.workload_objects import job, outlooks, service

ON_N1 = {"nodeName": "n1"}


@pytest.mark.parametrize("alone", [False, True])
def test_it_starts_if_it_fits_at_once(tmp_path, alone):
    path = written(tmp_path / "c.json", [node(8), job("direct", 1, 8, pod=ON_N1)])
    assert gangproof.explain_pending(path, "direct", alone=alone).explanation.status is Status.FITS


@pytest.mark.parametrize(("template", "outlook"), [({}, "wait"), (ON_N1, "unknown")])
def test_it_does_not_wait_for_room(tmp_path, template, outlook):
    objects = [node(8), running(job("busy", 1), 1), job("direct", 1, 8, pod=template)]
    assert outlooks(written(tmp_path / "c.json", objects)) == {"direct": outlook}


@pytest.mark.parametrize(("template", "status"), [({}, Status.BLOCKED), (ON_N1, Status.UNKNOWN)])
@pytest.mark.parametrize("alone", [False, True])
def test_a_cordon_does_not_block_it(tmp_path, template, status, alone):
    cordoned = node(8) | {"spec": {"unschedulable": True}}
    path = written(tmp_path / "c.json", [cordoned, job("direct", 1, pod=template)])
    report = gangproof.explain_pending(path, "direct", alone=alone)
    assert (report.explanation.status, report.is_decided) == (status, status is Status.BLOCKED)


def test_it_may_take_the_room_of_an_older_gang(tmp_path):
    path = written(tmp_path / "c.json", [node(8), job("older", 1, 8), job("direct", 1, pod=ON_N1)])
    assert outlooks(path)["older"] == "unknown"


def test_it_leaves_the_gangs_of_other_nodes_decided(tmp_path):
    other = obj("v1", "Node", "n2", status=node(8)["status"])
    other["metadata"]["labels"] = {"pool": "b"}
    apart = [job(name, 1, 8, pod={"nodeSelector": {"pool": "b"}}) for name in ("first", "second")]
    path = written(tmp_path / "c.json", [node(8), other, *apart, job("direct", 1, pod=ON_N1)])
    assert outlooks(path) == {"second": "wait"}
    assert not gangproof.schedule(path).doubts


@pytest.mark.parametrize(("operator", "starts"), [("Exists", False), ("DoesNotExist", True)])
def test_its_required_affinity_still_counts(tmp_path, operator, starts):
    required = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "pool", "operator": operator}]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}
    path = written(tmp_path / "c.json", [node(8), job("direct", 1, pod=ON_N1 | {"affinity": affinity})])
    assert bool(gangproof.explain_pending(path).starting) is starts


def deployment_on(name, *, is_named):
    """Return a node of 8 CPUs, and a Deployment whose one pod runs there."""
    owner = service(f"on-{name}", 1, "")
    template = owner["spec"]["template"]
    if is_named:
        template["spec"]["nodeName"] = name
    replica = owned(owner, f"on-{name}-0", template["metadata"]["labels"], template["spec"] | {"nodeName": name})
    replica["spec"]["nodeName"] = name
    return [obj("v1", "Node", name, status=node(8)["status"]), owner, replica]


@pytest.mark.extended
@pytest.mark.parametrize(("is_named", "moves"), [(False, 1), (True, 0)])
def test_a_running_one_cannot_be_moved(tmp_path, is_named, moves):
    large = pod("large", containers=[{"name": "c", "resources": {"requests": {"cpu": "8"}}}])
    objects = [deployment_on("a", is_named=is_named), deployment_on("b", is_named=is_named), large]
    report = gangproof.compare(written(tmp_path / "c.json", objects), "kubernetes", time_limit=3600)
    found = gangproof.to_json(report)["policies"][0]["stranded"]
    assert (len(found["moves"]), found["moves_cannot_help"]) == (moves, is_named)


@pytest.mark.parametrize(("cpus", "is_open"), [(8, True), (16, False)])
def test_a_gang_that_loses_the_node_may_take_the_room_of_a_third(tmp_path, cpus, is_open):
    other = obj("v1", "Node", "n2", {"labels": {"pool": "b"}}, status=node(cpus)["status"])
    third = job("third", 1, 8, pod={"nodeSelector": {"pool": "b"}})
    path = written(tmp_path / "c.json", [node(8), other, job("any", 1, 8), third, job("direct", 1, 8, pod=ON_N1)])
    assert ("default/third" in gangproof.schedule(path).doubts) is is_open
