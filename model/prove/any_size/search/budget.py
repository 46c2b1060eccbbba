"""One budget of work for all guessing, and for all that fails in a run.

A *try* is the search for one proof of one property, with one set of lemmas. A try that succeeds is free. All other work
is charged. A try is given up once its failed goals and its evaluation of samples have used its share of what is left.
So no try starves the others, and no new lemmas are guessed once the budget is spent.

Work does not depend on the clock, so the same input gives the same answer. Its unit is z3's resource unit.
"""

import contextlib
import contextvars
import math
from collections.abc import Callable, Iterator
from typing import Final

import z3

from model.language import Machine
from model.language.terms.definitions import expressions_of
from model.language.terms.walking import walk
from model.parameters.smt.signature import Signature
from model.parameters.smt.solving import Deadline, work_ceiling, work_done

_WORK: Final = 75_000_000
"""About 45 seconds. Building the spec and exploring it take the rest of a minute. In the benchmarks, nearly every proof
comes from the first lemmas, and none after more failed work than this."""
_USUAL_SIZE: Final = 300
"""The subexpressions of a spec of 100 lines. A larger one has more lemmas that fail, so it gets more."""
_MAX_GROWTH: Final = 2
"""The budget grows with the square root of the size, up to this factor. Only ``effort`` may make a user wait longer."""
_WORK_PER_CHECK: Final = 300
"""Writing a query often takes longer than solving it. That code checks the deadline once for each subformula."""
# Guessing evaluates formulas in thousands of states. These take about as long as writing so many subformulas.
CHECKS_PER_GUESS: Final = 50
CHECKS_PER_TEMPLATE: Final = 10
CHECKS_PER_RANDOM_STEP: Final = 3
# An operation on an array of sample values takes about three microseconds, and another for each 400 items.
_WORK_PER_OPERATION: Final = 6
_ITEMS_PER_WORK: Final = 200
_LEAST_SHARE: Final = 0.07
"""Of the whole budget. A try gets this much even at the end, so that the order of the properties matters little."""

_charged: Final[contextvars.ContextVar[GuessingBudget | None]] = contextvars.ContextVar("budget", default=None)


class Exhausted(Exception):
    """A try has used its share."""


def size_of(machine: Machine) -> int:
    """The number of subexpressions in the actions."""
    return sum(1 for action in machine.actions for _ in walk(action.guard, *expressions_of(action.updates)))


@contextlib.contextmanager
def evaluations_charged_to(budget: GuessingBudget | None) -> Iterator[None]:
    """Let ``budget`` pay for the evaluation of samples inside the block. With None, that is free."""
    token = _charged.set(budget)
    try:
        yield
    finally:
        _charged.reset(token)


def charge_evaluation(operations: int, items: int) -> None:
    """Charge ``operations`` on arrays, which have had ``items`` in all. Raises Exhausted or OutOfTime."""
    if (budget := _charged.get()) is not None:
        budget.spend(_WORK_PER_OPERATION * operations + items // _ITEMS_PER_WORK)


class GuessingBudget:
    """The budget for the machine of ``ground_printer``, times ``effort``."""

    def __init__(self, signature: Signature, effort: int = 1) -> None:
        self._deadline: Final = signature.deadline
        self._evaluated = 0
        self._meter: Final = z3.SimpleSolver(signature.terms.context)
        claims = [claim for claim in signature.machine.properties if claim.kind.is_universal]
        size = size_of(signature.machine) + sum(1 for claim in claims for _ in walk(claim.condition))
        self._whole: Final = int(effort * _WORK * min(math.sqrt(max(size / _USUAL_SIZE, 1)), _MAX_GROWTH))
        self._end = self._work() + self._whole
        self._allowed: int | None = None
        """In a try, what its goals may still lose."""

    @property
    def is_spent(self) -> bool:
        """Whether nothing is left."""
        return self.left <= 0

    @property
    def left(self) -> int:
        """The work that may still be charged."""
        return self._end - self._work()

    def refund(self, work: int) -> None:
        """Take back a charge."""
        self._end += work

    def spend(self, work: int) -> None:
        """Charge the evaluation of samples. It proves nothing, so it uses the share of a try as a failed goal does."""
        checks = (self._evaluated + work) // _WORK_PER_CHECK - self._evaluated // _WORK_PER_CHECK
        self._evaluated += work
        if checks:  # most operations are too short to be worth a look at the clock
            self._deadline.charge(checks - 1)
        if self._allowed is not None:
            self._allowed -= work
            if self._allowed <= 0:
                raise Exhausted

    def _work(self) -> int:
        return work_done(self._meter) + _WORK_PER_CHECK * self._deadline.checks

    @contextlib.contextmanager
    def trying(self, has_succeeded: Callable[[], bool], share: float) -> Iterator[None]:
        """The block is one try, with a ``share`` of what is left. It may end with Exhausted."""
        start = self._work()
        solver_start = work_done(self._meter)
        self._allowed = int(max(share * self.left, _LEAST_SHARE * self._whole))
        try:
            yield
        finally:
            self._allowed = None
            if has_succeeded():
                self.refund(self._work() - start)
            else:  # on the large queries that fail, a unit of z3 takes about twice the usual time, so it counts again
                self._end -= work_done(self._meter) - solver_start

    def spend_on[T](self, ask: Callable[[Deadline], T | None]) -> T | None:
        """Call ``ask``, which asks the solver about one goal, and returns None if that was in vain."""
        if self._allowed is None:
            return ask(self._deadline)
        if self._allowed <= 0:
            raise Exhausted
        end = self._work() + self._allowed
        with work_ceiling(self._allowed):
            answer = ask(_Share(self._deadline, lambda: self._work() >= end))
        if answer is None:
            self._allowed = end - self._work()
        return answer


class _Share(Deadline):
    """``deadline``, and the end of a share. A query that is cut short must raise, or it would be remembered as failed.

    Only the solver's calls get this deadline, so no translation is left half done.
    """

    def __init__(self, deadline: Deadline, is_used: Callable[[], bool]) -> None:
        super().__init__(deadline.left, deadline.stop)
        self._outer: Final = deadline
        self._is_used: Final = is_used

    def interrupt(self) -> None:
        self._outer.interrupt()

    def check(self) -> None:
        self._outer.check()
        if self._is_used():
            raise Exhausted
