"""Chooses the layouts in which a proof is tried: the given one, one with more elements, and one with the maps open.

For ``cpu=3,2,1 queue=0,1,1 quota=4,4``, the first has ``cpu`` and ``quota`` open. The second has four jobs and three
queues, with ``queue=0,1,1,2``. The third has three jobs again, in any of the two queues.
"""

import itertools
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Final

from model.language import Machine
from model.language.data.mappings import MappingTable
from model.language.terms.sizes import Term
from model.parameters.budget import WorkBudget
from model.parameters.points import Build, built, value_of
from model.parameters.shape import Shape
from model.parameters.trials import Trials
from model.parameters.tuples import changed
from model.prove.any_value.layouts import Layout, OpenLayout, Values, point_of

_MAX_GROWN: Final = 8
"""Groups of sizes to try, if the spec rejects one more element of every sort."""


class Layouts:
    """The layouts of ``build`` around the numeric parameters ``values``, at which it gives ``machine``."""

    def __init__(self, build: Build, values: Values, machine: Machine, budget: WorkBudget) -> None:
        self._values: Final = values
        self._machine: Final = machine
        self._budget: Final = budget
        self._build: Final = Trials(build, values, machine, budget, derives_defaults=False).brief
        shape = Shape(self._build, values, machine, values)
        self.sizes: Final = shape.sizes
        """The sorts of each size, such as ``jobs`` or ``len(queue)``."""
        others = [name for name in values if name not in self.sizes]
        self._lengths: Final[dict[str, Term]] = {name: length for name in others if (length := shape.length_of(name))}
        self.maps: Final = {name: sort for name in others if (sort := self._target_of(name))}
        """The sort whose positions each map holds."""

    def given(self, wanted: Collection[str], *, with_maps: bool) -> Layout:
        """The given sizes, with the numbers ``wanted`` open. Each element gets its own value if it can."""
        fixed = {*self.sizes} if with_maps else {*self.sizes, *self.maps}
        names = [name for name in self._values if name in wanted and name not in fixed]
        lengths = {name: length for name, length in self._lengths.items() if name in names}
        values = changed(self._values, {}, lengths)
        if built(self._build, values) is None:  # each may be a tuple, but not all together
            values = dict(self._values)
        return Layout(values, tuple(name for name in names if values[name] != ()))

    def with_open_maps(self, given: Layout, wanted: Collection[str]) -> Iterator[Layout]:
        """Yield ``given`` with the maps among ``wanted`` open, if there are any."""
        if maps := [name for name in self.maps if name in wanted and name not in given.open]:
            yield replace(given, open=(*given.open, *maps))

    def larger(self, given: OpenLayout) -> Iterator[Layout]:
        """Yield layouts with one more element of each sort, and then of fewer sorts. The spec may reject them."""
        sizes, lengths = self._ties(given)
        groups = (group for count in range(len(sizes), 0, -1) for group in itertools.combinations(sizes, count))
        usual = given.layout.values
        for group in itertools.islice(groups, _MAX_GROWN):
            values = changed(usual, {size: value_of(size, usual) + 1 for size in group}, lengths)
            grown_sorts = {sort for size in group for sort in sizes[size]}
            for name, sort in self.maps.items():
                before = usual[name]
                if sort in grown_sorts and isinstance(before, tuple) and len(values[name]) == len(before) + 1:
                    values[name] = (*before, given.sorts[sort])  # the new job is in the new queue
            yield replace(given.layout, values=values)

    def _ties(self, given: OpenLayout) -> tuple[dict[str, tuple[str, ...]], dict[str, Term]]:
        """The sorts of each size, and the length of each tuple.

        A size is found by trying one more element, which a spec may reject because the quotas then add up to too much.
        So it is also tried with the least values that the spec accepts.
        """
        usual = given.layout.values
        sizes = dict(self.sizes)
        lengths = {name: length for name, length in self._lengths.items() if isinstance(usual[name], tuple)}
        least = point_of(given.programs[0], given.set_near(dict.fromkeys(given.layout.open, 0), self._budget.deadline))
        shape = Shape(self._build, least, self._machine, least)
        known_sorts = {sort for sorts in sizes.values() for sort in sorts}
        for size, sorts in shape.sizes.items():
            if known_sorts.isdisjoint(sorts):
                sizes[size] = sorts
                lengths |= {name: length for name, length in shape.tied.items() if _follows(length, size)}
        return sizes, lengths

    def _target_of(self, name: str) -> str | None:
        """``name`` is a map if an `m.mapping` has its items, and if the spec rejects a position beyond that sort."""
        value = self._values[name]
        if not isinstance(value, tuple):
            return None
        for table in self._machine.tables:
            if isinstance(table, MappingTable):
                sort = table.sorts[1]
                positions = tuple(target for (_, target), is_mapped in table.values.items() if is_mapped)
                beyond = {**self._values, name: (self._machine.sorts[sort].size, *value[1:])}
                if positions == value and built(self._build, beyond) is None:
                    return sort.__name__
        return None


def _follows(length: Term, size: str) -> bool:
    return length == size or (isinstance(length, tuple) and size in length)
