"""The JSON of ``simulate --policy``."""

from typing import TypedDict

from gangproof.output.json_views import DIAGNOSTICS, At, View, Writer, each
from gangproof.placements.wording.placement import VALIDATION_KEY
from reference.simulation import Run
from reference.simulation.jobs import JobState, TrackedJob
from reference.simulation.metrics import PERCENTILES, Times


def _percentile(percent: int) -> Writer:
    def write(times: Times) -> int:
        return times.percentiles[percent]

    return write


def _log_entries(run: Run) -> int:
    return len(run.log)


_PERCENTILES = {f"p{percent}": _percentile(percent) for percent in PERCENTILES}
_TIMES = View("Times", "A distribution of times.", "count mean median", **_PERCENTILES, max="largest")
_QUEUE = View("Queue", "The metrics of one queue.", ..., wait_ms=At("wait", _TIMES))
_METRICS = View(
    "Metrics",
    "",
    ...,
    wait_ms=At("wait", _TIMES),
    completion_ms=At("completion", _TIMES),
    queued_ms=At("queued", _TIMES),
    makespan_ms="makespan",
    window_ms="window",
    queues=each("queues", _QUEUE),
)


class Job(TypedDict):
    """One job."""

    name: str
    queue: str
    state: JobState
    arrival: int
    reason: str
    start: int | None
    end: int | None
    attempts: int


def _job(job: TrackedJob) -> Job:
    """A ``View`` takes five times as long, and a trace may have a million jobs."""
    application = job.job.application
    return {
        "name": application.name,
        "queue": application.queue,
        "state": job.state,
        "arrival": job.job.arrival,
        "reason": job.why_unfinished,
        "start": job.started,
        "end": job.ended,
        "attempts": job.attempt,
    }


SIMULATION = View(
    "SimulationAnswer",
    "The metrics of a simulation. Times are in milliseconds, and an undefined metric is null.",
    "policy order strict options seed",
    At("run.metrics", _METRICS),
    "seconds caveats warnings release owners skipped_rows doubts status gap violations has_drawn_ties",
    DIAGNOSTICS,
    VALIDATION_KEY,
    completion_bound_ms="completion_bound",
    jobs=each("run.jobs", _job),
    log_entries=At("run", _log_entries),
)

_SAMPLE = View(
    "Sample",
    "One policy under one seed.",
    "seed",
    At("metrics", _METRICS),
    "gap least_gap",
    completion_bound_ms="completion_bound",
)
_QUEUE_OVER_TIME = View(
    "QueueOverTime",
    "The means of one queue over the seeds under which it had jobs.",
    "name jobs never_started",
    wait_ms="wait",
    p99_wait_ms="p99_wait",
)
_POLICY = View(
    "PolicyOverTime",
    "The means of one policy over the seeds. A margin is half of the 95 % confidence interval. "
    "The excess over the optimum is between least_gap and gap.",
    "policy order strict first.options label never_started unfinished gap least_gap bounded_slowdown dropped_rules",
    completion_ms="completion",
    wait_ms="wait",
    queued_ms="queued",
    p99_wait_ms="p99_wait",
    queues=each("queues", _QUEUE_OVER_TIME),
    runs=each("samples", _SAMPLE),
)
OVER_TIME = View(
    "ComparisonOverTime",
    "Several policies or seeds on the same jobs. Times are in milliseconds, and an undefined metric is null.",
    "seeds status caveats warnings release owners skipped_rows doubts violations",
    DIAGNOSTICS,
    VALIDATION_KEY,
    completion_bound_ms="completion_bound",
    policies=each("policies", _POLICY),
)
