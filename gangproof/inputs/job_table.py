"""Reads a table of jobs with its nodes, and says which defaults go with it.

A table becomes a cluster in which the rows that do not run wait at once.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from gangproof.inputs.in_memory import is_given
from gangproof.inputs.kinds import Nodes, Table, parts_of
from gangproof.inputs.loading import Input, JobTable, Loaded, reading
from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster
from reference.errors import InputWarning
from reference.manifests import LoadResult
from reference.parsing.memory import collector_paused
from reference.parsing.tables import TableText

if TYPE_CHECKING:
    from reference.cluster_tables.nodes import NodeTable

_EXAMPLE: Final = "8:gpu=8,cpu=96"
_POLICY_WITHOUT_CLUSTER: Final = "kubernetes"
_POLICY_FOR_SLURM: Final = "first-fit"


def with_table(
    source: Input | Table,
    nodes: Nodes,
    columns: Mapping[str, str] | None,
    system: str | None,
    *,
    gang_seed: int = 1,
    shared_gpus: bool = False,
) -> Input:
    """Return the cluster of a table of jobs, or else that of ``source``. Use it within ``pipes_read_once``."""
    has_nodes = is_given(nodes)
    parts = parts_of(source, columns, expects_jobs=has_nodes or bool(columns))
    if parts.jobs is None:
        assert parts.cluster is not None
        if has_nodes or columns:
            _refuse_options_of_tables(parts.paths)
        return parts.cluster
    if parts.cluster and has_nodes:
        raise UsageError("`nodes` takes the place of a cluster; give only a table of jobs with it")
    if not (parts.cluster or has_nodes):
        raise UsageError(
            f"{parts.jobs.file} is a table of jobs, which needs nodes; add `nodes` {_EXAMPLE}, or a cluster"
        )
    if gang_seed != 1:
        raise UsageError("`gang_seed` does not apply to a table of jobs, in which each row is a gang")
    if cluster := parts.cluster or (nodes if isinstance(nodes, Cluster | LoadResult) else None):
        # A row may ask for a share of a GPU, so files keep their shares. A loaded cluster refuses the option.
        with reading(cluster, system, shared_gpus=bool(parts.cluster) or shared_gpus) as loaded:
            return replace(_on_cluster(loaded, parts.jobs, columns), files=parts.paths)
    if system is not None:
        raise UsageError("`system` needs a cluster; for a table of jobs alone, name a policy")
    table = _on_nodes(nodes, parts.jobs, columns)
    return replace(table, files=(*parts.paths, *table.files))


# The functions below import the readers of traces, which manifests need not load.


def _refuse_options_of_tables(paths: tuple[str, ...]) -> None:
    from gangproof.inputs.node_reading import refuse_slurms_output

    refuse_slurms_output(paths)
    given = paths[0] if paths else "a cluster"
    raise UsageError(f"`nodes` and `columns` need a table of jobs, such as a CSV file, but got {given}")


@collector_paused()
def _on_nodes(nodes: Any, jobs: TableText, columns: Mapping[str, str] | None) -> JobTable:
    """Return the jobs on groups or a table of nodes."""
    from gangproof.inputs.node_reading import file_of, node_table, split_columns
    from reference.simulation.traces.machine import cluster_with

    of_jobs, of_nodes = split_columns(columns)
    file = file_of(nodes)
    table = node_table(nodes, of_nodes)
    read = _assembled(Loaded(cluster_with(table.nodes), ()), table, jobs, of_jobs)
    return replace(read, files=(file,) if file else ())


def _on_cluster(loaded: Loaded, jobs: TableText, columns: Mapping[str, str] | None) -> JobTable:
    """Let the jobs wait behind any gangs of the cluster."""
    from gangproof.inputs.node_reading import refuse_node_columns, split_columns
    from reference.cluster_tables.nodes import NodeTable

    of_jobs, of_nodes = split_columns(columns)
    refuse_node_columns(of_nodes)
    return _assembled(loaded, NodeTable(nodes=loaded.cluster.nodes, has_names=True, has_queues=True), jobs, of_jobs)


def _assembled(loaded: Loaded, table: NodeTable, jobs: TableText, columns: Mapping[str, str]) -> JobTable:
    from reference.cluster_tables.assembly import assemble

    read = assemble(loaded.cluster, table, jobs, columns)
    return JobTable(
        read.cluster,
        warnings=(*map(InputWarning, loaded.warnings), *read.warnings),
        other_systems=loaded.other_systems,
        jobs=read.waiting,
        is_slurm=read.is_slurm,
    )


def policy_for(source: Input) -> str | None:
    """Return the default policy of a table whose nodes come without a scheduler."""
    if not isinstance(source, JobTable) or source.cluster.system:
        return None
    return _POLICY_FOR_SLURM if source.is_slurm else _POLICY_WITHOUT_CLUSTER


def objectives_for(source: Input) -> tuple[str, ...]:
    """Return the default objectives of a table. One that gives its jobs weights has said what counts."""
    from solver_placement.objectives.amount import AMOUNT  # `schedule` need not load the solver

    if isinstance(source, JobTable) and all(gang.weight == 1 for gang in source.cluster.applications):
        return AMOUNT, "nodes"
    return ()
