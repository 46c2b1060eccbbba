"""Draws a sweep as a heat map."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from gangproof.output.canvas import WIDTH, canvas, label, line_count, to_svg

if TYPE_CHECKING:
    from gangproof.designs.sweeps.points import Point
    from gangproof.designs.sweeps.record import SweepRecord

_COLOURS: Final = {
    "holds": "#77aadd",
    "violated": "#ee8866",
    "vacuous": "#eedd88",
    "unknown": "#bbbbbb",
    "invalid": "#e8e8e8",
}
_MAX_LABELLED_COLUMNS: Final = 10


def heat_map(sweep: SweepRecord) -> str:
    """Columns are the values of the last axis, and rows combine the others. A darker cell has more states."""
    down, across = sweep.grid.axes[:-1], sweep.grid.axes[-1:]
    columns = len(sweep.grid.values[across[0]]) if across else 1
    rows, largest = len(sweep.points) // columns, math.log1p(max(1, *(p.distinct_states for p in sweep.points)))

    def values(point: Point, names: Sequence[str]) -> str:
        return ", ".join(point.parameters[name] for name in names)

    row_names = [values(each, down) for each in sweep.points[::columns]]
    column_names = [values(each, across) for each in sweep.points[:columns]]
    height = max(min(0.45 * rows, 14), 0.16 * rows * line_count(row_names, 20))
    height += 0.85 + 0.15 * line_count(column_names, 12)
    with canvas(height, min(1.05 * columns + 2.5, WIDTH)) as figure:
        from matplotlib.colors import to_rgba
        from matplotlib.patches import Patch

        axes = figure.subplots()
        fills = [
            to_rgba(_COLOURS[p.verdict], 0.4 + 0.6 * math.log1p(p.distinct_states) / largest) for p in sweep.points
        ]
        grid = [fills[start : start + columns] for start in range(0, len(fills), columns)]
        axes.pcolormesh(
            [x - 0.5 for x in range(columns + 1)], [y - 0.5 for y in range(rows + 1)], grid, edgecolors="white"
        )
        for number, point in enumerate(sweep.points if columns <= _MAX_LABELLED_COLUMNS and rows <= 32 else ()):
            text = (
                f"{point.verdict.upper()}\n{point.states_text} states" if point.states_text else point.verdict.upper()
            )
            axes.text(number % columns, number // columns, text, ha="center", va="center", fontsize=8)
        axes.set_xticks(range(columns), [label(name, 12) for name in column_names])
        axes.set_yticks(range(rows), [label(name, 20) for name in row_names])
        axes.set(xlabel=", ".join(across), ylabel=", ".join(down), ylim=(rows - 0.5, -0.5))
        axes.tick_params(length=0)
        axes.spines[:].set_visible(False)
        seen = [name for name in _COLOURS if any(point.verdict == name for point in sweep.points)]
        figure.legend([Patch(color=_COLOURS[name]) for name in seen], seen, loc="outside right upper")
        return to_svg(figure)
