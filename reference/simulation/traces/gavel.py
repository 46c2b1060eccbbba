"""Reads Gavel traces (OSDI 2020): tab-separated job type, steps, arrival in seconds and scale factor, among others.

A job is a gang of ``scale_factor`` workers with one GPU each. Its duration is its steps divided by its
throughput, which comes from a table or is ``steps_per_second`` for all jobs.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from decimal import Decimal

from reference.cluster import Application, Cluster, Resources, TaskGroup
from reference.errors import InputError
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.quantity import INT64_MAX
from reference.parsing.document import Field, row_field
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.traces.queues import round_robin_queues
from reference.simulation.traces.rows import Converted, NoJob, Submission, convert
from reference.simulation.traces.throughputs import Throughputs
from reference.simulation.workload import Job, Workload

COLUMNS = ("job_type", "steps", "arrival", "scale_factor")
_PUBLISHED = (
    "job_type command steps_flag needs_data steps arrival scale_factor",
    "job_type command directory steps_flag needs_data steps scale_factor weight slo arrival",
)
"""The columns in Gavel's folders ``msr`` and ``physical_cluster``."""


def is_gavel(text: str) -> bool:
    """Return whether the first line has the columns of a Gavel trace."""
    return _columns(text) is not None


def _columns(text: str) -> tuple[str, ...] | None:
    cells = text.partition("\n")[0].split("\t")
    for columns in map(str.split, _PUBLISHED):
        if len(cells) == len(columns) and cells[columns.index("steps_flag")].startswith("-"):
            return tuple(columns)
    return COLUMNS if len(cells) == len(COLUMNS) else None


def read_gavel(file: str, text: str, cluster: Cluster, steps_per_second: int) -> Workload:
    """Return the jobs in file order. Raises InputError for a bad line, or if no node has a GPU."""
    gpu = gpu_resource(cluster.nodes)
    if gpu is None:
        raise InputError("no node with a GPU", "GPUs for the workers of a Gavel trace", file)
    rows = [row for _, row in _rows(file, text)]
    queues = round_robin_queues(cluster)
    digits = len(str(len(rows)))
    jobs: list[Job] = []
    gangs: dict[int, tuple[TaskGroup, ...]] = {}
    for number, row in enumerate(rows):
        steps, workers = _whole(row, "steps"), _whole(row, "scale_factor")
        if workers not in gangs:
            gangs[workers] = (TaskGroup("workers", workers, Resources({gpu: DEVICE})),)
        application = Application(f"gavel-{number:0{digits}}", next(queues), gangs[workers], submitted=number)
        jobs.append(Job(application, _milliseconds(row), (max(steps * MS_PER_SECOND // steps_per_second, 1),)))
    return Workload(tuple(jobs))


def read_gavel_with(file: str, text: str, cluster: Cluster, throughputs: Throughputs) -> Converted:
    """Like ``read_gavel``, but leave out the jobs that have no throughput."""
    jobs = read_gavel(file, text, cluster, 1).jobs

    def read(each: tuple[Job, Field]) -> Submission:
        job, row = each
        kind, workers = row.string_map()["job_type"], job.application.members
        if not (rate := throughputs.get((kind.strip(), workers))):
            raise NoJob("the table has no throughput for its type and size", f"{kind} x {workers}")
        duration = min(max(job.durations[0] // rate, 1), INT64_MAX)
        return Submission(job.name, job.application.task_groups, job.arrival, duration)

    rows = zip(jobs, _rows(file, text), strict=True)
    return convert(file, ((line, (job, row)) for job, (line, row) in rows), read, cluster)


def _rows(file: str, text: str) -> Iterator[tuple[int, Field]]:
    columns = _columns(text) or COLUMNS
    for line, content in enumerate(text.split("\n"), 1):
        cells = content.split("\t")
        if not content.strip() or (line == 1 and tuple(cells) == COLUMNS):
            continue
        if len(cells) != len(columns):
            expected = f"{len(columns)} values with tabs between them: {', '.join(columns)}"
            raise InputError(f"{len(cells)} values", expected, file, line)
        yield line, row_field(file, line, dict(zip(columns, cells, strict=True)))


def _whole(row: Field, column: str) -> int:
    cell = row.need(column, "a number")
    text = cell.string()
    if not re.fullmatch(r"[0-9]{1,15}", text) or int(text) < 1:
        raise cell.error("a whole number, 1 or more")
    return int(text)


def _milliseconds(row: Field) -> int:
    cell = row.need("arrival", "seconds")
    text = cell.string()
    if not re.fullmatch(r"[0-9]{1,12}(\.[0-9]{1,9})?", text):
        raise cell.error("seconds, 0 or more")
    return int(Decimal(text) * MS_PER_SECOND)
