"""A bound by dominant shares on what it takes to close nodes to a pod.

Each resource has a price, and the share of a pod is its dearest resource. To close a node, the competing pods must fill
one resource until the pod no longer fits, so their shares add up to at least the price of that amount. Any positive
prices are sound.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable, Mapping

from reference.cluster import Resources


class Shares:
    """``nodes`` has the free room of each node on which ``request`` fits, and ``sizes`` every pod that can be there."""

    def __init__(self, request: Resources, nodes: Iterable[Mapping[str, int]], sizes: Collection[Resources]) -> None:
        names = [name for name, amount in request.items() if amount > 0]
        classes = Counter(tuple((name, free[name]) for name in names if name in free) for free in nodes)
        sums = Counter[str]()
        for free, count in classes.items():
            sums.update({name: amount * count for name, amount in free})
        prices = {name: 2**80 // amount + 1 for name, amount in sums.items()}
        self._shares = {size: max((size.amount(n) * p for n, p in prices.items()), default=0) for size in sizes}
        # A resource that never runs out first gets the highest price that changes no share.
        prices = {n: min(v // size[n] for size, v in self._shares.items() if size.amount(n) > 0) for n in prices}
        steps = {name: math.gcd(*(size.amount(name) for size in sizes)) for name in prices}

        def above(free: tuple[tuple[str, int], ...], left: Resources) -> int:
            """Return the least share of pods that leave less than ``left``."""
            return min((((a - left.amount(n)) // steps[n] + 1) * steps[n] * prices[n] for n, a in free), default=0)

        closing = {free: above(free, request) for free in classes}
        self.most = max(closing.values(), default=0)
        """What it takes to close the roomiest node."""
        self.supply = sum(closing[free] * count for free, count in classes.items()) + self.of(request) - 1
        """The most that the competing pods and the pod itself can add up to while it still finds a node."""
        self._overflow = min((above(free, Resources()) - closing[free] for free in classes), default=0)

    def of(self, size: Resources) -> int:
        """Return how much a bound pod does to close its node."""
        return min(self._shares.get(size, self.most), self.most)

    def of_reserving(self, size: Resources) -> int:
        """Return the same for a pod that reserves a node on which it lacks one of the resources in ``request``."""
        return min(max(self._shares[size] - self._overflow, 0), self.most)
