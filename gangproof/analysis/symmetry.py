"""The nodes that can be swapped in a state, so that only the number of a job's ended pods on them matters."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Mapping

from reference.cluster import Constraints
from reference.cluster.status import Lifetime
from reference.dynamics import Model, State
from reference.framework.scores import node_affinity_weight
from reference.framework.spreading import Spreading


def node_classes(model: Model, state: State) -> Mapping[str, Hashable]:
    """Return a value for each node that is equal for nodes which can be swapped, with their pods."""
    gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
    apps = [gang.definition for gang in gangs if gang.lacks_pods]
    groups, bound = [group for app in apps for group in app.task_groups], (*state.pods.values(), *state.base.foreign)
    if (
        model.may_evict
        or not model.scheduler.draws_nodes  # names break its ties
        or _names_nodes(state)
        or any(app.all_topology for app in apps)
        or any(group.neighbours.has_required_rules or group.neighbours.preferred for group in groups)
        or any(pod.neighbours.anti_affinity or pod.neighbours.affinity or pod.neighbours.preferred for pod in bound)
    ):
        return {node.name: node.name for node in state.base.nodes}
    pods = defaultdict[str, Counter[Hashable]](Counter)
    for pod in bound:
        is_fixed = pod.lifetime is Lifetime.SERVICE and not (
            pod.queue or pod.is_terminating or pod.name in state.others
        )
        owner = "" if is_fixed else pod.name if pod.name in state.others else pod.application or pod.name
        pods[pod.node][owner, pod.task_group, pod.resources, pod.is_terminating] += 1
    spreading = Spreading(state.base, (group.neighbours for group in groups)).node_kinds(bound)
    kueue = state.base.settings.kueue
    rules = {each.constraints for each in groups} | {
        Constraints(f.node_labels) for f in (kueue.flavors if kueue else ())
    }
    return {
        node.name: (
            (node.capacity, node.occupied, node.schedulable, node.taints, node.devices),
            tuple((not node.why_not_selected(each), node_affinity_weight(each, node)) for each in rules),
            frozenset(pods[node.name].items()),
            spreading[node.name],
        )
        for node in state.base.nodes
    }


def _names_nodes(state: State) -> bool:
    """Return whether a pod is nominated for a node, or Kueue chooses nodes."""
    settings = state.base.settings
    if settings.volcano and any(pod.nominated for group in settings.volcano.pod_groups for pod in group.pending):
        return True
    if settings.kubernetes and any(node for each in settings.kubernetes.waiting for _, node in each.pods):
        return True
    return bool(settings.kueue and any(flavor.levels for flavor in settings.kueue.flavors))
