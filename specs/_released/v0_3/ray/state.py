"""The names by which users' variations and mutants read the spec `ray`. Each stands for a part of design.py."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from model.language import Expr, Machine, Variation, count_
from model.language.released.former import call_helper
from specs._released.ray.classes import Edition, Status, Timers
from specs._released.ray.classes import Instance as Instance
from specs._released.ray.classes import Loop as Loop
from specs._released.ray.classes import Node as Node
from specs._released.ray.classes import Order as Order
from specs._released.ray.parameters import Scope


class _Helpers:
    def __init__(self, m: Machine) -> None:
        self._machine = m
        self._design = Variation(m).state

    def _call(self, helper: str, *arguments: object) -> Any:
        return call_helper(self._machine, getattr(self._design, helper), *arguments)


class State(_Helpers):
    """The variables and helpers of ``m``, a ray spec.

    The ``seen`` variables are the loop's inputs: a snapshot if the loop is split, and otherwise the cluster itself.
    """

    Edition = Edition
    Timers = Timers

    def __init__(self, m: Machine, scope: Scope) -> None:
        super().__init__(m)
        s = self._design
        self.scope = scope
        self.loop = s.loop
        self.status = s.status
        self.tries = s.tries
        self.order = s.order
        self.cloud = s.cloud
        self.node = s.node
        self.extra = s.extra
        self.late = s.late
        self.pending = s.pending
        self.chosen = s.chosen
        self.most = s.most
        self.constraint = s.constraint
        self.seen_cloud = s.seen_cloud if scope.split else s.cloud
        self.seen_node = s.seen_node if scope.split else s.node
        self.seen_extra = s.seen_extra if scope.split else s.extra
        self.seen_pending = s.seen_pending if scope.split else s.pending
        if scope.types > 1:
            self.second = s.second
            self.extra_second = s.extra_second
            self.chosen_second = s.chosen_second
        if scope.autoscaler_crashes:
            self.alive = s.alive
            self.crashes_left = s.crashes_left

    # ---- writes

    def read_inputs(self) -> None:
        """The snapshot of a split loop."""
        if self.scope.split:
            self._call("take_snapshot")

    def name_extra(self, i: Instance) -> None:
        """Assign an unclaimed cloud instance to the row."""
        self._call("claim_instance", i)

    def add_extra(self, i: Instance) -> None:
        """Add an unclaimed cloud instance of the row's type."""
        self._call("create_instance", i)

    def choose(self, i: Instance, counts: bool = True) -> None:
        """Record that the phase chose the row, if it ``counts``."""
        if counts:
            self._call("count_choice", i)

    def choose_none(self) -> None:
        """Reset the choices for the next phase."""
        self._call("reset_choices")

    # ---- the row's worker group

    def same_group(self, i: Instance, j: Instance) -> Any:
        """Whether two rows are of one worker group, where there are two groups."""
        return self._call("same_group", i, j)

    def seen_extra_for(self, i: Instance) -> Any:
        """Unclaimed instances of the row's type."""
        return self._call("unclaimed", i)

    def chosen_of(self, i: Instance) -> Any:
        """The current phase's choices in the row's group."""
        return self._call("chosen_in_group", i)

    def counted_of(self, i: Instance) -> Any:
        """Rows of its group that the scheduler sees."""
        return self.counted() if self.scope.types == 1 else self._call("counted_in_group", i)

    def staying_of(self, i: Instance) -> Expr:
        """Rows of its group that the scheduler sees, without those that are asked to drain."""
        if self.scope.types == 1:
            return self.staying()
        return count_(self._stays(j) & self.same_group(i, j) for j in Instance)

    def launch_limit(self, i: Instance) -> Any:
        """How many launches one loop may begin in the row's group, beside those that are under way."""
        return self._call("launch_limit", i) if self.scope.upscaling_speed else 1

    # ---- one row

    def has_cloud(self, i: Instance) -> Any:
        """Whether the row names an instance of the cloud."""
        return self._call("has_cloud", i)

    def or_forgotten(self, i: Instance, condition: Expr) -> Expr:
        """Whether ``condition`` holds, or a restart has cleared the row."""
        return condition | (self.status[i] == Status.ABSENT) if self.scope.restarts else condition

    def counts(self, i: Instance) -> Any:
        """Whether the scheduler sees the row at all."""
        return self._call("counts", i)

    def up(self, i: Instance) -> Any:
        """Whether Ray runs on the instance and is not leaving."""
        return self._call("up", i)

    def seen_up(self, i: Instance) -> Any:
        """`up`, as the loop read it."""
        return self._call("is_reported_up", i)

    def _stays(self, i: Instance) -> Any:
        return self.counts(i) & (self.status[i] != Status.RAY_STOP_REQUESTED)

    # ---- all rows

    def counted(self) -> Any:
        """Rows that the scheduler sees."""
        return self._call("counted")

    def requested(self) -> Any:
        """Rows whose launch is under way."""
        return self._call("requested")

    def running(self) -> Expr:
        """Rows that run Ray."""
        return count_(self.status[i] == Status.RAY_RUNNING for i in Instance)

    def free(self) -> Expr:
        """Nodes on which the simulation can place a pending job, including starting and drain-requested ones."""
        return count_(
            self.counts(i) & ((self.status[i] != Status.RAY_RUNNING) | (self.seen_node[i] == Node.IDLE))
            for i in Instance
        )

    def staying(self) -> Expr:
        """Rows that the scheduler sees, without those that are asked to drain."""
        return count_(self._stays(i) for i in Instance)

    def busy(self) -> Any:
        """Jobs that run."""
        return self._call("busy")

    def needed(self) -> Any:
        """The largest of three node counts: for jobs, for the minimum and for request_resources."""
        return self._call("needed")


class Phases(_Helpers):
    """The ``order`` of the phases of ``m``, a ray spec, and when each is done."""

    def __init__(self, m: Machine) -> None:
        super().__init__(m)
        self.order: tuple[Loop, ...] = self._call("phases")

    def done(self) -> Any:
        """Whether no mandatory action of the current phase is enabled."""
        return (self._design.loop != Loop.REST) & ~self._call("has_work")

    def following(self, order: Sequence[Loop]) -> Any:
        """The next phase in ``order``, or the pause after the last."""
        return self._call("phase_after", order)
