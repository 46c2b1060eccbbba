"""A state of the current edition as a cluster."""

from collections import Counter
from typing import Any

from model.scene import Name, Scene
from specs.yunikorn.current.parameters import CheckedParameters


def picture(scope: CheckedParameters, s: Any, cluster: Scene) -> None:
    """Show the core's allocations of the first resource, and both states of each application."""
    for n in s.Node:
        cluster.node(n, scope.capacity, status="lost" if s.lost[n] else "leaving" if s.leaving[n] else "")
    cluster.queue("parent", scope.quota)
    for q in s.Queue:
        cluster.queue(q, scope.leaf_quota or None, parent="parent")
    for a in s.App:
        status = f"core {s.core[a]}, shim {s.shim[a]}"
        cluster.gang(a, len(s.Member), queue=s.Queue[s.queue_of[a]], status=status)
        asks = sum(s.real_asks[a, g] for g in s.Group) if scope.groups > 1 else s.real_asks[a]
        cluster.pods(a, size=scope.real, pending=asks)
        cluster.pods(a, size=scope.placeholder, pending=sum(s.placeholder[a, p] == "PENDING" for p in s.Member))
        for n in s.Node:
            # A parked pod takes room of its own only if its placeholder is on another node.
            parked = [s.placed[a, p, n] for p in s.Member if s.linked[a, p, n]]
            cluster.pods(a, n, size=scope.real, running=s.reals[a, n], nominated=parked.count(True))
            if moved := parked.count(False):
                cluster.gang((a, "parked", n))  # no queue counts these yet
                cluster.pods((a, "parked", n), n, size=scope.real, tentative=moved)
            marks = [s.mark[a, p] for p in s.Member if s.placed[a, p, n]]
            held = sum(each in ("NONE", "REPLACED") for each in marks)
            cluster.pods(a, n, size=scope.placeholder, placeholder=held, leaving=len(marks) - held)
        if s.placeholder_timer[a] != "OFF":
            cluster.note(f"Placeholder timer of {a}: {s.placeholder_timer[a]}")
    _note_counters(s, cluster)
    if scope.memory:
        cluster.note("Memory is not drawn")
    if s.limit:
        cluster.note(f"The user's counter is {s.user_used}, with a limit of {s.limit}")
    if scope.max_apps:
        cluster.note(f"Running applications: {s.running_apps} of {scope.max_apps}")
    if s.crashed:
        cluster.note("The scheduler has crashed")


def _note_counters(s: Any, cluster: Scene) -> None:
    """The core decides by its usage counters, so note those that differ from the pods that are drawn."""
    if any(s.due_node.values()) or any(s.due_queue.values()):
        cluster.note("A removal has yet to update the counters")
        return
    drawn: Counter[Name | None] = Counter()
    for each in cluster.all_pods:
        if each.state.takes_room:
            for name in (each.node, *cluster.path(cluster.gangs[each.gang].queue)):
                drawn[name] += each.count * each.size
    for name, counted in {**s.node_used, "parent": s.parent_used, **s.leaf_used}.items():
        if counted != drawn[name]:
            cluster.note(f"The counter of {name} is {counted}, but its pods use {drawn[name]}")
