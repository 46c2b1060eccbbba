"""Reads the Standard Workload Format of the Parallel Workloads Archive. Each processor is a pod of one CPU."""

from __future__ import annotations

import functools
import re
from typing import Final

from reference.cluster import VCORE, Cluster, Resources, TaskGroup
from reference.parsing import tables
from reference.simulation.traces.rows import Converted, Submission, convert
from reference.simulation.traces.values import NoJob, count, estimate, thousandths

_FIELDS: Final = 18
_JOB, _SUBMIT_TIME, _RUN_TIME, _ALLOCATED, _REQUESTED, _REQUESTED_TIME, _STATUS = 0, 1, 3, 4, 7, 8, 10
_PARTIAL: Final = ("2", "3", "4")
"""The statuses of the lines that repeat the parts of a job that was swapped out."""
_RECORD: Final = re.compile(rf"^[ \t]*(-?[0-9.]+[ \t]+){{{_FIELDS - 1}}}-?[0-9.]+[ \t]*$", re.MULTILINE)


def is_swf(text: str) -> bool:
    """Return whether one of the first lines is a record of 18 numbers."""
    return bool(_RECORD.search(text[: 2**18].replace("\r", "\n")))


def processors_of(text: str) -> int | None:
    """Return the size of the machine that the header states. The sizes of its partitions may follow in parentheses."""
    head = text[: 2**18].replace("\r", "\n")
    for label in ("MaxProcs", "MaxNodes"):
        if found := re.search(rf"(?im)^[^\S\n]*;\s*{label}\s*:([^(\n]*)", head):
            return tables.whole_number(found[1].strip()) or None
    return None


def read_swf(file: str, text: str, cluster: Cluster) -> Converted:
    """Return the jobs in file order. Raises InputError if there is none."""
    seen: set[str] = set()

    def read(cells: list[str]) -> Submission:
        if len(cells) != _FIELDS:
            raise NoJob(f"it does not have {_FIELDS} fields")
        if cells[_STATUS] in _PARTIAL and cells[_JOB] in seen:
            raise NoJob("it is a part of a job on an earlier line")
        seen.add(cells[_JOB])
        is_unknown = cells[_ALLOCATED].startswith("-")
        processors = count(cells[_REQUESTED if is_unknown else _ALLOCATED], "the number of processors", 1)
        arrival = thousandths(cells[_SUBMIT_TIME], "the submit time")
        duration = thousandths(cells[_RUN_TIME], "the run time", 1)
        requested = estimate(cells[_REQUESTED_TIME], "the requested time", "s")
        return Submission(cells[_JOB], _gang(processors), arrival, duration, requested=requested)

    lines = enumerate((line.partition(";")[0].split() for line in text.replace("\r", "\n").split("\n")), 1)
    return convert(file, ((number, cells) for number, cells in lines if cells), read, cluster)


@functools.lru_cache(maxsize=4096)
def _gang(processors: int) -> tuple[TaskGroup, ...]:
    return (TaskGroup("processors", processors, Resources({VCORE: 1000})),)
