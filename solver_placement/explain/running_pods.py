"""The running pods as constraints on a waiting gang: removing some of them may let it fit.

One constraint for each pod would be far too many, so the pods are grouped by their *owner*: a gang if there are few,
and otherwise a queue. For example, the constraint "12 running pods of queue root.batch" is lifted by removing all 12.

``app`` is the waiting gang, and ``app.counts_as`` the name that its own running pods carry.
"""

import functools
from collections import Counter
from collections.abc import Callable, Iterator

from gangproof.runtime.english import plural
from reference.cluster import Application, Cluster, RunningPod
from reference.cluster.edits import is_long_running
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.neighbours import company
from solver_placement.explain import edits
from solver_placement.explain.kinds import Constraint, Kind

FEW_OWNERS = 4
"""Running pods are grouped by gang up to this many gangs, and otherwise by queue."""

Owner = tuple[str, str]
"""A group of running pods: a queue, and a gang in it or "" for all its pods."""


COMPANY: Owner = ("", "the gang's company")
"""The gang's own bound pods, and those that its affinity or spread selects. Their removal is never proposed."""


def owners(cluster: Cluster, app: Application) -> Callable[[RunningPod], Owner]:
    """Return a function from a running pod to its owner, or to ``COMPANY``."""
    owner = _owners(cluster, app)
    selectors = {selector for group in app.task_groups for selector in company(group.neighbours)}
    wanted = functools.cache(lambda labels: any(selects_labels(selector, labels) for selector in selectors))

    def owner_of(pod: RunningPod) -> Owner:
        is_company = pod.application == app.counts_as or (selectors and wanted(pod.neighbours.labels))
        return COMPANY if is_company else owner(pod)

    return owner_of


def _owners(cluster: Cluster, app: Application) -> Callable[[RunningPod], Owner]:
    """Group running pods by gang if there are few gangs, otherwise by the lowest queue that they share with ``app``.

    Each group becomes one constraint. Pods that count against the same maxima stay together, which keeps the number of
    sets of constraints to try small.
    """
    if len({(pod.queue, pod.application) for pod in cluster.running}) <= FEW_OWNERS:
        return lambda pod: (pod.queue, pod.application)
    path = [queue.name for queue in cluster.queues.path(app.queue)]

    @functools.cache
    def nearest(queue: str) -> Owner:
        return next((name for name in reversed(path) if queue == name or queue.startswith(name + ".")), ""), ""

    return lambda pod: nearest(pod.queue)


def running_pods(cluster: Cluster, app: Application) -> Iterator[Constraint]:
    """Yield one constraint for each `Owner` of running pods, with advice that suits that owner."""
    owner_of = owners(cluster, app)
    gangs = cluster.gangs()
    may_finish = {owner_of(pod) for pod in cluster.running if not is_long_running(pod)}
    for owner, count in sorted(Counter(map(owner_of, cluster.running)).items()):
        if owner == COMPANY:
            continue
        queue, application = owner
        gang = gangs.get(application)
        is_service = owner not in may_finish
        whose = _title(owner, app, is_service=is_service)
        state = "running"
        if is_service:
            relax = f"scale down {whose}"
        elif gang and gang.definition.is_gang and count + gang.succeeded < gang.minimum:
            state = "bound"
            relax = f"delete {whose}, which is below its own minimum"
        else:
            relax = f"preempt the running pods of {whose}, or wait if they can finish"
        yield Constraint(
            kind=Kind.RUNNING_PODS,
            where=queue,
            what=application,
            text=f"{count} {state} {plural('pod', count)} of {whose}",
            relax=relax,
            lift=edits.without_running(owner_of, owner),
        )


def _title(owner: Owner, app: Application, *, is_service: bool) -> str:
    queue, application = owner
    if application:
        return f"{'service' if is_service else 'gang'} {application}"
    if not queue:
        return "other queues"
    # An ancestor of the gang's queue stands for the pods in its other branches.
    is_ancestor = app.queue.startswith(f"{queue}.")
    return f"other queues in {queue}" if is_ancestor else f"queue {queue}"
