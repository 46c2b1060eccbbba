"""A scheduler that can be loaded with one snapshot after another.

A search runs the scheduler on many snapshots of one cluster, which differ in a few jobs. So that it need not
build every node and job anew for each, the nodes stay, and so do the jobs that have not changed.
If only job b differs in the next snapshot, for example, the caller does this:

    restart(queues, staying={a, c})    b's tasks leave their nodes, and the scheduler forgets all jobs
    adopt(a)
    add_job(the new spec of b)
    adopt(c)

The scheduler is then in the same state as a new one to which a, b and c were added in that order.
"""

from collections.abc import Container, Iterable

from reference.schedulers.volcano.api import ROOT, Job, Queue
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.usage import QueueUsage


class ReusableScheduler(Scheduler):
    """Adds two operations that are no events of a cluster, and only save time."""

    def restart(self, queues: Iterable[Queue], staying: Container[Job]) -> None:
        """Forget all but the nodes. The tasks of the ``staying`` jobs remain there, so ``adopt`` each of those jobs."""
        for job in self.jobs.values():
            if job not in staying:
                for task in job.tasks.values():
                    self._take_off_node(task)
        self.queues = {ROOT: Queue(ROOT)}
        self.jobs = {}
        self.tasks = {}
        self.quotas = {}
        self._usage = QueueUsage()
        for queue in queues:
            self.add_queue(queue)

    def adopt(self, job: Job) -> None:
        """Add a job that stayed through ``restart``, as the youngest job so far."""
        self.jobs[job.name] = job
        job.number = next(self._numbers)
        # Undo what earlier sessions have recorded on the job and its tasks.
        job.phase = job.spec.phase
        job.allocated_hyper_node = job.spec.allocated_hyper_node
        job.reason = ""
        job.failure = None
        job.fit_errors = {}
        self.tasks.update(job.tasks)
        for task in job.tasks.values():
            task.number = next(self._numbers)
            task.nominated = task.spec.nominated
            if task.node:
                on_node = self.nodes.by_name[task.node].tasks
                on_node[task.name] = on_node.pop(task.name)  # moves it to the end, where a new task would be
