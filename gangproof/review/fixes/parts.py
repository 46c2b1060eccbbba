"""Cuts the part of a cluster that a problem affects out of its input, so that trials need not verify the rest."""

from collections.abc import Collection, Hashable
from dataclasses import dataclass

from gangproof.analysis.editing.edits import delete
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.work import work_of
from gangproof.analysis.verification.analysis import Analysis
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import text_at


@dataclass(frozen=True, slots=True)
class ClusterPart:
    """Gangs that share no node and no quota with the others, however many copies of them arrive."""

    gangs: frozenset[str]
    other_nodes: frozenset[str]
    """The nodes that only the others can use."""
    is_independent: bool
    """False if the scheduler still connects them, such as by shares of the whole cluster."""

    def cut_from(self, source: Source) -> Source:
        """Return the input without the other gangs and their nodes. Raises InputError and NotEditable."""
        works = (work_of(source, name) for name in source.cluster.gangs().keys() - self.gangs)
        gone = [each for work in works for each in (*work.owners, *work.dependents, work.group) if each]
        pods = source.collection.index.of(CORE, "Pod")
        gone += [each for each in pods if text_at(each.spec, "nodeName") in self.other_nodes]
        nodes = (source.collection.node_fields[name] for name in self.other_nodes)
        return source.changed(map(delete, (*(each.field for each in gone), *nodes)))


def part_of(analysis: Analysis, names: Collection[str]) -> ClusterPart | None:
    """Return the part with these gangs, or None if that is the whole cluster."""
    model = analysis.model
    state, inside, others = model.snapshot, set[str](), set[Hashable]()
    for part in analysis.parts(state, with_copies=True):
        if part.gangs.isdisjoint(names):
            others |= part.places
        else:
            inside |= part.gangs
    if not inside or inside >= state.gangs.keys():
        return None
    nodes = frozenset(node.name for node in model.cluster.nodes if node.name in others)
    is_coupled = model.scheduler.is_coupled([gang for name, gang in state.gangs.items() if name in inside])
    return ClusterPart(frozenset(inside), nodes, not is_coupled)
