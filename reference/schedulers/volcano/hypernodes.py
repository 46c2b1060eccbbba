"""HyperNodes: the tree of network domains, and the nodes in each."""

from collections.abc import Iterable, Sequence
from typing import Final

from reference.schedulers.volcano.api import HyperNode
from reference.schedulers.volcano.nodes import NodeInfo

TOP: Final = "<cluster-top-hypernode>"
"""The synthetic root above all HyperNodes. It holds every node."""


class HyperNodes:
    """The HyperNodes under one root. Members that are neither nodes nor HyperNodes are ignored."""

    def __init__(self, given: Iterable[HyperNode], nodes: Sequence[NodeInfo]) -> None:
        self._given = {h.name: h for h in sorted(given, key=lambda h: (h.tier, h.name))}
        self.is_empty = not self._given
        self._parent: dict[str, str] = {}
        for h in self._given.values():
            for member in h.members:
                if member in self._given:
                    self._parent.setdefault(member, h.name)
        for name in self._given:
            self._parent.setdefault(name, TOP)
        self.tiers = sorted({h.tier for h in self._given.values()})
        self._top_tier = self.tiers[-1] + 1 if self.tiers else 1
        by_name = {node.name: node for node in nodes}
        self._nodes: dict[str, tuple[NodeInfo, ...]] = {TOP: tuple(nodes)}
        for name in self._given:  # lower tiers first, so members come before their parents
            found: dict[str, NodeInfo] = {}
            for member in self._given[name].members:
                if member in by_name and member not in self._given:
                    found[member] = by_name[member]
                found |= {node.name: node for node in self._nodes.get(member, ())}
            self._nodes[name] = tuple(found[n] for n in sorted(found))
        lowest = self.tiers[0] if self.tiers else 0
        self._of_node = {
            node.name: name for name, h in self._given.items() if h.tier == lowest for node in self._nodes[name]
        }
        self._children: dict[str, list[str]] = {}
        for child, parent in sorted(self._parent.items()):
            self._children.setdefault(parent, []).append(child)
        self._holding: dict[str, list[str]] = {}
        if not self.is_empty:
            for name in self.names():
                for node in self._nodes[name]:
                    self._holding.setdefault(node.name, []).append(name)

    def names(self) -> list[str]:
        """Return all domains, lowest tier first."""
        return [*self._given, TOP]

    def holding(self, node: str) -> Sequence[str]:
        """Return the domains that contain a node, lowest tier first. Empty if there are no HyperNodes."""
        return self._holding.get(node, ())

    def nodes(self, name: str) -> tuple[NodeInfo, ...]:
        """Return the nodes of a domain, sorted by name."""
        return self._nodes.get(name, ())

    def tier(self, name: str) -> int:
        """Return the tier of a domain. The root's is the highest."""
        return self._top_tier if name == TOP else self._given[name].tier

    def children(self, name: str) -> list[str]:
        """Return the child domains, sorted by name."""
        return self._children.get(name, [])

    def of_node(self, node: str) -> str:
        """Return the lowest-tier domain of a node, or ""."""
        return self._of_node.get(node, "")

    def ancestors(self, name: str) -> list[str]:
        """Return the path from a domain up to the root."""
        path = [name]
        while path[-1] != TOP:
            path.append(self._parent.get(path[-1], TOP))
        return path

    def common(self, a: str, b: str) -> str:
        """Return the lowest common ancestor. If one name is empty, return the other."""
        if not a or not b:
            return a or b
        above = set(self.ancestors(b))
        return next(name for name in self.ancestors(a) if name in above)

    def gradients(self, root: str, highest_tier: int, allocated: str) -> list[list[str]]:
        """Return the domains under ``root`` that a job in hard mode may use, grouped by tier, lowest first.

        A job with tasks in ``allocated`` stays within the highest allowed ancestor of that domain.
        """
        if allocated:
            allowed = [name for name in self.ancestors(allocated) if self.tier(name) <= highest_tier]
            if not allowed:
                return []
            common = self.common(root, allowed[-1])
            if common not in (root, allowed[-1]):
                return []
            root = allowed[-1] if common == root else root
        by_tier: dict[int, list[str]] = {}
        queue = [root]
        for name in queue:
            if self.tier(name) <= highest_tier:
                by_tier.setdefault(self.tier(name), []).append(name)
            queue.extend(self.children(name))
        return [sorted(by_tier[tier]) for tier in sorted(by_tier)]
