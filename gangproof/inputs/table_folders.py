"""Reads a folder of tables as a table of jobs and one of nodes.

There is one rule: in a folder whose only inputs are CSV files, the file with ``node`` in its name has the nodes, and
the other file has the jobs. So ``compare busy`` means ``compare busy/jobs.csv --nodes busy/nodes.csv``.
"""

import os
from collections.abc import Iterator
from pathlib import Path

from gangproof.inputs.in_memory import is_given
from gangproof.inputs.kinds import Nodes, is_plain_table
from gangproof.inputs.loading import Input, pieces_of
from reference.errors import InputError, series
from reference.parsing.files import content_suffix, find_files


def with_folder_opened(source: Input, nodes: Nodes) -> tuple[Input, Nodes]:
    """Return the jobs and the nodes of a folder of tables, and any other input as it is. Raises InputError.

    Given ``nodes`` take the place of the folder's own.
    """
    pieces = pieces_of(source)
    is_folder = len(pieces) == 1 and isinstance(pieces[0], str | os.PathLike) and os.path.isdir(pieces[0])  # noqa: PTH112
    tables = _tables_in(pieces[0]) if is_folder else []
    if not tables:
        # An iterator can be read only once, and `pieces_of` has done that.
        return (pieces if isinstance(source, Iterator) else source), nodes
    of_nodes = [table for table in tables if "node" in table.name.lower()]
    of_jobs = [table for table in tables if table not in of_nodes]
    if len(of_jobs) != 1 or len(of_nodes) > 1:
        raise _unclear(pieces[0], tables)
    return str(of_jobs[0]), (str(of_nodes[0]) if of_nodes and not is_given(nodes) else nodes)


def _tables_in(folder: str | os.PathLike[str]) -> list[Path]:
    """Return nothing if the reader of clusters can use some file: a manifest, or a list of Alibaba's traces."""
    try:
        files = [file for file, _ in find_files([Path(folder)], with_output=True)]
    except InputError:  # the reader of clusters reports it
        return []
    if any(content_suffix(file.name) != ".csv" for file in files):
        return []
    return files if all(is_plain_table(str(file)) for file in files) else []


def _unclear(folder: str | os.PathLike[str], tables: list[Path]) -> InputError:
    names = series([os.path.relpath(table, folder) for table in tables])
    text = (
        f"gangproof cannot tell which table in this folder has the jobs and which has the nodes ({names}). "
        "Name both files in place of the folder, as in: jobs.csv --nodes nodes.csv"
    )
    return InputError(text, "", os.fspath(folder))
