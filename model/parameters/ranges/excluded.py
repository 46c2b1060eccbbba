"""Searches the sets that an assumption excludes. If few of them have a fault, the rule is stricter than it need be."""

import functools
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UserError
from model.parameters.budget import WorkBudget
from model.parameters.ranges.check import RangeCheck
from model.parameters.ranges.question import Question
from model.results.covered import ExcludedSets
from model.results.verdict import Outcome, Verdict

_LEAST_WORK: Final = 8.0
"""The count may take twice the work of the answer itself, or this much."""
_MAX_STATES: Final = 1_000_000
"""At one set. The assumption may be there to leave out the sets that are too large."""


def budget_for_excluded(budget: WorkBudget) -> WorkBudget:
    """The limits for the count, once ``budget`` has paid for the answer itself."""
    work = max(_LEAST_WORK, 2 * budget.spent)
    deadline = Deadline(budget.deadline.left, stop=lambda: budget.deadline.stop() or own.spent > work)
    max_states = min(budget.max_states or _MAX_STATES, _MAX_STATES)
    own: WorkBudget = replace(budget, deadline=deadline, spent=0.0, max_states=max_states)
    return own


def with_excluded(
    verdict: Verdict, others: Question, explore: Callable[..., Verdict], budget: WorkBudget, names: Sequence[str]
) -> Verdict:
    """Add to ``verdict`` what is found in ``others``, the question with the opposite assumption."""
    covered = verdict.ranges
    if covered is None or not covered.rejected or verdict.outcome not in (Outcome.HOLDS, Outcome.VACUOUS):
        return verdict
    own = budget_for_excluded(budget)
    limited = functools.partial(explore, max_states=own.max_states)
    try:
        found = RangeCheck(others, limited, own, names).run(lambda _: replace(verdict, properties=()))
    except UserError:  # the spec rejects all of them too, or it fails at one
        return verdict
    assert found.ranges is not None
    violated = (result.name for result in found.properties if result.outcome is Outcome.VIOLATED)
    excluded = ExcludedSets(
        sets=found.ranges.searched if found.coverage.complete else None,
        faulty={name: found.ranges.faulty.get(name) for name in violated},
    )
    return replace(verdict, ranges=replace(covered, excluded=excluded))
