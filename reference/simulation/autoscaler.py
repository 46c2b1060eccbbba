"""Launches nodes for pending gangs, and terminates idle ones.

An ``Autoscaler`` makes stateless decisions, and the ``Fleet`` applies them on the virtual clock. A node arrives after
its type's launch time. The autoscaler runs at multiples of its interval, but only after a change or an idle timeout.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from reference.cluster import Application, Node
from reference.framework.serial_numbers import serial_numbers
from reference.simulation.jobs import TrackedJob
from reference.simulation.meter import Meter
from reference.simulation.settings import AutoscalerSettings, NodeTypeSettings


@dataclass(frozen=True, slots=True)
class Waiting:
    """A pending gang, and by task group the number of members without a node."""

    application: Application
    missing: Mapping[str, int]


@dataclass(frozen=True, slots=True)
class NodeView:
    """An existing or ``launching`` node. ``node_type`` is empty for the cluster's own, and ``idle_ms`` 0 if in use."""

    node: Node
    node_type: str
    free: Mapping[str, int]
    idle_ms: int = 0
    launching: bool = False


@dataclass(frozen=True, slots=True)
class Answer:
    """How many nodes of each type to launch, and which nodes to terminate."""

    launch: Mapping[str, int]
    terminate: tuple[str, ...] = ()


class Autoscaler(Protocol):
    """A stateless autoscaling policy."""

    def nodes(self) -> Iterable[Node]:
        """Return one node of each type that it may launch."""
        ...

    def decide(self, waiting: Sequence[Waiting], nodes: Sequence[NodeView]) -> Answer:
        """Return what to launch and terminate. Gangs and nodes are in order of arrival."""
        ...


def node_of(kind: NodeTypeSettings, name: str) -> Node:
    """Return a node of this type."""
    return Node(name, kind.resources, dict(kind.labels), devices=kind.devices)


@dataclass(frozen=True, slots=True)
class Decision:
    """Nodes to launch as (node, type, arrival time), and nodes to terminate."""

    launch: tuple[tuple[Node, str, int], ...]
    terminate: tuple[str, ...]


class Fleet:
    """The launched nodes of a run."""

    def __init__(self, autoscaler: Autoscaler, settings: AutoscalerSettings) -> None:
        self._autoscaler = autoscaler
        self._settings = settings
        self._kinds = {kind.name: kind for kind in settings.node_types}
        self._numbers = serial_numbers(1)
        self._types: dict[str, str] = {}
        self._launching: dict[str, Node] = {}
        self._touched: dict[str, int] = {}
        self._changed = True
        self._tick: int | None = None

    def launched(self, name: str) -> bool:
        """Return whether the autoscaler launched this node."""
        return name in self._types

    def type_of(self, name: str) -> str:
        return self._types[name]

    def arrives(self, name: str) -> bool:
        """Record that a node has arrived, and return whether it was being launched."""
        return self._launching.pop(name, None) is not None

    def forget(self, name: str) -> None:
        """Record that a node is gone."""
        self._types.pop(name, None)
        self._touched.pop(name, None)
        self._changed = True

    def touch(self, node: str, now: int) -> None:
        """Record that ``node`` has arrived, or that its pods have changed."""
        self._touched[node] = now
        self._changed = True

    def submitted(self) -> None:
        """Record that a gang was submitted."""
        self._changed = True

    def next_look(self, now: int, held: Mapping[str, int]) -> int | None:
        """Return when the autoscaler runs next, or None if never or already scheduled. ``held`` has pods by node."""
        times = [now + 1] if self._changed else []
        idle = [self._touched[name] for name in self._types if name in self._touched and not held.get(name, 0)]
        times += [max(since + self._settings.idle_timeout_ms + 1, now + 1) for since in idle]
        if not times:
            return None
        interval = self._settings.interval_ms
        tick = -(-min(times) // interval) * interval
        if self._tick is not None and now < self._tick <= tick:
            return None
        self._tick = tick
        return tick

    def decide(
        self, now: int, jobs: Iterable[TrackedJob], nodes: Mapping[str, Node], held: Mapping[str, int], meter: Meter
    ) -> Decision:
        """Run the autoscaler for the pending ``jobs``, and record its launches."""
        self._changed = False
        waiting = [Waiting(job.application, missing) for job in jobs if any((missing := job.missing()).values())]
        views = [
            NodeView(
                node,
                self._types.get(name, ""),
                meter.free(name),
                0 if held.get(name, 0) or name not in self._touched else now - self._touched[name],
            )
            for name, node in nodes.items()
        ]
        views += [NodeView(n, self._types[name], n.available, launching=True) for name, n in self._launching.items()]
        answer = self._autoscaler.decide(waiting, views)
        launch = [self._launch(kind, now, nodes) for kind, count in answer.launch.items() for _ in range(count)]
        terminate = tuple(name for name in answer.terminate if name in self._types and name in nodes)
        return Decision(tuple(launch), tuple(name for name in terminate if not held.get(name, 0)))

    def _launch(self, node_type: str, now: int, nodes: Mapping[str, Node]) -> tuple[Node, str, int]:
        kind = self._kinds[node_type]
        name = next(n for i in self._numbers if (n := f"{node_type}-launched-{i}") not in nodes)
        node = node_of(kind, name)
        self._types[name] = node_type
        self._launching[name] = node
        return node, node_type, now + kind.launch_ms
