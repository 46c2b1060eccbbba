"""Combines the answers of several plugins into one, as Volcano does for each kind of question.

Some questions need every plugin's consent, such as whether a job is ready. In others the first tier with an opinion
decides. Victims are those on which a tier's plugins agree: if priority offers the tasks a and b, and gang in the same
tier offers b and c, only b may be evicted, and later tiers are not asked.
"""

from collections.abc import Callable, Mapping, Sequence

from reference.schedulers.volcano.api import Job, Queue, Task
from reference.schedulers.volcano.options import Point
from reference.schedulers.volcano.plugins.plugin import Plugin
from reference.schedulers.volcano.tiers import Tiers


class Votes:
    """The joint answers of a session's plugins about jobs, queues and victims."""

    def __init__(self, tiers: Tiers, queues: Mapping[str, Queue], follows_the_design: bool) -> None:
        self._at = tiers.at
        self._queues = queues
        self._follows_the_design = follows_the_design
        self._validating = tiers.overriding("job_valid")
        self._by_tier = {
            point: tiers.by_tier(point)
            for point in (Point.JOB_STARVING, Point.JOB_ENQUEUED, Point.PREEMPTABLE, Point.RECLAIMABLE)
        }

    # --- jobs ---

    def job_valid(self, job: Job) -> str | None:
        """Return why the job is not tried at all, or None."""
        for plugin in self._validating:
            if objection := plugin.job_valid(job):
                return objection
        return None

    def job_ready(self, job: Job) -> bool:
        """Return whether the job has enough tasks on nodes for them to be bound."""
        return all(plugin.job_ready(job) for plugin in self._at(Point.JOB_READY))

    def job_pipelined(self, job: Job) -> bool:
        """Return whether it has enough if those count that wait for evicted tasks to leave."""
        return all(plugin.job_pipelined(job) for plugin in self._at(Point.JOB_PIPELINED))

    def job_starving(self, job: Job) -> bool:
        """Return whether all voters of the first tier with a vote agree that the job starves."""
        has_vote = False
        for tier in self._by_tier[Point.JOB_STARVING]:
            for plugin in tier:
                vote = plugin.job_starving(job)
                if vote is False:
                    return False
                has_vote = has_vote or vote is not None
            if has_vote:
                return True
        return False

    def enqueue_refusal(self, job: Job) -> str:
        """Return why the job is not enqueued, or "". The first tier with a vote decides."""
        first_tier = next(iter(self._by_tier[Point.JOB_ENQUEUED]), [])
        # The last refusal is the most specific one: overcommit precedes the queue plugins.
        for plugin in reversed(first_tier):
            if refusal := plugin.enqueue_refusal(job):
                return refusal
        return ""

    # --- queues ---

    def overused(self, queue: str) -> bool:
        """Return whether the queue already has its share."""
        return any(plugin.overused(self._queues[queue]) for plugin in self._at(Point.OVERUSED))

    def allocatable(self, task: Task) -> bool:
        """Return whether the task's queue may take its resources."""
        queue = self._queues[task.job.queue]
        return all(plugin.allocatable(queue, task) for plugin in self._at(Point.ALLOCATABLE))

    def preemptive(self, task: Task) -> bool:
        """Return whether the task's queue may reclaim resources for it from other queues."""
        queue = self._queues[task.job.queue]
        return all(plugin.preemptive(queue, task) for plugin in self._at(Point.PREEMPTIVE))

    # --- victims ---

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the victims for a task of the same queue."""
        return self._victims(Point.PREEMPTABLE, lambda plugin: plugin.preemptable(preemptor, candidates))

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the victims for a task of another queue."""
        return self._victims(Point.RECLAIMABLE, lambda plugin: plugin.reclaimable(reclaimer, candidates))

    def _victims(self, point: Point, choose: Callable[[Plugin], list[Task] | None]) -> list[Task]:
        """Intersect the choices of a tier's plugins. The first tier with a victim decides."""
        for tier in self._by_tier[point]:
            victims: list[Task] = []
            for plugin in tier:
                chosen = choose(plugin)
                if chosen is None:
                    continue
                # Today's code takes an empty intersection for "no vote yet", so the next plugin starts afresh.
                victims = [task for task in victims if task in chosen] if victims else chosen
                if not chosen or (not victims and self._follows_the_design):
                    break
            if victims:
                return victims
        return []

    # --- cheap supersets of the victims, with which actions skip nodes ---

    def preemptable_jobs(self, priority: int, jobs: Sequence[Job]) -> set[Job]:
        """Return the jobs whose tasks ``preemptable`` might return for another job of this priority."""
        found: set[Job] = set()
        for tier in self._by_tier[Point.PREEMPTABLE]:
            left = jobs
            for plugin in _never_overruled(tier):
                left = plugin.preemptable_jobs(priority, left)
            found.update(left)
        return found

    def spare_tasks(self, tasks: Sequence[Task]) -> set[Task]:
        """Return those tasks of one queue that ``reclaimable`` might return."""
        found: set[Task] = set()
        for tier in self._by_tier[Point.RECLAIMABLE]:
            left = tasks
            for plugin in _never_overruled(tier):
                if left:
                    left = plugin.spare_tasks(left)
            found.update(left)
        return found


def _never_overruled(tier: list[Plugin]) -> list[Plugin]:
    """Return the plugins of a tier that every victim needs. A third can start afresh in ``Votes._victims``."""
    return tier[-1:] if len(tier) > 2 else tier
