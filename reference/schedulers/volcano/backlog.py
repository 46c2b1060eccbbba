"""Sessions whose cost does not grow with the number of equal jobs that wait to be enqueued.

Equal jobs are tried in the order of their arrival. Enqueueing only takes room, so once one is refused, those behind it
are refused too. Until its turn comes, such a job affects a session only through the demand of its queue.
"""

from collections import deque
from collections.abc import Hashable, Iterable, Mapping

from reference.schedulers.volcano.api import Job, JobSpec, PodGroupPhase, Queue
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.options import Configuration, Point
from reference.schedulers.volcano.scheduler import Scheduler


class BacklogScheduler(Scheduler):
    """Keeps equal Pending jobs in lines, and shows a session only the first of each. The decisions are the same.

    Until a job is enqueued, the caller may delete it, but must not change its pods.
    """

    def __init__(self, configuration: Configuration, queues: Iterable[Queue]) -> None:
        super().__init__(configuration, queues=queues)
        self._shown: dict[str, Job] = {}
        self._line_of: dict[Job, deque[Job]] = {}
        self._newest_lines: dict[Hashable, deque[Job]] = {}
        self._forms_lines = _may_hide_jobs(configuration, self.queues.values())

    def shown_jobs(self) -> Mapping[str, Job]:
        return self._shown

    def add_job(self, spec: JobSpec, running: Mapping[str, str] | None = None) -> Record:
        record = super().add_job(spec, running)
        if record.reason:
            return record
        job = self.jobs[spec.name]
        is_waiting = job.phase is PodGroupPhase.PENDING and job.min_available > 0 and not running
        if self._forms_lines and is_waiting and spec.min_resources is not None and job.queue in self.queues:
            self._join_line(job)
        else:
            self._shown[job.name] = job
        return record

    def delete_job(self, name: str) -> Record:
        if job := self.jobs.get(name):
            self._leave_line(job)
            self._shown.pop(name, None)
        return super().delete_job(name)

    def _join_line(self, job: Job) -> None:
        kind = job.queue, job.namespace, job.spec.priority, job.spec.min_resources, job.is_ready()
        line = self._newest_lines.get(kind)
        # The rounding of shares depends on the first name in each queue, so that job must lead a line.
        if line and line[-1].name < job.name:
            self._usage.count_hidden(job, 1)
        else:
            line = self._newest_lines[kind] = deque()
            self._shown[job.name] = job
        line.append(job)
        self._line_of[job] = line

    def _leave_line(self, job: Job) -> Job | None:
        if (line := self._line_of.pop(job, None)) is None:
            return None
        is_first = line[0] is job
        line.remove(job)
        if not is_first:
            self._usage.count_hidden(job, -1)
        if not is_first or not line:
            return None
        successor = line[0]
        self._usage.count_hidden(successor, -1)
        self._shown[successor.name] = successor
        return successor


def _may_hide_jobs(configuration: Configuration, queues: Iterable[Queue]) -> bool:
    """Hierarchical DRF reads every job. Explanations and a limit of jobs give each refused job a reason."""
    plugins = (plugin for tier in configuration.tiers for plugin in tier)
    if any(plugin.name == "drf" and Point.HIERARCHY in plugin.points for plugin in plugins):
        return False
    gives_reasons = configuration.explains or any(queue.max_jobs is not None for queue in queues)
    return "enqueue" in configuration.actions and not gives_reasons
