"""The resource in which a loss is measured. ``gpu`` stands for the GPUs of all vendors, and ``cpu`` for ``vcore``."""

from collections.abc import Iterable, Mapping
from fractions import Fraction
from typing import Final

from reference.cluster import PODS, VCORE, Application, Cluster, Placement, total
from reference.errors import InputError
from reference.manifests.quantity import base_name, is_gpu
from solver_placement.classes.options import minimal_counts

GPU: Final = "gpu"
CPU: Final = "cpu"


def amount_of(resource: str, amounts: Mapping[str, int]) -> int:
    """Return how much of ``resource`` is among ``amounts``."""
    if resource == GPU:
        return sum(amount for name, amount in amounts.items() if is_gpu(name))
    return amounts.get(base_name(resource), 0)


def needed_by(gang: Application, resource: str) -> int:
    """Return the least amount with which a gang starts. Raises ProblemTooLarge."""
    sizes = {group.name: amount_of(resource, group.pod_resource) for group in gang.task_groups}
    return min((sum(sizes[name] * count for name, count in way.items()) for way in minimal_counts(gang)), default=0)


def started_by(cluster: Cluster, placement: Placement, resource: str) -> int:
    """Return the amount in the new pods of the admitted gangs."""
    groups = {(gang.name, group.name): group for gang in cluster.applications for group in gang.task_groups}
    cells = placement.assignments
    return sum(
        amount_of(resource, groups[cell.application, cell.task_group].pod_resource) * cell.count for cell in cells
    )


def scarce_resource(cluster: Cluster, placement: Placement) -> str:
    """Return GPUs if pending gangs ask for them, or else their resource with the most demand for what is free."""
    pending = [gang for gang in cluster.applications if gang.name in placement.pending]
    wanted = [name for name, amount in _demand(pending or cluster.applications).items() if amount and name != PODS]
    if any(map(is_gpu, wanted)):
        return GPU
    demand = _demand(cluster.applications)
    free = total(cluster.free_by_node().values())
    offered = [name for name in wanted if free.amount(name) > 0]
    if not offered:
        return PODS if pending and not wanted else CPU
    scarcest = max(offered, key=lambda name: (Fraction(demand[name], free[name]), name == VCORE))
    return CPU if scarcest == VCORE else scarcest


def checked_resource(cluster: Cluster, resource: str) -> str:
    """Return the usual name of a resource that the user chose. Raises InputError if no waiting gang asks for it."""
    names = {CPU if name == VCORE else name for name, amount in _demand(cluster.applications).items() if amount}
    if any(map(is_gpu, names)):
        names.add(GPU)
    chosen = CPU if resource == VCORE else resource
    if names and chosen not in names:
        raise InputError(
            repr(resource), f"one that a waiting gang asks for: {', '.join(sorted(names))}", where="resource"
        )
    return chosen


def _demand(gangs: Iterable[Application]) -> Mapping[str, int]:
    return total(group.pod_resource * group.max_pods for gang in gangs for group in gang.task_groups)
