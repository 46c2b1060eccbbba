"""Says why a pod fits on no node, by counting the nodes for each reason.

An answer may be that 2 nodes are cordoned, and 6 have not enough GPUs. Many waiting pods are equal, so the count for
each request is kept until a node changes.
"""

from collections import Counter
from typing import NamedTuple

from reference.cluster import ALONE, Constraints, InterPodConstraints, Node, Resources
from reference.cluster.amounts import resource_name
from reference.framework.node_state import short_of
from reference.schedulers.yunikorn.node_table import NodeTable, Pod


class _Survey(NamedTuple):
    """What all nodes say to one pod, apart from the rules between pods."""

    refusals: Counter[str | None]
    too_little: dict[str, list[int]]
    """By resource, the free amount on each node that is short of it."""
    with_room: list[Node]


class NodeReasons:
    """The reasons for the nodes of a table. Whoever changes a node must clear ``surveys``."""

    def __init__(self, table: NodeTable) -> None:
        self._table = table
        self.surveys: dict[Pod, _Survey] = {}
        self._by_constraints: dict[Constraints, tuple[list[int], Counter[str | None]]] = {}

    def forget_usable_nodes(self) -> None:
        """Start afresh after a node has come, gone, or changed its cordon."""
        self.surveys.clear()
        self._by_constraints.clear()

    def why_none(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> Counter[str | None]:
        """Count the nodes by the reason that keeps a pod off them. None counts those that fit."""
        survey = self._survey(resources, constraints)
        rules = self._table.around.filter(neighbours, constraints)
        return survey.refusals + Counter(rules.why_not(node) if rules else None for node in survey.with_room)

    def scarcest(self, resources: Resources, constraints: Constraints) -> dict[str, int | str]:
        """Return the ``resource`` that stops a pod on most nodes, the amount ``needed``, and the most ``available``."""
        too_little = self._survey(resources, constraints).too_little
        if not too_little:
            return {}
        name = max(too_little, key=lambda name: len(too_little[name]))
        return {"resource": name, "needed": resources[name], "available": max(0, *too_little[name])}

    def _survey(self, resources: Resources, constraints: Constraints) -> _Survey:
        if known := self.surveys.get((resources, constraints)):
            return known
        table, request = self._table, dict(resources.items())
        admitting, refusals = self._admitting(constraints)
        survey = _Survey(refusals=refusals.copy(), too_little={}, with_room=[])
        for i in admitting:
            free = table.free_amounts[i]
            if name := short_of(request, free):
                survey.too_little.setdefault(name, []).append(free.get(name, 0))
            elif table.states[i].cards and (name := table.states[i].short_of(request)):
                survey.refusals[f"no card has enough {resource_name(name, table.system)}"] += 1
            else:
                survey.with_room.append(table.nodes[i])
        for name, amounts in survey.too_little.items():
            survey.refusals[f"insufficient {resource_name(name, table.system)}"] = len(amounts)
        self.surveys[resources, constraints] = survey
        return survey

    def _admitting(self, constraints: Constraints) -> tuple[list[int], Counter[str | None]]:
        """Return the nodes that admit a pod, and count the others by their reason."""
        if constraints not in self._by_constraints:
            table = self._table
            mismatches = table.refusals(constraints)
            why = {
                i: "node is cordoned" if name in table.cordoned else mismatches[i] for name, i in table.index.items()
            }
            admitting = [i for i, reason in why.items() if not reason]
            self._by_constraints[constraints] = admitting, Counter(reason for reason in why.values() if reason)
        return self._by_constraints[constraints]
