"""Reads a table of nodes: what each has, what is in use, and whether it takes new pods.

    Node  GPU(Total)  GPU(Allocated)  State    rack
    n1    8           3               mixed    a
    n2    8           0               drained  a

``node_columns`` knows what such names mean. This module settles the columns whose meaning depends on the others, or on
their cells, and then ``node_rows`` reads each row. Any other column becomes a label, such as ``rack``. Unless it is
listed as harmless or a job selects nodes by it, it puts the answer in doubt: see ``unread_columns``.

A column's `Meaning` has a *role*, such as TOTAL, USED or FREE, and a *key*, which is the resource or the label. A
column is *mapped* if the user has given its meaning with ``--column``. The `RowReader` holds the *sheet* (the header
and the cells) and the meanings, which the ``_settle`` functions change in place. It also collects *doubts*, which
say that some nodes may have another amount of room than was read.
"""

from __future__ import annotations

from collections.abc import Mapping, Set
from typing import Final

from reference.cluster.node import DEVICE
from reference.cluster_tables.node_columns import (
    AMOUNTS,
    PREFIX,
    Meaning,
    Role,
    field_of,
    likely_mapping,
    mapped_meanings,
    meaning_of,
    meanings_of,
)
from reference.cluster_tables.node_rows import NodeGroup, RowReader
from reference.cluster_tables.node_table import NodeTable, UnknownCapacity, UnreadColumns
from reference.cluster_tables.totals import without_totals
from reference.errors import InputError, InputWarning, series, shorten
from reference.manifests.quantity import is_gpu
from reference.parsing import tables
from reference.parsing.harmless_columns import OF_NODES, OF_POOLS
from reference.parsing.sheets import Sheet, read_sheet
from reference.parsing.unread_columns import (
    column_key,
    column_option,
    ignored_columns,
    mapped_fields,
)
from reference.simulation.traces.lookalikes import resource_column_like
from reference.simulation.traces.machine import named_nodes

_MOST_GPUS: Final = 16 * DEVICE
"""16 GPUs, in thousandths. A last row with more is unlikely to be a node, and may be the total of the others."""


def read_nodes(file: str, text: str, columns: Mapping[str, str]) -> NodeTable:
    """Return the nodes in ``text``, the content of ``file``. Raises InputError.

    ``columns`` has the user's ``--column`` options, from field to column, without the ``nodes.`` before each field.
    """
    mapped = mapped_meanings(mapped_fields(columns))
    ignored = ignored_columns(columns)
    sheet = _find_sheet(file, text, mapped.keys())
    try:
        meanings = meanings_of([name for name in sheet.head.columns if column_key(name) not in ignored], mapped)
    except InputError as error:
        raise InputError(error.found, "", file, sheet.head.line) from None

    reader = RowReader(sheet, meanings, mapped.keys())
    _settle_names(reader)
    about_totals = _drop_totals(reader)
    _settle_vendors(reader)
    _settle_available(reader)
    # A column such as "pool" is harmless only if the table has names or counts. Otherwise a row may add up a pool.
    pools = OF_POOLS if reader.has_single_nodes else frozenset()
    unread = UnreadColumns.of(reader.sheet, reader.meanings, OF_NODES | pools | ignored)
    stated = {(meaning.role, meaning.key) for meaning in reader.meanings.values()}
    if not any(role in (Role.TOTAL, Role.FREE) for role, _ in stated):
        likely = likely_mapping(unread.names, sheet.head.columns)
        advice = f", or add {column_option(file, likely, PREFIX)}" if likely else ""
        problem = f"no column says what a node has; name one gpus, cpus or memory_gib{advice}"
        raise InputError(problem, "", file, sheet.head.line)

    groups = _groups(reader)
    nodes = named_nodes([(group.count, group.node) for group in groups], file, [group.use.line for group in groups])
    uses = (group.use for group in groups for _ in range(group.count))
    use_by_node = {node.name: use for node, use in zip(nodes, uses, strict=True)}
    with_free = [resource for role, resource in stated if role is Role.FREE]
    return NodeTable(
        nodes=nodes,
        use=use_by_node,
        file=file,
        notes=(*reader.omissions(use_by_node), *about_totals),
        has_names=bool(reader.column(Role.NAME)),
        # A node's size is unknown if a resource has only a free amount, with neither a total nor a used one.
        has_capacities=all(stated & {(Role.TOTAL, resource), (Role.USED, resource)} for resource in with_free),
        unread=unread,
        unknown_capacities=tuple(
            UnknownCapacity(
                resource=reader.meanings[column].key,
                column=column,
                line=min(lines),
                nodes={name for name, use in use_by_node.items() if use.line in lines},
            )
            for column, lines in reader.lines_without_capacity.items()
        ),
    )


def _find_sheet(file: str, text: str, mapped: Set[str]) -> Sheet:
    """Read the table. Its header is the line with the most known columns, and must have all the mapped ones."""
    sheet = read_sheet(file, text, lambda name: name in mapped or bool(meaning_of(name) or resource_column_like(name)))
    if sheet is None:
        found = f"a first line {shorten(text.lstrip().partition(chr(10))[0], 60)!r}"
        raise InputError(found, "a table of nodes with gpus, cpus or memory_gib", file, 1)
    if missing := sorted(mapped - set(sheet.head.columns)):
        found = f"the columns {shorten(', '.join(sheet.head.columns))!r}"
        raise InputError(found, f"a table with {', '.join(map(repr, missing))}", file, sheet.head.line)
    return sheet


def _groups(reader: RowReader) -> list[NodeGroup]:
    """Read every row. A group is a node with its use, and the number of copies for which the row stands."""
    file, head = reader.sheet.file, reader.sheet.head
    groups = []
    for line, row in tables.records(file, reader.sheet.as_csv(), head, set(head.columns) - {""}):
        if isinstance(row, int):  # a row of the wrong length is given as that length
            raise InputError(f"the row has {row} values, but the header has {len(head.columns)}", "", file, line)
        try:
            groups += reader.groups({column: text for column, text in row.items() if text}, line)
        except InputError as error:
            raise InputError(error.found, error.expected, file, line) from None
    if not groups:
        raise InputError("the table has no nodes", "", file, head.line)
    return groups


def _drop_totals(reader: RowReader) -> tuple[InputWarning, ...]:
    """Remove any row of totals from the sheet, and return the warning about it."""

    def is_huge(row: Mapping[str, str]) -> bool:
        gpus = (row.get(column, "") for column, meaning in reader.meanings.items() if is_gpu(meaning.key))
        return any((tables.whole_number(cell) or 0) * DEVICE > _MOST_GPUS for cell in gpus)

    amounts = [column for column, meaning in reader.meanings.items() if meaning.role in (*AMOUNTS, Role.COUNT)]
    reader.sheet, warnings = without_totals(reader.sheet, reader.column(Role.NAME), amounts, is_huge)
    return warnings


def _settle_names(reader: RowReader) -> None:
    """Make the column of names a mere label, with a doubt, if a name repeats in it.

    Several nodes may share a ``host``, or the table may list one node in several rows, one for each GPU. A column that
    is mapped, or is plainly called ``name``, is certain and keeps its role.
    """
    column = reader.column(Role.NAME)
    if not column or reader.is_certain(column):
        return
    names = list(filter(None, reader.sheet.column(column).values()))
    if len(set(names)) < len(names):
        reader.meanings[column] = Meaning(Role.LABEL, column)
        advice = f"if each row is a node of its own, add {reader.option('ignore', column)}"
        reader.doubt(column, f"rows repeat a name in the column {column!r}, so it is only a label; {advice}")


def _settle_vendors(reader: RowReader) -> None:
    """Let a column such as ``used_gpus`` count the vendor's resource that has a total, such as ``nvidia.com/gpu``.

    With totals for several vendors, it is not known which one the column counts, so it becomes a label with a doubt.
    """
    vendors = [
        meaning.key for meaning in reader.meanings.values() if meaning.role is Role.TOTAL and is_gpu(meaning.key)
    ]
    if not vendors or "gpu" in vendors:
        return
    for column, meaning in list(reader.meanings.items()):
        if meaning.role not in AMOUNTS or meaning.key != "gpu":
            continue
        if len(vendors) == 1:
            reader.meanings[column] = meaning._replace(key=vendors[0])
        else:
            reader.doubt(column, f"{column} does not say which of {series(vendors)} it counts; keep one of them")
            reader.meanings[column] = Meaning(Role.LABEL, column)


def _settle_available(reader: RowReader) -> None:
    """Beside ``Used`` and without a total, ``Available`` is the rest in some tables, and the total in others.

    Clusters have few sizes of nodes, so take the reading that gives fewer distinct sizes. In a tie it is the total,
    which leaves less room. Either way, the rows with some use get a doubt, since the readings differ for them.
    """
    columns = {(meaning.role, meaning.key): column for column, meaning in reader.meanings.items()}
    for (role, resource), column in columns.items():
        is_ambiguous = role is Role.FREE and "avail" in column.lower() and column not in reader.mapped
        if not is_ambiguous or (Role.USED, resource) not in columns or (Role.TOTAL, resource) in columns:
            continue
        pairs = []
        for line, cells in reader.sheet.rows.items():
            amounts = reader.amounts(dict(zip(reader.sheet.head.columns, cells, strict=False)), line)
            pairs.append((amounts.get((Role.FREE, resource), 0), amounts.get((Role.USED, resource), 0)))
        if any(used > available for available, used in pairs) or not any(used for _, used in pairs):
            continue  # it cannot be the total, or that makes no difference
        is_total = len({available for available, _ in pairs}) <= len(set(map(sum, pairs)))
        if is_total:
            reader.meanings[column] = reader.meanings[column]._replace(role=Role.TOTAL)
        taken, other = (Role.TOTAL, Role.FREE) if is_total else (Role.FREE, Role.TOTAL)
        option = reader.option(field_of(reader.meanings[column]._replace(role=other)), column)
        text = f"{column} is ambiguous, and is read as the {taken.value} amount; otherwise add {option}"
        in_use = [line for line, (_, used) in zip(reader.sheet.rows, pairs, strict=True) if used]
        reader.doubt_reading(text, in_use, may_have_more=is_total)
