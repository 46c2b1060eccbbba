"""Model each movable running pod as a gang of one that must be placed."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace

from reference.cluster import PODS, Application, Assignment, Cluster, Move, Placement, Resources, RunningPod, TaskGroup
from reference.cluster.harm import Harm
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.host_ports import ports_as_anti_affinity
from solver_placement.classes.kinds import node_kinds
from solver_placement.classes.neighbours import company

NO_QUEUE = ""
"""The queue of such a gang. The pod is already charged to its real queue."""

GROUP = "a running pod"

HARM = "harm"
"""The objective that moves the fewest pods of each `Harm`, the worst first. It is added to ``moves``."""


def movable(cluster: Cluster) -> dict[str, RunningPod]:
    """Return the running pods that may move, by the name of their gang of one."""
    fixed = why_fixed(cluster)
    return {f"running pod {pod.name}": pod for pod in cluster.running if pod.name not in fixed}


def why_fixed(cluster: Cluster) -> dict[str, str]:
    """Return the running pods that may not move, each with a clause that says why.

    To stay is to be placed on the same node, so a pod is also fixed if it could not be scheduled there again.
    """
    nodes, free = {node.name: node for node in cluster.nodes}, cluster.free_by_node()
    everyone = {g.neighbours for app in cluster.applications for g in app.task_groups}
    everyone |= {pod.neighbours for pod in (*cluster.running, *cluster.foreign)}
    selectors = {selector for each in everyone for selector in company(each)}
    tied = {n for n in everyone if n.affinity or n.spread or any(selects_labels(each, n.labels) for each in selectors)}
    clashing, crowded = (
        _clashing(ports_as_anti_affinity(cluster, of_bound_pods=True)),
        {name for kind in node_kinds(cluster) if kind.crowded for name in kind.names},
    )

    def reason(pod: RunningPod) -> str:
        node = nodes[pod.node]
        if pod.is_terminating:
            return "it is terminating"
        if pod.is_pinned:
            return why_pinned(pod)
        if not node.admits(pod.constraints):
            return f"its node {node.name} {'would not accept it again' if node.schedulable else 'is unschedulable'}"
        if min(free[pod.node].values(), default=0) < 0 or pod.node in crowded:
            return f"its node {node.name} is overcommitted"
        if pod.neighbours in tied:
            return "it takes part in a pod affinity or a topology spread constraint"
        if pod.name in clashing:
            return "it already violates an anti-affinity, or shares a host port"
        return "it requests nothing" if pod.resources.is_zero() else ""

    return {pod.name: why for pod in cluster.running if (why := reason(pod))}


def why_pinned(pod: RunningPod) -> str:
    """Return what keeps a pinned pod on its node, as a clause."""
    return (pod.origin.obstacle if pod.origin else "") or "it is pinned to its node"


def _clashing(cluster: Cluster) -> set[str]:
    """Return the running pods that already violate an anti-affinity."""
    labels = {node.name: node.labels for node in cluster.nodes}
    bound = [pod for pod in (*cluster.running, *cluster.foreign) if pod.node in labels]
    keys = {term.topology_key for pod in bound for term in pod.neighbours.anti_affinity}
    inside: dict[tuple[str, str | None], list[RunningPod]] = {}
    for pod in bound:
        for key in keys & labels[pod.node].keys():
            inside.setdefault((key, labels[pod.node][key]), []).append(pod)
    return {
        name
        for pod in bound
        for term in pod.neighbours.anti_affinity
        for other in inside.get((term.topology_key, labels[pod.node].get(term.topology_key)), ())
        if other is not pod and selects_labels(term.selector, other.neighbours.labels)
        for name in (pod.name, other.name)
    }


def as_gang(name: str, pod: RunningPod, harm: Harm = Harm.NONE) -> Application:
    """Return the gang of one that represents ``pod``. Its role is the harm of moving it."""
    group = TaskGroup(GROUP, 1, pod.resources - Resources({PODS: 1}), pod.constraints, neighbours=pod.neighbours)
    return Application(name, NO_QUEUE, (replace(group, role=harm.name),), weight=0)


def with_gangs(placement: Placement, movers: Mapping[str, RunningPod]) -> Placement:
    """Convert the moves of ``placement`` into assignments of the gangs of ``movers``."""
    target = {move.pod: move.target for move in placement.moves}
    cells = (Assignment(name, GROUP, target.get(pod.name, pod.node), 1) for name, pod in movers.items())
    return Placement((*placement.assignments, *cells), (*placement.admitted, *movers), flavors=placement.flavors)


def with_moves(placement: Placement, movers: Mapping[str, RunningPod], class_of: Mapping[str, int]) -> Placement:
    """Invert ``with_gangs``. Pods of one class are interchangeable, so as many as possible stay, by priority."""
    room = Counter((class_of[a.application], a.node) for a in placement.assignments if a.application in movers)
    leaving: dict[int, list[RunningPod]] = {}
    for name, pod in sorted(movers.items(), key=lambda item: (-item[1].priority, item[0])):
        if room[class_of[name], pod.node]:
            room[class_of[name], pod.node] -= 1
        else:
            leaving.setdefault(class_of[name], []).append(pod)
    arrivals = [(leaving[t].pop(), node) for t, node in sorted(room.elements())]
    return replace(
        placement,
        assignments=tuple(a for a in placement.assignments if a.application not in movers),
        admitted=tuple(name for name in placement.admitted if name not in movers),
        moves=tuple(sorted(Move(pod.name, pod.node, node) for pod, node in arrivals)),
    )
