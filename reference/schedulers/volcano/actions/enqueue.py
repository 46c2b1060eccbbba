"""enqueue: PodGroups that their queue accepts become Inqueue. The others stay Pending and get no resources."""

from collections import Counter

from reference.cluster import Reason, ReasonCode, Resources
from reference.schedulers.volcano.actions.turns import Jobs
from reference.schedulers.volcano.api import Job, PodGroupPhase, queue_path
from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStepKind


def enqueue(session: Session) -> None:
    """Try each Pending job once. Enqueueing changes no share, so the order of the queues is fixed."""
    lines: dict[str, Jobs] = {}
    started: Counter[str] = Counter()
    is_limited = any(queue.max_jobs is not None for queue in session.queues.values())
    refused: dict[tuple[str, Resources], bool] = {}

    def is_futile(job: Job) -> bool:
        """Enqueueing only takes room, so what is refused now stays refused in this session."""
        if session.configuration.explains or job.spec.min_resources is None:
            return False
        if (known := refused.get(key := (job.queue, job.spec.min_resources))) is None:
            known = refused[key] = bool(session.votes.enqueue_refusal(job))
        return known

    for job in session.jobs.values():
        if job.phase is PodGroupPhase.PENDING:
            if not is_futile(job):
                lines.setdefault(job.queue, Jobs(session)).push(job)
        elif is_limited and job.phase is not PodGroupPhase.COMPLETED:
            started.update(queue_path(session.queues, job.queue))
    for queue in sorted(lines, key=session.orders.queue_key):
        while lines[queue]:
            if not is_futile(job := lines[queue].pop()):
                _try(session, job, started)
                refused.clear()
                if job.phase is PodGroupPhase.INQUEUE and (successor := session.show_successor(job)):
                    lines[queue].push(successor)


def _try(session: Session, job: Job, started: Counter[str]) -> None:
    for name in queue_path(session.queues, job.queue):
        most = session.queues[name].max_jobs
        if most is not None and started[name] >= most:
            text = f"queue {name} has reached its limit of running applications"
            job.reason = Reason(text, ReasonCode.MAX_APPLICATIONS, queue=name)
            return
    if job.spec.min_resources is not None and (refusal := session.votes.enqueue_refusal(job)):
        job.reason = refusal
        return
    for plugin in session.plugins.at(Point.JOB_ENQUEUED):
        plugin.job_enqueued(job)
    job.phase = PodGroupPhase.INQUEUE
    started.update(queue_path(session.queues, job.queue))
    session.log.note(SessionStepKind.ENQUEUE, job)
