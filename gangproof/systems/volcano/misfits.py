"""Finds the jobs that Volcano may enqueue and never start. Such a job keeps its ``minResources`` for ever.

Whether a gang fits depends on all its pods together, on their rules and on its queue. So we ask the scheduler, in a
cluster that has only the pods which may stay.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, GangState, GangStatus, Node, Reason, ReasonCode, Resources, total
from reference.cluster.edits import is_expected_to_finish, without_pods
from reference.cluster.status import Lifetime
from reference.framework import PolicyRun, get_policy
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind

MAY_STAY = (Lifetime.SERVICE, Lifetime.UNCERTAIN)
_MAX_ROUNDS = 16
"""Each round costs a cycle, and no time limit applies here. The jobs that are left count as misfits."""


def possible_misfits(cluster: Cluster, jobs: Sequence[Application]) -> set[str]:
    """Return those of the jobs, which have no bound pods, that may wait for room even after the batch work."""
    if not jobs or "enqueue" not in _actions(cluster):
        return set()
    rest = _after_batch_work(cluster)
    others = [pod.neighbours for pod in (*rest.running, *rest.foreign)]
    labels_matter = any(rules.anti_affinity for rules in others)
    equal: dict[Application, list[Application]] = {}
    for job in jobs:
        equal.setdefault(job if labels_matter else _shape(job), []).append(job)
    misfits = _left_waiting(rest, [first for first, *_ in equal.values()])
    return {job.name for alike in equal.values() if alike[0].name in misfits for job in alike}


def may_never_get_pods(gang: GangStatus) -> bool:
    """Return whether it lacks pods for a reason that enqueueing it does not remove."""
    if gang.hold is None:
        return False
    if gang.hold.code is ReasonCode.SHORT_OF_PODS:
        return gang.holds_quota or "limit" in gang.hold.details
    return gang.hold.code in (ReasonCode.QUOTA, ReasonCode.MISSING_OBJECT)


def _shape(job: Application) -> Application:
    """Return the job without what tells it from an equal one. Its own rules about pods may need its labels."""
    groups = []
    for group in job.task_groups:
        rules = group.neighbours
        if rules.affinity or rules.anti_affinity or rules.spread:
            return job
        groups.append(replace(group, neighbours=replace(rules, labels=(), default_spread=())))
    return replace(job, name="", submitted=0, created=0, task_groups=tuple(groups))


def _after_batch_work(cluster: Cluster) -> Cluster:
    """A waiting service may go to any node that can hold it, so each of those nodes is charged for it."""
    batch = (*cluster.running, *filter(is_expected_to_finish, cluster.foreign))
    rest = without_pods(cluster, {pod.name for pod in batch if pod.lifetime not in MAY_STAY})
    gangs = cluster.gangs()
    services = [app for app in cluster.applications if gangs[app.name].lifetime in MAY_STAY]
    groups = [group for app in services for group in app.task_groups]

    def with_services(node: Node) -> Node:
        fitting = (group for group in groups if node.can_hold(group.pod_resource, group.constraints))
        taken = total(node.counted(group.pod_resource) * group.max_pods for group in fitting)
        used = {name: min(amount, node.capacity.amount(name)) for name, amount in (node.occupied + taken).items()}
        return replace(node, occupied=Resources(used)) if taken else node

    return replace(rest, nodes=tuple(map(with_services, rest.nodes)))


def _left_waiting(rest: Cluster, jobs: Sequence[Application]) -> set[str]:
    """Each round takes out the jobs that start. If none does, it takes out those that were enqueued in vain."""
    misfits: set[str] = set()
    for _ in range(_MAX_ROUNDS):
        if not jobs:
            break
        run = _schedule(rest, jobs)
        misfits.update(eviction.preemptor for eviction in run.placement.evictions)  # a release may not evict
        decided = {job.name for job in jobs if job.name not in run.placement.pending}
        if not decided:
            decided = {
                step.job for step in run.log if isinstance(step, SessionStep) and step.kind is SessionStepKind.ENQUEUE
            }
            misfits |= decided
        if not decided:
            jobs = [job for job in jobs if not _is_final(Reason.of(run.placement.pending[job.name]), rest)]
            break
        jobs = [job for job in jobs if job.name not in decided]
    return misfits | {job.name for job in jobs}


def _is_final(refusal: Reason, rest: Cluster) -> bool:
    """Return whether a limit keeps the job out for good, so that it never reserves anything."""
    may_evict = not {"preempt", "reclaim"}.isdisjoint(_actions(rest))
    may_go = any(pod.lifetime is Lifetime.UNCERTAIN or pod.is_terminating or may_evict for pod in rest.running)
    return refusal.code is ReasonCode.QUEUE_CLOSED or (refusal.code is ReasonCode.QUOTA and not may_go)


def _actions(cluster: Cluster) -> Collection[str]:
    return cluster.settings.volcano.actions if cluster.settings.volcano else ()


def _schedule(rest: Cluster, jobs: Collection[Application]) -> PolicyRun:
    names = {job.name for job in jobs}
    bound = {pod.application for pod in rest.running}
    statuses = [replace(gang, holds_quota=False) for gang in rest.statuses if gang.name in names]
    statuses += [gang for gang in rest.statuses if gang.name in bound and gang.state is not GangState.WAITING]
    return get_policy(rest.system).run(replace(rest, applications=tuple(jobs), statuses=tuple(statuses)))
