"""Finds the sets at which one spec has a run that the other lacks. It is `model.difference.inclusion`, with diagrams.

As there, the search is over pairs: a state of the leader, and the states that the follower can be in after the same
observations. Which states those are depends on the set. If the follower can go to A at the sets ``a`` and to B at the
sets ``b``, then the step leads to {A, B} at ``a & b``, to {A} at ``a & ~b``, and to {B} at ``~a & b``. At the remaining
sets, the follower cannot follow.
"""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final, TypeAlias

from model.language import Cell
from model.language.terms.types import domain_type
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.outcomes import Outcomes
from model.semantics import Semantics

_Options: TypeAlias = "Sequence[tuple[int, Sets]]"
"""States that the follower can go to, each with the sets at which it can."""
_Pair: TypeAlias = tuple[int, frozenset[int]]


class Observed:
    """The steps of ``own``, as a plain diff sees them: the call, and then the cells that ``other`` has too."""

    def __init__(self, own: Outcomes, other: Outcomes) -> None:
        self.graph: Final = own.search.graph
        self._machine: Final = own.opened.machine
        cells, others = _cells_by_name(own), _cells_by_name(other)
        self._shared: Final = [cells[key] for key in sorted(cells.keys() & others.keys())]
        semantics = Semantics(self._machine)
        self._calls: Final = [
            (call.action.name, *(value for _, value in semantics.arguments(call)[: len(call.action.parameters)]))
            for call in semantics.instances
        ]
        self._observations: Final[dict[int, Hashable]] = {}

    def starts(self) -> Iterator[tuple[Hashable, int, Sets]]:
        """Yield what is observed of each initial state, the state, and the sets that have it."""
        return ((self._observe(state), state, sets) for state, sets in self.graph.initial.items())

    def steps(self, state: int) -> Iterator[tuple[Hashable, int, Sets]]:
        """The same for each step from ``state``, also for one that changes nothing."""
        for after, sets, instance in (*self.graph.successors[state], *self.graph.idle_steps.get(state, ())):
            yield (self._calls[instance], self._observe(after)), after, sets

    def _observe(self, state: int) -> Hashable:
        """Values are compared as they are printed, because the specs need not share their enums."""
        if state not in self._observations:
            values = ((cell.variable.domain, self.graph.value_of(number, state)) for number, cell in self._shared)
            self._observations[state] = "\n".join(self._machine.show(domain, raw) for domain, raw in values)
        return self._observations[state]


def _cells_by_name(outcomes: Outcomes) -> dict[tuple[str, str], tuple[int, Cell]]:
    """Cells correspond if they have one name and one kind of type. The numbers of the box are left out."""
    machine = outcomes.opened.machine
    cells = enumerate(machine.cells()[: -len(outcomes.opened.cells)])
    return {
        (machine.show_cell(cell), type(domain_type(cell.variable.domain)).__name__): (number, cell)
        for number, cell in cells
    }


class RunSearch:
    """Searches for runs of ``leader`` that ``follower`` lacks."""

    def __init__(self, leader: Observed, follower: Observed) -> None:
        self._leader: Final = leader
        self._follower: Final = follower
        self._diagrams: Final = leader.graph.diagrams
        self._none: Final = leader.graph.none
        self._found = self._none
        self._reached: Final[dict[_Pair, Sets]] = {}
        self._waiting: Final[dict[_Pair, Sets]] = {}
        """The pairs to go on from, with the sets that have reached them since their last turn."""

    def sets_with_a_run(self, among: Sets) -> Sets:
        """Those of the sets ``among`` at which there is one."""
        starts = _by_observation(self._follower.starts())
        for observation, state, sets in self._leader.starts():
            self._arrive(state, sets & among, starts.get(observation, ()))

        @functools.cache
        def steps_from(states: frozenset[int]) -> dict[Hashable, list[tuple[int, Sets]]]:
            return _by_observation(step for state in states for step in self._follower.steps(state))

        while self._waiting:
            turn = list(self._waiting)
            for state, followers in turn:
                # A set needs only one such run.
                if (sets := self._waiting.pop((state, followers)) & ~self._found) != self._none:
                    for observation, after, taking in self._leader.steps(state):
                        self._arrive(after, sets & taking, steps_from(followers).get(observation, ()))
        return self._found

    def _arrive(self, state: int, sets: Sets, options: _Options) -> None:
        """At ``sets`` the leader goes to ``state``, and the follower has these ``options``."""
        self._diagrams.count_step()
        for followers, part in self._divided(sets, options).items():
            pair = (state, followers)
            if not followers:
                self._found |= part
            elif (fresh := part & ~self._reached.get(pair, self._none)) != self._none:
                self._diagrams.count_item()
                self._reached[pair] = self._reached.get(pair, self._none) | fresh
                self._waiting[pair] = self._waiting.get(pair, self._none) | fresh

    def _divided(self, sets: Sets, options: _Options) -> dict[frozenset[int], Sets]:
        """Divide ``sets`` by the options that they have."""
        parts: dict[frozenset[int], Sets] = {frozenset(): sets}
        for state, having in options:
            finer: dict[frozenset[int], Sets] = {}
            for states, part in parts.items():
                self._diagrams.count_step()
                for key, piece in ((states | {state}, part & having), (states, part & ~having)):
                    if piece != self._none:
                        finer[key] = finer.get(key, self._none) | piece
            parts = finer
        return parts


def _by_observation(steps: Iterable[tuple[Hashable, int, Sets]]) -> dict[Hashable, list[tuple[int, Sets]]]:
    options = defaultdict(list)
    for observation, state, sets in steps:
        options[observation].append((state, sets))
    return options
