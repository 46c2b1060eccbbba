"""Searches the spec for a short path to a step that should be tested.

A complete breadth-first search would not get deep. So each level keeps the states in which some element is in a
situation that is new to this search, as in width-based planning, and a few others at random.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.conform.tracking import state_numbers
from model.driving.situations import Hashes, Situations, mixed, salt
from model.driving.vocabulary import Vocabulary
from model.explore.walks.stepper import Packed

type Mask = NDArray[np.bool_]
type Positions = NDArray[np.int64]

# Work is counted in cells of states, so that a plan does not depend on the clock.
_SEARCH_WORK: Final = 10_000_000
"""A search gives up after about a fifth of a second."""
_LEVEL_WORK: Final = 25_000
"""The fixed cost of NumPy's calls for one level."""
_LEAST_STATES: Final = 24
_MOST_STATES: Final = 400
"""The number of states in a level is between these two, if there are enough."""
_MOST_WORDS: Final = 10_000_000
"""Limits the memory for the successors of a level."""


class PlanStep(NamedTuple):
    """A step of a plan. ``key`` stands for its action in the situation of its subject.

    The key of a scheduler's step also has the variables without an index, because a decision depends on the demand too.
    """

    state: int
    instance: int
    key: int


@dataclass(frozen=True)
class PlanQuery:
    """What to search for, and how the scheduler is expected to behave. Each mask has an entry for each instance."""

    sources: Collection[int]
    first: Mask
    """The steps that may begin the path."""
    usable: Mask
    """The steps that may be in the middle of it."""
    wanted: Mask
    settled: Collection[int]
    """A wanted step is a goal unless its key is one of these."""
    avoided: Collection[int]
    """The keys of steps that may not be in the path."""
    urgent: Mask
    """No input can be sent while one of these is enabled."""
    resting_phases: Collection[int]
    """Nor while a phase has a value other than these."""


class _Level(NamedTuple):
    """The usable steps from ``states``. The other arrays have an entry for each step."""

    states: Packed
    sources: Positions
    instances: Positions
    keys: Hashes
    targets: Packed
    is_goal: Mask


class Planner:
    """``work`` is the cost of all searches so far."""

    def __init__(self, vocabulary: Vocabulary, situations: Situations, seed: int) -> None:
        self._tracker = vocabulary.tracker
        self._situations = situations
        self._random = np.random.default_rng(seed)
        instances = vocabulary.tracker.semantics.instances
        self._subjects = np.array([situations.subject(each) for each in instances], np.int64)
        self._salts = np.array([salt(each.action.name) for each in instances], np.uint64)
        self._is_input = self.mask(vocabulary.calls)
        self._word_salts = np.array([salt(word) for word in range(vocabulary.tracker.layout.words)], np.uint64)
        self._most_states = min(_MOST_STATES, 1 + _MOST_WORDS // (1 + len(instances) * len(self._word_salts)))
        self.work = 0

    def mask(self, instances: Collection[int]) -> Mask:
        """Return the mask that has these instances."""
        mask = np.zeros(len(self._subjects), bool)
        mask[list(instances)] = True
        return mask

    def plan(self, query: PlanQuery) -> list[PlanStep]:
        """Return a path whose last step is a goal, or an empty one if none was found."""
        if not query.wanted.any():  # a driver with only events has no input to steer to
            return []
        limit = self.work + _SEARCH_WORK
        states = self._tracker.rows(sorted(query.sources)[: self._most_states])
        visited = set(self._hashes(states).tolist())
        known_situations: set[int] = set()
        path: list[tuple[_Level, Positions]] = []
        while len(states) and self.work < limit:
            level = self._expand(states, query, is_first=not path)
            if level.is_goal.any():
                return self._steps(path, level, int(self._random.choice(np.flatnonzero(level.is_goal))))
            kept = self._keep(level, visited, known_situations)
            path.append((level, kept))
            states = level.targets[kept]
        return []

    def _expand(self, states: Packed, query: PlanQuery, *, is_first: bool) -> _Level:
        found = self._tracker.successors(states)
        sources = np.repeat(np.arange(len(states)), found.counts)
        instances, targets = found.pick(np.arange(len(sources)))
        rough = self._situations.rough(states)
        keys = self._salts[instances] ^ rough[sources, self._subjects[instances]]
        is_own = ~self._is_input[instances]
        keys[is_own] ^= mixed(rough[sources[is_own], -1])
        self.work += _LEVEL_WORK + targets.size + len(states) * self._situations.width

        is_allowed = query.first[instances] if is_first else ~self._is_early_input(states, sources, instances, query)
        is_allowed &= ~_among(keys, query.avoided)
        wanted = np.flatnonzero(is_allowed & query.wanted[instances])
        goal_keys = self._goal_keys(rough, sources[wanted], instances[wanted], query)
        is_open = ~_among(goal_keys, query.settled)
        is_goal = np.zeros(len(keys), bool)
        is_goal[wanted[is_open]] = True
        keys[is_goal] = goal_keys[is_open]

        kept = is_goal | (is_allowed & query.usable[instances])
        return _Level(states, sources[kept], instances[kept], keys[kept], targets[kept], is_goal[kept])

    def _is_early_input(self, states: Packed, sources: Positions, instances: Positions, query: PlanQuery) -> Mask:
        """Return for each step whether it is an input that comes before the scheduler has replied."""
        is_busy = np.zeros(len(states), bool)
        is_busy |= ~_among(self._situations.phases(states), query.resting_phases).all(axis=1)
        is_busy[sources[query.urgent[instances]]] = True
        is_early: Mask = self._is_input[instances] & is_busy[sources]
        return is_early

    def _goal_keys(self, rough: Hashes, sources: Positions, instances: Positions, query: PlanQuery) -> Hashes:
        """An input without a subject, such as the start of a loop, concerns each element. Prefer an unsettled key."""
        keys: Hashes = self._salts[instances] ^ rough[sources, self._subjects[instances]]
        is_general = self._is_input[instances] & (self._subjects[instances] == self._situations.scalars_column)
        general = np.flatnonzero(is_general)
        if not len(general):
            return keys
        # The instances of one action have the same keys in one state.
        pairs = self._salts[instances[general]] + sources[general].astype(np.uint64)
        _, firsts, groups = np.unique(pairs, return_index=True, return_inverse=True)
        choices = self._salts[instances[general[firsts]], None] ^ rough[sources[general[firsts]]]
        chosen = choices[np.arange(len(choices)), _among(choices, query.settled).argmin(axis=1)]
        keys[general] = chosen[groups]
        return keys

    def _keep(self, level: _Level, visited: set[int], known_situations: set[int]) -> Positions:
        """Return the positions of the steps whose targets are the next level."""
        most = 1 + _SEARCH_WORK // (10 * self._situations.width)
        shuffled = self._random.permutation(len(level.targets))[:most]
        unvisited = shuffled[_first_occurrences(self._hashes(level.targets[shuffled]), visited)]
        exact = self._situations.exact(level.targets[unvisited])
        self.work += len(unvisited) * self._situations.width
        with_scalars = exact + mixed(exact[:, -1:])
        is_new = np.zeros(len(unvisited), bool)
        is_new[_first_occurrences(with_scalars.ravel(), known_situations) // exact.shape[1]] = True
        count = min(max(int(is_new.sum()), _LEAST_STATES), self._most_states)
        return np.concatenate([unvisited[is_new], unvisited[~is_new]])[:count]

    def _hashes(self, states: Packed) -> Hashes:
        hashes: Hashes = mixed(states + self._word_salts).sum(axis=1, dtype=np.uint64)
        return hashes

    def _steps(self, path: list[tuple[_Level, Positions]], last: _Level, position: int) -> list[PlanStep]:
        steps = [self._step(last, position)]
        source = last.sources[position]
        for level, kept in reversed(path):
            steps.append(self._step(level, kept[source]))
            source = level.sources[kept[source]]
        return steps[::-1]

    def _step(self, level: _Level, position: int) -> PlanStep:
        (state,) = state_numbers(level.states[[level.sources[position]]])
        return PlanStep(state, int(level.instances[position]), int(level.keys[position]))


def _among(hashes: Hashes, known: Collection[int]) -> Mask:
    found = map(known.__contains__, hashes.ravel().tolist())
    return np.fromiter(found, bool, hashes.size).reshape(hashes.shape)


def _first_occurrences(hashes: Hashes, known: set[int]) -> Positions:
    """Return the first position of each hash that is not yet ``known``, and add it there."""
    distinct, positions = np.unique(hashes, return_index=True)
    is_new = ~_among(distinct, known)
    known.update(distinct.tolist())
    return np.sort(positions[is_new])
