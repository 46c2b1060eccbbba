"""reclaim: a queue below its deserved share evicts tasks of other queues.

As upstream, a node without tasks of other queues is skipped even if it is free, and only resources are checked after
the evictions: a task can reclaim a node that its anti-affinity forbids.
"""

from collections.abc import Collection, Hashable, Iterable
from functools import cached_property, partial

from reference.schedulers.volcano.actions.turns import Jobs, tasks_in_order
from reference.schedulers.volcano.actions.victims import (
    attempt_key,
    by_node,
    by_queue,
    candidate_nodes,
    commit_if_pipelined,
    drawn_nodes,
    drawn_victims,
    running_tasks,
    starving_jobs,
    would_fit,
)
from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStepKind, Statement


def reclaim(session: Session) -> None:
    """Reclaim for the starving jobs of each queue that is not overused."""
    lines: dict[str, Jobs] = {}
    for job in starving_jobs(session):
        lines.setdefault(job.queue, Jobs(session)).push(job)
    reclamation = Reclamation(session)
    while lines:
        queue = min(lines, key=session.orders.queue_key)
        line = lines.pop(queue)
        if session.votes.overused(queue):
            continue
        while line:
            job = line.pop()
            session.log.note(SessionStepKind.POP, job)
            commit_if_pipelined(session, reclamation.attempt(job), job)


class Reclamation:
    """The search for victims in reclaimable queues."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._failed: set[Hashable] = set()
        """Searches that found nothing since the last change, and need not be repeated."""
        self._spare: dict[str, dict[str, list[Task]]] = {}
        """By node and queue, the tasks that the plugins might give up."""
        self._fresh: dict[str, Collection[str]] = {}
        """The queues whose part of ``_spare`` is up to date, with its nodes."""
        self._reclaimable = {name for name, queue in session.queues.items() if queue.reclaimable}
        self._stale: dict[str, Collection[str]] = dict.fromkeys(sorted(self._reclaimable), ())

    @cached_property
    def _jobs(self) -> dict[str, list[Job]]:
        return by_queue(self._session)

    def attempt(self, job: Job) -> Statement:
        """Evict tasks of other queues while ``job`` starves. The caller commits or discards the statement."""
        session = self._session
        statement, failed = Statement(session), self._failed
        tasks = tasks_in_order(session, job)
        while tasks and session.votes.job_starving(job):
            task = tasks.pop()
            if not task.spec.preempts or not session.votes.preemptive(task):
                continue
            session.chooser.prefiltered.add(task.name)
            if (
                key := attempt_key(task, has_rules=session.chooser.pre_predicate(task) is not None)
            ) not in self._failed:
                self._refresh(job.queue)
                if self._for_task(statement, task):
                    self._failed = set()
                else:
                    self._failed.add(key)
        if statement.operations and session.votes.job_pipelined(job):
            # Until now the old lists were good enough, because an eviction makes no other task spare.
            for queue in {op.task.job.queue for op in statement.operations} & self._fresh.keys():
                self._stale[queue] = self._fresh.pop(queue)
        else:
            self._failed = failed  # the statement changes nothing, or is discarded
        return statement

    def _refresh(self, reclaiming: str) -> None:
        for queue in [each for each in self._stale if each != reclaiming]:
            for node in self._stale.pop(queue):
                del self._spare[node][queue]
                if not self._spare[node]:
                    del self._spare[node]
            spare = self._fresh[queue] = by_node(
                self._session.votes.spare_tasks(running_tasks(self._jobs.get(queue, ())))
            )
            for node, tasks in spare.items():
                self._spare.setdefault(node, {})[queue] = tasks

    def _for_task(self, statement: Statement, task: Task) -> bool:
        """Pipeline the task on the first node on which the plugins' victims make room for it."""
        session, queue = self._session, task.job.queue
        free, spare_by_node = session.chooser.with_room(task), self._spare

        def may_help(node: NodeInfo) -> bool:
            spare = [each for name, own in spare_by_node[node.name].items() if name != queue for each in own]
            return bool(spare and would_fit(task, node, spare))

        nodes: Iterable[NodeInfo] = (
            each
            for each in candidate_nodes(session, task)
            if each.name in free or (each.name in spare_by_node and may_help(each))
        )
        if session.ties.choices:
            nodes = [session.nodes.by_name[name] for name in drawn_nodes(session, [each.name for each in nodes])]
        for node in nodes:
            there = (t for t in node.tasks.values() if t.status is TaskStatus.RUNNING and t.spec.preemptable)
            if not (reclaimees := [t for t in there if t.job.queue != queue and t.job.queue in self._reclaimable]):
                continue
            # gang picks victims in the given order, and capacity in victim order. Upstream's order is random, so the
            # two agree in some session. With any other fixed order they might never agree.
            victims = []
            if node.name not in free:
                ordered = session.orders.victims_in_order(reclaimees, task)
                victims = drawn_victims(session, ordered, partial(session.votes.reclaimable, task))
            if not would_fit(task, node, victims):
                continue
            on_node = Statement(session)
            for victim in session.orders.victims_in_order(victims, task):
                if not node.short_of(task.resreq):
                    break
                on_node.evict(victim)
            on_node.pipeline(task, node)
            statement.take_over(on_node)
            return True
        return False
