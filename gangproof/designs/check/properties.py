"""The part of the answer of ``check`` that says what became of all the properties.

Beside a violation the reader needs little more, so the other properties are only named or counted:

    Also violated: deadlock_free. To see its run, add --property deadlock_free.
    12 other properties hold. To list all properties, add --verbose.

A green answer has a table of the *main* properties, which the spec marks as its point. An UNKNOWN or VACUOUS one
explains its first cause, and only names what follows from that. An empty string or block prints nothing.
"""

from collections.abc import Iterator

from gangproof.designs.blocks import (
    also_violated,
    main_table,
    others_hold_text,
    others_text,
    properties_table,
)
from gangproof.designs.check.coverage import never_taken_text, unseen_blocks, why_never
from gangproof.designs.verdict_text import named_beside, sizes_text, vacuous_in_headline
from gangproof.output.document import Block, Hint, Lines, Table
from model.language.terms.properties import DEADLOCK_FREE
from model.results.basis import Basis
from model.results.doubts import hidden_deadlocks
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import MAX_NAMES, listed, listed_briefly

_HOW_TO_SHOW = "--property NAME"


def others_in_brief(verdict: Verdict, told: PropertyVerdict) -> list[Block]:
    """Name or count the properties other than the violated one whose run is ``told``."""
    # With draws, the headline names further violations. They are repeated only if there are too many for it.
    in_headline = named_beside(verdict, told)
    is_headline_whole = len(in_headline) <= MAX_NAMES
    others = [result for result in verdict.properties if not (is_headline_whole and result.name in in_headline)]
    return [*_unused_text(verdict), also_violated(others, told, _HOW_TO_SHOW), others_text(others)]


def all_in_tables(verdict: Verdict, told: PropertyVerdict | None) -> Iterator[Block]:
    """Yield the verdict of every property, and all that the search never saw happen, for ``verbose``."""
    yield also_violated(verdict.properties, told, _HOW_TO_SHOW)
    yield main_table([] if verdict.what_to_run else verdict.main_verdicts)
    yield properties_table(verdict.properties)
    yield Table(("action", "steps"), [(name, f"{count:,}") for name, count in verdict.coverage.actions.items()])
    if verdict.audit.unseen is not None:
        yield from unseen_blocks(verdict.audit.unseen)


def main_properties_table(verdict: Verdict) -> Block:
    """Return the table of the main properties, unless it would only repeat the headline, or seem to contradict it."""
    main = [row for row in verdict.main_verdicts if not _is_misleading(verdict, row.result)]
    is_any_decided = any(row.result.outcome is not Outcome.UNKNOWN for row in main)
    return main_table(main) if is_any_decided and verdict.outcome is not Outcome.VACUOUS else ""


def _is_misleading(verdict: Verdict, result: PropertyVerdict) -> bool:
    """Beside the warning of a hidden deadlock, "deadlock_free holds" would read as a contradiction."""
    return result.name == DEADLOCK_FREE and result.outcome is Outcome.HOLDS and bool(hidden_deadlocks(verdict.warnings))


def first_cause(verdict: Verdict) -> Iterator[Block]:
    """Yield why the first action that never happens cannot, and with ``strict`` the values that never occur."""
    unseen = verdict.audit.unseen
    if unseen is None or not verdict.coverage.complete:
        return
    # Actions are usually declared in the order of a run, so the later ones only wait for the first.
    first = [blocked for blocked in unseen.blocked if blocked.action in verdict.never_fired[:1]]
    yield verdict.background.obstacle
    yield from (why_never(blocked, with_places=verdict.background.is_own) for blocked in first)
    if verdict.audit.strict:
        yield never_taken_text(unseen.values)


def others_without_run(verdict: Verdict, told: PropertyVerdict | None) -> list[Block]:
    """Name or count what the headline and the table have left out, in an answer that tells no violation."""
    lines = [also_violated(verdict.properties, told, _HOW_TO_SHOW)]
    if verdict.outcome is Outcome.VACUOUS:
        return [*lines, *_also_untested(verdict), _advice_on_vacuity(verdict)]
    if verdict.outcome is Outcome.HOLDS:
        return [others_hold_text(verdict.properties, verdict.main_verdicts)]
    is_any_decided = any(result.outcome is not Outcome.UNKNOWN for result in verdict.properties)
    in_table = {row.name for row in verdict.main_verdicts} if main_properties_table(verdict) else set()
    others = [
        result for result in verdict.properties if result.name not in in_table and not _is_misleading(verdict, result)
    ]
    return [*lines, *_unused_text(verdict, is_limit_told=True), others_text(others) if is_any_decided else ""]


def _also_untested(verdict: Verdict) -> Iterator[str]:
    if actions := verdict.never_fired[1:]:
        yield f"Other actions that never happen: {listed_briefly(actions)}."
        happening = [name for name, count in verdict.coverage.actions.items() if count]
        if 0 < len(happening) <= MAX_NAMES:
            yield f"Only {listed(happening)} can happen."
    told = vacuous_in_headline(verdict)
    if names := [p.name for p in verdict.properties if p.outcome is Outcome.VACUOUS and p is not told]:
        subject = "Properties" if told is None else "Other properties"
        yield f"{subject} that were not tested: {listed_briefly(names)}."


def _advice_on_vacuity(verdict: Verdict) -> Block:
    told = vacuous_in_headline(verdict)
    if verdict.never_fired:
        name = verdict.never_fired[0]
        aim = f"{name} can happen"
    elif told is not None and told.basis in (Basis.SEARCH, Basis.GOAL_NOT_REACHED) and verdict.vacuity is None:
        name, aim = told.name, "that situation occurs"
    else:  # the headline or a warning says what to do
        return Hint(command="To list all properties, add --verbose")
    sizes = "" if verdict.scopes else sizes_text(verdict)
    advice = f"Choose other values, so that {aim}"
    if verdict.background.is_own:
        advice += f", or correct the spec. If this is intended, add m.excuse({name}) to the spec"
    return Lines([f"The check used {sizes}." if sizes else "", f"{advice}."])


def _unused_text(verdict: Verdict, *, is_limit_told: bool = False) -> list[str]:
    """Say what a search has left unexplored or unused, if the headline is about something else."""
    if not verdict.coverage.complete:
        limit = verdict.coverage.budget
        return [f"The check ended before it was complete ({limit})."] if limit and not is_limit_told else []
    return [f"Actions that never happen: {', '.join(verdict.never_fired)}."] if verdict.never_fired else []
