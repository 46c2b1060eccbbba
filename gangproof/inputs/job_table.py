"""Reads a table of jobs with its nodes, and says which defaults go with it.

A table becomes a cluster in which the rows that do not run wait at once.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from gangproof.inputs.in_memory import is_given, rows_of
from gangproof.inputs.kinds import Nodes, Table, cluster_in, parts_of
from gangproof.inputs.loading import Input, JobTable, Loaded, paths_of, pieces_of, reading
from gangproof.inputs.objects import name_of_cluster
from gangproof.inputs.table_folders import with_folder_opened
from gangproof.runtime.errors import UsageError
from reference.parsing.memory import collector_paused
from reference.parsing.tables import TableText

if TYPE_CHECKING:
    from reference.cluster_tables.node_table import NodeTable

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
    source, nodes = with_folder_opened(source, nodes)
    has_nodes = is_given(nodes)
    parts = parts_of(source, columns, expects_jobs=has_nodes or bool(columns))
    if parts.cluster and has_nodes:
        planned, columns = _with_nodes(parts.cluster, nodes, columns, system)
        parts = replace(parts, cluster=planned)
    if parts.jobs is None:
        assert parts.cluster is not None
        if columns:
            _refuse_columns(parts.paths)
        return parts.cluster
    if not (parts.cluster or has_nodes):
        raise UsageError(
            f"{parts.jobs.file} is a table of jobs, which needs nodes. Add `nodes` with a table of nodes, or "
            f"describe them, as in `nodes` {_EXAMPLE}"
        )
    if gang_seed != 1:
        raise UsageError("`gang_seed` does not apply to a table of jobs, in which each row is a gang")
    if cluster := parts.cluster or cluster_in(nodes):
        # A row may ask for a share of a GPU, so files keep their shares. A loaded cluster refuses the option.
        with reading(cluster, system, shared_gpus=isinstance(cluster, list) or shared_gpus) as loaded:
            return replace(
                _on_cluster(loaded, parts.jobs, columns),
                files=(*parts.paths, *cluster) if isinstance(cluster, list) else parts.paths,
            )
    if system is not None:
        raise UsageError("`system` needs a cluster; for a table of jobs alone, name a policy")
    table = _on_nodes(nodes, parts.jobs, columns)
    return replace(table, files=(*parts.paths, *table.files))


def with_given_table(source: Input, nodes: Nodes, columns: Mapping[str, str] | None, system: str | None) -> Input:
    """Like ``with_table``, for a function about manifests. It takes a file for a table only beside ``nodes``."""
    source, nodes = with_folder_opened(source, nodes)
    pieces = pieces_of(source)
    if is_given(nodes) or columns or any(rows_of(piece) is not None for piece in pieces):
        return with_table(pieces, nodes, columns, system)
    return pieces[0] if len(pieces) == 1 else pieces


def paths_with_table(
    inputs: Sequence[Input], nodes: Nodes, columns: Mapping[str, str] | None, system: str | None
) -> list[str]:
    """Return the paths of any inputs, for a function that reads only files. Use it within ``pipes_read_once``."""
    pieces = [piece for source in inputs for piece in pieces_of(source)]
    whole = with_given_table(pieces[0] if len(pieces) == 1 else pieces, nodes, columns, system)
    return paths_of([_name_of_table(piece) if isinstance(piece, JobTable) else piece for piece in pieces_of(whole)])


def _name_of_table(table: JobTable) -> str:
    if table.is_slurm:
        raise UsageError("Slurm's scheduler is not modelled; give its outputs to compare, place or schedule")
    cluster = replace(table.cluster, system=table.cluster.system or _POLICY_WITHOUT_CLUSTER)
    return name_of_cluster(cluster, table.warnings)


# The functions below import the readers of traces, which manifests need not load.


def _with_nodes(
    cluster: Input, nodes: Nodes, columns: Mapping[str, str] | None, system: str | None
) -> tuple[list[str], dict[str, str]]:
    """Return the paths of a cluster that has got its ``nodes``, and the ``columns`` that are left for the jobs."""
    from gangproof.inputs.node_reading import refuse_slurms_output, split_columns
    from gangproof.inputs.planned_nodes import with_planned_nodes

    paths = paths_of(cluster)
    refuse_slurms_output(paths)
    of_jobs, of_nodes = split_columns(columns)
    if manifests := cluster_in(nodes):
        return [*paths, *paths_of(manifests)], dict(columns or {})
    return with_planned_nodes(paths, nodes, of_nodes, system), of_jobs


def _refuse_columns(paths: tuple[str, ...]) -> None:
    from gangproof.inputs.node_reading import refuse_slurms_output

    refuse_slurms_output(paths)
    given = paths[0] if paths else "a cluster"
    raise UsageError(f"`columns` needs a table of jobs, such as a CSV file, but got {given}")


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
    from reference.cluster_tables.node_table import NodeTable

    of_jobs, of_nodes = split_columns(columns)
    refuse_node_columns(of_nodes)
    return _assembled(loaded, NodeTable(nodes=loaded.cluster.nodes, has_names=True, has_queues=True), jobs, of_jobs)


def _assembled(loaded: Loaded, table: NodeTable, jobs: TableText, columns: Mapping[str, str]) -> JobTable:
    from reference.cluster_tables.assembly import assemble

    with jobs.naming_the_encoding():
        read = assemble(loaded.cluster, table, jobs, columns)
    return JobTable(
        read.cluster,
        warnings=(*loaded.warnings, *read.warnings),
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
