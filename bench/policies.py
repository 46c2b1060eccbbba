"""Benchmark the CPU time of each reference scheduler on large clusters.

    python bench/policies.py [--case openb|large|growth] [--policy NAME] [--data DIR]

- openb: 8,152 pods on 1,213 nodes, from DIR/openb (or GANGPROOF_DATA).
- large: 50,000 pods of 60 kinds, in gangs of 1 to 32, on 5,000 nodes of four sizes.
- growth: such clusters at four sizes, with ten pods per node. A least-squares fit gives the exponent with which the
  time per pod grows.

Exits with 1 if a placement fails validation.
"""

import argparse
import functools
import math
import os
import random
import statistics
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent)]

from reference.cluster import (  # noqa: E402  after the path is set
    Application,
    Cluster,
    Node,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
)
from reference.manifests import load  # noqa: E402
from reference.schedulers import POLICIES, schedule  # noqa: E402
from reference.validate import validate  # noqa: E402

GIB = 2**30
CASES = ("openb", "large", "growth")
SIZES = (100, 300, 1_000, 5_000)
PODS_TO_A_NODE = 10


def cluster(nodes: int, pods: int) -> Cluster:
    """A deterministic cluster that its gangs nearly fill."""
    draw = random.Random(1)
    sizes = ((16_000, 64), (32_000, 128), (64_000, 256), (96_000, 384))
    machines = []
    for i in range(nodes):
        cpu, memory = sizes[i % 4]
        capacity = {"vcore": cpu, "memory": memory * GIB, "pods": 110, **({"gpu": 8000} if i % 5 == 0 else {})}
        machines.append(Node(f"n{i:05}", Resources(capacity), {"zone": f"z{i % 3}"}))
    kinds = []
    for i in range(60):
        request = {"vcore": draw.choice((500, 1000, 2000, 4000, 8000)), "memory": draw.choice((1, 2, 4, 8, 16)) * GIB}
        kinds.append(Resources({**request, **({"gpu": 1000} if i % 5 == 0 else {})}))
    gangs: list[Application] = []
    while pods:
        members = min(pods, draw.choice((1, 1, 2, 4, 8, 16, 32)))
        pods -= members
        group = TaskGroup("pods", members, draw.choice(kinds))
        gangs.append(Application(f"g{len(gangs):05}", "root.default", (group,), len(gangs)))
    queues = QueueTree(Queue("root", children=(Queue("root.default"),)))
    return Cluster(tuple(machines), queues, tuple(gangs))


def measured(given: Cluster, policy: str) -> tuple[float, str]:
    """The seconds of one run, and the number of admitted gangs."""
    began = time.process_time()
    placement = schedule(given, policy).placement
    seconds = time.process_time() - began
    for refusal in validate(given, placement):
        sys.exit(f"{policy}: placement validation failed: {refusal}")
    return seconds, f"{len(placement.admitted):,} of {len(given.applications):,} gangs"


@functools.cache
def generated(nodes: int, policy: str) -> tuple[float, str]:
    """Measure the generated cluster of this size. Two cases share the largest."""
    return measured(cluster(nodes, PODS_TO_A_NODE * nodes), policy)


def report(policy: str, seconds: float, admitted: str) -> None:
    """Print one run."""
    print(f"  {policy:17}{seconds:6.1f} s  {admitted}", flush=True)


def growth(policy: str) -> None:
    """Print the time per pod at each size."""
    each = [generated(nodes, policy)[0] * 1e6 / (PODS_TO_A_NODE * nodes) for nodes in SIZES]
    exponent = statistics.linear_regression(list(map(math.log, SIZES)), list(map(math.log, each))).slope
    print(f"  {policy:17}{''.join(f'{micro:7.0f}' for micro in each)}  exponent {exponent:.2f}", flush=True)


def main() -> None:
    """Run the cases."""
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--case", choices=CASES, action="append")
    options.add_argument("--policy", choices=POLICIES, action="append")
    options.add_argument("--data", type=Path, default=os.environ.get("GANGPROOF_DATA", "data"))
    chosen = options.parse_args()
    cases, policies = chosen.case or CASES, chosen.policy or POLICIES
    tables = [chosen.data / "openb" / f"openb_{name}.csv" for name in ("node_list_gpu_node", "pod_list_default")]
    if "openb" in cases and not all(table.exists() for table in tables):
        print("openb: not measured; set GANGPROOF_DATA to the directory above openb/")
    elif "openb" in cases:
        given = load(tables).cluster
        print(f"openb: {sum(app.members for app in given.applications):,} pods on {len(given.nodes):,} nodes")
        for policy in policies:
            report(policy, *measured(given, policy))
    if "large" in cases:
        print(f"large: {PODS_TO_A_NODE * SIZES[-1]:,} pods on {SIZES[-1]:,} nodes")
        for policy in policies:
            report(policy, *generated(SIZES[-1], policy))
    if "growth" in cases:
        print(f"growth: microseconds for a pod on {', '.join(map(str, SIZES))} nodes")
        for policy in policies:
            growth(policy)


if __name__ == "__main__":
    main()
