"""Binds the current edition of the yunikorn spec to the reference partition.

The partition makes the core's decisions, and each must be an enabled action (``cycle``). The driver chooses the steps
of the shim, pods and timers, and applies them to both (``happen``). Afterwards both must agree on states, asks,
placeholders, marks, links, counters, timers and usage.

The core handles a removal in one event and the spec in up to four steps, which the follower takes together.
Placeholders are matched to the spec's members by name. The reference does not reproduce upstream's accounting bugs
(``is_followed``). A second resource and the autoscaler are not bound. Only ``replayer.py`` covers node removals and
asynchronous asks.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from model.language import Machine
from model.results.trace import NamedState, Value
from reference.cluster import GangStyle, Limit, Node, Resources
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import QueueConfig
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.shim.restart import anew
from reference.schedulers.yunikorn.current.states import ApplicationState
from specs._support.walking import Call, Divergence, SpecWalk
from specs.yunikorn.current import state as spec
from specs.yunikorn.current.groups import Group
from specs.yunikorn.current.parameters import Style
from specs.yunikorn.parameters import Queues

GROUP = "members"
"""The name of the task group if there is only one."""
UNIT = "vcore"
"""The resource that the spec's units measure."""

CYCLE = (
    "allocate_placeholder",
    "replace_on_same_node",
    "replace_on_other_node",
    "cancel_smaller_placeholder",
    "allocate_real",
)
"""Actions that the core decides on: ``cycle`` takes them."""
REMOVAL = ("node_step", "queue_step", "ask_step")
"""The steps of a removal after the first."""

_REASONS = {
    spec.Reason.REPLACED.name: TerminationType.PLACEHOLDER_REPLACED,
    spec.Reason.TIMEOUT.name: TerminationType.TIMEOUT,
    spec.Reason.PREEMPTED.name: TerminationType.PREEMPTED_BY_SCHEDULER,
    spec.Reason.STOPPED.name: TerminationType.STOPPED_BY_RM,
}
_ENDS = (ApplicationState.COMPLETED, ApplicationState.FAILED, ApplicationState.REJECTED, ApplicationState.EXPIRED)
_MARKS = {reason: name for name, reason in _REASONS.items()}


@dataclass(frozen=True)
class Sizes:
    """The applications and pods of a machine, with the machine's names."""

    members: tuple[str, ...]
    groups: tuple[str, ...]
    queues: tuple[str, ...]
    leaf: Mapping[str, str]
    placeholder: int
    real: int
    style: GangStyle
    async_asks: bool
    repaired: bool

    @classmethod
    def of(cls, machine: Machine) -> Sizes:
        p: Mapping[str, Any] = machine.parameters
        queues = machine.sorts[spec.Queue].names
        turns = len(queues) if Queues(p["queues"]) is Queues.TWO_LEAVES else 1
        return cls(
            machine.sorts[spec.Member].names,
            machine.sorts[Group].names if p["groups"] > 1 else (GROUP,),
            queues,
            {a: queues[i % turns] for i, a in enumerate(machine.sorts[spec.App].names)},
            p["placeholder"],
            p["real"],
            GangStyle.HARD if Style(p["style"]) is Style.HARD else GangStyle.SOFT,
            p["async_asks"],
            p["repaired"],
        )

    def group_of(self, member: str) -> str:
        """Placeholders are assigned to groups in turn."""
        return self.groups[self.members.index(member) % len(self.groups)]


def partition_for(machine: Machine) -> Partition:
    """Build the partition for a machine, using the machine's names."""
    p: Mapping[str, Any] = machine.parameters
    limits = (Limit(users=("user",), resources=Resources({UNIT: p["user_limit"]})),) if p["user_limit"] else ()
    leaf = Resources({UNIT: p["leaf_quota"]}) if p["leaf_quota"] else None
    configs = [
        QueueConfig("root"),
        QueueConfig("root.batch", Resources({UNIT: p["quota"]}), max_applications=p["max_apps"], limits=limits),
        *(QueueConfig(f"root.batch.{q}", leaf, limits=limits) for q in machine.sorts[spec.Queue].names),
    ]
    partition = Partition(configs, PartitionOptions(repaired=p["repaired"]))
    for node in machine.sorts[spec.Node].names:
        partition.add_node(Node(node, Resources({UNIT: p["capacity"]})))
    return partition


class Subject:
    """A partition, with the history that it does not keep.

    ``applications`` includes those that have left. ``marks`` has the reason for each requested release, and ``reals``
    counts the requested real pods.
    """

    def __init__(self, machine: Machine) -> None:
        self.scope = Sizes.of(machine)
        self.partition = partition_for(machine)
        self.applications: dict[str, Application] = {}
        self.marks: dict[tuple[str, str], str] = {}
        self.reals = 0

    def is_followed(self, call: Call) -> bool:
        """Whether the step avoids the upstream accounting bugs that the reference does not reproduce.

        These are the loss of a parked real pod whose placeholder is released for another reason, the completion or
        removal of an application with a parked pod, and the place in maxapplications that an application keeps if it
        ends before it has run.
        """
        app = self.applications.get(call[1][0]) if call[1] else None
        if self.scope.repaired or app is None:
            return True
        if self._may_keep_its_place(app, call[0]):
            return False
        if call[0] == "remove_application":
            return all(pod.link is None or pod.link.node == pod.node for pod in app.placeholders())
        if not call[0].startswith("confirm") or not app.parked():
            return True
        is_replacement = call[0] in ("confirm_on_same_node", "confirm_on_other_node")
        return is_replacement and app.state is not ApplicationState.COMPLETING

    def _may_keep_its_place(self, app: Application, action: str) -> bool:
        parent = self.partition.queues["root.batch"]
        if not parent.config.max_applications or app.id not in parent.slots.allocating_accepted:
            return False
        is_ending = app.state in (ApplicationState.FAILING, ApplicationState.COMPLETING)
        ends_it = action in ("confirm_removal", "completing_timeout")
        return action == "remove_application" or (is_ending and ends_it)

    # --- applying the spec's actions to the partition ---

    def tell(self, call: Call, before: NamedState) -> bool:
        """Apply a step of the shim, pods or timers from the state ``before``. Return False if the core ignores it."""
        name, (a, *rest) = call[0], call[1] or ("",)
        core = self.partition
        match name:
            case "accept_application" | "reject_application":
                core.add_application(self._application(a))
                if a in core.applications:
                    self.applications[a] = core.applications[a]
            case "ask_for_placeholders" if not self.scope.async_asks:
                for member in self.scope.members:
                    if before[f"task[{a}, {member}]"] == spec.Task.PENDING.name:
                        self._ask_for_placeholder(a, member)
            case "take_ask":
                self._ask_for_placeholder(a, rest[0])
            case "ask_for_real_pod":
                self.reals += 1
                size = Resources({UNIT: self.scope.real})
                core.update_allocation(Allocation(f"{a}/real{self.reals}", a, size, "", rest[0] if rest else GROUP))
            case "finish_pod":
                reals = (r for r in self.applications[a].allocations.values() if not r.placeholder)
                pod = next((r for r in reals if r.node == rest[0]), None)
                if pod is None:
                    raise Divergence(f"in the core no real pod of {a} is on {rest[0]}")
                core.release(AllocationRelease(a, pod.key, TerminationType.STOPPED_BY_RM))
            case "placeholder_timeout":
                _must(core.fire_placeholder_timer(a), f"no placeholder timer of {a} runs")
            case "completing_timeout":
                _must(core.fire_state_timer(a), f"no timer of {a} runs")
            case "preempt_placeholder":
                _must(core.preempt(a, f"{a}/{rest[0]}"), f"{rest[0]} of {a} cannot be preempted")
            case "remove_application":
                core.remove_application(a)
            case "restart":
                self._restart(before)
            case "update_configuration":
                self._raise_limits()
            case _ if (name.startswith("confirm_") and name != "confirm_again") or name == "ignore_confirmation":
                why = _REASONS[str(before[f"confirm[{a}, {rest[0]}]"])]
                core.release(AllocationRelease(a, f"{a}/{rest[0]}", why))
            case _:
                return False
        return True

    def _ask_for_placeholder(self, a: str, member: str) -> None:
        size = Resources({UNIT: self.scope.placeholder})
        self.partition.update_allocation(Allocation(f"{a}/{member}", a, size, "", self.scope.group_of(member), True))

    def _restart(self, before: NamedState) -> None:
        """Recover the live applications and their bound pods, oldest first, in a new partition."""
        old, self.partition = self.partition, anew(self.partition)
        self.marks.clear()
        for a, app in old.applications.items():
            self.partition.add_application(self._application(a))
            self.applications[a] = self.partition.applications[a]
            for pod in sorted(app.allocations.values(), key=lambda pod: not pod.placeholder):
                if not pod.placeholder or before[f"task[{pod.key.replace('/', ', ')}]"] == spec.Task.BOUND.name:
                    self.partition.update_allocation(pod.message())
        for node in old.nodes.index:
            self.partition.drain_node(node, schedulable=True)

    def _raise_limits(self) -> None:
        """Raise every limit by one unit."""
        for name, queue in self.partition.queues.items():
            limits = tuple(replace(x, resources=x.resources + Resources({UNIT: 1})) for x in queue.config.limits)
            self.partition.set_config(name, limits=limits)

    def _application(self, name: str) -> AddApplication:
        ask = Resources({UNIT: len(self.scope.members) * self.scope.placeholder})
        return AddApplication(name, f"root.batch.{self.scope.leaf[name]}", ask, self.scope.style, 60_000, "user")

    def listen(self) -> list[tuple[str, str]]:
        """Consume the core's messages. Return the placeholders that it released as too small."""
        cancelled: list[tuple[str, str]] = []
        for message in self.partition.drain_outbox():
            if not isinstance(message, AllocationResponse):
                continue
            for release in message.released:
                a, _, member = release.key.partition("/")
                if member in self.scope.members and release.type in _MARKS:
                    self.marks[a, member] = _MARKS[release.type]
                    if release.message.startswith("cancel placeholder"):
                        cancelled.append((a, member))
        return cancelled

    # --- comparing ---

    def observed(self, shown: NamedState) -> dict[str, Value]:
        """Return the partition's state as cells of the spec, whose own state is ``shown``."""
        seen: dict[str, Value] = {}
        core = self.partition
        for a, app in self.applications.items():
            # A removed application has no state. An expired one ended days earlier.
            if not shown[f"removed[{a}]"]:
                expired = shown[f"core[{a}]"] == spec.Core.EXPIRED.name and app.state in _ENDS
                seen[f"core[{a}]"] = spec.Core.EXPIRED.name if expired else app.state.value.upper()
                seen[f"completing_timer[{a}]"] = (
                    app.state is ApplicationState.COMPLETING and app.state_timer is not None
                )
            seen[f"placeholder_timer[{a}]"] = (spec.Timer.OFF if app.placeholder_timer is None else spec.Timer.ON).name
            for group in self.scope.groups:
                of, data = f"[{a}]" if group == GROUP else f"[{a}, {group}]", app.data_of(group)
                seen[f"real_asks{of}"] = sum(not r.placeholder and r.task_group == group for r in app.waiting)
                seen |= {f"count{of}": data.count, f"replaced{of}": data.replaced, f"timed_out{of}": data.timed_out}
            for node in core.nodes.index:
                reals = [r for r in app.allocations.values() if not r.placeholder]
                seen[f"reals[{a}, {node}]"] = sum(r.node == node for r in reals)
            for member in self.scope.members:
                asked = shown[f"placeholder[{a}, {member}]"] != spec.Placeholder.NONE.name
                seen |= self._member(a, app, member, asked)
        for node in core.nodes.index:
            seen[f"node_used[{node}]"] = core.used_on(node).amount(UNIT)
        for queue in self.scope.queues:
            seen[f"leaf_used[{queue}]"] = core.queues[f"root.batch.{queue}"].allocated.amount(UNIT)
        seen["parent_used"] = core.queues["root.batch"].allocated.amount(UNIT)
        user = core.users.users.get("user")
        seen["user_used"] = user.usage["root"].amount(UNIT) if user is not None and user.usage else 0
        seen["running_apps"] = core.queues["root.batch"].slots.running
        return seen

    def _member(self, a: str, app: Application, member: str, asked: bool) -> dict[str, Value]:
        key = f"{a}/{member}"
        here: Request | None = app.allocations.get(key)
        pending = any(r.key == key for r in app.waiting)
        there = here is not None or pending
        status = spec.Placeholder.ALLOCATED if here else spec.Placeholder.PENDING if pending else spec.Placeholder.GONE
        seen: dict[str, Value] = {
            f"placeholder[{a}, {member}]": (status if there or asked else spec.Placeholder.NONE).name
        }
        marked = here is not None and (here.released or here.preempted)
        seen[f"mark[{a}, {member}]"] = self.marks[a, member] if marked else spec.Reason.NONE.name
        for node in self.partition.nodes.index:
            seen[f"placed[{a}, {member}, {node}]"] = here is not None and here.node == node
            link = here.link if here is not None else None
            seen[f"linked[{a}, {member}, {node}]"] = link is not None and link.node == node
        return seen


class Follower(SpecWalk):
    """Follows a partition in the spec, and raises Divergence at the first difference."""

    code = "core"

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self.subject = Subject(machine)

    @property
    def partition(self) -> Partition:
        return self.subject.partition

    def options(self) -> Iterator[Call]:
        """Return the enabled steps that the core does not decide and that the reference follows."""
        for call in self.walked.instances:
            if call[0] not in (*CYCLE, *REMOVAL) and self.is_enabled(call) and self.subject.is_followed(call):
                yield call

    def happen(self, call: Call) -> None:
        """Apply a step of the shim, pods or timers to both."""
        before = self.shown()
        self.fire(call)
        while (
            rest := next((c for c in self.walked.instances if c[0] in REMOVAL and self.is_enabled(c)), None)
        ) is not None:
            self.fire(rest)
        self.subject.tell(call, before)
        self.subject.listen()
        self.compare(_text(call), self.subject.observed(self.shown()))

    def cycle(self) -> bool:
        """Run one scheduling cycle. Return False if it did nothing."""
        result = self.partition.schedule()
        cancelled = self.subject.listen()
        for app, member in cancelled:
            self.fire(("cancel_smaller_placeholder", (app, member)))
        if result is not None:
            self.fire(call_of(result))
        self.compare(f"cycle: {result}", self.subject.observed(self.shown()))
        return result is not None or bool(cancelled)


def _must(done: bool, message: str) -> None:
    if not done:
        raise Divergence(f"in the core {message}")


def call_of(result: Result) -> Call:
    """Return the action for a cycle's result."""
    request = result.request
    a, _, member = request.key.partition("/")
    if result.type is ResultType.REPLACED and request.link is not None:
        _, _, member = request.link.key.partition("/")
        if request.link.node == result.node:
            return ("replace_on_same_node", (a, member, result.node))
        return ("replace_on_other_node", (a, member, request.link.node, result.node))
    if request.placeholder:
        return ("allocate_placeholder", (a, member, result.node))
    return ("allocate_real", (a, result.node, *({request.task_group} - {GROUP})))


def _text(call: Call) -> str:
    return f"{call[0]}({', '.join(call[1])})"
