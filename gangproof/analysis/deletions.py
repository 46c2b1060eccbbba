"""The state in which a step has begun to delete pods. They end one by one, and their replacements come later."""

from collections import Counter
from collections.abc import Collection
from dataclasses import replace

from reference.cluster import RunningPod
from reference.cluster.edits import with_foreign
from reference.dynamics import Model, State
from reference.dynamics.pods import refreshed


def with_deleted_pods(before: State, after: State) -> State:
    """Return ``after`` with the pods that only ``before`` has, as ending pods. Their removed nodes are cordoned."""
    kept = {*after.pods, *(pod.name for pod in after.base.foreign)}
    nodes = {node.name for node in after.base.nodes}
    queues = {queue.name for queue in after.base.queues}
    queued = [_orphan(pod) for pod in before.pods.values() if pod.name not in kept and pod.queue in queues]
    foreign = [_orphan(pod) for pod in before.base.foreign if pod.name not in kept and pod.node in nodes]
    if not (queued or foreign):
        return after
    base = with_foreign(after.base, foreign) if foreign else after.base
    if drained := {pod.node for pod in queued} - nodes:
        cordoned = (replace(node, schedulable=False) for node in before.base.nodes if node.name in drained)
        base = replace(base, nodes=(*base.nodes, *cordoned))
    pods = {pod.name: pod for pod in queued} | dict(after.pods)
    return replace(after, base=base, pods=pods, ending=tuple((pod,) for pod in (*queued, *foreign)))


def _orphan(pod: RunningPod) -> RunningPod:
    """A deleted pod keeps its room and its quota, but does not count for a gang that returns under the same name."""
    application = pod.application and f"{pod.application} (deleted)"
    return replace(
        pod, name=f"deleted {pod.name}", application=application, task_group="", is_placeholder=False, is_bare=True
    )


def with_late_pods(model: Model, state: State, names: Collection[str]) -> State:
    """Return the state in which the waiting pods of these gangs have yet to be created."""
    gangs = [gang for name, gang in state.gangs.items() if name in names and gang.waiting]
    if not gangs:
        return state
    late = (replace(g, waiting={}, uncreated=Counter(g.waiting) + Counter(g.uncreated)) for g in gangs)
    state = state.with_gangs(refreshed(gang, model.labels) for gang in late)
    return replace(state, backing_off=state.backing_off | {gang.name for gang in gangs})


def order_matters(model: Model) -> bool:
    """Return False if only equal pods of one gang wait. They get the same room in whatever order it is freed."""
    waiting = [gang.definition for gang in model.snapshot.gangs.values() if gang.waiting or gang.uncreated]
    groups = [group for gang in waiting for group in gang.task_groups]
    if len(groups) != 1:
        return bool(groups)
    return model.may_evict or bool(waiting[0].all_topology) or groups[0].neighbours.has_required_rules
