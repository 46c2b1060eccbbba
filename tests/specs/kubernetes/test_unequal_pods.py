"""The kubernetes spec with unequal pods, against the reference scheduler and an enumeration of placements."""

import itertools

import pytest

import gangproof
from reference.cluster import Node, Resources
from reference.schedulers.kubernetes import Pod, PodGroup, PodSpec, Scheduler
from reference.schedulers.kubernetes.options import Options

SMALL = {"groups": 1, "nodes": 2, "capacity": 4, "misfits": 0, "failures": 0}
STRATEGIES = {"least_allocated": "LeastAllocated", "most_allocated": "MostAllocated"}


def reference_placement(requests, order, min_count, scoring):
    scheduler = Scheduler(Options.parse(scoring_strategy=STRATEGIES[scoring]))
    for name in ("node1", "node2"):
        scheduler.add_node(Node(name, Resources(vcore=4000)))
    scheduler.create_pod_group(PodGroup("group", min_count))
    for i in order:
        scheduler.create_pod(Pod(f"pod{i + 1}", PodSpec(Resources(vcore=1000 * requests[i])), "group"))
    scheduler.cycle()
    return {f"{name}, {pod.node}" for name, pod in scheduler.registry.pods.items() if pod.node}


def can_place(requests, min_count):
    for nodes in itertools.product((None, 1, 2), repeat=len(requests)):
        loads = [sum(size for size, on in zip(requests, nodes, strict=True) if on == node) for node in (1, 2)]
        if max(loads) <= 4 and len(nodes) - nodes.count(None) >= min_count:
            return True
    return False


@pytest.mark.parametrize("scoring", STRATEGIES)
@pytest.mark.parametrize(("requests", "min_count"), [((1, 1, 3, 3), 4), ((2, 2, 4), 3), ((2, 3, 3), 3), ((1, 3, 4), 2)])
def test_a_cycle_in_every_order_of_the_pods(requests, min_count, scoring):
    start = gangproof.run(
        gangproof.machine(
            "kubernetes", **SMALL, pods=len(requests), requests=requests, min_count=min_count, scoring=scoring
        )
    )
    for order in itertools.permutations(range(len(requests))):
        run = start
        for i in order:
            run = run.do("create_pod", "podgroup1", f"pod{i + 1}")
        run = run.do("schedule_group", "podgroup1")
        placed = {cell.partition(", ")[2][:-1] for cell, value in run.state.items() if "assigned" in cell and value}
        assert placed == reference_placement(requests, order, min_count, scoring)
        assert ("a_group_is_placed_if_it_can_be" in run.violated) == (not placed and can_place(requests, min_count))


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({"requests": 1}, "requires misfits=0 ranked=false"),
        ({**SMALL, "requests": (1, 2)}, "one number per pod"),
        ({**SMALL, "requests": 5}, "from 1 to 4"),
        ({"scoring": "most_allocated"}, "scoring requires requests"),
    ],
)
def test_a_parameter_that_would_be_ignored_is_refused(parameters, message):
    with pytest.raises(gangproof.UserError, match=message):
        gangproof.machine("kubernetes", **parameters)
