"""Decides what the answer of a diff shows first, since a reader can follow one counterexample and a few figures.

If a change breaks ``gangs_start``, makes ``quota_is_kept`` worse and leaves ``deadlock_free`` violated, the run that
is shown is that of ``gangs_start``: it is the clearest fault of the change.
"""

from collections.abc import Iterable, Mapping, Sequence

from model.difference.evidence import MostCalls
from model.difference.property_change import PropertyChange
from model.language import Machine
from model.results.leading import trace_rank
from model.results.outcome import Outcome


def faults_of_the_change(changes: Iterable[PropertyChange]) -> list[PropertyChange]:
    """Return the properties that only the new spec violates, and then the worse ones. Short traces come first."""
    faults = [change for change in changes if change.counts_as is Outcome.VIOLATED]
    return sorted(faults, key=lambda change: (change.is_still_violated, trace_rank(change.latest)))


def gravest_violations(changes: Sequence[PropertyChange]) -> list[PropertyChange]:
    """Return the first of these groups that is not empty: newly violated, worse, perhaps worse, still violated."""
    faults = faults_of_the_change(changes)
    broken = [change for change in faults if not change.is_still_violated]
    perhaps_worse = [change for change in changes if change.failures and change.failures.added]
    # The author has already answered for a violation by restating the property, or by marking it as known.
    unanswered = [
        change
        for change in changes
        if change.is_still_violated and not change.holds_only_as_restated and not change.latest.is_known
    ]
    return broken or faults or perhaps_worse or unanswered


def changed_costs(most_calls: Mapping[str, MostCalls], machines: Iterable[Machine]) -> list[tuple[str, MostCalls]]:
    """Return the actions whose greatest number of calls in one run has changed, the one that matters first.

    A loop that comes or goes matters most. Every action of a loop changes with it, so prefer the one that closes it,
    such as a restart. A good run can do without that action, so the spec marks it as optional, or it is the rarest.
    """
    optional = {action.name for machine in machines for action in machine.actions if not action.must_fire}

    def rank(name: str) -> tuple[bool, bool, int]:
        limits = [figure for figure in most_calls[name] if figure is not None]
        is_in_a_loop = len(limits) < 2  # one spec has no limit
        return not is_in_a_loop, name not in optional, min(limits)  # False sorts first

    changed = [name for name, figures in most_calls.items() if figures.increase]
    return [(name, most_calls[name]) for name in sorted(changed, key=rank)]
