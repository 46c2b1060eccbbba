"""The free resources of the nodes, and the order in which nodes are tried.

YuniKorn scores a node by the mean of its used shares of vcore and memory. ``fair`` tries the lowest score first, and
``binpacking`` the highest. Ties go by name. With ``weights`` the score is a float, rounded as upstream rounds it, and
otherwise an exact fraction.
"""

from __future__ import annotations

import bisect
import functools
import heapq
import itertools
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import replace
from fractions import Fraction

from reference.cluster import ALONE, MEMORY, VCORE, Constraints, InterPodConstraints, Node, Resources, RunningPod
from reference.cluster.amounts import resource_name
from reference.cluster.neighbours import Selector
from reference.framework.neighbourhood import Neighbourhood, company, selects
from reference.framework.node_state import NodeState, short_of
from reference.schedulers.yunikorn.options import NodeOrder

Pod = tuple[Resources, Constraints]
"""A pod's request and node constraints."""
Score = tuple[float, Fraction | int, str, int]
"""The score as a double, the exact score, and the tie-breakers. The double only speeds up comparisons."""
_Survey = tuple[Counter[str | None], dict[str, list[int]], list[Node]]
"""For one pod: the refusals, the free amounts of the nodes that are short of each resource, and the nodes with room."""


@functools.lru_cache(maxsize=4096)
def _fit_scores(free: tuple[tuple[str, int], ...]) -> dict[str, float]:
    """Return the FitInScores that are known for nodes with these free resources, by ``_Ranking.key``."""
    return {}


class _Ranking:
    """A heap of the nodes that a pod may reserve, as of the first ``seen`` changes of the table."""

    def __init__(self, resources: Resources, usable: set[int]) -> None:
        self.asked, self.usable, self.seen = dict(resources.items()), usable, -1
        self.key = repr(self.asked)  # the hash of a string is cached
        self.heap: list[tuple[float, Score, int]] = []


class Nodes:
    """The free resources of each node, with the nodes sorted by score."""

    system = ""
    """``Cluster.system``, which decides what messages call a resource."""

    def __init__(
        self,
        nodes: Iterable[Node],
        order: NodeOrder,
        running: Iterable[RunningPod] = (),
        weights: tuple[tuple[str, int], ...] | None = None,
    ) -> None:
        self._weights = weights
        # These copies are always schedulable: cordons change, and are kept in ``cordoned``.
        self.nodes: list[Node] = []
        self.index: dict[str, int] = {}
        self.cordoned: set[str] = set()
        self._sign = 1 if order is NodeOrder.FAIR else -1
        self._free: list[dict[str, int]] = []
        self._states: list[NodeState] = []
        self._scores: list[Score] = []
        self._sorted: list[Score] = []
        self._unsorted: set[int] = set()
        """The nodes whose score is out of date. Many pods may come and go between two searches."""
        # Interned, so that tuple comparison finds equal fractions by identity.
        self._exact: dict[tuple[int, int], Fraction] = {}
        self._allowed: dict[Constraints, list[bool]] = {}
        self._refusals: dict[Constraints, list[str | None]] = {}
        self._siftings: dict[Constraints, tuple[list[int], Counter[str | None]]] = {}
        self.restart()
        self._large_enough: dict[Resources, dict[str, int]] = {}
        self._admitting: dict[Pod, list[str]] = {}
        self._usable: dict[Resources, set[int]] = {}
        self._spares: dict[int, dict[str, float]] = {}
        """By node, ``_fit_scores`` of its free resources."""
        self.around = Neighbourhood()
        for node in nodes:
            self._enter(node)
        self._closed_at_start = frozenset(self.cordoned)
        for pod in running:
            self._states[self.index[pod.node]].change(pod.resources, 1, pod.name)
            self.around.change(pod.node, pod.neighbours, 1, pod.is_terminating)
        self._scores = [self._score(i) for i in range(len(self.nodes))]
        self._sorted = sorted(self._scores)

    def restart(self) -> None:
        """Drop the reservations, and all that is known about earlier searches. The pods stay."""
        # The nodes that freed resources, in order, and for each pod that fitted nowhere the length of that list then.
        # Only later entries need to be checked again.
        self._given: list[int] = []
        self._no_room: dict[Pod, int] = {}
        self._surveys: dict[Pod, _Survey] = {}
        self._reserved: set[int] = set()
        self._changed: list[int] = []
        self._version = [0] * len(self.nodes)
        self._to_reserve: dict[Resources, _Ranking] = {}
        self._awaited: set[Selector] = set()

    def occupy(self, pod: RunningPod, count: int) -> None:
        """Add (1) or remove (-1) a pod that stays for a whole run. Call it before any search."""
        self._states[i := self.index[pod.node]].change(pod.resources, count, pod.name)
        self._unsorted.add(i)
        self.around.change(pod.node, pod.neighbours, count, pod.is_terminating)

    def _enter(self, node: Node) -> int:
        """Append a node to the tables, without sorting it in."""
        i = self.index[node.name] = len(self.nodes)
        self.nodes.append(node if node.schedulable else replace(node, schedulable=True))
        self.around.nodes[node.name] = self.nodes[i]
        self._states.append(NodeState(node))
        self._free.append(self._states[i].free)
        self._version.append(0)
        if not node.schedulable:
            self.cordoned.add(node.name)
        return i

    def add(self, node: Node, free: Resources | None = None) -> None:
        """Add a node. ``free`` gives its free resources if it already has pods."""
        i = self._enter(node)
        if free is not None:
            self._free[i] = self._states[i].free = dict(free)
        self._scores.append(self._score(i))
        bisect.insort(self._sorted, self._scores[i])
        self._forget_candidates()
        self._refusals = {}
        self._no_room.clear()

    def remove(self, node: str) -> Node:
        """Remove and return a node. Its slot in the tables stays unused."""
        self._sort()
        i = self.index.pop(node)
        self.around.remove_node(node)
        self._forget_candidates()
        del self._sorted[bisect.bisect_left(self._sorted, self._scores[i])]
        self.cordoned.discard(node)
        return self.nodes[i]

    def closed_at_start(self, node: str) -> bool:
        """Return whether ``node`` is cordoned in the initial cluster."""
        return node in self._closed_at_start

    def free(self, node: str) -> Mapping[str, int]:
        """Return the free resources of ``node``."""
        return self._free[self.index[node]]

    def capacity(self, node: str) -> Resources:
        return self.nodes[self.index[node]].capacity

    def admits(self, node: str, constraints: Constraints) -> bool:
        """Return whether ``node`` is schedulable and matches ``constraints``."""
        return self._admits(constraints)[self.index[node]]

    def fits(self, node: str, resources: Resources, constraints: Constraints) -> bool:
        """Return whether ``node`` admits the pod and has room for it."""
        i = self.index[node]
        return self._admits(constraints)[i] and self._states[i].short_of(resources) is None

    def suits(self, node: str, constraints: Constraints, neighbours: InterPodConstraints) -> bool:
        """Return whether the rules between pods allow the pod on ``node``."""
        others = self.around.filter(neighbours, constraints)
        return others is None or others.why_not(self.around.nodes[node]) is None

    def choices(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> Iterator[str]:
        """Yield the unreserved nodes that can take a pod, best first."""
        if self.are_full(resources, constraints):
            return
        roomy = self._with_room(resources, constraints)
        if (first := next(roomy, None)) is None:
            self._no_room[resources, constraints] = len(self._given)
            return
        others = self.around.filter(neighbours, constraints)
        for node in itertools.chain((first,), roomy):
            if others is None or others.why_not(self.around.nodes[node]) is None:
                yield node
        self._awaited.update(company(neighbours))

    def are_full(self, resources: Resources, constraints: Constraints) -> bool:
        """Return True if the pod fitted nowhere, and fits on no unreserved node that has freed resources since."""
        pod = (resources, constraints)
        if (looked := self._no_room.get(pod)) is None or looked == len(self._given):
            return looked is not None
        allowed = self._admits(constraints)
        for i in set(self._given[looked:]) - self._reserved:
            if allowed[i] and self._states[i].short_of(resources) is None:
                del self._no_room[pod]
                return False
        self._no_room[pod] = len(self._given)
        return True

    def have_room(self, resources: Resources, constraints: Constraints) -> bool:
        """Return whether the pod fits on an unreserved node, apart from the rules between pods."""
        if self.are_full(resources, constraints):
            return False
        if next(self._with_room(resources, constraints), None) is None:
            self._no_room[resources, constraints] = len(self._given)
            return False
        return True

    def _with_room(self, resources: Resources, constraints: Constraints) -> Iterator[str]:
        allowed, request, frees = self._admits(constraints), dict(resources.items()), self._free
        scarce, needed = "", 0  # most nodes lack what the previous one did
        self._sort()
        for _, _, name, i in self._sorted:
            if allowed[i] and (scarce not in (free := frees[i]) or free[scarce] >= needed) and i not in self._reserved:
                if short := self._states[i].short_of(request):
                    scarce, needed = short, request[short]
                else:
                    yield name

    def first(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> str | None:
        """Return the first of ``choices``, or None."""
        return next(self.choices(resources, constraints, neighbours), None)

    @property
    def changes(self) -> int:
        """A counter that grows whenever a node's pods or reservation change."""
        return len(self._changed)

    def lacking(self, node: str, resources: Resources) -> dict[str, int]:
        """Return how much ``node`` is short of each resource of a pod."""
        i = self.index[node]
        free, wants = self._free[i], self.nodes[i].counted(resources).items()
        return {name: short for name, amount in wants if amount and (short := amount - free.get(name, 0)) > 0}

    def large_enough(self, resources: Resources) -> Mapping[str, int]:
        """Return the index of each schedulable node that could hold a pod if it were empty, in name order."""
        if resources not in self._large_enough:
            self._large_enough[resources] = {
                name: i
                for name, i in sorted(self.index.items())
                if name not in self.cordoned and short_of(resources, self._states[i].allocatable) is None
            }
        return self._large_enough[resources]

    def admitting(self, resources: Resources, constraints: Constraints) -> list[str]:
        """Return the nodes of ``large_enough`` that match ``constraints``."""
        if (found := self._admitting.get(pod := (resources, constraints))) is None:
            allowed = self._admits(constraints)
            found = self._admitting[pod] = [name for name, i in self.large_enough(resources).items() if allowed[i]]
        return found

    def reserve(self, node: str) -> None:
        """Leave ``node`` out of ``choices`` and ``best_to_reserve``."""
        self._reserved.add(self.index[node])
        self._touch(self.index[node])

    def unreserve(self, node: str) -> None:
        """Undo ``reserve``."""
        self._reserved.discard(self.index[node])
        self._touch(self.index[node])
        self._given.append(self.index[node])

    def best_to_reserve(self, resources: Resources) -> str | None:
        """Return the unreserved node with the lowest FitInScore.

        That sums the shares of its free resources that the pod would leave unused, so upstream prefers a full node to
        one that lacks little.
        """
        if (ranking := self._to_reserve.get(resources)) is None:
            if resources not in self._usable:
                self._usable[resources] = set(self.large_enough(resources).values())
            ranking = self._to_reserve[resources] = _Ranking(resources, self._usable[resources])
        if ranking.seen != len(self._changed):
            self._update(ranking)
        return ranking.heap[0][1][-2] if ranking.heap else None

    def _update(self, ranking: _Ranking) -> None:
        """Enter the nodes that have changed. Their old entries are dropped when they come to the top."""
        if self._unsorted:
            self._sort()
        heap, versions, scores, key = ranking.heap, self._version, self._scores, ranking.key
        if ranking.seen < 0 or len(heap) + len(self._changed) - ranking.seen > 3 * len(self.index):
            changed = ranking.usable
            heap.clear()
        else:
            changed = ranking.usable.intersection(self._changed[ranking.seen :])
        for i in changed - self._reserved:
            if (known := self._spares.get(i)) is None:
                known = self._spares[i] = _fit_scores(tuple(self._free[i].items()))
            if (spare := known.get(key)) is None:
                free, asked = self._free[i].items(), ranking.asked
                spare = known[key] = sum([(n - k) / n for name, n in free if n > 0 and n > (k := asked.get(name, 0))])
            heapq.heappush(heap, (spare, scores[i], versions[i]))
        ranking.seen = len(self._changed)
        while heap and heap[0][2] != versions[heap[0][1][-1]]:
            heapq.heappop(heap)

    def _touch(self, i: int) -> None:
        self._surveys.clear()
        self._changed.append(i)
        self._version[i] = len(self._changed)

    def _forget_candidates(self) -> None:
        self._surveys.clear()
        self._to_reserve.clear()
        self._allowed, self._siftings = {}, {}
        self._large_enough, self._admitting, self._usable = {}, {}, {}

    def take(
        self, node: str, resources: Resources, neighbours: InterPodConstraints = ALONE, pod: Hashable = None
    ) -> bool:
        """Add a pod to ``node``. Return True if that may satisfy the affinity or spread of a pod that failed."""
        i = self.index[node]
        self._states[i].change(resources, 1, pod)
        self._touch(i)
        self._unsorted.add(i)
        self.around.change(node, neighbours, 1)
        if not self._awaited:
            return False
        met = {selector for selector in self._awaited if selects(selector, neighbours)}
        self._awaited -= met
        return bool(met)

    def give(
        self, node: str, resources: Resources, neighbours: InterPodConstraints = ALONE, pod: Hashable = None
    ) -> None:
        """Remove a pod from ``node``, unless the node is gone."""
        i = self.index.get(node)
        if i is None:
            return
        self._states[i].change(resources, -1, pod)
        self._touch(i)
        self._unsorted.add(i)
        self._given.append(i)
        self.around.change(node, neighbours, -1)

    def cordon(self, node: str) -> None:
        """Mark ``node`` as unschedulable."""
        self.cordoned.add(node)
        self._forget_candidates()

    def uncordon(self, node: str) -> None:
        """Mark ``node`` as schedulable."""
        self.cordoned.discard(node)
        self._forget_candidates()
        self._no_room.clear()

    def why_not(self, node: str, resources: Resources, constraints: Constraints) -> str | None:
        """Return the first constraint or resource that keeps a pod off ``node``, or None."""
        i = self.index[node]
        if node in self.cordoned:
            return "node is cordoned"
        reason = self.nodes[i].why_not(constraints)
        if reason is not None:
            return reason
        short = self._states[i].short_of(resources)
        return None if short is None else f"not enough {short}"

    def why_none(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> Counter[str | None]:
        """Count the nodes by the reason that keeps a pod off them. None counts those that fit."""
        refused, _, roomy = self._survey(resources, constraints)
        others = self.around.filter(neighbours, constraints)
        return refused + Counter(others.why_not(node) if others else None for node in roomy)

    def scarcest(self, resources: Resources, constraints: Constraints) -> dict[str, int | str]:
        """Return the ``resource`` that stops a pod on most nodes, the amount ``needed``, and the most ``available``."""
        _, short, _ = self._survey(resources, constraints)
        if not short:
            return {}
        name = max(short, key=lambda name: len(short[name]))
        return {"resource": name, "needed": resources[name], "available": max(0, *short[name])}

    def _survey(self, resources: Resources, constraints: Constraints) -> _Survey:
        if (resources, constraints) not in self._surveys:
            request, (usable, refusals) = dict(resources.items()), self._sifted(constraints)
            self._surveys[resources, constraints] = refusals.copy(), {}, []
            refused, short, roomy = self._surveys[resources, constraints]
            for i in usable:
                if name := short_of(request, free := self._free[i]):
                    short.setdefault(name, []).append(free.get(name, 0))
                elif self._states[i].cards and (name := self._states[i].short_of(request)):
                    refused[f"no card has enough {resource_name(name, self.system)}"] += 1
                else:
                    roomy.append(self.nodes[i])
            for name, amounts in short.items():
                refused[f"not enough {resource_name(name, self.system)}"] = len(amounts)
        return self._surveys[resources, constraints]

    def _sifted(self, constraints: Constraints) -> tuple[list[int], Counter[str | None]]:
        """Return the nodes that admit a pod, and count the others by their reason."""
        if (found := self._siftings.get(constraints)) is None:
            refusals = self._refusals_of(constraints)
            whys = {i: "node is cordoned" if node in self.cordoned else refusals[i] for node, i in self.index.items()}
            found = [i for i, why in whys.items() if not why], Counter[str | None](filter(None, whys.values()))
            self._siftings[constraints] = found
        return found

    def _refusals_of(self, constraints: Constraints) -> list[str | None]:
        if (found := self._refusals.get(constraints)) is None:
            found = self._refusals[constraints] = [node.why_not(constraints) for node in self.nodes]
        return found

    def _admits(self, constraints: Constraints) -> list[bool]:
        allowed = self._allowed.get(constraints)
        if allowed is None:
            refusals = zip(self.nodes, self._refusals_of(constraints), strict=True)
            allowed = [refusal is None and node.name not in self.cordoned for node, refusal in refusals]
            self._allowed[constraints] = allowed
        return allowed

    def _score(self, i: int) -> Score:
        node, free = self.nodes[i], self._free[i]
        if self._weights is not None:
            usage, weights = 0.0, 0
            for name, weight in self._weights:
                if (capacity := node.capacity.amount(name)) > 0:
                    usage, weights = usage + (1 - free[name] / capacity) * weight, weights + weight
            usage /= weights or 1
            return (usage if self._sign > 0 else 1 - usage, 0, node.name, i)
        used, whole, types = 0, 1, 0  # the sum of shares is used / whole
        for name in (VCORE, MEMORY):
            capacity = node.capacity.get(name, 0)
            if capacity > 0:
                used, whole, types = used * capacity + (capacity - free[name]) * whole, whole * capacity, types + 1
        parts = (self._sign * used, whole * max(types, 1))
        exact = self._exact.get(parts)
        if exact is None:
            exact = self._exact[parts] = Fraction(*parts)
        return (parts[0] / parts[1], exact, node.name, i)

    def _sort(self) -> None:
        while self._unsorted:
            i = self._unsorted.pop()
            self._spares.pop(i, None)
            del self._sorted[bisect.bisect_left(self._sorted, self._scores[i])]
            self._scores[i] = self._score(i)
            bisect.insort(self._sorted, self._scores[i])
