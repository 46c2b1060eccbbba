"""Converts between a packing, which counts classes, and a placement, which names gangs and nodes.

A packing may say that two gangs of class 0 start, and that one node of class 0 holds four of their pods. `to_placement`
gives those places to the two oldest gangs of the class, and to its first node by name. So equal packings give equal
placements. `to_packing` goes the other way, so that the search can start from a scheduler's placement.

``problem.py`` explains the words pattern, way and family.
"""

from collections import Counter, deque
from collections.abc import Iterable, Mapping

from reference.cluster import Assignment, Placement
from reference.cluster.placement import FlavorAssignment
from solver_placement.classes.packings import check_packing, packing_of
from solver_placement.classes.problem import Form, GangClass, Packing, Piece, Problem, Reservation

_PodsByGroup = Mapping[str, Counter[str]]
"""The pods of one gang, by task group and node."""
_Flavors = Mapping[tuple[str, str], str]
"""The Kueue flavors of one gang, by pod set and resource."""


def to_placement(problem: Problem, packing: Packing, left_out: str) -> Placement:
    """Name the gangs and nodes of a packing: earliest gangs first, nodes by name, fullest patterns first.

    ``left_out`` is the reason given for pending gangs that presolve did not remove.
    """
    check_packing(problem, packing)
    class_of, optional_pods = _admitted_gangs(problem, packing)

    # For each pod class, a queue of the gangs' task groups that need such pods, with how many.
    unplaced: list[deque[tuple[str, str, int]]] = [deque() for _ in problem.pods]
    reserved: list[tuple[str, Reservation, int]] = []
    for name in sorted(class_of, key=lambda name: (problem.applications[name].submitted, name)):
        gang = class_of[name]
        for piece in sorted(problem.pieces(name, gang.form)[0], key=lambda piece: piece.group):
            optional = min(piece.spare, optional_pods[gang.family, piece.pods])
            optional_pods[gang.family, piece.pods] -= optional
            unplaced[piece.pods].append((name, piece.group, piece.count + optional))
            reserved.append((name, piece.reservation, piece.count + optional))

    placed: Counter[tuple[str, str, str]] = Counter()
    for node_class, patterns in zip(problem.nodes, packing.nodes, strict=True):
        fullest_first = sorted(patterns, key=lambda pattern: (-sum(count for _, count in pattern), pattern))
        for node, pattern in zip(node_class.members, fullest_first, strict=False):
            for pod_class, room in pattern:
                while room:
                    name, group, needed = unplaced[pod_class].popleft()
                    taken = min(room, needed)
                    placed[name, group, node] += taken
                    room -= taken
                    if needed > taken:
                        unplaced[pod_class].appendleft((name, group, needed - taken))

    waiting = sorted(problem.applications.keys() - class_of.keys())
    return Placement(
        assignments=tuple(Assignment(*cell, count) for cell, count in sorted(placed.items())),
        admitted=tuple(sorted(class_of)),
        pending={name: problem.hopeless.get(name, left_out) for name in waiting},
        flavors=flavor_assignments(reserved),
    )


def _admitted_gangs(problem: Problem, packing: Packing) -> tuple[dict[str, GangClass], Counter[tuple[int, int]]]:
    """Return the class of each admitted gang, and the optional pods by family and pod class."""
    class_of: dict[str, GangClass] = {}
    optional_pods: Counter[tuple[int, int]] = Counter()
    named: Counter[int] = Counter()  # the ways of a family share its members
    for gang, admitted in zip(problem.gangs, packing.gangs, strict=True):
        if gang.opens:
            continue
        if gang.extra:
            pod_class, _ = gang.pods[0]
            optional_pods[gang.family, pod_class] = admitted
            continue
        first = named[gang.family]
        for name in gang.members[first : first + admitted]:
            class_of[name] = gang
        named[gang.family] += admitted
    return class_of, optional_pods


def flavor_assignments(pods: Iterable[tuple[str, Reservation, int]]) -> tuple[FlavorAssignment, ...]:
    """Sum triples of gang, reservation and pod count into ``Placement.flavors``."""
    counts = Counter[tuple[str, str, str, str]]()
    for gang, reservation, count in pods:
        for (flavor, resource), _ in reservation.charge:
            counts[gang, reservation.pod_set, resource, flavor] += count
    return tuple(FlavorAssignment(*key, count) for key, count in sorted(counts.items()))


def to_packing(problem: Problem, placement: Placement) -> Packing:
    """Count a valid placement by classes. Gangs and pods that are in no class are dropped."""
    gang_classes = list(enumerate(problem.gangs))
    class_of_way = {(gang.family, gang.form): number for number, gang in gang_classes if not gang.extra}
    class_of_optional = {
        (gang.family, gang.pods[0][0]): number for number, gang in gang_classes if gang.extra and gang.pods
    }
    family_of = {name: gang.family for gang in problem.gangs for name in gang.members}
    class_of_node = {name: number for number, node in enumerate(problem.nodes) for name in node.members}

    pods_of: dict[str, dict[str, Counter[str]]] = {}
    for cell in placement.assignments:
        by_node = pods_of.setdefault(cell.application, {}).setdefault(cell.task_group, Counter())
        by_node[cell.node] += cell.count
    flavors_of: dict[str, dict[tuple[str, str], str]] = {}
    for chosen in placement.flavors:
        flavors_of.setdefault(chosen.application, {})[chosen.pod_set, chosen.resource] = chosen.flavor

    admitted = [0] * len(problem.gangs)
    contents: dict[str, Counter[int]] = {}
    for name in placement.admitted:
        if name not in family_of:
            continue
        pods = pods_of.get(name, {})
        form, pieces = _way_taken(problem, name, pods, flavors_of.get(name, {}), class_of_node)
        admitted[class_of_way[family_of[name], form]] += 1
        for piece in pieces:
            uncounted = min(pods[piece.group].total(), piece.count + piece.spare)
            if uncounted > piece.count:
                admitted[class_of_optional[family_of[name], piece.pods]] += uncounted - piece.count
            for node, count in sorted(pods[piece.group].items(), key=lambda item: (-item[1], item[0])):
                taken = min(uncounted, count)
                uncounted -= taken
                contents.setdefault(node, Counter())[piece.pods] += taken
    for number, gang in gang_classes:
        if gang.opens:
            admitted[number] = int(any(admitted[opened] for opened in gang.opens))

    by_node_class: list[list[Counter[int]]] = [[] for _ in problem.nodes]
    for node, counts in contents.items():
        if node in class_of_node:
            by_node_class[class_of_node[node]].append(counts)
    packing = packing_of(admitted, by_node_class)
    check_packing(problem, packing)
    return packing


def _way_taken(
    problem: Problem, gang: str, pods: _PodsByGroup, flavors: _Flavors, class_of_node: Mapping[str, int]
) -> tuple[Form, tuple[Piece, ...]]:
    """Return the way that a gang's pods satisfy. Of several, it is the one with the most task groups."""

    def is_satisfied(piece: Piece) -> bool:
        reservation = piece.reservation
        for (flavor, resource), _ in reservation.charge:
            if flavors.get((reservation.pod_set, resource), flavor) != flavor:
                return False
        by_node = pods.get(piece.group, Counter())
        fit = all(node in class_of_node and problem.nodes[class_of_node[node]].fits[piece.pods] for node in by_node)
        return fit and by_node.total() >= piece.count

    satisfied = [
        (form, pieces)
        for form, of_form in problem.ways[gang].items()
        for pieces in of_form
        if all(map(is_satisfied, pieces))
    ]
    return min(satisfied, key=lambda way: (-len(way[1]), way[0]))
