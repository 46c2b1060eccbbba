"""Runs a quick adapter until it meets something that only the transition model has, and the model from then on."""

import operator
from collections.abc import Callable, Sequence
from typing import Any

from reference.cluster import Application, Node
from reference.framework.seeded_ties import SeededTies
from reference.simulation.scheduler import Change, OnlineScheduler
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.workload import Job


class NeedsModel(Exception):
    """An adapter cannot answer this call as the model would."""


class Handover:
    """An ``OnlineScheduler``. The adapter answers as the model does, so the model can catch up from the calls."""

    def __init__(self, adapter: OnlineScheduler, model: DynamicsScheduler) -> None:
        self.name = model.name
        self.knows = model.knows
        self.active = adapter
        self._model = model
        self._ties = SeededTies(0)
        self._missed: list[tuple[int, Callable[[OnlineScheduler], Any]]] = []
        """The calls that only the adapter has had, each with its time."""

    def _call(self, method: str, *arguments: object) -> Any:
        call = operator.methodcaller(method, *arguments)
        if self.active is not self._model:
            try:
                result = call(self.active)
            except NeedsModel:
                self.active = self._model
                self._catch_up()
            else:
                self._missed.append((self._ties.now, call))
                return result
        return call(self._model)

    def _catch_up(self) -> None:
        """Repeat each call at its time, so that the model draws the same ties."""
        now = self._ties.now
        for time, missed in self._missed:
            self._ties.set_clock(time)
            missed(self._model)
        self._ties.set_clock(now)
        self._missed.clear()

    def draw_ties(self, ties: SeededTies) -> None:
        self._ties = ties
        self._call("draw_ties", ties)

    def why_waiting(self, application: str) -> str:
        reason: str = self._call("why_waiting", application)
        return reason

    def follow_controller(self, job: Job) -> Job:
        return self._model.follow_controller(job)

    def add_node(self, node: Node, now: int) -> None:
        self._call("add_node", node, now)

    def remove_node(self, node: str, now: int) -> None:
        self._call("remove_node", node, now)

    def submit(self, application: Application, now: int) -> None:
        self._call("submit", application, now)

    def withdraw(self, application: str, now: int) -> None:
        self._call("withdraw", application, now)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._call("pod_ended", application, pod, now)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        self._call("group_ended", application, task_group, now)

    def next_timer(self) -> int | None:
        return self.active.next_timer()

    def cycle(self, now: int) -> Sequence[Change]:
        changes: Sequence[Change] = self._call("cycle", now)
        return changes
