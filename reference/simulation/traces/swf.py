"""Reads the Standard Workload Format of the Parallel Workloads Archive. Each processor is a pod of one CPU."""

import functools
import re
from collections.abc import Iterator, Set
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.english import counted
from reference.cluster import VCORE, Cluster, Resources, TaskGroup
from reference.errors import input_warning
from reference.parsing import tables
from reference.parsing.unread_columns import column_key
from reference.simulation.traces.rows import Submission, Trace, convert
from reference.simulation.traces.values import NoJob, Unreadable, count, estimate, thousandths

_FIELDS: Final = 18
_JOB, _SUBMIT_TIME, _RUN_TIME, _ALLOCATED, _REQUESTED, _REQUESTED_TIME, _STATUS = 0, 1, 3, 4, 7, 8, 10
_PRECEDING_JOB: Final = 16
_PRECEDING_JOB_NAME: Final = "PrecedingJob"
_JOB_NUMBER: Final = re.compile("0*[1-9]")
"""Matches a positive number. A job without a preceding one has -1 or 0."""
_PARTIAL: Final = ("2", "3", "4")
"""The statuses of the parts of a job that was swapped out. A line with another status may summarise them."""
_RECORD: Final = re.compile(rf"^[ \t]*(-?[0-9.]+[ \t]+){{{_FIELDS - 1}}}-?[0-9.]+([ \t]|$)", re.MULTILINE)


def is_swf(text: str) -> bool:
    """Return whether one of the first lines begins with a record of 18 numbers."""
    return bool(_RECORD.search(text[: 2**18].replace("\r", "\n")))


def swf_lines(text: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the number and the fields of each line. A comment has none."""
    return enumerate((line.partition(";")[0].split() for line in text.replace("\r", "\n").split("\n")), 1)


def processors_of(text: str) -> int | None:
    """Return the size of the machine that the header states. The sizes of its partitions may follow in parentheses."""
    head = text[: 2**18].replace("\r", "\n")
    for label in ("MaxProcs", "MaxNodes"):
        if found := re.search(rf"(?im)^[^\S\n]*;\s*{label}\s*:([^(\n]*)", head):
            return tables.whole_number(found[1].strip()) or None
    return None


def read_swf(file: str, text: str, cluster: Cluster, harmless: Set[str]) -> Trace:
    """Return the jobs in file order. Raises InputError if there is none."""
    parts: dict[str, list[list[str]]] = {}
    summarised: set[str] = set()
    has_more_fields = False
    dependent: set[str] = set()
    for _, cells in swf_lines(text):
        if len(cells) >= _FIELDS:
            if cells[_STATUS] in _PARTIAL:
                parts.setdefault(cells[_JOB], []).append(cells)
            else:
                summarised.add(cells[_JOB])
            has_more_fields |= len(cells) > _FIELDS
            if _JOB_NUMBER.match(cells[_PRECEDING_JOB]):
                dependent.add(cells[_JOB])

    def read(cells: list[str]) -> Submission:
        if len(cells) < _FIELDS:
            raise Unreadable(f"it does not have {_FIELDS} fields")
        if cells[_STATUS] not in _PARTIAL:
            return _job([cells])
        if cells[_JOB] in summarised or cells[_JOB] not in parts:
            raise NoJob("it is a part of a job that is counted on another line")
        return _job(parts.pop(cells[_JOB]))

    found = convert(file, ((number, cells) for number, cells in swf_lines(text) if cells), read, cluster)
    if has_more_fields:
        found = found.with_warning(f"ignoring the fields after the first {_FIELDS}", file)
    replayed = sum(job.name in dependent for job in found.workload.jobs)
    if replayed and column_key(_PRECEDING_JOB_NAME) not in harmless:
        found = found.with_doubts([_lost_dependencies(replayed, file)])
    return found


def _lost_dependencies(jobs: int, file: str) -> Diagnostic:
    return input_warning(
        f"the field Preceding Job is not read, so {counted(jobs, 'job')} may start too early; "
        f"to accept that, pass --column ignore={_PRECEDING_JOB_NAME}",
        file,
    )


def _job(parts: list[list[str]]) -> Submission:
    """Return a job that runs all its parts without a break."""
    first = parts[0]
    processors = max(map(_processors, parts))
    arrival = thousandths(first[_SUBMIT_TIME], "the submit time")
    duration = sum(thousandths(cells[_RUN_TIME], "the run time") for cells in parts)
    if not duration:
        raise NoJob("the run time is 0")
    requested = estimate(first[_REQUESTED_TIME], "the requested time", "s")
    return Submission(first[_JOB], _gang(processors), arrival, duration, requested=requested)


def _processors(cells: list[str]) -> int:
    is_unknown = cells[_ALLOCATED].startswith("-")
    return count(cells[_REQUESTED if is_unknown else _ALLOCATED], "the number of processors", 1)


@functools.lru_cache(maxsize=4096)
def _gang(processors: int) -> tuple[TaskGroup, ...]:
    return (TaskGroup("processors", processors, Resources({VCORE: 1000})),)
