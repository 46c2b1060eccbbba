"""Builds the cluster of a table of jobs: some of them run on the nodes, and the others wait at once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gangproof.inputs.loading import JobTable, Loaded
from gangproof.inputs.node_reading import file_of, node_table, refuse_node_columns, split_columns
from gangproof.inputs.simulation_input import SimulationInput, size_warnings, trace_warnings, with_cards
from reference.cluster import Application, Caveat, Cluster, Effect
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster.reasons import CaveatCode
from reference.cluster_tables.job_columns import ACTIVITY_FIELDS
from reference.cluster_tables.jobs import CurrentJobs, names_nodes, read_jobs
from reference.cluster_tables.nodes import NodeTable
from reference.cluster_tables.running import with_running
from reference.cluster_tables.slurm_fields import SQUEUE, refuse_other_output
from reference.cluster_tables.slurm_jobs import is_squeue, read_slurm_jobs
from reference.cluster_tables.slurm_reasons import contradictions
from reference.errors import InputError, InputWarning, series
from reference.manifests.openb import recognise
from reference.manifests.quantity import is_gpu
from reference.parsing.files import format_of
from reference.parsing.memory import collector_paused
from reference.simulation import Workload
from reference.simulation.settings_file import read_settings
from reference.simulation.traces.machine import cluster_with, without_other_resources
from reference.simulation.traces.read import is_trace, text_of
from reference.simulation.traces.slurm import is_sacct

_NOT_SLURM: Final = Caveat(
    "Slurm",
    "Slurm's scheduler is not modelled, so no nodes are reserved and no limits apply",
    effects=Effect.NONE,
)
_UNKNOWN_REQUEUE: Final = Caveat.of(
    CaveatCode.UNKNOWN_REQUEUE,
    "without squeue's fields BatchFlag and Requeue, it is unknown which running jobs can be moved",
    effects=Effect.NONE,
)


def is_table_file(path: str) -> bool:
    """Return whether the file has jobs. The lists of openb, and unreadable files, go to the reader of clusters."""
    with suppress(InputError):
        file, text = text_of(path)
        is_table = format_of(Path(file), text) == "csv" or Path(file).suffix.lower() == ".tsv"
        return (is_table or is_trace(text) or is_squeue(text)) and recognise(file, text, is_named=True) is None
    return False


def on_nodes(nodes: Any, file: str, text: str, columns: Mapping[str, str] | None) -> JobTable:
    """Return the jobs on groups or a table of nodes. These do not limit a resource that they leave out."""
    of_jobs, of_nodes = split_columns(columns)
    with collector_paused():
        is_in_memory = not isinstance(nodes, str) and file_of(nodes) is None
        table = node_table(
            nodes, of_nodes, needs_names=is_in_memory and (is_squeue(text) or names_nodes(file, text, of_jobs))
        )
        cluster = cluster_with(table.nodes)
        return _read(Loaded(cluster, tuple(map(str, table.warnings))), table, file, text, of_jobs)


def on_cluster(loaded: Loaded, file: str, text: str, columns: Mapping[str, str] | None) -> JobTable:
    """Let the jobs wait behind any gangs of the cluster."""
    of_jobs, of_nodes = split_columns(columns)
    refuse_node_columns(of_nodes)
    table = NodeTable(nodes=loaded.cluster.nodes, has_names=True, has_queues=True)
    return _read(loaded, table, file, text, of_jobs)


def _read(loaded: Loaded, table: NodeTable, file: str, text: str, columns: Mapping[str, str]) -> JobTable:
    """Read the jobs as the present of these nodes. A log that cannot be that is a list of jobs that all wait."""
    try:
        of_slurm = None if columns else read_slurm_jobs(file, text, loaded.cluster, table)
        return _job_table(loaded, table, of_slurm or read_jobs(file, text, loaded.cluster, table, columns), file)
    except InputError as error:
        if _may_be_log(table, text, columns):
            with suppress(InputError):  # if this fails too, the first error says more
                jobs = read_jobs(file, text, loaded.cluster, table, columns, all_wait=True)
                read = _job_table(loaded, table, jobs, file)
                rows = "every row waits" + " that the figures of use do not cover" * table.states_use
                outcome = "only the ended jobs take part" if is_sacct(text) else rows
                cause = error.cause.partition("; use the output")[0]
                note = f"{outcome}, because the table does not show what runs on these nodes now: {cause}"
                return replace(read, warnings=(InputWarning(note, file, error.line), *read.warnings))
        if not (columns or is_trace(text)):
            refuse_other_output(file, text, SQUEUE)
        raise


def _may_be_log(table: NodeTable, text: str, columns: Mapping[str, str]) -> bool:
    """Return False if the input plainly asks about the present, so that a mistake in it must stay an error."""
    if is_sacct(text) and not columns:
        shows_nodes = table.has_names and "NodeList" in text[:4096]
        return not (table.is_strict and (table.states_use or shows_nodes))
    return not (table.is_strict or columns.keys() & ACTIVITY_FIELDS or (is_squeue(text) and not columns))


def _job_table(loaded: Loaded, table: NodeTable, jobs: CurrentJobs, file: str) -> JobTable:
    if not (jobs.trace.workload.jobs or jobs.is_slurm):
        raise InputError("the table has no jobs", "", file)
    if not table.has_queues:
        jobs = replace(jobs, trace=without_other_resources(jobs.trace, loaded.cluster, file))
    defaults = read_settings(None, 0)
    read = with_cards(SimulationInput(loaded.cluster, trace=None, given=defaults, warnings=loaded.warnings), jobs.trace)
    cluster = read.cluster
    known = cluster.gangs()
    first = 1 + max((status.definition.submitted for status in known.values()), default=-1)
    gangs = [replace(job.application, submitted=first + row) for row, job in enumerate(jobs.trace.workload.jobs)]
    if taken := sorted(known.keys() & {gang.name for gang in gangs}):
        raise InputError(f"the cluster already has a gang named {taken[0]!r}; rename that job", "", file)
    waiting = [gang for gang in gangs if gang.name not in jobs.running]
    workload = Workload(tuple(job for job in jobs.trace.workload.jobs if job.name not in jobs.running))
    doubts = (*size_warnings(cluster, workload), *trace_warnings(cluster, workload, defaults.settings))
    doubts += tuple(_unused_gpu_warnings(cluster, waiting))
    cluster = replace(cluster, applications=(*cluster.applications, *waiting))
    is_slurm = jobs.is_slurm or bool(table.slurm_command)
    if is_slurm:
        nodes = tuple(replace(node, labels={HOSTNAME: node.name, **node.labels}) for node in cluster.nodes)
        cluster = replace(cluster, nodes=nodes, caveats=(*cluster.caveats, _NOT_SLURM))
    running = [(gang, jobs.running[gang.name]) for gang in gangs if gang.name in jobs.running]
    cluster, of_use = with_running(cluster, table, running, file)
    caveats = (*cluster.caveats, *jobs.caveats, *contradictions(cluster, table, jobs.without_room))
    if is_slurm and running and waiting and not jobs.shows_requeue:
        caveats += (_UNKNOWN_REQUEUE,)
    return JobTable(
        replace(cluster, caveats=caveats),
        warnings=(*map(InputWarning, read.warnings), *jobs.trace.warnings, *of_use, *map(InputWarning, doubts)),
        other_systems=loaded.other_systems,
        jobs=frozenset(gang.name for gang in waiting),
        is_slurm=is_slurm,
    )


def _unused_gpu_warnings(cluster: Cluster, gangs: Sequence[Application]) -> Iterator[str]:
    """A pod asks for one vendor's resource, so the column ``gpus`` cannot mean the GPUs of all nodes."""
    offered = {name for node in cluster.nodes for name, amount in node.capacity.items() if amount and is_gpu(name)}
    asked = {name for gang in gangs for name, amount in gang.placeholder_ask.items() if amount and is_gpu(name)}
    if asked and (unused := offered - asked):
        yield f"the jobs ask for {series(sorted(asked))}, so they cannot use the nodes' {series(sorted(unused))}"
