"""Cell compaction: the fewest nodes on which a policy still admits the same gangs.

For several random node orders, bisection finds the shortest sufficient prefix ("Large-scale cluster management at
Google with Borg", EuroSys 2015). Nodes with running pods come first and always stay.
"""

import random
from dataclasses import replace

from reference.cluster import Cluster
from solver_placement.comparison.fewest_nodes import keeps_pods
from solver_placement.comparison.shrink import on_nodes
from solver_placement.comparison.witness import Policy


def compaction(
    cluster: Cluster, policy: Policy, *, trials: int, seed: int = 0, same_pods: bool = False
) -> tuple[int, ...]:
    """Return the sorted node counts of ``trials`` random orders. With ``same_pods``, no elastic gang may shrink.

    Bisection assumes that more nodes never hurt, which a greedy policy may violate.
    """
    whole = policy(cluster)
    admitted = set(whole.admitted)
    workload = replace(cluster, applications=tuple(a for a in cluster.applications if a.name in admitted))
    busy = {pod.node for pod in cluster.running}
    chance = random.Random(seed)

    def enough(count: int, order: list[str]) -> bool:
        part = policy(on_nodes(workload, set(order[:count])))
        return set(part.admitted) >= admitted and (not same_pods or keeps_pods(whole, part))

    found = []
    for _ in range(trials):
        idle = [node.name for node in cluster.nodes if node.name not in busy]
        chance.shuffle(idle)
        order = [*sorted(busy), *idle]
        low, high = len(busy), len(order)
        while low < high:
            middle = (low + high) // 2
            low, high = (low, middle) if enough(middle, order) else (middle + 1, high)
        found.append(low)
    return tuple(sorted(found))
