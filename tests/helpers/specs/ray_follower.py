"""Checks that each loop of the reference autoscaler is a sequence of enabled steps of the spec.

`Follower` applies environment actions to a `World` and runs a loop. Each change of an instance is an action on its row,
with phase changes in between, and the states must agree afterwards.

The spec's rows of one type are interchangeable, but Ray gives a new instance to the row that was requested first, so
the follower swaps rows where needed. A launch error during another launch is excluded (`Follower.may_happen`): if the
failed row receives the other's instance, Ray misses the error and the other row waits for its timeout, while the spec
fails the first row. An error after a swap names a request that no row waits for. Ray ignores it, so the spec treats the
order as lost. The test may advance time only where the spec lets rows time out (`Follower.may_jump`).
"""

from model.language import Machine
from specs._support.walking import Call, Divergence, SpecWalk
from specs.ray.conformance.binding import JUMP_MS, PAUSE_MS, Change, World, scope_of
from specs.ray.conformance.steps import actions_for
from specs.ray.design import Loop, Order, Status
from specs.ray.parameters import Timers


class NoRowLeft(Exception):
    """The spec has no free row. Rows that ended in this loop are free only in the next."""


class Follower(SpecWalk):
    """Follows an autoscaler in the spec."""

    code = "Ray"

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self.world = World(machine)
        self.names = self.world.names

    def around(self) -> list[Call]:
        """Return the enabled environment actions that `may_happen`."""
        told = (call for call in self.walked.instances if hasattr(World, f"_{call[0]}"))
        return [call for call in told if self.is_enabled(call) and self.may_happen(call)]

    def may_happen(self, call: Call) -> bool:
        """Whether both sides treat the call alike. See the module docstring."""
        requested = [name for name in self.names if self.shown()[f"status[{name}]"] == Status.REQUESTED.name]
        if call[0] == "fail_launch":
            return len(requested) == 1
        tries = {self.shown()[f"tries[{name}]"] for name in requested}
        return call[0] != "launch_instance" or len(tries) == 1

    def may_jump(self) -> bool:
        """Whether rows may time out: no order is outstanding."""
        orders = [self.shown()[f"order[{name}]"] for name in self.names]
        free = scope_of(self.machine).timers is Timers.FREE
        return free or not {"ASKED", "FORCED"} & set(orders)

    def happen(self, call: Call) -> None:
        """Perform an environment action on both sides."""
        action, arguments = call
        unheard = action == "fail_launch" and self.world.waits_for_another(*arguments)
        self.world.happen(call)
        self.fire(("lose_order", arguments) if unheard else call)

    def loop(self, *, jumps: bool = False, idle: bool = True) -> list[Call]:
        """Run a loop and follow it, or raise Divergence.

        ``jumps``: time advances past every timeout. ``idle``: nodes without work have exceeded the idle timeout.
        """
        done = self.world.loop(JUMP_MS if jumps else PAUSE_MS, idle=None if idle else ())
        taken = [self._taken(("begin_loop", ()))]
        for change in done.changes:
            taken += self._follow(change)
        if done.error:
            taken.append(self._taken(("abort_loop", ())))
        while self.shown()["loop"] != Loop.REST.name:
            taken.append(self._taken(("next_phase", ())))
        self.compare(f"loop at {self.world.now_ms} ms", self.world.observed())
        return taken

    def _taken(self, call: Call) -> Call:
        self.fire(call)
        return call

    def _follow(self, change: Change) -> list[Call]:
        """Take the phase changes that lead up to a change of an instance, and then the change."""
        if change.source is None:
            free = [n for n in self.names if self.shown()[f"status[{n}]"] == Status.ABSENT.name]
            free = [row for row in free if self.world.may_be(change.instance, row)]
            if not free:
                raise NoRowLeft(f"{len(self.names)} instance records are not enough")
            self.world.row[change.instance] = free[0]
        row = self.world.row[change.instance]
        taken: list[Call] = []
        while True:
            for action in actions_for(change.source, change.target):
                if (call := self._enabled(action, change.instance)) is not None:
                    return [*taken, self._taken(call)]
            try:
                taken.append(self._taken(("next_phase", ())))
            except Divergence:
                what = f"{change.source.name if change.source else 'nothing'} to {change.target.name}"
                raise Divergence(f"{row}: {what} in {self.shown()['loop']}") from None
            if self.shown()["loop"] == Loop.REST.name:
                raise Divergence(f"{row}: nothing is {change.target.name} in this loop")

    def _enabled(self, action: str, instance: str) -> Call | None:
        rows = self.world.row
        if not self.is_enabled((action, (rows[instance],))):
            return None
        if action == "allocated" and self.shown()[f"order[{rows[instance]}]"] != Order.NONE.name:
            self._swap_with_launched(instance)
        return action, (rows[instance],)

    def _swap_with_launched(self, instance: str) -> None:
        """Give the instance the row whose launch has succeeded, so that the other launch stays outstanding."""
        shown = self.shown()
        tries = shown[f"tries[{self.world.row[instance]}]"]
        for other, row in self.world.row.items():
            is_requested = shown[f"status[{row}]"] == Status.REQUESTED.name
            has_launched = is_requested and shown[f"order[{row}]"] == Order.NONE.name
            if has_launched and shown[f"tries[{row}]"] == tries and self.world.may_be(instance, row):
                self.world.exchange(other, instance)
                return
