"""A move begins with an eviction, so it follows the rules of the Eviction API."""

import pytest

import gangproof
from reference.cluster import Move, Placement
from reference.validate import validate
from tests.helpers.gangproof.budget_objects import NOT_READY, WEB, budget, disrupted
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import running
from tests.helpers.gangproof.review_objects import written

RUNNING = {"phase": "Running"}
TWO = [budget(WEB, name, status={"disruptionsAllowed": 1}) for name in "ab"]


@pytest.mark.parametrize(
    ("budgets", "status", "faults"),
    [
        ([budget({})], RUNNING, ["default/a"]),
        ([budget(None)], RUNNING, []),
        ([budget(WEB, status=disrupted("web-0"))], RUNNING, ["default/a"]),
        ([budget(WEB)], NOT_READY, ["default/a"]),
        ([budget(WEB, unhealthyPodEvictionPolicy="AlwaysAllow")], NOT_READY, []),
        ([budget(WEB)], {"phase": "Pending"}, []),
        (TWO, RUNNING, ["default/web-0"]),
        (TWO, {"phase": "Pending"}, []),
    ],
)
def test_a_move_is_refused_if_its_eviction_would_be(budgets, status, faults, tmp_path):
    (pod,) = running("kubernetes", "web", "n1", 1, "ReplicaSet")
    path = written(tmp_path / "cluster.json", [machine("n1"), machine("n2"), pod | {"status": status}, budgets])
    placement = Placement((), (), moves=(Move("default/web-0", "n1", "n2"),))
    assert [each.where for each in validate(gangproof.load(path).cluster, placement)] == faults
