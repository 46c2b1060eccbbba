"""The questions on which Ray's autoscaler launches too much or refuses a gang, against their optima by brute force."""

import json
from typing import Any

import pytest

from reference.cluster import (
    Application,
    Cluster,
    InterPodConstraints,
    Node,
    NodeType,
    PodAffinityTerm,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
)
from reference.validate import validate
from solver_placement import Status, solve
from tests.helpers.paths import ROOT
from tests.helpers.solver_placement.every_placement import HOST, app_is

CASES = json.loads((ROOT / "tests/data/ray_suboptimal.json").read_text())
PRICES = {"M": 8, "L": 32}
OPTIMA = {
    "decreasing order pairs the large ones": ({"A": 2}, []),
    "a gang that would fit is refused": ({"A": 2}, []),
    "the only TPU node goes to who needs no TPU": ({"A": 1, "B": 1}, []),
    "an existing node is filled first": ({"B": 2}, []),
    "the cubic score buys the larger node": ({"M": 3}, []),
    "two gangs, the larger first": ({"A": 2}, []),
    "a gang starves behind another": ({"A": 2}, ["big"]),
}
"""Expected launches and pending demand. The last case is a control in which Ray is optimal."""


def cluster_of(problem: dict[str, Any]) -> Cluster:
    """A request is a gang of one; STRICT_SPREAD is anti-affinity by node, and PACK only a preference."""
    types = {
        name: NodeType(name, Resources(each["resources"]), maximum=each["max"], price=PRICES.get(name, 1))
        for name, each in problem["node_types"].items()
    }
    nodes = [
        Node(i["id"], types[i["type"]].capacity, {HOST: i["id"]}, node_type=i["type"])
        for i in problem.get("instances", ())
    ]
    singles = [each["resources"] for each in problem.get("requests", ()) for _ in range(each["count"])]
    apps = [Application(f"r{i}", "root", (TaskGroup("b", 1, Resources(each)),)) for i, each in enumerate(singles)]
    for gang in problem.get("gangs", ()):
        apart = {"PACK": (), "STRICT_SPREAD": (PodAffinityTerm(HOST, app_is(gang["id"])),)}[gang["strategy"]]
        own = InterPodConstraints((("app", gang["id"]),), anti_affinity=apart)
        groups = (TaskGroup(f"b{i}", 1, Resources(each), neighbours=own) for i, each in enumerate(gang["bundles"]))
        apps.append(Application(gang["id"], "root", tuple(groups)))
    return Cluster(tuple(nodes), QueueTree(Queue("root")), tuple(apps), node_types=tuple(types.values()))


@pytest.mark.parametrize("method", ["auto", "nodes"])
@pytest.mark.parametrize("case", CASES, ids=lambda case: case["name"])
def test_the_optimum_is_reached_and_proved(case: dict[str, Any], method: str) -> None:
    answer = solve(cluster_of(case["problem"]), launch=True, method=method)
    assert validate(answer.cluster, answer.placement) == []
    assert answer.status is Status.OPTIMAL
    assert (answer.launched, list(answer.placement.pending)) == OPTIMA[case["name"]]
    assert (answer.launched == case["answer"]["to_launch"]) == (case is CASES[-1])
