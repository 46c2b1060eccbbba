"""The answer of ``sweep``, with its JSON and its CSV."""

import re
import shlex
from collections import Counter
from collections.abc import Iterator

from gangproof.designs.sweeps.figure import heat_map
from gangproof.designs.sweeps.grid import assignments_of
from gangproof.designs.sweeps.points import Point
from gangproof.designs.sweeps.record import SweepRecord
from gangproof.output.document import Block, Code, Figure, Lines, Section, Status, Table
from gangproof.output.json_views import At, View, texts
from gangproof.output.rows import Row
from gangproof.output.spreadsheet import csv_lines
from gangproof.runtime.diagnostic import diagnostics_json
from model.results.covered import in_sets
from model.results.wording import listed, with_subject

_FIGURES = ("verdict", "reason", "distinct_states", "transitions", "depth", "seconds", "complete")
_INTEGER = re.compile(r"-?\d+")

SWEEP = View(
    "SweepAnswer",
    "points has the sets in the order of the grid. verdict is the worst one; reused sets were read from --results.",
    "spec worst.verdict reused points only",
    warnings=At("warnings", texts),
    diagnostics=At("warnings", diagnostics_json),
)


def sweep_blocks(found: SweepRecord, *, symmetry: bool) -> Iterator[Block]:
    """Yield a row for each point, the totals, and the command that checks the worst point."""
    axes = found.grid.axes
    rows = [
        [*(point.parameters[name] for name in axes), Status(point.verdict.upper()), point.states_text, point.reason]
        for point in found.points
    ]
    yield Figure(f"The verdict of {found.spec} by {' and '.join(axes)}", lambda: heat_map(found))
    yield Lines([with_subject(f"spec: {found.spec}", found.about), *headline(found)])
    head = [*axes, "verdict", "states", *(["reason"] if any(point.reason for point in found.points) else [])]
    yield Table(head, [row[: len(head)] for row in rows])
    if found.worst.verdict != "holds":
        command = check_command(found.spec, found.worst, symmetry, found.only)
        yield Section("To see the worst result in full:", [Code(command)])


def headline(found: SweepRecord) -> Iterator[str]:
    """Yield the number of points with each verdict, and what limits those verdicts."""
    verdicts = Counter(point.verdict for point in found.points)
    counts = listed([f"{verdict.upper()} in {count:,}" for verdict, count in verdicts.items()])
    if len(verdicts) == 1 < len(found.points):
        counts = f"{found.worst.verdict.upper()} in all of them"
    reused = f" It reused {found.reused:,} from an earlier sweep." if found.reused else ""
    yield f"The sweep covers {in_sets(len(found.points))}. The verdict is {counts}.{reused}"
    if found.only:
        yield f"Only {', '.join(found.only)} and the built-in checks count."
    if little := sum(point.verdict == "holds" and bool(point.reason) for point in found.points):
        yield f"Little was checked in {in_sets(little)}, as the table explains."


def check_command(spec: str, point: Point, symmetry: bool, only: tuple[str, ...] = ()) -> str:
    """Return the command that checks ``point`` alone."""
    options = ["--symmetry"] if symmetry else []
    options += ["--only", ",".join(only)] if only else []
    return shlex.join(["gangproof", "check", spec, *assignments_of(point.parameters), *options])


def sweep_csv(found: SweepRecord) -> str:
    """Return a row for each point, with its parameters, counts and the verdict of each property."""
    properties = _property_names(found)
    rows = (
        [*p.parameters.values(), *(getattr(p, f) for f in _FIGURES), *map(p.properties.get, properties)]
        for p in found.points
    )
    return "".join(csv_lines([[*found.grid.values, *_FIGURES, *properties], *rows]))


def sweep_rows(found: SweepRecord) -> list[Row]:
    """Return the rows of `sweep_csv`. A parameter is a number if all its values are, and otherwise text."""
    numeric = {name for name, values in found.grid.values.items() if all(map(_INTEGER.fullmatch, values))}
    properties = _property_names(found)
    rows = []
    for point in found.points:
        row: Row = {name: int(value) if name in numeric else value for name, value in point.parameters.items()}
        cells = {figure: getattr(point, figure) for figure in _FIGURES}
        cells |= {name: point.properties.get(name, "") for name in properties}
        for name, value in cells.items():
            row[f"{name}_result" if name in row else name] = value  # a parameter may be called depth
        rows.append(row)
    return rows


def _property_names(found: SweepRecord) -> list[str]:
    return list(dict.fromkeys(name for point in found.points for name in point.properties))
