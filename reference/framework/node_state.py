"""Resource accounting for one node, and the NodeResourcesFit filter."""

import sys
from collections.abc import Hashable, Mapping
from typing import Final, Self

from reference.cluster import MEMORY, PODS, VCORE, Node, Resources
from reference.cluster.cards import cards_of, short_of_cards

DEFAULT_CPU: Final = 100
DEFAULT_MEMORY: Final = 200 * 2**20


def non_zero(request: Mapping[str, int]) -> tuple[int, int]:
    """Return CPU and memory as kube-scheduler scores them, with defaults for a missing request."""
    return request.get(VCORE, DEFAULT_CPU), request.get(MEMORY, DEFAULT_MEMORY)


def short_of(request: Mapping[str, int], free: Mapping[str, int]) -> str | None:
    """Return the first resource of ``request`` that does not fit in ``free``, or None.

    Pods are unlimited if ``free`` does not list them. An overcommitted resource only stops pods that request it.
    """
    for name, amount in request.items():
        if amount > free.get(name, 0) and amount > 0 and (name != PODS or PODS in free):
            return name
    return None


class NodeState:
    """The free resources of a node. It starts with ``Node.occupied`` taken, which covers the foreign pods.

    ``cpu`` and ``memory`` are the sums of the ``non_zero`` requests. ``cards`` has those of ``Node.devices``.
    """

    __slots__ = ("_key", "allocatable", "cards", "cpu", "free", "memory", "node")

    def __init__(self, node: Node) -> None:
        self.node = node
        self.allocatable: dict[str, int] = dict(node.capacity.items())
        self.free: dict[str, int] = dict(node.available.items())
        self.cpu, self.memory = node.occupied.amount(VCORE), node.occupied.amount(MEMORY)
        self.cards = cards_of(node)
        self._key: str | None = None

    def short_of(self, request: Mapping[str, int]) -> str | None:
        """Return the first resource of ``request`` that does not fit on the node or on its cards, or None."""
        short = short_of(request, self.free)
        return short_of_cards(request, self.cards) if self.cards and short is None else short

    def change(self, request: Resources, count: int = 1, pod: Hashable = None) -> None:
        """Add ``count`` pods with this request (``pods`` included), or remove them if it is negative.

        ``pod`` identifies the pod, so that it frees the card that it took.
        """
        self._key = None
        if self.cards:
            for name, cards in self.cards.items():
                for _ in range(abs(count)):
                    (cards.add if count > 0 else cards.remove)(request.amount(name), pod)
        free = self.free
        cpu, memory = DEFAULT_CPU, DEFAULT_MEMORY
        for name, amount in request.items():
            if name == VCORE:
                cpu = amount
            elif name == MEMORY:
                memory = amount
            elif name == PODS and PODS not in free:
                continue
            free[name] = free.get(name, 0) - count * amount
        self.cpu += count * cpu
        self.memory += count * memory

    def itemise(self, request: Resources) -> None:
        """Count the default requests of a foreign pod, whose real requests are already in ``Node.occupied``."""
        self._key = None
        self.cpu += 0 if VCORE in request else DEFAULT_CPU
        self.memory += 0 if MEMORY in request else DEFAULT_MEMORY

    def used(self, resource: str) -> int:
        """Return how much of ``resource`` the pods on the node request."""
        return self.allocatable.get(resource, 0) - self.free.get(resource, 0)

    @property
    def key(self) -> str:
        """Equal for nodes that no resource filter or score tells apart. A string, because its hash is cached."""
        if self._key is None:
            cards = [(name, own.free()) for name, own in self.cards.items()] if self.cards else None
            self._key = sys.intern(repr((self.allocatable, self.cpu, self.memory, self.free, cards)))
        return self._key

    def copy(self) -> Self:
        """Return a copy that changes independently."""
        other = object.__new__(type(self))  # copy.copy takes five times as long
        other.node, other.allocatable, other.free = self.node, self.allocatable, dict(self.free)
        other.cpu, other.memory, other._key = self.cpu, self.memory, self._key
        other.cards = self.cards and {name: own.copy() for name, own in self.cards.items()}
        return other
