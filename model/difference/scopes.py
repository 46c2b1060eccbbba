"""Compares two specs in several scopes."""

import time
from collections.abc import Callable, Sequence
from typing import Any

from model.difference.comparing import difference, why_to_end
from model.difference.evidence import Inclusion
from model.difference.observing import RefinementMapping
from model.difference.property_change import PropertyChange
from model.difference.result import Difference
from model.difference.tally import summary_of
from model.explore.explorer import unexplored
from model.language import Machine
from model.language.terms.components import Scope
from model.results.verdict import Outcome


def difference_in_scopes(
    by_scope: Sequence[tuple[Scope, Machine, Machine]],
    mapping: RefinementMapping | None = None,
    *,
    time_limit: float | None = None,
    stop: Callable[[], bool] | None = None,
    **options: Any,
) -> Difference:
    """Compare the old and the new machine of each scope, and sum up the results. ``time_limit`` is for all together."""
    started = time.perf_counter()
    parts = []
    for scope, old, new in by_scope:
        spent = time.perf_counter() - started
        if why := why_to_end(spent, time_limit, stop):
            part = uncompared(old, new, why, is_refinement=mapping is not None)
        else:
            part = difference(old, new, mapping, time_limit=time_limit, time_spent=spent, stop=stop, **options)
        parts.append(part.in_scope(scope))
    return summary_of(parts)


def uncompared(old: Machine, new: Machine, why: str, *, is_refinement: bool) -> Difference:
    """A scope after the stop is not compiled. It still gets a result, so that its properties do not seem to hold."""
    before = unexplored(old, why)
    after = unexplored(new, why)
    olds = {result.name: result for result in before.properties}
    return Difference(
        old=before,
        new=after,
        properties=tuple(PropertyChange(result.name, olds.get(result.name), result) for result in after.properties),
        only_new=Inclusion("new", Outcome.UNKNOWN, why=why),
        only_old=None if is_refinement else Inclusion("old", Outcome.UNKNOWN, why=why),
        machines=(old, new),
    )
