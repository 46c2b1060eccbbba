"""Reads the job logs of GPU clusters: SenseTime's Helios, Shanghai AI Lab's Acme, and Alibaba's spot GPU trace."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Final

from reference.cluster import VCORE, Cluster, Constraints, Resources, TaskGroup
from reference.errors import InputWarning, sample
from reference.framework.fragmentation import DEVICE, gpu_resource
from reference.manifests.openb import GPU, MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces.rows import Converted, NoJob, Submission, convert, count, thousandths

_HELIOS: Final = ("job_id", "gpu_num", "cpu_num", "node_num", "submit_time", "duration")
_SPOT: Final = ("job_name", "cpu_request", "gpu_request", "worker_num", "submit_time", "duration")
_KNOWN: Final = (*_HELIOS, *_SPOT, "vc", "start_time", "end_time", "organization", "gpu_model", "job_type")
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

Row = Mapping[str, str] | None
"""None for a row of the wrong length, such as the last one of a partial download."""


def is_helios(text: str) -> bool:
    """Return whether ``text`` has the columns that Helios and Acme share."""
    return set(_HELIOS) <= set(tables.header(text, _KNOWN).columns)


def is_spot(text: str) -> bool:
    """Return whether ``text`` has the columns of the spot GPU trace."""
    return set(_SPOT) <= set(tables.header(text, _KNOWN).columns)


def read_helios(file: str, text: str, cluster: Cluster) -> Converted:
    """Return a gang for each job, with a pod for each of its nodes. Raises InputError."""
    gpu = gpu_resource(cluster.nodes) or GPU

    @functools.cache
    def gang(node_num: str, gpu_num: str, cpu_num: str) -> tuple[TaskGroup, ...]:
        nodes, gpus, cpu = count(node_num, "node_num", 1), count(gpu_num, "gpu_num"), thousandths(cpu_num, "cpu_num")
        if not gpus and not cpu:
            raise NoJob("it asks for no GPU and no CPU")
        each, larger = divmod(gpus, nodes)
        sizes = (("larger-workers", larger, each + 1), ("workers", nodes - larger, each))
        return tuple(TaskGroup(name, n, _request(cpu // nodes, gpu, size * DEVICE)) for name, n, size in sizes if n)

    def read(row: Row) -> Submission:
        row = _whole(row)
        if row.get("start_time") == "":
            raise NoJob("it never started")
        arrival = _date(row, "submit_time")
        groups = gang(row["node_num"], row["gpu_num"], row["cpu_num"])
        return Submission(row["job_id"], groups, arrival, _run_time(row, arrival), row.get("vc", ""))

    return convert(file, _rows(file, text), read, cluster, has_dates=True)


def _run_time(row: Mapping[str, str], arrival: int) -> int:
    duration = thousandths(row["duration"], "duration", 1)
    # The durations of Acme's cluster Kalos include the wait.
    if row.get("start_time") and row.get("end_time") and duration == (end := _date(row, "end_time")) - arrival:
        duration = end - _date(row, "start_time")
    if duration < 1:
        raise NoJob("duration is 0")
    return duration


def read_spot(file: str, text: str, cluster: Cluster) -> Converted:
    """Return a gang of workers for each job, on nodes of its GPU model if nodes name theirs. Raises InputError."""
    gpu = gpu_resource(cluster.nodes) or GPU
    models, missing = {node.labels[MODEL_LABEL] for node in cluster.nodes if MODEL_LABEL in node.labels}, set[str]()

    @functools.cache
    def gang(workers: str, gpu_request: str, cpu_request: str, model: str) -> tuple[TaskGroup, ...]:
        request = _request(thousandths(cpu_request, "cpu_request"), gpu, thousandths(gpu_request, "gpu_request"))
        if request.is_zero():
            raise NoJob("it asks for no GPU and no CPU")
        selector = ((MODEL_LABEL, model),) if models and model and gpu in request else ()
        group = TaskGroup("workers", count(workers, "worker_num", 1), request, Constraints(selector))
        missing.update({value for _, value in selector} - models)
        return (group,)

    def read(row: Row) -> Submission:
        row = _whole(row)
        arrival, duration = thousandths(row["submit_time"], "submit_time"), thousandths(row["duration"], "duration", 1)
        groups = gang(row["worker_num"], row["gpu_request"], row["cpu_request"], row.get("gpu_model", ""))
        priority = int(row.get("job_type", "").upper() == "HP")
        return Submission(row["job_name"], groups, arrival, duration, row.get("organization", ""), priority)

    found = convert(file, _rows(file, text), read, cluster)
    note = f"no node has the GPU model {sample(sorted(missing))}, so the jobs that ask for it never start"
    note = note if models else f"ignoring gpu_model: no node has the label {MODEL_LABEL}"
    return replace(found, warnings=(*found.warnings, InputWarning(note, file))) if missing or not models else found


def _request(cpu: int, gpu: str, amount: int) -> Resources:
    return Resources({name: each for name, each in ((VCORE, cpu), (gpu, amount)) if each})


def _date(row: Mapping[str, str], column: str) -> int:
    """Return milliseconds since 1970. A time without an offset is taken as UTC."""
    try:
        time = datetime.fromisoformat(row[column])
    except ValueError:
        raise NoJob(f"{column} is not a time such as 2020-06-09 18:41:01", row[column]) from None
    return ((time if time.tzinfo else time.replace(tzinfo=UTC)) - _EPOCH) // timedelta(milliseconds=1)


def _whole(row: Row) -> Mapping[str, str]:
    if row is None:
        raise NoJob("it has another number of values than the header")
    return row


def _rows(file: str, text: str) -> Iterator[tuple[int, Row]]:
    head = tables.header(text, _KNOWN)
    for line, cells in tables.records(file, text, head, _KNOWN):
        yield line, None if isinstance(cells, int) else cells
