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
from typing import Final, Protocol

from model.language import Cell
from model.language.terms.types import domain_type
from model.parameters.ranges.circuit import Circuit, Sets
from model.parameters.ranges.graph import Edge
from model.parameters.ranges.outcomes import Outcomes
from model.semantics import Semantics

type _Options = Sequence[tuple[int, Sets]]
"""States that the follower can go to, each with the sets at which it can."""
type _Pair = tuple[int, frozenset[int]]


class SymbolicSide:
    """The steps of ``own``, as a plain diff sees them: the call, and then the cells that ``other`` has too."""

    def __init__(self, own: Outcomes, other: Outcomes) -> None:
        self.graph: Final = own.search.graph
        self.program: Final = own.opened.program
        self.lowered: Final = {instance.number: instance for instance in self.program.instances}
        """The program lacks the instances that can never fire."""
        self.machine: Final = own.opened.machine
        cells, others = _cells_by_name(own), _cells_by_name(other)
        shared = [cells[key] for key in sorted(cells.keys() & others.keys())]
        self._printers: Final = {
            number: functools.cache(functools.partial(self.machine.show, cell.variable.domain))
            for number, cell in shared
        }
        semantics = Semantics(self.machine)
        self.calls: Final = [
            (call.action.name, *(value for _, value in semantics.arguments(call)[: len(call.action.parameters)]))
            for call in semantics.instances
        ]
        self._observations: Final[dict[int, Hashable]] = {}

    def starts(self) -> Iterator[tuple[Hashable, int, Sets]]:
        """Yield what is observed of each initial state, the state, and the sets that have it."""
        return ((self._observe(state), state, sets) for state, sets in self.graph.initial.items())

    def label(self, step: Edge) -> Hashable:
        """What is observed of a step."""
        return self.calls[step.instance], self._observe(step.other)

    def _observe(self, state: int) -> Hashable:
        """Values are compared as they are printed, because the specs need not share their enums."""
        if state not in self._observations:
            texts = [show(self.graph.value_of(number, state)) for number, show in self._printers.items()]
            self._observations[state] = "\n".join(texts)
        return self._observations[state]


def _cells_by_name(outcomes: Outcomes) -> dict[tuple[str, str], tuple[int, Cell]]:
    """Cells correspond if they have one name and one kind of type. The numbers of the box are left out."""
    machine = outcomes.opened.machine
    cells = enumerate(machine.cells()[: -len(outcomes.opened.cells)])
    return {
        (machine.show_cell(cell), type(domain_type(cell.variable.domain)).__name__): (number, cell)
        for number, cell in cells
    }


class RunFilter(Protocol):
    """Says which runs of the leader a `RunSearch` is for."""

    sees_idle_steps: bool
    """Otherwise both sides take only steps that change their state."""

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        """The sets at which such a run may go through this pair."""

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        """The sets at which the follower, which has come this far, lacks something of such a run."""


class AnyRun:
    """The `RunFilter` for any run that the follower cannot follow."""

    sees_idle_steps = True

    def __init__(self, circuit: Circuit) -> None:
        self._circuit: Final = circuit

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        return self._circuit.true

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        return self._circuit.false


class RunSearch:
    """Searches for runs of ``leader`` that ``follower`` lacks."""

    def __init__(self, leader: SymbolicSide, follower: SymbolicSide, watch: RunFilter) -> None:
        self._leader: Final = leader
        self._follower: Final = follower
        self._watch: Final = watch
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
            return _by_observation(step for state in states for step in self._steps(self._follower, state))

        while self._waiting:
            turn = list(self._waiting)
            for state, followers in turn:
                # A set needs only one such run.
                if (sets := self._waiting.pop((state, followers)) & ~self._found) != self._none:
                    for observation, after, taking in self._steps(self._leader, state):
                        self._arrive(after, sets & taking, steps_from(followers).get(observation, ()))
        return self._found

    def _steps(self, side: SymbolicSide, state: int) -> Iterator[tuple[Hashable, int, Sets]]:
        steps = side.graph.steps(state) if self._watch.sees_idle_steps else side.graph.successors[state]
        return ((side.label(step), step.other, step.sets) for step in steps)

    def _arrive(self, state: int, sets: Sets, options: _Options) -> None:
        """At ``sets`` the leader goes to ``state``, and the follower has these ``options``."""
        self._diagrams.count_step()
        for followers, part in self._divided(sets, options).items():
            pair = (state, followers)
            fresh = part & self._watch.matters(*pair) & ~self._reached.get(pair, self._none)
            if not followers:
                self._found |= fresh
            elif fresh != self._none:
                self._diagrams.count_item()
                self._found |= fresh & self._watch.is_new(*pair)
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
