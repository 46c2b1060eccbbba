"""``check --draws``: adds the search of drawn sizes and values to the verdict of the declared ones."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import Final

from gangproof.api.specs import Instance
from gangproof.api.verification.repeating import check_command
from model.deadline import Deadline, OutOfTime
from model.drawn import Draws
from model.draws.counterexamples import Finder, Found
from model.draws.search import DrawnSearch, is_about_being_stuck
from model.explore.search.limits import FIRST_VIOLATION
from model.language.terms.components import Scope
from model.language.terms.properties import BUILT_IN
from model.proof import Search
from model.verdict import Outcome, ScopeVerdict, Verdict
from specs._support.families import ordinary_family

_MAX_STATES: Final = 20_000
"""At one drawn set. Many small searches find more faults than a few large ones."""
_MAX_STATES_AT_A_FAULT: Final = 1_000_000
_WORK_PER_DRAW: Final = 0.2
"""In units of `search_cost`. A spec of one page needs less than half of this, and a large one gets fewer draws."""
_LEAST_WORK: Final = 5.0


def with_draws(
    verdict: Verdict,
    scoped: Sequence[Instance],
    count: int,
    explore: Callable[..., Verdict],
    deadline: Deadline,
    tell: Callable[[str], None],
) -> Verdict:
    """Add up to ``count`` draws to ``verdict``, whose scopes are the instances ``scoped``. The defaults come first.

    The search ends at the first fault. The smallest set found with that fault becomes one more scope.
    """
    parts = [_with_command(part, instance) for part, instance in zip(verdict.scopes, scoped, strict=True)]
    verdict = replace(verdict, scopes=tuple(parts), draws=Draws(count))
    if verdict.what_to_run or verdict.coverage.budget == FIRST_VIOLATION:
        return verdict
    instance = scoped[0]
    family = ordinary_family(instance)
    finder = Finder(family.build, family.parameters, deadline, tell, takes_walks=False)
    search = DrawnSearch(finder, max_states=_MAX_STATES, fired=parts[0].verdict.coverage.fired, fixed=instance.values)
    found = _declared_fault(verdict, scoped)
    searches = []
    try:
        work = max(_LEAST_WORK, count * _WORK_PER_DRAW)
        for result in () if found else search.visit(search.points, _selected(verdict), count, work):
            searches.append(result.search)
            if result.violations:
                found = result
                break
            deadline.check()
    except OutOfTime as why:
        verdict = replace(verdict, coverage=replace(verdict.coverage, complete=False, budget=str(why)))

    remark: str | None = search.remark
    if found is not None:
        is_stuck = all(is_about_being_stuck(found.machine, name) for name in found.violated)
        remark = (
            "If your design is not meant for these sizes, raise ValueError for them." if searches and is_stuck else None
        )
        smallest = search.shrunk(found, verdict.main)
        if searches or smallest is not found:
            verdict = _with_fault(verdict, smallest, instance, explore)
    varied = {name for drawn in searches for name in drawn.parameters}
    draws = Draws(
        count,
        explored=len(searches),
        cut_short=sum(not drawn.is_complete for drawn in searches),
        not_drawn={name: value for name, value in verdict.parameters.items() if name not in varied},
        remark=remark,
    )
    crashes = [search.crash] if search.crash else []
    coverage = replace(verdict.coverage, seconds=max(0.0, deadline.spent - verdict.coverage.compile_seconds))
    return replace(verdict, draws=draws, coverage=coverage, warnings=(*verdict.warnings, *crashes))


def _selected(verdict: Verdict) -> Collection[str] | None:
    return {*(result.name for result in verdict.properties), *BUILT_IN} if verdict.selected else None


def _declared_fault(verdict: Verdict, scoped: Sequence[Instance]) -> Found | None:
    leading = verdict.leading_violation
    part = verdict.scope_of(leading)
    if leading is None or part is None or leading.is_known:
        return None
    instance = scoped[verdict.scopes.index(part)]
    coverage = part.verdict.coverage
    search = Search(instance.values, coverage.distinct_states, coverage.complete)
    return Found(part.machine, ordinary_family(instance).parameters, search, (leading,), coverage.fired)


def _with_fault(verdict: Verdict, found: Found, instance: Instance, explore: Callable[..., Verdict]) -> Verdict:
    """Check the point as the plain command does. Only its violations count, because nobody has declared it.

    The user's limits do not apply, since they could lose the fault.
    """
    there = explore(
        found.machine,
        max_states=_MAX_STATES_AT_A_FAULT,
        max_memory=None,
        symmetry=False,
        stop_at_first=False,
        stop=None,
    )
    scope = Scope("drawn", "The smallest sizes found with this fault.", found.search.parameters)
    drawn = instance.given(keywords={**instance.values, **found.search.parameters})
    part = _with_command(ScopeVerdict(scope, there, found.machine), drawn)
    results = {result.name: result for result in verdict.properties}
    results |= {p.name: p for p in there.properties if p.outcome is Outcome.VIOLATED and not p.is_known}
    return replace(verdict, properties=tuple(results.values()), scopes=(*verdict.scopes, part))


def _with_command(part: ScopeVerdict, instance: Instance) -> ScopeVerdict:
    return replace(part, command=check_command(instance, part.verdict))
