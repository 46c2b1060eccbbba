"""Collects the cells and columns of a table of nodes that leave the room of some nodes in doubt.

A state such as ``flaky``, which we do not understand, is no error. The node is read as open, but may have less room
than that. Doubts are noted by line, because the nodes get their names only after all rows are read.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster.omissions import Omission
from reference.cluster_tables.node_table import UNKNOWN_ROOM, NodeUse
from reference.errors import input_warning
from reference.parsing.sheets import Sheet


@dataclass(frozen=True, slots=True)
class _Doubt:
    """The nodes in ``lines`` may have less room than we have read, or else more."""

    warning: Diagnostic
    may_have_more: bool
    lines: set[int] = field(default_factory=set)

    def omission(self, uses: Mapping[str, NodeUse]) -> Omission:
        names = {name for name, use in uses.items() if use.line in self.lines}
        if self.may_have_more:
            return Omission(UNKNOWN_ROOM, str(self.warning), understated_nodes=names)
        return Omission(UNKNOWN_ROOM, str(self.warning), used_nodes=names)


class NodeDoubts:
    """The doubts about one table. Each has a key, and keeps its first text."""

    def __init__(self) -> None:
        self._doubts: dict[str, _Doubt] = {}

    def note(self, sheet: Sheet, key: str, text: str, line: int | None = None) -> None:
        """Note that the row in ``line``, or else every row, may have less room. ``key`` is usually the column."""
        warning = input_warning(text, sheet.file, line or sheet.head.line)
        doubt = self._doubts.setdefault(key, _Doubt(warning, may_have_more=False))
        doubt.lines.update([line] if line else sheet.rows)

    def note_other_reading(self, sheet: Sheet, text: str, lines: Iterable[int], *, may_have_more: bool) -> None:
        """Note that another reading of the header would give these rows another room."""
        self._doubts[text] = _Doubt(input_warning(text, sheet.file, sheet.head.line), may_have_more, set(lines))

    def omissions(self, uses: Mapping[str, NodeUse]) -> list[Omission]:
        """Return the doubts, each with the names of its nodes. ``uses`` has the line of each node."""
        return [doubt.omission(uses) for doubt in self._doubts.values()]
