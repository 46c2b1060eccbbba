"""The state that a snapshot shows."""

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace

from reference.cluster import Cluster, GangState
from reference.dynamics.pods import Labels, is_held, refreshed
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import Workload, split_pods


def read_state(cluster: Cluster, workloads: Mapping[str, Workload], resumed: Collection[str]) -> State:
    """Return the cluster as it was read. The ``resumed`` gangs get their pods one by one."""
    members, _ = split_pods(cluster)
    left = {app.name: app for app in cluster.applications}
    owners = {gang: name for name, workload in workloads.items() for gang in workload.gangs}
    gangs = {}
    for name, status in cluster.gangs().items():
        pods, rest = tuple(members.get(name, ())), left.get(name)
        if pods or status.state is not GangState.FINISHED:
            waiting = {group.name: group.max_pods for group in rest.task_groups} if rest else {}
            gangs[name] = Gang(owners[name], status.definition, status, rest, pods, waiting, is_resumed=name in resumed)
    every = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
    others = {pod: (name, every[pod]) for name, workload in workloads.items() for pod in workload.pods}
    return State(replace(cluster, caveats=()), gangs, {pod.name: pod for pod in cluster.running}, others)


def without_uncreated(state: State, labels: Labels) -> State:
    """The reader gave a quota's room to the oldest workloads. In a run, their controllers race for it."""
    uncreated: dict[str, Counter[str]] = {}
    for each in (each for quota in state.base.resource_quotas for each in quota.charges if each.uncreated):
        uncreated.setdefault(each.gang, Counter())[each.task_group] = each.uncreated
    changed = {name: refreshed(gang, labels) for name, gang in state.gangs.items() if gang.is_resumed and gang.left}
    for name, counts in uncreated.items():
        gang = state.gangs.get(name)
        if gang and is_held(gang):
            changed[name] = replace(gang, uncreated=counts)
        elif gang:
            sizes = Counter({group.name: group.max_pods for group in gang.definition.task_groups})
            lacking = sizes - Counter(pod.task_group for pod in gang.pods)
            changed[name] = refreshed(replace(gang, waiting=lacking - counts, uncreated=counts & lacking), labels)
    return state.with_gangs(changed.values())
