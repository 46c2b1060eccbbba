"""Remedies that free what other objects hold, by deleting them or by letting them end.

The mildest delete nothing that works. A leak is a PodGroup or Workload that keeps its quota although its pods are gone
for good, and a leftover is a pod that a timeout or a clean-up should have removed long ago. For example, a PodGroup of
a deleted job reserves 8 GPUs of its queue, and deleting it lets the next gang start.

The others end running work, so the search offers them last: fillers, which are pods of a negative priority that only
use spare room, and blockers, which are gangs that hold resources and do not finish.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gangproof.analysis.editing.edits import assign, delete
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, kubectl, merge, target
from gangproof.analysis.editing.work import Work, outsiders
from gangproof.analysis.support import PATIENCE_MINUTES
from gangproof.runtime.english import plural
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of, switch
from reference.cluster import GangState, GangStatus, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.errors import sample
from reference.manifests.core.lifetimes import LASTING
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.templates import text_at
from reference.manifests.workloads import ADAPTERS

_MAX_BLOCKERS: Final = 8
"""The most gangs that one remedy may delete. Each adds trials to the search."""
_MICROSECONDS_IN_A_MINUTE: Final = 60 * 10**6
_STUCK_POD: Final = "Check that the containers of the pod have stopped. If it has finalizers, remove those too."


def leaks(scope: Scope) -> Iterator[GangStatus]:
    """Yield the PodGroups and Workloads that hold quota, and have no workload that is going to create pods."""
    doubted = {caveat.gang for caveat in scope.cluster.caveats if caveat.code is CaveatCode.ABANDONED_WORKLOAD}
    for gang in (status for status in scope.statuses.values() if status.holds_quota or status.is_left_over):
        is_empty = gang.state is GangState.SHORT_OF_PODS and not gang.definition.task_groups
        is_empty = is_empty and not _may_get_pods(scope, gang)
        if (is_empty or gang.name in doubted or gang.is_left_over) and _idle(scope, gang):
            yield gang


def _may_get_pods(scope: Scope, gang: GangStatus) -> bool:
    """An operator of an unread kind may create its pods only once their group is enqueued."""
    group = scope.work(gang.name).group
    if group is None or {kind for kind, _ in group.owners()} <= {"Pod", *(kind for _, kind in ADAPTERS)}:
        return False
    now = scope.source.collection.times.seen_at(group)
    return now - (group.created or now) < PATIENCE_MINUTES * _MICROSECONDS_IN_A_MINUTE


def _idle(scope: Scope, gang: GangStatus) -> Object | None:
    """Return a gang's PodGroup or Workload if it has no pods."""
    work = scope.work(gang.name)
    has_pods = any(pod.is_active and not pod.is_template for pod in work.pods)
    return None if has_pods or (not work.pods and outsiders(scope.source, work).owners) else work.group


def leaked_groups(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of each leak, and of the groups that hold quota for a suspended workload."""
    claiming = (status for status in scope.statuses.values() if status.holds_quota or status.definition.min_resources)
    suspended = (status for status in claiming if status.hold and status.hold.code is ReasonCode.SUSPENDED)
    for gang in {status.name: status for status in (*leaks(scope), *suspended)}.values():
        group = _idle(scope, gang)
        if group and not _invalid_job(scope, gang):
            text = f"delete {group.kind} {group.full_name}, which has no pods"
            step = kubectl(ApplyPhase.STOP, "delete", *target(group))
            if group.metadata.get("deletionTimestamp"):
                text = f"remove the finalizers of {group.kind} {group.full_name}, which is deleted and has no pods"
                step = merge(ApplyPhase.STOP, group, {"metadata": {"finalizers": None}})
            yield one_of(
                SettingChange(text, Risk.CAUSE, steps=(step,), effects=(delete(group.field),), deletes=(gang.name,))
            )
    for gang in scope.statuses.values():
        job = _invalid_job(scope, gang)
        if job:  # Kueue would create its Workload again
            text, step = f"delete the invalid RayJob {job.full_name}", kubectl(ApplyPhase.STOP, "delete", *target(job))
            effects = tuple(delete(owned.field) for owned in (job, *scope.source.dependents(job)))
            yield one_of(SettingChange(text, Risk.CAUSE, steps=(step,), effects=effects, deletes=(gang.name,)))


def _invalid_job(scope: Scope, gang: GangStatus) -> Object | None:
    name = gang.hold.details.get("invalid_job") if gang.hold else None
    return (
        scope.source.collection.index.find("ray.io", "RayJob", str(name), gang.definition.namespace) if name else None
    )


def leftovers(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of what a timeout or a clean-up should have removed long ago."""
    source = scope.source
    members = source.collection.derived.members
    gang_of = {pod: name for name, pods in members.items() for pod in pods if pod.troubles.is_left_over}
    for leftover in source.collection.derived.leftovers.found:
        pods = list(filter(None, (source.object_at(pod.source) for pod in leftover.pods)))
        objects = [leftover.owner] if leftover.owner else pods
        gone = {obj.number: obj for top in objects for obj in (top, *source.dependents(top))}
        gone |= {pod.number: pod for pod in pods}
        is_stuck = all(pod.is_terminating for pod in leftover.pods)
        flags = ("--force", "--grace-period=0") if is_stuck else ("--cascade=foreground",)
        steps = [kubectl(ApplyPhase.STOP, "delete", *target(obj), *flags) for obj in objects]
        gangs = {gang_of[pod] for pod in leftover.pods if pod in gang_of}
        emptied = (name for name in gangs if all(pod.number in gone for pod in members[name] if pod.is_active))
        change = SettingChange(
            f"delete the leftover {leftover.title}",
            Risk.CAUSE,
            steps=tuple(steps),
            effects=tuple(delete(obj.field) for obj in gone.values()),
            deletes=tuple(sorted(emptied)),
            caution=_STUCK_POD if is_stuck else "",
        )
        yield one_of(change)


def fillers(scope: Scope, is_retried: bool) -> Iterator[Setting]:
    """Yield the deletion of other schedulers' pods that have a negative priority, and no controller to replace them.

    They count on preemption by kube-scheduler. A gang that is not retried when they leave is submitted again.
    """
    codes = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN)
    gangs = [gang for gang, _ in scope.with_cause(*codes) if not scope.work(gang.name).running]
    groups = [group for gang in gangs for group in gang.task_groups]
    top = max((gang.priority for gang in gangs), default=0)
    nodes = {node.name for node in scope.cluster.nodes if any(node.admits(group.constraints) for group in groups)}
    names = {pod.name for pod in scope.cluster.foreign if pod.node in nodes and pod.priority < min(top, 0)}
    pods = [pod for pod in scope.index.of(CORE, "Pod") if pod.full_name in names and not any(pod.owners())]
    works = (scope.work(gang.name) for gang in gangs)
    again = () if is_retried else tuple(work for work in works if work.is_live)

    def deletion(count: int) -> SettingChange:
        own = pods[:count]
        text = f"delete {plural('Pod', count)} {sample([pod.full_name for pod in own])}, which "
        text += f"{'have' if count > 1 else 'has'} a negative priority and another scheduler"
        return SettingChange(
            text + "".join(f", and submit {work.title} again" for work in again),
            Risk.EVICTION,
            steps=tuple(kubectl(ApplyPhase.STOP, "delete", *target(pod)) for pod in own),
            effects=tuple(delete(pod.field) for pod in own),
            resubmits=again,
            deletes=tuple(pod.full_name for pod in own),
        )

    if pods:
        yield Setting(len(pods), deletion, len(pods))


def cleanups(scope: Scope) -> Iterator[Setting]:
    """Yield the setting that removes the pods of each job that would keep them. It can be changed in a live job."""
    keeping = {
        pod.workload.source.number: pod.workload.source
        for pods in scope.source.collection.derived.members.values()
        for pod in pods[:1]
        if pod.workload and pod.workload.keeps_pods
    }
    for job in keeping.values():
        stated = job.spec.mapping()
        # With suspend, the setting would end a running RayJob at once.
        if job.kind == "RayJob" and not any(map(stated.get, ("deletionStrategy", "deletionPolicy", "suspend"))):
            what, edits = "shutdownAfterJobFinishes", [assign(job.spec, "shutdownAfterJobFinishes", True)]
        elif job.group == "kubeflow.org":
            what = "cleanPodPolicy"  # a v1 MPIJob may have it twice, and is invalid if the two differ
            places = [keys for keys in ((what,), ("runPolicy", what)) if text_at(job.spec, *keys)]
            edits = [assign(job.spec, keys, "Running") for keys in places or [("runPolicy", what)]]
        else:
            continue
        value = "true" if job.kind == "RayJob" else "Running"
        yield switch(f"set {what} of {job.kind} {job.full_name} to {value}", Risk.WORKLOAD, *edits)


def blockers(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of other gangs that hold resources and do not finish."""
    bound = scope.cluster.pods_by_gang()
    others = {status.name: status for status in scope.holders}
    others |= {name: status for name, status in scope.statuses.items() if status.lifetime in LASTING and name in bound}
    queues = {gang.queue for gang in scope.gangs}
    names = sorted(
        others.keys() - scope.causes.keys(), key=lambda name: (others[name].definition.queue not in queues, name)
    )
    for name in names[:_MAX_BLOCKERS]:
        work = scope.work(name)
        if work.owners:
            yield one_of(_deletion(work))


def postponement(work: Work) -> SettingChange:
    """Return the change that takes a deadlocked workload away until the others have started."""
    later = "again once the other gangs have started"
    deletion = _deletion(work)
    save = ApplyStep(ApplyPhase.CREATE, by_hand=f"make sure that you have the manifests of {work.title}")
    submit = ApplyStep(ApplyPhase.START, by_hand=f"submit {work.title} {later}")
    return replace(
        deletion,
        text=f"{deletion.text}, and submit it {later}",
        risk=Risk.EVICTION,
        steps=(save, *deletion.steps, submit),
        price=f"{work.title} loses its place in the queue, and its later start is not verified",
    )


def _deletion(work: Work) -> SettingChange:
    own = [*work.owners, *([work.group] if work.group and work.group not in work.dependents else [])]
    effects = (*work.deleted(), *(delete(obj.field) for obj in own))
    risk = Risk.EVICTION if work.running else Risk.WORKLOAD
    return SettingChange(
        f"delete {work.title}", risk, steps=tuple(work.deletion(own)), effects=effects, deletes=(work.gang,)
    )
