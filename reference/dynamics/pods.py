"""Changes to the pods of one gang, and the view of it that the scheduler then gets."""

import itertools
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, GangState, Reason, ReasonCode, RunningPod
from reference.cluster.status import is_whole, remainder, required_pods, without_groups
from reference.dynamics.state import Gang
from reference.dynamics.workloads import with_minimum

Labels = Mapping[str, Mapping[str, str]]
"""The labels of each node."""


def with_bound(gang: Gang, nodes: Mapping[str, Sequence[str]], labels: Labels, protected: Collection[str] = ()) -> Gang:
    """Bind one waiting pod of a task group to each of its ``nodes``."""
    assert gang.left is not None
    counts = Counter({group: len(where) for group, where in nodes.items()})
    left = remainder(gang.left, counts, {group: labels[where[0]] for group, where in nodes.items()})
    return replace(
        gang,
        status=replace(gang.status, state=GangState.PARTLY_PLACED if left else GangState.RUNNING),
        left=left,
        pods=(*gang.pods, *_new_pods(gang, gang.left, nodes, protected)),
        waiting=Counter(gang.waiting) - counts,
    )


def _new_pods(
    gang: Gang, app: Application, nodes: Mapping[str, Sequence[str]], protected: Collection[str]
) -> Iterator[RunningPod]:
    """Schedulers order victims by the number in their name, which counts from 0 in each task group."""
    taken, bound = {pod.name for pod in gang.pods}, Counter(pod.task_group for pod in gang.pods)
    for group in app.task_groups:
        names = (f"{app.name}/{group.name}-new-{index}" for index in itertools.count(bound[group.name]))
        for node, name in zip(nodes.get(group.name, ()), (n for n in names if n not in taken), strict=False):
            yield RunningPod(
                name,
                node,
                app.queue,
                group.pod_resource,
                app.counts_as,
                group.name,
                app.priority if group.priority is None else group.priority,
                group.neighbours,
                app.namespace,
                group.constraints,
                app.user,
                preemptable=group.name not in protected,
                lifetime=gang.status.lifetime,
            )


def in_node_order(gang: Gang) -> Gang:
    """Number the new pods of each task group by node, so that the order of their binding leaves no trace."""
    new = [pod for pod in gang.pods if pod.name.startswith(f"{gang.name}/")]
    nodes = {pod.task_group: sorted(p.node for p in new if p.task_group == pod.task_group) for pod in new}
    moved = {pod.name: replace(pod, node=nodes[pod.task_group].pop(0)) for pod in new}
    return replace(gang, pods=tuple(moved.get(pod.name, pod) for pod in gang.pods))


def refreshed(gang: Gang, labels: Labels, why: Reason | None = None) -> Gang:
    """Derive the scheduler's view from the gang's pods. ``why`` says what keeps its uncreated pods from existing."""
    if is_held(gang):
        return gang
    whole, minimum = gang.definition, gang.status.minimum
    sizes = {group.name: group.max_pods - gang.uncreated.get(group.name, 0) for group in whole.task_groups}
    is_atomic = whole.is_gang and not gang.is_resumed
    left, hold = None, None
    has_none = not any(sizes.values()) or (gang.awaits_stage and not gang.pods)
    if gang.uncreated and (has_none or (is_atomic and not is_whole(whole, sizes))):
        hold = why or Reason("its pods have yet to be created", ReasonCode.SHORT_OF_PODS, transient=1)
    else:
        whole = resized(whole, sizes) if gang.uncreated else whole
        whole = replace(whole, is_gang=False) if gang.is_resumed else whole
        done = {name: size - gang.waiting.get(name, 0) for name, size in sizes.items()}
        left = remainder(whole, done, {pod.task_group: labels[pod.node] for pod in gang.pods}) if gang.waiting else None
    state = _gang_state(gang, lacks_pods=bool(left or hold))
    minimum = max(minimum, required_pods(whole))
    return replace(
        gang, status=replace(gang.status, definition=whole, state=state, minimum=minimum, hold=hold), left=left
    )


def _gang_state(gang: Gang, *, lacks_pods: bool) -> GangState:
    if gang.pods or gang.status.succeeded:
        return GangState.PARTLY_PLACED if lacks_pods else GangState.RUNNING
    return GangState.WAITING if lacks_pods else GangState.FINISHED


def is_held(gang: Gang) -> bool:
    """Return whether the gang stays on hold in every run. Its pods may still be created."""
    return gang.status.hold is not None and not is_transient(gang.status.hold)


def is_transient(hold: Reason) -> bool:
    """Return whether the model itself lifts this hold, by creating the pods."""
    return "transient" in hold.details or (hold.code is ReasonCode.QUOTA and "quota" in hold.details)


def resized(app: Application, sizes: Mapping[str, int]) -> Application:
    """Return the gang with only this many pods of each task group."""
    app = without_groups(app, [group.name for group in app.task_groups if not sizes.get(group.name)])
    groups = [with_minimum(group, group.min_member, sizes[group.name]) for group in app.task_groups]
    minimum = min(app.min_members or 0, sum(sizes.values())) or (None if any(g.min_member for g in groups) else 1)
    return replace(app, task_groups=tuple(groups), min_members=minimum)


def first_pods(app: Application, count: int) -> Application:
    """Return the first ``count`` pods of a gang, as pods that can be placed one by one."""
    groups = []
    for group in app.task_groups:
        if size := min(group.max_pods, count):
            groups.append(replace(group, min_member=0, size=size, topology=()))
            count -= size
    return replace(app, task_groups=tuple(groups), min_members=1, composites=(), topology=(), is_gang=False)
