"""The state of each job in a run."""

import enum
from collections import Counter
from dataclasses import dataclass, field, replace

from gangproof.runtime.english import plural
from reference.cluster import Application, Resources
from reference.cluster.status import without_groups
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
    """A pod on a node, or ``count`` equal ones with consecutive numbers."""

    number: int
    task_group: str
    node: str
    resources: Resources
    placeholder: bool
    count: int = 1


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
    nodes: tuple[str, ...] = ()
    """Where its pods ran in the latest attempt that started. A name may repeat."""
    started: int | None = None
    ended: int | None = None
    reason: str = ""
    losses: int = 0
    """How many of its pods the scheduler has released."""
    stalls: int = 0
    """How often it has stopped working until its controller replaced a lost pod."""
    failures: int = 0
    """How many attempts count against ``Settings.attempts``."""
    preemptions: int = 0
    """How often it was preempted and kept its progress."""
    futile_preemptions: int = 0
    """How many of those have come since it last made progress."""
    rest: Job = field(init=False)
    """The work of the present attempt. After a preemption it is what remains, plus ``restart_ms``."""
    restart_ms: int = 0
    pauses: tuple[int, ...] = ()
    """When it stopped running to wait, and when it ran again, in turn."""
    is_oversized: bool = False
    """Whether it never started, and needs a pod that no node could hold. It is set at the end of the run."""
    is_withheld: bool = field(default=False, kw_only=True)
    """Whether it is kept from the scheduler, because it does not fit even on the idle nodes."""
    obstacle: str = field(default="", kw_only=True)
    """The scheduler's reason for which it still waits at the end of the run."""

    def __post_init__(self) -> None:
        self.rest = self.job

    def enter(self, state: JobState, now: int) -> None:
        """Make it PENDING or RUNNING."""
        if self.started is not None and state is not self.state:
            self.pauses += (now,)
        self.state = state

    def running_spans(self, now: int) -> list[tuple[int, int]]:
        """Return the start and the end of each period in which it ran."""
        if self.started is None:
            return []
        times = self.started, *self.pauses, now if self.ended is None else self.ended
        return list(zip(times[::2], times[1::2], strict=False))

    def queued(self, now: int) -> int:
        """Return how long it has waited in all attempts."""
        if self.started is not None and not self.pauses:
            return self.started - self.job.arrival
        running = sum(end - start for start, end in self.running_spans(now))
        return (now if self.ended is None else self.ended) - self.job.arrival - running

    @property
    def completion(self) -> int | None:
        """The time from its arrival to its finish, or None if it has not finished."""
        return self.ended - self.job.arrival if self.state is JobState.FINISHED and self.ended is not None else None

    @property
    def why_unfinished(self) -> str:
        """Why it has not finished by the end of the run. It is empty if it has."""
        if self.state.is_over:
            return self.reason
        because = f": {self.obstacle}" if self.obstacle else ""
        if bound := sum(not pod.placeholder for pod in self.pods.values()):
            missing = sum(self.missing().values())
            return f"runs {bound:,} {plural('pod', bound)}, and waits forever for {missing:,} more{because}"
        if self.is_oversized:
            return "waits forever: a pod is larger than any node"
        if self.is_withheld:
            return "waits forever: it does not fit even on the idle nodes"
        return f"waits forever{because}"

    def keep_progress(self, now: int, restart_ms: int) -> None:
        """Record a preemption, and reduce ``rest`` to the work that remains. Time spent restarting is no progress."""
        self.preemptions += 1
        self.futile_preemptions += 1
        if self.state is not JobState.RUNNING:
            return
        rest, app = self.rest, self.rest.application
        work = {group.name: each - self.restart_ms for group, each in zip(app.task_groups, rest.durations, strict=True)}
        left = {name: min(each, self.ends[name] - now) for name, each in work.items() if name in self.open_groups}
        if left != work:
            self.futile_preemptions = 0
        if ended := work.keys() - left.keys():
            app = without_groups(app, ended)
            app = replace(app, min_members=None if app.members else 1)
        durations = tuple(each + restart_ms for each in left.values())
        requested = rest.requested_ms and rest.requested_ms - max(rest.durations) + max(durations)
        self.rest = replace(rest, application=app, durations=durations, requested_ms=requested)
        self.restart_ms = restart_ms

    def lose_progress(self) -> None:
        """Make the next attempt start from the beginning."""
        self.rest, self.restart_ms = self.job, 0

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
    def is_whole(self) -> bool:
        """Whether the minimum of every group, and that of the gang, has been bound in this attempt."""
        application = self.rest.application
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
        groups = self.rest.application.task_groups
        have = self.bound + held
        wanted = {group.name: max(group.min_member, have[group.name]) for group in groups}
        for group in groups:  # the first groups make up the gang's total minimum
            short = max((self.rest.application.min_members or 0) - sum(wanted.values()), 0)
            wanted[group.name] = min(wanted[group.name] + short, group.max_pods)
        return {name: max(count - have[name], 0) for name, count in wanted.items()}
