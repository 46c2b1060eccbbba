"""The answer of ``fuzz --spec``."""

from __future__ import annotations

import itertools
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from gangproof.designs.blocks import spec_line
from gangproof.designs.drivers.record import DrawnSets, DriverRecord
from gangproof.designs.guards import guard_blocks
from gangproof.output.document import Block, Code, Details, Headline, Lines, Section, Table
from gangproof.output.text import NO_BREAK
from gangproof.runtime.english import counted
from model.driving.failures import Failure
from model.driving.flaws import ROUNDS
from model.driving.untaken import Untaken
from model.driving.vocabulary import call_text
from model.parameters.tuples import is_numeric
from model.results.display.runs import evidence_blocks, run_of
from model.results.trace import Evidence, NamedState, show
from model.results.wording import format_values, listed, listed_briefly
from specs._support.subjects import subject_of

if TYPE_CHECKING:
    from model.driving.playing import Played

_MAX_ROWS: Final = 40
_FEW: Final = 10
_MAX_DRAWN_STEPS: Final = 100
_UNTAKEN: Final = {
    Untaken.NOT_REACHED: "not reached by any run",
    Untaken.DECLINED: "declined by the driver",
    Untaken.IMPOSSIBLE: "impossible at {}",
}


def document(result: DriverRecord, command: Sequence[str]) -> Iterator[Block]:
    """Yield the outcome, the failing run or the actions covered, and the limits of the answer."""
    sentence, _, log = _headline(result).partition("\n")
    yield Lines([Headline(sentence), Code(log)])
    if failure := result.failure:
        yield _run_table(failure)
        yield from cause(failure)
        if (trace := failure.trace) and 0 < len(trace) <= _MAX_DRAWN_STEPS:
            yield Details("The run of the spec", lambda: [run_of(trace)])
        yield Lines(list(_notes_on_failure(result, failure)))
    elif result.played:
        yield Lines(list(_notes_on_parting(result, result.played)))
    else:
        yield Table(("action", "taken"), [(name, f"{count:,}") for name, count in result.covered.items() if count])
        yield Lines(list(_notes_on_coverage(result)))
    yield spec_line(result.machine.name, subject_of(result.machine))
    if result.file and command:
        replay = shlex.join([*command, "--replay", result.file])
        yield Section(f"It is saved in {result.file}. To reproduce:", [Code(replay)])


def cause(failure: Failure) -> Iterator[Block]:
    """Yield the cells that differ, or the guard or the property with its values."""
    if failure.differences[1:]:
        yield Table(("cell", "scheduler", "spec"), failure.differences)
    elif failure.guard:
        for guard in (failure.guard, *failure.alternatives):
            yield from guard_blocks(guard, "there")
    elif failure.trace and failure.trace.evidence:
        yield from evidence_blocks(_for_code(failure.trace.evidence))


def _for_code(evidence: Evidence) -> Evidence:
    """Name steps by their calls, because the table numbers only inputs. The spec's fairness does not bind code."""
    return replace(evidence, heading=evidence.heading_with_calls or evidence.heading, assumptions=None)


def _headline(result: DriverRecord) -> str:
    inputs = counted(result.inputs, "input")
    runs = f"{inputs} in {counted(result.runs, 'run')}, seed {result.seed}"
    scope = f"{inputs} of the saved run" if result.is_replay else runs
    where = f" with {format_values(result.changed)}" if result.changed else ""
    if result.failure and result.failure.is_error_in_spec:
        return f"VIOLATED{where} after {scope}: the spec itself has an error: {result.failure.message}"
    if result.failure and result.played:
        return f"VIOLATED: {result.driver} has the flaw too. It violates {result.sought}{where} in this run."
    if result.failure:
        return f"VIOLATED{where} after {scope}: {result.failure.message}"
    if result.played and result.played.unshown:
        return f"UNKNOWN: {result.reason}."
    if result.played:
        return f"UNKNOWN: {result.reason}{where}. {_parting(result.played)}"
    if result.reason and result.sought:
        return f"UNKNOWN{where}: {result.reason}."
    if result.reason:
        return f"UNKNOWN: {result.reason}{where}. There was no violation in {scope}."
    if not result.inputs and result.declined:
        return f"VACUOUS: {result.driver} declined every input, so nothing was compared."
    if not result.inputs:
        return f"VACUOUS: no input of {result.driver} is possible at the start of {result.spec}."
    if result.missed_goal and (result.steps or result.observations):
        return (
            f"VACUOUS: no run reached the goal of {result.missed_goal}{where}. The scheduler kept stopping where "
            f"{result.missed_action} could have led there. There was no violation in {scope}."
        )
    if result.has_untested_input:
        return (
            f"VACUOUS: {result.driver} declined every {listed_briefly(result.declined)}, so a part of {result.spec} "
            f"was not tested. Extend the driver, or test only what it accepts. There was no violation in {scope}."
        )
    if not result.outcome:
        return f"VACUOUS: {result.driver} reported no step and no state after any of {inputs}, so nothing was compared."
    counts = {"reported step": result.steps, "observed state": result.observations}
    compared = " and ".join(counted(number, noun) for noun, number in counts.items() if number)
    allows = f" The spec allows {compared}." if compared else ""
    if not result.observations:
        allows += " No state was compared, because the driver reports none in observed()."
    if result.sought:  # no step was urgent, and no other property was checked
        return f"PASSED: {result.driver} does not violate {result.sought} for {scope}{_sizes(result)}.{allows}"
    untested = f", but it declined every {listed_briefly(result.declined)}" if result.declined else ""
    return f"PASSED: {result.driver} follows {result.spec} for {scope}{_sizes(result)}{untested}.{allows}"


def _sizes(result: DriverRecord) -> str:
    if result.draws and result.draws.sets:
        return f", {_drawn_sets(result.draws)}"
    numbers = {name: value for name, value in result.parameters.items() if isinstance(value, list) or is_numeric(value)}
    if result.scopes or not numbers:
        return ""
    return f", {'with' if result.is_replay else 'only with'} {format_values(numbers)}"


def _drawn_sets(draws: DrawnSets) -> str:
    ranges = " ".join(f"{name}={values}" for name, values in draws.ranges.items())
    return f"in {draws.sets + 1:,} sets within {ranges}"


def _parting(played: Played) -> str:
    if played.parting_step is not None:
        step = f"step {played.parting_step} of {played.steps}"
        return f"It parts from the counterexample at {step}, and does not take {played.parting_call}."
    if played.other_failure:
        return f"On the way there, it failed in another way: {played.other_failure}"
    return "It takes the counterexample's steps, but not in its order or its loop."


def _run_table(failure: Failure) -> Table:
    def whole(text: str) -> str:
        """A step is not broken across lines."""
        return text.replace(", ", f",{NO_BREAK}")

    rows = [
        (str(number), call_text(exchange.input), ", ".join(whole(call_text(step)) for step in exchange.steps))
        for number, exchange in enumerate(failure.exchanges, 1)
    ]
    last, trace = "steps of the scheduler", failure.trace
    if trace and not any(row[2] for row in rows) and [step.call for step in trace.steps] == [row[1] for row in rows]:
        changes = itertools.starmap(_changes, itertools.pairwise([trace.initial, *(s.state for s in trace.steps)]))
        last = "changes in the spec"
        rows = [(number, call, whole(text)) for (number, call, _), text in zip(rows, changes, strict=True)]
    if len(rows) > _MAX_ROWS:
        rows[10 : 10 - _MAX_ROWS] = [("...", "", "")]
    return Table(("#", "input", last), rows)


def _changes(before: NamedState, after: NamedState) -> str:
    return "; ".join(f"{cell}={show(value)}" for cell, value in after.items() if value != before[cell])


def _notes_on_failure(result: DriverRecord, failure: Failure) -> Iterator[str]:
    if result.played and result.draws:
        yield "No run showed it at the sizes of the counterexample."
    elif result.changed and (result.draws or result.scopes):
        yield f"No run failed with the default {listed(list(result.changed))}."
    if result.draws and (unknown := [name for name in result.draws.implied if name in result.changed]):
        yield f"The driver does not take {listed(unknown)}. If its code has that number, give it as a parameter."
    if failure.first_repeated is not None:
        yield f"The code repeated the inputs from number {failure.first_repeated + 1} on in this way {ROUNDS} times."
    if not result.runs:
        yield "The driver failed before its first reply. Check that it and its scheduler are installed."
    often = f"These inputs failed in {failure.failed} of {counted(failure.attempts, 'replay')}."
    if not failure.repeats:
        yield f"{often} The scheduler depends on chance, on timing or on an earlier run."
    elif result.is_replay and failure.attempts:
        yield often
    if not failure.is_minimal and not result.is_replay:
        yield "The run is not shrunk completely."


def _notes_on_parting(result: DriverRecord, played: Played) -> Iterator[str]:
    if played.unshown:
        yield "Right code can take the same steps as the spec, and write other values. Only its state shows which."
        return
    yield (
        f"This is no proof that the code lacks the flaw. It got {counted(result.inputs, 'input')} in "
        f"{counted(result.runs, 'run')}, first near the counterexample and then at random."
    )
    if result.draws and result.draws.sets:
        yield f"These are {_drawn_sets(result.draws)}."
    if played.other_failure:
        if played.parting_step is not None:
            yield f"Some runs ended early, because they failed in another way: {played.other_failure}"
        yield "Test the driver without the counterexample to see such a run."


def _notes_on_coverage(result: DriverRecord) -> Iterator[str]:
    if result.is_replay:
        if result.outcome:
            yield f"These inputs failed in none of {counted(result.replays, 'replay')}."
        return
    if result.missed_goal:
        yield (
            f"To see a run that stops too early, make {result.missed_action} urgent in the driver. If the scheduler "
            f"need not reach that goal, ignore the property {result.missed_goal}."
        )
    if result.draws:
        yield from _notes_on_draws(result.draws)
    if result.outgrown:
        yield (
            f"{result.outgrown:,} of {counted(result.runs, 'run')} ended early, because the spec is too small: "
            f"one needed {result.lacking}."
            + (" Little was tested beyond that point. Try a larger size." if 2 * result.outgrown > result.runs else "")
        )
    sizes = "the default sizes" if result.scopes or (result.draws and result.draws.sets) else "these sizes"
    for reason, phrase in _UNTAKEN.items():
        if actions := [name for name, own in result.untaken.items() if own is reason]:
            yield f"Never taken, {phrase.format(sizes)}: {', '.join(actions)}."
    if rare := [name for name, count in result.covered.items() if 0 < count < _FEW]:
        yield f"Hardly tested: {', '.join(rare)}. Try other parameters, or more inputs."
    if result.unobserved:
        yield f"Unobserved: {', '.join(result.unobserved)}."
    has_own_actions = result.steps or result.unobserved or result.untaken
    if result.outcome and has_own_actions and not result.has_urgent:
        yield "The driver names no urgent actions, so a scheduler that sometimes stops too early would also pass."
    if result.outcome and result.scopes:
        further = counted(len(result.scopes), "further set")
        yield f"The counts include {further}, which --json lists. No property was checked there."


def _notes_on_draws(draws: DrawnSets) -> Iterator[str]:
    if draws.fixed:
        them = "them" if draws.fixed[1:] else "it"
        yield f"Not varied, because the driver does not take {them}: {', '.join(draws.fixed)}."
    if draws.uniform:
        yield f"The same for all elements, because the driver fails with a list: {', '.join(draws.uniform)}."
    if draws.skipped:
        yield f"Not tested: {counted(draws.skipped, 'drawn set')}. For example, {draws.why_skipped}"
