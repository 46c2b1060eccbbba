"""The time integrals of capacity and usage, for the time-weighted metrics.

An integral is updated only when its value changes, so the cost of an event does not grow with the cluster.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from fractions import Fraction

from reference.cluster import PODS, Node, Resources, total
from reference.cluster.resources import dominant_share
from reference.framework.fragmentation import DEVICE, Devices, Fragmentation, PodClass, gpu_resource
from reference.simulation.clock import MS_PER_HOUR
from reference.simulation.jobs import Pod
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


class _Pods:
    """The pod-time of equal pods. Each adds the time at which it goes, and subtracts that at which it came."""

    __slots__ = ("amounts", "area", "count")

    def __init__(self) -> None:
        self.area = self.count = 0
        self.amounts: tuple[list[tuple[str, int]], list[tuple[str, int]]] | None = None
        """What a pod takes of a node that does not limit pods, and of one that does."""


def _no_room(pods: Sequence[Pod], node: str, why: str) -> ValueError:
    last = max(pod.number for pod in pods if pod.node == node)
    return ValueError(f"node {node!r} has no room for pod {last}: {why}")


def _areas(pods: Iterable[tuple[Resources, _Pods]], end: int) -> dict[str, int]:
    """Return the integral of each resource."""
    return dict(total(request * (each.area + each.count * end) for request, each in pods).items())


class _NodeUsage:
    """The free resources of one node. Its devices are tracked only if some pod shares one."""

    def __init__(self, node: Node, capacity: Resources, node_type: str, gpu: str) -> None:
        self.node = node
        self.capacity = capacity
        self.node_type = node_type
        self.free = dict(capacity)
        self.limits_pods = PODS in node.capacity
        self.devices = Devices(capacity.amount(gpu)) if gpu else None
        self.held: dict[int, tuple[tuple[int, int], ...]] = {}
        self.fragmented = 0
        self.known: dict[tuple[int, ...], int] = {}
        """The fragmentation in each state that the node has been in."""

    def assign(self, pod: int, amount: int) -> None:
        """Give a pod its devices, or take them back if ``amount`` is negative."""
        if self.devices and amount > 0:
            self.held[pod] = self.devices.take(amount)
        elif self.devices and amount:
            self.devices.give(self.held.pop(pod))


class Meter:
    """Measures nodes and pods as they come and go. ``now`` never decreases."""

    def __init__(self, start: int, nodes: Iterable[Node], classes: tuple[PodClass, ...], settings: Settings) -> None:
        self._start = start
        self._settings = settings
        self._gpu = gpu_resource(nodes)
        self._nodes: dict[str, _NodeUsage] = {}
        self._capacity = _Amounts(start)
        self._allocated: defaultdict[tuple[str, Resources], _Pods] = defaultdict(_Pods)
        self._running: defaultdict[Resources, _Pods] = defaultdict(_Pods)
        has_shares = any(each.request.amount(self._gpu or "") % DEVICE for each in classes)
        self._shared_gpu = (has_shares and self._gpu) or ""
        self._hours = _Amounts(start)
        self._fragmentation = Fragmentation(classes, self._gpu) if self._gpu else None
        self._fragmented = Integral(start)
        self._touched: dict[str, _NodeUsage] = {}

    def add_node(self, node: Node, capacity: Resources, node_type: str, now: int) -> None:
        """Add a node with ``capacity`` free, priced by its type."""
        self._nodes[node.name] = _NodeUsage(node, capacity, node_type, self._shared_gpu)
        self._capacity.add(capacity, 1, now)
        self._hours.add({node_type: 1}, 1, now)
        self._touched[node.name] = self._nodes[node.name]

    def remove_node(self, name: str, now: int) -> None:
        """Remove a node, whose pods must have been released."""
        usage = self._nodes.pop(name)
        self._capacity.add(usage.capacity, -1, now)
        self._hours.add({usage.node_type: 1}, -1, now)
        self._touched.pop(name, None)
        self._fragmented.add(-usage.fragmented, now)

    def change(self, pods: Sequence[Pod], queue: str, sign: int, now: int) -> None:
        """Add equal pods to their nodes, or remove them if ``sign`` is -1. Raises ValueError if one does not fit."""
        request = pods[0].resources
        held = self._allocated[queue, request]
        if held.amounts is None:
            asked = [each for each in request.items() if each[1]]
            held.amounts = [each for each in asked if each[0] != PODS], asked
        counts: dict[str, int] = {}
        for pod in pods:
            counts[pod.node] = counts.get(pod.node, 0) + sign * pod.count
        for node, count in counts.items():
            usage = self._touched[node] = self._nodes[node]
            held.count += count
            held.area -= count * now
            free = usage.free
            for name, amount in held.amounts[usage.limits_pods]:
                left = free[name] = free.get(name, 0) - amount * count
                if left < 0 < count:
                    raise _no_room(pods, node, f"{name} {amount} > {left + amount}")
        if self._shared_gpu:
            for pod in pods:
                for number in range(pod.number, pod.number + pod.count):
                    self._nodes[pod.node].assign(number, sign * request.amount(self._shared_gpu))

    def allocate(self, pod: int, queue: str, node: str, resources: Resources, now: int) -> None:
        """Add one pod to ``node``."""
        self.change([Pod(pod, "", node, resources, False)], queue, 1, now)

    def release(self, pod: int, queue: str, node: str, resources: Resources, now: int) -> None:
        """Remove one pod from ``node``."""
        self.change([Pod(pod, "", node, resources, False)], queue, -1, now)

    def run(self, resources: Resources, sign: int, now: int) -> None:
        """Record that members of a running gang start working. ``sign`` is their number, negative if they stop."""
        pods = self._running[resources]
        pods.count += sign
        pods.area -= sign * now

    def free(self, node: str) -> Mapping[str, int]:
        """Return the free resources of ``node``."""
        return self._nodes[node].free

    def settle(self, now: int) -> None:
        """Update the fragmentation, after all events at ``now``."""
        fragmentation = self._fragmentation
        if fragmentation is None or not self._touched:
            return
        change = 0
        for usage in self._touched.values():
            key = tuple(usage.free.values())
            if usage.devices:
                key += tuple(sorted(usage.devices.free))
            value = usage.known.get(key)
            if value is None:
                devices = usage.devices or Devices(usage.free.get(fragmentation.gpu, 0))
                value = usage.known[key] = fragmentation.of(usage.node, usage.free, devices.free)
            change += value - usage.fragmented
            usage.fragmented = value
        self._touched.clear()
        if change:
            self._fragmented.add(change, now)

    def _held(self, end: int, queue: str | None = None) -> dict[str, int]:
        pods = ((request, each) for (own, request), each in self._allocated.items() if queue in (None, own))
        return _areas(pods, end)

    # --- results ---

    def utilisation(self, end: int) -> tuple[dict[str, Fraction], dict[str, Fraction]]:
        """Return by resource the shares of the capacity that running gangs held, and that all pods held."""
        capacity = {name: area for name, area in self._capacity.until(end).items() if area > 0}
        running, allocated = _areas(self._running.items(), end), self._held(end)
        return (
            {name: Fraction(running.get(name, 0), area) for name, area in capacity.items()},
            {name: Fraction(allocated.get(name, 0), area) for name, area in capacity.items()},
        )

    def queue_share(self, queue: str, end: int) -> Fraction:
        """Return the dominant share of ``queue`` over the window."""
        return dominant_share(self._held(end, queue), self._capacity.until(end))

    def node_hours(self, end: int) -> dict[str, Fraction]:
        """Return the node-hours by node type."""
        return {name: Fraction(area, MS_PER_HOUR) for name, area in self._hours.until(end).items()}

    def cost(self, end: int) -> Fraction:
        """Return the total price of the node-hours."""
        hours = self.node_hours(end)
        return sum((each * Fraction(self._settings.price(name), ONE) for name, each in hours.items()), Fraction(0))

    def fragmented(self, end: int) -> Fragmented | None:
        """Return FGD's measure over the window, or None without GPUs or without pods."""
        fragmentation, gpu = self._fragmentation, self._gpu
        if fragmentation is None or gpu is None or not fragmentation.pods:
            return None
        area = Fraction(self._fragmented.until(end), fragmentation.pods)
        idle = self._capacity.until(end).get(gpu, 0) - self._held(end).get(gpu, 0)
        length = end - self._start
        mean = Fraction(area, length) if length > 0 else Fraction(0)
        return Fragmented(mean, Fraction(area, idle) if idle > 0 else None)
