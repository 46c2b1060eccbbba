"""Rewrites linear sums with large coefficients as several small ones, without changing their solutions.

It is long addition. Each coefficient is cut into a high and a low part. One row adds up the low parts, and a new
variable carries their overflow into the sum of the high parts. Without the carry, that sum is the row with all amounts
rounded down. With the largest carry, it is the row with all amounts rounded up.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass

from ortools.sat.python import cp_model

Terms = Mapping[int, int]
"""The coefficient of each variable, by its index."""


class TooLarge(Exception):
    """The numbers of a model cannot be made small."""


@dataclass(frozen=True, slots=True)
class Digit:
    """``terms`` plus ``constant``, which counts ``unit`` times in the whole sum."""

    terms: Terms
    constant: int = 0
    unit: int = 1


class Splitter:
    """Adds rows to ``model``. In none of them do the magnitudes of the terms add up to more than ``limit``."""

    def __init__(self, model: cp_model.CpModel, limit: int) -> None:
        self._model = model
        self._limit = limit
        hint = model.proto.solution_hint
        self._hints = dict(zip(hint.vars, hint.values, strict=True))

    def expression(self, terms: Terms) -> cp_model.LinearExpr:
        """Return the sum of the terms."""
        variables = [self._model.get_int_var_from_proto_index(index) for index in terms]
        return cp_model.LinearExpr.weighted_sum(variables, list(terms.values()))

    def at_most(self, terms: Terms, most: int) -> cp_model.Constraint:
        """Require that the sum is at most ``most``. The constraint that is returned may be made conditional."""
        low, high = self._range(terms)
        most = min(max(most, low - 1), high)
        # A sum is negative exactly if its highest digit is.
        top, *_ = self.digits(terms, -most - 1)
        return self._model.add(self.expression(top.terms) <= -1 - top.constant)

    def digits(self, terms: Terms, constant: int) -> list[Digit]:
        """Return the digits of the sum, highest first. Raises TooLarge if the variables alone are too large.

        The new rows exclude no solution. They keep each digit after the first below the unit of the one before it,
        and it is not negative if the ones before it are as low as possible.
        """
        found: list[Digit] = []
        unit = 1
        while self._size(terms) > self._limit:
            base = math.gcd(*terms.values())
            if base == 1:
                base = self._base(terms)
            high = {index: _toward_zero(factor, base) for index, factor in terms.items()}
            low = {index: rest for index, factor in terms.items() if (rest := factor - base * high[index])}
            constant, remainder = divmod(constant, base)
            if low:
                carry = self._carry(low, remainder, base)
                high[carry] = 1
                low[carry] = -base
                self._model.add(self.expression(low) <= base - 1 - remainder)
            found.append(Digit(low, remainder, unit))
            terms = {index: factor for index, factor in high.items() if factor}
            unit *= base
        return [Digit(terms, constant, unit), *reversed(found)]

    def _base(self, terms: Terms) -> int:
        """Return a power of two: the least that makes the high parts small, unless the low parts then are not."""
        # The carry is about as large as all variables together.
        reach = 2 * self._size(dict.fromkeys(terms, 1)) + 1
        if 4 * reach > self._limit:
            raise TooLarge
        needed = 1 << (2 * self._size(terms) // self._limit).bit_length()
        allowed = 1 << (self._limit // reach).bit_length() - 1
        return min(needed, allowed)

    def _carry(self, low: Terms, remainder: int, base: int) -> int:
        least, most = self._range(low)
        carry = self._model.new_int_var((least + remainder) // base, (most + remainder) // base, "")
        if all(index in self._hints for index in low):
            hinted = sum(factor * self._hints[index] for index, factor in low.items())
            self._hints[carry.index] = (hinted + remainder) // base
            self._model.add_hint(carry, self._hints[carry.index])
        return carry.index

    def _range(self, terms: Terms) -> tuple[int, int]:
        ends = [[factor * end for end in bounds(self._model, index)] for index, factor in terms.items()]
        return sum(map(min, ends)), sum(map(max, ends))

    def _size(self, terms: Terms) -> int:
        return sum(abs(factor) * magnitude(self._model, index) for index, factor in terms.items())


def bounds(model: cp_model.CpModel, index: int) -> tuple[int, int]:
    """Return the least and the greatest value of a variable."""
    domain = model.proto.variables[index].domain
    return domain[0], domain[len(domain) - 1]


def magnitude(model: cp_model.CpModel, index: int) -> int:
    """Return the greatest absolute value of a variable, and at least 1."""
    least, most = bounds(model, index)
    return max(-least, most, 1)


def _toward_zero(number: int, base: int) -> int:
    return number // base if number >= 0 else -(-number // base)
