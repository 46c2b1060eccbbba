"""The JSON of ``simulate --policy``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import TYPE_CHECKING, TypedDict

from reference.cluster import Caveat
from reference.simulation.metrics import Fragmented, Times

if TYPE_CHECKING:
    from gangproof.api.simulate import Simulated


class TimesJson(TypedDict):
    """A distribution of times."""

    count: int
    mean: Fraction
    median: Fraction
    p50: int
    p90: int
    p95: int
    p99: int
    max: int


class QueueJson(TypedDict):
    """The metrics of one queue."""

    name: str
    submitted: int
    admitted: int
    dominant_share: Fraction
    wait_ms: TimesJson | None


class JobJson(TypedDict):
    """One job. state is coming, pending, running, finished, failed, rejected or killed."""

    name: str
    queue: str
    state: str
    arrival: int
    start: int | None
    end: int | None
    attempts: int
    reason: str


class SimulationAnswer(TypedDict):
    """The metrics of a simulation. Times are in milliseconds, and an undefined metric is null."""

    policy: str
    order: str
    strict: bool
    seed: int
    submitted: int
    admitted: int
    finished: int
    failed: int
    rejected: int
    killed: int
    waiting: int
    restarts: int
    admission_rate: Fraction
    weighted_admission_rate: Fraction | None
    wait_ms: TimesJson | None
    completion_ms: TimesJson | None
    makespan_ms: int | None
    window_ms: Sequence[int]
    utilisation: Mapping[str, Fraction]
    allocation: Mapping[str, Fraction]
    cost: Fraction
    node_hours: Mapping[str, Fraction]
    fragmentation: Fragmented | None
    queues: list[QueueJson]
    jain: Fraction | None
    jobs: list[JobJson]
    log_entries: int
    seconds: float
    caveats: Sequence[Caveat]
    warnings: Sequence[str]


def simulation_answer(result: Simulated) -> SimulationAnswer:
    """Write the answer of ``simulate --policy``."""
    metrics = result.run.metrics
    return {
        "policy": result.policy,
        "order": result.order,
        "strict": result.strict,
        "seed": result.seed,
        "submitted": metrics.submitted,
        "admitted": metrics.admitted,
        "finished": metrics.finished,
        "failed": metrics.failed,
        "rejected": metrics.rejected,
        "killed": metrics.killed,
        "waiting": metrics.waiting,
        "restarts": metrics.restarts,
        "admission_rate": metrics.admission_rate,
        "weighted_admission_rate": metrics.weighted_admission_rate,
        "wait_ms": _times(metrics.wait),
        "completion_ms": _times(metrics.completion),
        "makespan_ms": metrics.makespan,
        "window_ms": metrics.window,
        "utilisation": metrics.utilisation,
        "allocation": metrics.allocation,
        "cost": metrics.cost,
        "node_hours": metrics.node_hours,
        "fragmentation": metrics.fragmentation,
        "queues": [
            {
                "name": queue.name,
                "submitted": queue.submitted,
                "admitted": queue.admitted,
                "dominant_share": queue.dominant_share,
                "wait_ms": _times(queue.wait),
            }
            for queue in metrics.queues
        ],
        "jain": metrics.jain,
        "jobs": [
            {
                "name": job.name,
                "queue": job.application.queue,
                "state": job.state.value,
                "arrival": job.job.arrival,
                "start": job.started,
                "end": job.ended,
                "attempts": job.attempt,
                "reason": job.reason,
            }
            for job in result.run.jobs
        ],
        "log_entries": len(result.run.log),
        "seconds": round(result.seconds, 3),
        "caveats": result.caveats,
        "warnings": result.warnings,
    }


def _times(times: Times | None) -> TimesJson | None:
    if times is None:
        return None
    at = times.percentiles
    return {
        "count": times.count,
        "mean": times.mean,
        "median": times.median,
        "p50": at[50],
        "p90": at[90],
        "p95": at[95],
        "p99": at[99],
        "max": times.largest,
    }
