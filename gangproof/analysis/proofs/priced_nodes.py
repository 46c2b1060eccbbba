"""When no node has room for a pod, by prices. Its size depends on the kinds of nodes and pods, not on their number.

Each pod has a price, and it costs a least price of pods to close a node. The held pods must pay for all nodes. Any
positive prices are sound.
"""

import math
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from fractions import Fraction
from functools import cache
from typing import Final

from ortools.sat.python.cp_model import IntVar, LinearExpr

from gangproof.analysis.proofs.occupancy import Occupancy
from gangproof.analysis.proofs.program import Number, weighted
from gangproof.analysis.proofs.remaining import Pods
from gangproof.analysis.verification.claims import Shape
from reference.cluster import PODS, Resources, total

Requests = Mapping[Shape, tuple[Number, Number]]
"""By shape, the waiting pods that may reserve a node which is too full for them, and those that may reserve any."""
_MAX_PRICE: Final = 2**12
_MAX_COST: Final = 2**20
_MAX_CAPS: Final = 6


class _Pool:
    """The nodes that some shapes may use, with the prices of all pods that can be there."""

    def __init__(self, state: Occupancy, names: frozenset[str]) -> None:
        self._state, self._room = state, state.room
        self.nodes = [node for node in state.room.inventory.cluster.nodes if node.name in names]
        self.shapes = [
            each for each in state.by_shape if not names.isdisjoint(state.room.filters.eligible(each.constraints))
        ]
        self._bound = [(pod.resources, present) for pod, present in state.bound if pod.node in names]
        sizes = {each.request for each in self.shapes} | {size for size, _ in self._bound}
        self.prices = _prices(sizes, total(node.capacity for node in self.nodes))
        self._rates: dict[str, Fraction] = defaultdict(Fraction)
        """The most of each resource that one unit of price takes."""
        for size, price in self.prices.items():
            self._rates.update({name: max(self._rates[name], Fraction(n, price)) for name, n in size.items()})
        self.costs, self.load, self._cost = cache(self._new_costs), cache(self._new_load), cache(self._new_cost)

    def _new_costs(self, shape: Shape) -> tuple[int, ...]:
        """Return for each node the least price of pods that close it. Any pod may do that through a rule."""
        usable, free = self._room.nodes.slots_of(shape).by_node, self._room.nodes.free
        asked = [(name, amount) for name, amount in shape.request.items() if amount > 0]

        def cost(node: str) -> int:
            spare = (self._cost(name, free[node][name] - amount) for name, amount in asked if name in free[node])
            return 1 if shape.neighbours else min(spare, default=_MAX_COST)

        return tuple(cost(node.name) if node.name in usable else 0 for node in self.nodes)

    def _new_cost(self, resource: str, spare: int) -> int:
        return min(-(-(spare + 1) // self._rates[resource]), _MAX_COST)

    def _new_load(self, cap: int) -> LinearExpr:
        """Return the price of the pods that may be here, if none counts for more than ``cap``."""
        state, prices = self._state, {size: min(price, cap) for size, price in self.prices.items()}
        pods = [each for shape in self.shapes for each in state.by_shape[shape]]
        terms = [(prices[each.shape.request], state.held[each]) for each in pods]
        terms += [(prices[size], present) for size, present in self._bound]
        return state.program.total(terms, cap * (len(self._bound) + sum(each.count for each in pods)))

    def caps(self, costs: Iterable[int]) -> list[int]:
        """A pod is on one node, so it pays at most that node's cost. Return the caps that are worth a constraint."""
        own = sorted(set(costs) - {0})
        low = [each for each in own[:-1] if each < max(self.prices.values())]
        return low[:: 1 + len(low) // _MAX_CAPS] + own[-1:]


def _prices(sizes: Collection[Resources], supply: Resources) -> dict[Resources, int]:
    """Return small integers in about the ratio of the dominant shares."""
    names = [name for name, amount in supply.items() if name != PODS and amount > 0]
    shares = {size: max([Fraction(0), *(Fraction(size.amount(r), supply[r]) for r in names)]) for size in sizes}
    positive = [each for each in shares.values() if each] or [Fraction(1)]
    unit = max(Fraction(min(positive), 4), Fraction(max(positive), _MAX_PRICE))
    prices = {size: max(round(Fraction(share, unit)), 1) for size, share in shares.items()}
    step = math.gcd(*prices.values())
    return {size: price // step for size, price in prices.items()}


class PricedNodes:
    """``requests`` are the pods that may reserve nodes."""

    def __init__(self, state: Occupancy, requests: Requests) -> None:
        self._state, self._program, self._room, self._requests = state, state.program, state.room, requests
        self._pools = cache(lambda names: _Pool(state, names))
        self._closed, self._reservable = cache(self._new_closed), cache(self._new_reservable)

    def _pool(self, shape: Shape) -> _Pool:
        return self._pools(self._room.filters.eligible(shape.constraints))

    def stop_last(self, shape: Shape, own: Sequence[Pods]) -> IntVar:
        """Return a literal that is true only if a pod finds no node after the others that ``own`` is short of."""
        pool, short = self._pool(shape), self._state.short
        conditions = [sum(short[each] for each in own if each.shape is shape) >= 1]
        for cap in pool.caps(costs := pool.costs(shape)):
            near = (each for each in own if each.shape in pool.shapes)
            others = weighted([(min(pool.prices[each.shape.request], cap), short[each]) for each in near])
            needed = sum(min(cost, cap) for cost in costs) + min(pool.prices[shape.request], cap)
            conditions.append(pool.load(cap) + others >= needed)
        return self._program.all_of(conditions)

    def stop(self, shape: Shape) -> IntVar:
        """Return a literal that is true only if each node is too full for this pod, or reserved for another."""
        pool = self._pool(shape)
        return self._closed(pool, pool.costs(shape))

    def _new_reservable(self, pool: _Pool, shape: Shape) -> list[bool]:
        eligible = self._room.filters.eligible(shape.constraints)
        return [node.name in eligible and node.counted(shape.request).fits_in(node.capacity) for node in pool.nodes]

    def _new_closed(self, pool: _Pool, own: tuple[int, ...]) -> IntVar:
        """A reservation lowers a node's cost to that of the pod which reserves it, or to 0 if that pod lacks quota."""
        supply: defaultdict[tuple[int, ...], list[Number]] = defaultdict(list)
        for shape in pool.shapes:
            cells = list(zip(own, pool.costs(shape), self._reservable(pool, shape), strict=True))
            crowded, idle = self._requests[shape]
            supply[tuple(min(mine, other) if can else mine for mine, other, can in cells)].append(crowded)
            supply[tuple(0 if can else mine for mine, _, can in cells)].append(idle)
        supply.pop(own, None)
        conditions, used = [], [list[IntVar]() for _ in supply]
        savings: list[tuple[int, int, IntVar]] = []
        for (cost, *lower), size in Counter(zip(own, *supply, strict=True)).items():  # equal nodes are one class
            counts = {i: self._program.count(size) for i, each in enumerate(lower) if each < cost}
            conditions.append(sum(counts.values()) <= size)
            for i, count in counts.items():
                used[i].append(count)
                savings.append((cost, lower[i], count))
        conditions += [sum(taken) <= sum(pods) for taken, pods in zip(used, supply.values(), strict=True)]
        for each in conditions:  # they hold without reservations too
            self._program.model.add(each)

        def saved(cap: int) -> Number:
            return weighted([(min(cost, cap) - min(lower, cap), count) for cost, lower, count in savings])

        caps = pool.caps([*own, *(lower for _, lower, _ in savings)])
        return self._program.all_of(pool.load(cap) + saved(cap) >= sum(min(n, cap) for n in own) for cap in caps)
