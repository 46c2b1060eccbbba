"""The layouts of public GPU logs: SenseTime's Helios, Shanghai AI Lab's Acme, and Alibaba's spot and openb traces.

Each reader takes the keys of the columns that are ``harmless`` besides those of its format.
"""

from collections.abc import Collection, Set
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.framework.fragmentation import DEVICE
from reference.manifests.openb import POD_COLUMNS
from reference.parsing import tables
from reference.parsing.harmless_columns import OF_HELIOS, OF_OPENB
from reference.parsing.unread_columns import unread_columns, unread_warnings
from reference.simulation.traces.columns import Column, Layout, read_layout
from reference.simulation.traces.rows import Row, Trace
from reference.simulation.traces.values import NoJob, Unreadable, count, instant, thousandths

_HELIOS: Final = {
    "name": Column("job_id"),
    "arrival": Column("submit_time"),
    "start": Column("start_time"),
    "duration": Column("duration", "s"),
    "members": Column("node_num"),
    "total_gpus": Column("gpu_num"),
    "total_cpus": Column("cpu_num"),
    "memory": Column("mem_per_pod_GB", "GB"),
    "queue": Column("vc"),
}
_SPOT: Final = {
    "name": Column("job_name"),
    "arrival": Column("submit_time", "s"),
    "duration": Column("duration", "s"),
    "members": Column("worker_num"),
    "gpus": Column("gpu_request"),
    "cpus": Column("cpu_request"),
    "gpu_model": Column("gpu_model"),
    "queue": Column("organization"),
    "priority": Column("job_type"),
}
_OPENB: Final = {
    "name": Column("name"),
    "arrival": Column("creation_time", "s"),
    "duration": Column("lifetime", "s"),
    "gpus": Column("gpu_milli", "milli"),
    "cpus": Column("cpu_milli", "milli"),
    "memory": Column("memory_mib", "MiB"),
    "gpu_model": Column("gpu_spec"),
}


def _has(text: str, names: Collection[str]) -> bool:
    return set(names) <= set(tables.header(text, names).columns)


def _read(file: str, text: str, cluster: Cluster, layout: Layout, harmless: Set[str], *more: str) -> Trace:
    """``more`` are the columns that only ``layout.prepare`` reads."""
    names = [*layout.names, *more]
    head = tables.header(text, names)
    found = read_layout(file, tables.records(file, text, head, names), layout, cluster, head.delimiter)
    rows = tables.cells_by_line(file, text, head)
    return found.with_doubts(unread_warnings(file, head, unread_columns(head, rows, names, harmless)))


def is_helios(text: str) -> bool:
    """Return whether ``text`` has the columns that Helios and Acme share."""
    return _has(text, ("job_id", "gpu_num", "cpu_num", "node_num", "submit_time", "duration"))


def read_helios(file: str, text: str, cluster: Cluster, harmless: Set[str]) -> Trace:
    """Return a gang for each job, with a pod for each of its nodes. Raises InputError."""
    return _read(file, text, cluster, Layout(_HELIOS, _subtract_wait), harmless | OF_HELIOS, "end_time")


def _subtract_wait(row: Row) -> None:
    """The durations of Acme's cluster Kalos include the wait."""
    if row.get("start_time") and row.get("end_time"):
        arrival, start, end = (instant(row[name], name, "") for name in ("submit_time", "start_time", "end_time"))
        if start != arrival and thousandths(row["duration"], "duration") == end - arrival:
            row["duration"] = f"{end - start}e-3"


def is_spot(text: str) -> bool:
    """Return whether ``text`` has the columns of the spot GPU trace."""
    return _has(text, ("job_name", "cpu_request", "gpu_request", "worker_num", "submit_time", "duration"))


def read_spot(file: str, text: str, cluster: Cluster, harmless: Set[str]) -> Trace:
    """Return a gang of workers for each job, on nodes of its GPU model if nodes name theirs. Raises InputError."""

    def prepare(row: Row) -> None:
        row["job_type"] = "1" if row.get("job_type", "").upper() == "HP" else "0"

    return _read(file, text, cluster, Layout(_SPOT, prepare, has_dates=False), harmless)


def is_openb(text: str) -> bool:
    """Return whether ``text`` has the columns of openb's pod list."""
    return _has(text, POD_COLUMNS)


def read_openb_pods(file: str, text: str, cluster: Cluster, harmless: Set[str]) -> Trace:
    """Return a job for each pod. It runs as long as it was bound, or until its deletion if it never was."""
    if not _has(text, ("name", "creation_time", "deletion_time")):
        raise InputError("a pod list without times", "the columns creation_time and deletion_time", file, 1)
    never_bound = []

    def prepare(row: Row) -> None:
        start = "scheduled_time" if row.get("scheduled_time") else "creation_time"
        lifetime = count(row["deletion_time"], "deletion_time") - count(row[start], start)
        gpus, share = count(row["num_gpu"], "num_gpu"), count(row.get("gpu_milli", "1000"), "gpu_milli")
        if lifetime < 0:
            raise NoJob(f"deletion_time is before {start}")
        if gpus and not (share == DEVICE or (gpus == 1 and 0 < share < DEVICE)):
            raise Unreadable("gpu_milli is neither 1000 nor a share of one GPU", str(share))
        if row.get("scheduled_time") == "":
            never_bound.append(row["name"])
        row.update(lifetime=str(max(lifetime, 1)), gpu_milli=str(gpus * share))

    layout = Layout(_OPENB, prepare, has_dates=False, is_sorted=True, task_group="pods")
    found = _read(file, text, cluster, layout, harmless | OF_OPENB, "num_gpu", "scheduled_time", "deletion_time")
    note = f"{len(never_bound)} pods never ran: they are assumed to run from their creation to their deletion"
    return found.with_warning(note, file) if never_bound else found
