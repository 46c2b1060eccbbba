"""Replays the runs of the ray spec on the reference autoscaler.

The spec chooses which rows change first, which nodes are idle and which rows time out, but the program is
deterministic. So a subject is the set of all program runs ("ways") that match so far. When the spec begins a loop, each
way runs a whole loop for every choice of idle nodes and timeouts. A way survives if it makes the spec's changes, by row
and phase, and no others. A new instance's row stays undecided until a step determines it.

Only each row's own sequence of changes is compared, not the order between rows.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar, Final

from model.language import Machine
from model.results.trace import NamedState, Value
from specs._support.walking import Call, Divergence
from specs.ray.conformance.binding import scope_of
from specs.ray.conformance.steps import actions_for, phase_of
from specs.ray.design import Loop, Node, Order
from specs.ray.life_cycle import COUNTED, Status
from tests.helpers.specs.replayers.ray_branching import BranchingWorld
from tests.helpers.specs.replayers.replaying import Excused

_REST: Final = Loop.REST.name
_FREE: Final = frozenset(status.name for status in COUNTED)
_CHOSEN: Final[Mapping[str, Sequence[str]]] = {
    "oldest_launch": ("launch",),
    "oldest_request": ("allocated",),
    "over_maximum": ("cancel_queued", "terminate_unstarted", "drain_over_maximum"),
}
"""Reasons for steps that the spec takes on any row, and Ray only in a fixed order."""


@dataclass(frozen=True)
class Way:
    """A world after the spec's current loop.

    ``left`` has each instance's changes that the spec has yet to take, and ``error`` says why the loop then ends early.
    ``is_cut``: the error was injected, so this way justifies only ``abort_loop``.
    """

    world: BranchingWorld
    left: Mapping[str, tuple[Status, ...]] = field(default_factory=dict)
    error: str = ""
    is_cut: bool = False

    def key(self) -> Hashable:
        """Return a key that is equal for equivalent ways."""
        return (
            self.world.key(),
            tuple(sorted((i, tuple(s.name for s in left)) for i, left in self.left.items())),
            self.error,
            self.is_cut,
        )

    def shown(self, loop: Value) -> Mapping[str, Value]:
        """Return the spec's cells. Orders are included only between loops, because this loop already gave all."""
        seen = self.world.observed({instance: len(left) for instance, left in self.left.items()})
        return seen | self.world.shown_orders() if loop == _REST else seen

    def begun(self, errors: bool) -> Iterator[Way]:
        """Return every possible next loop."""
        for world, ran, is_cut in self.world.loops(errors):
            left: dict[str, tuple[Status, ...]] = {}
            for change in ran.changes:
                left[change.instance] = (*left.get(change.instance, ()), change.target)
            yield Way(world, left, ran.error, is_cut)

    def stepped(self, action: str, row: str) -> Iterator[Way]:
        """The ways in which the row's next change is ``action``."""
        for instance, left in self.left.items():
            mine = self.world.row.get(instance)
            if action not in actions_for(self._status(instance), left[0]) or not self.world.may_be(instance, row):
                continue
            if mine == row or mine is None:
                yield Way(self.world.with_rows({instance: row}), self._without(instance), self.error, self.is_cut)
            elif action == "allocated":
                other = self.world.instance_of(row)
                yield Way(
                    self.world.with_rows({instance: row, other: mine}), self._without(instance), self.error, self.is_cut
                )

    def overtaking(self, row: str, shown: NamedState) -> Iterator[Way]:
        """The way in which the row gets another row's instance. Its own launch is lost if the spec has lost it."""
        instance = self.world.instance_of(row)
        if self.left.get(instance, (None,))[0] is not Status.ALLOCATED:
            return
        world = self.world.copy()
        for other, other_row in world.row.items():
            is_waiting = shown[f"status[{other_row}]"] == Status.REQUESTED.name and other not in self.left
            if is_waiting and shown[f"order[{other_row}]"] == Order.NONE.name:
                world.orders.pop(other, None)
        yield Way(world, self._without(instance), self.error, self.is_cut)

    def fails_overtaken_row(self, shown: NamedState) -> bool:
        """Whether the loop fails a row that has no error in the spec. Within one request, Ray passes an error on."""
        failing = [self.world.row[i] for i, left in self.left.items() if left[0] is Status.ALLOCATION_FAILED]
        return any(shown[f"order[{row}]"] == Order.NONE.name for row in failing)

    def has_other(self, actions: Sequence[str], row: str) -> bool:
        """Whether another row's next change may be one of ``actions``."""
        changing = [i for i, left in self.left.items() if set(actions) & set(actions_for(self._status(i), left[0]))]
        return any(self.world.row.get(instance, row) != row for instance in changing)

    def is_unheard(self, row: str) -> bool:
        """Whether the row still waits because its launch error named another request."""
        instance = self.world.instance_of(row)
        return instance in self.world.unheard and instance not in self.left

    def fails_in_another_group(self, row: str) -> bool:
        """Whether the loop saw the row's request fail for another worker group."""
        mine = self.world.managed(self.world.instance_of(row))
        same = (e for e in self.world.instances.values() if e.launch_request == mine.launch_request)
        return any(e.type != mine.type and self.world.status(e.id) is Status.ALLOCATION_FAILED for e in same)

    def has_ended(self, row: str = "") -> bool:
        """Whether an error ends the loop before its next change, or its next change of the row."""
        rows = {self.world.row.get(instance, "") for instance in self.left}
        return bool(self.error) and not (rows & {row} if row else rows)

    def is_new(self, row: str) -> bool:
        """Whether the row entered its state in this loop."""
        instance = self.world.instance_of(row)
        return self.world.since(instance, len(self.left.get(instance, ())))[1] == self.world.now_ms

    def is_late(self) -> bool:
        """Whether a row has yet to time out that entered its state no later than one that did in this loop."""
        was_stuck: dict[Status, int] = {}
        for instance in self.world.row:
            for status, since, to in self.world.moves(instance, len(self.left.get(instance, ()))):
                if Loop.STUCK in {phase_of(action) for action in actions_for(status, to)}:
                    was_stuck[status] = max(since, was_stuck.get(status, since))
        still = [
            self.world.since(instance, len(left))
            for instance, left in self.left.items()
            if not self._leaves(instance, Loop.STUCK)
        ]
        return any(at <= was_stuck.get(status, -1) for status, at in still)

    def leaves(self, loop: Loop) -> bool:
        """Whether nothing is left to do in that phase."""
        return all(self._leaves(instance, loop) for instance in self.left)

    def _leaves(self, instance: str, loop: Loop) -> bool:
        phases = {phase_of(action) for action in actions_for(self._status(instance), self.left[instance][0])}
        return any(self._order(phase) > self._order(loop) for phase in phases)

    def lacks_a_row(self, absent: Sequence[str]) -> bool:
        """Whether the loop still creates an instance that fits none of the ``absent`` rows."""
        new = (instance for instance in self.left if self._status(instance) is None)
        return any(not any(self.world.may_be(instance, row) for row in absent) for instance in new)

    def goes_on_in_another_group(self, row: str) -> bool:
        """Whether the loop has created an instance, and creates another in a different group than the row's."""
        return self.lacks_a_row([row]) and any(self.is_new(each) for each in self.world.row.values())

    def _status(self, instance: str) -> Status | None:
        return self.world.status(instance, len(self.left.get(instance, ())))

    def _without(self, instance: str) -> dict[str, tuple[Status, ...]]:
        left = {**self.left, instance: self.left[instance][1:]}
        return {i: changes for i, changes in left.items() if changes}

    def _order(self, phase: Loop) -> int:
        return self.world.phases.index(phase)


def _may_pack(shown: NamedState, row: str) -> bool:
    """Whether Ray's scheduler may pack the pending demand on the row's node or on another free one."""
    others = {cell[7:-1]: value for cell, value in shown.items() if cell.startswith("status[") and cell[7:-1] != row}
    free = [name for name, status in others.items() if status in _FREE and shown[f"node[{name}]"] != Node.BUSY.name]
    return bool(free) and bool(shown["pending"] or shown["constraint"])


def _excuse_of_abort(made: Sequence[Way], differing: Sequence[str]) -> str:
    if not made:
        return "whole_updates"
    return "errors_lost" if all(each.endswith("spec FAILED, Ray NONE") for each in differing) else ""


def _excuse_of_next_phase(ways: Ways, before: NamedState) -> str:
    if before["loop"] == Loop.STUCK.name and any(way.is_late() for way in ways):
        return "older_first"
    absent = [cell[7:-1] for cell, value in before.items() if value == Status.ABSENT.name]
    return "no_row" if any(way.lacks_a_row(absent) for way in ways) else ""


Ways = tuple[Way, ...]


class RayReplayer:
    """Replays a machine with atomic loops on the reference autoscaler."""

    code = "Ray"
    excuses: ClassVar[Mapping[str, str]] = {
        "no_row": "Ray replaces an ended record in the same loop; the spec frees its slot only in the next",
        "unheard_error": "Ray assigns an instance to the oldest request and ignores that request's launch error; "
        "the request that launched the instance keeps waiting",
        "older_first": "if a record times out, so do all records that have been in the same state as long",
        "packing": "Ray's scheduler chooses which free node is kept for a pending job",
        "oldest_launch": "instances are launched in the order in which they were queued",
        "oldest_request": "the oldest request gets the instance",
        "over_maximum": "instances over the maximum are chosen in Ray's termination order",
        "at_once": "with timers=free, the spec lets a record time out in the loop in which it changed state",
        "ends_early": "Ray aborts this loop with an error",
        "one_group_first": "Ray fills one of two identical worker groups before it uses the other",
        "last_error_only": "if one request fails for two worker groups, Ray 2.48 sees only the last error",
        "whole_updates": "Ray applies updates atomically and in a fixed order, so an error cannot interrupt one",
        "errors_lost": "errors reported to an aborted loop are lost (see the findings)",
    }

    def __init__(self, machine: Machine) -> None:
        self._machine = machine

    def start(self) -> Ways:
        """Return a cluster whose head the autoscaler has found."""
        return (Way(BranchingWorld(self._machine)),)

    def perform(self, subject: Ways, call: Call, before: NamedState, after: NamedState) -> Ways | Excused:
        """Return the ways that take this step."""
        made, why = self._made(subject, call, before, after)
        shown: list[Way] = []
        for way in made:
            differing = [
                f"{cell}: spec {after[cell]}, Ray {v}"
                for cell, v in way.shown(after["loop"]).items()
                if after[cell] != v
            ]
            if differing:
                why.extend(differing)
            else:
                shown.append(way)
        if all(way.is_cut for way in shown):
            if call[0] == "abort_loop":
                reason = _excuse_of_abort(made, why)
            else:
                reason = self._excuse(tuple(way for way in subject if not way.is_cut), call, before)
            if reason:
                return Excused(reason)
            raise Divergence("; ".join(dict.fromkeys(why)) or "no Ray loop takes this step")
        return tuple({way.key(): way for way in shown}.values())

    def _excuse(self, ways: Ways, call: Call, before: NamedState) -> str:
        """Return the reason why no way takes this step, or an empty string."""
        action, arguments = call
        for reason, alike in _CHOSEN.items():
            if action in alike and any(way.has_other(alike, arguments[0]) for way in ways):
                return reason
        if action == "next_phase":
            reason = _excuse_of_next_phase(ways, before)
        else:
            reason = self._excuse_of_row(ways, call, before)
        if not reason and before["loop"] != _REST and any(way.has_ended(*arguments) for way in ways):
            return "ends_early"
        return reason

    def _excuse_of_row(self, ways: Ways, call: Call, before: NamedState) -> str:
        action, arguments = call
        if action.endswith("timed_out") and any(way.is_new(arguments[0]) for way in ways):
            return "at_once"
        if action == "launch_failed":
            if any(way.is_unheard(arguments[0]) for way in ways):
                return "unheard_error"
            if not scope_of(self._machine).current and any(way.fails_in_another_group(arguments[0]) for way in ways):
                return "last_error_only"
        if action == "queue_instance" and all(way.goes_on_in_another_group(arguments[0]) for way in ways):
            return "one_group_first"
        return "packing" if action == "terminate_idle" and _may_pack(before, arguments[0]) else ""

    def _made(self, ways: Ways, call: Call, before: NamedState, after: NamedState) -> tuple[list[Way], list[str]]:
        action, arguments = call
        loop = Loop[str(before["loop"])]
        if action == "begin_loop":
            return [each for way in ways for each in way.begun(scope_of(self._machine).errors)], []
        if action == "abort_loop":
            return [Way(way.world) for way in ways if way.error and not way.left], []
        if action == "next_phase":
            over = after["loop"] == _REST
            return [way for way in ways if way.leaves(loop) and not (over and (way.left or way.error))], []
        if loop is not Loop.REST:
            if action == "allocated" and before[f"order[{arguments[0]}]"] != Order.NONE.name:
                overtaking = [each for way in ways for each in way.overtaking(arguments[0], after)]
                return ([] if all(way.fails_overtaken_row(after) for way in overtaking) else overtaking), []
            return [each for way in ways for each in way.stepped(action, *arguments)], []
        made: list[Way] = []
        why: list[str] = []
        for way in ways:
            world = way.world.copy()
            try:
                world.happen(call)
            except Divergence as error:
                why.append(str(error))
            else:
                made.append(Way(world))
        return made, why

    def observed(self, subject: Ways, shown: NamedState) -> Mapping[str, Value]:
        """Return the cells on which all ways agree."""
        return subject[0].shown(shown["loop"])

    def key(self, subject: Ways) -> Hashable:
        return frozenset(way.key() for way in subject)
