"""A table of nodes together with what each of its columns means."""

from collections.abc import Mapping, Set
from dataclasses import dataclass, replace

from reference.cluster_tables.node_columns import (
    PREFIX,
    Meaning,
    Role,
    is_usual,
)
from reference.parsing.sheets import Sheet
from reference.parsing.unread_columns import (
    column_option,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Layout:
    """``sheet`` has the header and the cells. ``meanings`` are by column, and the user has ``mapped`` some of those."""

    sheet: Sheet
    meanings: Mapping[str, Meaning]
    mapped: Set[str]

    def with_meaning(self, column: str, meaning: Meaning) -> Layout:
        """Return the layout in which one column means something else."""
        return replace(self, meanings={**self.meanings, column: meaning})

    def column(self, role: Role) -> str:
        """Return the first column with this role, or the empty string."""
        return next((column for column, meaning in self.meanings.items() if meaning.role is role), "")

    def is_certain(self, column: str) -> bool:
        """Return whether the column cannot be meant as a label."""
        return column in self.mapped or is_usual(column)

    @property
    def has_single_nodes(self) -> bool:
        """Without a name or a count, a row may add up several nodes."""
        return bool(self.column(Role.NAME) or self.column(Role.COUNT))

    def option(self, field: str, column: str) -> str:
        """Return the option that maps the column to this field."""
        return column_option(self.sheet.file, {field.removeprefix("total_"): column}, PREFIX)
