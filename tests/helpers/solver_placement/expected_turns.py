"""When each scheduler tries a pending gang, and what other pending gangs hold by then.

This follows from the input and from the pods that the scheduler has placed. It reads no reason of a pending gang, and
uses nothing of the comparison. It holds for one queue, or for a policy that ignores queues.
"""

from collections import Counter
from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Application, RunningPod
from reference.schedulers.yunikorn.current.steps import GangStepKind
from tests.helpers.solver_placement.brute_force_losses import pack, within_quotas


class Turn(NamedTuple):
    gang: object
    started: list
    evicted: set
    held: tuple = ()
    is_allowed: bool = True
    """False if a pending gang has reserved its quota or its nodes."""
    delayed: tuple = ()
    """The earlier gangs that would have started by now, had pending gangs held nothing."""


def in_order(cluster):
    return sorted(cluster.applications, key=lambda gang: (-gang.priority, gang.submitted))


def turn_after(run, gang, decided, pods=None):
    """``pods`` counts by gang and task group what is held, by default the pods that stay to the end."""
    placement = run.placement
    if pods is None:
        pods = Counter((cell.application, cell.task_group) for cell in placement.partial for _ in range(cell.count))
    held = []
    for other in decided:
        groups = [group for group in other.task_groups if pods[other.name, group.name]]
        if groups and other is not gang and other.name in placement.pending:
            parts = tuple(replace(group, min_member=pods[other.name, group.name]) for group in groups)
            held.append(replace(other, task_groups=parts))
    names = {other.name for other in decided}
    started = [other for other in decided if other.name in placement.admitted]
    evicted = {eviction.victim for eviction in placement.evictions if eviction.preemptor in names}
    return Turn(gang, started, evicted, tuple(held))


def pending_with_earlier(run):
    order = in_order(run.cluster)
    return [(gang, order[: position + 1]) for position, gang in enumerate(order) if gang.name in run.placement.pending]


def one_by_one(run):
    """A gang has its turn in order, and another after the last eviction."""
    for gang, earlier in pending_with_earlier(run):
        yield turn_after(run, gang, earlier)
        yield turn_after(run, gang, run.cluster.applications)


def reserving(run, has_quota):
    """Gangs reserve their whole quota in order, whether or not they find nodes."""
    holders = []
    for gang in in_order(run.cluster):
        if has_quota([*holders, gang]):
            holders.append(gang)
    return [turn._replace(is_allowed=turn.gang in holders) for turn in one_by_one(run)]


def of_volcano(run):
    """Running pods without minResources do not count at enqueue."""
    if run.cluster.settings.volcano:
        return of_preempting_volcano(run)
    return reserving(run, lambda gangs: within_quotas(replace(run.cluster, running=()), gangs))


def of_preempting_volcano(run):
    """allocate tries all gangs before preempt tries any."""
    preemptors = {eviction.preemptor for eviction in run.placement.evictions}
    allocated = [gang for gang in run.cluster.applications if gang.name not in preemptors]
    for gang, earlier in pending_with_earlier(run):
        yield turn_after(run, gang, [other for other in earlier if other in allocated])
        yield turn_after(run, gang, [*allocated, *(other for other in earlier if other not in allocated)])
        yield turn_after(run, gang, run.cluster.applications)


def of_kueue(run):
    """A gang with a topology gets quota only together with nodes."""

    def has_quota(gangs):
        holding = [gang for gang in gangs[:-1] if not gang.topology or gang.name in run.placement.admitted]
        return within_quotas(run.cluster, [*holding, gangs[-1]])

    return reserving(run, has_quota)


def behind_reservations(run, failed):
    """Return the gangs that end with room and quota for another pod, while a second gang waits and reserves nodes."""
    cluster = run.cluster
    groups = {(gang.name, group.name): group for gang in cluster.applications for group in gang.task_groups}
    missing = Counter({key: group.min_member for key, group in groups.items() if key[0] not in failed})
    pods = list(cluster.running)
    for cell in (*run.placement.assignments, *run.placement.partial):
        key = cell.application, cell.task_group
        missing[key] -= cell.count
        pods.append(RunningPod(f"new{len(pods)}", cell.node, "root.a", groups[key].pod_resource * cell.count))
    missing = +missing
    if len({name for name, _ in missing}) < 2:
        return set()
    end = replace(cluster, running=tuple(pods))
    return {
        key[0] for key in missing if pack(end, [Application("pod", "root.a", (replace(groups[key], min_member=1),))])
    }


def of_current_yunikorn(run):
    """After each series of timeouts, the gangs that are left are tried in order. Those that resume ask last."""
    rounds = [[]]
    for step in run.log:
        if step.kind is GangStepKind.TIMEOUT and rounds[-1][-1].kind is not GangStepKind.TIMEOUT:
            rounds.append([])
        rounds[-1].append(step)
    shut_out = behind_reservations(run, gangs_with(GangStepKind.FAILED, run.log))
    pods = Counter()
    failed = set()
    for number, steps in enumerate(rounds):
        failed |= gangs_with(GangStepKind.FAILED, steps)
        resumed = gangs_with(GangStepKind.RESUMED, steps)
        pods = Counter({key: count for key, count in pods.items() if key[0] not in failed | resumed})
        earlier = []
        for gang in sorted(in_order(run.cluster), key=lambda gang: gang.name in resumed):
            if gang.name in run.placement.pending and gang.name not in failed:
                with_pods = {name for name, _ in pods}
                turn = turn_after(run, gang, [app for app in run.cluster.applications if app.name in with_pods], pods)
                delayed = [app for app in earlier if app.name in run.placement.admitted and app not in turn.started]
                yield turn._replace(delayed=delayed, is_allowed=number == 0 or gang.name not in shut_out)
            earlier.append(gang)
            own = (step for step in steps if step.kind is GangStepKind.ALLOCATION and step.application == gang.name)
            pods.update((gang.name, step.pod.task_group) for step in own)


def gangs_with(kind, steps):
    return {step.application for step in steps if step.kind is kind}
