"""Computes the metrics of a run from its jobs and meter."""

from collections.abc import Sequence
from fractions import Fraction
from typing import Final

from reference.cluster.resources import jain
from reference.simulation.jobs import JobState, TrackedJob
from reference.simulation.meter import Meter
from reference.simulation.metrics import Metrics, QueueMetrics, Times
from reference.simulation.workload import Job

SLOWDOWN_UNIT: Final = 1_000_000
"""Slowdowns are whole millionths. An exact sum would have the product of all durations as its denominator."""
_SHORTEST_MS: Final = 10_000


def bounded_slowdown(job: Job, completion: int) -> int:
    """Return how many times its duration a job took, in ``SLOWDOWN_UNIT``. A duration counts as at least 10 s."""
    duration = max(_SHORTEST_MS, *job.durations)
    return max((completion * SLOWDOWN_UNIT + duration // 2) // duration, SLOWDOWN_UNIT)


def summarise(jobs: Sequence[TrackedJob], meter: Meter, window: tuple[int, int]) -> Metrics:
    """Return the metrics of ``jobs`` in ``window``."""
    came = [job for job in jobs if job.state is not JobState.COMING]
    admitted = [job for job in came if job.started is not None]
    states = [job.state for job in came]
    finished = [(job.job, completion) for job in came if (completion := job.completion) is not None]
    slowdowns = sum([bounded_slowdown(job, completion) for job, completion in finished])
    weight = sum(job.application.weight for job in came)
    end = window[1]
    utilisation, allocation = meter.utilisation(end)
    by_queue: dict[str, list[TrackedJob]] = {}
    for job in came:
        by_queue.setdefault(job.application.queue, []).append(job)
    queues = tuple(_queue(name, by_queue[name], meter, end) for name in sorted(by_queue))
    return Metrics(
        submitted=len(came),
        admitted=len(admitted),
        finished=states.count(JobState.FINISHED),
        failed=states.count(JobState.FAILED),
        rejected=states.count(JobState.REJECTED),
        killed=states.count(JobState.KILLED),
        waiting=states.count(JobState.PENDING) + states.count(JobState.RUNNING),
        restarts=sum(job.epoch - 1 for job in came),
        admission_rate=Fraction(len(admitted), len(came)) if came else Fraction(0),
        weighted_admission_rate=Fraction(sum(job.application.weight for job in admitted), weight) if weight else None,
        wait=_waits(came),
        completion=Times.of([completion for _, completion in finished]),
        makespan=max([job.arrival + completion for job, completion in finished]) - window[0] if finished else None,
        window=window,
        utilisation=utilisation,
        allocation=allocation,
        cost=meter.cost(end),
        node_hours=meter.node_hours(end),
        fragmentation=meter.fragmented(end),
        queues=queues,
        jain=jain([queue.dominant_share for queue in queues]),
        queued=Times.of([job.queued(end) for job in admitted]),
        bounded_slowdown=Fraction(slowdowns, len(finished) * SLOWDOWN_UNIT) if finished else None,
        preemptions=sum([job.preemptions for job in came]),
    )


def _queue(name: str, jobs: Sequence[TrackedJob], meter: Meter, end: int) -> QueueMetrics:
    admitted = sum(job.started is not None for job in jobs)
    return QueueMetrics(name, len(jobs), admitted, meter.queue_share(name, end), _waits(jobs))


def _waits(jobs: Sequence[TrackedJob]) -> Times | None:
    return Times.of([job.started - job.job.arrival for job in jobs if job.started is not None])
