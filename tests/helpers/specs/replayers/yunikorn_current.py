"""Replays the runs of the current edition on the reference partition: the converse of ``binding.py``.

For one cycle, predicates reject every pod and node except the spec's choice. Upstream iterates over a map of
placeholders, so any may come first. The spec splits some atomic events of the core: a removal into up to four steps, a
node removal pod by pod, and the release of undersized placeholders one by one. The states are compared once the spec
has caught up, and core actions in between are excused.
"""

import functools
from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field, replace
from typing import ClassVar, Final

from model.language import Machine
from model.results.trace import NamedState, Value
from reference.cluster import Constraints, Limit, Node, Resources
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.messages import AddApplication, Allocation
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import QueueConfig
from specs._support.walking import Call, Divergence
from specs.yunikorn.current import state as spec
from tests.helpers.specs.replayers.replaying import Excused
from tests.helpers.specs.replayers.yunikorn_current_binding import CYCLE, REMOVAL, UNIT, Sizes, Subject, call_of
from tests.helpers.specs.replayers.yunikorn_snapshot import Snapshot

NODE: Final = ("remove_placeholder_of_node", "remove_real_pod_of_node", "unpark_real_pod_of_node", "node_removed")
"""The removal of a node, after its first step."""
FIXED: Final = frozenset(
    (AddApplication, Allocation, Constraints, Limit, Node, PartitionOptions, QueueConfig, Resources, spec.Core)
)
"""Types that a partition never modifies."""

ONE_EVENT: Final = "removal in one event"
GIVEN_UP: Final = "given up together"
FINDING: Final = "accounting bug"
FIRST_ASK: Final = "oldest ask only"
LEFT_OUT: Final = "left out"


@dataclass(frozen=True, eq=False)
class Made:
    """A partition after some steps of the spec.

    ``removed``: the pods that the spec has taken off a node being removed, in order. ``given_up``: placeholders that
    the core has released and the spec has not yet.
    """

    subject: Subject
    removed: tuple[Call, ...] = ()
    given_up: frozenset[tuple[str, str]] = field(default_factory=frozenset)

    def copy(self) -> Subject:
        """Return an independent copy."""
        return self._snapshot.restore()

    @functools.cached_property
    def _snapshot(self) -> Snapshot[Subject]:
        return Snapshot(self.subject, FIXED)


class Replayer:
    """Performs a machine's steps on a partition."""

    code = "core"
    excuses: ClassVar[Mapping[str, str]] = {
        ONE_EVENT: "the core removes a pod or a node atomically",
        GIVEN_UP: "a cycle first releases all placeholders that are too small",
        FINDING: "upstream's accounting is wrong here (see the findings), and the reference's is not",
        FIRST_ASK: "the core tries another node only for the oldest real ask that has a placeholder",
        LEFT_OUT: "the reference has no autoscaler, and no time between a timer and its handler",
    }
    left_out: ClassVar[tuple[str, ...]] = ("tell_autoscaler", "placeholder_timer_expires")

    def __init__(self, machine: Machine) -> None:
        self.machine = machine

    def start(self) -> Made:
        return Made(Subject(self.machine))

    def perform(self, subject: Made, call: Call, before: NamedState, after: NamedState) -> Made | Excused:
        name = call[0]
        if name in self.left_out:
            return Excused(LEFT_OUT)
        if name in REMOVAL:
            return subject
        if name in NODE:
            return _node_step(subject, call)
        if name == "cancel_smaller_placeholder" and call[1] in subject.given_up:
            return replace(subject, given_up=subject.given_up - {call[1]})
        if not subject.subject.is_followed(call):
            return Excused(FINDING)
        made = subject.copy()
        if name in CYCLE:
            if _is_removing(before):
                return Excused(ONE_EVENT)
            return Excused(GIVEN_UP) if subject.given_up else _cycle(made, call)
        if not made.tell(call, before):
            return subject
        made.listen()
        if _is_removing(before):
            return Excused(ONE_EVENT)
        return Excused(GIVEN_UP) if subject.given_up else Made(made)

    def observed(self, subject: Made, shown: NamedState) -> Mapping[str, Value]:
        """Return the partition's state, or nothing during a removal."""
        if _is_removing(shown):
            return {}
        seen = subject.subject.observed(shown)
        return {
            cell: value for cell, value in seen.items() if cell not in {f"mark[{a}, {p}]" for a, p in subject.given_up}
        }

    def key(self, subject: Made) -> Hashable:
        return subject.removed, subject.given_up, fingerprint(subject.subject)


def _is_removing(shown: NamedState) -> bool:
    """Whether the spec has begun a removal that the core does at once."""
    return any(value for cell, value in shown.items() if cell.startswith(("due_", "leaving[")))


def _node_step(subject: Made, call: Call) -> Made:
    """Take one step of a node removal. At the last one, the core removes the pods in the spec's order."""
    removed = (*subject.removed, call)
    if call[0] != "node_removed":
        return replace(subject, removed=removed)
    made = subject.copy()
    (node,) = call[1]
    on_it = made.partition.on_node[node]
    ordered = [_taken(list(on_it.values()), step, removed[:i]) for i, step in enumerate(removed[:-1])]
    if len(ordered) != len(on_it):
        raise Divergence(f"the core has {len(on_it)} pods on {node}")
    made.partition.on_node[node] = {request.id: request for request in ordered}
    made.partition.remove_node(node)
    made.listen()
    return Made(made)


def _taken(on_it: list[Request], step: Call, earlier: tuple[Call, ...]) -> Request:
    """Return the pods that the spec removes from a node in ``step``."""
    name, (a, *rest) = step
    if name == "remove_placeholder_of_node":
        found = [r for r in on_it if r.placeholder and r.id == (a, f"{a}/{rest[0]}")]
    elif name == "unpark_real_pod_of_node":
        found = [r for r in on_it if r.link is not None and r.link.key == f"{a}/{rest[0]}"]
    else:
        alike = [r for r in on_it if not r.placeholder and r.link is None and r.application == a]
        found = alike[earlier.count(step) :]
    if not found:
        raise Divergence(f"the core has no match for {name}({', '.join(step[1])})")
    return found[0]


# --- the scheduling cycle ---


def _cycle(made: Subject, call: Call) -> Made | Excused:
    """Run one cycle in which predicates accept only what ``call`` chooses."""
    partition = made.partition
    _lets_through(partition, made.scope, call)
    result = partition.schedule()
    partition.steering.predicates = None
    cancelled = frozenset(made.listen())
    if call[0] == "cancel_smaller_placeholder":
        if call[1] not in cancelled:
            raise Divergence("the core does not release it")
        return Made(made, given_up=cancelled - {(call[1][0], call[1][1])})
    if cancelled:
        return Excused(GIVEN_UP)
    if result is None and call[0] == "replace_on_other_node" and _other_group_is_first(made, *call[1][:2]):
        return Excused(FIRST_ASK)
    if result is None:
        raise Divergence("the core finds nothing to do")
    found = call_of(result)
    if found != call:
        raise Divergence(f"the core does {found[0]}({', '.join(found[1])})")
    return Made(made)


def _other_group_is_first(made: Subject, a: str, member: str) -> bool:
    app = made.applications[a]
    free = {each.task_group for each in app.placeholders() if not (each.released or each.preempted)}
    asking = [each.task_group for each in app.waiting if not each.placeholder and each.task_group in free]
    group = made.scope.group_of(member)
    return group in asking and asking[0] != group


def _lets_through(partition: Partition, scope: Sizes, call: Call) -> None:
    name, (a, *rest) = call
    node = rest[0] if name == "allocate_real" else rest[-1]
    groups = [scope.group_of(rest[0])] if name != "allocate_real" else rest[1:] or scope.groups

    def chosen(request: Request, where: str) -> bool:
        if name == "cancel_smaller_placeholder" or request.application != a or where != node:
            return False
        if request.task_group not in groups:
            return False
        return request.key == f"{a}/{rest[0]}" if name == "allocate_placeholder" else not request.placeholder

    partition.steering.predicates = chosen
    partition.progress.epoch += 1
    if name.startswith("replace_"):
        app = partition.applications[a]
        first = f"{a}/{rest[0]}"
        app.allocations = dict(sorted(app.allocations.items(), key=lambda item: item[0] != first))


# --- keys of subjects ---


def fingerprint(subject: Subject) -> Hashable:
    """Return the state that determines a partition's future, up to the order of interchangeable pods."""
    partition = subject.partition
    applications = tuple(
        (
            a,
            app.state,
            partition.applications.get(a) is app,
            app.state_timer is None,
            app.placeholder_timer is None,
            app.given_up,
            tuple(each.task_group for each in app.waiting if not each.placeholder),
            tuple(sorted((group, d.count, d.timed_out, d.replaced) for group, d in app.placeholder_data.items())),
            tuple(sorted(map(_request, app.requests.values()))),
            tuple(sorted(map(_request, app.allocations.values()))),
        )
        for a, app in sorted(subject.applications.items())
    )
    nodes = tuple(sorted((n, partition.used_on(n).amount(UNIT)) for n in partition.nodes.index))
    queues = tuple(
        (q.slots.running, tuple(sorted(q.slots.allocating_accepted)), q.allocated) for q in partition.queues.values()
    )
    return applications, nodes, queues, tuple(sorted(subject.marks.items()))


def _request(request: Request) -> tuple[object, ...]:
    """Return the key of a request. Real pods are anonymous."""
    link = request.link
    return (
        request.key if request.placeholder else request.task_group,
        request.node,
        request.allocated,
        request.released,
        request.preempted,
        "" if link is None else link.key if link.placeholder else link.node,
    )
