"""The kinds of nodes, as ``Scheduler.tied_nodes`` returned them for kube-scheduler."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable, Sequence

from reference.dynamics import State
from reference.framework.scores import HOSTNAME


def tied_nodes(state: State, *, may_evict: bool) -> Sequence[str]:
    """Return one node of each kind. If all pods that may need a node are equal, the choice makes no difference."""
    gangs = [*state.gangs.values(), *(gang for own in state.absent.values() for gang in own)]
    gangs = [gang for gang in gangs if may_evict or gang.lacks_pods]
    groups = [group for gang in gangs for group in gang.definition.task_groups]
    if len({(each.min_resource, each.constraints) for each in groups}) < 2:
        return ()
    pods = defaultdict[str, Counter[Hashable]](Counter)
    for pod in (*state.pods.values(), *state.base.foreign):
        pods[pod.node][pod.application or pod.lifetime, pod.resources] += 1
    constraints, alike = {each.constraints for each in groups}, dict[Hashable, str]()
    for node in sorted(state.base.nodes, key=lambda each: each.name):
        if node.schedulable and any(admits := tuple(map(node.admits, constraints))):
            zones = frozenset(pair for pair in node.labels.items() if pair[0] != HOSTNAME)
            alike.setdefault((node.available, zones, admits, frozenset(pods[node.name].items())), node.name)
    return list(alike.values())
