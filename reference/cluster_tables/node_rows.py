"""Reads the rows of a table of nodes, once it is known what each column means.

    name     gpus  free_gpus  state   rack
    d-[1-2]  8     5          mixed   a

gives the nodes ``d-1`` and ``d-2`` with the label ``rack=a``, each with 8 GPUs of which 3 are in use. A bad cell in a
column that we are sure of is an error. In a column whose meaning we took from a spelling, it puts the node in doubt.
"""

import functools
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import MEMORY, VCORE, Node
from reference.cluster.node import DEVICE
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.node_columns import (
    AMOUNTS,
    Meaning,
    Role,
)
from reference.cluster_tables.node_doubts import NodeDoubts
from reference.cluster_tables.node_layout import Layout
from reference.cluster_tables.node_table import NodeUse
from reference.cluster_tables.states import NodeState, node_state
from reference.errors import InputError
from reference.manifests.openb import MODEL_LABEL
from reference.manifests.quantity import is_gpu
from reference.parsing import tables
from reference.simulation.traces.machine import amount_in, node_with
from reference.simulation.traces.values import is_unknown, without_spaces

_LIST_OF_NAMES: Final = re.compile(r"\[\s*[0-9'\"].*\]|^[^\s,]+(,[^\s,]+)+$")
_FLAGS: Final = {"true": True, "yes": True, "y": True, "1": True, "false": False, "no": False, "n": False, "0": False}
_NONE: Final = ("none", "<none>")
"""kubectl prints the second for a resource that a node lacks."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeGroup:
    """A row stands for ``count`` copies of ``node``, which has the name of the row or none."""

    count: int
    node: Node
    use: NodeUse


class RowReader:
    """Reads the rows of ``layout``, and adds to ``doubts`` what it does not understand."""

    def __init__(self, layout: Layout, doubts: NodeDoubts) -> None:
        self._layout = layout
        self._doubts = doubts
        self.lines_without_capacity = defaultdict[str, set[int]](set)
        """By column, the rows in which it has no number."""

    def _doubt(self, key: str, text: str, line: int | None = None) -> None:
        self._doubts.note(self._layout.sheet, key, text, line)

    def groups(self, row: Mapping[str, str], line: int) -> list[NodeGroup]:
        """Return the nodes of a row, which has no empty cells. Raises InputError."""
        names, count = self._names_and_count(row, line)
        capacity, used = self._capacity_and_use(row, line)
        state = max([NodeState.OPEN, *self._states(row, line)])
        if state is NodeState.OPEN and self._lacks_use(row, capacity, used):
            state = NodeState.BUSY
        has_room = all(used.get(resource, 0) < amount for resource, amount in capacity.items())
        if state is NodeState.FULL and used and has_room:
            text = "the node's state says that it is full, but its figures leave room, which counts as free"
            self._doubt(text, text, line)
        node = replace(node_with(capacity, dict(self._labels(row))), schedulable=state is not NodeState.CLOSED)
        use = NodeUse(line, used, state)
        return [NodeGroup(count=count, node=replace(node, name=name), use=use) for name in names]

    def _names_and_count(self, row: Mapping[str, str], line: int) -> tuple[list[str], int]:
        """Return the names in the row, and the number of nodes for each."""
        name = row.get(self._layout.column(Role.NAME), "")
        stated_count = row.get(self._layout.column(Role.COUNT), "")
        count = tables.whole_number(stated_count or "1")
        if not count:
            raise InputError(f"count={stated_count}", "a whole number, 1 or more")
        names = hosts_of(name, "", line) if _LIST_OF_NAMES.search(name) else [name]
        if len(names) > 1 and stated_count and count != len(names):
            raise InputError(f"{name} names {len(names):,} nodes, but count={count}", "")
        for column in row:
            if "total" not in column.lower() or column in self._layout.mapped or column not in self._layout.meanings:
                continue
            if count > 1 or len(names) > 1:
                raise InputError(f"{column} may be for one node or for all of the row; give the amount of one", "")
            if not self._layout.has_single_nodes:
                self._doubt(column, f"with {column}, a row may add up several nodes; add a column name or count")
        return names, count if len(names) == 1 else 1

    def _capacity_and_use(self, row: Mapping[str, str], line: int) -> tuple[dict[str, int], dict[str, int]]:
        """Leave out a resource whose capacity is unknown, and note that. A node has GPUs of only one vendor."""
        amounts = self.amounts(row, line)
        stated = {resource for role, resource in amounts if role in (Role.TOTAL, Role.FREE)}
        has_gpus = any(map(is_gpu, stated))
        unknown: set[str] = set()
        for column, (role, resource, _) in self._layout.meanings.items():
            is_stated = resource in stated or (has_gpus and is_gpu(resource)) or row.get(column, "").lower() in _NONE
            if role in (Role.TOTAL, Role.FREE) and not is_stated and resource not in unknown:
                unknown.add(resource)
                self.lines_without_capacity[column].add(line)
        return _room({(role, name): amount for (role, name), amount in amounts.items() if name not in unknown})

    def _labels(self, row: Mapping[str, str]) -> Iterator[tuple[str, str]]:
        for column, text in row.items():
            role, key, _ = self._layout.meanings.get(column, Meaning(Role.LABEL, column))
            if role in (Role.LABEL, Role.MODEL):
                yield key or MODEL_LABEL, text
            if role not in (Role.LABEL, *AMOUNTS) and not self._layout.is_certain(column):
                yield column, text  # selectors and scores may read it

    def amounts(self, row: Mapping[str, str], line: int) -> dict[tuple[Role, str], int]:
        """Return the numbers of a row, by role and resource. Raises InputError."""
        amounts: dict[tuple[Role, str], int] = {}
        for column, text in row.items():
            role, resource, unit = self._layout.meanings.get(column, Meaning(Role.LABEL))
            if role not in AMOUNTS or is_unknown(text) or text in _NONE:
                continue
            try:
                amounts[role, resource] = self._amount(column, text, resource, unit)
            except InputError as error:
                problem = f"{column}: {error.cause}{self._remedy(column)}"
                if self._layout.is_certain(column):
                    raise InputError(problem, "", self._layout.sheet.file, line) from None
                self._doubt(column, problem, line)
        return amounts

    def _remedy(self, column: str) -> str:
        """Return an option with which a column of amounts that has a bad cell can be read, if there is one."""
        role, resource, unit = self._layout.meanings[column]
        if column in self._layout.mapped:
            return ""
        if resource == MEMORY and not unit:
            return f"; if it is in GiB, add {self._layout.option(f'{role.value}_memory_gib', column)}"
        return (
            ""
            if self._layout.is_certain(column)
            else f"; if it changes nothing, add {self._layout.option('ignore', column)}"
        )

    def _amount(self, column: str, text: str, resource: str, unit: str) -> int:
        if column.lower() in ("cpu", "gpu", VCORE) and not unit and (tables.whole_number(text) or 0) >= DEVICE:
            plural = "gpus" if is_gpu(resource) else "cpus"
            raise InputError(f"{text} looks like thousandths; write whole units, and name the column {plural}", "")
        if self._layout.sheet.head.delimiter == ";" and re.fullmatch(r"[1-9][0-9]{0,2}(\.[0-9]{3})+", text):
            raise InputError(f"{text} may have a thousands separator; save plain numbers", "")
        if is_gpu(resource) and "," in text and self._layout.sheet.head.delimiter != ";":
            raise InputError(f"{text} may be a list of cards; write their number, or a fraction with a point", "")
        return amount_in(_quantity(text, resource, unit), resource)

    def _lacks_use(self, row: Mapping[str, str], capacity: Mapping[str, int], used: Mapping[str, int]) -> bool:
        """Return whether a cell is empty that gives the use of the other nodes. It is unknown, and not 0."""
        resources = [
            meaning.key for meaning in self._layout.meanings.values() if meaning.role in (Role.USED, Role.FREE)
        ]
        if resources:
            return any(capacity.get(resource) and resource not in used for resource in resources)
        return any(not row.get(column, "").strip("-") for column in self._states_of_use)

    @functools.cached_property
    def _states_of_use(self) -> list[str]:
        """The columns with states such as idle. One that only marks the nodes that are down may have empty cells."""
        columns = [column for column, meaning in self._layout.meanings.items() if meaning.role is Role.STATE]
        of_use = {NodeState.IDLE, NodeState.BUSY, NodeState.FULL}
        return [
            column for column in columns if of_use & set(map(node_state, self._layout.sheet.column(column).values()))
        ]

    def _states(self, row: Mapping[str, str], line: int) -> Iterator[NodeState]:
        for column, (role, _, _) in self._layout.meanings.items():
            text = row.get(column, "")
            state = node_state(text) if role is Role.STATE else None
            if not text:
                if role is Role.IS_OPEN:
                    self._doubt(column, f"{column} is empty; write true or false", line)
            elif state is not None:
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
            raise InputError(
                "the node has more in use, free or unhealthy than its total; correct the amounts in this row", ""
            )
        capacity[resource] = max(total - (unhealthy or 0), used or 0)  # a pod may hold an unhealthy card
        if used is not None or free is not None:
            in_use[resource] = max(used or 0, 0 if free is None else capacity[resource] - free)
    return capacity, in_use


def _quantity(text: str, resource: str, unit: str) -> str:
    """Return a cell as a quantity of Kubernetes. A unit in the cell must have one meaning."""
    found = re.fullmatch(r"([0-9]+(?:[.,][0-9]{1,2})?) ?(?:([KMGT]i|[MGT](?=B))B?|(m))?", without_spaces(text))
    if found is None:
        return text + unit
    unit_of_cell = found[2] or found[3] or ""
    is_decimal_for_binary = unit_of_cell in ("M", "G", "T") and unit
    is_for_other_resource = (unit_of_cell == "m") == (resource == MEMORY)
    if unit_of_cell and (is_decimal_for_binary or is_for_other_resource):
        raise InputError(f"the unit of {text} does not suit the column", "")
    return found[1].replace(",", ".") + (unit_of_cell or unit)
