"""Reads the argument ``nodes``: groups such as ``8:gpu=8``, a file, or a table in memory."""

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gangproof.inputs.in_memory import as_csv, rows_of
from gangproof.runtime.errors import UsageError
from reference.cluster import Node
from reference.cluster_tables.added_nodes import with_added
from reference.cluster_tables.node_columns import PREFIX
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.nodes import read_nodes
from reference.cluster_tables.slurm_fields import SCONTROL, SQUEUE, refuse_other_output
from reference.cluster_tables.slurm_nodes import is_slurm_nodes, read_slurm_nodes
from reference.errors import InputError
from reference.parsing.files import content_suffix
from reference.parsing.tables import TableText
from reference.parsing.unread_columns import ignored_columns, mapped_fields
from reference.simulation.traces.machine import EXAMPLE, cluster_of
from reference.simulation.traces.read import text_of

_IN_MEMORY: Final = "<nodes>"
"""Stands for the file in a message. The first row is line 2."""
_WORKBOOK_SUFFIXES: Final = (".xlsx", ".xls", ".ods")


def read_text(path: str) -> TableText:
    """Return the text of a table. Raises InputError."""
    if path.lower().endswith(_WORKBOOK_SUFFIXES):
        raise InputError("a workbook cannot be read; save its sheet as CSV", "", path)
    return text_of(path)


def refuse_slurms_output(paths: Sequence[str], *, of_nodes: bool = False) -> None:
    """Raise InputError if one of these files, which we cannot read, is from ``squeue --json`` or the like."""
    for path in filter(os.path.isfile, paths):
        if os.access(path, os.R_OK):
            refuse_other_output(path, Path(path).read_text(errors="replace"), SCONTROL if of_nodes else SQUEUE)


def split_columns(columns: Mapping[str, str] | None) -> tuple[dict[str, str], dict[str, str]]:
    """Return the mapping of the jobs, and that of the nodes."""
    given = {field: _as_text(column) for field, column in (columns or {}).items()}
    of_jobs = {field: column for field, column in given.items() if not str(field).startswith(PREFIX)}
    of_nodes = {field.removeprefix(PREFIX): column for field, column in given.items() if field not in of_jobs}
    return of_jobs, of_nodes


def _as_text(column: object) -> str:
    """The columns to ignore may be a list."""
    return ",".join(map(str, column)) if isinstance(column, list | tuple) else str(column)


def file_of(nodes: Any) -> str | None:
    """Return the file that ``nodes`` names, if it names one."""
    return next((os.fspath(part) for part in _parts(nodes) if _is_file(part)), None)


def _parts(nodes: Any) -> list[Any]:
    """A list of dictionaries is one table. An array of pandas or NumPy is as good as a list."""
    is_list = isinstance(nodes, list | tuple) or getattr(nodes, "ndim", 0) == 1
    return list(nodes) if is_list and rows_of(nodes) is None else [nodes]


def _is_file(given: object) -> bool:
    """A slip in a group must not be reported as a missing file."""
    if not isinstance(given, str) or re.match(r"\s*[0-9]+\s*:", given):
        return isinstance(given, os.PathLike)
    return os.path.exists(given) or given == "-" or ("=" not in given and bool(Path(given).suffix or "/" in given))  # noqa: PTH110


def node_table(nodes: Any, columns: Mapping[str, str]) -> NodeTable:
    """Raises InputError."""
    given = _parts(nodes)
    groups = [part for part in given if not _is_file(part) and rows_of(part) is None]
    if len(given) - len(groups) > 1:
        raise UsageError(f"`nodes` takes one file, and any groups such as {EXAMPLE}; put the nodes in one table")
    if (path := file_of(nodes)) is not None:
        table = _read_file(path, columns)
    elif rows := next(filter(None, map(rows_of, given)), None):
        table = read_nodes(_IN_MEMORY, as_csv(rows), columns)
    else:
        table = NodeTable(nodes=_nodes_of_groups(groups))
        refuse_node_columns(columns)
        return table
    return with_added(table, _nodes_of_groups(groups)) if groups else table


def _read_file(path: str, columns: Mapping[str, str]) -> NodeTable:
    if Path(path).is_dir() or content_suffix(path) in (".json", ".yaml", ".yml"):
        raise UsageError(f"`nodes` adds groups only to a table; give a cluster such as {path} without groups")
    source = read_text(path)
    if is_slurm_nodes(source.text) and not mapped_fields(columns):
        table = read_slurm_nodes(source.file, source.text, ignored_columns(columns))
    else:
        try:
            with source.naming_the_encoding():
                table = read_nodes(source.file, source.text, columns)
        except InputError:
            refuse_other_output(source.file, source.text, SCONTROL)
            raise
    return replace(table, is_strict=True, assumed_encoding=source.assumed_encoding)


def _nodes_of_groups(groups: Sequence[Any]) -> tuple[Node, ...]:
    if not all(isinstance(group, str) for group in groups):
        kinds = "a file, a DataFrame, a list of dictionaries, Kubernetes objects or a Cluster"
        raise UsageError(f"`nodes` must be like {EXAMPLE!r}, {kinds}")
    return cluster_of(groups).nodes


def refuse_node_columns(columns: Mapping[str, str]) -> None:
    """Raise UsageError if any field is mapped."""
    if fields := mapped_fields(columns):
        raise UsageError(f"the field {PREFIX}{min(fields)} needs a table as `nodes`")
