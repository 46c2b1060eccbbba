"""The z3 signature of a machine: uninterpreted sorts, and functions for variables and counters."""

import itertools
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

import z3

from model.language import Const, Expr, Machine, Op, Quantified, Read, Sort, Symbol
from model.language.terms.properties import IN_RANGE
from model.language.terms.types import BOOL
from model.language.terms.variables import Parameter, VariableBase
from model.language.terms.walking import free_symbols
from model.parameters.smt.arithmetic import Formula, Integers
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import Candidate, Name, name_of

type Ends = tuple[Expr | None, Expr | None]
"""The first and the last value of a range, or None for one that is unknown."""

type Start = Callable[[tuple[Expr, ...]], Expr]
"""Returns the initial value of the cell with these indices."""


@dataclass(frozen=True, slots=True)
class Known:
    """What is known about the open parts of a machine, by their names."""

    parameters: Mapping[str, Parameter] = field(default_factory=dict)
    bounds: Mapping[str, tuple[int, int | None]] = field(default_factory=dict)
    """The least and the greatest value of each parameter."""
    accepted: Expr | None = None
    """A further condition on the parameters."""
    entries: Mapping[str, tuple[Expr, ...]] = field(default_factory=dict)
    """The values that the entries of a constant may have."""
    starts: Mapping[str, Start] = field(default_factory=dict)
    ends: Mapping[str, Ends] = field(default_factory=dict)
    sizes: Mapping[type[Sort], str] = field(default_factory=dict)
    """The parameter that is the number of elements of a sort, if the spec also computes with it."""
    optional_ends: Mapping[str, Ends] = field(default_factory=dict)
    """Ends that are computed from a tuple, such as ``max(sizes)``. They are not in ``ends``, so no rule asks for them,
    and the variable counts as unbounded there. A proof of one, as an ordinary invariant, only removes a caveat."""


@dataclass(eq=False, kw_only=True)
class End(Candidate):
    """No cell of ``variable`` is beyond ``bound``, an end of its range.

    The logic has unbounded integers, so a step that leaves a range happens like any other. An end is a candidate that
    must be proved before a proof may use it. Otherwise ``used`` in ``range(quota + 1)`` would prove its own quota.
    """

    variable: VariableBase
    bound: Expr
    is_upper: bool


@dataclass(eq=False, kw_only=True)
class OptionalEnd(Candidate):
    """The ordinary invariant that no cell of ``variable`` is beyond one of `Known.optional_ends`."""

    variable: VariableBase
    is_upper: bool


class Signature:
    """The z3 sorts and functions of one machine. Of the values of the constants in ``open``, and of the ranges of its
    variables, nothing is known but ``known``."""

    def __init__(
        self,
        machine: Machine,
        deadline: Deadline | None = None,
        open: frozenset[str] = frozenset(),
        known: Known | None = None,
    ) -> None:
        self.machine: Final = machine
        self.open: Final = open
        self.known: Final = known or Known()
        self.ends: Final = {variable.name: tuple(self._ends_of(variable)) for variable in machine.variables}
        self._switches: Final[dict[End, Formula]] = {}
        self.deadline: Final = deadline or Deadline(None)
        self.terms: Final = Integers()
        self.sorts: Final = {sort: z3.DeclareSort(sort.__name__, self.terms.context) for sort in machine.sorts}
        self._functions: Final[dict[str, Formula]] = {}
        self._names: Final[dict[int, tuple[Expr, Name]]] = {}
        self._free: Final[dict[int, tuple[Expr, tuple[int, ...]]]] = {}
        self._called: Final[dict[int, str]] = {}
        self.vanishing: Final[dict[tuple[object, ...], Formula | None]] = {}
        """The condition under which a universal fact makes a counter 0, for the pairs that `Ground` has asked about."""
        self.fresh: Final = itertools.count()
        self.never_negative: Callable[[Quantified], Formula | None] = lambda _: None
        """The condition under which no summand of a counter is negative; see `Ground.refuted_if`."""
        self.split: Callable[[Quantified], Expr | None] = lambda _: None
        """A counter as a sum of finer counters, if it is one."""

    def _ends_of(self, variable: VariableBase) -> Iterator[End]:
        if not isinstance(variable.domain, range):
            return
        bounds: Ends = (Const(variable.domain.start), Const(variable.domain.stop - 1))
        if variable.name in self.open:
            bounds = self.known.ends.get(variable.name, (None, None))
        yield from _ends_at(variable, bounds)

    def optional_ends(self, normal: Callable[[Expr], Expr]) -> Iterator[OptionalEnd]:
        """Yield a candidate for each of `Known.optional_ends`. ``normal`` puts a formula into normal form."""
        for variable in self.machine.variables:
            for end in _ends_at(variable, self.known.optional_ends.get(variable.name, (None, None))):
                body = normal(end.body)
                yield OptionalEnd(end.symbols, body, IN_RANGE, end.reads, variable=variable, is_upper=end.is_upper)

    def switch(self, end: End) -> Formula:
        """The literal that assumes ``end``."""
        if end not in self._switches:
            self._switches[end] = self.terms.condition(f"end {len(self._switches)}")
        return self._switches[end]

    def function(self, name: str, arguments: list[Formula], boolean: bool) -> Formula:
        """``name`` of ``arguments``, a number or a truth value."""
        if name not in self._functions:
            context = self.terms.context
            result = z3.BoolSort(context) if boolean else z3.IntSort(context)
            self._functions[name] = z3.Function(name, *(a.sort() for a in arguments), result)
        return self._functions[name](*arguments)

    def name(self, expr: Expr) -> Name:
        """`name_of`, kept."""
        if id(expr) not in self._names:
            self._names[id(expr)] = (expr, name_of(expr))
        return self._names[id(expr)][1]

    def free(self, expr: Expr) -> tuple[int, ...]:
        """The uids of the free symbols of ``expr``, cached."""
        if id(expr) not in self._free:
            self._free[id(expr)] = (expr, tuple(s.uid for s in free_symbols(expr)))
        return self._free[id(expr)][1]

    def element(self, name: str, sort: type[Sort]) -> Formula:
        """An element."""
        return z3.Const(name, self.sorts[sort])

    def called(self, symbol: Symbol) -> str:
        """The name of the unknown for ``symbol``. Names affect z3's search, and uids depend on earlier specs, so
        symbols are numbered by first use."""
        return self._called.setdefault(symbol.uid, f"{symbol.name}#{len(self._called)}")

    def value(self, symbol: Symbol) -> tuple[Formula, Formula]:
        """An unknown for a value symbol, and its domain constraint."""
        name = self.called(symbol)
        if symbol.type == BOOL:
            return self.terms.condition(name), self.terms.truth(True)
        unknown, values = self.terms.variable(name), self.machine.values(symbol.domain)
        return unknown, z3.And(values.start <= unknown, unknown < values.stop)


def _ends_at(variable: VariableBase, bounds: Ends) -> Iterator[End]:
    symbols = tuple(sort(sort.__name__.lower()) for sort in variable.sorts)
    reads = frozenset([variable.name])
    for sign, bound in zip((">=", "<="), bounds, strict=True):
        if bound is not None:
            body = Op(sign, BOOL, Read(variable, symbols), bound)
            yield End(symbols, body, IN_RANGE, reads, variable=variable, bound=bound, is_upper=sign == "<=")
