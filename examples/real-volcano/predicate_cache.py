"""Tests Volcano against the spec `predicate_cache`."""

import random

from session import PROGRAM, bindings, member, pod_group, queue, run_session, turns

from reference.external.real import objects
from specs.predicate_cache.conformance.binding import subject_of


class Driver:
    """The nodes and jobs are those that the reference scheduler gets. Each session must be one of the spec."""

    inputs = ("open_session", "finish")
    unobserved = ("check_node",)
    urgent = ("pop_job",)

    def __init__(self, program: str = PROGRAM, **parameters: object) -> None:
        subject = subject_of(parameters)
        self._program = program
        self._arguments = {"predicateErrorCacheEnable": parameters["cache"]}
        self._nodes = [objects.node(node) for node in subject.nodes]
        self._groups = {job.name: pod_group(job.name, "queue", job.min_available) for job in subject.jobs}
        tasks = [task for job in subject.jobs for task in job.tasks]
        # Among equal priorities, Volcano goes by the index in a pod's name.
        random.shuffle(tasks)
        self._tasks = {f"{task.name.replace('/', '-')}-{index}": task for index, task in enumerate(tasks)}
        self._bound: dict[str, str] = {}

    def perform(self, action: str, job: str = "") -> list[tuple[str, ...]]:
        """End a job or run a session, and return its steps."""
        if action == "finish":
            del self._groups[job]
            return []
        steps = run_session(
            self._program,
            ["allocate"],
            ["priority", "gang", "predicates"],
            configurations=[{"name": "allocate", "arguments": self._arguments}],
            nodes=self._nodes,
            queues=[queue("queue")],
            groups=list(self._groups.values()),
            pods=self._pods(),
        )
        self._bound |= bindings(steps)
        reports: list[tuple[str, ...]] = []
        for turn in turns(steps):
            reports.append(("pop_job", turn.job))
            for step in turn.steps:
                replica = step.pod.split("-")[1]
                if step.kind == "try":
                    reports.append(("pop_task", turn.job, replica))
                elif step.kind == "allocate":
                    reports.append(("allocate", turn.job, replica, step.node))
            reports.append((turn.end, turn.job))
        return [*reports, ("close_session",)]

    def observed(self) -> dict[str, int]:
        """Return the bound pods of the jobs that have not finished."""
        cells: dict[str, int] = {}
        for name in self._tasks:
            job, replica, *_ = name.split("-")
            for node in (node["metadata"]["name"] for node in self._nodes):
                cell = f"placed[{job}, {replica}, {node}]"
                cells[cell] = cells.get(cell, 0) + (job in self._groups and self._bound.get(name) == node)
        return cells

    def _pods(self) -> list[objects.Object]:
        pods = []
        for name, task in self._tasks.items():
            if group := self._groups.get(name.partition("-")[0]):
                node = self._bound.get(name, "")
                pod = objects.pod(name, task.resreq, task.constraints, node=node, priority=task.priority)
                pods.append(member(pod, group, task.role))
        return pods
