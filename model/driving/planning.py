"""Searches a spec for a short path to a step that a test of the scheduler's code has not tried yet.

For example, `steering` wants ``timeout`` of a gang that holds only some of its slots. From the present state, we find:

    submit(app1)  allocate(app1, ..)  allocate(app1, ..)  submit(app2)  allocate(app2, ..)  timeout(app2)

The search is breadth-first, a level at a time. A complete one would not get deep. So each level keeps the states in
which some gang or node is in a situation that is new to this search, as in width-based planning, and a few others at
random. A path may therefore be missed. That only makes the test weaker, because every run is still judged by the spec.

- An *instance* is an action with its arguments, as a number. Its *subject* is its first argument that is an element.
- The *situation* of an element is a hash of its cells. `Situations` returns a row for each state, with a column for
  each element. The last column is for the *scalars*, the variables without an index.
- A *key* stands for an action in the situation of its subject. It is the two hashes, combined by XOR.

All steps of a level are handled at once, in NumPy arrays that have one entry for each step.
"""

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
"""Limits the memory for the successors of a level, in 64-bit words."""
_LEAST_LEVELS: Final = 10
"""Choosing the states of one level may take only a tenth of a search's work, so that the search gets some depth."""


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
    """The states in which the path may begin."""
    first: Mask
    """The steps that may begin the path."""
    usable: Mask
    """The steps that may be in the middle of it."""
    wanted: Mask
    """The steps that may end it."""
    settled: Collection[int]
    """A wanted step is a goal unless its key is one of these."""
    avoided: Collection[int]
    """The keys of steps that may not be in the path."""
    urgent: Mask
    """No input can be sent while one of these is enabled."""
    resting_phases: Collection[int]
    """Nor while a scalar enum or Boolean, such as the phase of a scheduler's loop, has a value other than these."""


class _Level(NamedTuple):
    """The usable steps from ``states``. The other arrays have an entry for each step."""

    states: Packed
    sources: Positions
    """The position in ``states`` of the state before the step."""
    instances: Positions
    keys: Hashes
    targets: Packed
    is_goal: Mask

    def step_at(self, position: int) -> PlanStep:
        (state,) = state_numbers(self.states[[self.sources[position]]])
        return PlanStep(state, int(self.instances[position]), int(self.keys[position]))


class _PassedLevel(NamedTuple):
    """A level without a goal. The targets of its steps at the positions ``kept`` are the states of the next level."""

    level: _Level
    kept: Positions


class Planner:
    """Finds the plans of one test. The same seed and the same queries give the same plans."""

    def __init__(self, vocabulary: Vocabulary, situations: Situations, seed: int) -> None:
        self._tracker = vocabulary.tracker
        self._situations = situations
        self._random = np.random.default_rng(seed)

        # These have an entry for each instance.
        instances = self._tracker.semantics.instances
        self._subject_columns = np.array([situations.subject(instance) for instance in instances], np.int64)
        self._action_hashes = np.array([salt(instance.action.name) for instance in instances], np.uint64)
        self._is_input = self.mask(vocabulary.calls)

        words_per_state = self._tracker.layout.words
        self._word_salts = np.array([salt(word) for word in range(words_per_state)], np.uint64)
        words_of_successors = 1 + len(instances) * words_per_state
        self._most_states = min(_MOST_STATES, 1 + _MOST_WORDS // words_of_successors)
        self.work = 0
        """The cost of all searches so far."""

    def mask(self, instances: Collection[int]) -> Mask:
        """Return the mask that has these instances."""
        mask = np.zeros(len(self._subject_columns), bool)
        mask[list(instances)] = True
        return mask

    def plan(self, query: PlanQuery) -> list[PlanStep]:
        """Return a path whose last step is a goal, or an empty one if none was found."""
        if not query.wanted.any():  # a driver with only events has no input to steer to
            return []
        work_limit = self.work + _SEARCH_WORK
        states = self._tracker.rows(sorted(query.sources)[: self._most_states])
        seen_states = _Seen(self._state_hashes(states).tolist())
        seen_situations = _Seen()
        passed: list[_PassedLevel] = []
        while len(states) and self.work < work_limit:
            level = self._expand(states, query, is_first=not passed)
            if level.is_goal.any():
                goal = int(self._random.choice(np.flatnonzero(level.is_goal)))
                return _path_to(goal, level, passed)
            kept = self._select_next(level, seen_states, seen_situations)
            passed.append(_PassedLevel(level, kept))
            states = level.targets[kept]
        return []

    def _expand(self, states: Packed, query: PlanQuery, *, is_first: bool) -> _Level:
        """Return the steps from ``states`` that are goals, or that a path may go through."""
        successors = self._tracker.successors(states)
        sources = np.repeat(np.arange(len(states)), successors.counts)
        instances, targets = successors.pick(np.arange(len(sources)))
        self.work += _LEVEL_WORK + targets.size + len(states) * self._situations.width

        situations = self._situations.rough(states)
        keys = self._keys(situations, sources, instances)
        is_by_scheduler = ~self._is_input[instances]
        scalars = situations[sources[is_by_scheduler], self._situations.scalars_column]
        keys[is_by_scheduler] ^= mixed(scalars)

        is_allowed = query.first[instances] if is_first else ~self._is_early_input(states, sources, instances, query)
        is_allowed &= ~_among(keys, query.avoided)

        wanted = np.flatnonzero(is_allowed & query.wanted[instances])
        wanted_keys = self._goal_keys(situations, sources[wanted], instances[wanted], query)
        is_unsettled = ~_among(wanted_keys, query.settled)
        is_goal = np.zeros(len(keys), bool)
        is_goal[wanted[is_unsettled]] = True
        keys[is_goal] = wanted_keys[is_unsettled]

        kept = is_goal | (is_allowed & query.usable[instances])
        return _Level(states, sources[kept], instances[kept], keys[kept], targets[kept], is_goal[kept])

    def _keys(self, situations: Hashes, sources: Positions, instances: Positions) -> Hashes:
        """Return the key of each step. For an input with a subject, it must equal `Situations.key`."""
        keys: Hashes = self._action_hashes[instances] ^ situations[sources, self._subject_columns[instances]]
        return keys

    def _is_early_input(self, states: Packed, sources: Positions, instances: Positions, query: PlanQuery) -> Mask:
        """Return for each step whether it is an input that comes before the scheduler has finished its reply."""
        is_at_rest = _among(self._situations.phases(states), query.resting_phases).all(axis=1)
        has_urgent_step = np.zeros(len(states), bool)
        has_urgent_step[sources[query.urgent[instances]]] = True
        is_busy = has_urgent_step | ~is_at_rest
        is_early: Mask = self._is_input[instances] & is_busy[sources]
        return is_early

    def _goal_keys(self, situations: Hashes, sources: Positions, instances: Positions, query: PlanQuery) -> Hashes:
        """Return the key of each wanted step.

        An input without a subject, such as the start of a cycle, concerns every element, and has a key for each. It
        gets the first of those that is not settled, if there is one.
        """
        keys = self._keys(situations, sources, instances)
        has_no_subject = self._subject_columns[instances] == self._situations.scalars_column
        general = np.flatnonzero(self._is_input[instances] & has_no_subject)
        if not len(general):
            return keys
        # The instances of one action have the same keys in one state, so one step stands for each such group.
        action_and_state = self._action_hashes[instances[general]] + sources[general].astype(np.uint64)
        _, first_of_group, group_of_step = np.unique(action_and_state, return_index=True, return_inverse=True)
        representatives = general[first_of_group]
        # A row for each group, and a column for each element.
        choices = self._action_hashes[instances[representatives], None] ^ situations[sources[representatives]]
        first_unsettled = _among(choices, query.settled).argmin(axis=1)
        chosen = choices[np.arange(len(choices)), first_unsettled]
        keys[general] = chosen[group_of_step]
        return keys

    def _select_next(self, level: _Level, seen_states: _Seen, seen_situations: _Seen) -> Positions:
        """Return the positions of the steps whose targets are the next level. Those with a new situation come first."""
        sample_size = 1 + _SEARCH_WORK // (_LEAST_LEVELS * self._situations.width)
        sample = self._random.permutation(len(level.targets))[:sample_size]
        unseen = sample[seen_states.add(self._state_hashes(level.targets[sample]))]
        self.work += len(unseen) * self._situations.width

        # A situation is also new if the scalars beside it are.
        situations = self._situations.exact(level.targets[unseen])
        with_scalars = situations + mixed(situations[:, -1:])
        new_entries = seen_situations.add(with_scalars.ravel())
        rows_of_new_entries = new_entries // situations.shape[1]
        is_novel = np.zeros(len(unseen), bool)
        is_novel[rows_of_new_entries] = True

        count = min(max(int(is_novel.sum()), _LEAST_STATES), self._most_states)
        return np.concatenate([unseen[is_novel], unseen[~is_novel]])[:count]

    def _state_hashes(self, states: Packed) -> Hashes:
        hashes: Hashes = mixed(states + self._word_salts).sum(axis=1, dtype=np.uint64)
        return hashes


def _path_to(goal: int, last: _Level, passed: list[_PassedLevel]) -> list[PlanStep]:
    """Return the path that ends with the step at the position ``goal`` of the ``last`` level."""
    backwards = [last.step_at(goal)]
    source = last.sources[goal]
    for level, kept in reversed(passed):
        position = kept[source]  # the step that has led to that state
        backwards.append(level.step_at(position))
        source = level.sources[position]
    return backwards[::-1]


def _among(hashes: Hashes, known: Collection[int]) -> Mask:
    """Like `np.isin`, but without turning a large set into an array each time."""
    is_known = map(known.__contains__, hashes.ravel().tolist())
    return np.fromiter(is_known, bool, hashes.size).reshape(hashes.shape)


class _Seen:
    """The hashes that one search has met."""

    def __init__(self, hashes: Collection[int] = ()) -> None:
        self._hashes = set(hashes)

    def add(self, hashes: Hashes) -> Positions:
        """Add ``hashes``, and return the first position of each that is new."""
        distinct, positions = np.unique(hashes, return_index=True)
        is_new = ~_among(distinct, self._hashes)
        self._hashes.update(distinct.tolist())
        return np.sort(positions[is_new])
