"""The smaller boxes that the draws fall back to, if a box of small values is too costly.

Many faults need only two parameters to change, and a random set of a large box rarely leaves the others alone.
With ``size=1..3 quota=1..4 limit=1..3`` and a default of 4 for ``quota``, the parts are:

- up to 2: ``size=1..2 quota=1..2 limit=1..2``
- a pair: ``size=1..2 limit=1..2``, with ``quota=4``
"""

import itertools
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from typing import Final

from model.parameters.draws.search import round_robin
from model.parameters.ranges.box import Box, Numbers, parameter_of

LOWEST_TOP: Final = 2
"""With only 1, no two elements would differ."""


@dataclass(frozen=True)
class Parts:
    """The parts of ``whole``, whose centre has the defaults. The parameters ``positions`` always take each value."""

    whole: Box
    positions: Collection[str]

    @property
    def parameters(self) -> list[str]:
        """Those with several values."""
        return list(dict.fromkeys(map(parameter_of, self.whole.open_numbers)))

    def up_to(self, top: int, parameters: Collection[str] | None = None) -> Box:
        """The part in which ``parameters``, or all, go up to ``top``. The others have their defaults."""
        box = self.whole if parameters is None else self.whole.varying(parameters)
        ranges = dict(box.ranges)
        for number in box.open_numbers:
            if parameter_of(number) not in self.positions:
                ranges[number] = range(ranges[number].start, min(ranges[number].stop, top + 1))
        return replace(box, ranges=ranges)

    def widest(self, max_sets: float) -> Box | None:
        """The part up to `LOWEST_TOP` that varies the most parameters, unless even half of them have too many sets."""
        names = sorted(self.parameters, key=lambda name: self.up_to(LOWEST_TOP, [name]).count)
        counts = [count for count in range(len(names), 0, -1) if 2 * count >= len(names)]
        boxes = (self.up_to(LOWEST_TOP, names[:count]) for count in counts)
        return next((box for box in boxes if box.count <= max_sets), None)

    def sets_of_pairs(self) -> Iterator[Numbers]:
        """Yield each set once in which at most two parameters differ from their defaults.

        Those up to `LOWEST_TOP` come first. The pairs take turns, so that two long tables do not use up the budget.
        A single pair is the whole box, of which only that first part is wanted.
        """
        pairs = list(itertools.combinations(self.parameters, 2))
        low = round_robin(*(self.up_to(LOWEST_TOP, pair).in_random_order() for pair in pairs))
        every = round_robin(*(self.whole.varying(pair).in_random_order() for pair in pairs if len(pairs) > 1))
        seen = set()
        for numbers in itertools.chain(low, every):
            if numbers not in seen:
                seen.add(numbers)
                yield numbers
