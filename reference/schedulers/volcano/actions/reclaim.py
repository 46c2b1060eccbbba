"""reclaim: a queue below its deserved share evicts tasks of other queues.

As upstream, a node without tasks of other queues is skipped even if it is free, and only resources are checked after
the evictions: a task can reclaim a node that its anti-affinity forbids.
"""

from __future__ import annotations

from collections.abc import Hashable
from functools import cached_property

from reference.schedulers.volcano.actions.turns import Jobs, tasks_in_order
from reference.schedulers.volcano.actions.victims import (
    attempt_key,
    candidate_nodes,
    commit_if_pipelined,
    evictable,
    starving_jobs,
    would_fit,
)
from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import Statement, StepKind


def reclaim(session: Session) -> None:
    """Reclaim for the starving jobs of each queue that is not overused."""
    lines: dict[str, Jobs] = {}
    for job in starving_jobs(session):
        lines.setdefault(job.queue, Jobs(session)).push(job)
    reclamation = Reclamation(session)
    while lines:
        queue = min(lines, key=session.queue_key)
        line = lines.pop(queue)
        if session.overused(queue):
            continue
        while line:
            job = line.pop()
            session.note(StepKind.POP, job)
            commit_if_pipelined(session, reclamation.attempt(job), job)


class Reclamation:
    """The search for victims in reclaimable queues."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._failed: set[Hashable] = set()
        """Searches that found nothing since the last change, and need not be repeated."""
        self._spare: dict[str, list[Task]] = {}
        """By node, the tasks that the plugins might give up, as of the last change."""
        self._kinds: dict[tuple[str, int], bool] = {}

    @cached_property
    def _running(self) -> dict[str, list[Task]]:
        return evictable(self._session, lambda job: self._session.queues[job.queue].reclaimable)

    def attempt(self, job: Job) -> Statement:
        """Evict tasks of other queues while ``job`` starves. The caller commits or discards the statement."""
        session = self._session
        statement = Statement(session)
        tasks = tasks_in_order(session, job)
        while tasks and session.job_starving(job):
            task = tasks.pop()
            if not task.spec.preempts or not session.preemptive(task):
                continue
            session.prefiltered.add(task.name)
            if (key := attempt_key(task)) not in self._failed:
                if self._for_task(statement, task):
                    self._forget()
                else:
                    self._failed.add(key)
        if statement.operations:
            self._forget()
        return statement

    def _forget(self) -> None:
        self._failed.clear()
        self._spare.clear()
        self._kinds.clear()

    def _spare_on(self, node: str) -> list[Task]:
        if (found := self._spare.get(node)) is None:
            found = self._spare[node] = []
            for task in self._running[node]:
                if task.status is TaskStatus.RUNNING:
                    if (kind := (task.job.name, id(task.resreq))) not in self._kinds:
                        self._kinds[kind] = self._session.may_give_up(task)
                    if self._kinds[kind]:
                        found.append(task)
        return found

    def _for_task(self, statement: Statement, task: Task) -> bool:
        """Pipeline the task on the first node on which the plugins' victims make room for it."""
        session, queue = self._session, task.job.queue
        for node in candidate_nodes(session, task):
            if not (there := self._running.get(node.name)):
                continue
            spare = [each for each in self._spare_on(node.name) if each.job.queue != queue]
            if (not spare and node.short_of(task.resreq)) or not would_fit(task, node, spare):
                continue
            if not (reclaimees := [t for t in there if t.status is TaskStatus.RUNNING and t.job.queue != queue]):
                continue
            # gang picks victims in the given order, and capacity in victim order. Upstream's order is random, so the
            # two agree in some session. With any other fixed order they might never agree.
            victims = session.reclaimable(task, session.victims_in_order(reclaimees, task))
            if not would_fit(task, node, victims):
                continue
            on_node = Statement(session)
            for victim in session.victims_in_order(victims, task):
                if not node.short_of(task.resreq):
                    break
                on_node.evict(victim)
            on_node.pipeline(task, node)
            statement.take_over(on_node)
            return True
        return False
