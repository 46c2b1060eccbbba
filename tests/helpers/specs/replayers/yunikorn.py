"""Replays the runs of the design edition on the reference core: the converse of ``binding.py``.

The core's methods take the placeholder and node as arguments, so the core must accept every step of the spec. A
temporary cordon makes a node reject a real pod. The core completes an application with its last confirmed release, and
the spec in a separate action. The spec's steps in between are excused.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import ClassVar, Final

from model.language import Machine
from model.results.trace import NamedState, Value
from reference.cluster import Application, Cluster, Constraints, Node, Queue, Resources
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Outcome, Record
from reference.schedulers.yunikorn.options import Options
from reference.schedulers.yunikorn.partition_state import NotEnabledError
from reference.schedulers.yunikorn.state import Allocation, ApplicationState, Ask
from specs._support.walking import Call, Divergence
from specs.yunikorn import design as spec
from specs.yunikorn.conformance.binding import GROUP, observed, subject_for
from tests.helpers.specs.replayers.replaying import Excused
from tests.helpers.specs.replayers.yunikorn_snapshot import Snapshot

CLOSED = "completed with the last release"


class Replayer:
    """Performs a machine's steps on a core."""

    code = "core"
    excuses: ClassVar[Mapping[str, str]] = {
        CLOSED: "the core completes an application with its last confirmed release: no late ask finds it waiting"
    }

    def __init__(self, machine: Machine) -> None:
        self.subject = subject_for(machine)

    def start(self) -> Core:
        return Core(self.subject.cluster, self.subject.options)

    def perform(self, subject: Core, call: Call, before: NamedState, after: NamedState) -> Core | Excused:
        name, (a, *where) = call
        if _completed_early(subject, a, before):
            return subject if name == "complete" else Excused(CLOSED)
        core = Snapshot(subject, FIXED).restore()
        try:
            _made(core, name, a, where)
        except NotEnabledError as error:
            raise Divergence(f"the core does not take this step: {error}") from None
        return core

    def observed(self, subject: Core, shown: NamedState) -> Mapping[str, Value]:
        """Return the core's state, except for an application that completed one step before the spec's."""
        seen = observed(subject)
        for name in subject.applications:
            if _completed_early(subject, name, shown):
                seen[f"state[{name}]"] = spec.AppState.WAITING.name
        return seen

    def key(self, subject: Core) -> Hashable:
        return fingerprint(subject)


def _completed_early(core: Core, name: str, shown: NamedState) -> bool:
    """Whether the core has completed it with its last confirmed release, and the spec has yet to."""
    app = core.applications.get(name)
    if app is None or app.state is not ApplicationState.COMPLETED or not app.being_cleaned:
        return False
    left = any(shown[f"{x}[{name}, {n}]"] for x in ("placeholders", "replacing", "releasing") for n in core.nodes.index)
    return not left and shown[f"state[{name}]"] == spec.AppState.WAITING.name


def _made(core: Core, name: str, a: str, where: Sequence[str]) -> None:
    """Make the core take one step. Raise Divergence if its result differs from the action's."""
    match name:
        case "reject_fair" | "reject_oversized":
            _is(core.submit(a), Outcome.REJECTED)
        case "submit":
            _is(core.submit(a), Outcome.DONE)
            core.ask_placeholders(a, GROUP)
        case "allocate_placeholder":
            core.allocate_placeholder(a, GROUP, where[0])
        case "replace":
            asked = core.ask_real(a, GROUP)
            core.start_replacement(a, asked.event.key, where[0])
        case "replace_pending":
            core.start_replacement(a, _pending(core, a), where[0])
        case "allocate_real":
            core.allocate_real(a, _pending(core, a), where[0])
        case "ask_late":
            core.ask_real(a, GROUP)
        case "confirm_ask_release":
            core.confirm_ask_release(a, _first(core.applications[a].placeholder_asks, "placeholder ask"))
        case "finish_pod":
            core.finish_pod(a, _on(core.applications[a].reals.values(), where[0]))
        case "placeholder_timeout":
            core.placeholder_timeout(a)
        case "clean_up" | "complete":
            record = core.waiting_timeout(a)
            if bool(record.releases) != (name == "clean_up"):
                raise Divergence(f"the core marks {len(record.releases)} placeholders")
        case "confirm_release":
            _is(core.confirm_release(a, _marked(core, a, where[0], parked=False)), Outcome.REMOVED)
        case "confirm_on_same_node" | "confirm_on_other_node" | "confirm_unschedulable":
            _confirm_replacement(core, name, a, where)
        case _:
            advice = "add it to tests/helpers/specs/replayers/yunikorn.py"
            raise ValueError(f"{name} is not an action that this replayer supports; {advice}")


def _confirm_replacement(core: Core, name: str, a: str, where: Sequence[str]) -> None:
    """Confirm a replacement on the spec's node by cordoning all others."""
    key = _marked(core, a, where[0], parked=True)
    match name, *where:
        case "confirm_on_same_node", node:
            _is(core.confirm_release(a, key), Outcome.SAME_NODE)
        case "confirm_on_other_node", node, other:
            with _cordoned(core, {*core.nodes.index} - {other}):
                record = _is(core.confirm_release(a, key), Outcome.OTHER_NODE)
            if record.to_node != other:
                raise Divergence(f"the core takes {record.to_node}")
        case "confirm_unschedulable", node:
            with _cordoned(core, {node}):
                _is(core.confirm_release(a, key), Outcome.UNSCHEDULABLE)
        case _:
            raise ValueError(f"{name} is not an action that this replayer supports")


@contextmanager
def _cordoned(core: Core, nodes: set[str]) -> Iterator[None]:
    for node in nodes:
        core.cordon(node)
    yield
    for node in nodes:
        core.uncordon(node)


def _is(record: Record, outcome: Outcome) -> Record:
    if record.outcome is not outcome:
        raise Divergence(f"in the core it is {record}")
    return record


def _pending(core: Core, a: str) -> int:
    return _first(core.applications[a].real_asks, "real ask")


def _first(asks: Mapping[int, object], what: str) -> int:
    for key in asks:
        return key
    raise Divergence(f"the core has no pending {what}")


def _on(pods: Iterable[Allocation], node: str) -> int:
    for pod in pods:
        if pod.node == node:
            return pod.key
    raise Divergence(f"the core has no such pod on {node}")


def _marked(core: Core, a: str, node: str, parked: bool) -> int:
    placeholders = core.applications[a].placeholders.values()
    return _on((p for p in placeholders if p.marked and (p.parked is not None) == parked), node)


# --- copies and keys of a core ---


FIXED: Final = frozenset((Application, Cluster, Constraints, Node, Options, Queue, Resources, Ask))
"""Types that a core never modifies."""


def fingerprint(core: Core) -> Hashable:
    """Return the state that determines a core's future, with its sums and queues but without pod keys."""
    applications = tuple(
        None if app is None else (
            app.state,
            app.being_killed,
            app.being_cleaned,
            len(app.placeholder_asks),
            tuple(key in app.unschedulable for key in app.real_asks),  # in the order in which they are tried
            tuple((g.asked, g.allocated, g.replaced, g.timed_out, g.reals_asked) for g in app.groups.values()),
            tuple(sorted((p.node, p.marked, p.parked is not None) for p in app.placeholders.values())),
            tuple(sorted(p.node for p in app.reals.values())),
        )
        for app in map(core.applications.get, (a.name for a in core.cluster.applications))
    )  # fmt: skip
    queues = tuple(
        (
            _amounts(queue.used),
            _amounts(queue.owed),
            queue.begun,
            tuple(tuple(app.name for app in line) for line in (queue.reserving, queue.started, queue.placing)),
        )
        for queue in core.queues.states.values()
    )
    nodes = tuple((name in core.nodes.cordoned, _amounts(core.nodes.free(name))) for name in core.nodes.index)
    return applications, queues, nodes, max(core.times_released.values(), default=0)


def _amounts(sums: Mapping[str, int]) -> Hashable:
    return tuple(sorted(item for item in sums.items() if item[1]))
