"""Plots of a comparison as self-contained SVG files."""

from collections.abc import Mapping, Sequence
from fractions import Fraction
from html import escape
from pathlib import Path

from gangproof.placements.figures import placements as figures
from gangproof.runtime.files import OutputKind, check_outputs, make_directory, write_files
from reference.cluster import PODS, Cluster, Placement
from solver_placement.comparison.results import Comparison

_FILES = ("gap.svg", "utilisation.svg", "nodes.svg")
WIDTH, LABEL, BAR, GAP = 860, 230, 18, 8
COLOURS = ("#4477aa", "#ee6677", "#228833", "#ccbb44", "#66ccee", "#aa3377")
"""Paul Tol's bright scheme, which is colour-blind safe."""

Bars = Sequence[tuple[str, Sequence[tuple[str, Fraction]]]]
"""Rows: a label, and for each bar its series and its value between 0 and 1."""


def check_plots(folder: Path) -> None:
    """Create ``folder``, and raise FileError unless the plots may be written into it."""
    make_directory(folder)
    check_outputs(*((folder / name, OutputKind.PLOT) for name in _FILES))


def write_plots(folder: Path, cluster: Cluster, comparison: Comparison) -> list[Path]:
    """Write ``gap.svg``, ``utilisation.svg`` and ``nodes.svg`` into an existing ``folder``."""
    placements = {
        p.name + " (INVALID)" * (not p.is_valid): p.placement for p in comparison.policies if not p.own_optimum
    }
    placements["optimal"] = comparison.shown_solution.placement
    gaps = [(p.name, [("gap", p.gap)]) for p in comparison.policies if p.is_valid]
    gaps.append(("optimal", [("gap", comparison.shown_solution.gap)]))
    allocations = {p.name: p.metrics.allocation for p in comparison.policies if p.metrics is not None}
    allocations["optimal"] = comparison.shown_metrics.allocation
    types = sorted({t for shares in allocations.values() for t in shares if t != PODS})
    used = [(name, [(t, shares[t]) for t in types]) for name, shares in allocations.items()]
    plots = (
        bars("Gap to the bound, in the first objective that has one", gaps),
        bars("Allocated share of node capacity", used),
        node_picture(cluster, placements),
    )
    files = [folder / name for name in _FILES]
    write_files(dict(zip(files, plots, strict=True)), OutputKind.PLOT)
    return files


def svg_document(title: str, height: int, body: Sequence[str]) -> str:
    """Return these elements on a white page, under a title."""
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
        'font-family="sans-serif" font-size="12" role="img">'
    )
    title_lines = [
        f"<title>{escape(title)}</title>",
        f'<rect width="{WIDTH}" height="{height}" fill="white"/>',
        f'<text x="8" y="20" font-size="15">{escape(title)}</text>',
    ]
    return "\n".join([head, *title_lines, *body, "</svg>"]) + "\n"


def bars(title: str, rows: Bars) -> str:
    """Draw horizontal bars with their values, in one colour for each series."""
    series = list(dict.fromkeys(name for _, values in rows for name, _ in values))
    body, y = [], 36
    if len(series) > 1:
        for i, name in enumerate(series):
            x = LABEL + i * 110
            body.append(f'<rect x="{x}" y="{y - 10}" width="10" height="10" fill="{COLOURS[i % len(COLOURS)]}"/>')
            body.append(f'<text x="{x + 14}" y="{y}">{escape(name)}</text>')
        y += 14
    room = WIDTH - LABEL - 70
    for label, values in rows:
        middle = y + (BAR * len(values)) // 2 + 4
        body.append(f'<text x="{LABEL - 8}" y="{middle}" text-anchor="end">{escape(label)}</text>')
        for name, value in values:
            length = int(room * min(max(value, Fraction(0)), Fraction(1)))
            colour = COLOURS[series.index(name) % len(COLOURS)]
            body.append(f'<rect x="{LABEL}" y="{y}" width="{length}" height="{BAR - 3}" fill="{colour}"/>')
            body.append(f'<text x="{LABEL + length + 5}" y="{y + 12}">{float(value * 100):.1f} %</text>')
            y += BAR
        y += GAP
    return svg_document(title, y + 8, body)


def node_picture(cluster: Cluster, placements: Mapping[str, Placement]) -> str:
    """Draw the nodes under each policy, as a notebook does."""
    return figures.node_picture(cluster, placements)
