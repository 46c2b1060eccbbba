"""Binds the design edition of the yunikorn spec to the reference core.

Gangs have one task group, and every member takes one unit of ``vcore``. The tests' follower checks that each record of
the core is a sequence of enabled actions and that the states agree.

The spec requests a real pod and starts its replacement in one action, and the core in two events. The follower ignores
the first and counts the ask as unseen: the core then has one more ask, and runs while the spec waits. Conversely, the
core ends an application with its last confirmed release, and the spec in a separate action. ``SUBMIT`` is invisible
until the application has asks. Cordons force a replacement onto another node; the spec omits the reason.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from model.language import Machine
from model.results.trace import Value
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, SortPolicy, TaskGroup
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.enabled import Environment
from reference.schedulers.yunikorn.enabled import Timers as CoreTimers
from reference.schedulers.yunikorn.events import EventName, Outcome, Record
from reference.schedulers.yunikorn.options import Gate as CoreGate
from reference.schedulers.yunikorn.options import Options
from reference.schedulers.yunikorn.state import ApplicationState
from specs._support.walking import Call
from specs.yunikorn import design as spec
from specs.yunikorn.parameters import Queues, Timers, check_parameters

GROUP = "members"
UNIT = 1000
"""Milli-cores in a unit of the spec."""


@dataclass(frozen=True, slots=True)
class Setup:
    """The cluster and options for one machine."""

    cluster: Cluster
    options: Options


def subject_for(machine: Machine) -> Setup:
    """Build the subject for a machine, using the machine's names."""
    p: Mapping[str, Any] = machine.parameters
    checked = check_parameters(
        p["apps"],
        _sizes(p["size"]),
        p["nodes"],
        _sizes(p["capacity"]),
        p["quota"],
        p["leaf_quota"],
        Queues(p["queues"]),
    )
    apps, nodes = machine.sorts[spec.App].names, machine.sorts[spec.Node].names
    quota = Resources(vcore=checked.quota * UNIT)
    if checked.hierarchy:
        leaves = tuple(
            Queue(f"root.batch.leaf{i}", Resources(vcore=(p["leaf_quota"] or p["quota"]) * UNIT)) for i in range(2)
        )
        queue_names = [leaves[i].name for i in checked.queue_of]
        queue = Queue("root.batch", quota, children=leaves)
    else:
        queue = Queue("root.batch", quota)
        queue_names = [queue.name] * len(apps)
    cluster = Cluster(
        nodes=tuple(Node(n, Resources(vcore=c * UNIT)) for n, c in zip(nodes, checked.capacities, strict=True)),
        queues=QueueTree(Queue("root", children=(queue,))),
        applications=tuple(
            Application(name, leaf, (TaskGroup(GROUP, size, Resources(vcore=UNIT)),), submitted=i)
            for i, (name, leaf, size) in enumerate(zip(apps, queue_names, checked.sizes, strict=True))
        ),
    )
    return Setup(cluster, Options(SortPolicy(p["policy"]), p["reject_fair"], CoreGate(p["gate"])))


def environment_for(machine: Machine, cordons: int = 1) -> Environment:
    """Return the environment for the machine's timers. ``cordons`` nodes may be cordoned; the spec follows one.

    The timer of Waiting applications always exists. With timers off it is slow, and only placeholder timeouts are
    excluded, by the tests' follower.
    """
    timers = Timers(machine.parameters["timers"])
    return Environment(CoreTimers.FREE if timers is Timers.FREE else CoreTimers.SLOW, cordons=cordons)


def _sizes(value: int | list[int]) -> int | tuple[int, ...]:
    return tuple(value) if isinstance(value, list) else value


def calls(record: Record) -> list[Call]:
    """Return the actions of ``record`` in order, or none if the spec does not see it."""
    event = record.event
    a, n = event.application, event.node
    match event.name:
        case EventName.SUBMIT if record.outcome is Outcome.REJECTED:
            return [(_rejection(record), (a,))]
        case EventName.ASK_PLACEHOLDERS:
            return [("submit", (a,))]
        case EventName.ALLOCATE_PLACEHOLDER:
            return [("allocate_placeholder", (a, n))]
        case EventName.START_REPLACEMENT:
            return [("replace", (a, n))]
        case EventName.ALLOCATE_REAL:
            return [("allocate_real", (a, n))]
        case EventName.CONFIRM_ASK_RELEASE:
            return [("confirm_ask_release", (a,))]
        case EventName.CONFIRM_RELEASE:
            return _confirmation(record)
        case EventName.FINISH_POD:
            return [("finish_pod", (a, n))]
        case EventName.PLACEHOLDER_TIMEOUT:
            return [("placeholder_timeout", (a,))]
        case EventName.WAITING_TIMEOUT if record.releases:
            return [("clean_up", (a,))]
        case EventName.WAITING_TIMEOUT if record.after is ApplicationState.COMPLETED:
            return [("complete", (a,))]
        case EventName.ASK_REAL if record.before is ApplicationState.WAITING:
            return [("ask_late", (a,))]
    return []


def _rejection(record: Record) -> str:
    return "reject_fair" if "FAIR" in record.reason else "reject_oversized"


def _confirmation(record: Record) -> list[Call]:
    a, n = record.event.application, record.event.node
    match record.outcome:
        case Outcome.SAME_NODE:
            return [("confirm_on_same_node", (a, n))]
        case Outcome.OTHER_NODE:
            return [("confirm_on_other_node", (a, n, record.to_node))]
        case Outcome.UNSCHEDULABLE:
            return [("confirm_unschedulable", (a, n))]
        case Outcome.REMOVED if record.after is ApplicationState.COMPLETED:
            return [("confirm_release", (a, n)), ("complete", (a,))]
        case Outcome.REMOVED:
            return [("confirm_release", (a, n))]
    return []  # a second confirmation changes nothing


_STATES = {
    ApplicationState.NEW: spec.AppState.NEW,
    ApplicationState.ACCEPTED: spec.AppState.ACCEPTED,
    ApplicationState.RUNNING: spec.AppState.RUNNING,
    ApplicationState.WAITING: spec.AppState.WAITING,
    ApplicationState.COMPLETED: spec.AppState.COMPLETED,
    ApplicationState.KILLED: spec.AppState.KILLED,
    ApplicationState.REJECTED: spec.AppState.REJECTED,
}


def observed(core: Core) -> dict[str, Value]:
    """Return the core's state as all cells of the spec except ``late``, which belongs to the shim."""
    seen: dict[str, Value] = {}
    for application in core.cluster.applications:
        name = application.name
        app = core.applications.get(name)
        seen[f"state[{name}]"] = spec.AppState.NEW.name if app is None else _STATES[app.state].name
        seen[f"asks[{name}]"] = 0 if app is None else len(app.placeholder_asks)
        seen[f"real_asks[{name}]"] = 0 if app is None else len(app.real_asks)
        seen[f"released[{name}]"] = 0 if app is None else _released(core, name)
        for node in core.cluster.nodes:
            here = [] if app is None else [x for x in app.placeholders.values() if x.node == node.name]
            place = f"[{name}, {node.name}]"
            seen["placeholders" + place] = sum(not x.marked for x in here)
            seen["replacing" + place] = sum(x.marked and x.parked is not None for x in here)
            seen["releasing" + place] = sum(x.marked and x.parked is None for x in here)
            seen["reals" + place] = 0 if app is None else sum(x.node == node.name for x in app.reals.values())
    return seen


def _released(core: Core, name: str) -> int:
    """Count the released placeholders: those requested, minus those pending or allocated."""
    app = core.applications[name]
    return sum(count.asked for count in app.groups.values()) - len(app.placeholder_asks) - len(app.placeholders)
