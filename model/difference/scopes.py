"""Compares two specs in several scopes. A fault in any scope counts, and so does a use in any."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Any

from model.difference.comparing import difference, never_run, no_longer_firing, why_to_end
from model.difference.observing import RefinementMapping
from model.difference.result import NO_EFFECT, Difference, Edited, Inclusion, MostCalls, PropertyChange, Trend
from model.explore.explorer import unexplored
from model.language import Machine, PropertyKind
from model.language.terms.components import Scope
from model.results.merging import deciding, merged
from model.results.verdict import Outcome, PropertyVerdict, ScopeVerdict, trace_rank


def difference_in_scopes(
    by_scope: Sequence[tuple[Scope, Machine, Machine]],
    mapping: RefinementMapping | None = None,
    *,
    time_limit: float | None = None,
    stop: Callable[[], bool] | None = None,
    **options: Any,
) -> Difference:
    """Compare the old and the new machine of each scope, and merge the results. ``time_limit`` is for all together."""
    started = time.perf_counter()
    parts = []
    for scope, old, new in by_scope:
        spent = time.perf_counter() - started
        if why := why_to_end(spent, time_limit, stop):
            part = uncompared(old, new, why, is_refinement=mapping is not None)
        else:
            part = difference(old, new, mapping, time_limit=time_limit, time_spent=spent, stop=stop, **options)
        parts.append(replace(part, scope=scope))
    return merged_difference(parts)


def uncompared(old: Machine, new: Machine, why: str, *, is_refinement: bool) -> Difference:
    """A scope after the stop is not compiled. It still gets a result, so that its properties do not seem to hold."""
    before = unexplored(old, why)
    after = unexplored(new, why)
    olds = {result.name: result for result in before.properties}
    return Difference(
        before,
        after,
        tuple(PropertyChange(result.name, olds.get(result.name), result) for result in after.properties),
        edits=(),
        only_new=Inclusion("new", Outcome.UNKNOWN, why=why),
        only_old=None if is_refinement else Inclusion("old", Outcome.UNKNOWN, why=why),
        warnings=(),
        machines=(old, new),
    )


def merged_difference(parts: Sequence[Difference]) -> Difference:
    """Return one difference for all ``parts``, each of which has a ``scope``. It has the machines of the first."""
    old = merged([ScopeVerdict(part.scope, part.old, part.machines[0]) for part in parts if part.scope])
    new = merged([ScopeVerdict(part.scope, part.new, part.machines[1]) for part in parts if part.scope])
    changes: dict[str, list[PropertyChange]] = {}
    edits: dict[tuple[str, str], Edited] = {}
    for part in parts:
        for change in part.properties:
            changes.setdefault(change.name, []).append(change)
        for edit in part.edits:
            edits.setdefault((edit.kind, edit.name), edit)
    unused = (name for part in parts for name in never_run(*part.machines, part.edits, new))
    # Only the merged verdicts say which actions and when blocks no scope runs.
    of_one_scope = {text for part in parts for text in part.old.warnings + part.new.warnings}
    of_one_scope |= {text for part in parts for text in no_longer_firing(part.old, part.new)}
    has_no_effect = all(part.has_no_effect for part in parts)
    if not has_no_effect:
        of_one_scope.add(NO_EFFECT)
    others = (text for part in parts for text in part.warnings if text not in of_one_scope)
    return replace(
        parts[0],
        old=old,
        new=new,
        properties=tuple(_merged_change(namesakes) for namesakes in changes.values()),
        edits=tuple(edits.values()),
        only_new=_merged_inclusion([part.only_new for part in parts]),
        only_old=parts[0].only_old and _merged_inclusion([part.only_old for part in parts if part.only_old]),
        warnings=tuple(dict.fromkeys((*old.warnings, *new.warnings, *others, *no_longer_firing(old, new)))),
        never_run=tuple(dict.fromkeys(unused)),
        has_no_effect=has_no_effect,
        most_calls=_worst_increases(parts),
        scope=None,
        scopes=tuple(parts),
    )


def _worst_increases(parts: Sequence[Difference]) -> dict[str, MostCalls]:
    """For each action, the figures of the part in which they grow most. Those that do not change come last."""
    by_action: dict[str, list[MostCalls]] = {}
    for part in parts:
        for name, figures in part.most_calls.items():
            by_action.setdefault(name, []).append(figures)
    return {name: max(all_, key=lambda f: (f.increase != 0, f.increase)) for name, all_ in by_action.items()}


def _merged_change(changes: Sequence[PropertyChange]) -> PropertyChange:
    worst = _worst_change(changes)
    if not any(change.old_statement for change in changes):
        return worst
    # In a scope where the two statements are the same, ``new`` is the verdict of both.
    return replace(
        worst,
        old_statement=_deciding(change.old_statement if change.is_redefined else change.new for change in changes),
        new_statement=_deciding(change.new_statement or change.new for change in changes),
    )


def _deciding(results: Iterable[PropertyVerdict | None]) -> PropertyVerdict | None:
    return next(iter(deciding(result for result in results if result)), None)


def _worst_change(changes: Sequence[PropertyChange]) -> PropertyChange:
    """Each scope is compared by itself first. Otherwise an old violation in one would hide a new one in another."""
    if broken := [change for change in changes if change.outcome is Outcome.VIOLATED]:
        return min(broken, key=lambda change: (change.is_still_violated, trace_rank(change.new) if change.new else ()))
    if undecided := [change for change in changes if change.outcome is Outcome.UNKNOWN]:
        return max(undecided, key=_doubt)
    lost = [change for change in changes if change.is_lost and not _is_excused_goal(change)]
    # A lost statement is harmless in a scope where the property was violated or vacuous, and still is.
    worst_lost = next((change for change in lost if change.outcome is Outcome.VACUOUS), None)
    if still_violated := [change for change in changes if change.is_still_violated]:
        worst = min(still_violated, key=lambda change: (change.holds_only_as_restated, change.trend is Trend.SAME))
        return replace(worst, lost_elsewhere=worst_lost)
    if lost:
        return worst_lost or lost[0]
    name = changes[0].name
    old = _deciding(change.old for change in changes)
    new = _deciding(change.new for change in changes)
    return PropertyChange(
        name,
        old,
        new,
        is_redefined=any(change.is_redefined for change in changes),
        is_lost=new is None and any(change.is_lost for change in changes),
        has_lost_a_trigger=any(change.has_lost_a_trigger for change in changes),
    )


def _doubt(change: PropertyChange) -> tuple[bool, bool]:
    """A violation matters most. Otherwise the old spec must not seem to hold if a scope leaves that open."""
    is_violated = change.new is not None and change.new.outcome is Outcome.VIOLATED
    return is_violated, change.old is not None and change.old.outcome is Outcome.UNKNOWN


def _is_excused_goal(change: PropertyChange) -> bool:
    """A scope that excuses a goal leaves it out, and another scope may reach it."""
    return change.new is None and change.old is not None and change.old.kind == PropertyKind.SOMETIMES.value


def _merged_inclusion(inclusions: Sequence[Inclusion]) -> Inclusion:
    if refuted := [inclusion for inclusion in inclusions if inclusion.trace is not None]:
        return min(refuted, key=lambda inclusion: len(inclusion.trace or ()))
    return next((inclusion for inclusion in inclusions if inclusion.outcome is Outcome.UNKNOWN), inclusions[0])
