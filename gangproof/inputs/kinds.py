"""Decides which part of an input is a cluster, and which a table of jobs. The readers then take that as given."""

import os
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from gangproof.inputs.in_memory import Table as Table
from gangproof.inputs.in_memory import as_csv, rows_of
from gangproof.inputs.loading import Input, paths_of, pieces_of
from gangproof.inputs.objects import is_object
from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster
from reference.errors import InputError
from reference.manifests import LoadResult
from reference.parsing.files import content_suffix, format_of
from reference.parsing.tables import TableText

type Nodes = Input
"""Groups such as ``8:gpu=8,cpu=96``, a file or table of nodes, or a cluster."""

_IN_MEMORY: Final = "<jobs>"
"""Stands for the file in a message about a table in memory. Its first row is line 2."""
_MANIFEST_SUFFIXES: Final = frozenset({".json", ".yaml", ".yml"})


@dataclass(frozen=True, slots=True)
class Parts:
    """At least one of ``cluster`` and ``jobs`` is set."""

    cluster: Cluster | LoadResult | list[str] | None
    jobs: TableText | None = None
    paths: tuple[str, ...] = ()
    """Those of both parts."""


def parts_of(source: Input | Table, columns: Mapping[str, str] | None, *, expects_jobs: bool) -> Parts:
    """Split a cluster, a table, or a list of paths and at most one table. Raises UsageError and InputError.

    With ``expects_jobs``, a single file that is no manifest is the table, whatever it looks like.
    """
    if isinstance(source, Cluster | LoadResult):
        return Parts(source)
    if not isinstance(columns, Mapping | None):
        raise UsageError("`columns` must be a dictionary such as {'gpus': 'num_gpus'}")
    pieces = pieces_of(source)
    tables = [piece for piece in pieces if rows_of(piece) is not None]
    others = [piece for piece in pieces if not any(piece is table for table in tables)]
    if len(others) == 1 and isinstance(others[0], Cluster | LoadResult) and len(tables) < 2:
        return Parts(others[0], table_text(tables[0], columns) if tables else None)
    paths = paths_of(others) if others or not tables else []
    files = [path for path in paths if not _is_manifest(path)]
    if not (expects_jobs and len(paths) == 1 and not tables):
        files = list(filter(is_plain_table, files))
    if len(names := [*files, *[_IN_MEMORY] * len(tables)]) > 1:
        raise UsageError(
            f"{names[0]} and {names[1]} are both tables, but only one table can have the jobs. Give the table of "
            "nodes as `nodes`"
        )
    jobs = table_text([*files, *tables][0], columns) if names else None
    return Parts([path for path in paths if path not in files] or None, jobs, tuple(paths))


def cluster_in(nodes: Nodes) -> Cluster | LoadResult | list[str] | None:
    """Return the cluster that is given as ``nodes``, unless those are groups or a table."""
    if isinstance(nodes, Cluster | LoadResult):
        return nodes
    pieces = pieces_of(nodes)
    files = [
        os.fspath(piece) for piece in pieces if isinstance(piece, str | os.PathLike) and _is_manifest(os.fspath(piece))
    ]
    if not pieces or len(files) + sum(map(is_object, pieces)) < len(pieces):
        return None
    from gangproof.inputs.node_reading import refuse_slurms_output

    refuse_slurms_output(files, of_nodes=True)
    return paths_of(pieces)


def table_text(table: Any, columns: Mapping[str, str] | None, name: str = _IN_MEMORY) -> TableText:
    """Return the text of a file, or of a table in memory. Raises UsageError and InputError."""
    if (rows := rows_of(table)) is None:
        from gangproof.inputs.node_reading import read_text  # manifests need not load the readers of traces

        if not isinstance(table, str | os.PathLike):
            raise UsageError(
                f"this {type(table).__name__} is no table; give a path, a DataFrame or a list of dictionaries"
            )
        return read_text(os.fspath(table))
    mapped = [str(column) for field, column in (columns or {}).items() if not str(field).endswith("ignore")]
    if mapped and all(column.partition(":")[0].isdigit() for column in mapped):
        # Numbers are the positions in a file without a header, so our header would become a job.
        raise UsageError("`columns` needs names for a table in memory; give its columns names")
    return TableText(name, as_csv(rows))


def _is_manifest(path: str) -> bool:
    """Objects in memory have a name such as ``<objects>``."""
    is_folder = os.path.isdir(path)  # noqa: PTH112 - never raises
    return is_folder or path.startswith("<") or content_suffix(path) in _MANIFEST_SUFFIXES


def is_plain_table(path: str) -> bool:
    """Return whether a file is a table. The lists of openb, and unreadable files, go to the reader of clusters."""
    from reference.cluster_tables.slurm_jobs import is_squeue
    from reference.manifests.openb import recognise
    from reference.simulation.traces.read import is_trace, text_of

    with suppress(InputError):
        table = text_of(path)
        file, text = table.file, table.text
        is_table = format_of(Path(file), text) == "csv" or content_suffix(file) == ".tsv"
        return (is_table or is_trace(text) or is_squeue(text)) and recognise(file, text, is_named=True) is None
    return False
