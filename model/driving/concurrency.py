"""Finds how many gangs a driver has had at the same time, so that the answer of a test claims no more.

A driver is the user's adapter to the scheduler under test. It may decline an input. One with room for a single gang
still applies every input at some time:

    submit(app1)   applied    no other gang is active
    submit(app2)   declined   one other gang is active
    finish(app1)   applied
    submit(app2)   applied    no other gang is active

No two gangs ever meet, so a test with seven gangs has only tested one, seven times over. To notice this, we count the
other active gangs at each arrival. A driver has a `ConcurrencyLimit` if it keeps declining arrivals at a count at which
it has never applied one. The same is done for every sort of the spec, such as nodes.

- An input is an *arrival* if the cells of its first argument still have their initial values.
- An element is *active* if its cells have left their initial values, and it is not finished: an action is enabled for
  it, or its cells change later in the run.

The result only narrows what a passed test claims. It never makes a run fail.
"""

import functools
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from model.conform.tracking import least_state
from model.driving.runs import DriverRun
from model.driving.vocabulary import Vocabulary
from model.language import Machine
from model.results.wording import plural_of

_MIN_REFUSALS: Final = 10
"""Refusals in fewer runs may only have come at a bad time."""
_CACHED_STATES: Final = 20_000
"""As many states as the tracker keeps."""


class ConcurrencyLimit(NamedTuple):
    """The driver has had at ``most`` so many elements of a ``sort`` at once, because it declines ``action`` then."""

    sort: str
    most: int
    action: str

    def is_exceeded_in(self, machine: Machine) -> bool:
        """Whether ``machine`` has more elements than the driver has had at once."""
        sizes = [len(elements.names) for sort, elements in machine.sorts.items() if sort.__name__ == self.sort]
        return any(size > self.most for size in sizes)

    @property
    def declined(self) -> str:
        """The inputs in words, such as ``submit beside another App``."""
        others = f"another {self.sort}" if self.most == 1 else f"{self.most} other {plural_of(self.sort)}"
        return f"{self.action} beside {others}"


class _Refusal(NamedTuple):
    """The driver has declined an arrival by ``action`` while so many other elements of the ``sort`` were active."""

    sort: str
    others: int
    action: str


@dataclass
class Arrivals:
    """The arrivals of one run, or of many."""

    most_others: Counter[str] = field(default_factory=Counter)
    """For each sort, the most other elements that were active when an arrival was applied."""
    refusals: Counter[_Refusal] = field(default_factory=Counter)
    """The number of runs with each refusal."""

    def include(self, other: Arrivals) -> None:
        """Add the arrivals of another run or search."""
        self.most_others |= other.most_others  # the maximum for each sort
        self.refusals += other.refusals

    def limits(self) -> list[ConcurrencyLimit]:
        """Return the limit of each sort that has one."""
        never_applied: defaultdict[str, list[_Refusal]] = defaultdict(list)
        for refusal in self.refusals.elements():
            if refusal.others > self.most_others[refusal.sort]:
                never_applied[refusal.sort].append(refusal)
        return [
            # The arriving element counts too. The action is that of the refusal with the fewest others.
            ConcurrencyLimit(sort, most=self.most_others[sort] + 1, action=min(refusals).action)
            for sort, refusals in never_applied.items()
            if len(refusals) >= _MIN_REFUSALS
        ]


class ConcurrencyMeter:
    """Finds the arrivals in runs at one set of sizes. A state is one integer, in which each cell has some bits."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._tracker: Final = vocabulary.tracker
        self._sorts: Final = vocabulary.machine.sorts
        self._bits: Final[defaultdict[str, defaultdict[object, int]]] = defaultdict(lambda: defaultdict(int))
        """By the names of a sort and of an element, the bits of all cells that have the element as an index."""
        for cell, bits in self._tracker.cell_bits:
            for sort, index in zip(cell.variable.sorts, cell.indices, strict=True):
                if sort in self._sorts:
                    element = self._sorts[sort].names[index]
                    self._bits[sort.__name__][element] |= bits
        self._sort_of: Final = {element: sort for sort, elements in self._bits.items() for element in elements}
        self._with_a_step: Final = functools.lru_cache(_CACHED_STATES)(self._elements_with_a_step)

    def arrivals(self, run: DriverRun) -> Arrivals:
        """Return the arrivals of a run that has ended. Where the spec may be in several states, one stands for all."""
        arrivals = Arrivals()
        attempts = run.evidence.attempts
        if not attempts:
            return arrivals
        first = least_state(attempts[0].candidates)
        last = least_state(run.candidates)
        for call, candidates, is_applied in attempts:
            element = call[1] if len(call) > 1 else None
            sort = self._sort_of.get(element)
            state = least_state(candidates)
            if sort is None or _differ(state, first, self._bits[sort][element]):
                continue  # it is no arrival
            others = self._count_active(sort, first=first, now=state, last=last)
            if is_applied:
                arrivals.most_others[sort] = max(arrivals.most_others[sort], others)
            else:
                arrivals.refusals[_Refusal(sort, others, action=str(call[0]))] = 1  # once for each run
        return arrivals

    def _count_active(self, sort: str, *, first: int, now: int, last: int) -> int:
        """Count the elements that are active ``now``, in a run from the state ``first`` to the state ``last``."""
        active = 0
        for element, bits in self._bits[sort].items():
            has_begun = _differ(now, first, bits)
            if has_begun and (_differ(now, last, bits) or element in self._with_a_step(now)):
                active += 1
        return active

    def _elements_with_a_step(self, state: int) -> frozenset[str]:
        """Return the elements that are an argument of an enabled action."""
        instances = (self._tracker.semantics.instances[number] for number in self._tracker.targets(state))
        return frozenset(
            self._sorts[symbol.domain].names[value]
            for instance in instances
            for symbol, value in zip(instance.action.symbols, instance.values, strict=True)
            if symbol.domain in self._sorts
        )


def _differ(state: int, other: int, bits: int) -> bool:
    """Whether two states differ in any of these bits."""
    return (state ^ other) & bits != 0
