"""What new nodes provide and cost."""

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction


@dataclass(frozen=True, slots=True)
class Launches:
    """The new nodes by type, with their resources, the part that no demand uses, and their price if there are prices.

    Resources have Ray's names and units.
    """

    nodes: Mapping[str, int]
    resources: Mapping[str, Fraction]
    idle: Mapping[str, Fraction]
    cost: Fraction | None
