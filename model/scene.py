"""A state of a spec, described as a cluster, so that a counterexample can be shown as pictures.

A spec's variables can mean anything, so its author says what they are in a function for `Machine.picture`. That
function gets an empty `Scene` for each state, and fills it in:

    scene.node("n1", capacity=4)
    scene.gang("app1", minimum=3)
    scene.pods("app1", "n1", running=1, placeholder=2)

A gang is a group of pods that run together. There is one resource, and capacities, quotas and sizes count its *units*.
A ``status`` is free text to show with its node, queue or gang. The methods of `Scene` raise ValueError for a
mistake of the author's, such as pods on an unknown node. An `Illustration` has the scenes of a whole run.

A scene has only such facts, and no layout. `model.results.display.strips` draws it.
"""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field

type Name = str | tuple[str, ...]
"""A name, such as that of a spec's element ``app1``, or a tuple of names, such as those of a queue and a job."""


class PodState(enum.Enum):
    """What a pod is doing."""

    RUNNING = "running"
    PLACEHOLDER = "placeholder"
    """It holds room for a real pod of its gang."""
    TENTATIVE = "tentative"
    """It is placed, but not yet bound."""
    VICTIM = "victim"
    """It is chosen for eviction."""
    LEAVING = "leaving"
    NOMINATED = "nominated"
    """It waits for one particular node."""
    PENDING = "pending"

    @property
    def takes_room(self) -> bool:
        """Whether the pod counts against its node and its queues."""
        return self not in (PodState.NOMINATED, PodState.PENDING)

    @property
    def is_member(self) -> bool:
        """Whether the pod counts toward the minimum of its gang."""
        return self in (PodState.RUNNING, PodState.PLACEHOLDER, PodState.TENTATIVE)


@dataclass(frozen=True, slots=True)
class Node:
    """A node or a cloud instance."""

    capacity: int
    rack: str
    status: str


@dataclass(frozen=True, slots=True)
class Queue:
    """A queue. Its ``quota`` also covers the queues below it, and None means no limit."""

    quota: int | None
    parent: Name | None
    status: str


@dataclass(frozen=True, slots=True)
class Gang:
    """Pods that need ``minimum`` members to run, or independent pods if that is None."""

    minimum: int | None
    queue: Name | None
    status: str


@dataclass(frozen=True, slots=True)
class Pods:
    """``count`` pods of ``size`` units each. ``node`` is None if the picture puts them on no node."""

    gang: Name
    node: Name | None
    state: PodState
    count: int
    size: int


@dataclass(slots=True)
class Scene:
    """The cluster in one state, which the function of `Machine.picture` fills in."""

    nodes: dict[Name, Node] = field(default_factory=dict)
    queues: dict[Name, Queue] = field(default_factory=dict)
    gangs: dict[Name, Gang] = field(default_factory=dict)
    all_pods: list[Pods] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    values: dict[str, str] = field(default_factory=dict)
    """By name, the values of variables that the picture does not draw, and that are listed below it instead.

    They are those that the violated property reads, and those that a variation (a changed copy of a spec) has added.
    """

    def node(self, name: Name, capacity: int, *, rack: str = "", status: object = "") -> None:
        """Add a node or an instance with room for ``capacity`` units."""
        _check_new("node", name, self.nodes)
        self.nodes[name] = Node(capacity=_amount("capacity", capacity), rack=str(rack), status=str(status))

    def queue(self, name: Name, quota: int | None = None, *, parent: Name | None = None, status: object = "") -> None:
        """Add a queue, after its parent."""
        _check_new("queue", name, self.queues)
        _check_known("queue", parent, self.queues)
        self.queues[name] = Queue(quota=_optional_amount("quota", quota), parent=parent, status=str(status))

    def gang(self, name: Name, minimum: int | None = None, *, queue: Name | None = None, status: object = "") -> None:
        """Add a gang, after its queue."""
        _check_new("gang", name, self.gangs)
        _check_known("queue", queue, self.queues)
        self.gangs[name] = Gang(minimum=_optional_amount("minimum", minimum), queue=queue, status=str(status))

    def pods(self, gang: Name, node: Name | None = None, *, size: int = 1, **counts: int) -> None:
        """Add pods of ``size`` units by their state, as in ``pods(a, n, running=1, placeholder=2)``."""
        _check_known("gang", gang, self.gangs, is_optional=False)
        _check_known("node", node, self.nodes)
        states = [known.value for known in PodState]
        for state, count in counts.items():
            if state not in states:
                raise ValueError(f"{state} is no state of a pod; use {', '.join(states)}")
            number = _amount(state, count)
            if number:
                pods = Pods(gang=gang, node=node, state=PodState(state), count=number, size=_amount("size", size))
                self.all_pods.append(pods)

    def note(self, text: object) -> None:
        """Add a line of text."""
        self.notes.append(str(text))

    def path(self, queue: Name | None) -> list[Name]:
        """Return a queue and those above it."""
        return [] if queue is None else [queue, *self.path(self.queues[queue].parent)]


@dataclass(frozen=True, slots=True)
class Illustration:
    """The pictures of one run."""

    scenes: tuple[Scene, ...]
    """One for each state."""
    violated: str = ""
    """The name of the property that the run violates, if any."""
    error: str = ""
    """What went wrong in the author's function, if anything did."""
    read: frozenset[str] = frozenset()
    """The variables among the scenes' ``values`` that the violated property reads."""


def elements(name: Name) -> tuple[str, ...]:
    """Return the parts of a name."""
    return name if isinstance(name, tuple) else (name,)


def _amount(what: str, value: object) -> int:
    if not isinstance(value, int) or value < 0:
        raise ValueError(f"{what} must be an integer of at least 0, not {value!r}")
    return int(value)


def _optional_amount(what: str, value: object) -> int | None:
    return None if value is None else _amount(what, value)


def _check_new(kind: str, name: Name, known: Mapping[Name, object]) -> None:
    if not all(isinstance(element, str) for element in elements(name)):
        raise ValueError(f"the name of a {kind} must be a string or a tuple of strings, not {name!r}")
    if name in known:
        raise ValueError(f"two {kind}s are named {name}")


def _check_known(kind: str, name: Name | None, known: Mapping[Name, object], is_optional: bool = True) -> None:
    if name not in known and not (is_optional and name is None):
        raise ValueError(f"there is no {kind} {name}; add it first, with {kind}(...)")
