"""What the readers of public traces share. Real logs have rows that cannot be jobs, which are counted and left out."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from decimal import Decimal
from typing import Final, TypeVar

from reference.cluster import Application, Cluster, TaskGroup
from reference.errors import InputError, InputWarning, shorten
from reference.simulation.traces.queues import round_robin_queues
from reference.simulation.workload import Job, Workload

R = TypeVar("R")
_NUMBER: Final = re.compile(r"-?[0-9]{1,12}(\.[0-9]{0,20})?|[0-9](\.[0-9]{0,20})?[eE][+-]0?[0-9]")


class NoJob(Exception):
    """A row cannot be a job. ``cause`` is the same for all such rows, and ``example`` is this row's value."""

    def __init__(self, cause: str, example: str | None = None) -> None:
        self.cause, self.example = cause, example


@dataclass(frozen=True, slots=True)
class Submission:
    """The job of a row. ``tenant`` may name a leaf queue."""

    name: str
    task_groups: tuple[TaskGroup, ...]
    arrival: int
    duration: int
    tenant: str = ""
    priority: int = 0


@dataclass(frozen=True, slots=True)
class Converted:
    """A workload, and the number of rows that are not in it."""

    workload: Workload
    warnings: tuple[InputWarning, ...]
    skipped: int


def thousandths(text: str, what: str, least: int = 0) -> int:
    """Read a decimal number in thousandths, such as seconds in milliseconds. Raises NoJob."""
    if not _NUMBER.fullmatch(text):
        raise NoJob(f"{what} is not a number", text) if text else NoJob(f"{what} is unknown")
    number = int(text) * 1000 if text.isdigit() else round(Decimal(text) * 1000)
    if number < least:
        raise NoJob(f"{what} is unknown" if number < 0 else f"{what} is 0")
    return number


def count(text: str, what: str, least: int = 0) -> int:
    """Read a whole number. Raises NoJob."""
    whole, rest = divmod(thousandths(text, what, least), 1000)
    if rest:
        raise NoJob(f"{what} is not a whole number", text)
    return whole


def convert(
    file: str,
    rows: Iterable[tuple[int, R]],
    read: Callable[[R], Submission],
    cluster: Cluster,
    *,
    has_dates: bool = False,
) -> Converted:
    """Return the jobs of the numbered ``rows``. With dates, time starts at the first. Raises InputError for no job."""
    found: dict[str, Submission] = {}
    causes, first = Counter[str](), dict[str, tuple[int, str]]()
    for line, row in rows:
        try:
            job = read(row)
        except NoJob as error:
            causes[error.cause] += 1
            first.setdefault(error.cause, (line, "" if error.example is None else f", {shorten(error.example)!r}"))
        else:  # a requeued job has several rows
            found[job.name if job.name and job.name not in found else f"{job.name}@line-{line}"] = job
    if not found:
        cause, (line, example) = next(iter(first.items()), ("the trace is empty", (1, "")))
        raise InputError(f"no row can be a job: {cause}{example}", "", file, line)
    total = len(found) + causes.total()
    warnings = tuple(
        InputWarning(f"skipped {causes[cause]:,} of {total:,} rows, this one first: {cause}{example}", file, line)
        for cause, (line, example) in first.items()
    )
    start = min(job.arrival for job in found.values()) if has_dates else 0
    named = {queue.name.rpartition(".")[2].lower(): queue.name for queue in cluster.queues.leaves()}
    others = round_robin_queues(cluster)
    jobs = []
    for number, (name, job) in enumerate(found.items()):
        queue = named.get(job.tenant.lower()) or next(others)
        application = Application(name, queue, job.task_groups, number, priority=job.priority)
        jobs.append(Job(application, job.arrival - start, (job.duration,) * len(job.task_groups)))
    return Converted(Workload(tuple(jobs)), warnings, causes.total())
