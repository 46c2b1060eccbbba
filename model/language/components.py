"""What a `Machine` holds besides its variables and properties: sorts, actions and cells."""

from __future__ import annotations

import itertools
from dataclasses import dataclass

from model.language.errors import Location
from model.language.expressions import Expr, Symbol
from model.language.sorts import Sort
from model.language.tracing import Block, Guard, Stage, Update
from model.language.variables import VariableBase
from model.language.walking import conjunction


@dataclass(frozen=True, slots=True)
class SortDeclaration:
    """A sort of one machine, with a display name for each element."""

    sort: type[Sort]
    names: tuple[str, ...]
    symmetric: bool
    ordered: bool
    at: Location

    @property
    def size(self) -> int:
        """Number of elements."""
        return len(self.names)


@dataclass(frozen=True, slots=True, eq=False)
class Action:
    """A guarded step. ``parameters`` and ``choices`` range over their domains; each combination is an instance."""

    name: str
    doc: str
    parameters: tuple[Symbol, ...]
    choices: tuple[Symbol, ...]
    guards: tuple[Guard, ...]
    updates: tuple[Update, ...]
    at: Location
    blocks: tuple[Block, ...] = ()
    must_fire: bool = True
    """Whether the verdict is VACUOUS if no reachable state enables it."""

    @property
    def symbols(self) -> tuple[Symbol, ...]:
        """Parameters, then choices."""
        return self.parameters + self.choices

    @property
    def guard(self) -> Expr:
        """All conjuncts together."""
        return conjunction(tuple(g.condition for g in self.guards))

    @property
    def stages(self) -> list[tuple[Stage | None, tuple[Update, ...]]]:
        """The writes in the order in which they take effect. Without ``in_order``, they are one group."""
        return [(stage, tuple(group)) for stage, group in itertools.groupby(self.updates, lambda each: each.stage)]

    @property
    def is_staged(self) -> bool:
        """Whether it has an ``in_order`` loop."""
        return any(each.stage is not None for each in self.updates)


@dataclass(frozen=True, slots=True, eq=False)
class Cell:
    """A variable at concrete element positions."""

    variable: VariableBase
    indices: tuple[int, ...]
