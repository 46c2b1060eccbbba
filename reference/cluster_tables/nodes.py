"""Reads a table of nodes: what each has, what is in use, and whether it takes new pods.

    Node  GPU(Total)  GPU(Allocated)  State    rack
    n1    8           3               mixed    a
    n2    8           0               drained  a

1. Find the header, and give each column a meaning by its name, or by the user's ``--column``, which *maps* it. A
   meaning has a *role*, such as NAME, TOTAL, USED or FREE, and a *key*, which is the resource or the label. The table
   with these meanings is a `Layout`.
2. Correct the meanings that depend on the cells, and drop a row of totals.
3. Any other column, such as ``rack``, becomes a label. It is listed as *unread* unless it is known to be harmless, and
   later puts the answer in doubt unless a job selects nodes by it.
4. Read each row, and name the nodes.

Steps 2 and 4 also collect *doubts*, which say that some nodes may have another amount of room than was read.
"""

from collections.abc import Mapping, Set
from dataclasses import replace
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster.node import DEVICE
from reference.cluster_tables.ambiguous_columns import settle_available, settle_names, settle_vendors
from reference.cluster_tables.node_columns import (
    AMOUNTS,
    PREFIX,
    Meaning,
    Role,
    likely_mapping,
    mapped_meanings,
    meaning_of,
    meanings_of,
)
from reference.cluster_tables.node_doubts import NodeDoubts
from reference.cluster_tables.node_layout import Layout
from reference.cluster_tables.node_rows import NodeGroup, RowReader
from reference.cluster_tables.node_table import NodeTable, UnknownCapacity, UnreadColumns
from reference.cluster_tables.totals import without_totals
from reference.errors import InputError, shorten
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
    ignored = ignored_columns(columns)
    layout = _layout_by_names(file, text, mapped_meanings(mapped_fields(columns)), ignored)

    doubts = NodeDoubts()
    layout = settle_names(layout, doubts)
    layout, about_totals = _without_totals(layout)
    layout = settle_vendors(layout, doubts)
    layout = settle_available(layout, doubts)

    # A column such as "pool" is harmless only if the table has names or counts. Otherwise a row may add up a pool.
    pools = OF_POOLS if layout.has_single_nodes else frozenset()
    unread = UnreadColumns.of(layout.sheet, layout.meanings, OF_NODES | pools | ignored)
    _check_for_amounts(layout, unread)

    reader = RowReader(layout, doubts)
    groups = _read_rows(layout.sheet, reader)
    nodes = named_nodes([(group.count, group.node) for group in groups], file, [group.use.line for group in groups])
    uses = (group.use for group in groups for _ in range(group.count))
    use_by_node = {node.name: use for node, use in zip(nodes, uses, strict=True)}
    return NodeTable(
        nodes=nodes,
        use=use_by_node,
        file=file,
        notes=(*doubts.omissions(use_by_node), *about_totals),
        has_names=bool(layout.column(Role.NAME)),
        has_capacities=_gives_sizes(layout),
        unread=unread,
        unknown_capacities=tuple(
            UnknownCapacity(
                resource=layout.meanings[column].key,
                column=column,
                line=min(lines),
                nodes={name for name, use in use_by_node.items() if use.line in lines},
            )
            for column, lines in reader.lines_without_capacity.items()
        ),
    )


def _layout_by_names(file: str, text: str, mapped: Mapping[str, Meaning], ignored: Set[str]) -> Layout:
    sheet = _find_sheet(file, text, mapped.keys())
    try:
        meanings = meanings_of([name for name in sheet.head.columns if column_key(name) not in ignored], mapped)
    except InputError as error:  # add the place
        raise InputError(error.found, "", file, sheet.head.line) from None
    return Layout(sheet=sheet, meanings=meanings, mapped=mapped.keys())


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


def _without_totals(layout: Layout) -> tuple[Layout, tuple[Diagnostic, ...]]:
    """Return the layout without any row of totals, and the warning about that row."""

    def is_huge(row: Mapping[str, str]) -> bool:
        gpus = (row.get(column, "") for column, meaning in layout.meanings.items() if is_gpu(meaning.key))
        return any((tables.whole_number(cell) or 0) * DEVICE > _MOST_GPUS for cell in gpus)

    amounts = [column for column, meaning in layout.meanings.items() if meaning.role in (*AMOUNTS, Role.COUNT)]
    sheet, warnings = without_totals(layout.sheet, layout.column(Role.NAME), amounts, is_huge)
    return replace(layout, sheet=sheet), warnings


def _check_for_amounts(layout: Layout, unread: UnreadColumns) -> None:
    """Raise InputError if no column has a total or a free amount. Suggest an unread column that may be one."""
    if any(meaning.role in (Role.TOTAL, Role.FREE) for meaning in layout.meanings.values()):
        return
    file, head = layout.sheet.file, layout.sheet.head
    likely = likely_mapping(unread.names, head.columns)
    advice = f", or add {column_option(file, likely, PREFIX)}" if likely else ""
    raise InputError(f"no column says what a node has; name one gpus, cpus or memory_gib{advice}", "", file, head.line)


def _read_rows(sheet: Sheet, reader: RowReader) -> list[NodeGroup]:
    """Read every row. A group is a node with its use, and the number of copies for which the row stands."""
    file, head = sheet.file, sheet.head
    groups = []
    for line, row in tables.records(file, sheet.as_csv(), head, set(head.columns) - {""}):
        if isinstance(row, int):  # a row of the wrong length is given as that length
            raise InputError(f"the row has {row} values, but the header has {len(head.columns)}", "", file, line)
        try:
            groups += reader.groups({column: text for column, text in row.items() if text}, line)
        except InputError as error:  # add the place
            raise InputError(error.found, error.expected, file, line) from None
    if not groups:
        raise InputError("the table has no nodes", "", file, head.line)
    return groups


def _gives_sizes(layout: Layout) -> bool:
    """A node's size is unknown if a resource has only a free amount, with neither a total nor a used one."""
    meanings = layout.meanings.values()
    with_free = {meaning.key for meaning in meanings if meaning.role is Role.FREE}
    with_total_or_used = {meaning.key for meaning in meanings if meaning.role in (Role.TOTAL, Role.USED)}
    return with_free <= with_total_or_used
