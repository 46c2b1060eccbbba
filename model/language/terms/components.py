"""What a `Machine` holds besides its variables and properties: sorts, actions, cells and scopes."""

import itertools
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from types import CodeType

from model.language.python.errors import Location, standing_at
from model.language.terms.definitions import Definition
from model.language.terms.environments import Rerun
from model.language.terms.expressions import Expr, Symbol
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Block, Guard, Stage, Update
from model.language.terms.variables import VariableBase
from model.language.terms.walking import conjunction


@dataclass(frozen=True, slots=True)
class Scope:
    """Values for some parameters of a spec. ``doc`` says what they test."""

    name: str
    doc: str
    parameters: Mapping[str, object]


DEFAULT_SCOPE = Scope("defaults", "The default sizes.", {})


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
class Translation:
    """The ``functions`` in plain Python that have given an action these guards and writes, with the body first."""

    functions: tuple[CodeType, ...]
    guards: tuple[Guard, ...]
    updates: tuple[Update, ...]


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
    later_stages: tuple[Stage, ...] = ()
    """All stages but the first, in the order of the source."""
    rerun: Rerun[Action] | None = field(default=None, repr=False)
    """Records it again; see `rerunning`."""
    charges: tuple[Update, ...] = field(default=(), kw_only=True, repr=False)
    """What it adds to costs. Only the engines that count costs read this; see `model.language.machine.costs`."""

    translation: Translation | None = field(default=None, kw_only=True, repr=False)
    """Set if listings should quote its source, as long as no variation has edited it."""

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
        """The writes of each stage, in the order of the source. `passes` unrolls their loops."""
        return [(stage, tuple(group)) for stage, group in itertools.groupby(self.updates, lambda each: each.stage)]

    @property
    def is_staged(self) -> bool:
        """Whether some writes see the result of others."""
        return any(each.stage is not None for each in self.updates)

    def writes_before(self, stage: Stage) -> tuple[Update, ...]:
        """The writes that ``stage`` sees."""
        earlier = (None, *self.later_stages[: self.later_stages.index(stage)])
        return tuple(each for each in self.updates if each.stage in earlier)

    def placed(self, guard: Guard) -> Guard:
        """Return ``guard``, whose condition reads the state of its stage, as one on the state before the step."""
        if guard.stage is None:
            return guard
        updates = self.writes_before(guard.stage)
        if not updates:
            return guard
        definition = Definition(f"{self.name}_guard", self.symbols, guard.condition, False, guard.stage, updates)
        with standing_at(guard.at):
            return replace(guard, condition=definition())


@dataclass(frozen=True, slots=True, eq=False)
class Cell:
    """A variable at concrete element positions."""

    variable: VariableBase
    indices: tuple[int, ...]
