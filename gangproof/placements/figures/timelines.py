"""Draws a simulation from its log."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

from gangproof.output.canvas import COLOURS, GREY, canvas, label, line_count, to_svg
from reference.cluster import PODS
from reference.cluster.amounts import resource_name

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from reference.simulation.log import Entry

_MAX_JOBS: Final = 40
_MAX_POINTS: Final = 1000
_UNITS: Final = {"days": 86_400_000, "hours": 3_600_000, "minutes": 60_000, "seconds": 1000}
_STATES: Final = {"waiting": GREY, "running": COLOURS[0]}
STATE_AFTER: Final = {"submit": "waiting", "stall": "waiting", "start": "running"}
"""After any other event of a whole job, it has ended or is submitted again at once."""

Series = dict[int, float]
"""A value from each time on, in milliseconds."""


@dataclass(slots=True)
class History:
    """``spans`` are (job, state, start, end). ``allocated`` has the percentage of each resource that pods hold."""

    end: int
    spans: list[tuple[str, str, int, int]] = field(default_factory=list)
    lost: list[tuple[str, int]] = field(default_factory=list)
    counts: dict[str, Series] = field(default_factory=dict)
    allocated: dict[str, Series] = field(default_factory=dict)


def history(log: Sequence[Entry]) -> History:
    """Replay the simulation's own entries. Times count from the first arrival."""
    from reference.simulation.log import SIMULATION

    first_arrival = next((entry.time for entry in log if entry.by == SIMULATION and entry.event == "submit"), 0)
    found = History(log[-1].time - first_arrival if log else 0)
    states: dict[str, tuple[str, int]] = {}
    requests: dict[tuple[str, str], Mapping[str, int]] = {}
    held: dict[Any, Mapping[str, int]] = {}
    capacity, used, counts = Counter[str](), Counter[str](), Counter[str]()
    for entry in (each for each in log if each.by == SIMULATION):
        event, fields, job = entry.event, entry.fields, entry.fields.get("application", "")
        time = max(entry.time - first_arrival, 0)
        if event == "add_node":
            capacity.update(held.setdefault(fields["node"], fields["capacity"]))
        elif event == "remove_node":
            capacity.subtract(held.pop(fields["node"], {}))
        elif event == "allocate":
            used.update(held.setdefault(fields["pod"], requests[job, fields["task_group"]]))
        elif "pod" in fields:
            used.subtract(held.pop(fields["pod"], {}))
        elif job:
            requests.update({(job, group["name"]): group["pod"] for group in fields.get("task_groups", ())})
            if before := states.pop(job, None):
                found.spans.append((job, *before, time))
                counts[before[0]] -= 1
            if state := STATE_AFTER.get(event):
                states[job] = state, time
                counts[state] += 1
            elif event not in ("finish", "suspend"):
                found.lost.append((job, time))
            for name in _STATES:
                found.counts.setdefault(name, {})[time] = counts[name]
        for name in used.keys() - {PODS}:
            found.allocated.setdefault(name, {})[time] = 100 * used[name] / capacity[name] if capacity[name] else 0
    found.spans += [(job, *state, found.end) for job, state in states.items()]
    return found


def time_unit(longest: int) -> tuple[str, int]:
    """Return the unit of an axis of times, and its length in milliseconds."""
    return next((each for each in _UNITS.items() if longest >= 3 * each[1]), ("seconds", 1000))


def timeline(log: Sequence[Entry], system: str) -> str | None:
    """Draw a bar for each job, or the number of jobs if there are many, above the utilisation."""
    found = history(log)
    jobs = list(dict.fromkeys(span[0] for span in sorted(found.spans, key=lambda span: span[2])))
    if not jobs:
        return None
    title, unit = time_unit(found.end)
    height = max(0.17 * len(jobs) * line_count(jobs), 0.6) + 0.3 if len(jobs) <= _MAX_JOBS else 2.0
    with canvas(height + 2.1) as figure:
        top, bottom = figure.subplots(2, sharex=True, height_ratios=[height, 1.6])
        if len(jobs) <= _MAX_JOBS:
            _gantt(top, found, jobs, unit)
        else:
            for name, colour in zip(_STATES, (COLOURS[1], COLOURS[0]), strict=True):
                _steps(top, found.counts[name], found.end, unit, label=name, color=colour)
            top.set_ylabel("jobs")
        for number, (name, series) in enumerate(sorted(found.allocated.items())):
            colour = COLOURS[number % len(COLOURS)]
            _steps(
                bottom, series, found.end, unit, label=label(resource_name(name, system or "kubernetes")), color=colour
            )
        bottom.set(xlabel=f"{title} since the first arrival", ylabel="% allocated", ylim=(0, 105))
        for axes in (top, bottom):
            axes.legend(loc="upper left", bbox_to_anchor=(1, 1))
        return to_svg(figure)


def _gantt(axes: Axes, found: History, jobs: list[str], unit: int) -> None:
    for state, colour in _STATES.items():
        if spans := [(jobs.index(job), start, end) for job, each, start, end in found.spans if each == state]:
            widths, starts = [(end - start) / unit for _, start, end in spans], [span[1] / unit for span in spans]
            axes.barh([span[0] for span in spans], widths, 0.75, starts, color=colour, label=state)
    if found.lost:
        times, rows = [time / unit for _, time in found.lost], [jobs.index(job) for job, _ in found.lost]
        axes.plot(times, rows, "x", color="#b3261e", label="failed or rejected", clip_on=False)
    axes.set_yticks(range(len(jobs)), list(map(label, jobs)), fontsize=8)
    axes.set_ylim(len(jobs) - 0.5, -0.5)


def _steps(axes: Axes, series: Series, end: int, unit: int, **style: Any) -> None:
    """Draw a step function. Of a long one, draw the lowest and highest value in each interval."""
    points = list(series.items())
    if (size := 2 * len(points) // _MAX_POINTS) > 2:
        parts = (points[start : start + size] for start in range(0, len(points), size))
        points = sorted({points[-1], *(pick(part, key=lambda p: p[1]) for part in parts for pick in (min, max))})
    points = [(0, 0), *points, (end, points[-1][1])]
    axes.step([time / unit for time, _ in points], [value for _, value in points], where="post", **style)
