"""Counts the seeds on which the search for the worst case rediscovers two textbook inputs of bin packing.

    python bench/worst_cases.py [SEEDS]

It gets the sizes of the items, but neither their counts nor their order.
"""

import sys
import time
from dataclasses import replace

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup

CASES = (
    # The policy, the sizes in hundredths of a node, the nodes that suffice, and those that the policy needs.
    ("first-fit", (51, 15, 34), 3, 5),
    ("first-fit-by-size", (26, 51, 23, 27), 9, 11),
)


def nodes(count: int) -> tuple[Node, ...]:
    """Return equal nodes."""
    return tuple(Node(f"n{number:02}", Resources({"vcore": 100})) for number in range(count))


def nodes_needed(policy: str, sizes: tuple[int, ...], enough: int, seed: int) -> int:
    """Return how many nodes the policy uses for the worst workload that fits on ``enough`` nodes."""
    shapes = tuple(
        Application(f"size-{size}", "root.a", (TaskGroup("item", 1, Resources({"vcore": size})),), weight=size)
        for size in sizes
    )
    cluster = Cluster(nodes(enough), QueueTree(Queue("root", children=(Queue("root.a"),))), shapes)
    worst = gangproof.worst_case(cluster, policy, seed=seed, steps=3000, time_limit=600).cluster
    placement = gangproof.schedule(replace(worst, nodes=nodes(2 * enough)), policy).placement
    assert not placement.pending
    return placement.nodes_used()


def main() -> None:
    """Print a line for each case."""
    seeds = int(sys.argv[1]) if sys.argv[1:] else 10
    for policy, sizes, enough, known in CASES:
        started = time.process_time()
        found = sum(nodes_needed(policy, sizes, enough, seed) >= known for seed in range(seeds))
        seconds = (time.process_time() - started) / seeds
        print(f"{policy}: {known} nodes where {enough} suffice on {found} of {seeds} seeds, {seconds:.1f} CPU s each")


if __name__ == "__main__":
    main()
