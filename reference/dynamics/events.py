"""What can happen in a cluster, and the record of what has happened."""

import enum
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from gangproof.runtime.english import plural
from reference.errors import series


class Event(enum.Enum):
    """The kind of an action or a step. The values are part of the JSON output."""

    ARRIVE = "arrive"
    CREATE = "create"
    """A controller creates a pod."""
    CYCLE = "cycle"
    """The scheduler and the controllers run until nothing changes. Its steps are of the other kinds."""
    ENQUEUE = "enqueue"
    BIND = "bind"
    EVICT = "evict"
    POD_END = "pod_end"
    FINISH = "finish"
    TIMEOUT = "timeout"
    NODE_JOIN = "node_join"
    NODE_LEAVE = "node_leave"
    OBSERVE = "observe"
    """The scheduler sees a workload that is in the snapshot for the first time."""
    RETRY = "retry"
    """The back-off of a controller or of the scheduler ends for a gang."""


@dataclass(slots=True, unsafe_hash=True)
class Action:
    """An event that can happen.

    ``subjects`` are workloads, or the gangs of a CREATE, a RETRY or a TIMEOUT. A CYCLE with gangs serves only them.
    """

    event: Event
    subjects: tuple[str, ...] = ()
    count: int = 1
    """The most pods that a BIND places."""
    is_certain: bool = True
    """False if a run may rest although this action is enabled."""
    pods: tuple[tuple[str, str], ...] = ()
    """For a BIND without subjects, the gang and task group of each request, in order. An EVICT has one request."""
    pod: str = ""
    """The pod that ends next in a POD_END. Without one, a large workload ends several."""


@dataclass(frozen=True, slots=True)
class Step:
    """One step of a run. ``nodes`` has an entry for each pod that is bound, evicted or ends on its own."""

    event: Event
    gangs: tuple[str, ...]
    text: str
    task_group: str = ""
    nodes: tuple[str, ...] = ()
    placeholders: bool = False
    count: int = 0
    """The pods that a CREATE creates."""


def listed(names: Collection[str], singular: str = "", plural: str = "") -> str:
    """Return the first few names, followed by the verb that agrees with them."""
    return f"{series(names, 3)} {singular if len(names) == 1 else plural}".rstrip()


def finishing(names: Collection[str]) -> tuple[Step, ...]:
    """Return the step in which these workloads finish, or no step if there are none."""
    return (Step(Event.FINISH, tuple(names), listed(names, "finishes", "finish")),) if names else ()


def arriving(names: Collection[str]) -> tuple[Step, ...]:
    """Return the step in which these gangs arrive, or no step if there are none."""
    return (Step(Event.ARRIVE, tuple(names), listed(names, "arrives", "arrive in this order")),) if names else ()


def binding(gang: str, group: str, nodes: Sequence[str], *, placeholders: bool = False) -> Step:
    """Return the step in which a task group gets one pod on each of ``nodes``."""
    noun = "placeholder" if placeholders else "pod"
    text = f"{gang} gets {len(nodes)} {plural(noun, len(nodes))} for {group} on {listed(dict.fromkeys(nodes))}"
    return Step(Event.BIND, (gang,), text, group, tuple(nodes), placeholders)
