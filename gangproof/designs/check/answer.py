"""Lays out a `Verdict` as the answer of ``check``, in blocks that a terminal, a notebook or a page can show.

A verdict has a result for each of perhaps thirty properties, but a reader can follow only one counterexample. So the
answer *tells* one property with its run, and only names the other violations:

    spec: reservation (your file mine.py)                                the introduction
    VIOLATED: every_gang_starts does not hold. After 2 steps, ...
    The property says: Each accepted gang starts, ...
    1-2  submit(app1), admit(app1) ...                                   the run
    12 other properties hold.                                            the other properties
    warning: ...                                                         the closing

A check may cover several *sets* of values for the spec's parameters: *scopes*, which the spec declares by name, or sets
that the checker chooses, by drawing them or from ranges. The answer then also says which set the run comes from.

An empty string or an empty block prints nothing.
"""

from collections.abc import Iterator

from gangproof.designs.blocks import (
    all_properties,
    changes_in_force,
    claim_sentences,
    exclusion_lines,
    heading,
    instance_text,
    run_blocks,
    warning_lines,
)
from gangproof.designs.check.costs import cost_blocks
from gangproof.designs.check.coverage import vacuity_blocks
from gangproof.designs.check.headline import headline_block
from gangproof.designs.check.properties import (
    all_in_tables,
    first_cause,
    main_properties_table,
    others_in_brief,
    others_without_run,
)
from gangproof.designs.verdict_text import (
    advice_on_stuck_state,
    doubt_in_headline,
    draws_statistics,
    remarks,
    sizes_text,
    told_violation,
)
from gangproof.output.document import Block, Code, Hint, Lines, Section, Table
from model.results.display.runs import run_of
from model.results.doubts import ResultCode, hidden_deadlocks
from model.results.leading import traced_violations
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import format_values


def verdict_blocks(verdict: Verdict, *, shown: str | None, verbose: bool, is_repeated_last: bool) -> Iterator[Block]:
    """Yield the answer. It tells the property ``shown``, or else the violation that the verdict ranks first, if any.

    ``verbose`` adds the statistics, the table of all steps, all parameters and properties, how often each action fired,
    and the values that are never taken. ``is_repeated_last`` says that the caller ends the answer with the command that
    repeats the run.
    """
    shown_cost, shown = (shown, None) if shown in verdict.costs else (None, shown)
    told = _told_property(verdict, shown)
    yield from _introduction(verdict, told, shown, verbose=verbose)
    exclusion = verdict.draws.exclusion if verdict.draws and told == verdict.leading_violation else None
    if exclusion and told is None:  # it is about the configuration in the headline, and often the remedy
        yield Lines(
            ["gangproof picked those values itself, while trying other configurations.", exclusion_lines(exclusion)]
        )
    yield advice_on_stuck_state(verdict, is_alternative=bool(exclusion) and told is None)

    if told is not None and told.trace is not None:
        yield from run_blocks(told, verbose=verbose)
        source = verdict.scope_of(told)  # None if only one set was checked
        if source is not None and source.command and not is_repeated_last:
            yield how_to_repeat(source.command)
    elif told is not None and not verdict.selection.names:
        # The user has asked to see a property that has no run, and may have meant to check only that one.
        yield Hint(command=f"--property only chooses which run to show. To check no other property, use --only {shown}")

    others: list[Block] = []
    if verbose:
        yield from all_in_tables(verdict, told)
    elif told is not None and told.outcome is Outcome.VIOLATED:
        others = others_in_brief(verdict, told)
    else:
        yield main_properties_table(verdict)
        yield from first_cause(verdict)
        others = others_without_run(verdict, told)

    if verbose or shown_cost or verdict.outcome is not Outcome.VACUOUS:  # little has happened in a vacuous spec
        yield from cost_blocks(verdict.costs, shown_cost, verbose=verbose)
    yield Lines([*others, *remarks(verdict)])
    yield from _closing(verdict, verbose=verbose)
    if exclusion and told is not None:
        yield exclusion_lines(exclusion)


def how_to_repeat(command: str) -> Section:
    """Return the command that shows a run again."""
    return Section("To repeat this run:", [Code(command)])


def other_runs(verdict: Verdict, shown: str | None) -> Iterator[Block]:
    """Yield the counterexamples that the answer only names. A page has room for them."""
    told = _told_property(verdict, shown)
    for result in traced_violations(verdict.properties):
        if result == told or result.trace is None:
            continue
        title = f"A run that violates {result.name}{_where(verdict, result)}"
        yield run_of(result.trace, title=title, introduction=[result.trace.claim])
        if result.note:
            yield f"Note on this run: {result.note}."


def _told_property(verdict: Verdict, shown: str | None) -> PropertyVerdict | None:
    return verdict[shown] if shown else verdict.leading_violation


def _where(verdict: Verdict, result: PropertyVerdict) -> str:
    """Name the set that ``result`` comes from: a scope by its name, and a chosen set by its values."""
    source = verdict.scope_of(result)
    if source is None:
        return ""
    if not verdict.has_chosen_sets:
        return f", in the configuration {source.scope.name}"
    values = source.verdict.changed_parameters
    return instance_text(", with", values) if values else ""


def _introduction(
    verdict: Verdict, told: PropertyVerdict | None, shown: str | None, *, verbose: bool
) -> Iterator[Block]:
    """Yield the spec's name, the headline, a table of its scopes, and what the ``told`` property expects."""
    parameters = verdict.parameters if verbose else verdict.changed_parameters
    name = heading(verdict.spec, parameters, verdict.background.about)
    outcome = headline_block(verdict, shown, verbose=verbose)
    has_table = bool(verdict.scopes) and not verdict.has_chosen_sets
    is_in_headline = told is not None and told == told_violation(verdict, shown)
    expected = []
    if told is not None:
        expected = [*_scope_text(verdict, told), *claim_sentences(told, is_in_headline=is_in_headline)]

    if is_in_headline and not has_table:  # the sentences continue the headline
        yield Lines([name, outcome, *expected])
        return
    yield Lines([name, outcome])
    if has_table:
        yield _scope_table(verdict)
    if expected:
        yield Lines(expected)


def _scope_table(verdict: Verdict) -> Table:
    rows = []
    for part in verdict.scopes:
        # A scope is VACUOUS if it leaves a part of the spec unused. That is no fault if another scope uses the part.
        is_made_up_for = part.verdict.outcome is Outcome.VACUOUS and verdict.outcome is not Outcome.VACUOUS
        word = "no violation" if is_made_up_for else part.verdict.outcome.value
        values = format_values(part.scope.parameters) or sizes_text(part.verdict)
        about = f"{part.scope.doc} ({values})" if values else part.scope.doc
        rows.append((part.scope.name, word, f"{part.verdict.coverage.distinct_states:,}", about))
    return Table(("configuration", "verdict", "states", "what it tests"), rows)


def _scope_text(verdict: Verdict, result: PropertyVerdict) -> list[str]:
    """Say in which set ``result`` was found. For a violation in a chosen set, the headline has said so already."""
    source = verdict.scope_of(result)
    if source is None or (verdict.has_chosen_sets and result.outcome is Outcome.VIOLATED):
        return []
    values = source.verdict.changed_parameters
    text = f"The run is from the configuration {source.scope.name!r}"
    return [f"{instance_text(f'{text}, which has', values)}." if values else f"{text}."]


def _closing(verdict: Verdict, *, verbose: bool) -> Iterator[Block]:
    """Yield the folded table of all properties, the reports that options have asked for, and the warnings."""
    is_out_of_date = bool(verdict.what_to_run)  # the cells of its notebook have changed, so every row would be UNKNOWN
    if not verbose and not is_out_of_date:
        yield all_properties(verdict.properties)

    if verdict.draws and verbose:
        yield Lines([draws_statistics(verdict.draws)])
    if verdict.audit.vacuity is not None:  # the option ``vacuity`` asks which properties notice deliberate faults
        yield from vacuity_blocks(verdict.audit.vacuity)

    yield warning_lines(verdict.warnings if verbose else _further_warnings(verdict))
    yield changes_in_force(verdict.background.changes)  # what the cells of a notebook have done to the spec


def _further_warnings(verdict: Verdict) -> list[str]:
    """Leave out the warning that the headline quotes, and the notes that only follow from the verdict's cause."""
    quoted = doubt_in_headline(verdict)
    is_action_missing = verdict.outcome is Outcome.VACUOUS and bool(verdict.never_fired)
    is_implied = {
        ResultCode.BLOCK_NEVER_ENTERED: is_action_missing,
        ResultCode.HIDDEN_DEADLOCK: is_action_missing,
        ResultCode.UNFINISHED: not verdict.coverage.complete,
        ResultCode.IDLE_ACTION: bool(hidden_deadlocks(verdict.warnings) or verdict.audit.loose_ends),
    }
    implied = [code for code, is_so in is_implied.items() if is_so]
    return [warning for warning in verdict.warnings if warning is not quoted and warning.code not in implied]
