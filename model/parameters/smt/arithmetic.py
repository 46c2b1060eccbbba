"""Arithmetic for formulas. The default is bit vectors, which solvers decide fastest.

Nothing overflows, because their width comes from the bounds that the lowering computes for each expression.
"""

from collections.abc import Iterable, Sequence
from typing import Any, Final

import z3

from model.lowering.z3_context import Context
from model.results.node import Node

LOGIC = "QF_BV"

type Formula = Any
"""A term or a formula of z3, which ships no types."""


class Terms:
    """Builds formulas in a private z3 context. The search depends on the order in which a context numbers its terms, so
    a shared context would make a result depend on earlier queries.

    z3 reuses the number of a term that is freed. So keep terms and solvers out of reference cycles, such as a nested
    function that calls itself. Otherwise the result depends on when the garbage collector runs.
    """

    def __init__(self) -> None:
        self.context: Final = Context()

    def truth(self, value: bool) -> Formula:
        """``value``."""
        return z3.BoolVal(value, self.context)

    def condition(self, name: str) -> Formula:
        """An unknown truth value."""
        return z3.Bool(name, self.context)

    def every(self, parts: Sequence[Formula]) -> Formula:
        """The conjunction. z3 does not treat an empty one as true."""
        return z3.And(parts) if parts else self.truth(True)

    def some(self, parts: Sequence[Formula]) -> Formula:
        return z3.Or(parts) if parts else self.truth(False)

    def solver(self, logic: str | None = None) -> z3.Solver:
        return z3.Solver(ctx=self.context) if logic is None else z3.SolverFor(logic, self.context)


class BitVectors(Terms):
    """Two's complement words of ``width`` bits. ``+ - * < <= ==`` of z3 mean what they mean of integers."""

    def __init__(self, width: int) -> None:
        super().__init__()
        self.width: Final = width

    def variable(self, name: str) -> Formula:
        """An unknown word."""
        return z3.BitVec(name, self.width, self.context)

    def within(self, term: Formula, low: int, high: int) -> Formula:
        """``term``, whose value is known to be from ``low`` to ``high``, computed in no more bits than that needs."""
        bits = max(1, high.bit_length()) if low >= 0 else max(-low - 1, high).bit_length() + 1
        if bits >= self.width:
            return term
        extend = z3.ZeroExt if low >= 0 else z3.SignExt
        return extend(self.width - bits, z3.Extract(bits - 1, 0, term))

    def constant(self, value: int) -> Formula:
        """``value``, which fits."""
        return z3.BitVecVal(value, self.width, self.context)

    def quotient(self, a: Formula, by: int) -> Formula:
        """``a // by``, rounded down; z3 rounds to zero, which is the same where nothing remains."""
        return (a - self.remainder(a, by)) / self.constant(by)

    def remainder(self, a: Formula, by: int) -> Formula:
        """``a - (a // by) * by``: z3's has the sign of the divisor, which is positive."""
        return a % self.constant(by)


class Integers(Terms):
    """Integers instead of `BitVectors`, for engines that reason about inequalities."""

    def variable(self, name: str) -> Formula:
        """An unknown integer."""
        return z3.Int(name, self.context)

    def within(self, term: Formula, low: int, high: int) -> Formula:
        """``term``: an integer has no bits to save."""
        return term

    def constant(self, value: int) -> Formula:
        """``value``."""
        return z3.IntVal(value, self.context)

    def quotient(self, a: Formula, by: int) -> Formula:
        """``a // by``; of a positive divisor z3 rounds down as well."""
        return a / self.constant(by)

    def remainder(self, a: Formula, by: int) -> Formula:
        """``a - (a // by) * by``."""
        return a % self.constant(by)


def words_for(nodes: Iterable[Node], domains: Iterable[range] = ()) -> BitVectors:
    """Words wide enough for all values of ``nodes`` and ``domains``. The domains cover cells that nothing reads."""
    low, high = 0, 0
    for domain in domains:
        low, high = min(low, domain.start), max(high, domain.stop - 1)
    for node in nodes:
        low, high = min(low, node.low), max(high, node.high)
        if node.op in ("//", "%"):
            low, high = min(low, node.args[0].low - node.value), max(high, node.value)
    return BitVectors(max((-low - 1).bit_length() if low < 0 else 0, high.bit_length()) + 1)
