"""Draws clusters as SVG: panels with a bar for each node, queue or gang. Placements and runs of specs both use it.

A drawing needs no style sheet and no library. Text is wrapped and never cut.
"""

import colorsys
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from html import escape
from typing import Final

from gangproof.output.lettering import FONT_SIZE, printable, text_width, wrapped
from gangproof.output.picture_width import width_limit
from model.scene import PodState

COLOURS: Final = ("#2a6fbb", "#d9730d", "#1d8a6a", "#8e44ad", "#c2477f", "#7d8c1a", "#1aa3c4", "#6b4e2e", "#27306b")
GREY: Final = "#9aa3af"
RED: Final = "#b3261e"
BLUE: Final = "#1d5ca6"
INK: Final = "#1c2430"
_SOFT, _BORDER, _CHANGED = "#566170", "#c5ccd6", "#fff3cd"
_PAGE, _PAD, _LINE, _BAR, _PROFILE = 1080, 8, 15, 16, 70
_MAX_LABEL, _MAX_BAR, _MAX_NOTE, _MAX_UNIT, _MIN_PANEL = 150, 130, 185, 20, 224


@dataclass(frozen=True, slots=True)
class Segment:
    """``count`` pods of ``size`` units."""

    colour: str
    size: int = 1
    count: int = 1
    state: PodState = PodState.RUNNING


@dataclass(frozen=True, slots=True)
class Row:
    """A bar in a frame of ``capacity`` units, with the segments that are ``beside`` it.

    All rows with the same ``unit`` have one scale.
    """

    label: str
    capacity: int | None
    segments: tuple[Segment, ...]
    note: str = ""
    beside: tuple[Segment, ...] = ()
    unit: str = ""
    colour: str = INK
    is_changed: bool = False
    is_violated: bool = False

    @property
    def length(self) -> int:
        """The units of the frame, or of its contents if they are more."""
        return max(self.capacity or 0, units(self.segments))


@dataclass(frozen=True, slots=True)
class Profile:
    """Many nodes as columns: each percentage of usage, with the nodes that have it."""

    columns: tuple[tuple[int, tuple[str, ...]], ...]


@dataclass(frozen=True, slots=True)
class Text:
    """A paragraph."""

    text: str
    colour: str = _SOFT
    is_bold: bool = False
    is_changed: bool = False


@dataclass(frozen=True, slots=True)
class Panel:
    """One cluster. ``colour`` highlights its title and border."""

    title: str
    caption: Sequence[str]
    parts: Sequence[Row | Profile | Text]
    colour: str | None = None


def colours() -> Iterator[str]:
    """Yield a different colour for each gang: the palette, and then hues that are a golden angle apart."""
    yield from COLOURS
    for number in itertools.count():
        parts = colorsys.hls_to_rgb((0.13 + 0.381966 * number) % 1, 0.28 + 0.11 * (number % 3), 0.6)
        yield "#" + bytes(round(255 * each) for each in parts).hex()


def units(segments: Sequence[Segment]) -> int:
    """Return the total size."""
    return sum(each.size * each.count for each in segments)


def draw(
    title: str,
    panels: Sequence[Panel],
    legend: Sequence[tuple[Segment, str]] = (),
    heading: Sequence[Text] = (),
    columns: int | None = None,
) -> str:
    """Return an SVG document with the panels in a grid. ``title`` is for screen readers."""
    rows = [part for panel in panels for part in panel.parts if isinstance(part, Row)]
    layout, canvas = _Layout(rows), _Canvas()
    if columns is None:
        grid_rows = -(-len(panels) // max(_PAGE // (layout.width + _PAD), 2))
        columns = -(-len(panels) // grid_rows) if panels else 1
    if limit := width_limit.get():
        columns = min(columns, max(limit // (layout.width + _PAD), 1))
    width = max(columns * (layout.width + _PAD) + _PAD, 480)
    y = _PAD
    for each in heading:
        y = canvas.text(_PAD, y, width - 2 * _PAD, each) + 4
    for first in range(0, len(panels), columns):
        y = _panels(canvas, layout, panels[first : first + columns], y) + _PAD
    height = _legend(canvas, legend, rows, y, width) + _PAD
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        f'font-family="sans-serif" font-size="{FONT_SIZE}" role="img"><title>{escape(printable(title))}</title>\n'
        f'<rect width="{width}" height="{height}" fill="#fff"/>\n' + "\n".join(canvas.parts) + "\n</svg>\n"
    )


class _Layout:
    """The widths that all panels share, and the pixels of each unit."""

    def __init__(self, rows: Sequence[Row]) -> None:
        longest: dict[str, int] = {}
        for row in rows:
            longest[row.unit] = max(longest.get(row.unit, 1), row.length + units(row.beside))
        self.scales = {unit: min(_MAX_UNIT, _MAX_BAR / length) for unit, length in longest.items()}
        self.label = min(max((text_width(row.label) for row in rows), default=0), _MAX_LABEL)
        self.bar = round(max((self.scales[unit] * length for unit, length in longest.items()), default=0))
        note = min(max((text_width(row.note) for row in rows), default=0), _MAX_NOTE)
        self.width = max(self.label + self.bar + note + 4 * _PAD, _MIN_PANEL) if rows else 300


@dataclass(slots=True)
class _Canvas:
    parts: list[str] = field(default_factory=list)

    def box(self, x: float, y: float, width: float, height: float, style: str, tip: str = "") -> None:
        end = f"><title>{escape(printable(tip))}</title></rect>" if tip else "/>"
        self.parts.append(f'<rect x="{x:.5g}" y="{y}" width="{width:.4g}" height="{height}" {style}{end}')

    def text(self, x: int, y: int, width: int, text: Text) -> int:
        """Write a paragraph below ``y``, and return its bottom."""
        weight = ' font-weight="bold"' if text.is_bold else ""
        for line in wrapped(text.text, width * 7 // 8 if text.is_bold else width):
            if text.is_changed:
                self.box(x - 4, y, width + 8, _LINE, f'fill="{_CHANGED}"')
            self.parts.append(f'<text x="{x}" y="{y + 12}" fill="{text.colour}"{weight}>{escape(line)}</text>')
            y += _LINE
        return y

    def segments(self, x: float, y: int, scale: float, segments: Sequence[Segment]) -> None:
        for each in segments:
            width = each.size * scale
            # Pods that are too narrow to tell apart become one block.
            for block in [width] * each.count if width >= 7 else [width * each.count]:
                gap = min(2, block / 4)
                self._pod(x + gap, y + 2, block - 2 * gap, _BAR - 4, each)
                x += block

    def _pod(self, x: float, y: int, width: float, height: int, pod: Segment) -> None:
        style = {
            PodState.RUNNING: "",
            PodState.PLACEHOLDER: ' fill-opacity=".4"',
            PodState.TENTATIVE: ' fill-opacity=".4" rx="6"',
            PodState.NOMINATED: ' fill-opacity="0" rx="6"',
            PodState.PENDING: ' fill-opacity="0" stroke-dasharray="2"',
        }.get(pod.state, ' fill-opacity=".2"')
        self.box(x, y, width, height, f'fill="{pod.colour}" stroke="{pod.colour}"{style}')
        if pod.state in (PodState.VICTIM, PodState.LEAVING):
            second = f"m0 {height}l{-width:.4g} {-height}" if pod.state is PodState.LEAVING else ""
            path = f"M{x:.5g} {y + height}l{width:.4g} {-height}{second}"
            self.parts.append(f'<path d="{path}" stroke="{pod.colour}" stroke-width="2"/>')


def _panels(canvas: _Canvas, layout: _Layout, panels: Sequence[Panel], top: int) -> int:
    """Draw panels next to each other, and return their bottom."""
    placed = [(2 * _PAD + number * (layout.width + _PAD), panel) for number, panel in enumerate(panels)]
    width, start = layout.width - 2 * _PAD, top
    for x, panel in placed:
        y = canvas.text(x, top + 5, width, Text(panel.title, panel.colour or INK, is_bold=True))
        for line in panel.caption:
            y = canvas.text(x, y, width, Text(line, INK))
        start = max(start, y + 3)
    bottom = start
    for x, panel in placed:
        y = start
        for part in panel.parts:
            if isinstance(part, Row):
                y = _row(canvas, layout, part, x, y)
            elif isinstance(part, Profile):
                y = _profile(canvas, part, x, y, width)
            else:
                y = canvas.text(x, y + 2, width, part) + 1
        bottom = max(bottom, y + 5)
    for x, panel in placed:
        style = f'fill="none" rx="5" stroke="{panel.colour or _BORDER}" stroke-width="{2 if panel.colour else 1}"'
        canvas.box(x - _PAD, top, layout.width, bottom - top, style)
    return bottom


def _row(canvas: _Canvas, layout: _Layout, row: Row, x: int, y: int) -> int:
    scale, left, texts = layout.scales[row.unit], x + layout.label + _PAD, _Canvas()
    note_width = layout.width - layout.label - layout.bar - 4 * _PAD
    bottom = 3 + max(
        y + 2 + _LINE,
        texts.text(x, y + 2, layout.label, Text(row.label, row.colour)),
        texts.text(left + layout.bar + _PAD, y + 2, note_width, Text(row.note, RED if row.is_violated else INK)),
    )
    if row.is_changed or row.is_violated:
        style = f'fill="{_CHANGED if row.is_changed else "none"}" stroke="{RED if row.is_violated else "none"}"'
        canvas.box(x - 4, y, layout.width - _PAD, bottom - y, style)
    if row.capacity:
        canvas.box(left, y + 2, row.capacity * scale, _BAR, f'fill="#fff" stroke="{_SOFT}"')
    canvas.segments(left, y + 2, scale, row.segments)
    canvas.segments(left + row.length * scale + 2, y + 2, scale, row.beside)
    canvas.parts += texts.parts
    return bottom + 2


def _profile(canvas: _Canvas, profile: Profile, x: int, y: int, width: int) -> int:
    scale, before = width / max(sum(len(names) for _, names in profile.columns), 1), 0
    for share, names in profile.columns:
        height, colour = max(_PROFILE * min(share, 100) // 100, 1), RED if share > 100 else COLOURS[0]
        style, tip = f'fill="{colour}" shape-rendering="crispEdges"', f"{share} %: {', '.join(names)}"
        canvas.box(x + before * scale, y + _PROFILE - height, len(names) * scale, height, style, tip)
        before += len(names)
    canvas.box(x, y, width, _PROFILE, f'fill="none" stroke="{_SOFT}"')
    return y + _PROFILE + 2


def _legend(canvas: _Canvas, legend: Sequence[tuple[Segment, str]], rows: Sequence[Row], y: int, width: int) -> int:
    entries: list[tuple[Segment | str, str]] = list(legend)
    if any(row.is_changed for row in rows):
        entries.append((f'fill="{_CHANGED}" stroke="{_BORDER}"', "changed"))
    if any(row.is_violated for row in rows):
        entries.append((f'fill="none" stroke="{RED}"', "part of the violation"))
    x, bottom = _PAD, y
    for symbol, name in entries:
        if x > _PAD and x + 24 + text_width(name) > width - _PAD:
            x, y = _PAD, bottom + 3
        if isinstance(symbol, Segment):
            canvas.segments(x, y, _MAX_UNIT, [symbol])
        else:
            canvas.box(x + 2, y + 2, _MAX_UNIT - 4, _BAR - 4, symbol)
        bottom = max(bottom, canvas.text(x + 24, y, width - x - 24 - _PAD, Text(name)))
        x += text_width(name) + 36
    return bottom
