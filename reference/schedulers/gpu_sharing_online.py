"""The GPU-sharing heuristics over time. A share stays on the device that the rule chose.

FGD expects the pods that have been submitted so far, as of the last time that their number doubled.
"""

from collections import Counter
from dataclasses import replace
from typing import ClassVar

from reference.cluster import PODS, Application, Cluster, Constraints, Node, Resources, TaskGroup
from reference.cluster.features import Feature
from reference.framework.fragmentation import PodClass, gpu_resource
from reference.framework.seeded_ties import SeededTies
from reference.schedulers.gpu_sharing import Fleet, GpuRule, NodeClass, take_devices, typical_pods
from reference.schedulers.packing.heuristic import HeuristicScheduler
from reference.schedulers.packing.node_rules import NodeRule, Rule
from reference.schedulers.packing.node_table import Cell, Shape
from reference.schedulers.packing.room import Room


class GpuSharingScheduler(HeuristicScheduler):
    """An ``OnlineScheduler`` that takes gangs in order of submission."""

    knows: ClassVar[frozenset[Feature]] = frozenset({Feature.DEVICES})

    def __init__(self, cluster: Cluster, rule: GpuRule, *, strict: bool = False) -> None:
        super().__init__(cluster, NodeRule.FIRST_FIT, strict=strict)
        self._name, self._room = rule.value, _FleetRoom(cluster, rule)

    def draw_ties(self, ties: SeededTies) -> None:
        assert isinstance(self._room, _FleetRoom)
        if self._name == GpuRule.RANDOM.value:
            self._room.seed = ties.take_seed()

    @property
    def name(self) -> str:
        return self._name


class _FleetRoom(Room):
    """A ``Fleet`` holds the free resources. It is built again when the nodes or the expected pods change."""

    def __init__(self, cluster: Cluster, rule: GpuRule) -> None:
        super().__init__(cluster)
        self._cluster, self._rule = cluster, rule
        self._groups: dict[Shape, tuple[TaskGroup, ...]] = {}
        self._submitted: Counter[tuple[Resources, Constraints]] = Counter()
        self._pods = self._expected = 0
        self.seed = 0
        self._fleet: Fleet | None = None
        self._gone: set[str] = set()
        self._devices: list[list[int]] = []
        self._held: dict[Cell, tuple[TaskGroup, list[tuple[int, int]]]] = {}
        """The task group of each pod, and what it holds of each device."""

    def add(self, node: Node) -> None:
        super().add(node)
        self._gone.discard(node.name)
        self._fleet = None

    def remove(self, node: str) -> None:
        super().remove(node)
        self._gone.add(node)
        self._fleet = None

    def shape(self, app: Application) -> Shape:
        self._groups[shape := super().shape(app)] = app.task_groups
        for group in app.task_groups:
            self._submitted[group.pod_resource, group.constraints] += group.min_member
        self._pods += app.members
        if self._rule is GpuRule.FGD and self._pods >= 2 * self._expected:
            self._fleet = None
        return shape

    def place(self, rule: Rule, shape: Shape) -> list[Cell] | int:
        fleet, cells = self._current(), list[Cell]()
        if not self._held:  # nothing will end and cause a retry, so earlier draws must not decide this one
            fleet.chance.seed(self.seed)
        for number, group in enumerate(self._groups[shape]):
            ask = fleet.ask(group.pod_resource, group.constraints)
            for _ in range(group.min_member):
                if (found := fleet.choose(ask)) is None:
                    self.release_all(cells)
                    return len(cells)
                node, level = found
                cells.append(cell := Cell(number, shape.asks[number], node, 1))
                self._held[cell] = group, take_devices(list(self._devices[node]), ask.gpu, level)
                self._change(fleet, cell, -1)
        return cells

    def release(self, cell: Cell, pods: int) -> None:
        if self._fleet is not None:
            self._change(self._fleet, cell, 1)
        del self._held[cell]

    def _change(self, fleet: Fleet, cell: Cell, sign: int) -> None:
        (group, taken), devices, state = self._held[cell], self._devices[cell.node], fleet.class_of[cell.node]
        for device, amount in taken:
            devices[device] += sign * amount
        asked = fleet.ask(group.pod_resource, group.constraints).others
        free = tuple(have + sign * want for have, want in zip(state.free, asked, strict=True))
        fleet.move(cell.node, NodeClass(state.kind, free, tuple(sorted(devices))))

    def _current(self) -> Fleet:
        if self._fleet is None:
            own = {id(node) for node in self._cluster.nodes}
            staying = {node.name for node in self.nodes if id(node) in own}
            nodes = tuple(Node(n.name, Resources({PODS: 0})) if n.name in self._gone else n for n in self.nodes)
            running = tuple(pod for pod in self._cluster.running if pod.node in staying)
            classes = (PodClass(*kind, count) for kind, count in self._submitted.items())
            typical = typical_pods(classes, gpu_resource(nodes) or "gpu")
            cluster = replace(self._cluster, nodes=nodes, running=running)
            self._fleet = Fleet(cluster, typical, self._rule, self.seed + self._pods)
            self._devices, self._expected = [list(each.devices) for each in self._fleet.class_of], self._pods
            for cell in self._held:
                self._change(self._fleet, cell, -1)
        return self._fleet
