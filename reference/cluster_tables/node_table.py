"""What a reader of nodes hands on, whether it has read a table or the output of Slurm.

    name  gpus  used_gpus
    n1    8     3

gives an empty ``Node`` with 8 GPUs, and a ``NodeUse`` of 3. They stay apart because the table of jobs may list the very
jobs that hold those 3, which must count once.
"""

import functools
from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import dataclass, field
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Node
from reference.cluster.omissions import Omission
from reference.cluster_tables.node_columns import (
    PREFIX,
    likely_mapping,
)
from reference.cluster_tables.states import NodeState
from reference.parsing import tables
from reference.parsing.sheets import Sheet
from reference.parsing.unread_columns import (
    unread_columns,
    unread_warnings,
)

type Note = Diagnostic | Omission
"""What a reader says beside its result. A plain warning cannot change an answer."""

UNKNOWN_ROOM: Final = "unknown room"
"""The subject of a caveat about nodes."""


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
class SlurmFacts:
    """What only Slurm's outputs tell. For any other table, ``command`` is empty."""

    command: str = ""
    """The command that prints every field, for advice."""
    tres_has_gpus: bool = False
    """Whether Slurm is known to count GPUs in its TRES, the totals of its resources."""
    releases: Set[tuple[int, int]] = frozenset()
    """Those that the nodes run, such as ``(24, 5)``."""
    gres: Mapping[str, Mapping[str, Gres]] = field(default_factory=dict)
    """By node, its generic resources other than GPUs."""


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

    def warnings(self, used_by_jobs: Set[str]) -> list[Diagnostic]:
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
    slurm: SlurmFacts = field(default_factory=SlurmFacts)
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
