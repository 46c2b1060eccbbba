"""The steps that preempt and reclaim share."""

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import replace

from reference.cluster import ANYWHERE, PODS, InterPodConstraints
from reference.cluster.cards import short_of_cards
from reference.framework.neighbourhood import Filter
from reference.framework.node_state import short_of
from reference.schedulers.volcano.amounts import change
from reference.schedulers.volcano.api import Job, PodGroupPhase, Task, TaskStatus
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStepKind, Statement


def starving_jobs(session: Session) -> list[Job]:
    """Return the jobs for which tasks may be evicted. No plugin starves a job that has its minimum and all tasks."""
    return [
        job
        for job in session.jobs.values()
        if job.ready_task_num < len(job.tasks) or job.ready_task_num < job.min_available
        if job.phase is not PodGroupPhase.PENDING
        and session.votes.job_starving(job)
        and session.votes.job_valid(job) is None
    ]


def by_queue(session: Session) -> dict[str, list[Job]]:
    """Return the jobs that have running tasks."""
    found: dict[str, list[Job]] = {}
    running = TaskStatus.RUNNING
    for job in session.jobs.values():
        if job.counts[running]:
            found.setdefault(job.queue, []).append(job)
    return found


def running_tasks(jobs: Iterable[Job]) -> list[Task]:
    """Return the running and preemptable tasks of these jobs."""
    running = TaskStatus.RUNNING
    return [task for job in jobs for task in job.tasks.values() if task.status is running and task.spec.preemptable]


def by_node(tasks: Iterable[Task]) -> dict[str, list[Task]]:
    """Group tasks that have a node."""
    found: dict[str, list[Task]] = {}
    for task in tasks:
        found.setdefault(task.node, []).append(task)
    return found


def would_fit(task: Task, node: NodeInfo, victims: Sequence[Task]) -> bool:
    """Return whether the task fits on the node once all ``victims`` are gone."""
    room = dict(node.future())
    for victim in victims:
        change(room, victim.resreq)
    if PODS not in node.idle:
        room.pop(PODS, None)
    return not (short_of(task.resreq, room) or short_of_cards(task.resreq, node.future_cards(victims)))


def own_filter(session: Session, pod: InterPodConstraints) -> Filter:
    """Return a filter of the pod's own rules, without the anti-affinity of bound pods."""
    rules = Filter(session.nodes.around, pod, ANYWHERE)
    rules.forbidden = set()
    return rules


def candidate_nodes(session: Session, task: Task) -> list[NodeInfo]:
    """Return the nodes on which an eviction might help: those that are not UnschedulableAndUnresolvable."""
    nodes = session.nodes.index.admitting(task, session.chooser.admits)
    pod = task.spec.neighbours
    if session.chooser.pre_predicate(task) is not None:
        affinity = own_filter(session, replace(pod, anti_affinity=(), spread=(), host_ports=()))
        keys = {rule.topology_key for rule in pod.spread}
        nodes = [each for each in nodes if keys <= each.node.labels.keys() and not affinity.why_not(each.node)]
    if session.configuration.index:
        return nodes
    return sorted(nodes, key=lambda node: session.ties.node(task, node.name))


def attempt_key(task: Task, *, has_rules: bool = True) -> Hashable:
    """Return a key under which tasks have the same victims in the same state of a session.

    ``has_rules`` is False if no rule between pods concerns the task, so that its labels do not matter.
    """
    job, spec = task.job, task.spec
    own = job.name if job.ready_task_num or job.waiting_task_num else ""
    return job.queue, job.namespace, job.spec.priority, own, task.shape, spec.priority, has_rules and spec.neighbours


def commit_if_pipelined(session: Session, statement: Statement, job: Job) -> None:
    """Commit the evictions only if the job reaches its minimum once the victims are gone."""
    if session.votes.job_pipelined(job):
        statement.commit()
        session.log.note(SessionStepKind.COMMIT, job)
    else:
        statement.discard()
        session.log.note(SessionStepKind.DISCARD, job)


def drawn_victims(session: Session, candidates: list[Task], select: Callable[[list[Task]], list[Task]]) -> list[Task]:
    """Return the victims that ``select`` finds. Upstream gives it the candidates in random order.

    The plugins accept pods one by one, so each result is that of an order which starts with its own pods.
    """
    victims, choices = select(candidates), session.ties.choices
    if choices is None or not 0 < len(victims) < len(candidates):
        return victims
    kinds: dict[Hashable, list[Task]] = {}
    for task in candidates:
        kinds.setdefault((task.job.name, task.role, task.shape), []).append(task)

    def after(first: list[Task]) -> list[Task]:
        return select([*first, *(task for task in candidates if task not in first)])

    if all(set(after(own)) == set(victims) for own in kinds.values()):
        return victims
    counts = (choices.break_tie(range(len(own) + 1), (kind, own[0].node, len(own))) for kind, own in kinds.items())
    return after([task for own, count in zip(kinds.values(), counts, strict=True) for task in own[:count]])


def drawn_nodes(session: Session, names: list[str]) -> list[str]:
    """Return nodes that upstream tries in random order. Each can be first, and then is so in all sessions of a run."""
    if session.ties.choices is None or not names:
        return names
    first = session.ties.choices.break_tie(names, tuple(names))
    return [first, *(name for name in names if name != first)]
