"""Pairs the verdict of each property in the old spec with the one that counts in the new spec.

That is simple unless the change has edited the property's formula, its *statement*. A weaker statement could hide a
fault, so the new machine was explored with the old statement too, under another name (see `restating`):

    old spec   quota_is_kept              used <= quota        holds
    new spec   quota_is_kept              used <= quota + 1    holds
               quota_is_kept_as_before    used <= quota        violated   <- this verdict counts, so the property broke

The verdict on the old statement counts if it shows something that the one on the new statement does not: a new failing
run, or any outcome but HOLDS while the new statement is not violated.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from model.difference.property_change import Failures, PropertyChange, Trend
from model.difference.restating import former
from model.difference.same_values import Restatement
from model.explore import Exploration
from model.language import Machine
from model.results.verdict import Outcome, PropertyVerdict, Verdict


def split_old_statements(
    verdict: Verdict, new: Machine, restatement: Restatement
) -> tuple[Verdict, dict[str, PropertyVerdict]]:
    """Return the verdict of ``new`` on its own properties, and those on old statements by the property's name."""
    results = {result.name: result for result in verdict.properties}
    declared = {claim.name for claim in new.properties}  # a user's property may have such a name too
    on_old_statements = {}
    for name in restatement.doubtful:
        if former(name) in results and former(name) not in declared:
            on_old_statements[name] = _under_own_name(name, results.pop(former(name)))
    return replace(verdict, properties=tuple(results.values())), on_old_statements


def _under_own_name(name: str, result: PropertyVerdict) -> PropertyVerdict:
    trace = replace(result.trace, violated=name) if result.trace and result.trace.violated else result.trace
    return replace(result, name=name, how=f"as the old spec states it: {result.how}", trace=trace)


@dataclass(frozen=True, kw_only=True)
class VerdictPairs:
    """All that is known of the properties, once both machines are explored."""

    explored_old: Exploration
    explored_new: Exploration
    old: Verdict
    new: Verdict
    """On the new spec's own statements."""
    on_old_statements: Mapping[str, PropertyVerdict]
    restatement: Restatement
    failures: Mapping[str, Failures]
    """For each property that both specs violate, by the name of the statement that was compared in the new spec."""
    may_disappear: frozenset[str]
    """The properties whose absence from the new spec is no loss."""

    def changes(self) -> tuple[PropertyChange, ...]:
        """Return what became of each property of either spec."""
        olds = {result.name: result for result in self.old.properties}
        news = {result.name: result for result in self.new.properties}
        return tuple(self._change(name, olds.get(name), news.get(name)) for name in olds | news)

    def _change(self, name: str, old: PropertyVerdict | None, new: PropertyVerdict | None) -> PropertyChange:
        on_old_statement = self.on_old_statements.get(name)
        is_unchecked = name in self.restatement.doubtful and on_old_statement is None
        counting = new
        if new is not None and on_old_statement is not None:
            counting = self._verdict_that_counts(new, on_old_statement)
        return PropertyChange(
            name,
            old,
            counting,
            is_redefined=name in self.restatement.redefined,
            is_lost=name not in self.may_disappear if new is None else is_unchecked,
            old_statement=on_old_statement,
            new_statement=None if on_old_statement is None else new,
            has_lost_a_trigger=self._has_lost_a_trigger(name, name if on_old_statement is None else former(name)),
            failures=self._failures_of(name, is_unchecked=is_unchecked),
        )

    def _verdict_that_counts(self, on_new: PropertyVerdict, on_old: PropertyVerdict) -> PropertyVerdict:
        failures = self.failures.get(former(on_new.name))
        has_new_failing_run = failures is not None and failures.added is not None
        is_hidden_by_new_statement = on_new.outcome is not Outcome.VIOLATED and on_old.outcome is not Outcome.HOLDS
        return on_old if has_new_failing_run or is_hidden_by_new_statement else on_new

    def _failures_of(self, name: str, *, is_unchecked: bool) -> Failures | None:
        if former(name) in self.failures:
            return self.failures[former(name)]
        failures = self.failures.get(name)
        if failures is None or not is_unchecked:
            return failures
        # A weaker statement fails in fewer runs, so without the old one only a new fault means something.
        return replace(failures, trend=Trend.SAME if failures.trend is Trend.BETTER else failures.trend, removed=None)

    def _has_lost_a_trigger(self, name: str, name_in_new: str) -> bool:
        """Whether the old spec violates a `leads_to` for arguments whose trigger never occurs in the new one."""
        old, new = self.explored_old, self.explored_new
        if not (old.program.live and new.program.live and old.search.complete and new.search.complete):
            return False
        violated_for = (arguments for violated, arguments in old.liveness.violated if violated == name)
        return any((name_in_new, arguments) in new.liveness.never_triggered for arguments in violated_for)
