"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.composite.state")
class Child(Sort):
    """A PodGroup with the gang policy below the root. They are evaluated in this order."""


@shared_with("specs.composite.state")
class Middle(Sort):
    """A CompositePodGroup between the root and some leaf groups, of any level; it is placed where the root is."""


@shared_with("specs.composite.state")
class Rack(Sort):
    """A topology domain of a leaf group."""


@shared_with("specs.composite.state")
class Block(Sort):
    """A topology domain of the root: some racks."""


@shared_with("specs.composite.state")
class Outcome(enum.Enum):
    """The result of a block in the current cycle."""

    UNTRIED = 0
    TRYING = 1
    FEASIBLE = 2
    INFEASIBLE = 3
