"""Reconstructs traces from the states of a finished search."""

import bisect
import functools
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from model.explore.kernels import context as c
from model.explore.search.budget import Budget
from model.explore.search.events import Occurrence
from model.explore.search.initial import initial_batches
from model.explore.search.levels import StoredState
from model.explore.search.search import Search
from model.explore.search.shard import instances_of, rows_of
from model.explore.symmetry.lift import Lift, LiftedRun
from model.explore.traces.endings import Endings
from model.explore.traces.simplest import MAX_STATES, Level, SimpleRun, Simplest
from model.explore.traces.steps import Steps
from model.lowering.lower import Event
from model.results.trace import Step, Trace, named_state
from model.semantics import Fault, Semantics, State

_MAX_KNOWN = 1 << 18
_LEVELS = 1 << 9
_WINDOW = 1 << 13


@dataclass(frozen=True, slots=True)
class _Followed:
    """A replayed run: its instance numbers, and the state and step that each produced."""

    begin: State
    numbers: list[int]
    states: list[State]
    steps: list[Step]


def _common(some: Sequence[int], others: Sequence[int]) -> int:
    """The length of the common prefix."""
    pairs = enumerate(zip(some, others, strict=False))
    return next((i for i, (a, b) in pairs if a != b), min(len(some), len(others)))


class Recovery:
    """Builds shortest traces for a finished search. Once ``budget`` has no time left, they are not simplified."""

    def __init__(self, search: Search, most_states: int = MAX_STATES, budget: Budget | None = None) -> None:
        self._search = search
        self._most_states = most_states
        self._budget = budget
        # Traces to different violations often share a long prefix.
        self._known: dict[StoredState, tuple[StoredState, int]] = {}
        self._last = _Followed((), [], [], [])
        self._machine = search.program.machine
        self._layout = search.program.layout
        self._semantics = Semantics(self._machine)
        self._blocks = search.scratch()
        self._starts: dict[StoredState, State] = {}

    def simple_trace(
        self, at: Occurrence, event: Event | None = None, most: int | None = None
    ) -> tuple[Trace, Fault | None, str | None]:
        """A shortest trace to ``event``, or to ``at``, that changes few cells.

        Also returns the fault of its last step, if any, and a note if the trace was not fully simplified.
        """
        if self._search.program.canonical is not None:
            found: SimpleRun | str = "--symmetry does not track which cells change"
        elif self.time_out is not None:
            found = self.time_out
        elif not self._most_states:
            found = "no simplification was requested"
        elif event is None:
            found = self._simplest.run_to(at.state)
        else:
            found = self._simplest.run(event, at, most)
        if isinstance(found, str):
            note = f"the trace is shortest, but was not simplified: {found}"
            return *self._ending(self.path(at.state), at), note
        end = Occurrence(found.path[-1][0], found.last)
        return *self._ending(found.path, end), found.note

    def refusal(self, states: int, levels: int) -> str | None:
        """Charge for simplifying a trace through ``states`` states. Returns the reason if that is refused."""
        if not self._most_states:
            return "no simplification was requested"
        return self.time_out or self._simplest.pay(states, levels)

    def simple_way(self, steps: Steps, levels: Sequence[Level], endings: Endings) -> SimpleRun | str:
        """A run through ``levels`` that changes few cells, or the reason why none was found."""
        return self._simplest.run_along(steps, levels, endings)

    @functools.cached_property
    def _simplest(self) -> Simplest:
        return Simplest(self._search, self._most_states, self._budget)

    @property
    def time_out(self) -> str | None:
        """The reason why no time is left, or None."""
        return None if self._budget is None else self._budget.time_out

    def trace(self, at: Occurrence) -> Trace:
        """A shortest trace to the state of ``at``, followed by the step of its instance if it has one."""
        return self._ending(self.path(at.state), at)[0]

    def _ending(self, path: Sequence[tuple[StoredState, int | None]], at: Occurrence) -> tuple[Trace, Fault | None]:
        return self._follow(path if at.instance is None else [*path, (at.state, at.instance)])

    def along(self, path: Sequence[tuple[StoredState, int | None]], loop_start: int | None = None) -> Trace:
        """The trace of ``path``, whose entries are a state and the instance that leads to it."""
        return self._follow(path, loop_start)[0]

    def _follow(
        self, path: Sequence[tuple[StoredState, int | None]], loop_start: int | None = None
    ) -> tuple[Trace, Fault | None]:
        """Replay ``path``. Returns the trace, and the fault of its last step if any."""
        run = self._run(path[0][0])
        begin = run.state
        numbers = [instance for _, instance in path[1:] if instance is not None]
        states, steps = [], []
        if type(run) is LiftedRun and self._last.begin == begin:
            same = _common(numbers, self._last.numbers)
            states, steps = self._last.states[:same], self._last.steps[:same]
            run.state = states[-1] if states else begin
        fault = None
        for number in numbers[len(steps) :]:
            taken = run.step(number)
            fault = taken[2]
            steps.append(self._step(*taken))
            states.append(run.state)
        sound = len(steps) - (fault is not None)
        self._last = _Followed(begin, numbers[:sound], states[:sound], steps[:sound])
        return Trace(named_state(self._machine, begin), tuple(steps), loop_start), fault

    def _run(self, first: StoredState) -> LiftedRun:
        """A run that starts in ``first``, or under symmetry in an initial state of its orbit."""
        canonical = self._search.program.canonical
        if canonical is None:
            return LiftedRun(self._semantics, self._raw(first))
        if first not in self._starts:
            self._starts[first] = self._initial(first)
        return Lift(self._semantics, canonical, self._starts[first])

    def _initial(self, canonical: StoredState) -> State:
        """The first initial state whose canonical form is ``canonical``."""
        search, block = self._search, self._blocks[0]
        wanted = search.shards[canonical.shard].states[canonical.number]

        def stands_for_one(states: NDArray[np.uint64]) -> bool:
            block.rewind()
            search.native.records(block.address, states.ctypes.data, len(states))
            return bool((block.records(canonical.shard)[:, :-1] == wanted).all(axis=1).any())

        for states in initial_batches(search.program, search.native, int(block.words[c.ROOM])):
            if stands_for_one(states):
                # Records do not identify their source, so bisect.
                row = bisect.bisect_left(range(1, len(states)), True, key=lambda n: stands_for_one(states[:n]))
                return self._layout.unpack([int(word) for word in states[row]])
        raise AssertionError(f"{canonical} is the canonical state of no initial one")

    def _raw(self, state: StoredState) -> tuple[int, ...]:
        return self._layout.unpack([int(word) for word in self._search.shards[state.shard].states[state.number]])

    def _step(self, number: int, state: State, fault: Fault | None) -> Step:
        return self._semantics.step(self._semantics.instances[number], state, fault)

    def path(self, state: StoredState) -> list[tuple[StoredState, int | None]]:
        """A shortest path to ``state``: each state with the instance that leads to it."""
        found: list[tuple[StoredState, int | None]] = []
        while self._search.levels.depth_of(state) > 0:
            if state not in self._known:
                if len(self._known) >= _MAX_KNOWN:
                    self._known.clear()
                if not self._look_back(state):
                    self._known[state] = self._predecessor(state)
            parent, instance = self._known[state]
            found.append((state, instance))
            state = parent
        found.append((state, None))
        return found[::-1]

    def _look_back(self, state: StoredState) -> bool:
        """Find the ancestors of ``state`` through many small levels at once. Returns False if there are none such."""
        depth, starts = self._search.levels.depth_of(state), self._search.levels.starts
        low = depth - _LEVELS
        if low < 0 or sum(starts[depth]) - sum(starts[low]) > _WINDOW:
            return False
        offsets = self._steps.offsets.tolist()
        ranges = zip(offsets, starts[low], starts[depth], strict=False)
        nearer = np.concatenate([np.arange(at + first, at + last) for at, first, last in ranges])
        batches = list(self._steps.batches(nearer))
        targets = np.concatenate([b.targets for b in batches])
        order = np.argsort(targets, kind="stable")
        targets = targets[order]
        sources = np.concatenate([b.sources for b in batches])[order]
        instances = np.concatenate([b.instances for b in batches])[order]
        for level in range(depth - 1, low - 1, -1):
            number = offsets[state.shard] + state.number
            first, last = np.searchsorted(targets, [number, number + 1]).tolist()
            parents = ((self._steps.found(int(sources[i])), int(instances[i])) for i in range(first, last))
            parent = next((p, i) for p, i in parents if self._search.levels.depth_of(p) == level)
            self._known[state] = parent
            state = parent[0]
        return True

    @functools.cached_property
    def _steps(self) -> Steps:
        return Steps(self._search)

    def _predecessor(self, state: StoredState) -> tuple[StoredState, int]:
        search = self._search
        wanted = search.shards[state.shard].states[state.number].copy()
        for shard, parents in enumerate(search.levels.parents_of(state)):
            block, first = self._blocks[shard], parents.start
            while first < parents.stop:
                behind = search.native.expand(block.address, first, min(parents.stop, first + c.ROWS))
                records = block.records(state.shard)
                hits = np.flatnonzero((records[:, :-1] == wanted).all(axis=1))
                if len(hits):
                    hit = records[hits[:1]]
                    return StoredState(shard, first + int(rows_of(hit)[0])), int(instances_of(hit)[0])
                first = behind
        raise AssertionError(f"{state} has no predecessor")
