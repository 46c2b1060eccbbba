"""Draws further sets near those at which the scheduler has done something rare.

Most drawn sets have room for everything, or for nothing. A bug in preemption needs one of the few in which a gang is
evicted, and then usually other values too, such as a third priority. So we note the kinds of reply at each set:

    submit: admit, start                at nearly every set
    finish: admit, preempt, start       at two of twenty

A set with a rare kind of reply is then likely to be drawn again, with other numbers in a few of its parameters.
"""

from collections import Counter
from collections.abc import Collection, Hashable, Iterator
from random import Random
from typing import Final

from model.parameters.draws.nearby import redrawn
from model.parameters.draws.space import Space
from model.parameters.points import Point

_CHANGED_VALUES: Final = 2
"""With more, the new set would seldom keep the rare reply."""


class Guidance:
    """Learns from the sets that have passed."""

    def __init__(self) -> None:
        self._tested: Final[list[tuple[Point, Collection[Hashable]]]] = []
        self._sets_by_reply: Final = Counter[Hashable]()

    def add(self, point: Point, replies: Collection[Hashable]) -> None:
        """Note the kinds of reply at ``point``."""
        if replies:
            self._tested.append((point, replies))
            self._sets_by_reply.update(replies)

    def sets(self, space: Space, random: Random) -> Iterator[Point]:
        """Yield a set near a tested one whenever one is asked for. It may repeat, and is the given one at first."""
        while space.values:
            base = self._rare_set(random) if self._tested else space.given
            values = random.sample(space.values, min(_CHANGED_VALUES, len(space.values)))
            yield redrawn(space, base, values, random)

    def _rare_set(self, random: Random) -> Point:
        """With the square, each kind of reply gets a share that falls with the number of sets that have it."""
        weights = [sum(1 / self._sets_by_reply[reply] ** 2 for reply in replies) for _, replies in self._tested]
        ((point, _),) = random.choices(self._tested, weights)
        return point
