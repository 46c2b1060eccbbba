"""Proves a packing optimal by counting, which for a few gangs is much faster than loading CP-SAT.

The nodes are pooled, and a depth-first search shows that no better choice of gangs is within the pool and the limits.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from fractions import Fraction

from reference.cluster import PODS, Application, Cluster, Resources, total
from solver_placement.classes.problem import Packing, Problem

MAX_CLASSES = 32
MAX_STEPS = 500
"""With more gang classes, or after this many choices, the proof is left to the solver."""

Row = tuple[Sequence[int], int]
"""The use of each gang class, and the limit of their sum."""


def is_optimal(problem: Problem, packing: Packing, *, fewest_nodes: bool) -> bool:
    """Return True if counting proves that no packing has more weight or, with ``fewest_nodes``, as much on fewer."""
    weight, nodes = problem.weight(packing), packing.nodes_used()
    if weight < problem.everything and _may_reach(problem, weight + 1, sum(node.count for node in problem.nodes)):
        return False
    return not (fewest_nodes and nodes and _may_reach(problem, weight, nodes - 1))


def _may_reach(problem: Problem, weight: int, nodes: int) -> bool:
    """Return False if no gangs of this weight fit on this many nodes."""
    if len(problem.gangs) > MAX_CLASSES:
        return True
    rows, steps = list(_rows(problem, nodes)), iter(range(MAX_STEPS))

    def most(g: int, room: Sequence[int]) -> int:
        fitting = (left // uses[g] for (uses, _), left in zip(rows, room, strict=True) if uses[g])
        return max(min([problem.gangs[g].count, *fitting]), 0)

    def reaches(classes: Sequence[int], room: Sequence[int], lacking: int) -> bool:
        if lacking <= 0 or next(steps, None) is None:
            return True
        counts = [most(g, room) for g in classes]
        if sum(problem.gangs[g].weight * n for g, n in zip(classes, counts, strict=True)) < lacking:
            return False
        g, *rest = classes
        for n in range(counts[0], -1, -1):
            left = [each - n * uses[g] for (uses, _), each in zip(rows, room, strict=True)]
            if reaches(rest, left, lacking - n * problem.gangs[g].weight):
                return True
        return False

    weighty = [g for g, gang in enumerate(problem.gangs) if gang.weight > 0]
    return reaches(weighty, [limit for _, limit in rows], weight)


def _rows(problem: Problem, nodes: int) -> Iterator[Row]:
    """Yield the limits, and what the best ``nodes`` nodes hold of each resource and of each pod class."""

    def pooled(amounts: Sequence[int]) -> int:
        left, found = nodes, 0
        for amount, count in sorted(zip(amounts, (node.count for node in problem.nodes), strict=True), reverse=True):
            found += amount * min(count, left)
            left -= min(count, left)
        return found

    for row in problem.limits:
        if all(n >= 0 for n in row.uses.values()):  # in other rows, one gang makes room for another
            yield [row.uses.get(g, 0) for g in range(len(problem.gangs))], row.limit
    for r in range(len(problem.resources)):
        uses = [sum(k * problem.pods[t].request[r] for t, k in gang.pods) for gang in problem.gangs]
        yield uses, pooled([node.free[r] for node in problem.nodes])
    for t in range(len(problem.pods)):
        yield [dict(gang.pods).get(t, 0) for gang in problem.gangs], pooled([node.fits[t] for node in problem.nodes])


def pooled_weight(cluster: Cluster, gangs: Iterable[Application]) -> int:
    """Return a bound on the weight of ``gangs``: the least fractional knapsack over the free amounts of all nodes."""
    items = [(app.weight, total(_required(app))) for app in gangs if app.weight > 0]
    frees, bound = cluster.free_by_node().values(), sum(weight for weight, _ in items)
    for name in {name for _, ask in items for name in ask}:
        if name == PODS and any(PODS not in node.capacity for node in cluster.nodes):
            continue
        left, found = sum(max(free.amount(name), 0) for free in frees), 0
        alike = Counter((weight, max(ask.amount(name), 0)) for weight, ask in items)
        for (weight, use), count in sorted(alike.items(), key=lambda item: Fraction(item[0][1], item[0][0])):
            found += weight * count if use * count <= left else weight * left // use
            left = max(left - use * count, 0)
        bound = min(bound, found)
    return bound


def _required(app: Application) -> Iterator[Resources]:
    optional = {child for each in app.composites for child in each.children}
    return (group.pod_resource * group.min_member for group in app.task_groups if group.name not in optional)
