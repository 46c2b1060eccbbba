"""The order in which YuniKorn tries the nodes.

A node's score is the mean of its used shares of vcore and memory: 0.375 with half of its vcore and a quarter of its
memory in use. ``fair`` tries the lowest score first, and ``binpacking`` the highest. Ties go by name. With ``weights``
the score is a weighted mean in floats, rounded as upstream rounds it, and otherwise an exact fraction.

Many pods may come and go between two searches, so a node that changes is only marked, and sorted in again later.
"""

import bisect
from fractions import Fraction

from reference.cluster import MEMORY, VCORE
from reference.schedulers.yunikorn.node_table import NodeTable
from reference.schedulers.yunikorn.options import NodeOrder

SortKey = tuple[float, Fraction | int, str, int]
"""The score as a double, the exact score, and the node's name and number. The double only speeds up comparisons."""
Weights = tuple[tuple[str, int], ...]


class SortedNodes:
    """The nodes of a table by score. Call ``refresh`` before reading ``keys`` or ``best_first``."""

    def __init__(self, table: NodeTable, order: NodeOrder, weights: Weights | None) -> None:
        self._nodes, self._free = table.nodes, table.free_amounts
        self._is_fair = order is NodeOrder.FAIR
        self._weights = weights
        self._fractions: dict[tuple[int, int], Fraction] = {}
        """Equal fractions are one object, so that the comparison of keys finds them equal by identity."""
        self.keys = [self._key(i) for i in range(len(self._nodes))]
        """By the number of the node."""
        self.best_first = sorted(self.keys)
        self.stale: set[int] = set()
        """The nodes whose free resources have changed since the last ``refresh``."""

    def add(self, i: int) -> None:
        """Sort in the node that the table has just appended."""
        self.keys.append(self._key(i))
        bisect.insort(self.best_first, self.keys[i])

    def remove(self, i: int) -> None:
        self.refresh()
        del self.best_first[bisect.bisect_left(self.best_first, self.keys[i])]

    def refresh(self) -> None:
        """Move each stale node to its new place."""
        while self.stale:
            i = self.stale.pop()
            del self.best_first[bisect.bisect_left(self.best_first, self.keys[i])]
            self.keys[i] = self._key(i)
            bisect.insort(self.best_first, self.keys[i])

    def _key(self, i: int) -> SortKey:
        node, free = self._nodes[i], self._free[i]
        if self._weights is not None:
            usage, total_weight = 0.0, 0
            for name, weight in self._weights:
                capacity = node.capacity.amount(name)
                if capacity > 0:
                    usage += (1 - free[name] / capacity) * weight
                    total_weight += weight
            usage /= total_weight or 1
            return (usage if self._is_fair else 1 - usage, 0, node.name, i)
        # The sum of the shares is used / whole. Adding Fractions would be much slower.
        used, whole, shares = 0, 1, 0
        for name in (VCORE, MEMORY):
            capacity = node.capacity.get(name, 0)
            if capacity > 0:
                used = used * capacity + (capacity - free[name]) * whole
                whole *= capacity
                shares += 1
        numerator, denominator = used if self._is_fair else -used, whole * max(shares, 1)
        exact = self._fractions.get((numerator, denominator))
        if exact is None:
            exact = self._fractions[numerator, denominator] = Fraction(numerator, denominator)
        return (numerator / denominator, exact, node.name, i)
