"""What depends on the rules of KAI or of Volcano's vGPU plugin is unknown."""

import pytest

import gangproof
from tests.helpers.gangproof.fix_objects import node, pod, saved, stored, volcano_queue

NUMBER, MEMORY = "volcano.sh/vgpu-number", "volcano.sh/vgpu-memory"
REFUSED = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no card is free"}


def outlooks(tmp_path, objects, waiting, is_refused):
    waiting = stored(waiting) | {"status": {"phase": "Pending", "conditions": [REFUSED] * is_refused}}
    return [each.outlook.value for each in gangproof.explain_pending(saved(tmp_path, [*objects, waiting])).pending]


@pytest.mark.parametrize(("is_refused", "expected"), [(False, []), (True, ["unknown"])])
def test_a_stand_in_does_not_overrule_kai(is_refused, expected, tmp_path):
    waiting = pod("x", "kai-scheduler", {"labels": {"kai.scheduler/queue": "team"}})
    assert outlooks(tmp_path, [node(4)], waiting, is_refused) == expected


@pytest.mark.parametrize(
    ("offered", "is_refused", "expected"),
    [
        ({}, True, ["never"]),
        ({NUMBER: "10"}, False, ["unknown"]),
        ({NUMBER: "10", MEMORY: "16000"}, False, []),
        ({NUMBER: "10", MEMORY: "16000"}, True, ["unknown"]),
    ],
)
def test_the_memory_of_a_vgpu(offered, is_refused, expected, tmp_path):
    own, waiting = node(4), pod("x", "volcano", {})
    own["status"]["allocatable"] |= offered
    waiting["spec"]["containers"][0]["resources"]["limits"] = {NUMBER: 1, MEMORY: 3000}
    assert outlooks(tmp_path, [own, volcano_queue("default")], waiting, is_refused) == expected


@pytest.mark.parametrize(("cards", "expected"), [(1, ["unknown"]), (11, ["never"])])
def test_a_vgpu_that_fits_in_the_cluster_but_on_no_node(cards, expected, tmp_path):
    nodes, waiting = [node(4), node(4, "n2")], pod("x", "volcano", {})
    for each in nodes:
        each["status"]["allocatable"] |= {NUMBER: "10", MEMORY: "2000"}
    waiting["spec"]["containers"][0]["resources"]["limits"] = {NUMBER: cards, MEMORY: 3000}
    assert outlooks(tmp_path, [*nodes, volcano_queue("default")], waiting, False) == expected
