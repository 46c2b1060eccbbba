"""Settles the columns of a table of nodes whose meaning depends on their cells, or on the other columns.

    host   Available  Used
    a      8          3
    b      8          0

By its name, a column of available GPUs has the free ones. Here it more likely has the total, or the nodes would have 11
and 8. Each function takes a `Layout`, which is the table with the `Meaning` of each column, and returns it with
corrected meanings. A meaning has a *role*, such as TOTAL, USED or FREE, and a *key*, which is the resource or the
label. Where another reading is possible, the function notes a doubt.
"""

from reference.cluster_tables.node_columns import (
    AMOUNTS,
    Meaning,
    Role,
    field_of,
)
from reference.cluster_tables.node_doubts import NodeDoubts
from reference.cluster_tables.node_layout import Layout
from reference.cluster_tables.node_rows import RowReader
from reference.errors import series
from reference.manifests.quantity import is_gpu


def settle_names(layout: Layout, doubts: NodeDoubts) -> Layout:
    """Make the column of names a mere label, with a doubt, if a name repeats in it.

    Several nodes may share a ``host``, or the table may list one node in several rows, one for each GPU. A column that
    the user has mapped, or that is plainly called ``name``, is certain and keeps its role.
    """
    column = layout.column(Role.NAME)
    if not column or layout.is_certain(column):
        return layout
    names = list(filter(None, layout.sheet.column(column).values()))
    if len(set(names)) == len(names):
        return layout
    advice = f"if each row is a node of its own, add {layout.option('ignore', column)}"
    doubts.note(layout.sheet, column, f"rows repeat a name in the column {column!r}, so it is only a label; {advice}")
    return layout.with_meaning(column, Meaning(Role.LABEL, column))


def settle_vendors(layout: Layout, doubts: NodeDoubts) -> Layout:
    """Let a column such as ``used_gpus`` count the vendor's resource that has a total, such as ``nvidia.com/gpu``.

    With totals for several vendors, it is not known which one the column counts, so it becomes a label with a doubt.
    """
    meanings = layout.meanings
    vendors = [meaning.key for meaning in meanings.values() if meaning.role is Role.TOTAL and is_gpu(meaning.key)]
    if not vendors or "gpu" in vendors:  # "gpu" is the key of a column that names no vendor
        return layout
    for column, meaning in meanings.items():
        if meaning.role not in AMOUNTS or meaning.key != "gpu":
            continue
        if len(vendors) == 1:
            layout = layout.with_meaning(column, meaning._replace(key=vendors[0]))
        else:
            text = f"{column} does not say which of {series(vendors)} it counts; keep one of them"
            doubts.note(layout.sheet, column, text)
            layout = layout.with_meaning(column, Meaning(Role.LABEL, column))
    return layout


def settle_available(layout: Layout, doubts: NodeDoubts) -> Layout:
    """Beside ``Used`` and without a total, ``Available`` is the rest in some tables, and the total in others."""
    columns = {(meaning.role, meaning.key): column for column, meaning in layout.meanings.items()}
    for (role, resource), column in columns.items():
        is_available = role is Role.FREE and "avail" in column.lower() and column not in layout.mapped
        if is_available and (Role.USED, resource) in columns and (Role.TOTAL, resource) not in columns:
            layout = _as_total_or_free(layout, column, doubts)
    return layout


def _as_total_or_free(layout: Layout, column: str, doubts: NodeDoubts) -> Layout:
    """Clusters have few sizes of nodes, so take the reading that gives fewer distinct sizes.

    In a tie it is the total, which leaves less room. Either way, the rows with some use get a doubt, since the readings
    differ for them.
    """
    meaning = layout.meanings[column]
    reader = RowReader(layout, doubts)
    available: dict[int, int] = {}
    used: dict[int, int] = {}
    for line, cells in layout.sheet.rows.items():
        amounts = reader.amounts(dict(zip(layout.sheet.head.columns, cells, strict=False)), line)
        available[line] = amounts.get((Role.FREE, meaning.key), 0)
        used[line] = amounts.get((Role.USED, meaning.key), 0)
    in_use = [line for line in used if used[line]]
    if not in_use or any(used[line] > available[line] for line in in_use):
        return layout  # it makes no difference, or it cannot be the total

    sizes_if_total = set(available.values())
    sizes_if_free = {available[line] + used[line] for line in used}
    is_total = len(sizes_if_total) <= len(sizes_if_free)
    taken, other = (Role.TOTAL, Role.FREE) if is_total else (Role.FREE, Role.TOTAL)
    option = layout.option(field_of(meaning._replace(role=other)), column)
    text = f"{column} is ambiguous, and is read as the {taken.value} amount; otherwise add {option}"
    doubts.note_other_reading(layout.sheet, text, in_use, may_have_more=is_total)
    return layout.with_meaning(column, meaning._replace(role=taken))
