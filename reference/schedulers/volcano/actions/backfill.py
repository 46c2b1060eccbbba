"""backfill: place best-effort tasks, by queue and job."""

from reference.cluster import ReasonCode
from reference.schedulers.volcano.actions.turns import Jobs, tasks_in_order
from reference.schedulers.volcano.api import Failure, PodGroupPhase, TaskStatus
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStepKind


def backfill(session: Session) -> None:
    """Allocate each best-effort task separately. A job's tasks are bound only once it is ready."""
    for task in list(session.decisions.unbound.values()):
        if task.is_best_effort and task.status is TaskStatus.PIPELINED:
            session.decisions.unplace(task)
            session.decisions.pipelined.pop(task.name, None)
    lines: dict[str, Jobs] = {}
    for job in session.jobs.values():
        if job.phase is not PodGroupPhase.PENDING and job.best_effort_pending and session.votes.job_valid(job) is None:
            lines.setdefault(job.queue, Jobs(session)).push(job)
    for queue in sorted(lines, key=session.orders.queue_key):
        while lines[queue]:
            job = lines[queue].pop()
            tasks = [task for task in tasks_in_order(session, job) if task.is_best_effort]
            while tasks:
                task = tasks.pop()
                if session.configuration.limits_backfill and not session.votes.allocatable(task):
                    job.failure = job.failure or Failure(task, (), ReasonCode.QUOTA)
                    continue
                session.chooser.prefiltered.add(task.name)
                node = session.chooser.best(task)
                if node is None or not node.fits(task.resreq):
                    job.failure = job.failure or Failure(task, (), ReasonCode.NO_NODE_FITS)
                    continue
                session.decisions.place(task, node, TaskStatus.ALLOCATED)
                if session.votes.job_ready(job):
                    session.decisions.dispatch(job)
                session.log.note(SessionStepKind.BACKFILL, job, task.name, node.name)
