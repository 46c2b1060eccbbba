"""GPU fragmentation as FGD defines it ("Beware of Fragmentation", ATC 2023).

For a node n and a pod class m, F_n(m) is the idle GPU that m cannot use. That is all idle GPU if m cannot run on n or
requests no GPU, and otherwise the idle part of the devices with less free than m needs of one device. A cluster's
fragmentation is the sum of p_m F_n(m), where p_m is the share of m in the workload. Here p_m is a pod count, so sums
are integers until they are divided by the number of pods.

Clusters have one GPU amount per node, and ``Devices`` assigns it to devices: whole GPUs to empty ones, and a fraction
to the fullest with room. A pod that fits on no single device is spread over the emptiest ones.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from reference.cluster import Constraints, Node, Resources, TaskGroup

DEVICE = 1000
"""Thousandths of a GPU in one device."""


def gpu_resource(nodes: Iterable[Node]) -> str | None:
    """Return the GPU resource of the nodes (``gpu``, or a name that ends in ``/gpu``), or None."""
    names = {name for node in nodes for name, amount in node.capacity.items() if amount > 0}
    return min((name for name in names if name == "gpu" or name.endswith("/gpu")), default=None)


class Devices:
    """The free thousandths of each GPU of one node."""

    def __init__(self, thousandths: int) -> None:
        whole, part = divmod(max(thousandths, 0), DEVICE)
        self.free = [DEVICE] * whole + ([part] if part else [])

    def take(self, amount: int) -> tuple[tuple[int, int], ...]:
        """Assign ``amount`` thousandths, and return the (device, amount) pairs for ``give``."""
        taken: list[tuple[int, int]] = []
        whole, part = divmod(amount, DEVICE)
        for device, free in enumerate(self.free):
            if whole and free == DEVICE:
                taken.append((device, DEVICE))
                self.free[device] = 0
                whole -= 1
        left = whole * DEVICE + part
        enough = [(free, device) for device, free in enumerate(self.free) if free >= left]
        while left > 0:
            free, device = min(enough) if enough else max((free, -device) for device, free in enumerate(self.free))
            device, some = abs(device), min(left, free)
            if some <= 0:
                raise ValueError(f"{left} thousandths of a GPU are more than the node has free")
            self.free[device] -= some
            taken.append((device, some))
            left -= some
        return tuple(taken)

    def give(self, taken: Sequence[tuple[int, int]]) -> None:
        """Undo ``take``."""
        for device, amount in taken:
            self.free[device] += amount


@dataclass(frozen=True, slots=True)
class PodClass:
    """``count`` pods of the workload with equal requests and constraints."""

    request: Resources
    constraints: Constraints
    count: int


def pod_classes(groups: Iterable[TaskGroup]) -> tuple[PodClass, ...]:
    """Return the classes of the members of ``groups``, in order of first appearance."""
    counts: Counter[tuple[Resources, Constraints]] = Counter()
    listed = list(groups)  # the jobs of a trace share few objects, and their ids are quick to count
    by_id = {id(group): group for group in listed}
    for key, times in Counter(map(id, listed)).items():
        counts[by_id[key].pod_resource, by_id[key].constraints] += by_id[key].min_member * times
    return tuple(PodClass(request, constraints, count) for (request, constraints), count in counts.items())


def unusable(asked: int, devices: Sequence[int]) -> int:
    """Return the idle GPU that a request of ``asked`` thousandths cannot use. If it does not fit, that is all."""
    whole, part = divmod(asked, DEVICE)
    if sum(free == DEVICE for free in devices) < whole:
        return sum(devices)
    left = sorted(devices)[: len(devices) - whole]
    if part and (not left or left[-1] < part):
        return sum(devices)
    return sum(free for free in devices if free < (part or DEVICE))


class Fragmentation:
    """The incremental sum of count x F_n(m) over nodes and classes. Divide it by ``pods``."""

    def __init__(self, classes: Sequence[PodClass], gpu: str) -> None:
        self.classes = classes
        self.gpu = gpu
        self.pods = sum(pod.count for pod in classes)
        self.sum = 0
        self._of: dict[str, int] = {}
        self._known: dict[tuple[object, ...], int] = {}
        self._on_kind: dict[int, list[tuple[PodClass, bool, list[tuple[str, int]]]]] = {}
        self._kind_of: dict[str, tuple[Node, int]] = {}
        self._kinds: dict[tuple[object, ...], int] = {}

    def update(self, node: Node, free: Mapping[str, int], devices: Sequence[int]) -> None:
        """Set the free resources of ``node``."""
        value = self.of(node, free, devices)
        self.sum += value - self._of.get(node.name, 0)
        self._of[node.name] = value

    def of(self, node: Node, free: Mapping[str, int], devices: Sequence[int]) -> int:
        """Return what one node adds to the sum. Results are cached for identical nodes."""
        devices = sorted(devices)
        look = (self._kind(node), tuple(devices), tuple(free.items()))
        value = self._known.get(look)
        if value is None:
            value = self._known[look] = self._weighted(node, free, devices) if devices and devices[-1] else 0
        return value

    def remove(self, node: str) -> None:
        self.sum -= self._of.pop(node, 0)

    def _weighted(self, node: Node, free: Mapping[str, int], devices: Sequence[int]) -> int:
        """Return the sum of count x F_n(m) over the classes, in thousandths of a GPU, sharing the common work."""
        idle = sum(devices)
        by_ask: dict[int, int] = {}
        total = 0
        for pod, admitted, others in self._classes_on(node):
            value = idle
            asked = pod.request.amount(self.gpu)
            if asked and admitted and all(amount <= free.get(name, 0) for name, amount in others):
                if asked not in by_ask:
                    by_ask[asked] = unusable(asked, devices)
                value = by_ask[asked]
            total += pod.count * value
        return total

    def _classes_on(self, node: Node) -> list[tuple[PodClass, bool, list[tuple[str, int]]]]:
        """Return each class, whether ``node`` admits it, and its requests other than GPUs."""
        kind = self._kind(node)
        found = self._on_kind.get(kind)
        if found is None:
            found = self._on_kind[kind] = [
                (
                    pod,
                    node.admits(pod.constraints),
                    [(n, a) for n, a in node.counted(pod.request).items() if a > 0 and n != self.gpu],
                )
                for pod in self.classes
            ]
        return found

    def _kind(self, node: Node) -> int:
        """Return a number that is equal for nodes that differ only in name."""
        number = self._kind_of.get(node.name)
        if number is None or number[0] is not node:
            look = (node.capacity, tuple(sorted(node.labels.items())), node.taints, node.schedulable)
            number = self._kind_of[node.name] = node, self._kinds.setdefault(look, len(self._kinds))
        return number[1]
