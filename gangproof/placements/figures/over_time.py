"""Draws the runs of several policies on the same jobs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

import numpy as np

from gangproof.output.canvas import COLOURS, GREY, canvas, label, line_count, to_svg
from gangproof.placements.figures.timelines import time_unit

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from reference.simulation.jobs import TrackedJob

Runs = Sequence[tuple[str, Sequence["TrackedJob"]]]

_MAX_BARS: Final = 25
_POINTS: Final = 400
_LINES: Final = ("#4477aa", "#ee6677", "#228833", "#ccbb44", "#66ccee", "#aa3377", "#000000")
"""Paul Tol's bright scheme, which suits thin lines."""


def timelines(runs: Runs, note: str) -> str | None:
    """Draw a panel for each policy: a bar for each job, or the number of jobs if there are many."""
    count = max(len(jobs) for _, jobs in runs)
    if not count:
        return None
    start = min(job.job.arrival for _, jobs in runs for job in jobs)
    end = max(max(job.ended or 0, job.started or 0, job.job.arrival, start + 1) for _, jobs in runs for job in jobs)
    title, unit = time_unit(end - start)
    height = 0.25 + 0.15 * line_count((name for name, _ in runs), 60)
    if count <= _MAX_BARS:
        height += max(0.13 * count * line_count(job.name for _, jobs in runs for job in jobs), 0.5)
    else:
        height += 0.75
    with canvas(height * len(runs) + 0.5) as figure:
        panels = figure.subplots(len(runs), sharex=True, sharey=count > _MAX_BARS, squeeze=False)[:, 0]
        for axes, (name, jobs) in zip(panels, runs, strict=True):
            (_bars if count <= _MAX_BARS else _counts)(axes, jobs, start, end, unit)
            axes.set_title(label(name, 60))
        panels[0].legend(loc="upper left", bbox_to_anchor=(1, 1))
        panels[-1].set(xlabel=f"{title} since the first arrival{note}", xlim=(0, (end - start) / unit))
        return to_svg(figure)


def _spans(jobs: Sequence[TrackedJob], start: int, end: int) -> tuple[np.ndarray, np.ndarray]:
    """Return when jobs are present and when they run, as the rows: job number, and two times since ``start``."""
    present = [(n, job.job.arrival, end + 1 if job.ended is None else job.ended) for n, job in enumerate(jobs)]
    running = [(n, *span) for n, job in enumerate(jobs) for span in job.running_spans(end + 1)]
    origin = np.array([0.0, start, start])
    return (np.reshape(present, (-1, 3)) - origin).T, (np.reshape(running, (-1, 3)) - origin).T


def _bars(axes: Axes, jobs: Sequence[TrackedJob], start: int, end: int, unit: int) -> None:
    present, running = _spans(jobs, start, end)
    for (rows, starts, ends), colour, name in ((present, GREY, "waiting"), (running, COLOURS[0], "running")):
        axes.barh(rows, (ends - starts) / unit, 0.75, starts / unit, color=colour, label=name)
    axes.set_yticks(range(len(jobs)), [label(job.name) for job in jobs], fontsize=7)
    axes.set_ylim(len(jobs) - 0.5, -0.5)


def _counts(axes: Axes, jobs: Sequence[TrackedJob], start: int, end: int, unit: int) -> None:
    grid = np.linspace(0, end - start, _POINTS)
    present, running = (
        np.searchsorted(np.sort(starts), grid, side="right") - np.searchsorted(np.sort(ends), grid, side="right")
        for _, starts, ends in _spans(jobs, start, end)
    )
    layers = running, present - running
    axes.stackplot(grid / unit, *layers, labels=("running", "waiting"), colors=(COLOURS[0], GREY), linewidth=0)
    axes.set_ylabel("jobs")


def waits(runs: Runs, note: str) -> str | None:
    """Draw the cumulative distribution of waits. A curve stays below 100 % if jobs never start."""
    found = [np.sort([j.started - j.job.arrival for j in jobs if j.started is not None]) for _, jobs in runs]
    if not (longest := max((int(each[-1]) for each in found if len(each)), default=0)):
        return None
    title, unit = time_unit(longest)
    shortest = max(min(each[each > 0][0] for each in found if each.any()), longest / 10**4)
    grid = np.geomspace(shortest / 2, longest * 1.5, _POINTS)
    with canvas(max(3.0, 0.2 * len(runs) * line_count(name for name, _ in runs) + 0.6)) as figure:
        axes = figure.subplots()
        for number, ((name, jobs), each) in enumerate(zip(runs, found, strict=True)):
            shares = 100 * np.searchsorted(each, grid, side="right") / max(len(jobs), 1)
            never = f" ({len(jobs) - len(each):,} never start)" if len(each) < len(jobs) else ""
            colour, dashes = _LINES[number % len(_LINES)], ("-", "--", ":")[number % 3]
            axes.step(grid / unit, shares, where="post", color=colour, linestyle=dashes, label=label(name + never))
        axes.set(xscale="log", xlabel=f"wait, {title}{note}", ylabel="% of jobs started", ylim=(0, 102))
        axes.locator_params("x", subs=(1, 3))
        axes.xaxis.set_major_formatter("{x:g}")
        axes.xaxis.set_minor_formatter("")
        # Matplotlib would not collect a label that begins with an underscore.
        axes.legend(axes.lines, [str(each.get_label()) for each in axes.lines], loc="upper left", bbox_to_anchor=(1, 1))
        return to_svg(figure)
