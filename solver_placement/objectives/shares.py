"""Objectives on the usage of queues and namespaces, including running pods: guarantees and max-min fairness.

Max-min fairness maximises the smallest share, then the second smallest, and so on. Phase k maximises the *sum* of the k
smallest shares, which gives the same order without choosing the k-th. That sum is the maximum over all levels of k x
level - (the shares' total shortfall below the level).
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

from reference.cluster import PODS, Queue, Resources
from reference.cluster import total as sum_of
from solver_placement.classes.movers import NO_QUEUE
from solver_placement.classes.neighbours import Numbers
from solver_placement.classes.problem import Packing
from solver_placement.classes.question import Question
from solver_placement.objectives.goals import Goal

if TYPE_CHECKING:  # these load OR-Tools
    from solver_placement.formulations.layouts import Layout
    from solver_placement.formulations.neighbour_rows import Expr

SHARES = 10_000
"""The value of a 100 % share."""

FINE = 1024
"""In a cut, a gang's share is rounded up to a multiple of 1/FINE of a unit."""


class _Part:
    """One resource of a share: ``uses[g]`` for each gang of class g plus ``held``, out of ``whole``."""

    def __init__(self, question: Question, classes: Sequence[int], name: str, held: int, whole: int) -> None:
        problem, uses, room = question.problem, {}, 0
        if name in problem.resources:
            r = problem.resources.index(name)
            asks = ((g, sum(problem.pods[t].request[r] * k for t, k in problem.gangs[g].pods)) for g in classes)
            uses = {g: n * problem.units[r] for g, n in asks if n}
            room = sum(node.free[r] * node.count for node in problem.nodes) * problem.units[r]
        unit = math.gcd(whole, held, *uses.values())
        self.uses, self.held, self.whole = {g: n // unit for g, n in uses.items()}, held // unit, whole // unit
        self.most = self.held + min(
            room // unit, problem.most([self.uses.get(g, 0) for g in range(len(problem.gangs))])
        )
        self._table = np.array([list(self.uses), list(self.uses.values())], np.int64)

    def amount(self, gangs: Numbers) -> int:
        return self.held + int(gangs[self._table[0]] @ self._table[1])

    def share(self, amount: int) -> int:
        return min(SHARES * amount // self.whole, SHARES)

    def needed(self, layout: Layout, share: Expr, now: int) -> Expr:
        """Return the least amount with this ``share``, whose current value is ``now``.

        The whole is divided first, because an amount in bytes times ``SHARES`` may not fit in 64 bits.
        """
        step, rest = divmod(self.whole, SHARES)
        rounded = layout.variable(rest, -(-rest * now // SHARES))
        layout.model.add(rounded * SHARES >= share * rest)
        return share * min(step, self.most + 1) + rounded


class Share:
    """The dominant share of ``whole`` that the gang ``classes`` and the running pods (``held``) use."""

    def __init__(self, question: Question, classes: Sequence[int], held: Resources, whole: Mapping[str, int]) -> None:
        self.classes = classes
        self._parts = [_Part(question, classes, name, held.amount(name), n) for name, n in whole.items() if n > 0]
        self.limit = max((part.share(part.most) for part in self._parts), default=0)

    def value(self, gangs: Numbers) -> int:
        """Return the share in ten-thousandths, rounded down."""
        return max((part.share(part.amount(gangs)) for part in self._parts), default=0)

    def express(self, layout: Layout) -> Expr:
        """Return a variable that is at most the share."""
        if self not in layout.shared:
            layout.shared[self] = self._variable(layout) if self._parts else 0
        return layout.shared[self]

    def _variable(self, layout: Layout) -> Expr:
        now = np.array(layout.window.packing.gangs, np.int64)
        model, share = layout.model, layout.variable(self.limit, self.value(now))
        largest = max(self._parts, key=lambda part: part.share(part.amount(now)))
        dominant = [layout.variable(1, int(part is largest)) for part in self._parts]
        model.add_exactly_one(dominant)
        alone: dict[int, int] = {}
        for part, chosen in zip(self._parts, dominant, strict=True):
            amount = layout.over_gangs(part.uses) + part.held
            model.add(amount >= part.needed(layout, share, self.value(now))).only_enforce_if(chosen)
            for g, n in part.uses.items():
                alone[g] = max(alone.get(g, 0), min(FINE * SHARES * n // part.whole + 1, FINE * SHARES))
        # This cut needs no choice of resource: the share of a sum is at most the sum of the shares.
        running = max(part.share(part.held) + bool(part.held) for part in self._parts)
        model.add(share * FINE <= layout.over_gangs(alone) + running * FINE)
        return share


class LeastShares(Goal):
    """The sum of the ``k`` smallest ``shares``. With ``leads``, the greedy serves the smallest share first."""

    def __init__(self, name: str, shares: Sequence[Share], k: int, leads: bool) -> None:
        super().__init__(name, 1, sum(sorted(share.limit for share in shares)[:k]))
        self.shares, self.k = shares, k
        self._of_class: dict[int, list[Share]] = {}
        if leads:
            for share in shares:
                for g in share.classes:
                    self._of_class.setdefault(g, []).append(share)

    def _values(self, packing: Packing) -> list[int]:
        gangs = np.array(packing.gangs, np.int64)
        return [share.value(gangs) for share in self.shares]

    def value(self, packing: Packing) -> int:
        return sum(sorted(self._values(packing))[: self.k])

    def express(self, layout: Layout) -> Expr:
        shares = [share.express(layout) for share in self.shares]
        if self.k == len(shares):
            return layout.total(shares)
        now = self._values(layout.window.packing)
        kth = sorted(now)[self.k - 1]
        level = layout.variable(SHARES, kth)
        lacking = [layout.variable(SHARES, max(kth - value, 0)) for value in now]
        for share, lack in zip(shares, lacking, strict=True):
            layout.model.add(share + lack >= level)
        return self.k * level - layout.total(lacking)

    def urgency(self, g: int, size: float, gangs: Numbers) -> float:
        return min((share.value(gangs) for share in self._of_class.get(g, ())), default=SHARES)


def guaranteed(question: Question) -> Iterator[Goal]:
    """Yield the phase that sums the fulfilled fraction of each guarantee, over queues with waiting gangs."""
    shares = [
        _of_queue(question, queue, {name: amount})
        for queue in question.cluster.queues
        for name, amount in queue.guaranteed.items()
        if amount > 0 and _waits(question, queue)
    ]
    yield LeastShares("guaranteed", shares, len(shares), leads=True)


def fairness(question: Question) -> Iterator[Goal]:
    """Yield the phases of weighted max-min fairness: among sibling queues from the root down, then among namespaces.

    A queue or namespace takes part only if it and at least one sibling have a waiting gang.
    """
    cluster = question.cluster
    everything = Resources({r: n for r, n in sum_of(node.available for node in cluster.nodes).items() if r != PODS})
    contests: dict[str, list[Share]] = {}
    parents, depth = [cluster.queues.root], 1
    while parents:
        siblings = [[child for child in parent.children if _waits(question, child)] for parent in parents]
        rivals = (queue for each in siblings if len(each) > 1 for queue in each)
        contests[f"queues at level {depth}"] = [_of_queue(question, q, everything * max(q.weight, 1)) for q in rivals]
        parents, depth = [queue for each in siblings for queue in each], depth + 1
    classes: dict[str, list[int]] = {app.namespace: [] for app in cluster.applications}
    for g, gang in enumerate(question.problem.gangs):
        if gang.queue != NO_QUEUE:
            classes[question.problem.application(g).namespace].append(g)
    weights = dict(cluster.namespace_weights)
    if len(classes) > 1:
        for name in sorted(classes):
            held = sum_of(pod.resources for pod in cluster.running if pod.namespace == name)
            share = Share(question, classes[name], held, everything * weights.get(name, 1))
            contests.setdefault("namespaces", []).append(share)
    for who, shares in contests.items():
        for k in range(1, len(shares) + 1):
            yield LeastShares(f"fairness of {who}, least {k}", shares, k, leads=k == 1)


def _waits(question: Question, queue: Queue) -> bool:
    names = {each.name for each in queue.walk()}
    return any(app.queue in names for app in question.cluster.applications)


def _of_queue(question: Question, queue: Queue, whole: Mapping[str, int]) -> Share:
    names = {each.name for each in queue.walk()}
    classes = [g for g, gang in enumerate(question.problem.gangs) if gang.queue in names]
    return Share(question, classes, question.cluster.queue_usage(queue.name), whole)
