"""Hierarchical DRF. A queue's share is the sum of its children's, each scaled down to the smallest of them.

A queue that cannot grow is saturated, and comes last. This follows the plugin's algorithm. Upstream's test of it cannot
fail, so the scenarios use the values that its authors state.
"""

from collections.abc import Mapping, Sequence
from fractions import Fraction

from reference.schedulers.volcano.amounts import Exact, dominant_share

Path = tuple[tuple[str, int], ...]
"""Names and weights below the root."""


class _Node:
    def __init__(self, weight: int) -> None:
        self.weight = max(weight, 1)
        self.children: dict[str, _Node] = {}
        self.allocated: dict[str, Fraction] = {}
        self.share = Fraction(0)
        self.saturated = False


class Tree:
    """The shares of a hierarchy. ``jobs`` has each job's queue path, name, allocation and total request."""

    def __init__(
        self, total: Mapping[str, int], jobs: Sequence[tuple[Path, str, Mapping[str, int], Mapping[str, int]]]
    ) -> None:
        self.total = total
        self.root = _Node(1)
        used: dict[str, int] = {}
        for _, _, allocated, _ in jobs:
            for name, amount in allocated.items():
                used[name] = used.get(name, 0) + amount
        demanding = {name for name, amount in total.items() if used.get(name, 0) < amount}
        for path, name, allocated, request in jobs:
            node = self.root
            for part, weight in path:
                node = node.children.setdefault(part, _Node(weight))
            leaf = node.children[f"job {name}"] = _Node(1)
            leaf.allocated = {n: Fraction(a) for n, a in allocated.items()}
            leaf.share = dominant_share(leaf.allocated, total)
            leaf.saturated = _is_saturated(allocated, request, demanding)
        self._update(self.root)

    def key(self, path: Path) -> tuple[tuple[bool, Fraction], ...]:
        """Return a queue's sort key: for each level from the root, whether it is saturated, then share / weight."""
        node, key = self.root, []
        for part, weight in path:
            node = node.children.get(part, _Node(weight))
            key.append((node.saturated, node.share / node.weight))
        return tuple(key)

    def _update(self, node: _Node) -> None:
        for child in node.children.values():
            if child.children:
                self._update(child)
        least = min((c.share for c in node.children.values() if c.share and not c.saturated), default=Fraction(1))
        amounts: dict[str, Fraction] = {}
        for child in node.children.values():
            if child.share:
                scale = Fraction(1) if child.saturated else least / child.share
                for name, amount in child.allocated.items():
                    amounts[name] = amounts.get(name, Fraction(0)) + amount * scale
        node.allocated = amounts
        node.share = dominant_share(amounts, self.total)
        node.saturated = all(child.saturated for child in node.children.values())


def _is_saturated(allocated: Exact, request: Mapping[str, int], demanding: set[str]) -> bool:
    """Return whether a job has its full request of some resource, or one that it uses is exhausted."""
    for name, have in allocated.items():
        wanted = request.get(name, 0)
        if have and wanted and (have >= wanted or name not in demanding):
            return True
    return False
