"""Builds, tidies and checks a `Packing`: a solution of a `Problem`, in counted classes.

A packing says how many gangs of each class are admitted, and gives each node a *pattern*: pairs of a pod class and a
count. For example, a search may fill a node with three pods of class 0, where the admitted gangs need only two.
`trimmed` then takes one away, and `check_packing` accepts the result.

Some resources, such as GPUs, are allocated by device. A request for less than one is a *share*, which must fit on a
single device.
"""

from collections.abc import Iterable, Mapping

from solver_placement.answer import Unsound
from solver_placement.classes.arrange import have_room, loads
from solver_placement.classes.problem import NodeClass, Packing, Pattern, Problem


def pattern_of(counts: Mapping[int, int]) -> Pattern:
    """Convert counts by pod class to a pattern."""
    return tuple(sorted((pod_class, count) for pod_class, count in counts.items() if count))


def packing_of(gangs: Iterable[int], slots: Iterable[Iterable[Mapping[int, int]]]) -> Packing:
    """Build a ``Packing`` from the pod counts of each node, by node class. Empty nodes are dropped."""
    nodes = []
    for of_class in slots:
        patterns = (pattern_of(counts) for counts in of_class)
        nodes.append(tuple(sorted(pattern for pattern in patterns if pattern)))
    return Packing(gangs=tuple(gangs), nodes=tuple(nodes))


def better(problem: Problem, one: Packing, two: Packing) -> Packing:
    """Return the packing with more weight, or else fewer nodes. A tie gives ``one``, so that a search keeps moving."""
    return max(one, two, key=lambda packing: (problem.weight(packing), -packing.nodes_used()))


def trimmed(problem: Problem, packing: Packing) -> Packing:
    """Remove the pods that no admitted gang needs, from the emptiest patterns first."""
    by_node_class = [[dict(pattern) for pattern in patterns] for patterns in packing.nodes]
    nodes = [contents for of_class in by_node_class for contents in of_class]
    surplus = [-needed for needed in problem.demand(packing.gangs)]
    for contents in nodes:
        for pod_class, count in contents.items():
            surplus[pod_class] += count
    for contents in sorted(nodes, key=lambda contents: sum(contents.values())):
        for pod_class, count in contents.items():
            dropped = min(count, max(surplus[pod_class], 0))
            surplus[pod_class] -= dropped
            contents[pod_class] = count - dropped
    return packing_of(packing.gangs, by_node_class)


def check_packing(problem: Problem, packing: Packing) -> None:
    """Raise Unsound unless ``packing`` is feasible and holds exactly its gangs' pods."""
    for gang, admitted in zip(problem.gangs, packing.gangs, strict=True):
        _require(0 <= admitted <= gang.count, f"{admitted} of {gang.count} gangs admitted")
    placed = [0] * len(problem.pods)
    for node_class, (node, patterns) in enumerate(zip(problem.nodes, packing.nodes, strict=True)):
        where = f"node class {node_class}"
        _require(len(patterns) <= node.count, f"{where}: {len(patterns)} of {node.count} nodes used")
        for pattern in patterns:
            _check_pattern(problem, node, pattern, where)
            for pod_class, count in pattern:
                placed[pod_class] += count
    _require(placed == problem.demand(packing.gangs), "the pods placed are not the pods of the admitted gangs")
    for row in problem.limits:
        used = sum(use * packing.gangs[gang_class] for gang_class, use in row.uses.items())
        _require(used <= row.limit, f"{row.name}: {used} of {row.limit}")


def _check_pattern(problem: Problem, node: NodeClass, pattern: Pattern, where: str) -> None:
    for pod_class, count in pattern:
        _require(0 < count <= node.fits[pod_class], f"{where}: {count} pods of class {pod_class}")
    for resource, free in enumerate(node.free):
        used = sum(problem.pods[pod_class].request[resource] * count for pod_class, count in pattern)
        _require(used <= free, f"{where}: {problem.resources[resource]} {used} of {free}")
    is_arranged = fits_devices(problem, node, pattern, patient=True)
    _require(is_arranged, f"{where}: {pattern} cannot be arranged on the devices")


def _require(rule: bool, message: str) -> None:
    if not rule:
        raise Unsound(message)


def fits_devices(problem: Problem, node: NodeClass, pattern: Iterable[tuple[int, int]], patient: bool = False) -> bool:
    """Return whether ``pattern`` fits the devices of ``node``.

    That is bin packing, which can take long. Unless ``patient``, the search is limited, and may raise GaveUp.
    """
    for resource, devices in enumerate(node.devices):
        if devices is None:
            continue
        shares = list(devices.held)  # those of running pods
        shared_devices = devices.count
        for pod_class, count in pattern:
            amount = problem.pods[pod_class].request[resource]
            if amount >= devices.size:
                shared_devices -= count * (amount // devices.size)
            elif amount > 0:
                shares += [amount] * count
        if patient:
            fits = loads(tuple(shares), shared_devices, devices.size) is not None
        else:
            fits = have_room(tuple(sorted(shares)), shared_devices, devices.size)
        if not fits:
            return False
    return True
