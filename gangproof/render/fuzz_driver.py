"""The test of a driver as text."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.api.drivers.failures import Failure
from gangproof.api.drivers.vocabulary import call_text
from gangproof.api.fuzz_driver import FuzzedDriver
from gangproof.render.explain import explanation_text
from gangproof.render.text import WIDTH, counted, paragraph, table

_MAX_ROWS = 40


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
    if not result:
        return f"VACUOUS: {result.driver} reported no step and no state after any of {inputs}, so nothing was compared."
    compared = f"{counted(result.steps, 'step')} of the scheduler and {counted(result.observations, 'observed state')}"
    return f"PASSED: {result.driver} follows {result.spec} for {scope}. The spec allows {compared}."


def main_table(result: FuzzedDriver) -> tuple[tuple[str, ...], list[tuple[str, ...]]]:
    """Return the head and the rows of the failing run, or else of the actions covered."""
    if not result.failure:
        return ("action", "taken"), [(name, f"{count:,}") for name, count in result.covered.items() if count]
    rows: list[tuple[str, ...]] = [
        (str(number), call_text(each.input), ", ".join(map(call_text, each.steps)))
        for number, each in enumerate(result.failure.exchanges, 1)
    ]
    if len(rows) > _MAX_ROWS:
        rows[10 : 10 - _MAX_ROWS] = [("...", "", "")]
    return ("#", "input", "steps of the scheduler"), rows


def cause(failure: Failure) -> str:
    """Return the guard or the property with its values, or ""."""
    if failure.guard:
        return explanation_text(None, None, failure.guard, "there")
    return failure.trace.evidence.text(WIDTH) if failure.trace and failure.trace.evidence else ""


def notes(result: FuzzedDriver) -> Iterator[str]:
    """Yield the limits of the answer."""
    if result.is_replay:
        return
    if failure := result.failure:
        if not failure.repeats:
            yield "These inputs do not always fail. The scheduler depends on chance, on timing or on an earlier run."
        elif not failure.is_minimal:
            yield "The run is not shrunk completely."
        return
    if never := [name for name, count in result.covered.items() if not count]:
        yield f"Never taken: {', '.join(never)}."
    if result.unobserved:
        yield f"Unobserved: {', '.join(result.unobserved)}."
    if result and not result.has_urgent:
        yield "The driver names no urgent actions, so a scheduler that stops too early passes too."


def driver_text(result: FuzzedDriver) -> str:
    """Return the outcome, and the failing run or the actions covered."""
    (first, *log), (head, rows) = headline(result).splitlines(), main_table(result)
    # A step is not broken across lines.
    glued = [[cell.replace(", ", ",\0").replace("),\0", "), ") for cell in row] for row in rows]
    parts = [
        "\n".join([paragraph(first, indent="  "), *log]),
        table(head, glued).replace("\0", " ") if rows else "",
        cause(result.failure) if result.failure else "",
        *map(paragraph, notes(result)),
    ]
    return "\n\n".join(filter(None, parts))
