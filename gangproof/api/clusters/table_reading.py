"""Builds the cluster of a table of jobs: some of them run on the nodes, and the others wait at once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gangproof.api.clusters.inputs import JobTable, Loaded
from gangproof.api.clusters.node_reading import file_of, node_table, refuse_node_columns, split_columns
from gangproof.api.clusters.simulation_input import SimulationInput, size_warnings, trace_warnings, with_cards
from reference.cluster import Application, Caveat, Cluster, Effect
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster_tables.jobs import CurrentJobs, names_nodes, read_jobs
from reference.cluster_tables.nodes import NodeTable
from reference.cluster_tables.running import with_running
from reference.cluster_tables.slurm_jobs import is_squeue, read_slurm_jobs
from reference.errors import InputError, InputWarning, series
from reference.manifests.openb import recognise
from reference.manifests.quantity import is_gpu
from reference.parsing.files import format_of
from reference.parsing.memory import collector_paused
from reference.simulation import Workload
from reference.simulation.settings_file import read_settings
from reference.simulation.traces.machine import cluster_with, without_other_resources
from reference.simulation.traces.read import is_trace, text_of

_NOT_SLURM: Final = Caveat(
    "Slurm",
    "Slurm's scheduler is not modelled, so no nodes are reserved and no limits apply",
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
        jobs = _jobs(file, text, cluster, table, of_jobs)
        jobs = replace(jobs, trace=without_other_resources(jobs.trace, cluster, file))
        return _job_table(Loaded(cluster, tuple(map(str, table.warnings))), table, jobs, file)


def on_cluster(loaded: Loaded, file: str, text: str, columns: Mapping[str, str] | None) -> JobTable:
    """Let the jobs wait behind any gangs of the cluster."""
    of_jobs, of_nodes = split_columns(columns)
    refuse_node_columns(of_nodes)
    table = NodeTable(nodes=loaded.cluster.nodes, has_names=True, has_queues=True)
    return _job_table(loaded, table, _jobs(file, text, loaded.cluster, table, of_jobs), file)


def _jobs(file: str, text: str, cluster: Cluster, table: NodeTable, columns: Mapping[str, str]) -> CurrentJobs:
    if not columns and (jobs := read_slurm_jobs(file, text, cluster, table)):
        return jobs
    jobs = read_jobs(file, text, cluster, table, columns)
    if not jobs.trace.workload.jobs:
        raise InputError("the table has no jobs", "", file)
    return jobs


def _job_table(loaded: Loaded, table: NodeTable, jobs: CurrentJobs, file: str) -> JobTable:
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
    return JobTable(
        cluster,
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
