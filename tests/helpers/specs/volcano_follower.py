"""Follows the reference scheduler in the volcano spec, step by step."""

from model.language import Machine
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from specs.volcano.conformance.binding import Reporter, Setup
from tests.helpers.specs.sessions import SessionFollower


class Follower(SessionFollower[Setup, Scheduler]):
    """Follows a scheduler in the spec, as its observer. Raises Divergence for a disabled step or another state."""

    def __init__(self, machine: Machine, subject: Setup, scheduler: Scheduler) -> None:
        super().__init__(machine, subject, scheduler)
        self._reporter = Reporter(machine, subject, scheduler)

    def follow(self, record: Record) -> None:
        """Take the action of an event between sessions."""
        self._judge(record, self._reporter.of_record(record))

    def step(self, step: SessionStep) -> None:
        """Take the actions of a session step."""
        if step.kind is SessionStepKind.OPEN:
            self._reporter.is_idle = not self.is_enabled(("open_session", ()))
        self._judge(step, self._reporter.of_step(step))
