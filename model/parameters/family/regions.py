"""Sets of values of open parameters, given by comparisons. z3 tells which are empty, and finds their members."""

import bisect
import functools
from collections.abc import Callable, Mapping, Sequence
from typing import Final

import z3

from model.language.terms.open_values import OPERATORS, names_in_term, summary_name, summary_of
from model.language.terms.open_values import negated as negated
from model.language.terms.sizes import Term
from model.language.terms.types import LARGEST
from model.parameters.smt.arithmetic import Formula, Integers
from model.parameters.smt.solving import Deadline, OutOfTime, ask, limited_work

type Region = tuple[Term, ...]
"""The values at which all these comparisons are true."""

# In z3's resource units, about a second. Only products and quotients of parameters take that long.
_MAX_WORK: Final = 3_000_000


class Regions:
    """Questions about unions of regions. Each parameter is at least its ``floor``. Where z3 gives up, a set counts as
    inhabited, so that no value is ever left out."""

    def __init__(self, floor: Mapping[str, int], deadline: Deadline) -> None:
        self.floor: Final = floor
        self._deadline: Final = deadline
        self._terms: Final = Integers()
        self._answer: Final = functools.cache(self._ask)
        self._union: Final = functools.cache(self._encode_union)
        self._formula: Final = functools.cache(self._encode)

    def check_deadline(self) -> None:
        """Raise OutOfTime if the time is up. `is_inhabited` never does, because it runs inside a spec function."""
        self._deadline.check()

    def is_inhabited(self, union: Sequence[Region], also: Region = (), outside: Sequence[Region] = ()) -> bool:
        """Whether ``union`` has values that are in ``also``, and not in ``outside``."""
        return self._answer(tuple(dict.fromkeys(union)), also, tuple(outside))

    def _ask(self, union: tuple[Region, ...], also: Region, outside: tuple[Region, ...]) -> bool:
        solver = z3.SimpleSolver(self._terms.context)
        floor = tuple((">=", name, least) for name, least in self.floor.items())
        names = {name for region in (*union, also, *outside) for term in region for name in names_in_term(term)}
        for items in sorted({summary_of(name)[1] for name in names - self.floor.keys()}):
            solver.add(*map(self._formula, self._laws_of(items)))
        solver.add(self._union((floor,)), self._union(union), *map(self._formula, also))
        if outside:
            solver.add(z3.Not(self._union(outside)))
        try:
            with limited_work(solver.ctx, _MAX_WORK):
                return ask(solver, self._deadline) is not None
        except OutOfTime:
            return True

    def _laws_of(self, items: str) -> Region:
        """What holds of any item of the tuple ``items``, and its ``min``, ``max`` and ``sum``."""
        least, most, total = (summary_name(function, items) for function in ("min", "max", "sum"))
        laws = (("<=", self.floor[items], least), ("<=", least, items), ("<=", items, most))
        return (*laws, ("<=", most, total)) if self.floor[items] >= 0 else laws

    def least(self, union: Sequence[Region], name: str, also: Region = ()) -> int:
        """The least value of ``name`` in ``union`` and ``also``."""
        return self._first(self.floor[name], lambda value: self.is_inhabited(union, (*also, ("<=", name, value))))

    def most(self, union: Sequence[Region], name: str) -> int | None:
        """The greatest value of ``name`` in ``union``, or None if there is none."""
        if self.is_inhabited(union, ((">", name, LARGEST),)):
            return None
        return self._first(self.floor[name], lambda value: not self.is_inhabited(union, ((">", name, value),)))

    def member(self, union: Sequence[Region], preferred: Mapping[str, int]) -> dict[str, int]:
        """Values in ``union``. In order, each is the ``preferred`` one if it can be, and otherwise the least."""
        if self._contains(union, preferred):
            return dict(preferred)
        found: dict[str, int] = {}
        chosen: Region = ()
        for name, value in preferred.items():
            is_possible = self.is_inhabited(union, (*chosen, ("==", name, value)))
            found[name] = value if is_possible else self.least(union, name, chosen)
            chosen = (*chosen, ("==", name, found[name]))
        return found

    def _contains(self, union: Sequence[Region], values: Mapping[str, int]) -> bool:
        return self.is_inhabited(union, tuple(("==", name, value) for name, value in values.items()))

    def _first(self, start: int, is_enough: Callable[[int], bool]) -> int:
        """The first value from ``start`` at which a monotone condition holds."""
        width = 1
        while not is_enough(start + width - 1) and width <= LARGEST:
            self._deadline.check()
            width *= 2
        return start + bisect.bisect_left(range(start, start + width), True, lo=width // 2, key=is_enough)

    def _encode_union(self, union: tuple[Region, ...]) -> Formula:
        return self._terms.some([self._terms.every(list(map(self._formula, region))) for region in union])

    def _encode(self, term: Term) -> Formula:
        if not isinstance(term, tuple):
            return self._terms.variable(term) if isinstance(term, str) else self._terms.constant(term)
        sign, left, right = term
        first, second = self._formula(left), self._formula(right)
        if sign in ("max", "min"):
            return z3.If(first > second if sign == "max" else first < second, first, second)
        return first / second if sign == "//" else OPERATORS[sign](first, second)
