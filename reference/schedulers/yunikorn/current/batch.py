"""One run of today's core over a whole cluster: submit everything, run cycles until nothing moves, time out what is
stuck.

The clock stands still, so no node is kept for an ask that has waited. Placeholder timers fire one by one, the shortest
first, with cycles between them.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from reference.cluster import Assignment, Cluster, Placement
from reference.cluster.features import Feature
from reference.errors import InputError, one_line
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.neighbourhood import with_lasting_company
from reference.schedulers.result import ScheduleResult
from reference.schedulers.yunikorn.current.gangs import Gang, Gangs, StepKind
from reference.schedulers.yunikorn.current.reasons import why_waiting
from reference.schedulers.yunikorn.options import NodeOrder, Options

NAME: Final = "yunikorn-current"
KNOWS: Final = frozenset({Feature.POD_AFFINITY, Feature.SPREAD, Feature.PRIORITY, Feature.USER_LIMITS})
"""What of a cluster is read beyond plain gangs."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Place the gangs of ``cluster``; the one option, ``node_order``, replaces the cluster's node sort policy.

    A gang is admitted when all of its real pods run. One that times out fails if it is Hard. If it is Soft its pods are
    scheduled one by one: those that find room keep it from other gangs, but are in the placement only if all do.

    Raises InputError for a bad option, and for too many pods (``reference.schedulers.limits``).
    """
    refuse_too_many_pods(cluster)
    for name in sorted(options.keys() - {"node_order"}):
        raise InputError(f"option {name!r}", "node_order", where="options")
    order = Options.of(cluster, options).node_order
    return with_lasting_company(cluster, lambda asked: _run(asked, order))


def _run(cluster: Cluster, order: NodeOrder) -> tuple[ScheduleResult, dict[str, str]]:
    run = Gangs(cluster, order)
    for node in cluster.nodes:
        run.partition.add_node(node)
    for app in sorted(cluster.applications, key=lambda app: (app.submitted, app.name)):
        run.submit(app)
    run.decide()
    while run.fire():
        run.decide()
    pending = {step.application: step.reason for step in run.steps if step.kind in (StepKind.REJECT, StepKind.FAILED)}
    pending |= {name: _why(run, gang) for name, gang in run.gangs.items() if len(gang.bound) < gang.application.members}
    admitted = sorted(run.gangs.keys() - pending.keys())
    cells = Counter((name, pod.task_group, pod.node) for name in admitted for pod in run.gangs[name].bound.values())
    assignments = tuple(Assignment(*cell, count) for cell, count in sorted(cells.items()))
    placement = Placement(assignments, tuple(admitted), {name: one_line(why) for name, why in pending.items()})
    timed_out = {step.application: one_line(step.reason) for step in run.steps if step.kind is StepKind.TIMEOUT}
    return ScheduleResult(NAME, placement, tuple(run.steps)), timed_out


def _why(run: Gangs, gang: Gang) -> str:
    waits = why_waiting(run.partition, run.partition.applications[gang.application.name])
    if not gang.timed_out:
        return waits
    pods = f"{len(gang.bound)} of {gang.application.members} pods run"
    return f"placeholder timeout, resumed without its gang (Soft): {pods}; {waits}"
