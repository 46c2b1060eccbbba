"""allocate: by queue and job, a statement places tasks until the job is ready.

A job gets minAvailable first, and one more task in each later turn. The statement of a job that is not ready is
discarded. If the job is only pipelined, the statement stays open and holds its resources until the session closes.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from reference.cluster import InterPodConstraints, ReasonCode
from reference.framework.neighbourhood import company
from reference.schedulers.volcano.actions.futile import FutileTurns
from reference.schedulers.volcano.actions.turns import Turns, tasks_in_order
from reference.schedulers.volcano.api import Failure, Job, PodGroupPhase, Shape, SubJob, Task, TaskStatus, TopologyMode
from reference.schedulers.volcano.hypernodes import TOP
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.plugins.network_topology import NetworkTopologyAware
from reference.schedulers.volcano.plugins.plugin import Score
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import Operation, SessionStepKind, Statement


def allocate(session: Session) -> None:
    """Give jobs turns until only overused queues have any left."""
    waiting, futile = [], FutileTurns(session)
    for job in session.jobs.values():
        if job.phase is PodGroupPhase.PENDING:
            if "enqueue" in session.configuration.actions:
                continue
            job.phase = PodGroupPhase.INQUEUE
        job.failure = None
        if not job.counts[TaskStatus.PENDING] or job in futile:
            continue
        reason = session.votes.job_valid(job)
        if reason is not None:
            job.reason = reason
        elif job.counts[TaskStatus.PENDING] > job.best_effort_pending:
            job.fit_errors.clear()
            waiting.append(job)
    # Random orders are drawn before the first turn. Otherwise most jobs of a backlog never need theirs.
    worksheets = {job: _worksheet(session, job) for job in waiting if session.configuration.explains}
    turns = Turns(session, waiting)
    while (popped := turns.pop()) is not None:
        if popped in futile:
            continue
        if popped not in worksheets:
            worksheets[popped] = _worksheet(session, popped)
        if _take_turn(session, popped, worksheets[popped]):
            turns.push(popped)
        futile.after_turn()


def _worksheet(session: Session, job: Job) -> list[Task]:
    return [task for task in tasks_in_order(session, job) if not task.is_best_effort]


def _take_turn(session: Session, job: Job, tasks: list[Task]) -> bool:
    """Run one turn, and return whether the job gets another."""
    session.log.note(SessionStepKind.POP, job)
    statement = _statement_for(session, job, tasks)
    if statement is None:
        session.log.note(SessionStepKind.DISCARD, job, reason=job.reason)
        return False
    if not session.votes.job_ready(job):
        session.log.note(SessionStepKind.LEAVE, job)
        return False
    placed = bool(statement.operations)
    undone = statement.commit()
    if session.follows_the_design():  # currently, a task whose bind failed waits for the next session
        tasks += reversed(undone)
    session.log.note(SessionStepKind.COMMIT, job, reason="" if placed else "nothing to bind")
    return bool(tasks)


def _statement_for(session: Session, job: Job, tasks: list[Task]) -> Statement | None:
    gradients = _gradients(session, job)
    if gradients is None and not any(_topology_plugin(session) or each.policy for each in job.spec.sub_jobs):
        return _place(session, job, tasks, TOP)
    return _place_in_best_domain(session, job, tasks, [[TOP]] if gradients is None else gradients)


def _topology_plugin(session: Session) -> NetworkTopologyAware | None:
    return next((plugin for plugin in session.plugins.all if isinstance(plugin, NetworkTopologyAware)), None)


def _gradients(session: Session, job: Job) -> list[list[str]] | None:
    """Return the HyperNodes to try, from the lowest tier of the network up, or None if the job may go anywhere.

    As upstream, soft mode is hard mode with the whole cluster as the highest tier.
    """
    wanted = job.spec.network_topology
    if wanted is None:
        return None
    plugin = _topology_plugin(session)
    tier = session.nodes.hyper_nodes.tier(TOP) if wanted.mode is TopologyMode.SOFT else wanted.highest_tier_allowed
    if plugin is None or tier is None:
        return None
    return plugin.gradients(job, tier, wanted.labels)


@dataclass(slots=True)
class _Solution:
    operations: list[Operation]
    left: list[Task]
    score: Score


def _place_in_best_domain(
    session: Session, job: Job, tasks: list[Task], gradients: list[list[str]]
) -> Statement | None:
    """Try and discard every domain of a tier, then replay the best. Go up a tier only if none fits."""
    topology = _topology_plugin(session)
    for names in gradients:
        solutions: dict[str, _Solution] = {}
        for name in names:
            job.fit_errors.clear()
            left = list(tasks)
            statement = Statement(session)
            if job.spec.sub_jobs:
                score = _place_sub_jobs(session, job, left, name, statement)
            else:
                assert topology is not None
                score = topology.hyper_node_score(job.tasks.values(), name)
                _place_until_ready(session, job, left, name, statement)
            if (
                score is not None
                and statement.operations
                and (session.votes.job_ready(job) or session.votes.job_pipelined(job))
            ):
                solutions[name] = _Solution(list(statement.operations), left, score)
            statement.discard()
        if solutions:
            best = _best_domain(session, {name: solutions[name].score for name in sorted(solutions)})
            statement = Statement(session)
            statement.recover(solutions[best].operations)
            tasks[:] = solutions[best].left
            job.failure = None
            if topology and session.votes.job_ready(job):
                job.allocated_hyper_node = session.nodes.hyper_nodes.common(job.allocated_hyper_node, best)
            return statement
    has_topology = job.spec.network_topology or any(each.network_topology for each in job.spec.sub_jobs)
    if job.failure is None or (has_topology and job.failure.code is not ReasonCode.QUOTA):
        job.failure = Failure(tasks[-1], (), ReasonCode.NO_TOPOLOGY_DOMAIN)
    job.reason = job.reason or "no HyperNode within the highest tier allowed can hold the job"
    return None


def _best_domain[T](session: Session, scores: Mapping[T, Score]) -> T:
    """Upstream picks any of the HyperNodes with the best score."""
    best = max(scores.values())
    tied = [each for each, score in scores.items() if score == best]
    return session.ties.nodes.domain(tied) if session.ties.nodes else tied[0]


def _place_until_ready(session: Session, job: Job, tasks: list[Task], domain: str, statement: Statement) -> None:
    while tasks and (part := _place(session, job, tasks, domain)) and part.operations:
        statement.take_over(part)
        if session.votes.job_ready(job):
            break


def _place_sub_jobs(session: Session, job: Job, tasks: list[Task], domain: str, statement: Statement) -> Score | None:
    """Place each sub-job in its own HyperNode below ``domain``, then the job's other tasks.

    A job that is ready gets one more task or sub-job. Returns the sum of the sub-jobs' scores, or None if too few fit.
    """
    waiting: dict[str, list[Task]] = {each.name: [] for each in job.spec.sub_jobs}
    placed: dict[str, list[Task]] = {name: [] for name in waiting}
    others: list[Task] = []
    for task in tasks:
        waiting.get(task.spec.sub_job, others).append(task)
    for task in job.tasks.values():
        if task.node and task.spec.sub_job in placed:
            placed[task.spec.sub_job].append(task)

    def add(sub_job: SubJob, count: int) -> Score | None:
        own = waiting[sub_job.name]
        if (best := _best_for_sub_job(session, sub_job, own, placed[sub_job.name], domain, count)) is None:
            return None
        statement.recover(best.operations)
        placed[sub_job.name] += [op.task for op in best.operations]
        own[:] = best.left
        return best.score

    def missing(sub_job: SubJob) -> int:
        return sub_job.min_available - len(placed[sub_job.name])

    total: Score = 0
    policies: dict[str, list[SubJob]] = {}
    for each in job.spec.sub_jobs:
        policies.setdefault(each.policy or each.name, []).append(each)
    for own in policies.values():
        needed = own[0].min_sub_jobs - sum(missing(each) <= 0 for each in own)
        for each in own:
            if needed > 0 < missing(each) and (score := add(each, missing(each))) is not None:
                total, needed = total + score, needed - 1
        if needed > 0:
            return None

    def is_done() -> bool:
        return bool(statement.operations) and session.votes.job_ready(job)

    while others and not is_done() and (part := _place(session, job, others, domain, 1)):
        statement.take_over(part)
    for each in job.spec.sub_jobs:
        while not is_done() and add(each, max(missing(each), 1)) is not None:
            pass
    left = {task.name for own in (others, *waiting.values()) for task in own}
    tasks[:] = [task for task in tasks if task.name in left]
    return total


def _best_for_sub_job(
    session: Session, sub_job: SubJob, tasks: list[Task], placed: list[Task], domain: str, count: int
) -> _Solution | None:
    topology = _topology_plugin(session)
    if not tasks:
        return None
    for names in topology.sub_job_gradients(sub_job, domain, placed) if topology else [[domain]]:
        solutions, job = [], tasks[0].job
        for name in names:
            job.fit_errors.clear()
            left, score = list(tasks), topology.hyper_node_score((*placed, *tasks), name) if topology else 0
            if trial := _place(session, job, left, name, count):
                solutions.append(_Solution(list(trial.operations), left, score))
                trial.discard()
        job.fit_errors.clear()
        if solutions:
            return solutions[_best_domain(session, {i: each.score for i, each in enumerate(solutions)})]
    return None


def _place(session: Session, job: Job, tasks: list[Task], domain: str, count: int = 0) -> Statement | None:
    """Place tasks in a domain until the job is ready, or exactly ``count`` of them. Tried tasks leave the list.

    Returns None and changes nothing if too few fit, even once terminating pods are gone.
    """
    statement, ties = Statement(session), session.ties.nodes
    attempt = ties.begin() if ties else None
    errors = ErrorCache(session, tasks)
    near = job.allocated_hyper_node
    topology = job.spec.network_topology
    failed_roles = {job.tasks[name].role for name in job.fit_errors}

    def fail(task: Task, code: ReasonCode, skipped: str = "") -> None:
        job.failure = Failure(task, tuple((op.task, op.node.name) for op in statement.operations), code, skipped)

    while tasks:
        task = tasks.pop()
        if not session.votes.allocatable(task):
            job.reason = f"queue {job.queue} has reached its limit"
            if job.failure is None:
                fail(task, ReasonCode.QUOTA)
            continue
        if task.role and task.role in failed_roles:
            job.fit_errors[task.name] = "no node fits another task of its role"
            continue
        session.chooser.prefiltered.add(task.name)
        node = errors.best(task, domain, near if topology else "")
        if node is None:
            skipped = errors.skipped(task, domain)
            blame = f"; {skipped} would take it, but is in the predicate error cache of its role" if skipped else ""
            job.fit_errors[task.name] = job.reason = f"no node for {task.name}{blame}"
            failed_roles.add(task.role)
            goes_on = _goes_on(job, failed_roles)
            if job.failure is None or not goes_on:
                fail(task, ReasonCode.PREDICATE_CACHE if skipped else ReasonCode.NO_NODE_FITS, skipped)
            if goes_on:
                continue
            break
        if node.fits(task.resreq):
            statement.allocate(task, node)
        else:
            statement.pipeline(task, node)
        if topology is not None:
            near = session.nodes.hyper_nodes.common(near, session.nodes.hyper_nodes.of_node(node.name))
        if len(statement.operations) == count if count else session.votes.job_ready(job):
            break
    if (
        len(statement.operations) == count
        if count
        else session.votes.job_ready(job) or session.votes.job_pipelined(job)
    ):
        return statement
    statement.discard()
    if ties and attempt:
        ties.discard(attempt)
    return None


def _goes_on(job: Job, failed: set[str]) -> bool:
    """Return whether the job can still become ready although a task found no node."""
    if job.min_available == len(job.tasks):
        return False
    if job.min_available < job.task_min_available_total:
        left = sum(t.role not in failed for t in job.in_status(TaskStatus.PENDING))
        return job.ready_task_num + left >= job.min_available
    least = job.spec.min_task_member
    return all(job.ready_roles.get(role, 0) >= least.get(role, 0) for role in failed)


class ErrorCache:
    """The predicate error cache: within a statement, skip the nodes on which a task of the same role failed.

    Upstream's key is the job and role (the annotation volcano.sh/task-spec). Equal tasks fail on the same nodes, so the
    cache matters only if a role's tasks differ, or if placing a pod opens a node to the next, as with topology spread.
    Only then is it modelled. Since August 2024, tasks without a role share no key.
    """

    def __init__(self, session: Session, tasks: list[Task]) -> None:
        self._session = session
        first: dict[str, tuple[Shape, InterPodConstraints]] = {}
        self._mixed: set[str] = set()
        if session.configuration.predicate_error_cache:
            for task in tasks:
                if task.role or session.follows_the_design():
                    own = task.shape, task.spec.neighbours
                    if first.setdefault(task.role, own) != own:
                        self._mixed.add(task.role)
        self._mixed.update(role for role, (_, pod) in first.items() if company(pod))
        self._errors: dict[str, dict[str, str]] = {}

    def best(self, task: Task, domain: str, near: str) -> NodeInfo | None:
        """Return the best node of a domain that has no cached error. A nominated node that fits wins."""
        nominated = self._session.nodes.by_name.get(task.nominated)
        if (
            nominated is not None
            and nominated.name not in self._errors.get(task.role, ())
            and (domain == TOP or domain in self._session.nodes.hyper_nodes.holding(nominated.name))
            and self._session.chooser.best_of(task, [nominated], "")
        ):
            return nominated
        if task.role not in self._mixed:
            if domain == TOP and not near:
                return self._session.chooser.best(task)
            return self._session.chooser.best_of(task, self._session.nodes.hyper_nodes.nodes(domain), near)
        errors = self._errors.setdefault(task.role, {})
        left = []
        others = self._session.chooser.pre_predicate(task)
        for node in self._session.nodes.hyper_nodes.nodes(domain):
            if node.name in errors:
                continue
            error = self._session.chooser.why_not(task, node) or (others.why_not(node.node) if others else None)
            if error is None:
                left.append(node)
            else:
                errors[node.name] = error
        return self._session.chooser.best_of(task, left, near)

    def skipped(self, task: Task, domain: str) -> str:
        """Return a node that only the cache keeps the task from, or an empty string."""
        if task.role not in self._mixed:
            return ""
        node = self._session.chooser.best_of(task, self._session.nodes.hyper_nodes.nodes(domain), "")
        return "" if node is None else node.name
