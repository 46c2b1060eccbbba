"""A Gantt chart of a simulation: which job holds which part of each node, over time."""

from __future__ import annotations

import itertools
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Final, NamedTuple

from gangproof.output.canvas import COLOURS, GREY, canvas, label, line_count, to_svg
from gangproof.placements.figures.timelines import STATE_AFTER, time_unit
from gangproof.placements.figures.units import unit_of
from reference.cluster import PODS, VCORE
from reference.manifests.quantity import is_gpu
from reference.simulation.log import SIMULATION

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from reference.simulation import Run
    from reference.simulation.log import Entry

_MAX_NODE_LABELS: Final = 40
_MAX_VECTOR_BARS: Final = 3000
"""More bars are embedded as one image, which keeps the file small."""
_MIN_LETTERS: Final = 12
"""A name is not wrapped into a narrower bar."""
_COLUMNS, _LINES = 100, 34
"""How many characters of a job's label would fill the chart."""


class Bar(NamedTuple):
    """A job holds the amounts from ``low`` to ``high`` of a node. It may hold them without running."""

    job: str
    node: str
    low: int
    high: int
    start: int
    end: int
    is_running: bool


class Occupancy:
    """The bars of one resource. A job gets the lowest amounts of a node that are free, which may take several bars."""

    def __init__(self, log: Iterable[Entry], resource: str, end: int) -> None:
        self.bars: list[Bar] = []
        self.heights: dict[str, int] = {}
        """The capacity of each node."""
        self._resource, self._end = resource, end
        self._open: defaultdict[str, dict[str, list[Bar]]] = defaultdict(dict)
        """By node and job."""
        self._requests: dict[tuple[str, str], int] = {}
        self._pods: dict[int, tuple[str, int]] = {}
        self._held: defaultdict[str, Counter[str]] = defaultdict(Counter)
        """By job and node."""
        self._running: set[str] = set()
        for time, entries in itertools.groupby(log, lambda entry: entry.time):
            jobs = dict.fromkeys([self._apply(entry) for entry in entries if entry.by == SIMULATION])
            changed = [(job, node) for job in jobs for node in self._held[job] if self._has_changed(job, node)]
            for job, node in changed:
                self.bars += (bar._replace(end=time) for bar in self._open[node].pop(job, ()))
            for job, node in changed:
                self._begin(job, node, time)
        self.bars += (bar for jobs in self._open.values() for bars in jobs.values() for bar in bars)

    def _apply(self, entry: Entry) -> str:
        """Count one entry, and return its job."""
        fields = entry.fields
        job: str = fields.get("application", "")
        if entry.event == "add_node":
            node = fields["node"]
            self.heights[node] = max(fields["capacity"].get(self._resource, 0), self.heights.get(node, 0))
        elif entry.event == "allocate":
            node, amount = self._pods[fields["pod"]] = fields["node"], self._requests[job, fields["task_group"]]
            self._held[job][node] += amount
        elif "pod" in fields:
            node, amount = self._pods.pop(fields["pod"])
            self._held[job][node] -= amount
        elif STATE_AFTER.get(entry.event) == "running":
            self._running.add(job)
        else:
            self._running.discard(job)
            for group in fields.get("task_groups", ()):
                self._requests[job, group["name"]] = group["pod"].get(self._resource, 0)
        return job

    def _has_changed(self, job: str, node: str) -> bool:
        bars = self._open[node].get(job, ())
        has_other_state = any(bar.is_running != (job in self._running) for bar in bars)
        return has_other_state or sum(bar.high - bar.low for bar in bars) != self._held[job][node]

    def _begin(self, job: str, node: str, time: int) -> None:
        left, low = self._held[job][node], 0
        taken = sorted((bar.low, bar.high) for bars in self._open[node].values() for bar in bars)
        top = (taken[-1][1] if taken else 0) + left
        for next_low, next_high in (*taken, (top, top)):
            if size := min(next_low - low, left):
                bar = Bar(job, node, low, low + size, time, self._end, job in self._running)
                self._open[node].setdefault(job, []).append(bar)
                self.heights[node] = max(self.heights[node], bar.high)  # a node need not limit pods
                left -= size
            low = next_high


def gantt(run: Run) -> str:
    """Return the chart as SVG. The height is GPUs if the jobs have held any, and otherwise CPUs."""
    held = [name for name, share in run.metrics.allocation.items() if share]
    resource = max(held, key=lambda name: (is_gpu(name), name == VCORE), default=PODS)
    start, end = run.metrics.window
    found = Occupancy(run.log, resource, end)
    (time_title, ms), (title, amount) = time_unit(end), unit_of(resource, "")
    heights = {node: height / amount for node, height in found.heights.items() if height}
    bottoms = dict(zip(heights, itertools.accumulate(heights.values(), initial=0.0), strict=False))
    named = list(heights) if 1 < len(heights) <= _MAX_NODE_LABELS else []
    with canvas(max(5.0, 0.12 * len(named) * line_count(named) + 0.7)) as figure:
        axes = figure.subplots()
        axes.set(xlabel=time_title, ylabel=title, title=label(run.policy, 80))
        axes.set(xlim=(start / ms, max(end, start + 1) / ms), ylim=(0, sum(heights.values()) or 1))
        _draw_bars(axes, found.bars, bottoms, ms, amount)
        if named:
            axes.hlines(list(bottoms.values()), *axes.get_xlim(), color="black", linewidth=0.5)
            middles = [bottoms[node] + height / 2 for node, height in heights.items()]
            axes.secondary_yaxis("right").set_ticks(middles, [label(node) for node in named], fontsize=7)
        return to_svg(figure)


def _draw_bars(axes: Axes, bars: list[Bar], bottoms: Mapping[str, float], ms: int, amount: int) -> None:
    from matplotlib.collections import PolyCollection
    from matplotlib.patches import Patch

    colours = dict(zip(dict.fromkeys(bar.job for bar in bars), itertools.cycle(COLOURS), strict=False))
    character, line, corners = axes.viewLim.width / _COLUMNS, axes.viewLim.height / _LINES, []
    for bar in bars:
        left, right = bar.start / ms, bar.end / ms
        low, high = bottoms[bar.node] + bar.low / amount, bottoms[bar.node] + bar.high / amount
        corners.append([(left, low), (right, low), (right, high), (left, high)])
        letters, lines = int((right - left) / character), int((high - low) / line)
        if lines and letters >= min(len(bar.job), _MIN_LETTERS) and line_count([bar.job], letters) <= lines:
            name = label(bar.job, letters)
            axes.text((left + right) / 2, (low + high) / 2, name, ha="center", va="center", fontsize=7)
    is_dense = len(bars) > _MAX_VECTOR_BARS
    faces = [colours[bar.job] if bar.is_running else GREY for bar in bars]
    edges = "none" if is_dense else "white"
    axes.add_collection(PolyCollection(corners, fc=faces, ec=edges, linewidths=0.4, rasterized=is_dense))
    if GREY in faces:
        waiting = Patch(color=GREY, label="held by a job that does not run")
        axes.legend(handles=[waiting], loc="lower right", bbox_to_anchor=(1, 1))
