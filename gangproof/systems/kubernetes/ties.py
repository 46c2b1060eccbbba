"""kube-scheduler picks at random among the nodes with the best score."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace

from reference.dynamics import Action, Event, Scheduler, State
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


def tie_breaks(scheduler: Scheduler, state: State) -> Iterator[Action]:
    """Yield the binding of each workload's next single pod, with each kind of node as the winner of a tie."""
    gangs = (gang for gang in state.gangs.values() if scheduler.places_singly(gang))
    pods = {gang.workload: gang.left.task_groups[0] for gang in gangs if gang.left}
    tied = set(scheduler.tied_nodes(state) if pods else ())
    free = replace(state.base, running=tuple(state.pods.values())).free_by_node() if tied else {}
    for name, group in pods.items():
        nodes = (node for node in state.base.nodes if node.name in tied and node.admits(group.constraints))
        roomy = [node.name for node in nodes if node.counted(group.pod_resource).fits_in(free[node.name])]
        yield from (Action(Event.BIND, (name,), node=node) for node in roomy if roomy[1:])
