"""Drives Ray's autoscaler.

The spec's rows of one worker group are interchangeable, but Ray gives a new instance to the row that was requested
first, so the driver swaps rows where needed. It declines a launch error while the group has another request: Ray may
give the failed row the other's instance and miss the error, whereas the spec fails that row. An error after a swap
names a request that no row waits for. Ray ignores it, so it is a lost order in the spec.
"""

from collections.abc import Iterator
from types import NotImplementedType

from gangproof.designs.drivers.reference.calls import Report, disabled
from model.language import Machine
from model.results.trace import Value
from specs.ray.conformance.binding import JUMP_MS, PAUSE_MS, Change, World, scope_of
from specs.ray.conformance.steps import actions_for, phase_of
from specs.ray.design import Loop, Node, Status
from specs.ray.parameters import Timers


class RayDriver:
    """The spec proposes the events of the cloud and of jobs, and the autoscaler proposes its loops."""

    parameters = (
        "edition", "instances", "min_workers", "max_workers", "jobs", "upscaling_speed", "kuberay", "errors", "crash",
        "vanish", "autoscaler_crashes", "request_resources", "retries", "max_concurrent_launches", "timers", "forget",
        "reconfigure", "drains", "types", "max_nodes",
    )  # fmt: skip
    unobserved = ("next_phase",)

    def __init__(self, machine: Machine) -> None:
        self.world = World(machine)
        self._actions = {action.name for action in machine.actions}
        self.inputs = {name for name in self._actions if hasattr(World, f"_{name}") or name.endswith("_autoscaler")}
        self._has_free_timers = scope_of(machine).timers is Timers.FREE
        self._timeouts = sorted(name for name in self._actions if phase_of(name) is Loop.STUCK)
        self._has_looped = False
        self._is_down = False
        self._earlier_rows: dict[str | None, str] = {}
        """The row of each cloud instance before a restart."""

    def events(self) -> list[Report]:
        """Return the loops that may run, and an error of a launch that the autoscaler will not hear."""
        if self._is_down:
            return []
        orders = self.world.shown_orders()
        may_jump = self._has_free_timers or not {"ASKED", "FORCED"} & {*orders.values()}
        loops = ("loop", "late_loop") if may_jump else ("loop",)
        found: list[Report] = [(name, idle) for name in loops for idle in (False, True)]
        for row in self._requested():
            if orders[f"order[{row}]"] == "ASKED" and self._is_only_request(row) and self.world.waits_for_another(row):
                found.append(("unheard_error", row))
        return found

    def _requested(self) -> dict[str, Value]:
        """Return the tries of each row that waits for an instance."""
        cells = self.world.observed()
        return {row: cells[f"tries[{row}]"] for row in self.world.names if cells[f"status[{row}]"] == "REQUESTED"}

    def _is_only_request(self, row: str) -> bool:
        """Whether no other row waits for an instance that this row could get. Ray matches within a worker group."""
        instance = self.world.instance_of(row)
        return [other for other in self._requested() if self.world.may_be(instance, other)] == [row]

    def perform(self, name: str, *arguments: Value) -> list[Report] | NotImplementedType:
        """Apply one event, and return the steps of the spec that follow from it."""
        if name in ("loop", "late_loop"):
            return self._loop(JUMP_MS if name == "late_loop" else PAUSE_MS, idle=bool(arguments[0]))
        rows = tuple(map(str, arguments))
        if not self._has_looped or not self._is_bound(name, rows):
            return NotImplemented  # type: ignore[no-any-return]
        if name.endswith("_autoscaler"):
            self._is_down = name == "crash_autoscaler"
            return [] if self._is_down else self._restart()
        self.world.happen(("fail_launch" if name == "unheard_error" else name, rows))
        return [("lose_order", *rows)] if name == "unheard_error" else []

    def _restart(self) -> list[Report]:
        """`World` finds nodes through the records, so those are lost only now, and the first loop follows at once."""
        world = self.world
        cells = world.observed()
        self._earlier_rows = {
            world.managed(instance).cloud_instance: row for instance, row in world.row.items() if cells[f"cloud[{row}]"]
        }
        world.row = {}
        world.orders = {}
        world.cloud.errors.clear()
        world.autoscaler.restart()
        return self._loop(PAUSE_MS, idle=False)

    def _is_bound(self, name: str, rows: tuple[str, ...]) -> bool:
        if name == "forget_node" and "abort_loop" not in self._actions:
            # Ray's loop fails if a node has refused a drain and is gone. The spec has such errors only with `errors`.
            return self.world.shown_orders()[f"order[{rows[0]}]"] != "FAILED"
        if name == "fail_launch":
            return self._is_only_request(*rows) and not self.world.waits_for_another(*rows)
        return name != "launch_instance" or len({*self._requested().values()}) == 1

    def _loop(self, pause_ms: int, *, idle: bool) -> list[Report]:
        orders = self.world.shown_orders()
        tries = self._requested()
        launched = [row for row in tries if orders[f"order[{row}]"] == "NONE"]
        done = self.world.loop(pause_ms, idle=None if idle else ())
        self._has_looped = True
        steps = [self._step(change, tries, launched) for change in done.changes]
        if done.error and "abort_loop" not in self._actions:
            raise RuntimeError(f"Ray's loop fails, which the spec allows only with errors=true: {done.error}")
        if done.error:
            return [("begin_loop",), *steps, ("abort_loop",)]
        return [("begin_loop",), *self._with_due_steps(steps, is_late=pause_ms == JUMP_MS, idle=idle)]

    def _with_due_steps(self, steps: list[tuple[str, str]], *, is_late: bool, idle: bool) -> Iterator[Report]:
        """The spec has no clock, so its timeouts, idle drains and installations are optional. Require those due."""
        phases = [[phase_of(action).value for action in names.split("|")] for names, _ in steps]
        scaling = next((at for at, own in enumerate(phases) if max(own) >= Loop.SCALE.value), len(steps))
        requesting = next((at for at, own in enumerate(phases) if min(own) > Loop.SCALE.value), len(steps))
        changed = {row for _, row in steps}
        yield from steps[:scaling]
        if is_late and self._timeouts:
            yield {"loop": "STUCK"}
            yield from (disabled(self._timeouts, row) for row in self.world.names if row not in changed)
        yield from steps[scaling:requesting]
        if idle and self._has_spare_node():
            yield {"loop": "SCALE"}
            yield disabled(["terminate_idle"])
        yield from steps[requesting:]
        if not self.world.config.disable_node_updaters:
            yield {"loop": "INSTALL"}
            yield disabled(["install"])

    def _has_spare_node(self) -> bool:
        """A pending job or a request keeps an idle node, even if the spec could give it one that is still starting."""
        world = self.world
        running = [instance for instance in world.instances.values() if instance.status.value == "RAY_RUNNING"]
        return sum(world.shown_node(instance) is Node.IDLE for instance in running) > world.pending + world.constraint

    def _step(self, change: Change, tries: dict[str, Value], launched: list[str]) -> tuple[str, str]:
        """Give the changed instance its row of the spec, and return the step. It takes its row out of ``launched``."""
        world = self.world
        fitting = [row for row in world.names if world.may_be(change.instance, row)]
        if change.source is None:
            if (cloud := world.managed(change.instance).cloud_instance) in self._earlier_rows:
                world.row[change.instance] = self._earlier_rows.pop(cloud)
                return ("readopt", world.row[change.instance])
            free = [row for row in fitting if row not in (*world.row.values(), *self._earlier_rows.values())]
            world.row[change.instance] = free[0] if free else f"instance{max(len(world.names), len(world.row)) + 1}"
            if change.target is Status.ALLOCATED:
                return ("adopt", world.row[change.instance])
        elif change.target is Status.ALLOCATED:
            own = world.row[change.instance]
            if alike := [row for row in launched if row in fitting and tries[row] == tries[own]]:
                row = own if own in alike else alike[0]
                launched.remove(row)
                world.exchange(world.instance_of(row), change.instance)
        names = [name for name in actions_for(change.source, change.target) if name in self._actions]
        assert names, f"the spec has no action for {change}"
        return ("|".join(names), world.row[change.instance])

    def observed(self) -> dict[str, Value]:
        """Return the state between two loops."""
        return {**self.world.observed(), "loop": "REST"}
