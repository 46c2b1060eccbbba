"""Proves a packing optimal by counting, which for a few gangs is much faster than loading CP-SAT.

The nodes are pooled, as if they were one large node. Every real packing also fits into the pool, so a packing is
optimal if no better choice of gangs fits there.

For example, two nodes have 8 GPUs each, and three gangs have one pod of 5 GPUs each. The pool's 16 GPUs would hold all
three. But each node holds only one such pod, so the pool holds two, and a packing of two gangs is optimal.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from fractions import Fraction

from reference.cluster import PODS, Application, Cluster, Resources, total
from solver_placement.classes.problem import Packing, Problem

MAX_CLASSES = 32
MAX_STEPS = 500
"""With more gang classes, or after this many choices, the proof is left to the solver."""

Row = tuple[Sequence[int], int]
"""A knapsack constraint: what one gang of each class uses, and the limit on the total."""


def is_optimal(problem: Problem, packing: Packing, *, fewest_nodes: bool) -> bool:
    """Return True if counting proves that no packing has more weight or, with ``fewest_nodes``, as much on fewer."""
    weight = problem.weight(packing)
    all_nodes = sum(node.count for node in problem.nodes)
    if weight < problem.everything and _may_reach(problem, weight + 1, all_nodes):
        return False
    nodes_used = packing.nodes_used()
    if fewest_nodes and nodes_used > 0:
        return not _may_reach(problem, weight, nodes_used - 1)
    return True


def _may_reach(problem: Problem, weight: int, nodes: int) -> bool:
    """Return False if no gangs of this total weight fit on this many nodes. True proves nothing."""
    if len(problem.gangs) > MAX_CLASSES:
        return True
    rows = list(_rows(problem, nodes))
    uses_of = [[uses[g] for uses, _ in rows] for g in range(len(problem.gangs))]
    steps = 0

    def most_that_fit(g: int, room: Sequence[int]) -> int:
        allowed = [left // use for left, use in zip(room, uses_of[g], strict=True) if use]
        return max(min([problem.gangs[g].count, *allowed]), 0)

    def search(classes: Sequence[int], room: Sequence[int], missing_weight: int) -> bool:
        """Branch on the number of gangs of the first class. ``room`` is what is left of each row's limit."""
        nonlocal steps
        steps += 1
        if missing_weight <= 0 or steps > MAX_STEPS:
            return True
        upper_bound = sum(problem.gangs[g].weight * most_that_fit(g, room) for g in classes)
        if upper_bound < missing_weight:
            return False
        first, *rest = classes
        for count in range(most_that_fit(first, room), -1, -1):
            room_after = [left - count * use for left, use in zip(room, uses_of[first], strict=True)]
            if search(rest, room_after, missing_weight - count * problem.gangs[first].weight):
                return True
        return False

    classes_with_weight = [g for g, gang in enumerate(problem.gangs) if gang.weight > 0]
    return search(classes_with_weight, [limit for _, limit in rows], weight)


def _rows(problem: Problem, nodes: int) -> Iterator[Row]:
    """Yield a row for each limit, resource and pod class. Each row may assume the ``nodes`` that are best for it."""
    for row in problem.limits:
        if all(use >= 0 for use in row.uses.values()):  # in other rows, one gang makes room for another
            yield [row.uses.get(g, 0) for g in range(len(problem.gangs))], row.limit
    for resource in range(len(problem.resources)):
        requests = [pod.request[resource] for pod in problem.pods]
        uses = [sum(count * requests[pod_class] for pod_class, count in gang.pods) for gang in problem.gangs]
        yield uses, _sum_of_largest(nodes, [(node.free[resource], node.count) for node in problem.nodes])
    for pod_class in range(len(problem.pods)):
        uses = [dict(gang.pods).get(pod_class, 0) for gang in problem.gangs]
        yield uses, _sum_of_largest(nodes, [(node.fits[pod_class], node.count) for node in problem.nodes])


def _sum_of_largest(how_many: int, amounts: Iterable[tuple[int, int]]) -> int:
    """Add up the largest amounts. Each comes with the number of times that it occurs."""
    result = 0
    for amount, count in sorted(amounts, reverse=True):
        taken = min(count, how_many)
        result += amount * taken
        how_many -= taken
    return result


def pooled_weight(cluster: Cluster, gangs: Iterable[Application]) -> int:
    """Return an upper bound on the weight of the ``gangs`` that fit together, given by the scarcest resource."""
    requests = [(gang.weight, total(_required(gang))) for gang in gangs if gang.weight > 0]
    free_by_node = cluster.free_by_node()
    bound = sum(weight for weight, _ in requests)
    for resource in {name for _, request in requests for name in request}:
        if resource == PODS and any(PODS not in node.capacity for node in cluster.nodes):
            continue  # such a node takes any number of pods
        room = sum(max(free.amount(resource), 0) for free in free_by_node.values())
        items = Counter((max(request.amount(resource), 0), weight) for weight, request in requests)
        bound = min(bound, _fractional_knapsack(items, room))
    return bound


def _fractional_knapsack(items: Counter[tuple[int, int]], room: int) -> int:
    """Return the most weight that fits if an item may be cut. An item is a size and a weight."""
    result = 0
    for size, weight in sorted(items, key=lambda item: Fraction(*item)):  # the least size per weight first
        count = items[size, weight]
        if size * count > room:
            return result + weight * room // size
        result += weight * count
        room -= size * count
    return result


def _required(app: Application) -> Iterator[Resources]:
    optional = {child for composite in app.composites for child in composite.children}
    return (group.pod_resource * group.min_member for group in app.task_groups if group.name not in optional)
