"""Splits a placement by gangs, and turns the part that is decided into running pods.

To ask "what is the best that can follow these decisions?", the solver needs a cluster in which they have been carried
out. If a policy has started ``a`` and refused ``b``, the pods of ``a`` run in that cluster, and only the gangs after
``b`` wait. The solver's answer is then joined with those decisions again.
"""

from collections.abc import Iterator
from dataclasses import replace

from reference.cluster import Application, Assignment, Cluster, GangState, GangStatus, Placement, RunningPod
from reference.cluster.status import required_pods
from solver_placement.answer import left_out
from solver_placement.reservations import with_reservations


def part_of(placement: Placement, gangs: set[str]) -> Placement:
    """Return the decisions about ``gangs``, without the reasons of the pending ones."""
    admitted = tuple(name for name in placement.admitted if name in gangs)
    return Placement(
        tuple(assignment for assignment in placement.assignments if assignment.application in gangs),
        admitted,
        dict.fromkeys(sorted(gangs.difference(admitted)), left_out(proven=False)),
        flavors=tuple(quota for quota in placement.flavors if quota.application in gangs),
    )


def joined(first: Placement, second: Placement) -> Placement:
    """Return the decisions of two placements about different gangs."""
    return Placement(
        tuple(sorted((*first.assignments, *second.assignments))),
        tuple(sorted((*first.admitted, *second.admitted))),
        dict(sorted({**first.pending, **second.pending}.items())),
        flavors=tuple(sorted((*first.flavors, *second.flavors))),
    )


def after_decisions(cluster: Cluster, decided: Placement) -> Cluster:
    """Return the cluster in which the admitted gangs of ``decided`` run, and its pending ones no longer wait."""
    gangs = {app.name: app for app in cluster.applications}
    gone = {*decided.admitted, *decided.pending}
    known = {status.name for status in cluster.statuses}
    # Kueue charges a reservation only to a gang that the cluster lists.
    holders = sorted({quota.application for quota in decided.flavors} - known)
    statuses = (GangStatus(gangs[name], GangState.RUNNING, required_pods(gangs[name])) for name in holders)
    return replace(
        with_reservations(cluster, decided.flavors, ()),
        applications=tuple(app for app in cluster.applications if app.name not in gone),
        running=(*cluster.running, *started_pods(cluster, decided)),
        statuses=(*cluster.statuses, *statuses),
        system="" if cluster.system == "volcano" else cluster.system,  # its guarantees are in the maxima already
    )


def started_pods(cluster: Cluster, placement: Placement) -> Iterator[RunningPod]:
    """Yield the pods of a placement as running pods."""
    gangs = {app.name: app for app in cluster.applications}
    for assignment in placement.assignments:
        yield from _pods(gangs[assignment.application], assignment)


def _pods(app: Application, assignment: Assignment) -> Iterator[RunningPod]:
    group = next(group for group in app.task_groups if group.name == assignment.task_group)
    for number in range(assignment.count):
        yield RunningPod(
            name=f"{app.name}|{group.name}|{assignment.node}|{number}",
            node=assignment.node,
            queue=app.queue,
            resources=group.pod_resource,
            application=app.counts_as,
            task_group=group.name,
            priority=app.priority,
            neighbours=group.neighbours,
            namespace=app.namespace,
            constraints=group.constraints,
            user=app.user,
        )
