"""The order in which queues, namespaces and jobs take turns."""

import heapq
from collections.abc import Iterable

from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.options import Edition
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.ties import Ties


class Jobs:
    """A priority queue of jobs. A job's key is computed when it is pushed, and cannot change while it waits."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._heap: list[tuple[Key, Job]] = []

    def push(self, job: Job) -> None:
        heapq.heappush(self._heap, (self._session.orders.job_key(job), job))

    def pop(self) -> Job:
        return heapq.heappop(self._heap)[1]

    def __len__(self) -> int:
        return len(self._heap)


class Turns:
    """Waiting jobs by queue and, in the 2019 editions, by namespace. The order is recomputed after each turn."""

    def __init__(self, session: Session, jobs: Iterable[Job]) -> None:
        self._session = session
        self._edition = session.configuration.edition
        self._lines: dict[str, dict[str, Jobs]] = {}
        self._keys: dict[str, Key | None] = {}
        """The sort key of each queue, or None if it is overused. A turn only changes the key of its own queue."""
        self._last = ""
        self._placed = -1
        """How many tasks the session had placed before the turn of queue ``_last``."""
        for job in jobs:
            self.push(job)

    def push(self, job: Job) -> None:
        line = self._lines.setdefault(job.queue, {})
        namespace = job.namespace if self._session.follows_the_design() else ""
        line.setdefault(namespace, Jobs(self._session)).push(job)

    def pop(self) -> Job | None:
        """Return the next job: by queue, skipping overused ones, then by namespace. SHIPPED puts namespaces first."""
        session, keys = self._session, self._keys
        if session.orders.are_queues_coupled or self._edition is Edition.SHIPPED or type(session.ties) is not Ties:
            keys.clear()
        elif self._placed == (placed := len(session.decisions.unbound) + len(session.decisions.bound)) and (
            same := self._lines[self._last].get("")
        ):
            return same.pop()  # the last turn has changed nothing, so its queue is still the first
        else:
            self._placed = placed
        for name, line in self._lines.items():
            if name not in keys:
                keys[name] = (
                    session.orders.queue_key(name) if any(line.values()) and not session.votes.overused(name) else None
                )
        open_queues = {name: key for name in self._lines if (key := keys[name]) is not None}
        if not open_queues:
            self._placed = -1
            return None
        if self._edition is Edition.SHIPPED:
            waiting = {n for q in open_queues for n, jobs in self._lines[q].items() if jobs}
            namespace = min(waiting, key=lambda n: self._session.orders.namespace_key(n, None))
            having = [q for q in open_queues if self._lines[q].get(namespace)]
            return self._lines[min(having, key=self._session.orders.queue_key)][namespace].pop()
        queue = self._last = min(open_queues, key=open_queues.__getitem__)
        del keys[queue]
        lines = self._lines[queue]
        names = [n for n, jobs in lines.items() if jobs]
        if len(names) == 1:
            return lines[names[0]].pop()
        return lines[min(names, key=lambda n: self._session.orders.namespace_key(n, queue))].pop()


def tasks_in_order(session: Session, job: Job, status: TaskStatus = TaskStatus.PENDING) -> list[Task]:
    """Return the job's tasks with ``status`` in reverse order, for ``pop``."""
    tasks = [task for task in job.tasks.values() if task.status is status]
    if not tasks[1:]:
        return tasks
    tasks.sort(key=session.orders.task_key, reverse=True)
    return list(session.ties.with_drawn_uids(job, tasks, session.orders.task_rank)) if session.ties.choices else tasks
