"""Keeps Kueue's records in a state of the transition model, and the gangs in step with them.

Kueue has a Workload for each job, which says whether it is admitted, and with which flavors and how many pods. The job
follows that record. For example, a Workload of 4 pods is admitted in part, with 3 pods in the flavor ``a100``. Its gang
then has 3 pods, each with that flavor's node labels as its selector. After an eviction it asks for 4 again.
"""

from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace

from gangproof.systems.kueue.reclaimable import reclaimed
from reference.cluster import (
    Application,
    Cluster,
    TaskGroup,
)
from reference.cluster.flavors import Flavors, with_flavors
from reference.cluster.settings.kueue import KueueSettings, Workload
from reference.cluster.status import required_pods, without_groups
from reference.dynamics import Gang, State
from reference.dynamics.pods import is_transient, refreshed


def settings_of(cluster: Cluster) -> KueueSettings:
    """Return Kueue's queues and Workloads, which are empty if the cluster has none."""
    return cluster.settings.kueue or KueueSettings()


def workloads_in(state: State) -> dict[str, Workload]:
    """Return the Workloads by name."""
    return {workload.name: workload for workload in settings_of(state.base).workloads}


def with_workloads(state: State, changed: Collection[Workload]) -> State:
    """Record new admissions and evictions, and give the gangs the pods that their jobs then create."""
    settings = state.base.settings
    if not changed or settings.kueue is None:
        return state
    flavors = Flavors(settings.kueue)
    limited = {charge.gang for quota in state.base.resource_quotas for charge in quota.charges}
    own = [workload for workload in changed if workload.name in state.gangs]
    gangs = [_restarted(state.gangs[workload.name], workload, flavors, workload.name in limited) for workload in own]
    return _with_records(state.with_gangs(gangs), own)


def with_reclaimed(state: State, names: set[str]) -> State:
    """Release the quota of these gangs' pods that have succeeded."""
    workloads, changed = workloads_in(state), []
    for gang in (state.gangs[name] for name in names & state.gangs.keys() & workloads.keys()):
        left = Counter(pod.task_group for pod in gang.pods) + Counter(gang.waiting) + Counter(gang.uncreated)
        changed.append(reclaimed(workloads[gang.name], left))
    return _with_records(state, changed)


def _with_records(state: State, changed: Iterable[Workload]) -> State:
    kueue = state.base.settings.kueue
    if kueue is None:
        return state
    workloads = tuple((workloads_in(state) | {workload.name: workload for workload in changed}).values())
    settings = replace(state.base.settings, kueue=replace(kueue, workloads=workloads))
    return replace(state, base=replace(state.base, settings=settings))


def _restarted(gang: Gang, workload: Workload, flavors: Flavors, is_limited: bool) -> Gang:
    """Return a gang as its job creates it after this admission. A ResourceQuota must admit one that ``is_limited``."""
    status = replace(gang.status, holds_quota=bool(workload.admission))
    if gang.pods or not (gang.waiting or gang.uncreated) or (status.hold and not is_transient(status.hold)):
        return replace(gang, status=status)
    definition = _definition(gang.definition, workload, flavors)
    before = Counter({group.name: group.max_pods for group in gang.definition.task_groups})
    done = before - Counter(gang.waiting) - Counter(gang.uncreated)  # pods that have succeeded
    for name in (
        name for pod_set in workload.pod_sets if pod_set.min_count < pod_set.count for name in pod_set.task_groups
    ):
        del done[name]  # the size of a partial admission is already without them
    missing = Counter({group.name: group.max_pods for group in definition.task_groups}) - done
    uncreated = missing if is_limited else Counter({name: missing[name] for name in gang.uncreated if missing[name]})
    if definition.members != gang.definition.members:
        status = replace(status, minimum=required_pods(definition))
    return refreshed(
        replace(gang, definition=definition, status=status, waiting=missing - uncreated, uncreated=uncreated), {}
    )


def _definition(app: Application, workload: Workload, flavors: Flavors) -> Application:
    """Return the gang with the size and the flavors of its admission, or as it asks for one."""
    groups: dict[str, TaskGroup] = {group.name: group for group in app.task_groups}
    assignments, dropped = {assignment.name: assignment for assignment in workload.admission}, []
    for pod_set in workload.pod_sets:
        own, names = assignments.get(pod_set.name), [name for name in pod_set.task_groups if name in groups]
        chosen = [flavors[name] for _, name in own.flavors] if own else []
        count = own.count if own else pod_set.count
        for name in names:
            group = replace(groups[name], constraints=with_flavors(pod_set.constraints, pod_set, chosen))
            if pod_set.min_count < pod_set.count:  # partial admission
                size = min(group.max_pods, count) if len(names) > 1 else count
                least = size if own else min(group.min_member if len(names) > 1 else pod_set.min_count, size)
                if size:
                    group = replace(group, min_member=least, size=size if size > least else None)
                else:
                    dropped.append(name)
                count -= size
            groups[name] = group
    app = replace(app, task_groups=tuple(groups.values()), min_members=None if workload.admission else app.min_members)
    return without_groups(app, dropped) if dropped else app
