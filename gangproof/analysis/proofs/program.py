"""An integer program for CP-SAT, whose answers do not depend on the speed of the machine."""

# float: seconds only
from collections.abc import Iterable, Sequence

from ortools.sat.python import cp_model

from gangproof.analysis.verification.budget import Budget
from solver_placement.engine import Attempt, Outcome, Run, solve
from solver_placement.safe_numbers import MAX_TOTAL

Number = cp_model.LinearExpr | int
Terms = Sequence[tuple[int, Number]]
"""A sum, as factors and numbers."""


class Undecided(Exception):
    """The solver has used up its work without an answer."""


def weighted(terms: Terms) -> cp_model.LinearExpr:
    """Return the sum of the terms."""
    return cp_model.LinearExpr.weighted_sum([each for _, each in terms], [factor for factor, _ in terms])


class Program:
    """Literals only imply their conditions, so each must be used where true means "it may be blocked"."""

    def __init__(self, work: float) -> None:
        self.model = cp_model.CpModel()
        self._work = work
        """What all calls together may still spend, in CP-SAT's deterministic seconds."""
        self.never = self.count(0)

    def flag(self) -> cp_model.IntVar:
        """Return a new Boolean variable."""
        return self.model.new_bool_var("")

    def count(self, most: int) -> cp_model.IntVar:
        """Return a new variable from 0 to ``most``."""
        return self.model.new_int_var(0, most, "")

    def total(self, terms: Terms, most: int) -> cp_model.LinearExpr:
        """Return the sum of the terms, none of which is negative, and require that it is at most ``most``."""
        if most > MAX_TOTAL:
            self.model.add(weighted(terms) <= most)
            return weighted(terms)
        total = self.count(most)
        self.model.add(total == weighted(terms))
        return total

    def all_of(self, conditions: Iterable[cp_model.BoundedLinearExpression | bool]) -> cp_model.IntVar:
        """Return a literal that is true only if all conditions are."""
        literal = self.flag()
        for each in conditions:
            self.model.add(each).only_enforce_if(literal)
        return literal

    def any_of(self, literals: Iterable[cp_model.IntVar]) -> cp_model.IntVar:
        """Return a literal that is true only if one of these is."""
        own = [each for each in literals if each is not self.never]
        if len(own) < 2:
            return own[0] if own else self.never
        self.model.add_bool_or(own).only_enforce_if(literal := self.flag())
        return literal

    def solve(self, wanted: Sequence[cp_model.IntVar], budget: Budget) -> Run | None:
        """Return a solution with many of the ``wanted`` literals, or None if none can be true.

        Raises Undecided when the work is used up, and Exhausted when the time is.
        """
        budget.check()
        if self._work <= 0:
            raise Undecided
        model = self.model.clone()
        model.add_bool_or(wanted)
        model.maximize(sum(wanted))  # only to need fewer calls
        seconds = budget.seconds_left + 1  # so that the check below notices
        found = solve(model, Attempt(seconds, self._work, all_linear=True, is_quick=True))
        budget.check()
        self._work -= found.work
        if found.outcome is Outcome.NOTHING:
            raise Undecided
        return None if found.outcome is Outcome.IMPOSSIBLE else found
