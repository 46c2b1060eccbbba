"""Divides the inputs of a driver's test between the first set of parameter values and the drawn ones.

Many bugs need a third gang, an exact fit or a zero, and a short test then shows them. So by default:

    the first set       7,600 inputs, and at the end any that the others have left
    56 drawn sets       400 each, or more if the spec is slow to build
"""

from typing import Final, NamedTuple

DEFAULT_INPUTS: Final = 30_000
"""About ten seconds for a scheduler in Python."""
_PER_SET: Final = 400
"""These take about as long as building and compiling a spec of two pages. More sets find more than longer tests."""
_PER_SECOND: Final = 2000
"""A set gets at least so many inputs for each second that it takes to build."""


class Shares(NamedTuple):
    """How the inputs are divided: the first set gets ``first``, and each of ``sets`` drawn ones ``per_set``."""

    first: int
    per_set: int
    sets: int
    is_flexible: bool
    """Whether a set that is slow to build takes the place of several."""

    def for_a_set(self, seconds_to_build: float) -> int:
        """Return the inputs of one drawn set."""
        return max(self.per_set, int(_PER_SECOND * seconds_to_build)) if self.is_flexible else self.per_set


def default_inputs(draws: int | None) -> int:
    """Return the inputs of a test for which the user gives no number."""
    return DEFAULT_INPUTS // 2 + _PER_SET * draws if draws else DEFAULT_INPUTS


def shares_of(inputs: int, draws: int | None) -> Shares:
    """Divide ``inputs``. Without a number of ``draws``, the drawn sets get three quarters of them."""
    if draws is None:
        sets = inputs * 3 // 4 // _PER_SET
        return Shares(first=inputs - sets * _PER_SET, per_set=_PER_SET, sets=sets, is_flexible=True)
    per_set = max(_PER_SET * inputs // default_inputs(draws), 1)
    sets = min(draws, (inputs - 1) // per_set)
    return Shares(first=inputs - sets * per_set, per_set=per_set, sets=sets, is_flexible=False)


def shares_for_a_flaw(inputs: int, draws: int | None) -> Shares:
    """Divide ``inputs`` in halves between the set of a counterexample and those near it, unless ``draws`` is 0."""
    sets = 0 if draws == 0 else inputs // 2 // _PER_SET
    return Shares(first=inputs - sets * _PER_SET, per_set=_PER_SET, sets=sets, is_flexible=True)
