"""The rows of simulations, for ``pandas.DataFrame``. Times are in milliseconds, as in JSON and in ``--jobs-csv``."""

from collections.abc import Iterator

from gangproof.output.rows import Row, number
from reference.manifests.quantity import is_gpu
from reference.simulation import Metrics, Run
from reference.simulation.job_table import job_rows
from reference.simulation.metrics import Times


def rows_of_jobs(policy: str, seed: int, run: Run) -> Iterator[Row]:
    """Yield a row for each job."""
    for job in job_rows(policy, seed, run):
        yield {column: value if isinstance(value, str) else number(value) for column, value in job._asdict().items()}


def rows_of_queues(policy: str, seed: int, metrics: Metrics) -> Iterator[Row]:
    """Yield a row for each queue that has received a job."""
    for queue in metrics.queues:
        yield {
            "policy": policy,
            "seed": seed,
            "queue": queue.name,
            "jobs": queue.submitted,
            "never_started": queue.submitted - queue.admitted,
            **_waits(queue.wait),
            "dominant_share": number(queue.dominant_share),
        }


def row_of_run(policy: str, seed: int, metrics: Metrics) -> Row:
    """Return the means over the jobs of one run."""
    gpu_shares = (share for resource, share in metrics.utilisation.items() if is_gpu(resource))
    return {
        "policy": policy,
        "seed": seed,
        "jobs": metrics.submitted,
        "never_started": metrics.submitted - metrics.admitted,
        "unfinished": metrics.submitted - metrics.finished,
        **_waits(metrics.wait),
        "queued_ms": number(metrics.queued.mean if metrics.queued else None),
        "completion_ms": number(metrics.completion.mean if metrics.completion else None),
        "bounded_slowdown": number(metrics.bounded_slowdown),
        "makespan_ms": number(metrics.makespan),
        "restarts": metrics.restarts,
        "gpu_utilisation": number(max(gpu_shares, default=None)),
    }


def _waits(waits: Times | None) -> Row:
    return {
        "wait_ms": number(waits.mean if waits else None),
        "p99_wait_ms": number(waits.percentiles[99] if waits else None),
    }
