"""GPU-sharing heuristics: FGD ("Beware of Fragmentation", ATC 2023) and its baselines.

A pod takes whole GPUs and at most one fraction, which must come from a single device. That is the fullest device with
room, except that FGD scores each device and random takes any. Of the nodes with room, a rule minimises:

- fgd: the growth of the node's fragmentation (``reference.framework.fragmentation``).
- best-fit: the mean of the CPU and GPU left over, as shares of the largest node.
- dot-product: the mean over CPU and GPU of request x free amount, both as shares of the largest node. FGD's paper
  minimises this, while the bin-packing heuristic of the same name maximises it.
- random: nothing. It takes any node, by a seed.

As in FGD's simulator, scores are whole percentages, and fgd's goes through the logistic function. The published figures
depend on the resulting ties, which go to the first node.
"""

# float: scores, as upstream has them; what fits is decided on integers
import enum
import random
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from reference.cluster import (
    PODS,
    VCORE,
    Application,
    Assignment,
    Cluster,
    Constraints,
    Node,
    Placement,
    Reason,
    Resources,
    total,
)
from reference.cluster.cards import cards_of, device_resources, rounded_up
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.cluster.features import Feature
from reference.cluster.neighbours import InterPodConstraints
from reference.framework.fragmentation import DEVICE, Devices, PodClass, gpu_resource, pod_classes, unusable
from reference.framework.options import check_names
from reference.framework.policy import Policy
from reference.framework.quotas import Quotas
from reference.schedulers.packing.room import why_no_room
from reference.schedulers.result import ScheduleResult

MILLION = 1_000_000
TYPICAL_PERCENT = 95
"""FGD weighs the most frequent kinds of pods, until they make up this part of the workload."""

_UNLIMITED = 2**62
Ints = npt.NDArray[np.int64]


class GpuRule(enum.Enum):
    """The rule that chooses among the nodes with room."""

    FGD = "fgd"
    BEST_FIT = "gpu-best-fit"
    DOT_PRODUCT = "gpu-dot-product"
    RANDOM = "gpu-random"


@dataclass(frozen=True, slots=True)
class Ask:
    """A pod's request. ``gpu`` is in thousandths, and ``others`` follows the order of ``Fleet.types``."""

    others: tuple[int, ...]
    gpu: int
    constraints: Constraints


class NodeClass(NamedTuple):
    """The state that identical nodes share: an index into ``Fleet.kinds``, free resources, and free GPU by device."""

    kind: int
    free: tuple[int, ...]
    devices: tuple[int, ...]


def typical_pods(classes: Iterable[PodClass], gpu: str) -> list[PodClass]:
    """Return the pods that FGD expects. Like its simulator, it tells them apart only by CPU, GPU and GPU model."""
    counts: Counter[tuple[Resources, Constraints]] = Counter()
    for each in classes:
        counts[Resources({name: each.request.amount(name) for name in (VCORE, gpu)}), each.constraints] += each.count
    found, left = [], counts.total() * TYPICAL_PERCENT
    for (request, constraints), count in counts.most_common():
        if left > 0:
            found.append(PodClass(request, constraints, count))
            left -= 100 * count
    return found


class Fleet:
    """The free resources of all nodes, as arrays with a column for each. ``classes`` are the pods that FGD expects."""

    def __init__(self, cluster: Cluster, classes: Iterable[PodClass], rule: GpuRule, seed: int = 0) -> None:
        self.rule, self.chance, self.nodes = rule, random.Random(seed), cluster.nodes
        self.gpu = gpu_resource(cluster.nodes) or "gpu"
        self._unshared = device_resources(cluster.nodes) - {self.gpu}
        """Devices other than GPUs are taken whole."""
        self.types = tuple(sorted({PODS, VCORE, *(name for node in self.nodes for name in node.capacity)} - {self.gpu}))
        self._asks: dict[tuple[Resources, Constraints], Ask] = {}
        self.classes = [(self.ask(c.request, c.constraints), c.count) for c in classes]
        self.largest = [max((node.capacity.amount(t) for node in cluster.nodes), default=0) for t in self.types]
        self.most_gpu = max((node.capacity.amount(self.gpu) for node in cluster.nodes), default=0)
        running: dict[str, list[Resources]] = {}
        for pod in cluster.running:
            running.setdefault(pod.node, []).append(rounded_up(pod.resources, self._unshared))
        self.kinds: list[Node] = []
        numbers: dict[object, int] = {}
        self.class_of: list[NodeClass] = []
        for node in cluster.nodes:
            kind = numbers.setdefault((tuple(sorted(node.labels.items())), node.taints, node.schedulable), len(numbers))
            if kind == len(self.kinds):
                self.kinds.append(node)
            self.class_of.append(self._state(node, kind, running.get(node.name, [])))
        self._kind = np.array([each.kind for each in self.class_of], np.int64)
        self._free = np.zeros((len(self.types), len(self.nodes)), np.int64)
        self._empty, self._idle, self._version = np.zeros((3, len(self.nodes)), np.int64)
        self._partial = np.zeros((len(self.nodes), 1), np.int64)
        """The free amounts of each node's partly used devices, largest first, and then 0."""
        self._clock = 0
        for n, state in enumerate(self.class_of):
            self.move(n, state)
        self._admits: dict[Constraints, npt.NDArray[np.bool_]] = {}
        self._scores: dict[Ask, tuple[Ints, Ints, Ints]] = {}
        """FGD's score and device for each node, and the version of the node that they belong to."""
        self._expect()

    def _state(self, node: Node, kind: int, pods: Sequence[Resources]) -> NodeClass:
        free = node.available - node.counted(total(pods))
        amounts = (_UNLIMITED if t == PODS and t not in node.capacity else max(free.amount(t), 0) for t in self.types)
        if self.gpu in node.devices:
            cards = cards_of(node)[self.gpu]
            for pod in pods:
                cards.add(pod.amount(self.gpu))
            return NodeClass(kind, tuple(amounts), cards.free())
        devices = Devices(node.available.amount(self.gpu))
        for pod in pods:
            devices.take(min(pod.amount(self.gpu), sum(devices.free)))
        return NodeClass(kind, tuple(amounts), tuple(sorted(devices.free)))

    def _expect(self) -> None:
        """Make the tables of the expected pods that use a GPU, grouped by how much."""
        asks = [(ask, count) for ask, count in self.classes if ask.gpu]
        self._pods = max(sum(count for _, count in self.classes), 1)
        self._sizes = np.unique(np.array([ask.gpu for ask, _ in asks], np.int64))
        self._needs = (self._sizes - 1) % DEVICE + 1
        shape = len(asks), len(self._sizes)
        self._counts = np.array([(self._sizes == ask.gpu) * count for ask, count in asks], float).reshape(shape)
        self._others = np.array([ask.others for ask, _ in asks], np.int64).reshape(-1, len(self.types)).T
        self._asked = np.flatnonzero(self._others.any(axis=1)).tolist()
        admitted = [self._admitted(ask.constraints) for ask, _ in asks]
        self._admitting = np.array(admitted, np.bool_).reshape(len(asks), len(self.nodes)).T.copy()

    @property
    def members(self) -> dict[NodeClass, list[int]]:
        """The nodes in each state."""
        found: dict[NodeClass, list[int]] = {}
        for node, state in enumerate(self.class_of):
            found.setdefault(state, []).append(node)
        return found

    def ask(self, request: Resources, constraints: Constraints) -> Ask:
        """Convert a request to an ``Ask``."""
        if (found := self._asks.get((request, constraints))) is None:
            found = self._asks[request, constraints] = self._ask(rounded_up(request, self._unshared), constraints)
        return found

    def _ask(self, request: Resources, constraints: Constraints) -> Ask:
        if any(amount > 0 and name != self.gpu and name not in self.types for name, amount in request.items()):
            constraints = replace(constraints, affinity_terms=((),))  # no node has that resource
        return Ask(tuple(request.amount(t) for t in self.types), request.amount(self.gpu), constraints)

    def place(self, ask: Ask, excluded: Sequence[int] = ()) -> tuple[int, NodeClass] | None:
        """Place a pod. Return its node and that node's previous state, or None if no node has room."""
        if (found := self.choose(ask, excluded)) is None:
            return None
        node, level = found
        before = self.class_of[node]
        devices = list(before.devices)
        take_devices(devices, ask.gpu, level)
        free = tuple(have - want for have, want in zip(before.free, ask.others, strict=True))
        self.move(node, NodeClass(before.kind, free, tuple(sorted(devices))))
        return node, before

    def choose(self, ask: Ask, excluded: Sequence[int] = ()) -> tuple[int, int] | None:
        """Return the node for a pod and the free amount of the device for its share, or None if no node has room."""
        whole, part = divmod(ask.gpu, DEVICE)
        fits = self._admitted(ask.constraints) & (self._empty >= whole)
        if excluded:
            fits[excluded] = False
        if part:
            fits &= (self._empty > whole) | (self._partial[:, 0] >= part)
        for free, want in zip(self._free, ask.others, strict=True):
            if want > 0:
                fits &= free >= want
        if not len(nodes := fits.nonzero()[0]):
            return None
        if self.rule is GpuRule.FGD:
            return self._least_growth(ask, nodes)
        is_random = self.rule is GpuRule.RANDOM
        node = int(nodes[self.chance.randrange(len(nodes)) if is_random else self._percents(ask, nodes).argmin()])
        devices = self.class_of[node].devices
        able = [free for free in devices[: len(devices) - whole] if free >= part] or [0]
        return node, self.chance.choice(able) if is_random else able[0]

    def move(self, node: int, node_class: NodeClass) -> None:
        """Set the state of ``node``."""
        self.class_of[node], devices = node_class, node_class.devices
        partial = [free for free in reversed(devices) if 0 < free < DEVICE]
        if (lacking := len(partial) - self._partial.shape[1]) > 0:
            self._partial = np.pad(self._partial, ((0, 0), (0, lacking)))
        self._partial[node] = partial + [0] * -lacking
        self._free[:, node], self._empty[node], self._idle[node] = node_class.free, devices.count(DEVICE), sum(devices)
        self._version[node] = self._clock = self._clock + 1

    def _admitted(self, constraints: Constraints) -> npt.NDArray[np.bool_]:
        if (found := self._admits.get(constraints)) is None:
            by_kind = np.array([node.admits(constraints) for node in self.kinds], np.bool_)
            found = self._admits[constraints] = by_kind[self._kind]
        return found

    def _percents(self, ask: Ask, nodes: Ints) -> npt.NDArray[np.float64]:
        """Return the scores of best-fit or dot-product, rounded up because upstream rounds 100 minus them down."""
        cpu, found = self.types.index(VCORE), np.zeros(len(nodes))
        for want, free, most in (
            (ask.others[cpu], self._free[cpu], self.largest[cpu]),
            (ask.gpu, self._idle, self.most_gpu),
        ):
            if most:
                found += (free[nodes] - want if self.rule is GpuRule.BEST_FIT else free[nodes] * (want / most)) / most
        return np.ceil(50 * found - 1e-9)

    def _least_growth(self, ask: Ask, nodes: Ints) -> tuple[int, int]:
        if ask not in self._scores:
            if len(self._scores) * len(self.nodes) > 4 * MILLION:
                self._scores.clear()
            scores, levels, versions = np.zeros((3, len(self.nodes)), np.int64)
            self._scores[ask] = scores, levels, versions
        scores, levels, versions = self._scores[ask]
        if len(stale := nodes[versions[nodes] != self._version[nodes]]):
            scores[stale], levels[stale] = self._growth(ask, stale)
            versions[stale] = self._version[stale]
        node = int(nodes[scores[nodes].argmin()])
        return node, int(levels[node])

    def _growth(self, ask: Ask, nodes: Ints) -> tuple[Ints, Ints]:
        """Return each node's best score, and its device. Axes are node, choice of device, and size of expected pod."""
        whole, part = divmod(ask.gpu, DEVICE)
        partial, empty, free = self._partial[nodes], self._empty[nodes], self._free[:, nodes]
        # Fragmentation is the idle GPU less what the expected pods can use.
        usable = self._usable(partial).sum(axis=1) + DEVICE * empty[:, None]
        before = (self._expected(nodes, free) * usable * (usable >= self._sizes)).sum(axis=1)
        levels = np.column_stack([partial[:, ::-1], DEVICE * (empty > whole)]) if part else partial[:, :1]
        usable = usable[:, None] - DEVICE * whole
        if part:
            usable = usable + self._usable(levels - part) - self._usable(levels)
        expected = self._expected(nodes, free - np.array(ask.others)[:, None])
        after = ((usable * (usable >= self._sizes)) @ expected[:, :, None])[:, :, 0]
        growth = ((before[:, None] - after) / self._pods - ask.gpu) / DEVICE
        # The logistic function in percent, rounded up. Near 0, a step is about 0.04 GPUs.
        scores = np.ceil(50 + 50 * np.tanh(growth / 2)).astype(np.int64) + MILLION * (levels < part)
        return scores.min(axis=1), levels[np.arange(len(nodes)), scores.argmin(axis=1)]

    def _usable(self, levels: Ints) -> Ints:
        """Return the part of each device's free amount that an expected pod of each size can use."""
        return levels[:, :, None] * (levels[:, :, None] >= self._needs)

    def _expected(self, nodes: Ints, free: Ints) -> npt.NDArray[np.float64]:
        """Return by node and size how many expected pods can run there, apart from their GPUs."""
        fits = self._admitting[nodes]
        for r in self._asked:
            fits &= free[r][:, None] >= self._others[r]
        counts: npt.NDArray[np.float64] = fits @ self._counts
        return counts

    def fragmented(self, node_class: NodeClass) -> int:
        """Return the sum of count x F_n(m) over the pod classes, for one node in this state."""

        def lost(ask: Ask) -> int:
            has_room = all(want <= have for want, have in zip(ask.others, node_class.free, strict=True))
            can_run = ask.gpu and has_room and self.kinds[node_class.kind].admits(ask.constraints)
            return unusable(ask.gpu, node_class.devices) if can_run else sum(node_class.devices)

        return sum(count * lost(ask) for ask, count in self.classes)

    def fragmentation(self) -> int:
        """Return FGD's expected fragmentation of all nodes, multiplied by the number of pods."""
        return sum(self.fragmented(node_class) * len(members) for node_class, members in self.members.items())


def take_devices(free: list[int], amount: int, level: int) -> list[tuple[int, int]]:
    """Take whole devices, and the share from one with ``level`` free. Return the amount taken from each, by index."""
    whole, part = divmod(amount, DEVICE)
    taken = []
    wanted = [(DEVICE, DEVICE)] * whole
    if part:
        wanted.append((level, part))
    for before, some in wanted:
        device = free.index(before)
        free[device] -= some
        taken.append((device, some))
    return taken


def place_gangs(cluster: Cluster, rule: GpuRule, seed: int = 0) -> Placement:
    """Place each gang whole or not at all, in submission order."""
    classes = pod_classes(group for app in cluster.applications for group in app.task_groups)
    fleet = Fleet(cluster, typical_pods(classes, gpu_resource(cluster.nodes) or "gpu"), rule, seed)
    quotas = Quotas(cluster)
    cells: Counter[tuple[str, str, str]] = Counter()
    admitted: list[str] = []
    pending: dict[str, str] = {}
    for app in sorted(cluster.applications, key=lambda a: (a.submitted, a.name)):
        is_limited = quotas.limits(app.queue)
        places = (quotas.why_not(app) if is_limited else None) or _place(fleet, app)
        if isinstance(places, Reason):
            pending[app.name] = places
            continue
        if is_limited:
            quotas.charge(app.queue, app.placeholder_ask)
            quotas.count(app)
        admitted.append(app.name)
        cells.update((app.name, group, cluster.nodes[n].name) for group, n in places)
    assignments = tuple(Assignment(*cell, count) for cell, count in sorted(cells.items()))
    return Placement(assignments, tuple(sorted(admitted)), dict(sorted(pending.items())))


def _place(fleet: Fleet, app: Application) -> list[tuple[str, int]] | Reason:
    """Take a node for each pod, or change nothing and return the reason."""
    places: list[tuple[str, int]] = []
    before: list[tuple[int, NodeClass]] = []
    nodes_by_rule: dict[InterPodConstraints, list[int]] = {}
    for group in app.task_groups:
        ask = fleet.ask(group.pod_resource, group.constraints)
        is_distinct = needs_distinct_nodes(group.neighbours)
        taken = nodes_by_rule.setdefault(group.neighbours, [])
        for _ in range(group.min_member):
            found = fleet.place(ask, taken if is_distinct else ())
            if found is None:
                for node, node_class in reversed(before):
                    fleet.move(node, node_class)
                return why_no_room(app, len(places))
            before.append(found)
            taken.append(found[0])
            places.append((group.name, found[0]))
    return places


def policy(name: str) -> Policy:
    """Return the registry entry of the heuristic called ``name``."""

    def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
        check_names(name, options)
        return ScheduleResult(name, place_gangs(cluster, GpuRule(name)))

    simulator = "reference.schedulers.gpu_sharing_online:GpuSharingScheduler"
    return Policy(
        name,
        schedule,
        frozenset({Feature.DEVICES}),
        simulator=simulator,
        simulator_flags=frozenset({"strict"}),
        simulator_arguments={"rule": GpuRule(name)},
        keeps_distinct_nodes=True,
    )
