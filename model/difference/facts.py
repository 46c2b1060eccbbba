"""Describes what a change of a spec does at one *set* of parameter values, as a collection of small facts.

A diff may cover thousands of sets, and we cannot keep a full result for each. So each set is reduced to facts:

    quota=1   Fact(BOTH), Fact(STILL, "gangs_start"), Fact(HOLDS, "quota_is_kept")
    quota=2   Fact(BOTH), Fact(HEALED, "gangs_start"), Fact(BROKE, "quota_is_kept"), ...

A `Tally` counts the sets with each fact, keeps an example of each, and derives the answer from those.

There are two routes to the same facts. `facts_of` reads them from a *plain diff*, the `Difference` at one set.
`over_ranges.symbolic` computes them for many sets at once, with decision diagrams. The two are compared at a few sets.
So a new kind needs code in both, or else an entry in `_INEXACT` of `over_ranges.survey`.

A property's *statement* is its formula. VACUOUS means that it checks nothing, as when its trigger never occurs.
"""

import enum
from collections.abc import Hashable, Iterator
from typing import Final, NamedTuple, cast

from model.difference.evidence import MostCalls
from model.difference.property_change import PropertyChange, Trend
from model.difference.result import Difference
from model.language import PropertyKind
from model.results.merging import bare_outcome
from model.results.verdict import Outcome, PropertyVerdict


class FactKind(enum.Enum):
    """The kinds of fact. Each value is the word for it in JSON."""

    # Who accepts the set. All kinds after the next group are only for sets that both specs accept.
    BOTH = "both"
    ONLY_OLD = "only_old"
    ONLY_NEW = "only_new"

    # The one spec that accepts the set violates this property, or any if the fact has no subject.
    FAULT_IN_DROPPED_SET = "rejected"
    FAULT_IN_ADDED_SET = "admitted"

    # What became of a property. ADDED and REMOVED mean that it is violated in the one spec that has it.
    HEALED = "healed"
    BROKE = "broke"
    STILL = "still"
    ADDED = "added"
    REMOVED = "removed"
    UNKNOWN = "unknown"
    BECAME_VACUOUS = "became_vacuous"
    """This is never said of `finitely_often`, where ending the event is a right repair, nor if the spec excuses it."""
    EMPTIED = "emptied"
    """It has both HEALED and BECAME_VACUOUS."""
    HOLLOW = "hollow"
    """It is EMPTIED, or has healed for some arguments only because their trigger no longer occurs."""

    # The trend of a property that is STILL violated.
    WORSE = "worse"
    PERHAPS_WORSE = "perhaps_worse"
    BETTER = "better"
    """With ranges, only its example counts. The diagrams have it wherever the property may be better."""

    # The verdict of the new spec. Of a redefined property, it violates only the old statement, or its own.
    HOLDS = "holds"
    VACUOUS = "vacuous"
    ONLY_AS_RESTATED = "only_as_restated"
    VIOLATED_AS_STATED = "violated_as_stated"

    # Other things that give a property the exit status 3 or 4. A LOST one is UNTESTED, because it is gone or redefined.
    UNDECIDED = "undecided"
    UNTESTED = "untested"
    LOST = "lost"

    # The specs state a property differently. It is UNCHECKED if the new spec was not checked against the old statement.
    REDEFINED = "redefined"
    UNCHECKED = "unchecked"

    # The cost, only for a SOUND set, in which the old spec violates nothing.
    SOUND = "sound"
    LOSES_RUN = "loses_run"
    GAINS_RUN = "gains_run"
    LOSES_ACTION = "loses_action"

    # For any set. The subject of CALLS is an action or a cost, and its `MostCalls`, which differ. That of TOTAL is a
    # cost and its figures, even if they are equal. Both are known if the set is COSTED.
    OLD_RUN = "old_run"
    NEW_RUN = "new_run"
    EFFECT = "effect"
    COSTED = "costed"
    CALLS = "calls"
    TOTAL = "total"

    HINT = "hint"
    """It is not counted. The answer needs a plain diff for each subject, such as an action that fires in few sets."""


class Fact(NamedTuple):
    """``subject`` is the property or action that it is about, if any."""

    kind: FactKind
    subject: Hashable = ""

    @property
    def cost(self) -> tuple[str, MostCalls]:
        """The subject of CALLS or TOTAL."""
        return cast("tuple[str, MostCalls]", self.subject)


HIDDEN_DEADLOCK: Final = Fact(FactKind.HINT, "hidden deadlock")
"""Steps of the new spec that go on for ever may hide a deadlock. The plain diff of such a set has the warning."""
FAULT_OF: Final = {FactKind.ONLY_OLD: FactKind.FAULT_IN_DROPPED_SET, FactKind.ONLY_NEW: FactKind.FAULT_IN_ADDED_SET}
"""The kind for a violation in a set that only one spec accepts."""
_OF_TREND: Final = {Trend.WORSE: FactKind.WORSE, Trend.UNKNOWN: FactKind.PERHAPS_WORSE, Trend.BETTER: FactKind.BETTER}


def facts_of(found: Difference) -> Iterator[Fact]:
    """Yield the facts of a plain diff."""
    yield Fact(FactKind.BOTH)
    for change in found.properties:
        for kind in (*_of_verdicts(change), *_of_statements(change), *_of_outcome(change)):
            yield Fact(kind, change.name)
    yield from _of_runs(found)
    if not found.effect.is_none:
        yield Fact(FactKind.EFFECT)
    if found.most_calls:
        yield Fact(FactKind.COSTED)
    yield from (Fact(FactKind.CALLS, cost) for cost in found.costs)
    yield from (Fact(FactKind.TOTAL, cost) for cost in found.totals.items())


def facts_of_one_spec(only: FactKind, found: Difference) -> Iterator[Fact]:
    """Yield the facts of a set that ``only`` one spec accepts, which was compared with itself."""
    yield Fact(only)
    for name in found.still_violated:
        yield Fact(FAULT_OF[only])
        yield Fact(FAULT_OF[only], name)


def _of_verdicts(change: PropertyChange) -> Iterator[FactKind]:
    """Yield the facts that follow from the two verdicts. An outcome is None for a spec that lacks the property."""
    old = None if change.old is None else bare_outcome(change.old)
    new = None if change.new is None else bare_outcome(change.new)
    if new is Outcome.HOLDS:
        yield FactKind.HOLDS
    elif new is Outcome.VACUOUS:
        yield FactKind.VACUOUS
    became_vacuous = old in (Outcome.HOLDS, Outcome.VIOLATED) and _is_untested(change.new)
    if became_vacuous:
        yield FactKind.BECAME_VACUOUS

    if Outcome.UNKNOWN in (old, new):
        yield FactKind.UNKNOWN
    elif old is Outcome.VIOLATED and new is Outcome.VIOLATED:
        yield FactKind.STILL
        if change.trend in _OF_TREND:
            yield _OF_TREND[change.trend]
    elif new is Outcome.VIOLATED:
        yield FactKind.ADDED if old is None else FactKind.BROKE
    elif old is Outcome.VIOLATED:
        yield FactKind.REMOVED if new is None else FactKind.HEALED
        if became_vacuous:
            yield FactKind.EMPTIED
        if became_vacuous or change.has_lost_a_trigger:
            yield FactKind.HOLLOW


def _is_untested(result: PropertyVerdict | None) -> bool:
    return result is not None and result.outcome is Outcome.VACUOUS and result.kind != PropertyKind.FINITELY_OFTEN.value


def _of_statements(change: PropertyChange) -> Iterator[FactKind]:
    """Yield the facts about which statement of the property the new spec violates."""
    own_statement = change.as_stated
    if own_statement is not None and own_statement.outcome is Outcome.VIOLATED:
        yield FactKind.VIOLATED_AS_STATED
    elif change.old_statement is not None and change.old_statement.outcome is Outcome.VIOLATED:
        yield FactKind.ONLY_AS_RESTATED
    if change.is_redefined:
        yield FactKind.REDEFINED
        if change.old_statement is None:
            yield FactKind.UNCHECKED


def _of_outcome(change: PropertyChange) -> Iterator[FactKind]:
    """Yield the facts about a property that keeps the diff from passing, although it has not broken."""
    if change.counts_as is Outcome.UNKNOWN and change.trend is None:
        yield FactKind.UNDECIDED
    elif change.counts_as is Outcome.VACUOUS:
        yield FactKind.UNTESTED
        # A set that excuses a goal leaves it out, and another set may reach it.
        is_excused_goal = change.new is None and change.latest.kind == PropertyKind.SOMETIMES.value
        if change.is_lost and not is_excused_goal:
            yield FactKind.LOST


def _of_runs(found: Difference) -> Iterator[Fact]:
    """Yield the facts about runs and actions that only one spec has. They are a cost only if the old spec was right."""
    loses_run = found.only_old is not None and found.only_old.trace is not None
    gains_run = found.only_new.trace is not None
    if loses_run:
        yield Fact(FactKind.OLD_RUN)
    if gains_run:
        yield Fact(FactKind.NEW_RUN)
    if any(change.old is not None and change.old.outcome is Outcome.VIOLATED for change in found.properties):
        return
    yield Fact(FactKind.SOUND)
    if loses_run:
        yield Fact(FactKind.LOSES_RUN)
    if gains_run:
        yield Fact(FactKind.GAINS_RUN)
    for action in found.old.coverage.fired - found.new.coverage.fired:
        yield Fact(FactKind.LOSES_ACTION, action)
