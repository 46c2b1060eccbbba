"""The jobs of runs as a table, with one row for each."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from decimal import Decimal
from typing import Final

from reference.simulation.engine import Run
from reference.simulation.summary import SLOWDOWN_UNIT, bounded_slowdown

_MILLIONTH: Final = Decimal(SLOWDOWN_UNIT) ** -1
COLUMNS: Final = (
    "policy", "seed", "name", "queue", "state", "members", "arrival_ms", "duration_ms", "requested_ms", "start_ms",
    "end_ms", "wait_ms", "queued_ms", "completion_ms", "bounded_slowdown", "restarts", "preemptions", "reason",
)  # fmt: skip


def job_rows(runs: Iterable[tuple[str, int, Run]]) -> Iterator[Sequence[object]]:
    """Yield the header, and then the jobs of each label, seed and run. A value that a job does not have is None."""
    yield COLUMNS
    for label, seed, run in runs:
        for tracked in run.jobs:
            job, completion = tracked.job, tracked.completion
            slowdown = None if completion is None else bounded_slowdown(job, completion) * _MILLIONTH
            yield (
                label,
                seed,
                job.name,
                job.application.queue,
                tracked.state.value,
                max(job.application.members, job.application.min_members or 0),
                job.arrival,
                max(job.durations),
                job.requested_ms,
                tracked.started,
                tracked.ended,
                None if tracked.started is None else tracked.started - job.arrival,
                tracked.queued(run.metrics.window[1]),
                completion,
                slowdown,
                max(tracked.epoch - 1, 0),
                tracked.preemptions,
                tracked.why_unfinished,
            )
