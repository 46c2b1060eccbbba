"""A sweep as a self-contained SVG: a cell for each point, with its verdict and its number of states."""

import math
from collections.abc import Sequence
from html import escape
from typing import Final

from gangproof.designs.sweeps.grid import Grid, assignments_of
from gangproof.designs.sweeps.points import Point

_FILL: Final = {
    "holds": "#bbccee",
    "violated": "#ee8866",
    "vacuous": "#eeeebb",
    "unknown": "#dddddd",
    "invalid": "#fff",
}
_LETTER, _ROW, _TOP = 8, 52, 62
_LEGEND: Final = "Number and bar: distinct states; the bar is logarithmic."


def plot(spec: str, grid: Grid, points: Sequence[Point]) -> str:
    """Columns are the values of the last axis, rows combine the others. ``points`` are in the grid's order."""
    down, across = grid.axes[:-1], grid.axes[-1:]
    columns = len(grid.values[across[0]]) if across else 1

    def label(point: Point, names: Sequence[str]) -> str:
        return " ".join(assignments_of({name: point.parameters[name] for name in names}))

    title = f"{spec} {label(points[0], [name for name in grid.values if name not in grid.axes])}".strip()
    left = 16 + _LETTER * max(len(label(point, down)) for point in points)
    wide = _LETTER * max(12, *(len(label(point, across)) + 1 for point in points))
    width = max(left + columns * wide, (_LETTER + 1) * len(title), _LETTER * len(_LEGEND)) + 8
    height = _TOP + _ROW * (len(points) // columns) + 28
    largest = math.log1p(max(1, *(point.distinct_states for point in points)))
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        f'font-family="sans-serif" font-size="12" role="img"><title>{escape(title)}</title>',
        f'<rect width="{width}" height="{height}" fill="white"/>',
        f'<text x="8" y="24" font-size="15">{escape(title)}</text>',
        f'<text x="8" y="{height - 10}">{_LEGEND}</text>',
    ]
    for number, point in enumerate(points):
        row, column = divmod(number, columns)
        x, y = left + column * wide, _TOP + row * _ROW
        if row == 0:
            parts.append(f'<text x="{x + 6}" y="{y - 8}">{escape(label(point, across))}</text>')
        if column == 0:
            parts.append(f'<text x="8" y="{y + 29}">{escape(label(point, down))}</text>')
        bar = round((wide - 15) * math.log1p(point.distinct_states) / largest)
        parts.append(
            f'<g transform="translate({x} {y})"><title>{escape(point.reason or point.verdict)}</title>'
            f'<rect width="{wide - 3}" height="{_ROW - 3}" fill="{_FILL[point.verdict]}" stroke="#999"/>'
            f'<text x="6" y="17" font-weight="bold">{point.verdict}</text>'
            f'<text x="6" y="33">{point.states_text}</text>'
            f'<rect x="6" y="39" width="{bar}" height="4" fill="#333"/></g>'
        )
    return "\n".join([*parts, "</svg>\n"])
