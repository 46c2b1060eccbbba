"""Drives Volcano's reference through the specs of fair sharing and of the predicate cache."""

from collections.abc import Sequence
from typing import Any

from gangproof.designs.drivers.reference.calls import Report, disabled
from gangproof.designs.drivers.reference.volcano_events import Environment
from model.language import Machine
from reference.schedulers.volcano.api import TaskStatus
from reference.schedulers.volcano.scheduler import Scheduler
from specs.predicate_cache.conformance import binding as cache
from specs.volcano.conformance import binding as shares


class _SessionDriver:
    """``reporter`` translates each record and step, and adds the state after it."""

    def __init__(self, scheduler: Scheduler, reporter: shares.Reporter | cache.Reporter) -> None:
        self.scheduler = scheduler
        self._reporter = reporter
        self._reports: list[object] = []
        scheduler.observer = lambda step: self._reports.extend(reporter.of_step(step))

    def events(self) -> list[Report]:
        """Return a session, and what may happen between two sessions."""
        raise NotImplementedError

    def urgent(self) -> list[str]:
        """A session runs to its end, and the tasks that it binds run, so that their job can finish."""
        can_finish = any(isinstance(event, tuple) and event[0] == "finish" for event in self.events())
        return ["pop_job", "allocate", "commit", "discard", "close_session", *([] if can_finish else ["finish"])]

    def _is_idle(self) -> bool:
        valid = (job for job in self.scheduler.jobs.values() if len(job.tasks) >= job.min_available)
        return not any(job.counts[TaskStatus.PENDING] for job in valid)

    def perform(self, name: str, *arguments: Any) -> list[object]:
        """Run a session or apply an event, and return the steps of the spec."""
        self._reports = []
        if name == "session":
            self._reporter.is_idle = self._is_idle()
            self.scheduler.run_session()
            if ("open_session",) not in self._reports:  # the reporter leaves out a session without pending tasks
                self._reports.append(disabled(["open_session"]))
        else:
            self._reports += self._apply(name, *arguments)
        assert self.scheduler.check_invariants() == []
        return self._reports

    def _apply(self, name: str, *arguments: Any) -> Sequence[Report]:
        raise NotImplementedError


class VolcanoDriver(_SessionDriver):
    """The last argument of an event is its position among the moves of the environment."""

    parameters = (
        "edition", "queues", "jobs", "size", "minimum", "capacity", "queue_weight", "namespace_weight", "drains",
        "bind_failures", "scale_ups", "quota_changes", "namespaces", "memory", "memory_capacity",
    )  # fmt: skip

    def __init__(self, machine: Machine) -> None:
        environment = Environment(machine)
        super().__init__(environment.scheduler, shares.Reporter(machine, environment.subject, environment.scheduler))
        self._environment = environment
        self._failures_left = machine.parameters["bind_failures"]

    def events(self) -> list[Report]:
        """Return a session, and what may happen between two sessions."""
        found: list[Report] = [("session",)]
        found += [(name, *arguments, at) for at, ((name, arguments), _) in enumerate(self._environment.moves())]
        if self._failures_left and not self.scheduler.failing_binds:
            tasks = self.scheduler.tasks.items()
            found += [("fail_bind", name) for name, task in tasks if task.status is TaskStatus.PENDING]
        return found

    def observed(self) -> dict[str, str]:
        """Return the phase of each job that runs its gang. The reporter has the other cells."""
        ready = (job for job in self.scheduler.jobs.values() if job.counts[TaskStatus.RUNNING] >= job.min_available)
        return {f"phase[{job.name.replace('/', ', ')}]": job.phase.name for job in ready}

    def _apply(self, name: str, *arguments: Any) -> Sequence[Report]:
        if name == "fail_bind":
            self._failures_left -= 1
            self.scheduler.failing_binds.add(*arguments)
            return []
        *own, position = arguments
        record = self._environment.apply(self._environment.moves()[position])
        # The step is what was sent. Read back from the scheduler, an ignored input would look like another input.
        *_, state = self._reporter.of_record(record)
        return [(name, *own), state]


class PredicateCacheDriver(_SessionDriver):
    """All jobs exist from the start, and a running one may finish."""

    parameters = (
        "edition", "annotation", "cache", "constraint", "first", "jobs", "workers", "room", "workload", "spare_nodes",
        "spare_cpu_nodes",
    )  # fmt: skip

    def __init__(self, machine: Machine) -> None:
        subject = cache.subject_for(machine)
        scheduler = subject.scheduler()
        super().__init__(scheduler, cache.Reporter(subject, scheduler))

    def events(self) -> list[Report]:
        """Return a session, and the end of each running job."""
        running = (job for job in self.scheduler.jobs.values() if job.counts[TaskStatus.RUNNING] == len(job.tasks))
        return [("session",), *(("finish", job.name) for job in running)]

    def _apply(self, name: str, *arguments: Any) -> Sequence[Report]:
        return self._reporter.of_record(self.scheduler.delete_job(*arguments))
