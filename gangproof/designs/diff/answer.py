"""The answer of ``diff``: the verdict, the cost, the run that matters, and then what has changed."""

import functools
from collections.abc import Callable, Iterator, Sequence

from gangproof.designs.blocks import (
    changes_in_force,
    exclusion_lines,
    holding_text,
    instance_text,
    meaning_of_vacuous,
    warning_lines,
)
from gangproof.designs.diff.costs import cost_table, costed_sets, same_costs
from gangproof.designs.diff.gains import adds_an_error
from gangproof.designs.diff.headline import effect_in_scope, extent, how_far_fixed, where
from gangproof.designs.diff.ranges_counts import examples, property_table
from gangproof.designs.diff.record import DiffRecord
from gangproof.designs.diff.runs import (
    begins_with,
    failing_run,
    healed_briefly,
    healed_run,
    inclusion_blocks,
    short_example,
    still_failing_briefly,
)
from gangproof.output.document import Block, Code, Details, Headline, Hint, Lines, Medium, Only, Patch, Status, Table
from gangproof.output.text import to_text
from gangproof.runtime.english import counted
from model.difference import Difference, Inclusion
from model.difference.facts import Fact, FactKind
from model.difference.property_change import PropertyChange, Trend
from model.results.doubts import ResultCode
from model.results.trace import Trace
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import format_values, listed, with_subject

type _Row = tuple[str, Status | str, Status | str, str]

_MAX_EDIT_LINES = 20
"""Half of a screen."""
_MAX_EDIT_LINES_IF_GREEN = 8
"""There the changed lines explain no fault."""
_EFFECT_ON_RUNS = {
    ("old", True): "forbids some runs",
    ("old", False): "forbids no run",
    ("new", True): "allows new runs",
    ("new", False): "allows no new run",
}
"""By a side, and by whether it has a run that the other lacks."""


def diff_blocks(found: DiffRecord, shown: str | None, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the answer, with the new spec's run for the property ``shown``, or else the run that matters most."""
    sides = map(
        functools.partial(_side, verbose=verbose), ("old", "new"), found.names, (found.old, found.new), strict=True
    )
    yield Lines([*sides, Headline(f"{found.label}: {found.reason}."), *below_headline(found)])
    is_red = found.outcome is Outcome.VIOLATED
    if found.scopes and not found.draws and (verbose or not (is_red and found.broken_scopes)):
        yield _scope_table(found, verbose=verbose)
    healed = healed_names(found)
    name = shown or found.leading_name
    with_a_run = [
        Fact(FactKind.BROKE, name),
        Fact(FactKind.WORSE, name),
        *(Fact(FactKind.HEALED, first) for first in healed[:1]),
    ]
    yield from _counts_of_draws(found, told=with_a_run)
    same = same_costs(found)
    costs = [cost_table(found, costed_sets(found)), same if verbose else Only(~Medium.TERMINAL, [same])]
    if not is_red:
        yield from costs

    is_gain_first = shown is None and found.outcome is Outcome.HOLDS and bool(found.better or (healed and not name))
    if is_gain_first:
        part = found.part_with(found[healed[0]].old)
        yield from healed_run(part, healed[0], lead=_scope(found, part))
        yield still_failing_briefly(found.part_with(found[name].new), name) if name else ""
        name, trace = None, part[healed[0]].healed_run
    elif name:
        verdict = found[name].latest
        part, trace = found.part_with(verdict), verdict.trace
        yield from failing_run(part, name, lead=_scope(found, part))
    else:
        trace = None
    if healed and not is_gain_first:
        part = found.part_with(found[healed[0]].old)
        yield healed_briefly(part, healed[0], found.where(part))
    if found.draws is not None and found.draws.exclusion is not None:
        yield exclusion_lines(found.draws.exclusion)
    yield advice_on_doubt(found)
    yield other_violations(found, name)

    yield from _properties(found)
    if is_red:  # the fault matters more
        yield from costs
    yield from _edits(found, verbose=verbose)
    yield from notes(found)
    yield from _behaviour(found, trace, verbose=verbose)
    yield from other_runs(found, failing=name, healed=healed[0] if is_gain_first else None)


def _behaviour(found: DiffRecord, trace: Trace | None, *, verbose: bool) -> Iterator[Block]:
    """Yield what only one of the specs can do. ``trace`` is the run above, if there is one.

    That decides only a refinement. Otherwise a terminal gets it in brief, unless that is ``verbose``.
    """
    # With draws, the runs of most sets were not compared, so nothing can be said to hold.
    comparisons = [runs for runs in found.comparisons if not (found.draws and runs.outcome is Outcome.HOLDS)]
    if [runs.outcome for runs in comparisons] == [Outcome.HOLDS, Outcome.HOLDS]:
        is_news = found.outcome is Outcome.HOLDS and not found.effect.is_none
        yield "At these sizes, both specs allow the same runs." if is_news or verbose else ""
        return
    in_full = list(_runs_in_full(found, comparisons, trace))
    if verbose or found.refines is not None:
        yield from in_full
    else:
        yield Only(Medium.TERMINAL, [Lines(list(_runs_in_brief(found, comparisons, has_run=trace is not None)))])
        yield Only(~Medium.TERMINAL, in_full)


def _runs_in_full(found: DiffRecord, comparisons: Sequence[Inclusion], above: Trace | None) -> Iterator[Block]:
    for runs in comparisons:
        part = found.part_with(runs)
        yield from inclusion_blocks(part, runs, above, lead=_scope(found, part) if runs.trace is not None else "")
        if runs.trace is not None and not begins_with(above, runs.trace):
            above = runs.trace


def _runs_in_brief(found: DiffRecord, comparisons: Sequence[Inclusion], *, has_run: bool) -> Iterator[Block]:
    """An answer tells one run at most. Beside a violation, the other runs are of no interest."""
    yield from (f"{runs.summary}." for runs in comparisons if runs.outcome is Outcome.UNKNOWN)
    decided = [runs for runs in comparisons if runs.outcome is not Outcome.UNKNOWN]
    if not decided or (has_run and found.outcome is Outcome.VIOLATED):
        return
    decided.sort(key=lambda runs: runs.trace is None)
    yield f"The change {', and '.join(_EFFECT_ON_RUNS[runs.side, runs.trace is not None] for runs in decided)}."
    untold = [runs for runs in decided if runs.trace is not None]
    if untold and not has_run:
        part = found.part_with(untold[0])
        if example := short_example(untold[0], where(part) if _scope(found, part) else ""):
            yield example
            del untold[0]
    if untold:
        spec = f"the {untold[0].side} spec" if len(untold) == 1 else "one of the specs"
        yield Hint(command=f"To see a run that only {spec} allows, add --verbose")


def _edits(found: Difference, *, verbose: bool) -> Iterator[Block]:
    """Yield the changed declarations. A terminal gets only their names if they would push the answer out of sight."""
    patch = Patch([(edit.title, edit.lines) for edit in found.effect.edits])
    most_lines = _MAX_EDIT_LINES_IF_GREEN if found.outcome is Outcome.HOLDS else _MAX_EDIT_LINES
    if verbose or to_text([patch]).count("\n") < most_lines:
        yield patch
        return
    # A helper is listed only beside a declaration whose meaning has changed.
    names = listed([f"the {edit.kind} {edit.name}" for edit in found.effect.edits if edit.kind != "helper"])
    advice = Hint(
        f"The change affects {names}", command="To see how, add --verbose", python="To see how, use text(verbose=True)"
    )
    yield from (Only(Medium.TERMINAL, [advice]), Only(~Medium.TERMINAL, [patch]))


def healed_names(found: Difference) -> list[str]:
    """The properties with a run that no longer fails. Those that the headline calls better come first."""
    names = [change.name for change in found.properties if change.healed_run is not None]
    return sorted(names, key=lambda name: (name not in found.better, found.is_secondary(name)))


def advice_on_doubt(found: Difference) -> Block:
    """Say how to decide whether a run that only the new spec has shows a new fault."""
    in_doubt = (c.name for c in found.properties if c.trend is Trend.UNKNOWN and c.failures and c.failures.added)
    if found.outcome is not Outcome.UNKNOWN or (name := next(in_doubt, None)) is None:
        return ""
    selecting = "If you know that the new runs fail only for the old reason, select the other properties with"
    return Lines(
        [
            f"To decide, repair the old fault of {name} in both specs, and compare them again.",
            Hint(command=f"{selecting} --only", python=f"{selecting} only="),
        ]
    )


def other_violations(found: Difference, shown: str | None) -> Block:
    """Name the properties that the new spec violates, other than the one whose run is ``shown``."""
    changes = [change for change in found.counterexamples if change.name != shown]
    if not changes:
        return ""
    others = [change.name + " (by its old definition)" * change.holds_only_as_restated for change in changes]
    first, which = changes[0].name, "its run" if len(changes) == 1 else "the run of the first"
    return Hint(
        f"{'The new spec also violates' if shown else 'Both specs violate'} {listed(others)}",
        command=f"To see {which}, add --property {first}",
        python=f'To see {which}, print result.text("{first}")',
    )


def other_runs(found: DiffRecord, *, failing: str | None, healed: str | None) -> Iterator[Details]:
    """Yield the runs of the other properties, folded away."""
    for change in found.counterexamples:
        if change.name != failing:
            part, statement = found.part_with(change.new), "the old definition of " * change.holds_only_as_restated
            blocks = functools.partial(_placed, found, part, failing_run, change.name)
            yield Details(f"The counterexample to {statement}{change.name}", blocks)
    for name in healed_names(found):
        if name != healed:
            blocks = functools.partial(_placed, found, found.part_with(found[name].old), healed_run, name)
            gain = "is no longer certain to violate" if found[name].gains_success else "no longer violates"
            yield Details(f"A run that {gain} {name}", blocks)


def _placed(found: DiffRecord, part: Difference, run: Callable[..., Iterator[Block]], name: str) -> Iterator[Block]:
    return run(part, name, lead=f"This run is {found.where(part)}." if part.place.scope else "")


def notes(found: Difference) -> Iterator[Block]:
    """Yield the changes that a notebook's cells have made, and the warnings that are not in the headline."""
    changes = dict.fromkeys([*found.old.background.changes, *found.new.background.changes])
    yield changes_in_force(list(changes))
    yield warning_lines(warning for warning in found.warnings if warning.code is not ResultCode.NO_EFFECT)
    if found.lost_actions and not adds_an_error(found):
        yield f"If {listed(found.lost_actions)} need not happen any more, say so with m.excuse in the new spec."


def _side(side: str, name: str, verdict: Verdict, *, verbose: bool) -> str:
    states = counted(verdict.coverage.distinct_states, "state") if verbose else ""
    about = "; ".join(filter(None, [states, subject_beside(name, verdict)]))
    return with_subject(f"{side}: {instance_text(name, verdict.changed_parameters)}", about)


def subject_beside(name: str, verdict: Verdict) -> str:
    """Return what a side models, unless its ``name`` is the path of its file, which says as much."""
    return "" if name.partition(".py:")[1] or name.endswith(".py") else verdict.background.about


def below_headline(found: DiffRecord) -> Iterator[Block]:
    """Yield the sentence on the sets that were compared, and the command for the one that decides."""
    if found.broken_scopes:
        yield _repetition(found.broken_scopes[0].command)
    yield extent(found)
    if found.drawn is not None and found.drawn.notable:
        yield _repetition(found.drawn.place.command)


def _repetition(command: str) -> Lines:
    """A comment's reader copies the whole block of code, so there it has only the command."""
    one_line = Code(f"To repeat it: {command}")
    return Lines([Only(~Medium.COMMENT, [one_line]), Only(Medium.COMMENT, ["To repeat it:", Code(command)])])


def _counts_of_draws(found: DiffRecord, told: list[Fact]) -> Iterator[Block]:
    if found.draws is None or found.counts is None or found.counts.sets <= 1:
        return
    headings, rows = property_table(found.counts)
    if rows:
        yield Lines([f"This table counts {costed_sets(found)}:", Table(headings, rows)])
        yield Lines(list(examples(found.counts, found.where, told=told)))


def _scope_table(found: Difference, *, verbose: bool) -> Table:
    rows = []
    for part in found.scopes:
        if part.place.scope is not None:
            states = [f"{side.coverage.distinct_states:,}" for side in (part.old, part.new) if verbose]
            rows.append((part.place.scope.name, *states, effect_in_scope(part)))
    return Table(("configuration", *(("old states", "new states") if verbose else ()), "result"), rows)


def _scope(found: Difference, part: Difference) -> str:
    if part.place.scope is None or len(found.scopes) == 1:
        return ""
    if part.place.command:
        return f"At {format_values(part.point)}:"
    values = format_values(part.new.changed_parameters)
    return f"In the configuration {part.place.scope.name!r}, at {values}:" if values else "At the default values:"


def _properties(found: Difference) -> Iterator[Block]:
    rows: list[_Row] = []
    for change in found.notable:
        rows += _rows(change, change.described(healed=f"fixed{how_far_fixed(found, change.name)}"))
    verdicts = (
        each for c in found.notable for each in (c.old, c.new, c.old_statement, c.new_statement) if each is not None
    )
    legend = meaning_of_vacuous(verdict for verdict in verdicts if verdict.outcome is Outcome.VACUOUS)
    is_any_vacuous = any(Status(Outcome.VACUOUS.value) in row for row in rows)
    yield Lines([Table(("property", "old", "new", "change"), rows), legend if is_any_vacuous else ""])
    told = {change.name for change in found.notable}
    told.update(name for name, *_ in (property_table(found.counts)[1] if found.counts else ()))
    others = [change.latest for change in found.properties if change.name not in told]
    yield Lines([holding_text(others, " in both specs", are_others=bool(told))])


def _rows(change: PropertyChange, description: str) -> list[_Row]:
    """A property with two definitions has a row for each. The ``description`` is beside the verdict that counts."""
    if change.old_statement is None:
        return [(change.name, _status(change.old), _status(change.new), description)]
    does_old_count = change.old_statement.outcome is change.latest.outcome
    on_old, on_new = (description, "") if does_old_count else ("by the old definition", description)
    return [
        (change.name, _status(change.old), _status(change.old_statement), on_old),
        ("... as redefined", "-", _status(change.new_statement), on_new),
    ]


def _status(verdict: PropertyVerdict | None) -> Status | str:
    return "-" if verdict is None else Status(verdict.outcome.value)
