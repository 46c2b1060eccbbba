"""Keeps the numbers of a CP-SAT model within the range in which we have tested its answers.

Nothing checks a bound or an infeasibility, and CP-SAT gives false ones for large numbers. Memory in bytes is enough for
that. So a linear sum that is too large is split exactly, as in long addition: a row of terms up to 2**40 becomes a row
of their high digits and a row of their low digits, joined by a carry. ``digits.py`` does that arithmetic. A model that
cannot be split gets no answer.

`python bench/solver_limits.py` repeats the experiment behind the limits.
"""

import operator
from collections.abc import Mapping, Sequence

from ortools.sat.python import cp_model

from solver_placement.digits import Digit, Splitter, Terms, TooLarge, magnitude

MAX_SUM = 2**30
"""The most that the magnitudes of the terms of a row or an objective add up to.

Parts of OR-Tools 9.15 add terms in 32 bits. Generated models had false optima above 2**31, and none up to it."""

MAX_TIME = 2**42
"""The same for a sum whose coefficients are 1 or -1, such as a sum of starts. None was wrong up to 2**46."""

MAX_AREA = 2**54
"""The most for all demands of a cumulative constraint times its horizon. False proofs and aborts begin at 2**63."""

MAX_TOTAL = 2**20
"""The widest variable that should stand for a sum. A wider one leaves too little of ``MAX_SUM`` to split its rows."""


class SafeModel:
    """An equivalent of a model within the limits. Raises TooLarge.

    ``digits`` add up to the objective times ``sign``, which is minimised.
    """

    def __init__(self, model: cp_model.CpModel) -> None:
        self.model = model
        self._magnitudes = [magnitude(model, index) for index in range(len(model.proto.variables))]
        if max(self._magnitudes, default=0) > MAX_TIME:
            raise TooLarge
        terms: Terms = {}
        offset = 0
        self.sign = 1
        if model.proto.has_objective():
            objective = model.proto.objective
            terms = dict(zip(objective.vars, objective.coeffs, strict=True))
            offset = int(objective.offset)
            self.sign = -1 if objective.scaling_factor < 0 else 1
        self._objective = Digit(terms, offset)
        self.digits = [self._objective]
        self.is_split = self._is_large(list(terms), list(terms.values()))
        self.has_cumulative = False
        rows = self._large_rows()
        if rows or self.is_split:
            self.model = model.clone()
            self._splitter = Splitter(self.model, MAX_SUM)
            for index in rows:
                self._split_row(index)
            if self.is_split:
                self.digits = self._splitter.digits(terms, offset)

    def objective(self, values: Sequence[int]) -> int:
        """Return the objective of the original model."""
        return self.sign * (sum_of(self._objective.terms, values) + self._objective.constant)

    def minimise(self, digit: Digit, start: Sequence[int]) -> None:
        """Make ``digit`` the objective, and ``start`` the hint if it has values."""
        if self.is_split:
            self.model.minimize(self._splitter.expression(digit.terms))
        if start:
            set_hint(self.model, {self.model.get_int_var_from_proto_index(i): value for i, value in enumerate(start)})

    def keep(self, digit: Digit, least: int) -> None:
        """Keep the terms of ``digit`` at their minimum."""
        if self.is_split:
            self.model.add(self._splitter.expression(digit.terms) <= least)

    def _size(self, variables: Sequence[int], factors: Sequence[int]) -> int:
        """Return the most that the magnitudes of the terms add up to. This runs on every row, so it avoids a loop."""
        size: int = sum(map(operator.mul, map(abs, factors), map(self._magnitudes.__getitem__, variables), strict=True))
        return size

    def _is_large(self, variables: Sequence[int], factors: Sequence[int]) -> bool:
        size = self._size(variables, factors)
        return size > MAX_SUM and (size > MAX_TIME or max(map(abs, factors)) > 1)

    def _large_rows(self) -> list[int]:
        found = []
        for index, constraint in enumerate(self.model.proto.constraints):
            if constraint.has_linear():
                row = constraint.linear
                if self._is_large(row.vars, row.coeffs):
                    found.append(index)
            elif constraint.has_cumulative():
                self.has_cumulative = True
                self._check_cumulative(index)
        return found

    def _check_cumulative(self, index: int) -> None:
        constraints = self.model.proto.constraints
        cumulative = constraints[index].cumulative
        ends = [constraints[interval].interval.end for interval in cumulative.intervals]
        horizon = max((self._size(end.vars, end.coeffs) + abs(end.offset) for end in ends), default=0)
        heights = (*cumulative.demands, cumulative.capacity)
        if sum(self._size(height.vars, height.coeffs) + abs(height.offset) for height in heights) > max_load(horizon):
            raise TooLarge

    def _split_row(self, index: int) -> None:
        constraint = self.model.proto.constraints[index]
        terms = dict(zip(constraint.linear.vars, constraint.linear.coeffs, strict=True))
        least, most, *holes = constraint.linear.domain
        if holes:
            raise TooLarge
        conditions = list(constraint.enforcement_literal)
        constraint.clear_linear()
        constraint.enforcement_literal.clear()
        sides = []
        if most < cp_model.INT_MAX:
            sides.append(self._splitter.at_most(terms, most))
        if least > cp_model.INT_MIN:
            sides.append(self._splitter.at_most({variable: -factor for variable, factor in terms.items()}, -least))
        for side in sides:
            side.proto.enforcement_literal.extend(conditions)


def max_load(horizon: int) -> int:
    """Return the most that the demands and the capacity of a cumulative constraint add up to, if it ends by then."""
    return min(MAX_SUM, MAX_AREA // max(horizon, 1))


def sum_of(terms: Terms, values: Sequence[int]) -> int:
    """Return the value of a linear sum in a solution."""
    return sum(factor * values[index] for index, factor in terms.items())


def set_hint(model: cp_model.CpModel, values: Mapping[cp_model.IntVar, int]) -> None:
    """Replace the hint of ``model``."""
    model.clear_hints()  # type: ignore[no-untyped-call]
    for variable, value in values.items():
        model.add_hint(variable, value)
