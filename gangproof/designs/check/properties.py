"""The part of the answer of ``check`` that says what became of all the properties.

Beside a violation the reader needs little more, so the other properties are only named or counted:

    Also violated: deadlock_free. --property NAME shows the trace.
    12 properties hold. --verbose lists them all.

Otherwise they get tables: the *main* ones, which the spec marks as its point, and those that are undecided or *vacuous*
(never put to the test). What the search never saw happen comes last. An empty string or block prints nothing.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from gangproof.designs.blocks import (
    also_violated,
    main_table,
    others_hold_text,
    others_text,
    properties_table,
)
from gangproof.designs.check.coverage import unseen_blocks
from gangproof.designs.verdict_text import named_beside, remarks
from gangproof.output.document import Block, Hint, Lines, Table
from gangproof.runtime.english import counted
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import MAX_NAMES

_MAX_EQUAL_ROWS = 3
"""An exhausted budget gives all properties the same reason, which is then said once."""
_HOW_TO_SHOW = "--property NAME"


def others_in_brief(verdict: Verdict, told: PropertyVerdict) -> Block:
    """Name or count the properties other than the violated one whose run is ``told``."""
    # With draws, the headline names further violations. They are repeated only if there are too many for it.
    in_headline = named_beside(verdict, told)
    is_headline_whole = len(in_headline) <= MAX_NAMES
    others = [result for result in verdict.properties if not (is_headline_whole and result.name in in_headline)]
    counts = [also_violated(others, told, _HOW_TO_SHOW), others_text(others)]
    return Lines([*counts, *_unused_text(verdict), *remarks(verdict)])


def property_tables(verdict: Verdict, told: PropertyVerdict | None, *, verbose: bool) -> Iterator[Block]:
    """Yield the verdicts of the properties, and what the search never saw happen."""
    yield also_violated(verdict.properties, told, _HOW_TO_SHOW)
    is_out_of_date = bool(verdict.what_to_run)  # the cells of its notebook have changed, so every row would be UNKNOWN
    yield main_table([] if is_out_of_date else verdict.main_verdicts)
    if verbose:
        yield properties_table(verdict.properties)
        yield Lines(list(remarks(verdict)))
        yield Table(("action", "fired"), [(name, f"{count:,}") for name, count in verdict.coverage.actions.items()])
    else:
        yield from _doubtful(verdict.properties)
        others = others_hold_text(verdict.properties, verdict.main_verdicts)
        yield Lines([others, *remarks(verdict)])
    yield from _never_seen(verdict, verbose=verbose)


def _never_seen(verdict: Verdict, *, verbose: bool) -> Iterator[Block]:
    """Yield the actions that were always blocked and the values that no state has, as far as they count."""
    unseen = verdict.audit.unseen
    if unseen is None:
        return
    blocked = [action for action in unseen.blocked if verbose or action.action in verdict.never_fired]
    values = unseen.values if verbose or verdict.audit.strict else ()
    # Actions are usually declared in the order of a run, so the later ones only wait for the first.
    shown = blocked if verbose else blocked[:1]
    yield from unseen_blocks(replace(unseen, blocked=tuple(shown), values=values))
    if others := len(blocked) - len(shown):
        yield Hint(f"{counted(others, 'more action')} never fired", command="--verbose says why")


def _doubtful(properties: Sequence[PropertyVerdict]) -> Iterator[Block]:
    """Yield a table of the undecided and the vacuous properties."""
    doubtful = [result for result in properties if result.outcome in (Outcome.UNKNOWN, Outcome.VACUOUS)]
    reasons = Counter(result.how for result in doubtful if result.outcome is Outcome.UNKNOWN)
    common = [reason for reason, count in reasons.items() if count > _MAX_EQUAL_ROWS]
    yield properties_table(result for result in doubtful if result.how not in common)
    yield Lines([f"{reasons[reason]} properties are unknown: {reason}." for reason in common])


def _unused_text(verdict: Verdict) -> list[str]:
    """Say what a violated design has left unexplored or unused."""
    if not verdict.coverage.complete:
        return [f"The search has ended early: {verdict.coverage.budget}."] if verdict.coverage.budget else []
    return [f"Never fired: {', '.join(verdict.never_fired)}."] if verdict.never_fired else []
