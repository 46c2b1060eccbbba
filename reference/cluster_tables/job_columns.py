"""Finds the columns in a table of jobs that say where a job runs, and in which state it is.

The name of a column is only a hint. ``nodes`` may count a job's nodes, and ``host`` may be the machine from which it
was submitted. So a column gives the nodes only if its cells name some, or if the user has mapped it.
"""

import contextlib
import re
from collections.abc import Mapping, Set
from typing import Final

from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.node_table import NodeTable
from reference.errors import InputError
from reference.parsing.sheets import Sheet, read_sheet
from reference.parsing.unread_columns import column_key, ignored_columns, mapped_fields
from reference.simulation.traces.lookalikes import is_like_count, resource_column_like
from reference.simulation.traces.read import is_trace
from reference.simulation.traces.tables import USUAL, is_table
from reference.simulation.traces.values import is_unknown

ACTIVITY_FIELDS: Final = {
    "nodes": r"(on|running_on|(assigned|allocated)_)?_?(node|host)(s|_?names?|_?list)?|running_on",
    "state": "(job_?)?(state|status|phase)|st",
}
"""The fields that the readers of traces do not know, and the names of their columns."""
_COUNT_OF_NODES: Final = re.compile(r"[0-9.,]+( ?nodes?)?")
_LETTER: Final = re.compile(r"[^\W\d]")


def job_sheet(file: str, text: str, mapping: Mapping[str, str]) -> Sheet | None:
    """Return None for a format with a reader of its own, and for a table without a header. Raises InputError."""
    if text.lstrip().startswith("{"):
        return None
    if mapped := {mapped_name(column) for column in mapped_fields(mapping).values()}:
        has_header = not all(map(str.isdigit, mapped))
        return read_sheet(file, text, lambda column: plain_name(column) in mapped) if has_header else None
    if is_trace(text) and not is_table(text):
        return None
    return read_sheet(file, text, lambda column: plain_name(column) in USUAL or is_like_amount(column))


def nodes_column(sheet: Sheet, mapping: Mapping[str, str], table: NodeTable) -> str:
    """Return the column that names the nodes of running jobs, or the empty string. Raises InputError."""
    candidates = _candidates(sheet, "nodes", mapping)
    if "nodes" in mapping:
        return candidates[0]
    known = {node.name for node in table.nodes}
    candidates = [column for column in candidates if not _counts_nodes(sheet, column)]
    for column in candidates:
        if _names_any(sheet, column, known):
            return column
    for column in candidates:
        is_empty = not _cells(sheet, column)  # nothing runs
        is_misspelt = plain_name(column) == "nodes" and bool(table.file)  # the error will name the unknown node
        if table.has_names and (is_empty or is_misspelt):
            return column
    return ""


def state_column(sheet: Sheet, mapping: Mapping[str, str]) -> str:
    """Return the column with the states of the jobs, or the empty string. Raises InputError."""
    candidates = _candidates(sheet, "state", mapping)
    return max(candidates, key=lambda column: any(map(_LETTER.search, _cells(sheet, column))), default="")


def plain_name(column: str) -> str:
    """Return the name by which columns are compared: ``job_state`` for ``Job State``."""
    return "_".join(column.lower().split())


def mapped_name(column_with_unit: str) -> str:
    """Like ``plain_name``, for the ``COLUMN[:UNIT]`` of a mapping."""
    return plain_name(str(column_with_unit).partition(":")[0])


def is_like_amount(column: str) -> bool:
    """Return whether the column seems to hold a count of pods or a request."""
    return is_like_count(column) or resource_column_like(column) is not None


def is_blank(cell: str) -> bool:
    """Return whether the cell has no value. kubectl prints ``<none>``, and pandas an empty list."""
    return is_unknown(cell) or cell in ("<none>", "[]")


def _candidates(sheet: Sheet, field: str, mapping: Mapping[str, str]) -> list[str]:
    """Return the columns whose names suit the field, and that the mapping does not give to another."""
    taken = {mapped_name(column) for other, column in mapped_fields(mapping).items() if other != field}
    pattern = re.escape(plain_name(mapping[field])) if field in mapping else ACTIVITY_FIELDS[field]
    free = (column for column in sheet.head.columns if plain_name(column) not in taken)
    free = (column for column in free if column_key(column) not in ignored_columns(mapping))
    found = [column for column in free if re.fullmatch(pattern, plain_name(column))]
    if field in mapping and not found:
        raise InputError(f"the table has no column {mapping[field]!r}", "", sheet.file, sheet.head.line)
    return found


def _cells(sheet: Sheet, column: str) -> set[str]:
    return {cell for cell in sheet.column(column).values() if not is_blank(cell)}


def _counts_nodes(sheet: Sheet, column: str) -> bool:
    return is_like_count(column) and any(map(_COUNT_OF_NODES.fullmatch, _cells(sheet, column)))


def _names_any(sheet: Sheet, column: str, nodes: Set[str]) -> bool:
    for cell in _cells(sheet, column):
        with contextlib.suppress(InputError):  # other text names no node
            if not nodes.isdisjoint(hosts_of(cell, "", 0)):
                return True
    return False
