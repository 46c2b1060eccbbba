"""The time integrals of capacity and usage, for the time-weighted metrics.

An integral is updated only when its value changes, so the cost of an event does not grow with the cluster.
"""

from __future__ import annotations

from collections.abc import ItemsView, Iterable, Mapping
from fractions import Fraction

from reference.cluster import PODS, Node, Resources
from reference.cluster.resources import dominant_share
from reference.framework.fragmentation import Devices, Fragmentation, PodClass, gpu_resource
from reference.simulation.clock import MS_PER_HOUR
from reference.simulation.metrics import Fragmented
from reference.simulation.settings import ONE, Settings


class Integral:
    """The integral over time of an integer, from ``start`` on."""

    __slots__ = ("_area", "_since", "value")

    def __init__(self, start: int) -> None:
        self.value = 0
        self._area = 0
        self._since = start

    def add(self, change: int, now: int) -> None:
        """Add ``change`` to the value at ``now``. Time before the start does not count."""
        if now > self._since:
            self._area += self.value * (now - self._since)
            self._since = now
        self.value += change

    def until(self, end: int) -> int:
        """Return the area up to ``end``, which must not precede the last change."""
        return self._area + self.value * max(end - self._since, 0)


class _Amounts:
    """An integral for each resource type."""

    def __init__(self, start: int) -> None:
        self._start = start
        self._of: dict[str, Integral] = {}

    def add(self, amounts: Mapping[str, int], sign: int, now: int) -> None:
        for name, amount in amounts.items():
            found = self._of.get(name)
            if found is None:
                found = self._of[name] = Integral(self._start)
            found.add(sign * amount, now)

    def until(self, end: int) -> dict[str, int]:
        return {name: integral.until(end) for name, integral in sorted(self._of.items())}


class _NodeUsage:
    """The free resources of one node, and the devices of its pods."""

    def __init__(self, node: Node, capacity: Resources, node_type: str, gpu: str | None) -> None:
        self.node = node
        self.capacity = capacity
        self.node_type = node_type
        self.free = dict(capacity)
        self.devices = Devices(capacity.amount(gpu)) if gpu else None
        self.held: dict[int, tuple[tuple[int, int], ...]] = {}


class Meter:
    """Measures nodes and pods as they come and go. ``now`` never decreases."""

    def __init__(self, start: int, nodes: Iterable[Node], classes: tuple[PodClass, ...], settings: Settings) -> None:
        self._start = start
        self._settings = settings
        self._gpu = gpu_resource(nodes)
        self._nodes: dict[str, _NodeUsage] = {}
        self._capacity, self._allocated, self._running = _Amounts(start), _Amounts(start), _Amounts(start)
        self._queues: dict[str, _Amounts] = {}
        self._hours = _Amounts(start)
        self._fragmentation = Fragmentation(classes, self._gpu) if self._gpu else None
        self._fragmented = Integral(start)
        self._touched: dict[str, None] = {}
        self._of_node: dict[tuple[bool, Resources], ItemsView[str, int]] = {}

    def add_node(self, node: Node, capacity: Resources, node_type: str, now: int) -> None:
        """Add a node with ``capacity`` free, priced by its type."""
        self._nodes[node.name] = _NodeUsage(node, capacity, node_type, self._gpu)
        self._capacity.add(capacity, 1, now)
        self._hours.add({node_type: 1}, 1, now)
        self._touched[node.name] = None

    def remove_node(self, name: str, now: int) -> None:
        """Remove a node, whose pods must have been released."""
        usage = self._nodes.pop(name)
        self._capacity.add(usage.capacity, -1, now)
        self._hours.add({usage.node_type: 1}, -1, now)
        self._touched[name] = None

    def allocate(self, pod: int, queue: str, node: str, resources: Resources, now: int) -> None:
        """Add a pod to ``node``. Raises ValueError if it does not fit."""
        usage = self._nodes[node]
        for name, amount in self._counted(usage, resources):
            if amount:
                left = usage.free.get(name, 0) - amount
                if left < 0:
                    raise ValueError(f"node {node!r} has no room for pod {pod}: {name} {amount} > {left + amount}")
                usage.free[name] = left
        if usage.devices is not None and self._gpu is not None:
            usage.held[pod] = usage.devices.take(resources.amount(self._gpu))
        self._count(queue, resources, 1, now)
        self._touched[node] = None

    def release(self, pod: int, queue: str, node: str, resources: Resources, now: int) -> None:
        """Remove a pod from ``node``."""
        usage = self._nodes[node]
        for name, amount in self._counted(usage, resources):
            if amount:
                usage.free[name] += amount
        if usage.devices is not None:
            usage.devices.give(usage.held.pop(pod))
        self._count(queue, resources, -1, now)
        self._touched[node] = None

    def run(self, resources: Resources, sign: int, now: int) -> None:
        """Record that a member of a running gang starts (1) or stops (-1) working."""
        self._running.add(resources, sign, now)

    def free(self, node: str) -> Mapping[str, int]:
        """Return the free resources of ``node``."""
        return self._nodes[node].free

    def settle(self, now: int) -> None:
        """Update the fragmentation, after all events at ``now``."""
        fragmentation = self._fragmentation
        if fragmentation is None:
            return
        before = fragmentation.sum
        for name in self._touched:
            usage = self._nodes.get(name)
            if usage is None or usage.devices is None:
                fragmentation.remove(name)
            else:
                fragmentation.update(usage.node, usage.free, usage.devices.free)
        self._touched.clear()
        if fragmentation.sum != before:
            self._fragmented.add(fragmentation.sum - before, now)

    def _counted(self, usage: _NodeUsage, resources: Resources) -> ItemsView[str, int]:
        """Return ``Node.counted``, cached because there are few distinct requests."""
        key = PODS in usage.node.capacity, resources
        found = self._of_node.get(key)
        if found is None:
            found = self._of_node[key] = usage.node.counted(resources).items()
        return found

    def _count(self, queue: str, resources: Resources, sign: int, now: int) -> None:
        self._allocated.add(resources, sign, now)
        held = self._queues.get(queue)
        if held is None:
            held = self._queues[queue] = _Amounts(self._start)
        held.add(resources, sign, now)

    # --- results ---

    def utilisation(self, end: int) -> tuple[dict[str, Fraction], dict[str, Fraction]]:
        """Return by resource the shares of the capacity that running gangs held, and that all pods held."""
        capacity = {name: area for name, area in self._capacity.until(end).items() if area > 0}
        running, allocated = self._running.until(end), self._allocated.until(end)
        return (
            {name: Fraction(running.get(name, 0), area) for name, area in capacity.items()},
            {name: Fraction(allocated.get(name, 0), area) for name, area in capacity.items()},
        )

    def queue_share(self, queue: str, end: int) -> Fraction:
        """Return the dominant share of ``queue`` over the window."""
        held = self._queues.get(queue)
        return dominant_share(held.until(end), self._capacity.until(end)) if held else Fraction(0)

    def node_hours(self, end: int) -> dict[str, Fraction]:
        """Return the node-hours by node type."""
        return {name: Fraction(area, MS_PER_HOUR) for name, area in self._hours.until(end).items()}

    def cost(self, end: int) -> Fraction:
        """Return the total price of the node-hours."""
        hours = self.node_hours(end)
        return sum((each * Fraction(self._settings.price(name), ONE) for name, each in hours.items()), Fraction(0))

    def fragmented(self, end: int) -> Fragmented | None:
        """Return FGD's measure over the window, or None without GPUs."""
        fragmentation, gpu = self._fragmentation, self._gpu
        if fragmentation is None or gpu is None:
            return None
        area = Fraction(self._fragmented.until(end), max(fragmentation.pods, 1))
        idle = self._capacity.until(end).get(gpu, 0) - self._allocated.until(end).get(gpu, 0)
        length = end - self._start
        mean = Fraction(area, length) if length > 0 else Fraction(0)
        return Fragmented(mean, Fraction(area, idle) if idle > 0 else None)
