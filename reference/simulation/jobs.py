"""The state of each job in a run."""

from __future__ import annotations

import enum
from collections import Counter
from dataclasses import dataclass, field

from reference.cluster import Application, Resources
from reference.simulation.workload import Job


class JobState(enum.Enum):
    """The state of a job. A resubmitted gang is PENDING again."""

    COMING = "coming"
    PENDING = "pending"
    RUNNING = "running"
    FINISHED = "finished"
    FAILED = "failed"
    REJECTED = "rejected"
    KILLED = "killed"

    @property
    def is_over(self) -> bool:
        """Whether the state is final."""
        return self not in (JobState.COMING, JobState.PENDING, JobState.RUNNING)


@dataclass(slots=True)
class Pod:
    """A pod on a node."""

    number: int
    task_group: str
    node: str
    resources: Resources
    placeholder: bool


@dataclass(slots=True, eq=False)
class TrackedJob:
    """A job in a run. ``attempt`` counts from 1, and is 0 before the job arrives.

    ``pods`` are those on nodes now. ``bound`` counts the attempt's real pods by task group, including ended ones.
    """

    job: Job
    state: JobState = JobState.COMING
    attempt: int = 0
    pods: dict[int, Pod] = field(default_factory=dict)
    bound: Counter[str] = field(default_factory=Counter)
    open_groups: set[str] = field(default_factory=set)
    ends: dict[str, int] = field(default_factory=dict)
    """When each task group's work ends, in the latest attempt that started."""
    started: int | None = None
    ended: int | None = None
    reason: str = ""
    losses: int = 0
    """How many of its pods the scheduler has released."""
    stalls: int = 0
    """How often it has stopped working until its controller replaced a lost pod."""

    @property
    def epoch(self) -> int:
        """A number that grows whenever its work stops, which voids the events of that work."""
        return self.attempt + self.stalls

    @property
    def name(self) -> str:
        """The job's name."""
        return self.job.application.name

    @property
    def application(self) -> Application:
        """The gang."""
        return self.job.application

    @property
    def life(self) -> tuple[int, bool]:
        """A value that changes when an attempt ends."""
        return self.attempt, self.state.is_over

    @property
    def is_whole(self) -> bool:
        """Whether the minimum of every group, and that of the gang, has been bound in this attempt."""
        application = self.job.application
        for group in application.task_groups:
            if self.bound.get(group.name, 0) < group.min_member:
                return False
        return not application.min_members or sum(self.bound.values()) >= application.min_members

    def members(self, task_group: str) -> list[Pod]:
        """Return the real pods of a task group that are on nodes."""
        return [pod for pod in self.pods.values() if pod.task_group == task_group and not pod.placeholder]

    def missing(self) -> dict[str, int]:
        """Return by task group the members without a node. Placeholders count as members."""
        held = Counter(pod.task_group for pod in self.pods.values() if pod.placeholder)
        groups = self.application.task_groups
        have = self.bound + held
        wanted = {group.name: max(group.min_member, have[group.name]) for group in groups}
        for group in groups:  # the first groups make up the gang's total minimum
            short = max((self.application.min_members or 0) - sum(wanted.values()), 0)
            wanted[group.name] = min(wanted[group.name] + short, group.max_pods)
        return {name: max(count - have[name], 0) for name, count in wanted.items()}
