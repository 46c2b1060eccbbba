"""The box that ``check --draws`` chooses by itself: every small value at the given sizes.

A number goes from 1, or from 0 if the spec declares that, up to 3 or its greatest default. A *position*, which is an
index into a sort, takes each value. Sizes, switches, large numbers such as ``percent=120``, and numbers that the spec's
Python code needs as concrete values stay as they are. The draws first sample this box, and at their end decide it. If
it is too costly, they fall back to its `parts`.

A *pair* is a part in which only two parameters vary. A `Decision` searches one path through the spec's Python code.
"""

import contextlib
import itertools
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

from gangproof.runtime.deadline import OutOfRoom
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.parameters.budget import OutOfWork
from model.parameters.draws.batches import Batch, Suspect
from model.parameters.draws.parts import LOWEST_TOP, Parts
from model.parameters.draws.sampling import Sampler
from model.parameters.draws.search import DrawnSearch
from model.parameters.draws.space import MAX_COUNTED, Space, Value
from model.parameters.points import Point, sizes_of, value_of
from model.parameters.ranges.box import Box, parameter_of
from model.parameters.ranges.deciding import Decision
from model.parameters.ranges.findings import Findings, Summary
from model.parameters.ranges.program import NeedsValues
from model.parameters.ranges.spot_checks import Differs, spot_check
from model.parameters.ranges.symbolic_build import open_or_narrow
from model.parameters.tuples import items_of
from model.results.drawn import SmallValues

_TOP: Final = 3
"""Beyond this, the diagrams of a real design rarely end."""
_TO_OPEN: Final = 8.0
"""In units of `parameters.cost`. A variation of a large design needs half of this."""
_PER_SET_OF_DIAGRAMS: Final = 0.1
"""The diagrams are tried only if one set costs the explorer at most this. A costlier one alone has more states than
they can visit within our budget."""
MAX_STATES: Final = 2_000_000
"""For one search of a box. The budget of the draws has this limit."""


class SmallValueSearch:
    """Searches ``space`` for violations of the properties ``names``, or of all, within the budget of ``search``.

    Call `open`, `samples`, `decide` and, if the box is still not complete, `fall_back`. A part is begun only if its
    estimated cost is at most half of the work that is left, so that the later steps still have some.
    """

    def __init__(self, search: DrawnSearch, space: Space, names: Sequence[str]) -> None:
        self._search: Final = search
        self._names: Final = names
        self._space: Final = space
        self._budget: Final = search.budget
        self._ranges = {value.name: _small_range(space, value) for value in space.values if _is_small(space, value)}
        """The range of each parameter of the whole box. `open` removes those that Python turns out to read."""
        self._sampler: Sampler | None = None
        self._has_tried_to_open = False
        self._reported: Final[set[str]] = set()
        self.decided: SmallValues | None = None
        """The largest box in which every set was searched."""
        self.is_complete = False
        """Whether that is all that was opened."""
        self.doubt: str | None = None
        """A warning, if a spot check has failed."""

    @property
    def ranges(self) -> dict[str, str]:
        """The range of each parameter in the whole box, as on a command line."""
        return _as_text(self._ranges)

    @property
    def opened(self) -> Collection[str]:
        """The parameters that this search varies."""
        return self._sampler.parts.parameters if self._sampler else ()

    def from_zero(self) -> SmallValueSearch:
        """A new search, in which each number starts at 0."""
        return SmallValueSearch(self._search, self._space.widened(), self._names)

    def open(self, work: float) -> None:
        """Open the whole box, unless that has been tried."""
        if not self._has_tried_to_open:
            self._has_tried_to_open = True
            self._ranges = self._open(self._ranges, work)

    def samples(self) -> Iterator[Batch]:
        """Yield the results of the explorer at random sets of the open box, and at those of its pairs."""
        if self._sampler is not None:
            yield from itertools.starmap(self._batch, self._sampler.samples())

    def decide(self, work: float) -> Iterator[Batch]:
        """Decide what ``work`` allows of the whole box, and yield the violations that this meets.

        Measure the costs, secure a part if the whole is at risk, and then try the whole if either engine may finish it.
        """
        end = self._budget.spent + work
        self.open(work)
        if (sampler := self._sampler) is None:
            return
        left = end - self._budget.spent
        # One batch of each program measures the cost of a set.
        if not all(sampler.sample(decision, end - self._budget.spent) for decision in sampler.decisions):
            return
        cost_per_set = sum(decision.cost_per_set for decision in sampler.decisions)
        work_for_whole_box = sampler.work_to_list  # for the explorer, without the sets that it has sampled

        # If the whole box is at risk, first secure the largest part that the explorer is sure to finish.
        if work_for_whole_box > left / 2:
            parts = (sampler.parts.up_to(top) for top in (_TOP, LOWEST_TOP))
            if part := next((box for box in parts if box.count * cost_per_set <= left / 2), None):
                yield from self._decide(sampler, part, end)
        if self.decided is not None and self.decided.top >= _TOP:
            return  # the rest has only the greater values of some defaults

        suits_explorer = work_for_whole_box <= left
        suits_diagrams = cost_per_set <= _PER_SET_OF_DIAGRAMS * len(sampler.decisions)
        if suits_explorer or suits_diagrams:
            yield from self._decide(sampler, sampler.parts.whole, end)

    def fall_back(self, work: float) -> Iterator[Batch]:
        """Search the pairs of parameters. If no box is decided yet, also decide one with fewer parameters."""
        end = self._budget.spent + work
        if self._sampler is None:
            self._open(self._narrower_ranges(), work / 2)
        if (sampler := self._sampler) is None:
            return
        yield from self._pairs(sampler, end=self._budget.spent + (end - self._budget.spent) / 4)
        if self.decided is None and self.doubt is None:
            part = sampler.parts.widest((end - self._budget.spent) / 2 / sampler.cost_per_set_of_a_pair)
            if part is not None:
                yield from self._decide(sampler, part, end)
        if not self.is_complete:
            yield from self._pairs(sampler, end)

    def _narrower_ranges(self) -> dict[str, range]:
        """Ranges that reach only to 2 or the defaults. A 0 often selects a branch in Python, which needs a program."""
        ranges = {}
        for value in self._space.values:
            items = items_of(self._space.given[value.name])
            if value.name in self._ranges and max(items) > 0:
                narrower = range(min(1, *items), max(LOWEST_TOP, *items) + 1)
                ranges[value.name] = self._ranges[value.name] if value.positions_in else narrower
        return ranges

    def _open(self, asked: Mapping[str, range], work: float) -> dict[str, range]:
        """Open the box of the ranges ``asked``, and return those that are left. A parameter in the way stays fixed."""
        ranges = dict(asked)
        build, budget = self._search.finder.build, self._budget
        with contextlib.suppress(OutOfWork, OutOfRoom), budget.limited_to(min(work, _TO_OPEN)):
            while (box := self._box(ranges)).count > 1:
                try:
                    found = open_or_narrow(build, box, budget, self._names)
                except NeedsValues as needs:
                    for name in needs.parameters:
                        del ranges[name]
                    continue
                for numbers in found.rejected:  # a plain build notices if that is a crash
                    self._search.built(self._space.widened().point(box.point(numbers)))
                positions = [value.name for value in self._space.values if value.positions_in]
                self._sampler = Sampler(Parts(box, positions), found, budget)
                break
        return ranges

    def _pairs(self, sampler: Sampler, end: float) -> Iterator[Batch]:
        while self._budget.spent < end and (sample := next(sampler.pairs, None)):
            yield self._batch(*sample)

    def _decide(self, sampler: Sampler, box: Box, end: float) -> Iterator[Batch]:
        is_whole = box is sampler.parts.whole
        decisions = sampler.decisions if is_whole else [decision.within(box) for decision in sampler.decisions]
        is_checked = False
        with contextlib.suppress(OutOfWork, OutOfRoom), self._budget.limited_to(end - self._budget.spent):
            for decision in decisions:
                decision.run(counts_faults=False)
            is_checked = all(decision.findings.is_complete for decision in decisions)
        yield from (self._batch(decision, 0) for decision in decisions)
        sets = sum(decision.findings.sets for decision in decisions)
        if not (is_checked and sets):
            return
        try:
            if sets != box.count and not sampler.rejects_some:
                raise Differs(box.point(box.centre))
            for decision in decisions:
                spot_check(decision.opened, box, decision.findings, self._plain_summary)
        except Differs as difference:
            self.doubt = f"small values are not covered, because {difference}"
            return
        except OutOfRoom:
            return
        self.is_complete = box.count == sampler.parts.whole.count
        self.decided = self._statement(sampler.parts, box, [decision.findings for decision in decisions])

    def _statement(self, parts: Parts, box: Box, findings: Sequence[Findings]) -> SmallValues | None:
        """What an answer may say once ``box`` is decided. Positions alone are no "values from 1 to 3"."""
        space = self._space
        kept = set(parts.parameters).difference(map(parameter_of, box.open_numbers))
        ranges = {parameter_of(number): values for number, values in box.ranges.items()}
        ranges = {name: values for name, values in ranges.items() if name not in kept}
        amounts = [values for name, values in ranges.items() if name not in parts.positions]
        if not amounts:
            return None
        sets = sum(found.sets for found in findings)
        others = [value.name for value in space.values if value.name not in ranges]
        violated = [name for found in findings for name in (*found.witnesses, *found.undecided)]
        if any(found.hidden_deadlock is not None for found in findings):
            violated.append(DEADLOCK_FREE)
        return SmallValues(
            ranges=_as_text(ranges),
            # The interval that the range of every amount covers.
            least=max(values[0] for values in amounts),
            top=min(values[-1] for values in amounts),
            sets=sets,
            rejected=box.count - sets,
            fixed={name: space.given[name] for name in (*others, *space.switches, *space.off, *space.kept)},
            derived=space.derived,
            violated=tuple(dict.fromkeys(violated)),
        )

    def _box(self, ranges: Mapping[str, range]) -> Box:
        given, lengths = self._space.given, self._space.lengths
        parameters: dict[str, range | tuple[range, ...]] = {}
        for name, values in ranges.items():
            parameters[name] = (values,) * value_of(lengths[name], given) if name in lengths else values
        return Box.of(given, parameters, given)

    def _batch(self, decision: Decision, count: int) -> Batch:
        """The violations that ``decision`` has met. ``count`` is the number of sets that were newly sampled."""
        box, widened = decision.opened.box, self._space.widened()
        witnesses = decision.findings.witnesses
        if not self._reported.issuperset(witnesses):
            self._reported.update(witnesses)
            with contextlib.suppress(OutOfRoom):
                decision.move_nearer()
        suspects = [Suspect(name, widened.point(box.point(numbers))) for name, numbers in witnesses.items()]
        hiding = decision.findings.hidden_deadlock
        return Batch(
            count=count,
            sizes=sizes_of(self._search.machine),
            varied=self.opened,
            suspects=suspects,
            hidden_deadlock=None if hiding is None else widened.point(box.point(hiding)),
        )

    def _plain_summary(self, values: Point) -> Summary | None:
        search, point = self._search, {**self._space.given, **values}
        if (machine := search.built(point)) is None:
            return None
        names: Collection[str] = (
            machine.with_parts(self._names) if self._names else [p.name for p in machine.properties]
        )
        found = next(search.finder.visit(machine, point, [*names, *BUILT_IN], MAX_STATES))
        if not found.search.is_complete:
            raise OutOfRoom("the box has too many states")
        return Summary(found.search.states, frozenset(found.violated), frozenset())


def _is_small(space: Space, value: Value) -> bool:
    if value.is_flag:  # a range has only numbers
        return False
    return bool(value.positions_in) or (value.least >= -MAX_COUNTED and space.greatest(value.name) <= MAX_COUNTED)


def _small_range(space: Space, value: Value) -> range:
    if value.positions_in:
        return range(value_of(value.positions_in, space.given))
    return range(value.least, max(_TOP, space.greatest(value.name)) + 1)


def _as_text(ranges: Mapping[str, range]) -> dict[str, str]:
    return {name: f"{values[0]}..{values[-1]}" for name, values in ranges.items()}
