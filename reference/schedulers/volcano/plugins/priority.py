"""priority: orders jobs and tasks by priority, and allows preempting only lower priorities."""

from collections.abc import Sequence

from reference.schedulers.volcano.api import Job, Task
from reference.schedulers.volcano.plugins.plugin import Key, Plugin


class Priority(Plugin):
    """Compares job priorities between jobs, and task priorities within a job."""

    def job_order(self, job: Job) -> Key:
        return (-job.spec.priority,)

    def task_order(self, task: Task) -> Key:
        return (-task.spec.priority,)

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task] | None:
        return [task for task in candidates if _has_lower_priority(task, preemptor)]

    def preemptable_jobs(self, priority: int, jobs: Sequence[Job]) -> Sequence[Job]:
        return [job for job in jobs if job.spec.priority < priority]

    def job_starving(self, job: Job) -> bool | None:
        """A job starves while any task is neither ready nor pipelined."""
        return job.ready_task_num + job.waiting_task_num < len(job.tasks)


def _has_lower_priority(task: Task, preemptor: Task) -> bool:
    if task.job is preemptor.job:
        return task.spec.priority < preemptor.spec.priority
    return task.job.spec.priority < preemptor.job.spec.priority
