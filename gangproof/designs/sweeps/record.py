"""The data of a result of ``sweep``, from which its answer and its JSON are written."""

from dataclasses import dataclass

from gangproof.designs.sweeps.grid import Grid
from gangproof.designs.sweeps.points import EXIT_STATUS, Point
from gangproof.runtime.diagnostic import Diagnostic
from specs._support.subjects import subjects_text


@dataclass(frozen=True, slots=True)
class SweepRecord:
    """The verdict at each point of the grid."""

    spec: str
    grid: Grid
    points: tuple[Point, ...]
    reused: int
    warnings: tuple[Diagnostic, ...] = ()
    only: tuple[str, ...] = ()
    """The properties that the option ``only`` asked for."""

    @property
    def worst(self) -> Point:
        """The first of the points with the worst verdict."""
        return min(self.points, key=lambda point: list(EXIT_STATUS).index(point.verdict))

    @property
    def about(self) -> str:
        """What the spec models. A parameter such as ``edition`` makes that differ between the points."""
        return subjects_text(point.about for point in self.points)
