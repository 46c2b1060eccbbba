"""Decides whether an input is a table of jobs, and which nodes and defaults go with it.

A table becomes a cluster in which the rows that do not run wait at once. `table_reading` builds that cluster.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Final, Protocol, TypeAlias

from gangproof.inputs.in_memory import as_csv, is_given, rows_of
from gangproof.inputs.loading import Input, JobTable, paths_of, reading
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster
from reference.manifests import LoadResult


class DataFrame(Protocol):
    """A table of pandas, which gangproof does not import."""

    def to_dict(self, *arguments: Any, **keywords: Any) -> Any: ...


Table: TypeAlias = DataFrame | Sequence[Mapping[str, object]]
Nodes: TypeAlias = StrPath | Sequence[str] | Table | Cluster | LoadResult
"""Groups such as ``8:gpu=8,cpu=96``, a file or table of nodes, or a cluster."""

_IN_MEMORY: Final = "<jobs>"
"""Stands for the file in a message about a table in memory. Its first row is line 2."""
_MANIFEST_SUFFIXES: Final = frozenset({".json", ".yaml", ".yml"})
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
    """Return the cluster of a table of jobs, or else ``source`` itself. Use it within ``pipes_read_once``."""
    has_nodes = is_given(nodes)
    if isinstance(source, Cluster | LoadResult):
        if has_nodes or columns:
            raise UsageError("`nodes` and `columns` need a table of jobs, but the input is a cluster")
        return source
    rows = rows_of(source)
    given: Any = source
    paths = paths_of(given) if rows is None else []
    if rows is None and not (has_nodes or columns) and all(map(_is_manifest, paths)):
        return paths
    from gangproof.inputs import node_reading, table_reading  # manifests need not load the readers of traces

    path = None
    if not isinstance(columns, Mapping | None):
        raise UsageError("`columns` must be a dictionary such as {'gpus': 'num_gpus'}")
    if rows is not None:
        if columns and all(str(column).partition(":")[0].isdigit() for column in columns.values()):
            # Numbers are the positions in a file without a header, so our header would become a job.
            raise UsageError("`columns` needs names for a table in memory; give its columns names")
        file, text = _IN_MEMORY, as_csv(rows)
    elif (path := _table_among(paths, is_expected=has_nodes or bool(columns))) is not None:
        file, text = node_reading.read_text(path)
    else:
        return paths
    others = [other for other in paths if other != path]
    if others and has_nodes:
        raise UsageError("`nodes` takes the place of a cluster; give only a table of jobs with it")
    if not (others or has_nodes):
        raise UsageError(f"{file} is a table of jobs, which needs nodes; add `nodes` {_EXAMPLE}, or a cluster")
    if gang_seed != 1:
        raise UsageError("`gang_seed` does not apply to a table of jobs, in which each row is a gang")
    if others or isinstance(nodes, Cluster | LoadResult):
        cluster: Any = others or nodes
        # A row may ask for a share of a GPU, so files keep their shares. A loaded cluster refuses the option.
        with reading(cluster, system, shared_gpus=bool(others) or shared_gpus) as loaded:
            table = table_reading.on_cluster(loaded, file, text, columns)
    elif system is not None:
        raise UsageError("`system` needs a cluster; for a table of jobs alone, name a policy")
    else:
        table = table_reading.on_nodes(nodes, file, text, columns)
        paths += filter(None, [node_reading.file_of(nodes)])
    return replace(table, files=tuple(paths))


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


def _table_among(paths: Sequence[str], *, is_expected: bool) -> str | None:
    from gangproof.inputs.node_reading import refuse_slurms_output
    from gangproof.inputs.table_reading import is_table_file

    if is_expected and len(paths) == 1 and not _is_manifest(paths[0]):
        return paths[0]
    tables = [path for path in paths if not _is_manifest(path) and is_table_file(path)]
    if len(tables) > 1:
        raise UsageError(f"{tables[0]} and {tables[1]} are both tables; give one of jobs, and any of nodes as `nodes`")
    if is_expected and not tables:
        refuse_slurms_output(paths)
        raise UsageError(f"`nodes` and `columns` need a table of jobs, such as a CSV file, but got {paths[0]}")
    return tables[0] if tables else None


def _is_manifest(path: str) -> bool:
    return Path(path).is_dir() or Path(path.lower().removesuffix(".gz")).suffix in _MANIFEST_SUFFIXES
