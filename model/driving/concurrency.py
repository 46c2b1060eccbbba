"""Finds how many elements a driver has had at the same time, so that the answer claims no more.

A test rig with room for one gang applies every input at some time: it takes ``submit(app2)`` once app1 has finished.
But no two gangs ever meet in it, and a test with seven gangs has only tested one, seven times over.

An input is an *arrival* if the cells of its first argument still have their initial values. Its *company* is the number
of other elements of that sort that are under way. Those have left their initial values, and either an action is enabled
for them or they change later in the run.
A driver has a `ConcurrencyLimit` if it keeps declining arrivals in a company in which it
has never applied one.
"""

import functools
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from model.conform.tracking import least_state
from model.driving.runs import DriverRun
from model.driving.vocabulary import Vocabulary
from model.language import Machine

_OFTEN: Final = 10
"""Refusals in fewer runs may only have come at a bad time."""


class ConcurrencyLimit(NamedTuple):
    """The driver has had at ``most`` so many elements of a ``sort`` at once, because it declines ``action`` then."""

    sort: str
    most: int
    action: str

    def is_exceeded_in(self, machine: Machine) -> bool:
        """Whether ``machine`` has more elements than the driver has had at once."""
        return any(sort.__name__ == self.sort and len(own.names) > self.most for sort, own in machine.sorts.items())

    @property
    def declined(self) -> str:
        """The inputs in words, such as ``submit beside another App``."""
        return f"{self.action} beside {'another' if self.most == 1 else f'{self.most} other elements of'} {self.sort}"


@dataclass
class Arrivals:
    """By sort, the ``largest`` company of an applied arrival. ``declined`` counts the runs with each refusal."""

    largest: Counter[str] = field(default_factory=Counter)
    declined: Counter[ConcurrencyLimit] = field(default_factory=Counter)

    def include(self, other: Arrivals) -> None:
        """Add the arrivals of another run or search."""
        self.largest |= other.largest
        self.declined += other.declined

    def limits(self) -> list[ConcurrencyLimit]:
        """Return the limit of each sort that has one."""
        beyond: defaultdict[str, list[ConcurrencyLimit]] = defaultdict(list)
        for refusal in self.declined.elements():
            if refusal.most > self.largest[refusal.sort]:
                beyond[refusal.sort].append(refusal)
        often = (min(refusals) for refusals in beyond.values() if len(refusals) >= _OFTEN)
        return [refusal._replace(most=self.largest[refusal.sort] + 1) for refusal in often]


class ConcurrencyMeter:
    """Measures the arrivals of runs at one set of sizes."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._tracker: Final = vocabulary.tracker
        self._sorts: Final = vocabulary.machine.sorts
        self._bits: Final[defaultdict[str, defaultdict[object, int]]] = defaultdict(lambda: defaultdict(int))
        """By sort and element, the bits of its cells in a packed state."""
        for cell, bits in self._tracker.cell_bits:
            for sort, index in zip(cell.variable.sorts, cell.indices, strict=True):
                if sort in self._sorts:
                    self._bits[sort.__name__][self._sorts[sort].names[index]] |= bits
        self._sort_of: Final = {element: sort for sort, elements in self._bits.items() for element in elements}
        self._able: Final = functools.lru_cache(20_000)(self._elements_with_a_step)

    def arrivals(self, run: DriverRun) -> Arrivals:
        """Return those of a run that has ended."""
        arrivals = Arrivals()
        attempts = run.evidence.attempts
        if not attempts:
            return arrivals
        first, last = least_state(attempts[0].candidates), least_state(run.candidates)
        for call, candidates, is_applied in attempts:
            subject = call[1] if len(call) > 1 else None
            sort, state = self._sort_of.get(subject), least_state(candidates)
            if sort is None or (state ^ first) & self._bits[sort][subject]:
                continue
            company = sum(
                1
                for element, bits in self._bits[sort].items()
                if (state ^ first) & bits and ((state ^ last) & bits or element in self._able(state))
            )
            if is_applied:
                arrivals.largest[sort] = max(arrivals.largest[sort], company)
            else:
                arrivals.declined[ConcurrencyLimit(sort, company, str(call[0]))] = 1
        return arrivals

    def _elements_with_a_step(self, state: int) -> frozenset[str]:
        instances = (self._tracker.semantics.instances[number] for number in self._tracker.targets(state))
        return frozenset(
            self._sorts[symbol.domain].names[value]
            for instance in instances
            for symbol, value in zip(instance.action.symbols, instance.values, strict=True)
            if symbol.domain in self._sorts
        )
