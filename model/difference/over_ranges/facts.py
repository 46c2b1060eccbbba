"""What can be true of a change at one set of values."""

from __future__ import annotations

import enum
from collections.abc import Hashable, Set
from typing import Final, NamedTuple


class Kind(enum.Enum):
    """The kinds of fact. Each value is the word for it in a row or in JSON."""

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
    HOLLOW = "hollow"
    """It has healed, but for some arguments only because its trigger or its premise no longer occurs.

    This is never said of `finitely_often`, where ending the event is a right repair, nor of a premise that the spec
    excuses.
    """
    ONLY_AS_RESTATED = "only_as_restated"
    """The new spec violates the old statement, and not its own."""

    # The cost, only for a SOUND set, in which the old spec violates nothing.
    SOUND = "sound"
    LOSES_RUN = "loses_run"
    GAINS_RUN = "gains_run"
    LOSES_ACTION = "loses_action"

    # Only one spec allows some run. This is for any set.
    OLD_RUN = "old_run"
    NEW_RUN = "new_run"

    # Hints, which are not counted. They only lead to the plain diffs that the verdict needs.
    HOLDS = "holds"
    VACUOUS = "vacuous"
    VIOLATED_AS_STATED = "violated_as_stated"
    """The new spec violates its own statement, so the property does not hold even as restated."""
    OLD_CASE = "old_case"
    NEW_CASE = "new_case"
    """That spec exercises an action, a property or a ``when`` block, which has a key of `cases_of`."""
    STATEMENT = "statement"
    """The specs declare their properties in one particular way, which the subject tells from other ways.

    Only a plain diff sees that a property is redefined or lost. This hint gives each such way a plain diff of its own.
    """


class Fact(NamedTuple):
    """``subject`` is the property or action that it is about, if any."""

    kind: Kind
    subject: Hashable = ""


FAULT_OF: Final = {Kind.ONLY_OLD: Kind.FAULT_IN_DROPPED_SET, Kind.ONLY_NEW: Kind.FAULT_IN_ADDED_SET}
"""The kind for a violation in a set that only one spec accepts."""
ONE_SIDED: Final = frozenset({*FAULT_OF.keys(), *FAULT_OF.values()})
HINTS: Final = frozenset(
    {Kind.HOLDS, Kind.VACUOUS, Kind.VIOLATED_AS_STATED, Kind.OLD_CASE, Kind.NEW_CASE, Kind.STATEMENT}
)
TOLD: Final = (Kind.BROKE, Kind.ADDED, Kind.FAULT_IN_ADDED_SET, Kind.STILL, Kind.VIOLATED_AS_STATED, Kind.LOSES_RUN)
"""An answer shows a run for these, so it needs the set that is nearest to the defaults. The worst come first."""

_WORDS: Final = {
    Kind.HOLDS: "holds",
    Kind.VACUOUS: "vacuous",
    Kind.UNKNOWN: "unknown",
    Kind.REMOVED: "removed",
    Kind.ADDED: "violated",
    Kind.HEALED: "healed",
    Kind.STILL: "still violated",
    Kind.BROKE: "broke",
}
"""For a row. If a property has several facts, the last one counts."""


def columns(facts: Set[Fact]) -> dict[str, object]:
    """What became of each property at one set, and what the change costs there."""
    words = {str(fact.subject): word for kind, word in _WORDS.items() for fact in facts if fact.kind is kind}
    return {
        **dict(sorted(words.items())),
        "old_had_fault": Fact(Kind.SOUND) not in facts,
        "loses_run": Fact(Kind.LOSES_RUN) in facts,
        "gains_run": Fact(Kind.GAINS_RUN) in facts,
        "lost_actions": tuple(sorted(str(fact.subject) for fact in facts if fact.kind is Kind.LOSES_ACTION)),
    }
