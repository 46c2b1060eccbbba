"""A comparison of policies over time as text."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from fractions import Fraction

from gangproof.api.over_time import ComparedOverTime
from gangproof.render.cluster_simulation import span, unit_for
from gangproof.render.owners import showing_owners
from gangproof.render.placement import caveats_text, release_text
from gangproof.render.text import WIDTH, counted, paragraph, table
from reference.simulation.estimates import Estimate


def over_time_text(result: ComparedOverTime) -> str:
    """Return the table, what it means, and the caveats."""
    with showing_owners(result.display_names):
        # The last column holds figures, which need no room for wrapping.
        figures = table(*columns(result), width=2 * WIDTH)
        parts = [paragraph(headline(result)), figures, "\n".join(map(paragraph, notes(result)))]
        parts.append(caveats_text(result.caveats) if result.caveats else "")
        return "\n\n".join(filter(None, parts)) + release_text(result.release)


def headline(result: ComparedOverTime) -> str:
    """Return what was simulated."""
    jobs, seeds = result.rows[0].samples[0].metrics.submitted, result.seeds
    which = f"seed {seeds[0]}" if len(seeds) == 1 else f"seeds {seeds[0]} to {seeds[-1]}"
    return f"{counted(jobs, 'job')} on {counted(len(result.snapshot.nodes), 'node')}, {which}"


def columns(result: ComparedOverTime) -> tuple[list[str], list[list[str]]]:
    """Return the head and the rows of the table. All times have one unit, so that they compare at a glance."""
    unit, size = _unit(result)
    has_intervals = len(result.seeds) > 1

    def time(ms: float) -> str:
        return f"{ms / size:,.1f}"

    def jobs(count: float) -> str:
        return f"{count:,.1f}".removesuffix(".0")

    cells = {
        f"completion, {unit}": [_cell(row.completion, time) for row in result.rows],
        f"wait, {unit}": [_cell(row.wait, time) for row in result.rows],
        f"p99 wait, {unit}": [_cell(row.p99_wait, time) for row in result.rows],
        "never start": [_cell(row.never_started, jobs, has_margin=False) for row in result.rows],
    }
    stop = any(row.unfinished.mean != row.never_started.mean for row in result.rows)
    if has_intervals or stop or result.status:  # the table must fit in 80 columns
        del cells[f"p99 wait, {unit}"]
    if stop:
        cells["never end"] = [_cell(row.unfinished, jobs, has_margin=False) for row in result.rows]
    if result.status:
        cells["gap, %"] = [_cell(row.gap, lambda share: f"{100 * share:,.1f}") for row in result.rows]
    labels = [row.label for row in result.rows]
    return ["policy", *cells], [list(row) for row in zip(labels, *cells.values(), strict=True)]


def _unit(result: ComparedOverTime) -> tuple[str, int]:
    return unit_for(min((row.completion.mean for row in result.rows if row.completion), default=0) // 10)


def _cell(estimate: Estimate | None, show: Callable[[float], str], *, has_margin: bool = True) -> str:
    if estimate is None:
        return "-"
    margin = f" ± {show(estimate.margin)}" if has_margin and estimate.margin is not None else ""
    return show(float(estimate.mean)) + margin


def notes(result: ComparedOverTime) -> Iterator[str]:
    """Yield how to read the table."""
    if len(result.seeds) > 1:
        yield "Figures are means over the seeds, with 95 % confidence intervals."
    if len({row.unfinished.mean for row in result.rows}) > 1:
        yield "The policies finish different numbers of jobs, and the means leave out the others. Compare with care."
    if (bound := result.completion_bound) is not None:
        yield bound_text(bound, is_proved=result.status == "optimal", unit=_unit(result))
        if any(row.gap is None for row in result.rows):
            yield "A policy has no gap if it finishes other jobs than optimal, or ignores their topology."


def bound_text(bound: Fraction, *, is_proved: bool, unit: tuple[str, int] | None = None) -> str:
    """Return what the gap refers to. ``unit`` is that of the table above it."""
    time = f"{float(bound / unit[1]):,.1f} {unit[0]}" if unit else span(bound)
    if is_proved:
        return f"The gap is to the least mean completion time without preemption, {time}."
    return (
        f"The gap is to a proved bound: without preemption, the mean completion time is at least {time}. "
        "The schedule of optimal is the best found; a larger --time-limit may improve both."
    )
