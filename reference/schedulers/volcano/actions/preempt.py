"""preempt: a starving job evicts tasks of other jobs in its queue, and then its own tasks of lower priority."""

from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial

from reference.cluster import PODS, InterPodConstraints
from reference.schedulers.volcano.actions.turns import Jobs, tasks_in_order
from reference.schedulers.volcano.actions.victims import (
    attempt_key,
    by_node,
    by_queue,
    candidate_nodes,
    commit_if_pipelined,
    drawn_nodes,
    drawn_victims,
    own_filter,
    running_tasks,
    starving_jobs,
    would_fit,
)
from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStepKind, Statement


def preempt(session: Session) -> None:
    """Preempt queue by queue. As upstream, a job with a networkTopology never preempts."""
    starving: dict[str, list[Job]] = {}
    for job in starving_jobs(session):
        if job.spec.network_topology is None and not job.spec.sub_jobs:
            starving.setdefault(job.queue, []).append(job)
    running = by_queue(session) if starving else {}
    for queue in sorted(starving, key=session.orders.queue_key):
        preemption, line = Preemption(session, queue, running.get(queue, [])), Jobs(session)
        for job in starving[queue]:
            line.push(job)
        while line:
            job = line.pop()
            session.log.note(SessionStepKind.POP, job)
            commit_if_pipelined(session, preemption.attempt(job), job)
        for job in sorted(starving[queue], key=session.ties.job):
            preemption.within(job)


class Preemption:
    """The search for victims in one queue."""

    def __init__(self, session: Session, queue: str, running: Sequence[Job] | None = None) -> None:
        self._session = session
        self._jobs = by_queue(session).get(queue, []) if running is None else running
        self._exposed: dict[int, Collection[str]] = {}
        """By priority, the nodes on which a job might find victims."""
        self._failed: set[Hashable] = set()
        """Searches that found nothing since the last change, and need not be repeated."""
        self._uncached: dict[tuple[str, str], list[NodeInfo]] = {}
        """By job and role, the nodes that are not in the predicate error cache."""

    @cached_property
    def _running(self) -> dict[str, list[Task]]:
        return by_node(running_tasks(self._jobs))

    def attempt(self, job: Job) -> Statement:
        """Evict tasks of other jobs while ``job`` starves. The caller commits or discards the statement."""
        statement = Statement(self._session)
        tasks, priority = tasks_in_order(self._session, job), job.spec.priority
        if priority not in self._exposed:
            self._exposed[priority] = {
                task.node for task in running_tasks(self._session.votes.preemptable_jobs(priority, self._jobs))
            }
        while tasks and self._session.votes.job_starving(job):
            self._for_task(statement, tasks.pop(), self._exposed[priority], own=False)
        if statement.operations:
            self._failed.clear()
        return statement

    def within(self, job: Job) -> None:
        """Evict the job's own tasks, until one of its pending tasks finds no node."""
        exposed = {task.node for task in running_tasks([job])} if job.ready_task_num else ()
        for task in reversed(tasks_in_order(self._session, job)):
            statement = Statement(self._session)
            if not self._for_task(statement, task, exposed, own=True):
                return
            statement.commit()
            self._session.log.note(SessionStepKind.COMMIT, job)

    def _for_task(self, statement: Statement, task: Task, exposed: Collection[str], *, own: bool) -> bool:
        """Pipeline the task on the best node on which evictions make room for it, also in its queue."""
        session, rules = self._session, self._session.chooser.pre_predicate(task)
        key = own, task.role, attempt_key(task, has_rules=rules is not None or bool(task.nominated))
        if key in self._failed or not task.spec.preempts:
            return False
        resolvable = candidate_nodes(session, task)
        if task.nominated and not self._is_eligible(task, resolvable):
            return False
        session.chooser.prefiltered.add(task.name)
        nodes = self._without_cached_errors(task, resolvable)
        # Upstream does not repeat PreFilter, so an eviction frees a host port but lifts no anti-affinity or spread.
        pod = task.spec.neighbours
        if rules and pod.host_ports:
            rules = session.nodes.around.filter(replace(pod, host_ports=()), task.spec.constraints)
        usable = {
            node.name: victims
            for node, victims in self._with_victims(task, nodes, exposed, own=own)
            if not (rules and rules.why_not(node.node))
        }
        if usable and self._on_best_node(statement, task, nodes, usable, own=own):
            self._failed.clear()
            return True
        if len(nodes) == len(resolvable):
            self._failed.add(key)
        return False

    def _with_victims(
        self, task: Task, nodes: Sequence[NodeInfo], exposed: Collection[str], *, own: bool
    ) -> Iterator[tuple[NodeInfo, list[Task]]]:
        """Yield the nodes that have room for the task, now or without their victims."""
        free = self._session.chooser.with_room(task)
        free = free if free and self._session.votes.allocatable(task) else ()
        if not exposed and not free:
            return
        for node in nodes:
            victims = self._victims(task, node, own) if node.name in exposed else []
            if would_fit(task, node, victims) if victims else node.name in free:
                yield node, victims

    def _on_best_node(
        self, statement: Statement, task: Task, nodes: Sequence[NodeInfo], usable: dict[str, list[Task]], *, own: bool
    ) -> bool:
        session = self._session
        batch = session.chooser.batch_scores(task, nodes, "")
        own_scores = session.chooser.scores(task, [session.nodes.by_name[name] for name in usable])
        scores = {name: score + batch.get(name, 0) for name, score in zip(usable, own_scores, strict=True)}
        ranked = sorted(usable, key=lambda name: -scores[name])
        best = [name for name in ranked if scores[name] == scores[ranked[0]]]
        for name in (*drawn_nodes(session, best), *ranked[len(best) :]):
            node, victims = session.nodes.by_name[name], usable[name]
            if victims and session.ties.choices:
                victims = drawn_victims(
                    session, self._candidates(task, node, own), partial(session.votes.preemptable, task)
                )
            if self._on_node(statement, task, node, victims):
                return True
        return False

    def _is_eligible(self, task: Task, resolvable: list[NodeInfo]) -> bool:
        """A nominated task does not preempt again while its node passes the predicates, which ignore resources.

        They fail if PreFilter has not run for the task. It then only waits for its earlier victims.
        """
        node = self._session.nodes.by_name.get(task.nominated)
        if node is None or node not in resolvable:
            return node is not None
        rules = self._session.chooser.pre_predicate(task)
        passes = not (rules and rules.why_not(node.node)) and node.scored().free.get(PODS, 1) > 0
        if passes and task.name in self._session.chooser.prefiltered:
            return False
        leaving = (each for each in node.tasks.values() if each.status is TaskStatus.RELEASING and each.was_evicted)
        return not any(each.spec.priority < task.spec.priority for each in leaving)

    def _without_cached_errors(self, task: Task, nodes: list[NodeInfo]) -> list[NodeInfo]:
        if not task.role:
            return nodes
        if (left := self._uncached.setdefault(key := (task.job.name, task.role), nodes)) is not nodes:
            passed = set(left)
            left = self._uncached[key] = [node for node in nodes if node in passed]
        return left

    def _victims(self, task: Task, node: NodeInfo, own: bool) -> list[Task]:
        candidates = self._candidates(task, node, own)
        return self._session.votes.preemptable(task, candidates) if candidates else []

    def _candidates(self, task: Task, node: NodeInfo, own: bool) -> list[Task]:
        candidates = (
            each
            for each in self._running.get(node.name, ())
            if each.status is TaskStatus.RUNNING
            and (each.job is task.job) == own
            and (each.is_best_effort or not task.is_best_effort)
        )
        return sorted(candidates, key=lambda each: (each.job.number, each.number))

    def _on_node(self, statement: Statement, task: Task, node: NodeInfo, victims: list[Task]) -> bool:
        on_node = Statement(self._session)
        for victim in self._session.orders.victims_in_order(victims, task):
            if self._fits(task, node):
                break
            on_node.evict(victim)
        if not self._fits(task, node):
            on_node.discard()
            return False
        on_node.pipeline(task, node)
        statement.take_over(on_node)
        return True

    def _fits(self, task: Task, node: NodeInfo) -> bool:
        ports = task.spec.neighbours.host_ports
        if ports and own_filter(self._session, InterPodConstraints(host_ports=ports)).why_not(node.node):
            return False
        return self._session.votes.allocatable(task) and self._session.chooser.why_not(task, node) is None
