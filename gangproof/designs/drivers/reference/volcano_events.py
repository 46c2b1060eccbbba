"""What may happen to Volcano's reference between two sessions."""

import functools
from collections.abc import Callable

from model.language import Machine
from reference.schedulers.volcano.api import TaskSpec, TaskStatus
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.options import Edition as ReferenceEdition
from reference.schedulers.volcano.scheduler import Scheduler
from specs._support.walking import Call
from specs.volcano import design as spec
from specs.volcano.conformance.binding import Place, Setup, job_name, subject_for

Move = tuple[Call, Callable[[], Record]]
"""The action of the spec that an event is, and the event."""


class Environment:
    """A scheduler, and the events that the machine's parameters allow."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.subject: Setup = subject_for(self.machine)
        self.scheduler: Scheduler = self.subject.scheduler()
        self.used: dict[str, int] = {}
        self.done: set[str] = set()
        self.grown: set[tuple[str, Place]] = set()

    def apply(self, move: Move) -> Record:
        """Let an event happen."""
        (action, arguments), event = move
        if action in ("policy_arrives", "pod_arrives"):
            self.grown.add((action, arguments[:3]))  # type: ignore[arg-type]
        self.used[action] = self.used.get(action, 0) + 1
        return event()

    def moves(self) -> list[Move]:
        """Everything that may happen between two sessions, within what the machine's parameters allow."""
        s = self.scheduler
        found: list[Move] = []
        p = self.machine.parameters
        if not self.subject.is_static:
            for place, job_spec in self.subject.jobs.items():
                name = job_name(place)
                job = s.jobs.get(name)
                if job is None:
                    if name not in self.done:
                        found.append((("submit", place), functools.partial(s.add_job, job_spec)))
                    continue
                running = job.counts[TaskStatus.RUNNING]
                if running and running >= job.min_available:
                    found.append((("finish", place), functools.partial(self._finish, name)))
                if p["scale_ups"]:
                    found += self._growth(place)
        if p["quota_changes"] > self.used.get("change_quota", 0):
            for n in self.machine.sorts[spec.Namespace].names:
                for k in self.machine.sorts[spec.Quota].names:
                    for weight in (*range(spec.HEAVIEST + 1), None):  # None deletes the quota
                        call = ("change_quota", (n, k, str(weight or 0)))
                        found.append((call, functools.partial(s.set_quota, n, k, weight)))
        if p["drains"] > self.used.get("drain_node", 0):
            for node in s.nodes.by_name.values():
                for task in list(node.tasks.values())[:1]:
                    owner = tuple(task.job.name.split("/"))
                    found.append((("drain_node", owner), functools.partial(s.drain_node, node.name)))
        cordoned = [node.name for node in s.nodes.by_name.values() if not node.node.schedulable]
        found += [(("return_node", ()), functools.partial(s.uncordon_node, name)) for name in cordoned[:1]]
        return found

    def _growth(self, place: Place) -> list[Move]:
        s = self.scheduler
        name = job_name(place)
        found: list[Move] = []
        has_policy = ("policy_arrives", place) in self.grown
        has_pod = ("pod_arrives", place) in self.grown
        is_new = s.jobs[name].phase.value == "Inqueue"
        scale_ups = self.machine.parameters["scale_ups"]
        if is_new and not has_policy and self.used.get("policy_arrives", 0) < scale_ups:
            least = s.jobs[name].min_available + 1
            found.append((("policy_arrives", place), functools.partial(s.update_job, name, least)))
        early = sum(a == "pod_arrives" and ("policy_arrives", where) not in self.grown for a, where in self.grown)
        may_be_early = is_new and early < scale_ups - self.used.get("policy_arrives", 0)
        is_today = self.subject.configuration.edition is ReferenceEdition.CURRENT
        if not has_pod and ((is_new or not is_today) if has_policy else (is_today and may_be_early)):
            extra = TaskSpec(f"{name}/extra", self.subject.jobs[place].tasks[0].resreq)
            found.append((("pod_arrives", place), functools.partial(s.add_task, name, extra)))
        return found

    def _finish(self, name: str) -> Record:
        self.done.add(name)
        return self.scheduler.delete_job(name)
