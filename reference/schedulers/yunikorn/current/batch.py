"""Predict what the current core does with a snapshot: run it on a virtual clock until nothing changes any more.

No pod finishes, and an evicted pod is not created again.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Final

from reference.cluster import Assignment, Cluster, Placement
from reference.cluster.features import Feature
from reference.framework.kept import Kept
from reference.framework.options import check_names
from reference.framework.result import Obstacles
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.neighbourhood import with_lasting_company
from reference.schedulers.result import ScheduleResult
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.gang_reasons import why_not_running
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.current.snapshot import SnapshotGangs
from reference.schedulers.yunikorn.options import NodeOrder, Options

NAME: Final = "yunikorn-current"
SUPPORTED_FEATURES: Final = frozenset(
    {Feature.POD_AFFINITY, Feature.SPREAD, Feature.PRIORITY, Feature.USER_LIMITS, Feature.ELASTIC, Feature.DEVICES}
)
"""The supported cluster features."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Place the gangs of ``cluster``; the one option, ``node_order``, replaces the cluster's node sort policy.

    A gang is admitted if its minimum of real pods runs at the end. A Hard gang that times out fails. The pods of a Soft
    one are then scheduled one by one, and those that find room are in ``Placement.partial``.

    Raises InputError for a bad option, and for too many pods (``reference.schedulers.limits``).
    """
    return resume(Kept(), cluster, **options)


def resume(kept: Kept, /, cluster: Cluster, **options: object) -> ScheduleResult:
    """Like ``schedule``, with the choices of ``kept`` wherever the core iterates in random order."""
    refuse_too_many_pods(cluster)
    check_names(NAME, options, ["node_order"])
    order = Options.of(cluster, options).node_order
    return with_lasting_company(cluster, lambda asked: _run(asked, order, kept))


def _run(cluster: Cluster, order: NodeOrder, kept: Kept) -> tuple[ScheduleResult, dict[str, str]]:
    run = SnapshotGangs(cluster, order, kept)
    refusals = run.record_refusals()
    run.finish()
    lost = {name: why for name, gang in (run.ended | run.gangs).items() if (why := gang.timed_out or gang.preempted)}
    return ScheduleResult(NAME, placement_of(run), tuple(run.steps), obstacles=Obstacles(tuple(refusals))), {**lost}


def placement_of(run: Gangs, pending: Mapping[str, str] | None = None) -> Placement:
    """Return what has changed in a run since its snapshot. ``pending`` replaces the reasons."""
    gangs = dict(sorted((run.ended | run.gangs).items()))
    running = {name: gang for name, gang in gangs.items() if gang.is_running}
    waiting = {name: gang for name, gang in gangs.items() if name not in running}
    return Placement(
        _assignments(running.values()),
        tuple(running),
        {name: why_not_running(run, name) for name in waiting} if pending is None else pending,
        evictions=tuple(sorted(run.losses.evictions)),
        partial=_assignments(waiting.values()),
    )


def _assignments(gangs: Iterable[Gang]) -> tuple[Assignment, ...]:
    cells = Counter((gang.application.name, pod.task_group, pod.node) for gang in gangs for pod in gang.new_pods())
    return tuple(Assignment(*cell, count) for cell, count in sorted(cells.items()))
