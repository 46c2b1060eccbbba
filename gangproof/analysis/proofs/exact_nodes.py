"""When no node has room for a pod, with the pods and the reservation of each node. It suits small clusters."""

import math
from collections import Counter, defaultdict
from functools import cache

from ortools.sat.python.cp_model import IntVar, LinearExpr

from gangproof.analysis.proofs.occupancy import Occupancy
from gangproof.analysis.proofs.priced_nodes import Requests
from gangproof.analysis.verification.claims import Shape
from gangproof.analysis.verification.node_supply import slots_in
from reference.cluster import PODS, Resources


class ExactNodes:
    """Adds that each held pod has a node with room for it. ``requests`` are the pods that may reserve nodes."""

    def __init__(self, state: Occupancy, requests: Requests) -> None:
        self._program, self._room = state.program, state.room
        self._most = {name: Counter(free) for name, free in state.room.nodes.free.items()}
        """The free room if all pods have ended that may."""
        for pod in (pod for pod in state.remaining.transient if pod.node in self._most):
            self._most[pod.node].update({n: size for n, size in pod.resources.items() if n in self._most[pod.node]})
        self._pods: defaultdict[str, list[tuple[Resources, IntVar]]] = defaultdict(list)
        self._bound: defaultdict[str, Resources] = defaultdict(Resources)
        for pod, present in state.bound:
            self._pods[pod.node].append((pod.resources, present))
            self._bound[pod.node] += pod.resources
        for shape, own in state.by_shape.items():
            cells = self._cells(shape, sum(each.count for each in own))
            self._program.model.add(sum(cells) == sum(state.held[each] for each in own))
        self._load, self._is_full = cache(self._new_load), cache(self._new_is_full)
        self.stop, self.is_kept = cache(self._new_stop), cache(self._new_is_kept)
        for node, free in self._most.items():
            for resource in free:
                self._load(node, resource)
        self._reservations: defaultdict[str, list[IntVar]] = defaultdict(list)
        for shape, (crowded, idle) in requests.items():
            nodes = self._large_enough(shape)
            self._program.model.add(sum(self._reserve(node, shape) for node in nodes) <= crowded)
            self._program.model.add(sum(self._reserve(node, None) for node in nodes) <= idle)

    def _cells(self, shape: Shape, most: int) -> list[IntVar]:
        cells = []
        for node in sorted(self._room.filters.eligible(shape.constraints)):
            if slots := slots_in(self._most[node], shape.request):
                cells.append(self._program.count(min(slots, most)))
                self._pods[node].append((shape.request, cells[-1]))
        return cells

    def _large_enough(self, shape: Shape) -> list[str]:
        eligible, nodes = self._room.filters.eligible(shape.constraints), self._room.inventory.cluster.nodes
        return [n.name for n in nodes if n.name in eligible and n.counted(shape.request).fits_in(n.capacity)]

    def _reserve(self, node: str, crowded: Shape | None) -> IntVar:
        literal = self._program.flag()
        if crowded and node in self._room.nodes.slots_of(crowded).by_node:
            self._program.model.add(literal <= self._is_full(node, crowded))
        self._reservations[node].append(literal)
        return literal

    def _new_load(self, node: str, resource: str) -> tuple[LinearExpr, int]:
        """Return the usage of a node, and its unit. The snapshot may be overcommitted already."""
        terms = [(size[resource], count) for size, count in self._pods[node] if size.amount(resource) > 0]
        step = math.gcd(*(amount for amount, _ in terms)) or 1
        most = max(self._most[node][resource], self._bound[node].amount(resource))
        return self._program.total([(amount // step, count) for amount, count in terms], most // step), step

    def _spare(self, node: str, shape: Shape, free: dict[str, int]) -> list[tuple[LinearExpr, int]]:
        """Return the usage of each resource, with the most that leaves room for the pod."""
        asked = ((name, n) for name, n in shape.request.items() if n > 0 and (name != PODS or name in free))
        loads = ((self._load(node, name), free.get(name, 0) - amount) for name, amount in asked)
        return [(load, spare // step) for (load, step), spare in loads]

    def _new_is_full(self, node: str, shape: Shape) -> IntVar:
        if shape.neighbours:  # any pod may close the node through a rule
            return self._program.all_of([sum(count for _, count in self._pods[node]) >= 1])
        spare = self._spare(node, shape, self._room.nodes.free[node])
        return self._program.any_of(self._program.all_of([load > most]) for load, most in spare)

    def _new_stop(self, shape: Shape) -> IntVar:
        """Return a literal that is true only if each node is too full for this pod, or reserved for another."""
        closed = self._program.flag()
        for node in sorted(self._room.nodes.slots_of(shape).by_node):
            self._program.model.add_bool_or([~closed, self._is_full(node, shape), *self._reservations[node]])
        return closed

    def _new_is_kept(self, shape: Shape) -> IntVar:
        """Return a literal that is true only if a node with room for this pod is reserved."""
        found = []
        for node in self._large_enough(shape):
            fits = (load <= most for load, most in self._spare(node, shape, self._most[node]))
            found.append(self._program.all_of([sum(self._reservations[node]) >= 1, *fits]))
        return self._program.any_of(found)
