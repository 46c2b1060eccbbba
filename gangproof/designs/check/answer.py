"""Arranges a `Verdict` as the answer of ``check``, in blocks that a terminal, a notebook or a page can show.

A verdict has a result for each of perhaps thirty properties, but a reader can follow only one counterexample. So the
answer tells one, and only names the other violations::

    reservation (your file mine.py)                                        the heading
    VIOLATED: every_gang_starts. After 2 steps, a loop of 4 steps ...      the headline
    Expected: Each accepted gang starts, ...                               the property's docstring
    1-2  submit(app1), admit(app1) ...                                     the run

Without a violation, it lists the main properties, the undecided and the vacuous ones, and counts the rest.

``shown`` is the name that ``--property`` gives. ``told`` is the result whose run is printed: that of ``shown``, or else
the leading violation. A verdict may merge several sets of parameters. A *scope* is a set that the spec declares, and
*chosen sets* come from draws or ranges. ``verdict.scope_of`` returns the set that a result comes from, or else None.

The *leading violation* is the one that the verdict ranks first. A *variation* is a user's changed copy of a spec.
A property is *vacuous* if it holds without having been put to the test. An empty string or block prints nothing.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from gangproof.designs.blocks import (
    all_properties,
    also_violated,
    changes_in_force,
    claim_sentences,
    heading,
    instance_text,
    main_table,
    others_hold_text,
    others_text,
    properties_table,
    run_blocks,
    warning_lines,
)
from gangproof.designs.check.coverage import unseen_blocks, vacuity_blocks
from gangproof.output.document import Block, Code, Headline, Hint, Lines, Section, Table
from gangproof.output.text import counted
from model.results.headline import draws_statistics, finding_text, named_beside, remarks, told_violation
from model.results.trace_blocks import run_of
from model.results.verdict import Outcome, PropertyVerdict, Verdict, traced_violations
from model.results.wording import MAX_NAMES

WORTH_BYTES = 10_000
"""With fewer states the hash table is mostly empty, so bytes per state are misleading."""
_MAX_EQUAL_ROWS = 3
"""An exhausted budget gives all properties the same reason, which is then said once."""


def verdict_blocks(verdict: Verdict, *, shown: str | None, verbose: bool, is_repeated_last: bool) -> Iterator[Block]:
    """Yield the verdict, the trace of ``shown`` or of the first violation, the main properties, and what fails.

    Beside a violation, the other properties are only named or counted. ``verbose`` adds the statistics, the table of
    all steps, all parameters and properties, how often each action fired, and the values that are never taken.
    ``is_repeated_last`` says that the caller ends the answer with the command that repeats the run.
    """
    told = verdict[shown] if shown else verdict.leading_violation
    yield from _opening(verdict, told, shown, verbose=verbose)
    if told is not None:
        yield from _told_run(verdict, told, shown, verbose=verbose, is_repeated_last=is_repeated_last)
    option = "--property NAME"
    # Beside a violation, the rest takes a few lines. Otherwise the properties get their tables.
    if told is not None and told.outcome is Outcome.VIOLATED and not verbose:
        # The headline of draws names further violations. They are repeated only if there are too many for it.
        named = named_beside(verdict, told)
        unnamed = [result for result in verdict.properties if result.name not in named or len(named) > MAX_NAMES]
        others = [also_violated(unnamed, told, option), others_text(unnamed)]
        yield Lines([*others, *_unused_text(verdict), *remarks(verdict)])
    else:
        yield also_violated(verdict.properties, told, option)
        yield from _properties_and_coverage(verdict, verbose=verbose)
    # The full table is folded away. `what_to_run` is set if a notebook's cells must be run again. Every property is
    # then UNKNOWN, so there is nothing to list.
    if not verbose and not verdict.what_to_run:
        yield all_properties(verdict.properties)
    yield from _closing(verdict, verbose=verbose)


def how_to_repeat(command: str) -> Section:
    """Return the command that shows a run again."""
    return Section("To repeat it:", [Code(command)])


def other_runs(verdict: Verdict, shown: str | None) -> Iterator[Block]:
    """Yield the counterexamples that the answer about ``shown`` only names, for a page."""
    told = verdict[shown] if shown else verdict.leading_violation
    for result in traced_violations(verdict.properties):
        if result == told or result.trace is None:
            continue
        title = f"A run that violates {result.name}"
        part = verdict.scope_of(result)
        if part is not None and not verdict.has_chosen_sets:
            title += f", in the scope {part.scope.name}"
        elif part is not None and part.verdict.changed_parameters:
            title += instance_text(", at", part.verdict.changed_parameters)
        yield run_of(result.trace, title=title, introduction=[result.trace.claim])
        yield f"Note on this trace: {result.note}." if result.note else ""


def _opening(verdict: Verdict, told: PropertyVerdict | None, shown: str | None, *, verbose: bool) -> Iterator[Block]:
    """Yield the headline, the scopes, and what the property ``told`` expects."""
    parameters = verdict.parameters if verbose else verdict.changed_parameters
    first: list[Block] = [
        heading(verdict.spec, parameters, verdict.about),
        Headline(headline(verdict, shown, verbose=verbose)),
    ]
    rest: list[Block] = []
    if verdict.scopes and not verdict.has_chosen_sets:
        rest.append(Table(("scope", "verdict", "states", "what it tests"), verdict.scope_rows))
    if told is not None:
        is_in_headline = told == told_violation(verdict, shown)
        sentences = [*_scope_text(verdict, told), *claim_sentences(told, is_in_headline=is_in_headline)]
        # The sentences continue the headline only if they are about the same property and no table stands between.
        if is_in_headline and not rest:
            first += sentences
        else:
            rest.append(Lines(sentences))
    yield from (Lines(first), *rest)


def _told_run(
    verdict: Verdict, told: PropertyVerdict, shown: str | None, *, verbose: bool, is_repeated_last: bool
) -> Iterator[Block]:
    """Yield the run of ``told``. One from other parameters comes with the command that shows it again."""
    yield from run_blocks(told, verbose=verbose)
    part = verdict.scope_of(told)
    if told.trace is not None and part is not None and part.command and not is_repeated_last:
        yield how_to_repeat(part.command)
    # The user has asked for a property that has no trace, and has not given --only (`selected`), so may have meant
    # that.
    if told.trace is None and not verdict.selected:
        yield Hint(command=f"--property only chooses the trace. To check no other property, write --only {shown}")


def _closing(verdict: Verdict, *, verbose: bool) -> Iterator[Block]:
    """Yield what the draws and the mutants have found, the warnings, and a variation's changes."""
    # These violations need a drawn value that the spec's author may not have meant, such as 0. They do not count.
    undeclared = verdict.draws.undeclared if verdict.draws else ()
    if undeclared:
        yield Section("To see what the verdict ignores:", [Code(violation.command) for violation in undeclared])
    if verdict.draws and verbose:
        yield Lines([draws_statistics(verdict.draws)])
    if verdict.vacuity is not None:
        yield from vacuity_blocks(verdict.vacuity)
    in_headline = [violation.warning for violation in undeclared]
    yield warning_lines(text for text in verdict.warnings if text not in in_headline)
    yield changes_in_force(verdict.changes)


def _scope_text(verdict: Verdict, result: PropertyVerdict) -> list[str]:
    """Say in which scope ``result`` was found, unless the headline has its parameters already."""
    part = verdict.scope_of(result)
    is_in_headline = verdict.has_chosen_sets and result.outcome is Outcome.VIOLATED
    if part is None or is_in_headline:
        return []
    sizes = instance_text(f"In the scope {part.scope.name}:", part.verdict.changed_parameters)
    return [sizes.removesuffix(":") + "."]


def _properties_and_coverage(verdict: Verdict, *, verbose: bool) -> Iterator[Block]:
    """Yield the verdicts of the properties, and what the search never saw happen."""
    yield main_table([] if verdict.what_to_run else verdict.main_verdicts)
    if verbose:
        yield properties_table(verdict.properties)
        yield Lines(list(remarks(verdict)))
        yield Table(("action", "fired"), [(name, f"{count:,}") for name, count in verdict.coverage.actions.items()])
    else:
        yield from _doubtful(verdict.properties)
        others = others_hold_text(verdict.properties, verdict.main_verdicts)
        yield Lines([others, *remarks(verdict)])
    # `unseen` has the actions that were blocked and the values that no state has. With `strict`, such a value makes the
    # verdict VACUOUS, so it is shown even without `verbose`.
    if verdict.unseen is not None:
        blocked = [action for action in verdict.unseen.blocked if verbose or action.action in verdict.never_fired]
        values = verdict.unseen.values if verbose or verdict.strict else ()
        yield from unseen_blocks(replace(verdict.unseen, blocked=tuple(blocked), values=values))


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


def headline(verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> str:
    """Return the outcome with its reason, which is about ``shown`` if that is violated.

    Without a violation, the number of states and the time follow. ``verbose`` always adds all statistics.
    """
    coverage = verdict.coverage
    finding = f"{verdict.outcome.name}: {finding_text(verdict, shown)}"
    if told_violation(verdict) is not None and not verbose:
        return f"{finding}."
    if verdict.has_chosen_sets:
        return f"{finding} ({coverage.seconds + coverage.compile_seconds:.2f} s)."
    up_to = f" up to symmetry of {coverage.symmetry}" if coverage.symmetry else ""
    in_scopes = f" in {counted(len(verdict.scopes), 'scope')}" if verdict.scopes else ""
    if not verbose:
        seconds = coverage.seconds + coverage.compile_seconds
        return f"{finding}. {counted(coverage.distinct_states, 'state')}{up_to}{in_scopes} ({seconds:.2f} s)."
    extent = in_scopes or f", {counted(coverage.transitions, 'transition')}, depth {coverage.depth}"
    cost = f"{coverage.seconds:.2f} s, compiled in {coverage.compile_seconds:.2f} s"
    if coverage.distinct_states >= WORTH_BYTES:
        cost += f", {coverage.bytes_per_state:.0f} bytes per state"
    return f"{finding}. {counted(coverage.distinct_states, 'distinct state')}{up_to}{extent} ({cost})."
