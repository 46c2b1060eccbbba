"""Reads a table of waiting jobs with the readers of ``simulate``, which then need no times."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gangproof.api.clusters.in_memory import as_text, rows_of
from gangproof.api.clusters.inputs import JobTable, Loaded
from gangproof.api.clusters.simulation_input import SimulationInput, size_warnings, trace_warnings, with_cards
from gangproof.errors import UsageError
from reference.cluster import Application, Cluster
from reference.errors import InputError, InputWarning, series
from reference.manifests.openb import recognise
from reference.manifests.quantity import is_gpu
from reference.parsing.files import format_of
from reference.simulation.settings_file import read_settings
from reference.simulation.traces.machine import EXAMPLE, cluster_of, cluster_of_rows, without_other_resources
from reference.simulation.traces.read import STEPS_PER_SECOND, is_trace, parse_trace, text_of

_WORKBOOK_SUFFIXES: Final = (".xlsx", ".xls", ".ods")


def read_text(path: str) -> tuple[str, str]:
    """Return the name and the text of a table. Raises InputError."""
    if path.lower().endswith(_WORKBOOK_SUFFIXES):
        raise InputError("a workbook cannot be read; save its sheet as CSV", "", path)
    return text_of(path)


def is_table_file(path: str) -> bool:
    """Return whether the file has jobs. The lists of openb, and unreadable files, go to the reader of clusters."""
    with suppress(InputError):
        file, text = text_of(path)
        is_table = format_of(Path(file), text) == "csv" or Path(file).suffix.lower() == ".tsv" or is_trace(text)
        return is_table and recognise(file, text, is_named=True) is None
    return False


def idle_cluster(nodes: Any) -> Cluster:
    """Return the cluster of some groups of nodes, or of a table of them."""
    if (rows := rows_of(nodes)) is not None:
        return cluster_of_rows(as_text(rows))
    groups = [nodes] if isinstance(nodes, str) else nodes
    if not (isinstance(groups, list | tuple) and all(isinstance(group, str) for group in groups)):
        raise UsageError(f"`nodes` must be like {EXAMPLE!r}, a list of dictionaries, a DataFrame or a Cluster")
    return cluster_of(groups)


def waiting_on(
    loaded: Loaded, file: str, text: str, columns: Mapping[str, str] | None, *, has_own_cluster: bool
) -> JobTable:
    """Let the jobs wait behind any gangs of the cluster.

    Nodes such as ``8:gpu=8``, which are not the user's own cluster, do not limit a resource that they leave out.
    """
    trace = parse_trace(
        file, text, loaded.cluster, STEPS_PER_SECOND, throughputs=None, columns=columns, reads_times=False
    )
    if not trace.workload.jobs:
        raise InputError("the table has no jobs", "", file)
    if not has_own_cluster:
        trace = without_other_resources(trace, loaded.cluster, file)
    defaults = read_settings(None, 0)
    read = with_cards(SimulationInput(loaded.cluster, trace=None, given=defaults, warnings=loaded.warnings), trace)
    cluster = read.cluster
    first = 1 + max((status.definition.submitted for status in cluster.gangs().values()), default=-1)
    gangs = [replace(job.application, submitted=first + row) for row, job in enumerate(trace.workload.jobs)]
    if taken := sorted(cluster.gangs().keys() & {gang.name for gang in gangs}):
        raise InputError(f"the cluster already has a gang named {taken[0]!r}; rename that job", "", file)
    doubts = (*size_warnings(cluster, trace.workload), *trace_warnings(cluster, trace.workload, defaults.settings))
    doubts += tuple(_unused_gpu_warnings(cluster, gangs))
    return JobTable(
        replace(cluster, applications=(*cluster.applications, *gangs)),
        warnings=(*map(InputWarning, read.warnings), *trace.warnings, *map(InputWarning, doubts)),
        other_systems=loaded.other_systems,
        jobs=frozenset(gang.name for gang in gangs),
    )


def _unused_gpu_warnings(cluster: Cluster, gangs: Sequence[Application]) -> Iterator[str]:
    """A pod asks for one vendor's resource, so the column ``gpus`` cannot mean the GPUs of all nodes."""
    offered = {name for node in cluster.nodes for name, amount in node.capacity.items() if amount and is_gpu(name)}
    asked = {name for gang in gangs for name, amount in gang.placeholder_ask.items() if amount and is_gpu(name)}
    if asked and (unused := offered - asked):
        yield f"the jobs ask for {series(sorted(asked))}, so they cannot use the nodes' {series(sorted(unused))}"
