"""The interface of an objective phase, and its two basic kinds: sums over gangs and sums over nodes."""

# float: urgency only orders gangs
from __future__ import annotations

from abc import ABC, abstractmethod
from bisect import bisect_right
from collections import Counter
from collections.abc import Sequence
from itertools import accumulate, pairwise
from typing import TYPE_CHECKING

from reference.cluster.harm import Harm
from solver_placement.classes.neighbours import Numbers
from solver_placement.classes.problem import Packing, Pattern
from solver_placement.classes.question import Question, census

if TYPE_CHECKING:  # these load OR-Tools
    from solver_placement.formulations.layouts import Bin, Layout
    from solver_placement.formulations.neighbour_rows import Expr

MAX_CUTS, MAX_ON_A_NODE = 12, 256
"""The most pod classes on a node, and pods of one class, for which cuts on moves are added."""


class Goal(ABC):
    """One phase. ``sign`` is 1 to maximise and -1 to minimise. ``limit`` is a trivial bound. Values are nonnegative."""

    needs_patterns = False
    """Whether ``express`` is exact only on patterns, and a bound on bins."""
    unit = 1
    """What a value of 1 stands for. The solver's numbers stay small if, for example, it does not count single bytes."""

    def __init__(self, name: str, sign: int, limit: int) -> None:
        self.name, self.sign, self.limit = name, sign, limit

    @abstractmethod
    def value(self, packing: Packing) -> int:
        """Return the value of ``packing``."""

    @abstractmethod
    def express(self, layout: Layout) -> Expr:
        """Return a model expression whose best value equals ``value``."""

    def urgency(self, g: int, size: float, gangs: Numbers) -> float:
        """Return the greedy's sort key for a gang of class ``g``, given the admitted ``gangs``. Lower goes first."""
        return 0.0


class OverGangs(Goal):
    """Each admitted gang of class g counts ``worth[g]``."""

    def __init__(self, name: str, sign: int, question: Question, worth: Sequence[int]) -> None:
        super().__init__(name, sign, question.problem.most(worth) if sign > 0 else 0)
        self.worth = {g: n for g, n in enumerate(worth) if n}

    def value(self, packing: Packing) -> int:
        return sum(n * packing.gangs[g] for g, n in self.worth.items())

    def express(self, layout: Layout) -> Expr:
        return layout.over_gangs(self.worth)

    def urgency(self, g: int, size: float, gangs: Numbers) -> float:
        return -self.sign * self.worth.get(g, 0) / size


class OverNodes(Goal):
    """A sum of node costs. ``limit`` is the cost of the nodes that are in no class."""

    def __init__(self, name: str, question: Question, limit: int = 0) -> None:
        super().__init__(name, -1, limit)
        self.question = question

    @abstractmethod
    def of_node(self, c: int, pattern: Pattern) -> int:
        """Return the cost of a node of class ``c`` that holds ``pattern``."""

    @abstractmethod
    def of_bins(self, layout: Layout) -> Expr:
        """Return the cost of the nodes in bins."""

    def value(self, packing: Packing) -> int:
        return self.limit + sum(n * self.of_node(*key) for key, n in census(self.question, packing).items())

    def express(self, layout: Layout) -> Expr:
        fixed = self.limit + sum(n * self.of_node(*key) for key, n in layout.kept.items())
        return (
            layout.total(n * self.of_node(c, pattern) for c, pattern, n in layout.choices)
            + self.of_bins(layout)
            + fixed
        )


class Price(OverNodes):
    """A node of class c that holds a pod costs ``prices[c]``."""

    def __init__(self, name: str, question: Question, prices: Sequence[int]) -> None:
        super().__init__(name, question)
        self.prices = prices

    def of_node(self, c: int, pattern: Pattern) -> int:
        return self.prices[c] if pattern else 0

    def of_bins(self, layout: Layout) -> Expr:
        classes = sorted({c for each in layout.bins for c in each.nodes if self.prices[c]})
        return layout.total(layout.used(c) * self.prices[c] for c in classes)


class ExcessLaunches(Price):
    """The launches above ``most``. It is 0 at first, so as the first phase it is a limit for all others."""

    def __init__(self, question: Question, most: int) -> None:
        super().__init__(
            "excess launches", question, [int(node.name in question.offered.prices) for node in question.places]
        )
        self._most = most

    def value(self, packing: Packing) -> int:
        return max(super().value(packing) - self._most, 0)

    def express(self, layout: Layout) -> Expr:
        return super().express(layout) - self._most


class Moves(OverNodes):
    """A node costs one for each running pod that has left it. With ``harm``, only such pods count."""

    def __init__(self, name: str, question: Question, limit: int = 0, *, harm: Harm | None = None) -> None:
        super().__init__(name, question, limit)
        counted = {t for t in question.moving if harm is None or question.groups[t].role == harm.name}
        self._home = [{t: k for t, k in home.items() if t in counted} for home in question.home]

    def of_node(self, c: int, pattern: Pattern) -> int:
        held = dict(pattern)
        return sum(max(k - held.get(t, 0), 0) for t, k in self._home[c].items())

    def of_bins(self, layout: Layout) -> Expr:
        return layout.total(self._gone(layout, each) for each in layout.bins)

    def _gone(self, layout: Layout, each: Bin) -> Expr:
        home: Counter[int] = Counter()
        for c, n in each.nodes.items():
            home.update({t: k * n for t, k in self._home[c].items()})
        left: list[Expr] = []
        # A move within a pool does not change its count, so there the count only bounds the moves.
        single = sum(each.nodes.values()) == 1
        for t, k in home.items():
            if t not in each.pods or (single and max(each.pods[t].proto.domain) <= k):
                left.append(k - each.pods.get(t, 0))
            else:
                left.append(layout.model.new_int_var(0, k, ""))
                layout.model.add(left[-1] + each.pods[t] >= k)
        if len(each.nodes) == 1 and home:
            self._cuts(layout, each, layout.total(left))
        return layout.total(left)

    def _cuts(self, layout: Layout, each: Bin, gone: Expr) -> None:
        """Without these cuts, the relaxation fills every gap with a fraction of a pod and no pod has to move."""
        question, ((c, nodes),) = self.question, each.nodes.items()
        guests = sorted(
            each.pods.keys() - self._home[c].keys(), key=lambda t: (t in question.moving, question.fits[c, t], t)
        )
        hulls = {t: self._evictions(c, t) for t in guests[:MAX_CUTS]}
        # A node holds at most one pod that takes over half of a resource.
        large = {
            tuple(t for t in hulls if 2 * question.requests[t, r] > free) for r, free in enumerate(question.free[c])
        }
        for rivals in sorted(filter(None, large)):
            layout.model.add(gone >= layout.total(each.pods[t] * hulls[t][-1][1] for t in rivals))
        for t in sorted(set(hulls).difference(*large)):
            for (k, low), (more, high) in pairwise(hulls[t]):
                layout.model.add((gone - low * nodes) * (more - k) >= (each.pods[t] - k * nodes) * (high - low))

    def _evictions(self, c: int, t: int) -> list[tuple[int, int]]:
        """Return the lower convex hull of (pods of class ``t`` added, minimum pods moved away) for node class ``c``."""
        node, pods = self.question.problem.nodes[c], self.question.problem.pods
        home = [pods[u].request for u, k in self._home[c].items() for _ in range(k)]
        staying = [list(accumulate(sorted(amounts))) for amounts in zip(*home, strict=True)]
        hull = [(0, 0)]
        if node.fits[t] > MAX_ON_A_NODE:
            return hull
        for k in range(1, node.fits[t] + 1):
            left = (free - k * asked for free, asked in zip(node.free, pods[t].request, strict=True))
            gone = len(home) - min(bisect_right(sums, room) for sums, room in zip(staying, left, strict=True))
            while len(hull) > 1:
                (a, at_a), (b, at_b) = hull[-2:]
                if (at_b - at_a) * (k - a) < (gone - at_a) * (b - a):
                    break
                hull.pop()
            hull.append((k, gone))
        return hull
