"""The test of a driver as text."""

from __future__ import annotations

import itertools
from collections.abc import Iterator

from gangproof.designs.blocks import spec_line
from gangproof.designs.drivers.api import FuzzedDriver
from gangproof.designs.drivers.failures import Failure
from gangproof.designs.drivers.untaken import Untaken
from gangproof.designs.drivers.vocabulary import call_text
from gangproof.designs.guards import guard_blocks
from gangproof.output.text import WIDTH, counted, paragraph, table, to_text
from model.results.trace import NamedState, show
from specs._support.subjects import subject_of

_MAX_ROWS = 40
_FEW = 10
_UNTAKEN = {
    Untaken.NOT_REACHED: "not reached by any run",
    Untaken.DECLINED: "declined by the driver",
    Untaken.IMPOSSIBLE: "impossible at these sizes",
}


def headline(result: FuzzedDriver) -> str:
    """Return the outcome in a sentence."""
    inputs = counted(result.inputs, "input")
    scope = (
        f"{inputs} of the saved run"
        if result.is_replay
        else f"{inputs} in {counted(result.runs, 'run')}, seed {result.seed}"
    )
    if result.failure:
        return f"VIOLATED after {scope}: {result.failure.message}"
    if result.reason:
        return f"UNKNOWN: {result.reason}. There was no violation in {scope}."
    if not result.inputs:
        return f"VACUOUS: no input of {result.driver} is possible at the start of {result.spec}."
    if result.missed_goal and (result.steps or result.observations):
        return (
            f"VACUOUS: no run reached the goal of {result.missed_goal}. The scheduler kept stopping where "
            f"{result.missed_action} could have led there. There was no violation in {scope}."
        )
    if not result:
        return f"VACUOUS: {result.driver} reported no step and no state after any of {inputs}, so nothing was compared."
    counts = {"reported step": result.steps, "observed state": result.observations}
    compared = " and ".join(counted(number, noun) for noun, number in counts.items() if number)
    return f"PASSED: {result.driver} follows {result.spec} for {scope}. The spec allows {compared}."


def main_table(result: FuzzedDriver) -> tuple[tuple[str, ...], list[tuple[str, ...]]]:
    """Return the head and the rows of the failing run, or else of the actions covered."""
    if not result.failure:
        return ("action", "taken"), [(name, f"{count:,}") for name, count in result.covered.items() if count]
    rows: list[tuple[str, ...]] = [
        (str(number), call_text(each.input), ", ".join(map(call_text, each.steps)))
        for number, each in enumerate(result.failure.exchanges, 1)
    ]
    last, trace = "steps of the scheduler", result.failure.trace
    if trace and not any(row[2] for row in rows) and [step.call for step in trace.steps] == [row[1] for row in rows]:
        changes = itertools.starmap(_changes, itertools.pairwise([trace.initial, *(s.state for s in trace.steps)]))
        last, rows = "changes in the spec", [(*row[:2], text) for row, text in zip(rows, changes, strict=True)]
    if len(rows) > _MAX_ROWS:
        rows[10 : 10 - _MAX_ROWS] = [("...", "", "")]
    return ("#", "input", last), rows


def _changes(before: NamedState, after: NamedState) -> str:
    return "; ".join(f"{cell}={show(value)}" for cell, value in after.items() if value != before[cell])


def cause(failure: Failure) -> str:
    """Return the cells that differ, the guard or the property with its values, or ""."""
    if failure.differences[1:]:
        return table(("cell", "scheduler", "spec"), failure.differences)
    if failure.guard:
        guards = (failure.guard, *failure.alternatives)
        return "\n\n".join(to_text(guard_blocks(guard, "there")) for guard in guards)
    return failure.trace.evidence.text(WIDTH) if failure.trace and failure.trace.evidence else ""


def notes(result: FuzzedDriver) -> Iterator[str]:
    """Yield the limits of the answer."""
    if result.scopes and not result:
        yield f"The default parameters passed. This answer is for {result.scopes[-1]}."
    if failure := result.failure:
        if not result.runs:
            yield "The driver failed before its first reply. Check that it and its scheduler are installed."
        often = f"These inputs failed in {failure.failed} of {counted(failure.attempts, 'replay')}."
        if not failure.repeats:
            yield f"{often} The scheduler depends on chance, on timing or on an earlier run."
        elif result.is_replay and failure.attempts:
            yield often
        if not failure.is_minimal and not result.is_replay:
            yield "The run is not shrunk completely."
        return
    if result.is_replay:
        if result:
            yield f"These inputs failed in none of {counted(result.replays, 'replay')}."
        return
    if result.missed_goal:
        yield (
            f"To see a run that stops too early, make {result.missed_action} urgent in the driver. If the scheduler "
            f"need not reach that goal, ignore the property {result.missed_goal}."
        )
    if result.outgrown:
        yield (
            f"{result.outgrown:,} of {counted(result.runs, 'run')} ended early, because the spec is too small: "
            f"one needed {result.lacking}."
            + (" Little was tested beyond that point. Try a larger size." if 2 * result.outgrown > result.runs else "")
        )
    for reason, words in _UNTAKEN.items():
        if actions := [name for name, own in result.untaken.items() if own is reason]:
            yield f"Never taken, {words}: {', '.join(actions)}."
    if rare := [name for name, count in result.covered.items() if 0 < count < _FEW]:
        yield f"Hardly tested: {', '.join(rare)}. Try other parameters, or more inputs."
    has_own_actions = result.steps or result.unobserved or result.untaken
    if result.unobserved:
        yield f"Unobserved: {', '.join(result.unobserved)}."
    if result and has_own_actions and not result.has_urgent:
        yield "The driver names no urgent actions, so a scheduler that sometimes stops too early would also pass."
    if result.scopes and result:
        yield (
            "The counts above are for the default parameters. The scheduler also follows the spec with "
            f"{counted(len(result.scopes), 'further set')}, which --json lists. No property was checked there."
        )


def driver_text(result: FuzzedDriver) -> str:
    """Return the outcome, and the failing run or the actions covered."""
    (first, *log), (head, rows) = headline(result).splitlines(), main_table(result)
    # A step is not broken across lines.
    glued = [[cell.replace(", ", ",\0").replace("),\0", "), ") for cell in row] for row in rows]
    parts = [
        "\n".join([paragraph(first, indent="  "), *log]),
        table(head, glued).replace("\0", " ") if rows else "",
        cause(result.failure) if result.failure else "",
        "\n".join(paragraph(note, indent="  ") for note in notes(result)),
        to_text([spec_line(result.machine.name, subject_of(result.machine))]),
    ]
    return "\n\n".join(filter(None, parts))
