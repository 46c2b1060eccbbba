"""Turns the comparisons that an assumption makes on open numbers into one, for a check of ranges.

Each way through ``all(low < s or s == 1 for s in size)`` would be a path of its own, with its own build and program.
Five elements have 32, and ranges would then go value by value. So the assumption alone is first run for every
outcome of its comparisons, which takes no build. The spec then has two paths: the union of those that accept, and the
rest. Each item of ``all`` or ``any`` is joined in the same way first, so that their runs grow only with their number.
"""

from collections.abc import Callable
from typing import Final

from model.language.terms.open_values import negated
from model.language.terms.sizes import Record, Term, Use

_MAX_COMPARISONS: Final = 10_000
"""In all runs of one test, about a second."""


def decide_at_once(test: Callable[[], object], record: Record, bounds: Callable[[Term], range]) -> bool:
    """The truth of ``test``, as one decision of ``record``. ``bounds`` returns the values that a term may take."""
    decide, outcomes = record.decide, _Outcomes(test, bounds)
    assert decide is not None
    record.decide = outcomes.decide
    try:
        accepted = outcomes.accepted({})
    except Exception:  # noqa: BLE001 - no set need have these outcomes, so only the usual paths can tell
        record.decide = decide
        return bool(test())
    finally:
        record.decide = decide
    if outcomes.use is None or not isinstance(accepted, tuple):
        return bool(accepted)
    return decide(accepted, True, outcomes.use)


class _Outcomes:
    """The runs of ``test``. Each begins with chosen outcomes, and takes every further comparison for true."""

    def __init__(self, test: Callable[[], object], bounds: Callable[[Term], range]) -> None:
        self._test: Final = test
        self._bounds: Final = bounds
        self._chosen: dict[Term, bool] = {}
        self._left = _MAX_COMPARISONS
        self.use: Use | None = None
        """One of the comparisons, for messages."""

    def decide(self, comparison: Term, _carried: bool, use: Use) -> bool:
        self._left -= 1
        if self._left < 0:
            raise OverflowError("too many comparisons")
        if len(values := self._bounds(comparison)) == 1:
            return bool(values[0])
        self.use = use
        return self._chosen.setdefault(comparison, True)

    def accepted(self, chosen: dict[Term, bool]) -> Term:
        """The condition under which it accepts, given the ``chosen`` outcomes. It may be True or False.

        For ``a or b``, the first run takes ``a`` for true, and accepts. With ``a`` false, one run accepts on ``b`` and
        another does not. That gives ``a | (~a & b)``.
        """
        self._chosen = dict(chosen)
        found: Term = bool(self._test())
        outcomes = list(self._chosen.items())
        for position in reversed(range(len(chosen), len(outcomes))):
            comparison, _ = outcomes[position]
            found = _choice(comparison, found, self.accepted({**dict(outcomes[:position]), comparison: False}))
        return found


def _choice(comparison: Term, if_true: Term, if_false: Term) -> Term:
    if if_true == if_false:
        return if_true
    sides = [(comparison, if_true), (negated(comparison), if_false)]
    cases = [test if then is True else ("&", test, then) for test, then in sides if then is not False]
    return cases[0] if len(cases) == 1 else ("|", cases[0], cases[1])
