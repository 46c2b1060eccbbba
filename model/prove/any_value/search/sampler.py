"""Explores some sets of an open program. Their states suggest lemmas, and their runs may violate a claim."""

import random
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import numpy as np

from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Numbers, parameter_of
from model.parameters.ranges.program import OpenProgram
from model.prove.any_value.search.runs import Stepper, initial_states_of
from model.prove.claims import Claim
from model.prove.strengthen.consecution import State
from model.prove.strengthen.samples import States

_RANDOM_SETS: Final = 300
_FIRST_SETS: Final = 16
"""Their states show how many of the others fit in one search."""
_STATES_PER_SEARCH: Final = 12_000
_SMALL_VALUES: Final = (0, 1, 1, 1, 2, 2, 3, 4)
"""Most faults show at small values, where many amounts are equal. Every fourth set has `_LARGER_VALUES` instead."""
_LARGER_VALUES: Final = range(20)
_GREATEST: Final = 2**40
"""No constant of a spec is greater. A product may still overflow here, which only spoils a guess."""
_SHRINKING_WORK: Final = 1.5


class Sampler:
    """Watches ``claims`` in all sets that it explores. ``hits`` has for each claim the sets in which it has failed."""

    def __init__(self, opened: OpenProgram, claims: Sequence[Claim], budget: WorkBudget) -> None:
        self._opened: Final = opened
        self._budget: Final = budget
        self._stepper: Final = Stepper(opened.program, claims, budget)
        self.expressions: Final = self._stepper.expressions
        self._explored: Final[set[Numbers]] = set()
        self.states: States = initial_states_of(opened, [])
        self.hits: Final[dict[str, set[Numbers]]] = {}

    def explore_random_sets(self) -> None:
        """Explore the example of the layout, and sets with small values."""
        sets = [self._opened.nearest, *self._random_sets()]
        self.explore(sets[:_FIRST_SETS])
        fitting = _FIRST_SETS * _STATES_PER_SEARCH // (1 + len(self.states))
        self.explore(sets[_FIRST_SETS:fitting])

    def explore_set_of(self, state: State) -> bool:
        """Explore the set to which ``state`` belongs. Return whether that is a new one."""
        return self.explore([tuple(state[-len(self._opened.cells) :])])

    def explore(self, sets: Iterable[Numbers]) -> bool:
        """Explore those of ``sets`` that are new and in the program's region. Return whether there are any."""
        new = [numbers for numbers in dict.fromkeys(sets) if numbers not in self._explored and self._accepts(numbers)]
        if not new:
            return False
        self._explored.update(new)
        explored = self._stepper.explore(initial_states_of(self._opened, new), _STATES_PER_SEARCH)
        self.states = np.concatenate([self.states, explored.states])
        for name, states in explored.failing.items():
            sets_of_states = np.unique(states[:, -len(self._opened.cells) :], axis=0)
            self.hits.setdefault(name, set()).update(map(tuple, sets_of_states.tolist()))
        return True

    def witness(self, name: str) -> Numbers:
        """A set in which the claim ``name`` fails, as near to the example of the layout as a little work gets."""
        end = self._budget.spent + _SHRINKING_WORK
        while True:
            best = min(self.hits[name], key=self._oddness)
            nearer = [numbers for numbers in self._nearer_sets(best) if self._oddness(numbers) < self._oddness(best)]
            if self._budget.spent > end or not self.explore(nearer):
                return best

    def new_zeros(self, numbers: Numbers) -> int:
        """How many numbers are 0 although their example is not. A gang of no pods can start where no other can."""
        pairs = zip(numbers, self._opened.box.centre, strict=True)
        return sum(value == 0 and example != 0 for value, example in pairs)

    def _oddness(self, numbers: Numbers) -> tuple[int, int, Numbers]:
        return self.new_zeros(numbers), self._opened.box.distance(numbers), numbers

    def _nearer_sets(self, numbers: Numbers) -> Iterator[Numbers]:
        """Move all numbers, those of one parameter, or a single one, some way towards their examples."""
        box = self._opened.box
        names = list(box.ranges)
        of_parameters = [{name for name in names if parameter_of(name) == one} for one in box.point(numbers)]
        for moved in [set(names), *of_parameters, *({name} for name in names)]:
            for move in (_all_the_way, _half_way, _one_step):
                triples = zip(names, numbers, box.centre, strict=True)
                yield tuple(move(value, example) if name in moved else value for name, value, example in triples)

    def _random_sets(self) -> Iterator[Numbers]:
        """A random walk within the region. Independent draws would rarely meet a spec's conditions on sums."""
        chance = random.Random(0)
        current = self._opened.nearest
        for count in range(_RANDOM_SETS):
            values = _LARGER_VALUES if count % 4 == 3 else _SMALL_VALUES
            for _ in range(2 * len(current)):
                place = chance.randrange(len(current))
                other = (*current[:place], chance.choice(values), *current[place + 1 :])
                if self._opened.contains(other):
                    current = other
            yield current

    def _accepts(self, numbers: Numbers) -> bool:
        return max(map(abs, numbers)) <= _GREATEST and self._opened.contains(numbers)


def _all_the_way(_: int, target: int) -> int:
    return target


def _half_way(value: int, target: int) -> int:
    return (value + target) // 2


def _one_step(value: int, target: int) -> int:
    return value + (value < target) - (value > target)
