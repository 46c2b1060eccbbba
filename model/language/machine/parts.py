"""What a machine consists of, as the engines read it. `Machine` adds the methods that declare these parts.

A state gives a value to each *cell*, which is one variable at one index, such as ``phase[job1]``. Engines hold every
value as an integer, its *raw* form: a number as itself, a boolean as 0 or 1, and an enum member or an element by its
position. So if ``Phase`` has PENDING and RUNNING, ``values(Phase)`` is ``range(2)``, and ``show(Phase, 1)`` is RUNNING.
"""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from model.language.python.errors import SpecError, where
from model.language.terms.components import Action, Cell, SortDeclaration
from model.language.terms.open_values import is_open
from model.language.terms.properties import Property
from model.language.terms.sorts import Sort
from model.language.terms.types import Domain, EnumType, SortType, domain_type
from model.language.terms.variables import OneOf, Table, VariableBase


@dataclass(eq=False, repr=False)
class MachineParts:
    """The state, the steps and the claims of a machine, each in the order of declaration."""

    sorts: dict[type[Sort], SortDeclaration] = field(default_factory=dict, init=False)
    variables: list[VariableBase] = field(default_factory=list, init=False)
    tables: list[Table[Any]] = field(default_factory=list, init=False)
    """The constants."""
    costs: list[VariableBase] = field(default_factory=list, init=False)
    """For each cost, the local variable that the ``charges`` of actions add to."""
    actions: list[Action] = field(default_factory=list, init=False)
    properties: list[Property] = field(default_factory=list, init=False)
    terminals: list[Property] = field(default_factory=list, init=False)
    """Conditions under which a state without a step is an intended end, and no deadlock."""
    initial_constraints: list[Property] = field(default_factory=list, init=False)
    auxiliaries: list[Property] = field(default_factory=list, init=False)
    """Invariants that only `prove` reads."""
    omitted_goals: list[Property] = field(default_factory=list, init=False)
    """The ``sometimes`` properties that are excused."""

    def _claim_lists(self) -> tuple[list[Property], ...]:
        return self.properties, self.auxiliaries, self.terminals, self.initial_constraints, self.omitted_goals

    def _claims(self) -> list[Property]:
        return [claim for claims in self._claim_lists() for claim in claims]

    def _owns(self, variable: VariableBase) -> bool:
        return variable.is_local or id(variable) in map(id, self.variables)

    def values(self, domain: Domain) -> range:
        """The raw values of ``domain`` in this machine: ints themselves, positions of members and elements, 0 and 1."""
        if isinstance(domain, range):
            return domain
        kind = domain_type(domain)
        if isinstance(kind, SortType):
            return range(self.sorts[kind.sort].size)
        return range(len(kind.members)) if isinstance(kind, EnumType) else range(2)

    def show(self, domain: Domain, raw: int) -> str:
        """The display form of ``raw``: an element's or member's name, true, false or a number."""
        kind = domain_type(domain)
        if isinstance(kind, SortType):
            return self.sorts[kind.sort].names[raw]
        if isinstance(kind, EnumType):
            return kind.members[raw].name
        return str(raw) if isinstance(domain, range) else ("false", "true")[raw]

    def cells(self) -> list[Cell]:
        """All cells of a state: variables in order of declaration, indices in order of position."""
        return [
            Cell(variable, position)
            for variable in self.variables
            for position in itertools.product(*(range(self.sorts[sort].size) for sort in variable.sorts))
        ]

    def show_cell(self, cell: Cell) -> str:
        """``placeholders[app1, node2]``."""
        names = [self.sorts[sort].names[index] for sort, index in zip(cell.variable.sorts, cell.indices, strict=True)]
        return f"{cell.variable.label}[{', '.join(names)}]" if names else cell.variable.label

    def initial_choices(self, variable: VariableBase) -> list[tuple[tuple[int, ...], OneOf]]:
        """For each cell of ``variable``, in index order, the values it may start with."""
        return [
            (position, value if isinstance(value, OneOf) else OneOf((value,)))
            for position, value in self._per_element(variable.name, variable.sorts, variable.initial)
        ]

    def _per_element(
        self, name: str, sorts: tuple[type[Sort], ...], values: Any
    ) -> Iterator[tuple[tuple[int, ...], Any]]:
        """Yield positions and values from lists nested like ``sorts``. Any other value applies to all positions below
        it."""
        if is_open(values) or not isinstance(values, (list, tuple)):
            for position in itertools.product(*(range(self.sorts[sort].size) for sort in sorts)):
                yield position, values
            return
        if not sorts or len(values) != self.sorts[sorts[0]].size:
            wanted = f"{self.sorts[sorts[0]].size} values, one per {sorts[0].__name__}" if sorts else "a single value"
            raise SpecError(f"{name} needs {wanted}, but got {len(values)}", where())
        for first, below in enumerate(values):
            for rest, value in self._per_element(name, sorts[1:], below):
                yield (first, *rest), value
