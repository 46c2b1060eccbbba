"""The nodes with their free resources, and the questions about one node that need no search.

A node *admits* a pod if it is not cordoned and matches the pod's selectors and tolerations. The pod *fits* if there is
also room, and the node *suits* it if the rules between pods allow it. For example, a full node with the right labels
admits a pod that does not fit.

Each node has a number, its place in the lists here. Which nodes admit a pod changes only when a node comes, goes or is
cordoned, so those answers are cached. nodes.py changes the table, and searches it.
"""

from collections.abc import Mapping
from dataclasses import replace

from reference.cluster import Constraints, InterPodConstraints, Node, Resources
from reference.framework.neighbourhood import Neighbourhood
from reference.framework.node_state import NodeState, short_of

Pod = tuple[Resources, Constraints]
"""A pod's request and node constraints."""


class NodeTable:
    """Lists with one entry for each node. A removed node keeps its entries, but is no longer in ``index``."""

    system = ""
    """``Cluster.system``, which decides what messages call a resource."""

    def __init__(self) -> None:
        self.index: dict[str, int] = {}
        """The number of each node, by name."""
        self.nodes: list[Node] = []
        """These copies are always schedulable, because cordons change and are kept in ``cordoned``."""
        self.states: list[NodeState] = []
        self.free_amounts: list[dict[str, int]] = []
        """The ``free`` of each state, for the loops that visit every node."""
        self.cordoned: set[str] = set()
        self.around = Neighbourhood()
        """Which pods are where, for the rules between pods."""
        self._refusals: dict[Constraints, list[str | None]] = {}
        self._allowed: dict[Constraints, list[bool]] = {}
        self._large_enough: dict[Resources, dict[str, int]] = {}
        self._admitting: dict[Pod, list[str]] = {}

    def _append(self, node: Node) -> int:
        """Add a node, and return its number."""
        i = len(self.nodes)
        self.index[node.name] = i
        self.nodes.append(node if node.schedulable else replace(node, schedulable=True))
        self.around.nodes[node.name] = self.nodes[i]
        self.states.append(NodeState(node))
        self.free_amounts.append(self.states[i].free)
        if not node.schedulable:
            self.cordoned.add(node.name)
        self._refusals.clear()
        return i

    def _forget_usable_nodes(self) -> None:
        """Drop the caches that depend on which nodes exist and are not cordoned."""
        self._allowed, self._large_enough, self._admitting = {}, {}, {}

    # --- one node ---

    def free(self, node: str) -> Mapping[str, int]:
        """Return the free resources of ``node``."""
        return self.free_amounts[self.index[node]]

    def capacity(self, node: str) -> Resources:
        return self.nodes[self.index[node]].capacity

    def admits(self, node: str, constraints: Constraints) -> bool:
        """Return whether ``node`` is schedulable and matches ``constraints``."""
        return self._admits(constraints)[self.index[node]]

    def fits(self, node: str, resources: Resources, constraints: Constraints) -> bool:
        """Return whether ``node`` admits the pod and has room for it."""
        i = self.index[node]
        return self._admits(constraints)[i] and self.states[i].short_of(resources) is None

    def suits(self, node: str, constraints: Constraints, neighbours: InterPodConstraints) -> bool:
        """Return whether the rules between pods allow the pod on ``node``."""
        rules = self.around.filter(neighbours, constraints)
        return rules is None or rules.why_not(self.around.nodes[node]) is None

    def lacking(self, node: str, resources: Resources) -> dict[str, int]:
        """Return how much ``node`` is short of each resource of a pod."""
        i = self.index[node]
        free, missing = self.free_amounts[i], {}
        for name, amount in self.nodes[i].counted(resources).items():
            if amount and amount > free.get(name, 0):
                missing[name] = amount - free.get(name, 0)
        return missing

    def why_not(self, node: str, resources: Resources, constraints: Constraints) -> str | None:
        """Return the first constraint or resource that keeps a pod off ``node``, or None."""
        i = self.index[node]
        if node in self.cordoned:
            return "node is cordoned"
        reason = self.nodes[i].why_not(constraints)
        if reason is not None:
            return reason
        short = self.states[i].short_of(resources)
        return None if short is None else f"insufficient {short}"

    # --- all nodes ---

    def large_enough(self, resources: Resources) -> Mapping[str, int]:
        """Return the number of each schedulable node that could hold a pod if it were empty, in name order."""
        if resources not in self._large_enough:
            self._large_enough[resources] = {
                name: i
                for name, i in sorted(self.index.items())
                if name not in self.cordoned and short_of(resources, self.states[i].allocatable) is None
            }
        return self._large_enough[resources]

    def admitting(self, resources: Resources, constraints: Constraints) -> list[str]:
        """Return the nodes of ``large_enough`` that match ``constraints``."""
        names = self._admitting.get((resources, constraints))
        if names is None:
            allowed = self._admits(constraints)
            names = [name for name, i in self.large_enough(resources).items() if allowed[i]]
            self._admitting[resources, constraints] = names
        return names

    def refusals(self, constraints: Constraints) -> list[str | None]:
        """Return for each node why it does not match ``constraints``, or None. Cordons do not count."""
        reasons = self._refusals.get(constraints)
        if reasons is None:
            reasons = [node.why_not(constraints) for node in self.nodes]
            self._refusals[constraints] = reasons
        return reasons

    def _admits(self, constraints: Constraints) -> list[bool]:
        allowed = self._allowed.get(constraints)
        if allowed is None:
            refusals = zip(self.nodes, self.refusals(constraints), strict=True)
            allowed = [refusal is None and node.name not in self.cordoned for node, refusal in refusals]
            self._allowed[constraints] = allowed
        return allowed
