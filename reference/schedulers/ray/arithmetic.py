"""The arithmetic of resource amounts.

Ray's core counts in ten-thousandths, but its autoscaler uses doubles. On a node with 0.6 CPU, two requests of 0.2 leave
slightly less than 0.2, and a third is refused. ``DOUBLES`` matches Ray bit for bit, and ``EXACT`` counts whole
ten-thousandths. They agree on integers, halves and quarters. Only parsing and scoring depend on the choice.
"""

# float: Ray's autoscaler decides with doubles; EXACT uses floats only in scores

from dataclasses import dataclass
from decimal import Decimal
from typing import Final

Amount = float
"""A double, or under ``EXACT`` an int of ten-thousandths."""


@dataclass(frozen=True, slots=True)
class Arithmetic:
    """A representation of amounts. ``unit`` stands for one CPU, GPU or byte."""

    name: str
    unit: int

    def amount(self, value: int | Decimal) -> Amount | None:
        """Convert ``value``, or return None if it has too many decimals."""
        if self.unit == 1:
            return float(value)
        scaled = value * self.unit
        return int(scaled) if scaled == int(scaled) else None

    def shown(self, amount: Amount) -> float:
        """Convert an amount back to its resource's own unit."""
        return amount / self.unit


DOUBLES: Final = Arithmetic("doubles", 1)
EXACT: Final = Arithmetic("exact", 10_000)
