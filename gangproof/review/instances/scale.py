"""Real amounts as a few units, such that the same sets of gangs fit a limit together."""

from __future__ import annotations

import enum
import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from fractions import Fraction

from gangproof.text.amounts import show_amount


class Fidelity(enum.Enum):
    """How much a scale keeps, as the reader is told."""

    EXACT = "all ratios are exact"
    SAME_SETS = "sizes are rounded so that the same sets of gangs fit together"
    ROUNDED = "sizes are rounded, and other sets of gangs may fit together than in the cluster"


@dataclass(frozen=True, slots=True)
class Scale:
    """``sizes`` and ``limit`` in units; ``unit`` is the real amount of one."""

    sizes: tuple[int, ...]
    limit: int
    unit: Fraction
    fidelity: Fidelity

    def note(self, resource: str) -> str:
        """The line for the list of what was abstracted."""
        about = "" if self.fidelity is Fidelity.EXACT else "about "
        unit = f"{about}{resource} {show_amount(resource, round(self.unit))}"
        calm = ". All gangs of the instance fit at once, so it says nothing about contention"
        return f"scale: one unit is {unit}; {self.fidelity.value}{calm if sum(self.sizes) <= self.limit else ''}"


def scale(asks: list[int], limit: int, tries: Sequence[int] = (3, 4, 2, 1)) -> Scale:
    """The most faithful scale at which the largest gang has one of ``tries`` units; of equals, the first.

    Exact ratios come first: rounding keeps which gangs fit, but not whether one still fits beside a part of another.
    Three units are the default's first choice: with fewer, two gangs cannot starve each other by halves.
    """
    return min((_at(asks, limit, most) for most in tries), key=lambda each: list(Fidelity).index(each.fidelity))


def _at(asks: list[int], limit: int, most: int) -> Scale:
    unit = Fraction(max(*asks, 1), most)
    sizes = tuple(max(1, -(-ask // unit)) for ask in asks)
    quota = _quota(asks, limit, sizes)
    if quota is None:
        return Scale(sizes, max(1, limit // unit), unit, Fidelity.ROUNDED)
    exact = [units * unit for units in (*sizes, quota)] == [*asks, limit]
    return Scale(sizes, quota, unit, Fidelity.EXACT if exact else Fidelity.SAME_SETS)


def _quota(asks: list[int], limit: int, sizes: tuple[int, ...]) -> int | None:
    """A quota that lets the same sets of gangs through as ``limit`` does, as near to scale as that allows; or None."""
    sets = [s for n in range(1, len(asks) + 1) for s in itertools.combinations(range(len(asks)), n)]
    fitting = [sum(sizes[i] for i in s) for s in sets if sum(asks[i] for i in s) <= limit]
    others = [sum(sizes[i] for i in s) for s in sets if sum(asks[i] for i in s) > limit]
    least = max([1, *fitting])
    most = min(others) - 1 if others else max(sum(sizes), least)
    if most < least:
        return None
    scaled = limit * max(sizes) // max(max(asks), 1)
    return min(max(scaled, least), most)
