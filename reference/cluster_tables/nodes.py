"""Reads a table of nodes: what each has, what is in use, and whether it takes new pods.

Any other column becomes a label, such as ``rack``, and is judged by the rule of ``unread_columns``. A cell that we do
not understand, such as the state ``sleepy``, puts the room of its node in doubt.
"""

from __future__ import annotations

import functools
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Final, TypeAlias

from reference.cluster import MEMORY, VCORE, Node
from reference.cluster.node import DEVICE
from reference.cluster.omissions import Omission
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.node_columns import (
    AMOUNTS,
    PREFIX,
    Meaning,
    Role,
    field_of,
    is_usual,
    likely_mapping,
    mapped_meanings,
    meaning_of,
    meanings_of,
)
from reference.cluster_tables.states import NodeState, node_state
from reference.cluster_tables.totals import without_totals
from reference.errors import InputError, InputWarning, series, shorten
from reference.manifests.openb import MODEL_LABEL
from reference.manifests.quantity import is_gpu
from reference.parsing import tables
from reference.parsing.harmless_columns import OF_NODES, OF_POOLS
from reference.parsing.sheets import Sheet, read_sheet
from reference.parsing.unread_columns import (
    column_key,
    column_option,
    ignored_columns,
    mapped_fields,
    unread_columns,
    unread_warnings,
)
from reference.simulation.traces.lookalikes import resource_column_like
from reference.simulation.traces.machine import amount_in, named_nodes, node_with
from reference.simulation.traces.values import is_unknown, without_spaces

Note: TypeAlias = InputWarning | Omission
"""What a reader says beside its result. A plain warning cannot change an answer."""

UNKNOWN_ROOM: Final = "unknown room"
"""The subject of a caveat about nodes."""

_LIST_OF_NAMES: Final = re.compile(r"\[\s*[0-9'\"].*\]|^[^\s,]+(,[^\s,]+)+$")
_FLAGS: Final = {"true": True, "yes": True, "y": True, "1": True, "false": False, "no": False, "n": False, "0": False}
_NONE: Final = ("none", "<none>")
"""kubectl prints the second for a resource that a node lacks."""
_MOST_GPUS: Final = 16 * DEVICE
"""A last row with more than this may be the total."""


@dataclass(frozen=True, slots=True)
class NodeUse:
    """``used`` has only the resources whose use the table states."""

    line: int
    used: Mapping[str, int] = field(default_factory=dict)
    state: NodeState = NodeState.OPEN


@dataclass(frozen=True, slots=True)
class Gres:
    """A generic resource of a node in Slurm. ``used`` is None if it is not stated."""

    count: int
    used: int | None
    is_consumed: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class UnknownCapacity:
    """The ``nodes`` have no figure for a resource in its ``column``, first in this ``line``."""

    resource: str
    column: str
    line: int
    nodes: Set[str]


@dataclass(frozen=True, slots=True)
class UnreadColumns:
    """The columns of nodes that are neither read nor harmless, unless a job selects them as labels."""

    file: str
    head: tables.Header
    names: Sequence[str]

    @classmethod
    def of(cls, sheet: Sheet, read: Collection[str], harmless: Set[str]) -> UnreadColumns:
        """``harmless`` are keys."""
        return cls(sheet.file, sheet.head, unread_columns(sheet.head, sheet.rows.items(), read, harmless))

    def warnings(self, used_by_jobs: Set[str]) -> list[InputWarning]:
        """Return a warning if any column is left."""
        names = [name for name in self.names if name not in used_by_jobs]
        return unread_warnings(self.file, self.head, names, likely_mapping(names, self.head.columns), PREFIX)


@dataclass(frozen=True, kw_only=True)
class NodeTable:
    """The nodes as if they were empty, and their ``use`` by name."""

    nodes: tuple[Node, ...]
    use: Mapping[str, NodeUse] = field(default_factory=dict)
    file: str = ""
    notes: tuple[Note, ...] = ()
    has_names: bool = False
    """Whether the user has named the nodes."""
    has_queues: bool = False
    """Whether the nodes are those of a whole cluster."""
    has_capacities: bool = True
    """False if the table gives only what is free."""
    is_strict: bool = False
    """Whether the nodes come from a file. Beside other nodes, a table of jobs may be only a list or a log."""
    unread: UnreadColumns | None = None
    unknown_capacities: tuple[UnknownCapacity, ...] = ()
    assumed_encoding: str = ""
    slurm_command: str = ""
    """For Slurm's output, the command that has every field."""
    tres_has_gpus: bool = False
    """Whether Slurm is known to count GPUs in its TRES."""
    slurm_releases: Set[tuple[int, int]] = frozenset()
    """Those that the nodes run, such as ``(24, 5)``."""
    gres: Mapping[str, Mapping[str, Gres]] = field(default_factory=dict)
    """By node, its generic resources other than GPUs."""
    owners: Mapping[str, str] = field(default_factory=dict)
    """The nodes that are closed because they take only some jobs, each with its user, or "" if that is unknown."""
    added: Set[str] = frozenset()
    """The nodes that are not in the file, and do not exist yet."""

    @property
    def withheld(self) -> Set[str]:
        """The nodes that we have closed, although they may take jobs."""
        omissions = (note for note in self.notes if isinstance(note, Omission))
        return set(self.owners).union(*(omission.withheld_nodes for omission in omissions))

    @functools.cached_property
    def states_use(self) -> bool:
        """Whether the table has a figure for what is in use."""
        return not self.has_capacities or any(use.used for use in self.use.values())


def read_nodes(file: str, text: str, columns: Mapping[str, str]) -> NodeTable:
    """``columns`` is the user's mapping, without its prefix. Raises InputError."""
    mapped = mapped_meanings(mapped_fields(columns))
    ignored = ignored_columns(columns)
    sheet = read_sheet(file, text, lambda name: name in mapped or bool(meaning_of(name) or resource_column_like(name)))
    if sheet is None:
        found = f"a first line {shorten(text.lstrip().partition(chr(10))[0], 60)!r}"
        raise InputError(found, "a table of nodes with gpus, cpus or memory_gib", file, 1)
    if missing := sorted(mapped.keys() - set(sheet.head.columns)):
        found = f"the columns {shorten(', '.join(sheet.head.columns))!r}"
        raise InputError(found, f"a table with {', '.join(map(repr, missing))}", file, sheet.head.line)
    try:
        meanings = meanings_of([name for name in sheet.head.columns if column_key(name) not in ignored], mapped)
    except InputError as error:
        raise InputError(error.found, "", file, sheet.head.line) from None
    return _Reader(sheet, meanings, mapped.keys(), ignored).table()


@dataclass(frozen=True, slots=True)
class _Doubt:
    """The nodes in ``lines`` may have less room than we have read, or else more."""

    warning: InputWarning
    may_have_more: bool
    lines: set[int] = field(default_factory=set)

    def omission(self, uses: Mapping[str, NodeUse]) -> Omission:
        names = {name for name, use in uses.items() if use.line in self.lines}
        if self.may_have_more:
            return Omission(UNKNOWN_ROOM, str(self.warning), understated_nodes=names)
        return Omission(UNKNOWN_ROOM, str(self.warning), used_nodes=names)


class _Reader:
    """``mapped`` are the columns that the user has mapped, and ``ignored`` the keys of those listed as harmless."""

    def __init__(self, sheet: Sheet, meanings: Mapping[str, Meaning], mapped: Set[str], ignored: Set[str]) -> None:
        self._sheet = sheet
        self._meanings = dict(meanings)
        self._mapped = mapped
        self._ignored = ignored
        self._doubts: dict[str, _Doubt] = {}
        self._lines_without_capacity = defaultdict[str, set[int]](set)

    def _is_certain(self, column: str) -> bool:
        """Return whether the column cannot be meant as a label."""
        return column in self._mapped or is_usual(column)

    def table(self) -> NodeTable:
        self._resolve_names()
        name = self._column(Role.NAME)
        amounts = [column for column, meaning in self._meanings.items() if meaning.role in (*AMOUNTS, Role.COUNT)]
        sheet, skipped = without_totals(self._sheet, name, amounts, self._is_huge)
        self._sheet = sheet
        self._resolve_vendors()
        self._resolve_available()
        pools = OF_POOLS if self._has_single_nodes else frozenset()
        unread = UnreadColumns.of(sheet, self._meanings, OF_NODES | pools | self._ignored)
        if not any(meaning.role in (Role.TOTAL, Role.FREE) for meaning in self._meanings.values()):
            likely = likely_mapping(unread.names, sheet.head.columns)
            advice = f", or add {column_option(sheet.file, likely, PREFIX)}" if likely else ""
            raise self._error(f"no column says what a node has; name one gpus, cpus or memory_gib{advice}")
        groups: list[tuple[int, Node, NodeUse]] = []
        for line, row in tables.records(sheet.file, sheet.as_csv(), sheet.head, set(sheet.head.columns) - {""}):
            if isinstance(row, int):
                raise self._error(f"the row has {row} values, but the header has {len(sheet.head.columns)}", line)
            try:
                groups += self._groups({column: text for column, text in row.items() if text}, line)
            except InputError as error:
                raise InputError(error.found, error.expected, sheet.file, line) from None
        if not groups:
            raise self._error("the table has no nodes")
        nodes = named_nodes([(count, node) for count, node, _ in groups], sheet.file, [use.line for *_, use in groups])
        uses = (use for count, _, use in groups for _ in range(count))
        use = {node.name: use for node, use in zip(nodes, uses, strict=True)}
        stated = {(meaning.role, meaning.key) for meaning in self._meanings.values()}
        return NodeTable(
            nodes=nodes,
            use=use,
            file=sheet.file,
            notes=(*(doubt.omission(use) for doubt in self._doubts.values()), *skipped),
            has_names=bool(name),
            has_capacities=all(stated & {(Role.TOTAL, key), (Role.USED, key)} for r, key in stated if r is Role.FREE),
            unread=unread,
            unknown_capacities=tuple(self._unknown_capacities(use)),
        )

    @property
    def _has_single_nodes(self) -> bool:
        """Without a name or a count, a row may add up several nodes."""
        return bool(self._column(Role.NAME) or self._column(Role.COUNT))

    def _unknown_capacities(self, uses: Mapping[str, NodeUse]) -> Iterator[UnknownCapacity]:
        for column, lines in self._lines_without_capacity.items():
            nodes = {name for name, use in uses.items() if use.line in lines}
            yield UnknownCapacity(resource=self._meanings[column].key, column=column, line=min(lines), nodes=nodes)

    def _resolve_names(self) -> None:
        """Several nodes may share a ``host``. The table may also list one node in several rows, one for each GPU."""
        column = self._column(Role.NAME)
        if not column or self._is_certain(column):
            return
        names = list(filter(None, self._sheet.column(column).values()))
        if len(set(names)) < len(names):
            self._meanings[column] = Meaning(Role.LABEL, column)
            advice = f"if each row is a node of its own, add {self._option('ignore', column)}"
            self._doubt(column, f"rows repeat a name in the column {column!r}, so it is only a label; {advice}")

    def _resolve_vendors(self) -> None:
        """``used_gpus`` refers to the GPUs of the table, which may be ``nvidia.com/gpu``."""
        vendors = [own.key for own in self._meanings.values() if own.role is Role.TOTAL and is_gpu(own.key)]
        if not vendors or "gpu" in vendors:
            return
        for column, meaning in list(self._meanings.items()):
            if meaning.role not in AMOUNTS or meaning.key != "gpu":
                continue
            if len(vendors) == 1:
                self._meanings[column] = meaning._replace(key=vendors[0])
            else:
                self._doubt(column, f"{column} does not say which of {series(vendors)} it counts; keep one of them")
                self._meanings[column] = Meaning(Role.LABEL, column)

    def _resolve_available(self) -> None:
        """Beside ``Used`` and without a total, ``Available`` is the rest in some tables, and the total in others.

        Clusters have few sizes of nodes, so take the reading that gives fewer, or else the one with less room.
        """
        columns = {(meaning.role, meaning.key): column for column, meaning in self._meanings.items()}
        for (role, resource), column in columns.items():
            is_ambiguous = role is Role.FREE and "avail" in column.lower() and column not in self._mapped
            if not is_ambiguous or (Role.USED, resource) not in columns or (Role.TOTAL, resource) in columns:
                continue
            pairs = []
            for line, cells in self._sheet.rows.items():
                amounts = self._amounts(dict(zip(self._sheet.head.columns, cells, strict=False)), line)
                pairs.append((amounts.get((Role.FREE, resource), 0), amounts.get((Role.USED, resource), 0)))
            if any(used > available for available, used in pairs) or not any(used for _, used in pairs):
                continue  # it cannot be the total, or that makes no difference
            is_total = len({available for available, _ in pairs}) <= len(set(map(sum, pairs)))
            if is_total:
                self._meanings[column] = self._meanings[column]._replace(role=Role.TOTAL)
            taken, other = (Role.TOTAL, Role.FREE) if is_total else (Role.FREE, Role.TOTAL)
            option = self._option(field_of(self._meanings[column]._replace(role=other)), column)
            text = f"{column} is ambiguous, and is read as the {taken.value} amount; otherwise add {option}"
            in_use = [line for line, (_, used) in zip(self._sheet.rows, pairs, strict=True) if used]
            self._note(text, in_use, may_have_more=is_total)

    def _column(self, role: Role) -> str:
        return next((column for column, meaning in self._meanings.items() if meaning.role is role), "")

    def _is_huge(self, row: Mapping[str, str]) -> bool:
        gpus = (row.get(column, "") for column, meaning in self._meanings.items() if is_gpu(meaning.key))
        return any((tables.whole_number(cell) or 0) * DEVICE > _MOST_GPUS for cell in gpus)

    def _option(self, field: str, column: str) -> str:
        return column_option(self._sheet.file, {field.removeprefix("total_"): column}, PREFIX)

    def _doubt(self, column: str, text: str, line: int | None = None) -> None:
        """Note a cell that we do not understand, or without a ``line`` the whole column."""
        self._note(text, [line] if line else self._sheet.rows, key=column, line=line)

    def _note(
        self, text: str, rows: Iterable[int], *, key: str = "", line: int | None = None, may_have_more: bool = False
    ) -> None:
        """Put the room of the nodes in these ``rows`` in doubt. Notes with the same ``key`` or text are one."""
        warning = InputWarning(text, self._sheet.file, line or self._sheet.head.line)
        self._doubts.setdefault(key or text, _Doubt(warning, may_have_more)).lines.update(rows)

    def _error(self, text: str, line: int | None = None) -> InputError:
        return InputError(text, "", self._sheet.file, line or self._sheet.head.line)

    def _groups(self, row: Mapping[str, str], line: int) -> Iterator[tuple[int, Node, NodeUse]]:
        """Yield the count, a node with the name of the row, and its use."""
        name, stated_count = (row.get(self._column(role), "") for role in (Role.NAME, Role.COUNT))
        if not (count := tables.whole_number(stated_count or "1")):
            raise InputError(f"count={stated_count}", "a whole number, 1 or more")
        names = hosts_of(name, "", line) if _LIST_OF_NAMES.search(name) else [name]
        if len(names) > 1 and stated_count and count != len(names):
            raise InputError(f"{name} names {len(names):,} nodes, but count={count}", "")
        totals = [c for c in row if "total" in c.lower() and c not in self._mapped and c in self._meanings]
        if totals and count * len(names) > 1:
            raise InputError(f"{totals[0]} may be for one node or for all of the row; give the amount of one", "")
        if totals and not self._has_single_nodes:
            self._doubt(totals[0], f"with {totals[0]}, a row may add up several nodes; add a column name or count")
        amounts = self._amounts(row, line)
        lacking = self._lacking_capacities(row, amounts)
        for column in lacking:
            self._lines_without_capacity[column].add(line)
        unknown = {self._meanings[column].key for column in lacking}
        capacity, used = _room({key: amount for key, amount in amounts.items() if key[1] not in unknown})
        state = max([NodeState.OPEN, *self._states(row, line)])
        if state is NodeState.OPEN and self._lacks_use(row, capacity, used):
            state = NodeState.BUSY
        if state is NodeState.FULL and used and all(used.get(key, 0) < amount for key, amount in capacity.items()):
            text = "the node's state says that it is full, but its figures leave room, which counts as free"
            self._note(text, [line], line=line)
        node = node_with(capacity, dict(self._labels(row)))
        for each in names:
            own = replace(node, name=each, schedulable=state is not NodeState.CLOSED)
            yield count if len(names) == 1 else 1, own, NodeUse(line, used, state)

    def _lacking_capacities(self, row: Mapping[str, str], amounts: Collection[tuple[Role, str]]) -> list[str]:
        """Return the columns that should say what this node has, but do not. A node has GPUs of only one vendor."""
        stated = {resource for role, resource in amounts if role in (Role.TOTAL, Role.FREE)}
        has_gpus = any(map(is_gpu, stated))
        columns: dict[str, str] = {}
        for column, (role, resource, _) in self._meanings.items():
            is_stated = resource in stated or (has_gpus and is_gpu(resource)) or row.get(column, "").lower() in _NONE
            if role in (Role.TOTAL, Role.FREE) and not is_stated:
                columns.setdefault(resource, column)
        return list(columns.values())

    def _labels(self, row: Mapping[str, str]) -> Iterator[tuple[str, str]]:
        for column, text in row.items():
            role, key, _ = self._meanings.get(column, Meaning(Role.LABEL, column))
            if role in (Role.LABEL, Role.MODEL):
                yield key or MODEL_LABEL, text
            if role not in (Role.LABEL, *AMOUNTS) and not self._is_certain(column):
                yield column, text  # selectors and scores may read it

    def _amounts(self, row: Mapping[str, str], line: int) -> dict[tuple[Role, str], int]:
        amounts: dict[tuple[Role, str], int] = {}
        for column, text in row.items():
            role, resource, unit = self._meanings.get(column, Meaning(Role.LABEL))
            if role not in AMOUNTS or is_unknown(text) or text in _NONE:
                continue
            try:
                amounts[role, resource] = self._amount(column, text, resource, unit)
            except InputError as error:
                problem = f"{column}: {error.cause}{self._remedy(column)}"
                if self._is_certain(column):
                    raise InputError(problem, "", self._sheet.file, line) from None
                self._doubt(column, problem, line)
        return amounts

    def _remedy(self, column: str) -> str:
        """Return an option with which a column of amounts that has a bad cell can be read, if there is one."""
        role, resource, unit = self._meanings[column]
        if column in self._mapped:
            return ""
        if resource == MEMORY and not unit:
            return f"; if it is in GiB, add {self._option(f'{role.value}_memory_gib', column)}"
        return "" if self._is_certain(column) else f"; if it changes nothing, add {self._option('ignore', column)}"

    def _amount(self, column: str, text: str, resource: str, unit: str) -> int:
        if column.lower() in ("cpu", "gpu", VCORE) and not unit and (tables.whole_number(text) or 0) >= DEVICE:
            plural = "gpus" if is_gpu(resource) else "cpus"
            raise InputError(f"{text} looks like thousandths; write whole units, and name the column {plural}", "")
        if self._sheet.head.delimiter == ";" and re.fullmatch(r"[1-9][0-9]{0,2}(\.[0-9]{3})+", text):
            raise InputError(f"{text} may have a thousands separator; save plain numbers", "")
        if is_gpu(resource) and "," in text and self._sheet.head.delimiter != ";":
            raise InputError(f"{text} may be a list of cards; write their number, or a fraction with a point", "")
        return amount_in(_quantity(text, resource, unit), resource)

    def _lacks_use(self, row: Mapping[str, str], capacity: Mapping[str, int], used: Mapping[str, int]) -> bool:
        """Return whether a cell is empty that gives the use of the other nodes. It is unknown, and not 0."""
        resources = [own.key for own in self._meanings.values() if own.role in (Role.USED, Role.FREE)]
        if resources:
            return any(capacity.get(resource) and resource not in used for resource in resources)
        return any(not row.get(column, "").strip("-") for column in self._states_of_use)

    @functools.cached_property
    def _states_of_use(self) -> list[str]:
        """The columns with states such as idle. One that only marks the nodes that are down may have empty cells."""
        columns = [column for column, own in self._meanings.items() if own.role is Role.STATE]
        of_use = {NodeState.IDLE, NodeState.BUSY, NodeState.FULL}
        return [column for column in columns if of_use & set(map(node_state, self._sheet.column(column).values()))]

    def _states(self, row: Mapping[str, str], line: int) -> Iterator[NodeState]:
        for column, (role, _, _) in self._meanings.items():
            if not (text := row.get(column, "")):
                if role is Role.IS_OPEN:
                    self._doubt(column, f"{column} is empty; write true or false", line)
            elif role is Role.STATE and (state := node_state(text)) is not None:
                yield state
            elif role in (Role.IS_OPEN, Role.IS_CLOSED) and text.lower() in _FLAGS:
                yield NodeState.OPEN if _FLAGS[text.lower()] == (role is Role.IS_OPEN) else NodeState.CLOSED
            elif role in (Role.STATE, Role.IS_OPEN, Role.IS_CLOSED) and text != "<none>":
                words = "ready, idle, mixed, down, drained or cordoned" if role is Role.STATE else "true or false"
                self._doubt(column, f"{column}={text} is not understood; write {words}", line)


def _room(amounts: Mapping[tuple[Role, str], int]) -> tuple[dict[str, int], dict[str, int]]:
    """Return the capacity without what is unhealthy, and the use where it is stated."""
    capacity, in_use = {}, {}
    for resource in dict.fromkeys(resource for _, resource in amounts):
        total, used, free, unhealthy = (amounts.get((role, resource)) for role in AMOUNTS)
        taken = (used or 0) + (free or 0)
        if total is None and free is None:
            if used:
                raise InputError("a row has the use of a resource, but not its total; add gpus, cpus or memory_gib", "")
            continue
        if total is None:
            total = taken + (unhealthy or 0)
        if max(taken, unhealthy or 0) > total:
            raise InputError("the node has more in use, free or unhealthy than its total", "")
        capacity[resource] = max(total - (unhealthy or 0), used or 0)  # a pod may hold an unhealthy card
        if used is not None or free is not None:
            in_use[resource] = max(used or 0, 0 if free is None else capacity[resource] - free)
    return capacity, in_use


def _quantity(text: str, resource: str, unit: str) -> str:
    """Return a cell as a quantity of Kubernetes. A unit in the cell must have one meaning."""
    found = re.fullmatch(r"([0-9]+(?:[.,][0-9]{1,2})?) ?(?:([KMGT]i|[MGT](?=B))B?|(m))?", without_spaces(text))
    if found is None:
        return text + unit
    own = found[2] or found[3] or ""
    is_decimal_for_binary = own in ("M", "G", "T") and unit
    if own and (is_decimal_for_binary or (own == "m") == (resource == MEMORY)):
        raise InputError(f"the unit of {text} does not suit the column", "")
    return found[1].replace(",", ".") + (own or unit)
