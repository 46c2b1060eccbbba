"""Uses random walks to see whether the runs of a machine end, if it has too many states for a search.

A walk that gets to a terminal state shows that some run ends. One that does not may only be slow. But if few states
follow its last one, and none of them is terminal, then no run from there ends. That is the usual look of a deadlock
behind a heartbeat: all else has finished, and only the heartbeat moves.
"""

from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.initial import initial_batches
from model.explore.walks.stepper import Packed, Stepper
from model.language import Machine

_ROUNDS: Final = ((256, 300), (16, 10_000))
"""Walks and steps. Most specs end in the first round. The second takes about a second, and suits hundreds of pods."""
_INITIAL_STATES: Final = 1 << 14
_FEW_STEPS: Final = 2_000
"""From the states that follow a walk. That leaves room for a clock or for several heartbeats."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SeenEnds:
    """Whether some walk has reached a terminal state, and whether one has reached a state from which no run does."""

    is_reached: bool
    is_lost: bool


def seen_ends(machine: Machine) -> SeenEnds:
    """Walk from the initial states of ``machine``. The answer is the same each time."""
    walks = _Walks(machine)
    states = walks.starts(_ROUNDS[0][0])
    for count, steps in _ROUNDS:
        states = walks.unended_after(states[:count], steps)
        if any(walks.cannot_end(state) for state in np.unique(states, axis=0)):
            return SeenEnds(is_reached=walks.has_ended, is_lost=True)
    return SeenEnds(is_reached=walks.has_ended, is_lost=False)


class _Walks:
    def __init__(self, machine: Machine) -> None:
        self._program: Final = pack(machine)
        self._native: Final = Native(self._program)
        self._stepper: Final = Stepper(self._program, self._native)
        self._terminal: Final = self._native.predicates_of([self._program.terminal])
        self._random: Final = np.random.default_rng(0)
        self.has_ended = False

    def starts(self, count: int) -> Packed:
        """Draw initial states."""
        initial = np.concatenate(list(initial_batches(self._program, self._native, _INITIAL_STATES)))
        return initial[self._random.integers(len(initial), size=count)]

    def unended_after(self, states: Packed, steps: int) -> Packed:
        """Walk on from each of ``states``. Return the last states of the walks that neither end nor stop."""
        for _ in range(steps):
            states = states[~self._is_terminal(states)]
            if not len(states):
                break
            successors = self._stepper.successors(states)
            counts = successors.counts[successors.counts > 0]
            _, states = successors.pick(np.cumsum(counts) - counts + self._random.integers(counts))
        return states

    def cannot_end(self, state: Packed) -> bool:
        """Whether few states follow ``state``, and none of them is terminal."""
        seen = {state.tobytes()}
        level = state[np.newaxis]
        steps = 0
        while len(level):
            if self._is_terminal(level).any():
                return False
            successors = self._stepper.successors(level)
            count = int(successors.counts.sum())
            steps += count
            if steps > _FEW_STEPS:
                return False
            _, targets = successors.pick(np.arange(count))
            new = {target.tobytes(): row for row, target in enumerate(targets) if target.tobytes() not in seen}
            seen.update(new)
            level = targets[list(new.values())]
        return True

    def _is_terminal(self, states: Packed) -> NDArray[np.bool_]:
        """It also notes that some run ends."""
        words = np.zeros(len(states), np.uint64)
        if len(states):
            self._terminal(states.ctypes.data, len(states), words.ctypes.data)
        self.has_ended |= bool(words.any())
        return words.astype(np.bool_)
