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
    Untaken.NOT_REACHED: "No run reached {actions}. More inputs may get there.",
    Untaken.DECLINED: "The driver declined every {actions}.",
    Untaken.IMPOSSIBLE: "The spec never allows {actions} at {sizes}.",
}


def document(result: DriverRecord, command: Sequence[str], *, verbose: bool = False) -> Iterator[Block]:
    """Yield the outcome, the failing run or the actions covered, and the limits of the answer."""
    sentence, _, log = _headline(result).partition("\n")
    yield Lines([spec_line(result.machine.name, subject_of(result.machine)), Headline(sentence), Code(log)])
    if failure := result.failure:
        yield _run_table(failure)
        yield from cause(failure, verbose=verbose)
        if (trace := failure.trace) and 0 < len(trace) <= _MAX_DRAWN_STEPS:
            yield Details("The run of the spec", lambda: [run_of(trace)])
        yield Lines(list(_notes_on_failure(result, failure)))
    elif result.played:
        yield Lines(list(_notes_on_parting(result, result.played)))
    else:
        yield Lines(list(_notes_on_coverage(result)))
    if verbose:
        yield from _statistics(result)
    else:
        yield Details("What the test sent and compared", lambda: _statistics(result))
    if result.file and command:
        replay = shlex.join([*command, "--replay", result.file])
        yield Section(f"The inputs are saved in {result.file}. To send them again, run:", [Code(replay)])


def cause(failure: Failure, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the cells that differ, or the guard or the property with its values."""
    if failure.differences[1:]:
        yield Table(("variable", "scheduler", "spec"), failure.differences)
    elif failure.guard:
        for guard in (failure.guard, *failure.alternatives):
            why, *details = guard_blocks(guard, "there")
            yield from (why, *details) if verbose or guard.enabled else (why,)
    elif failure.trace and failure.trace.evidence:
        yield from evidence_blocks(_for_code(failure.trace.evidence))


def _for_code(evidence: Evidence) -> Evidence:
    """Name steps by their calls, because the table numbers only inputs. The spec's fairness does not bind code."""
    return replace(evidence, heading=evidence.heading_with_calls or evidence.heading, assumptions=None)


def _statistics(result: DriverRecord) -> Iterator[Block]:
    yield (
        f"The test sent {counted(result.inputs, 'input')} in {counted(result.runs, 'run')}, with seed {result.seed}. "
        f"It compared {counted(result.steps, 'reported step')} and {counted(result.observations, 'observed state')}."
    )
    yield Table(("action", "taken"), [(name, f"{count:,}") for name, count in result.covered.items() if count])


def _headline(result: DriverRecord) -> str:
    where = f" with {format_values(result.changed)}" if result.changed else ""
    if result.failure and result.failure.is_error_in_spec:
        return f"VIOLATED{where}: the spec itself has an error: {result.failure.message}"
    if result.failure and result.played:
        return f"VIOLATED: {result.driver} has the flaw too. It violates {result.sought}{where} in this run."
    if result.failure:
        return f"VIOLATED{where}: {result.failure.message}"
    if result.played and result.played.unshown:
        return f"UNKNOWN: {result.reason}."
    if result.played:
        return f"UNKNOWN: {result.reason}{where}. {_parting(result.played)}"
    if result.reason and result.sought:
        return f"UNKNOWN{where}: {result.reason}."
    if result.reason:
        return f"UNKNOWN{where}: {result.reason}. The test found no violation in {_inputs(result)}."
    return _passed(result) if result.outcome else f"VACUOUS: {_why_vacuous(result, where)}"


def _inputs(result: DriverRecord) -> str:
    inputs = counted(result.inputs, "input")
    return f"{inputs} of the saved run" if result.is_replay else inputs


def _why_vacuous(result: DriverRecord, where: str) -> str:
    if not result.inputs and result.declined:
        return f"{result.driver} declined every input, so nothing was compared."
    if not result.inputs:
        return f"no input of {result.driver} is possible at the start of {result.spec}, so nothing was compared."
    if result.missed_goal and (result.steps or result.observations):
        return (
            f"no run reached the goal of {result.missed_goal}{where}. The scheduler broke no rule, but it kept "
            f"stopping where {result.missed_action} could have led towards that goal."
        )
    if result.has_untested_input:
        return (
            f"{result.driver} declined every {listed_briefly(result.declined)}, so a part of {result.spec} was not "
            "tested. Extend the driver, or test only what it accepts."
        )
    return (
        f"{result.driver} reported no step and no state after any of {_inputs(result)}, so nothing was compared. "
        "Let perform() return the scheduler's steps, or add observed()."
    )


def _passed(result: DriverRecord) -> str:
    # With `sought`, no step was urgent, and no other property was checked.
    claim = f"does not violate {result.sought}" if result.sought else f"follows the spec {result.spec}"
    sentences = [f"PASSED: {result.driver} {claim} for {_inputs(result)}{_sizes(result)}."]
    if result.declined and not result.sought:
        sentences.append(f"The driver declined every {listed_briefly(result.declined)}.")
    if not result.observations:
        sentences.append("No state was compared, because the driver reports none in observed().")
    return " ".join(sentences)


def _sizes(result: DriverRecord) -> str:
    if result.draws and result.draws.sets:
        return f", {_drawn_sets(result.draws)}"
    numbers = {name: value for name, value in result.parameters.items() if isinstance(value, list) or is_numeric(value)}
    if result.scopes or not numbers:
        return ""
    return f", {'with' if result.is_replay else 'only with'} {format_values(numbers)}"


def _drawn_sets(draws: DrawnSets) -> str:
    ranges = " ".join(f"{name}={values}" for name, values in draws.ranges.items())
    return f"in {draws.sets + 1:,} configurations within {ranges}"


def _parting(played: Played) -> str:
    if played.parting_step is not None:
        step = f"step {played.parting_step} of {played.steps} in the counterexample"
        return f"The code does not take {played.parting_call}, which is {step}."
    if played.other_failure:
        return f"The code failed in another way before it got that far: {played.other_failure}"
    return "The code takes the counterexample's steps, but not in the same order or loop."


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
        yield "No run showed the flaw at the sizes of the counterexample."
    elif result.changed and (result.draws or result.scopes):
        yield f"No run failed with the default {listed(list(result.changed))}."
    if result.draws and (unknown := [name for name in result.draws.implied if name in result.changed]):
        advice = "If the scheduler's code assumes a fixed number, give that number as a parameter."
        yield f"The driver does not take {listed(unknown)}. {advice}"
    if failure.first_repeated is not None:
        yield f"From input {failure.first_repeated + 1} on, the run is a loop, which the code repeated {ROUNDS} times."
    if not result.runs:
        yield "The driver failed before its first reply. Check that it and its scheduler are installed."
    often = f"These inputs failed in {failure.failed} of {counted(failure.attempts, 'replay')}."
    if not failure.repeats:
        yield f"{often} The scheduler depends on chance, on timing or on an earlier run."
    elif result.is_replay and failure.attempts:
        yield often
    if not failure.is_minimal and not result.is_replay:
        yield "A shorter run may show the same failure."


def _notes_on_parting(result: DriverRecord, played: Played) -> Iterator[str]:
    if played.unshown:
        yield "Correct code can take the same steps as the flawed spec, so only its state can show the flaw."
        return
    sizes = f", {_drawn_sets(result.draws)}" if result.draws and result.draws.sets else ""
    yield (
        f"This is no proof that the code lacks the flaw. The test sent {_inputs(result)}{sizes}, first near the "
        "counterexample and then at random."
    )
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
            f"{result.outgrown:,} of {counted(result.runs, 'run')} ended early, because the spec is too small. "
            f"For example, one run needed {result.lacking}."
            + (" Little was tested beyond that point. Try a larger size." if 2 * result.outgrown > result.runs else "")
        )
    sizes = "the default sizes" if result.scopes or (result.draws and result.draws.sets) else "these sizes"
    for reason, phrase in _UNTAKEN.items():
        if actions := [name for name, own in result.untaken.items() if own is reason]:
            yield phrase.format(actions=listed(actions), sizes=sizes)
    if rare := [name for name, count in result.covered.items() if 0 < count < _FEW]:
        yield f"{listed(rare)} happened fewer than {_FEW} times. Try other parameters, or more inputs."
    if result.unobserved:
        yield f"The driver does not report {listed(result.unobserved)}, so the test allowed that at any time."
    has_own_actions = result.steps or result.unobserved or result.untaken
    if result.outcome and has_own_actions and not result.has_urgent:
        yield "The driver names no urgent actions, so a scheduler that sometimes stops too early would also pass."
    if result.outcome and result.scopes:
        further = counted(len(result.scopes), "further configuration")
        yield f"The test included {further}, in which it compared steps but checked no property."


def _notes_on_draws(draws: DrawnSets) -> Iterator[str]:
    if draws.fixed:
        yield f"The test did not vary {listed(draws.fixed)}, which the driver does not take."
    if draws.uniform:
        yield f"The driver fails with a list for {listed(draws.uniform)}, so the test used one value for all."
    if draws.skipped:
        yield f"The test skipped {counted(draws.skipped, 'random configuration')}. For example, {draws.why_skipped}"
