"""The jobs of a run as a table, with one row for each."""

from collections.abc import Iterator
from decimal import Decimal
from typing import NamedTuple

from reference.cluster import VCORE
from reference.manifests.quantity import is_gpu
from reference.simulation.engine import Run
from reference.simulation.summary import SLOWDOWN_UNIT, bounded_slowdown


class JobRow(NamedTuple):
    """The fields are the columns of ``--jobs-csv``. A figure that a job does not have is None."""

    policy: str
    seed: int
    name: str
    queue: str
    state: str
    members: int
    arrival_ms: int
    duration_ms: int
    requested_ms: int | None
    start_ms: int | None
    end_ms: int | None
    wait_ms: int | None
    queued_ms: int
    completion_ms: int | None
    bounded_slowdown: Decimal | None
    restarts: int
    preemptions: int
    reason: str
    gpus: Decimal
    cpus: Decimal
    nodes: str


def job_rows(policy: str, seed: int, run: Run) -> Iterator[JobRow]:
    """Yield the jobs in the order of the trace."""
    millionth = Decimal(SLOWDOWN_UNIT) ** -1
    for tracked in run.jobs:
        job, gang, completion = tracked.job, tracked.application, tracked.completion
        size = gang.placeholder_ask
        milli_gpus = sum(amount for resource, amount in size.items() if is_gpu(resource))
        yield JobRow(
            policy=policy,
            seed=seed,
            name=job.name,
            queue=gang.queue,
            state=tracked.state.value,
            members=max(gang.members, gang.min_members or 0),
            arrival_ms=job.arrival,
            duration_ms=max(job.durations),
            requested_ms=job.requested_ms,
            start_ms=tracked.started,
            end_ms=tracked.ended,
            wait_ms=None if tracked.started is None else tracked.started - job.arrival,
            queued_ms=tracked.queued(run.metrics.window[1]),
            completion_ms=completion,
            bounded_slowdown=None if completion is None else bounded_slowdown(job, completion) * millionth,
            restarts=max(tracked.epoch - 1, 0),
            preemptions=tracked.preemptions,
            reason=tracked.why_unfinished,
            gpus=Decimal(milli_gpus) / 1000,  # float: an exact Decimal
            cpus=Decimal(size.amount(VCORE)) / 1000,  # float: an exact Decimal
            nodes=" ".join(sorted(set(tracked.nodes))),
        )
