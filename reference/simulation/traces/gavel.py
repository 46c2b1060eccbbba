"""Reads Gavel traces (OSDI 2020): tab-separated job type, steps, arrival in seconds and scale factor, among others.

A job is a gang of ``scale_factor`` workers with one GPU each. Its duration is its steps divided by its
throughput, which comes from a table or is ``steps_per_second`` for all jobs.
"""

import re
from collections.abc import Mapping

from reference.cluster import Cluster, Resources, TaskGroup
from reference.errors import InputError
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.quantity import INT64_MAX
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.traces.rows import Submission, Trace, convert
from reference.simulation.traces.throughputs import Throughputs
from reference.simulation.traces.values import Unreadable, count, thousandths

COLUMNS = ("job_type", "steps", "arrival", "scale_factor")
_PUBLISHED = (
    "job_type command steps_flag needs_data steps arrival scale_factor",
    "job_type command directory steps_flag needs_data steps scale_factor weight slo arrival",
)
"""The columns in Gavel's folders ``msr`` and ``physical_cluster``."""
_NUMBER = re.compile(r"[0-9][0-9.eE+-]*")


def is_gavel(text: str) -> bool:
    """Return whether the first line has the columns of a Gavel trace."""
    return _columns(text) is not None


def may_be_any_table(file: str, text: str) -> bool:
    """Return whether nothing but a name and three numbers with tabs suggests Gavel."""
    return _columns(text) == COLUMNS and not text.startswith(COLUMNS[0]) and ".trace" not in file


def _columns(text: str) -> tuple[str, ...] | None:
    cells = text.partition("\n")[0].split("\t")
    for columns in map(str.split, _PUBLISHED):
        if len(cells) == len(columns) and cells[columns.index("steps_flag")].startswith("-"):
            return tuple(columns)
    # Any other header, or any other text, makes it a table of another kind.
    is_job = len(cells) == len(COLUMNS) and all(_NUMBER.fullmatch(cell.strip()) for cell in cells[1:])
    return COLUMNS if is_job or tuple(map(str.strip, cells)) == COLUMNS else None


def read_gavel_with(file: str, text: str, cluster: Cluster, throughputs: Throughputs | int) -> Trace:
    """Return the jobs in file order, at their own rates or at one. Raises InputError if no node has a GPU."""
    gpu = gpu_resource(cluster.nodes)
    if gpu is None:
        raise InputError("no node with a GPU", "GPUs for the workers of a Gavel trace", file)
    columns, request = _columns(text) or COLUMNS, Resources({gpu: DEVICE})
    lines = ((line, tuple(map(str.strip, each.split("\t")))) for line, each in enumerate(text.split("\n"), 1))
    rows = [(line, cells) for line, cells in lines if any(cells) and cells != COLUMNS]
    names = (f"gavel-{number:0{len(str(len(rows)))}}" for number in range(len(rows)))
    gangs: dict[int, tuple[TaskGroup, ...]] = {}

    def read(cells: tuple[str, ...]) -> Submission:
        name = next(names)
        if len(cells) != len(columns):
            raise Unreadable(f"it does not have {len(columns)} values with tabs between them")
        row = dict(zip(columns, cells, strict=True))
        steps, workers = count(row["steps"], "steps", 1), count(row["scale_factor"], "scale_factor", 1)
        rate = throughputs.get((row["job_type"], workers)) if isinstance(throughputs, Mapping) else throughputs
        if not rate:
            raise Unreadable("the table has no throughput for its type and size", f"{row['job_type']} x {workers}")
        gang = gangs.setdefault(workers, (TaskGroup("workers", workers, request),))
        # Arrivals are rounded down to milliseconds.
        arrival = thousandths(re.sub(r"(\.[0-9]{3})[0-9]+$", r"\1", row["arrival"]), "arrival")
        return Submission(name, gang, arrival, min(max(steps * MS_PER_SECOND // rate, 1), INT64_MAX))

    return convert(file, rows, read, cluster)
