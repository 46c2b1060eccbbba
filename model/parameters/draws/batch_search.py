"""Searches many points that differ only in constant tables, with one compiled program.

Each table that differs becomes a variable that no action writes, and each point becomes an initial state. One search
then covers a hundred points, and the first state of a counterexample says which of them has the fault.

The tables come from `declarations`, without a full build. So this search can miss a fault, and what it finds is only a
suspect, which the caller must build and check.
"""

from collections.abc import Container, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from model.explore import Exploration
from model.explore.codegen.native import Native
from model.explore.coverage.endless import Signs, must_reach_its_end
from model.explore.packing import pack
from model.language import Expr, Lookup, Machine, PropertyKind, Read
from model.language.machine.relinking import Relinker
from model.language.terms.variables import Scalar, Variable
from model.lowering.grounding import Grounder
from model.lowering.lower import lower
from model.parameters.cost import SearchCost
from model.parameters.declarations import Tables
from model.results.leading import traced_violations
from model.results.trace import Trace

MAX_POINTS: Final = 128
"""In one search. It gives one counterexample for each property, so the others in it stay hidden."""
_POINT: Final = "point number"
"""No variable of a spec has a space in its name."""


class BatchSearch:
    """``machine`` with other entries in its tables, within the range of those in ``samples``.

    Raises SpecError if that machine is too large, or may overflow.
    """

    def __init__(self, machine: Machine, samples: Sequence[Tables]) -> None:
        self._fixed: Final[dict[str, Mapping[tuple[int, ...], int]]] = {}
        self._variables: Final[dict[str, Variable[Any]]] = {}
        for table in machine.tables:
            if all(tables.get(table.name, table.values) == table.values for tables in samples):
                self._fixed[table.name] = table.values
                continue
            entries = [*table.values.values(), *(entry for tables in samples for entry in tables[table.name].values())]
            domain = range(min(entries), max(entries) + 1)
            self._variables[table.name] = Variable(table.name, table.sorts, domain, domain.start)
        self._machine: Final = _with_tables_as_variables(machine, self._variables)
        self._program: Final = lower(self._machine)
        self._native: Final = Native(pack(self._machine, lowering=lambda _: self._program))
        self._must_end: Final = must_reach_its_end(machine)
        self.cost: Final = SearchCost(self._machine)

    def accepts(self, tables: Tables) -> bool:
        """Whether `search` can take these tables."""
        for name, entries in tables.items():
            if name in self._variables:
                domain = self._machine.values(self._variables[name].domain)
                if not all(entry in domain for entry in entries.values()):
                    return False
            elif entries != self._fixed.get(name):
                return False
        return True

    def search(self, points: Sequence[Tables], max_states: int, **limits: Any) -> Exploration:
        """Search up to `MAX_POINTS` together. ``limits`` are further options of `Exploration`."""
        endings = []
        for number, tables in enumerate(points):
            entries = [entry for name in self._variables for _, entry in sorted(tables[name].items())]
            endings.append((*entries, number))
        program = replace(self._program, initial_endings=tuple(endings))
        return Exploration(
            self._machine,
            max_states=max_states,
            any_traces=True,
            lowering=lambda _: program,
            compiling=lambda _: self._native,
            **limits,
        )

    def hiding_a_deadlock(self, explored: Exploration, names: Container[str] | None = None) -> int | None:
        """The position of the first point of a complete `search` at which a deadlock may be hidden, if there is one.

        ``names`` are the properties that count, if not all do. May raise OutOfBudget.
        """
        signs = Signs(self._program, Grounder(self._machine, self._program.graph), must_end=self._must_end)
        violated = [violation.name for violation in traced_violations(explored.verdict.properties)]
        violated = [name for name in violated if names is None or name in names]
        return min((number for (number,) in signs.sets_in(explored.search, 1, violated)), default=None)


def point_of(run: Trace) -> int:
    """The position, among the points of a `BatchSearch.search`, of the one with this run."""
    return int(run.initial[_POINT])


def _with_tables_as_variables(machine: Machine, variables: Mapping[str, Variable[Any]]) -> Machine:
    reader = _TableReader(machine, variables)
    other = machine.without_slips()
    other.tables = [table for table in machine.tables if table.name not in variables]
    other.variables = [*machine.variables, *variables.values(), Scalar(_POINT, range(MAX_POINTS), 0)]
    other.actions = [reader.action(action.name) for action in machine.actions]
    other.terminals = [reader.property(claim) for claim in machine.terminals]
    other.initial_constraints = [reader.property(claim) for claim in machine.initial_constraints]
    # Only violations count here, and wording a premise that never holds would take longer than the search.
    claims = (claim for claim in machine.properties if claim.kind is not PropertyKind.SOMETIMES)
    other.properties = [replace(reader.property(claim), must_apply=False) for claim in claims]
    other.auxiliaries = []
    return other


class _TableReader(Relinker):
    """Reads each of ``variables`` in place of the table of that name."""

    def __init__(self, machine: Machine, variables: Mapping[str, Variable[Any]]) -> None:
        super().__init__(machine, {}, frozenset(action.name for action in machine.actions))
        self._by_name: Final = variables

    def _enabled(self, expr: Expr) -> Expr:
        return self._rebuilt(expr)

    def _rebuilt(self, expr: Expr) -> Expr:
        if isinstance(expr, Lookup) and expr.table.name in self._by_name:
            return Read(self._by_name[expr.table.name], expr.indices)
        return super()._rebuilt(expr)
