"""Finds the sets of parameter values at which one spec has a run that another lacks, for many sets at once.

The spec whose runs are searched is the *leader*. The *follower* tries to take the same calls, to states that look the
same. The search is over *pairs*: a state of the leader, and the states that the follower can be in by then. For a
single set, `model.difference.inclusion` does the same.

A value of type `Sets` is a decision diagram that stands for any number of sets, and ``&``, ``|`` and ``~`` combine
them. Each step exists only at some sets, so the follower's states depend on the set. If it can go to A at the sets
``a`` and to B at the sets ``b``, then one step of the leader leads to:

    {A, B}   at a & b
    {A}      at a & ~b
    {B}      at ~a & b
    {}       at the remaining sets, where the follower cannot follow: these are what we look for

A pair is visited again whenever further sets reach it. A `RunFilter` can narrow the search to some runs, such as the
failing ones. The search only says at which sets there is such a run; a diff of one set then finds the run itself.
"""

import functools
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple, Protocol

from model.language import Cell
from model.language.terms.types import domain_type
from model.parameters.ranges.circuit import Circuit, Sets
from model.parameters.ranges.graph import Edge
from model.parameters.ranges.outcomes import Outcomes
from model.semantics import Instance, Semantics

type _Pair = tuple[int, frozenset[int]]


class _Move(NamedTuple):
    """At these ``sets`` a spec can go to the state ``target``, of which the other spec sees the ``observation``."""

    observation: Hashable
    target: int
    sets: Sets


class SymbolicSide:
    """The steps of the spec ``own``, as a diff sees them: the call, and then the cells that ``other`` has too."""

    def __init__(self, own: Outcomes, other: Outcomes) -> None:
        self.graph: Final = own.search.graph
        self.program: Final = own.opened.program
        self.machine: Final = own.opened.machine
        self.lowered: Final = {instance.number: instance for instance in self.program.instances}
        """The compiled form of each instance, an action with its arguments. Those that can never fire have none."""

        semantics = Semantics(self.machine)
        self.calls: Final = [_call_of(semantics, instance) for instance in semantics.instances]
        """For each instance, what identifies it in both specs."""

        cells = _cells_by_name(own)
        shared = [cells[key] for key in sorted(cells.keys() & _cells_by_name(other).keys())]
        self._printers: Final = {
            number: functools.cache(functools.partial(self.machine.show, cell.variable.domain))
            for number, cell in shared
        }
        """For each shared cell, the function that prints its values."""
        self._observations: Final[dict[int, Hashable]] = {}

    def starts(self) -> Iterator[_Move]:
        """Yield a move to each initial state."""
        return (_Move(self._observe(state), state, sets) for state, sets in self.graph.initial.items())

    def label(self, step: Edge) -> Hashable:
        """What is observed of a step."""
        return self.calls[step.instance], self._observe(step.other)

    def _observe(self, state: int) -> Hashable:
        """Values are compared as they are printed, because the specs need not share their enums."""
        if state not in self._observations:
            texts = [show(self.graph.value_of(number, state)) for number, show in self._printers.items()]
            self._observations[state] = "\n".join(texts)
        return self._observations[state]


def _call_of(semantics: Semantics, instance: Instance) -> tuple[str, ...]:
    """Return the action's name and the values of its parameters. The arguments after those are its own choices."""
    parameters = semantics.arguments(instance)[: len(instance.action.parameters)]
    return (instance.action.name, *(value for _, value in parameters))


def _cells_by_name(outcomes: Outcomes) -> dict[tuple[str, str], tuple[int, Cell]]:
    """Cells correspond by name and kind of type. The last cells hold the parameters, and are left out."""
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
    """Searches for runs of ``leader`` that ``follower`` lacks. Each object makes one search."""

    def __init__(self, leader: SymbolicSide, follower: SymbolicSide, run_filter: RunFilter) -> None:
        self._leader: Final = leader
        self._follower: Final = follower
        self._filter: Final = run_filter
        self._diagrams: Final = leader.graph.diagrams
        self._none: Final = leader.graph.none
        self._with_a_run = self._none
        self._reached: Final[dict[_Pair, Sets]] = {}
        self._waiting: Final[dict[_Pair, Sets]] = {}
        """The pairs to go on from, with the sets that have reached them since they were last expanded."""

    def sets_with_a_run(self, among: Sets) -> Sets:
        """Those of the sets ``among`` at which there is such a run."""
        follower_starts = _by_observation(self._follower.starts())
        for start in self._leader.starts():
            self._arrive(start.target, start.sets & among, follower_starts.get(start.observation, ()))

        @functools.cache
        def follower_moves(states: frozenset[int]) -> dict[Hashable, list[_Move]]:
            return _by_observation(move for state in states for move in self._moves(self._follower, state))

        while self._waiting:
            for state, followers in list(self._waiting):
                sets = self._waiting.pop((state, followers)) & ~self._with_a_run  # a set needs only one such run
                if sets == self._none:
                    continue
                for move in self._moves(self._leader, state):
                    self._arrive(move.target, sets & move.sets, follower_moves(followers).get(move.observation, ()))
        return self._with_a_run

    def _moves(self, side: SymbolicSide, state: int) -> Iterator[_Move]:
        steps = side.graph.steps(state) if self._filter.sees_idle_steps else side.graph.successors[state]
        return (_Move(side.label(step), step.other, step.sets) for step in steps)

    def _arrive(self, state: int, sets: Sets, options: Sequence[_Move]) -> None:
        """At ``sets`` the leader goes to ``state``, and the follower has these ``options``."""
        self._diagrams.count_step()  # the counts charge the budget, and raise when it is spent
        for followers, part in self._divided(sets, options).items():
            pair = (state, followers)
            fresh = part & self._filter.matters(state, followers) & ~self._reached.get(pair, self._none)
            if not followers:
                self._with_a_run |= fresh
            elif fresh != self._none:
                self._diagrams.count_item()
                self._with_a_run |= fresh & self._filter.is_new(state, followers)
                self._reached[pair] = self._reached.get(pair, self._none) | fresh
                self._waiting[pair] = self._waiting.get(pair, self._none) | fresh

    def _divided(self, sets: Sets, options: Sequence[_Move]) -> dict[frozenset[int], Sets]:
        """Divide ``sets`` by the states that the follower can go to. Each option splits each part so far in two."""
        parts: dict[frozenset[int], Sets] = {frozenset(): sets}
        for option in options:
            finer: dict[frozenset[int], Sets] = {}
            for states, part in parts.items():
                self._diagrams.count_step()
                with_option = (states | {option.target}, part & option.sets)
                without_option = (states, part & ~option.sets)
                for followers, piece in (with_option, without_option):
                    if piece != self._none:
                        finer[followers] = finer.get(followers, self._none) | piece
            parts = finer
        return parts


def _by_observation(moves: Iterable[_Move]) -> dict[Hashable, list[_Move]]:
    groups = defaultdict(list)
    for move in moves:
        groups[move.observation].append(move)
    return groups
