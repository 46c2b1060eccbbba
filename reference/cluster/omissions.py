"""Turns what a reader could not read into caveats, for the waiting gangs that it can affect and no others.

The real cluster still has what we left out. A bound pod keeps its room, a node that we closed may take a gang, and
work that waits may get a node first. Every reader describes that as an ``Omission``, and every command takes its doubts
from the resulting caveats.

Waiting work affects only the nodes that it selects, and that lack room for all waiting pods at once. A gang that loses
such a node may take that of another, so the doubt spreads. Unknown pods may take any node, and a required rule about
other pods may reach any node.
"""

from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster.cluster import Cluster
from reference.cluster.gang import Application, TaskGroup
from reference.cluster.node import Node
from reference.cluster.reasons import Caveat, CaveatCode, Effect
from reference.cluster.resources import Resources, total
from reference.errors import InputCode, input_warning


@dataclass(frozen=True, slots=True)
class Omission:
    """Something of the input that the cluster lacks. ``subject`` and ``text`` are those of its caveats."""

    subject: str
    text: str
    gangs: Mapping[str, Effect] = field(default_factory=dict)
    """What it may do to the gangs that it concerns directly, such as those of its queue."""
    used_nodes: Set[str] = frozenset()
    """The nodes that may have less room than we have read."""
    understated_nodes: Set[str] = frozenset()
    """The nodes that may have more room than we have read."""
    withheld_nodes: Set[str] = frozenset()
    """The nodes that we have closed, although their free room may take pods."""
    waiting: Sequence[TaskGroup] | None = ()
    """Its pods that may still need a node. None if those are unknown."""

    def __str__(self) -> str:
        return self.text

    def as_warning(self) -> Diagnostic:
        """Return the warning that goes with its caveats."""
        return input_warning(self.text, code=InputCode.CAVEAT, is_doubt=True)


def caveats_of(omissions: Sequence[Omission], cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each omission and each waiting gang whose answer it may change."""
    free = cluster.free_by_node() if omissions else {}
    for omission in omissions:
        used = [node for node in cluster.nodes if node.name in omission.used_nodes and node.schedulable]
        withheld = [node for node in cluster.nodes if node.name in omission.withheld_nodes]
        understated = [node for node in cluster.nodes if node.name in omission.understated_nodes]
        for gang in cluster.applications:
            effects = omission.gangs.get(gang.name, Effect.NONE)
            if any(node.admits(group.constraints) for node in used for group in gang.task_groups):
                effects |= Effect.BLOCKS
            if any(_has_room(node, free[node.name], gang) for node in withheld):
                effects |= Effect.ADMITS
            if any(_has_room(node, node.capacity, gang) for node in understated):
                effects |= Effect.ADMITS
            if effects:
                yield Caveat(omission.subject, omission.text, gang.name, effects=effects, is_about_input=True)
    yield from _about_rivals([omission for omission in omissions if omission.waiting != ()], cluster)


def _has_room(node: Node, free: Resources, gang: Application) -> bool:
    """Return whether the node could take a pod of the gang if it were open."""
    selecting = (group for group in gang.task_groups if node.why_not_selected(group.constraints) is None)
    return any(node.counted(group.pod_resource).fits_in(free) for group in selecting)


def _about_rivals(rivals: Sequence[Omission], cluster: Cluster) -> Iterator[Caveat]:
    """That a gang fits alone stays true."""
    if not rivals:
        return
    unknown = [rival for rival in rivals if rival.waiting is None]
    pods = [group for rival in rivals for group in rival.waiting or ()]
    gangs = [gang.name for gang in cluster.applications] if unknown else _competing_with(pods, cluster)
    text = f"work that was left out may take the free room first: {(unknown or rivals)[0].text}"
    for gang in gangs:
        yield Caveat(CaveatCode.WAITING_RIVAL.value, text, gang, effects=Effect.BLOCKS_LATER, is_about_input=True)


def _competing_with(pods: Sequence[TaskGroup], cluster: Cluster) -> Iterator[str]:
    """Yield the gangs that share a scarce node with these pods, or with a gang that does."""
    groups = [*pods, *(group for gang in cluster.applications for group in gang.task_groups)]
    demand, free = total(group.pod_resource * group.max_pods for group in groups), cluster.free_by_node()
    has_rules = any(group.neighbours.has_required_rules for group in groups)  # those reach beyond a node
    scarce = [node for node in cluster.nodes if not node.counted(demand).fits_in(free[node.name])]
    selected = {  # taints are ignored, because a flavor can add tolerations
        rules: {node.name for node in scarce if node.why_not_selected(rules) is None}
        for rules in {group.constraints for group in groups}
    }
    reached = {name for group in pods for name in selected[group.constraints]}
    others = {
        gang.name: {n for g in gang.task_groups for n in selected[g.constraints]} for gang in cluster.applications
    }
    while gangs := [gang for gang, nodes in others.items() if has_rules or not reached.isdisjoint(nodes)]:
        yield from gangs
        reached.update(*map(others.pop, gangs))
