"""Benchmark placement objectives and rules on the openb trace, printing the value and bound of each phase.

GANGPROOF_DATA=FOLDER python bench/objectives.py [CASE...] [--time-limit SECONDS] [--seed N]
"""

import argparse
import os
import random
import sys
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from placement_inputs import GIB, GPU, RACK, Input, filled, openb, queues

from reference.cluster import (
    MEMORY,
    VCORE,
    Application,
    Cluster,
    InterPodConstraints,
    NodeType,
    Operator,
    PodAffinityTerm,
    QueueTree,
    Requirement,
    Resources,
    SpreadConstraint,
    TaskGroup,
    TopologyConstraint,
)
from solver_placement import solve
from solver_placement.classes.launches import HOSTNAME

Change = Callable[[Application, random.Random], Application]


def changed(change: Change) -> Input:
    """openb in racks and four zones, with ``change`` applied to each gang."""

    def make(data: Path, seed: int) -> Cluster:
        cluster, chance = openb(data, seed), random.Random(seed)
        nodes = tuple(
            replace(node, labels={HOSTNAME: node.name, "rack": str(i // RACK), "zone": str(i // RACK % 4)})
            for i, node in enumerate(cluster.nodes)
        )
        return replace(cluster, nodes=nodes, applications=tuple(change(a, chance) for a in cluster.applications))

    return make


def elastic(app: Application, chance: random.Random) -> Application:
    """Require only half of the gang's pods."""
    (group,) = app.task_groups
    return replace(app, task_groups=(replace(group, min_member=(group.max_pods + 1) // 2, size=group.max_pods),))


def preferring(app: Application, chance: random.Random) -> Application:
    """A gang of eight or more prefers a rack, else a zone."""
    return replace(app, topology=(TopologyConstraint(("zone", "rack"), False),)) if app.members >= 8 else app


def demanding(app: Application, chance: random.Random) -> Application:
    """A gang of eight or more gets one rule: one pod per node or rack, a single zone, or spread over zones."""
    own, mine = (("job", app.name),), (Requirement("job", Operator.IN, (app.name,)),)
    demands = (
        *(InterPodConstraints(own, anti_affinity=(PodAffinityTerm(key, mine),)) for key in (HOSTNAME, "rack")),
        InterPodConstraints(own, affinity=(PodAffinityTerm("zone", mine),)),
        InterPodConstraints(own, spread=(SpreadConstraint("zone", 1, mine),)),
    )
    group = replace(app.task_groups[0], neighbours=chance.choice(demands))
    return replace(app, task_groups=(group,)) if app.members >= 8 else app


def tenants(data: Path, seed: int) -> Cluster:
    """Twelve queues under three parents, with weights and guaranteed GPUs instead of maxima."""
    cluster = queues(data, seed)
    parents = []
    for parent in cluster.queues.root.children:
        leaves = tuple(
            replace(leaf, maximum=Resources(), weight=1 + i % 2, guaranteed=Resources({GPU: (400 + 70 * i) * 1000}))
            for i, leaf in enumerate(parent.children)
        )
        parents.append(replace(parent, maximum=Resources(), children=leaves))
    return replace(cluster, queues=QueueTree(replace(cluster.queues.root, children=tuple(parents))))


def half(data: Path, seed: int) -> Cluster:
    """Every second gang, with fractional GPUs."""
    cluster = openb(data, seed, shared_gpus=True)
    return replace(cluster, applications=cluster.applications[::2])


def to_launch(data: Path, seed: int) -> Cluster:
    """Every second gang. Nodes must be launched, at a cost of 10 per GPU and 1 per four cores."""
    cluster = openb(data, seed)
    types = tuple(
        NodeType(f"type{i}", capacity, maximum=count, price=capacity[GPU] // 100 + capacity[VCORE] // 4000)
        for i, (capacity, count) in enumerate(Counter(node.capacity for node in cluster.nodes).items())
    )
    return replace(cluster, nodes=(), node_types=types, applications=cluster.applications[::2])


def scattered(data: Path, seed: int) -> Cluster:
    """80 % of the GPUs are taken at random, and a gang waits for sixteen whole nodes."""
    cluster = filled(80)(data, seed)
    group = TaskGroup("worker", 16, Resources({GPU: 8000, VCORE: 64_000, MEMORY: 256 * GIB}))
    return replace(cluster, applications=(Application("train", cluster.applications[0].queue, (group,)),))


CASES: dict[str, tuple[Input, str]] = {
    "priority": (changed(lambda app, chance: replace(app, priority=chance.randrange(3))), "priority"),
    "guaranteed": (tenants, "guaranteed,admission"),
    "fairness": (tenants, "fairness"),
    "topology": (changed(preferring), "admission,topology"),
    "members": (changed(elastic), "admission,members"),
    "cost": (to_launch, "admission,cost"),
    "moves": (scattered, "admission,moves"),
    "fragmentation": (half, "admission,fragmentation"),
    "neighbours": (changed(demanding), "admission"),
}


def main() -> int:
    """Run the cases. Exits with 1 if a placement fails validation."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", help=", ".join(CASES))
    parser.add_argument("--time-limit", type=float, default=60.0)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if "GANGPROOF_DATA" not in os.environ or set(options.cases) - set(CASES):
        parser.error(f"GANGPROOF_DATA names the folder that has openb; cases are {', '.join(CASES)}")
    refused = False
    for name in options.cases or CASES:
        make, objectives = CASES[name]
        cluster, began = make(Path(os.environ["GANGPROOF_DATA"]), options.seed), time.process_time()
        answer = solve(cluster, objectives=objectives.split(","), time_limit=options.time_limit, launch=True)
        print(f"{name}: {answer.seconds:.1f} s, {time.process_time() - began:.1f} CPU s")
        for phase in answer.phases:
            print(f"  {phase.name}: {phase.value:,}, bound {phase.bound:,}", flush=True)
        for violation in answer.refusals:
            refused = True
            print(f"  REFUSED: {violation}")
    return int(refused)


if __name__ == "__main__":
    sys.exit(main())
