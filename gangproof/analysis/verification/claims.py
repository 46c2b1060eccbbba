"""What a gang asks for and holds, in the form in which the counting arguments of bounds.py use it.

For example, a gang with a driver that is bound and 4 workers that wait has one `Claim`. It asks for 4 pods of one
`Shape`, and keeps the driver meanwhile.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from gangproof.analysis.verification.quotas import Quota
from reference.cluster import (
    Constraints,
    InterPodConstraints,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)


@dataclass(eq=False)
class Shape:
    """Pods that the filters cannot tell apart. ``neighbours`` is None if no rule between pods concerns them."""

    request: Resources
    constraints: Constraints
    neighbours: InterPodConstraints | None


@dataclass(eq=False)
class Claim:
    """The pods that a gang asks for, as a count of each shape, and the bound pods that it keeps meanwhile."""

    name: str
    asks: list[tuple[Shape, int]]
    bound: Sequence[RunningPod]
    quotas: tuple[Quota, ...]
    held: Sequence[tuple[Shape, int]] = ()
    """Pods that it has on nodes which are not known."""

    @cached_property
    def size(self) -> Resources:
        """The sum of all its pods."""
        return total(
            [
                *(shape.request * count for shape, count in (*self.asks, *self.held)),
                *(pod.resources for pod in self.bound),
            ]
        )


class Taken(NamedTuple):
    """The most that a claim takes from a supply, and what the smallest pod that it asks for takes."""

    whole: int
    smallest: int


def replacement(pod: RunningPod) -> TaskGroup:
    """Return a bound pod as the request that replaces it after an eviction."""
    return TaskGroup(pod.name, 1, pod.resources.without_pods(), pod.constraints, neighbours=pod.neighbours)
