"""What jobs hold, request and reserve, summed by queue. The sums last across sessions, in which few jobs change."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from reference.cluster import NOTHING
from reference.schedulers.volcano.amounts import Amounts, change
from reference.schedulers.volcano.api import Job, PodGroupPhase


@dataclass(slots=True)
class Usage:
    """``elastic`` is what is allocated beyond minResources, and ``inqueue`` what is reserved beyond bound pods."""

    allocated: Amounts = field(default_factory=dict)
    request: Amounts = field(default_factory=dict)
    inqueue: Amounts = field(default_factory=dict)
    elastic: Amounts = field(default_factory=dict)
    enqueued: Amounts = field(default_factory=dict)
    """Like ``inqueue``, but the bound pods of an Inqueue job are not deducted."""

    @classmethod
    def of(cls, job: Job) -> Usage:
        """Return the usage of one job."""
        least, request, inqueue = job.spec.min_resources or NOTHING, dict(job.allocated), dict(job.inqueue().items())
        for each in (job.pending, job.spec.gated, job.spec.unready):
            change(request, each)
        elastic = {name: beyond for name, have in job.allocated.items() if (beyond := have - least.amount(name)) > 0}
        enqueued = dict(job.reservation().items()) if job.phase is PodGroupPhase.INQUEUE else inqueue
        return cls(dict(job.allocated), request, inqueue, elastic, enqueued)

    def add(self, other: Usage, sign: int = 1) -> None:
        """Add ``other``, or subtract it if ``sign`` is -1."""
        change(self.allocated, other.allocated, sign)
        change(self.request, other.request, sign)
        change(self.inqueue, other.inqueue, sign)
        change(self.elastic, other.elastic, sign)
        change(self.enqueued, other.enqueued, sign)


class QueueUsage:
    """The usage of each queue that has had a job."""

    def __init__(self) -> None:
        self._queues: dict[str, Usage] = {}
        self._counted: dict[Job, tuple[tuple[int, PodGroupPhase, int], Usage]] = {}

    def count_hidden(self, job: Job, sign: int) -> None:
        """Add a job that ``update`` is not given, or subtract it if ``sign`` is -1. It must not change in between."""
        self._queues.setdefault(job.queue, Usage()).add(Usage.of(job), sign)

    def update(self, jobs: Mapping[str, Job]) -> Mapping[str, Usage]:
        """Count the jobs that have changed since the last call, and return the sums."""
        counted = self._counted
        for job in jobs.values():
            version, old = (job.changes, job.phase, job.min_available), counted.get(job)
            if old is None or old[0] != version:
                total = self._queues.get(job.queue) or self._queues.setdefault(job.queue, Usage())
                if old:
                    total.add(old[1], -1)
                counted[job] = version, (usage := Usage.of(job))
                total.add(usage)
        if len(counted) > len(jobs):
            for job in [job for job in counted if jobs.get(job.name) is not job]:
                self._queues[job.queue].add(counted.pop(job)[1], -1)
        return self._queues
