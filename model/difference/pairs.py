"""Follows the runs of one spec, the *leader*, in another, the *follower*. A diff finds the runs that differ this way.

The search is breadth-first over *pairs*: a state of the leader, and the set of states that the follower can be in after
the same steps. The set has one member unless the follower has a choice that the leader's run does not show:

    leader's run   submit(a)   place(a)                evict(a)
    follower's set {4}         {7, 9}, on either node  EMPTY, if neither state allows this step

    pairs = Pairs(leader, follower)
    pairs.add(leader.starts, follower.start(...))
    for steps in pairs.expanded():                     # a chunk of pairs at a time
        pairs.add(steps.targets, steps.sets_after)     # the loop goes on with those that are new

A `Side` is the explored graph of one spec. Equal *labels* mean the same call in both specs, and equal *classes* mean
states that look the same. A step is *silent* if the other spec need not take it.

There may be millions of pairs, so everything works on NumPy arrays, and a set is one integer; see `EMPTY`. In those
arrays, the *owner* of a state or a step is the position of the set that it belongs to.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.difference.graphs import Mask
from model.difference.sides import CHUNK, SILENT, Side, step_keys
from model.explore.layout import INSTANCE_BITS
from model.explore.traces.steps import Numbers

EMPTY: Final = -1
"""The set without states. A set of one state is that state's number, and larger sets have numbers below this."""
_STATE_BITS: Final = 32
"""The number of a state or of a set fits in half an integer, so two of them make one key."""
_STATE_MASK: Final = (1 << _STATE_BITS) - 1
_UNKNOWN: Final = -1
"""In place of the number of a pair that has none yet."""

_BYTES_TO_EXPAND: Final = 500
"""Roughly the arrays for the steps from one state."""
_BYTES_PER_PAIR: Final = 48
"""Its state, its set and the way in which it was reached, and a copy of those."""
_BYTES_PER_ENTRY: Final = 160
"""An entry of a Python dictionary with its two integers, while the table doubles."""
_BYTES_PER_MEMBER: Final = 40
"""A Python integer in a tuple."""


class Follower:
    """Takes the same call as the leader, to a state that looks the same. A silent step may be no step at all."""

    def __init__(self, side: Side) -> None:
        self.side: Final = side
        self._members: Final[list[tuple[int, ...]]] = [()]
        """The states of the set n are at the position ``~n``. So EMPTY is at 0, and the first larger set at 1."""
        self._number_of: Final[dict[tuple[int, ...], int]] = {}
        self.memory = 0
        """The bytes that its sets of several states take."""

    def start(self, classes: NDArray[np.int32]) -> Numbers:
        """Return the set for each initial state of the leader, whose ``classes`` are given."""
        return self._matching(classes, self.side.classes[self.side.starts], self.side.starts)

    def after(self, sets: Numbers, positions: Numbers, labels: Numbers, classes: NDArray[np.int32]) -> Numbers:
        """Return the set after each step of the leader.

        A step has the position in ``sets`` of the set before it, its label, and the class of its target.
        """
        owners, own_labels, targets = self._steps(*self.members(sets), may_stay=SILENT in labels)
        offered = step_keys(owners, own_labels, self.side.classes[targets])
        return self._matching(step_keys(positions, labels, classes), offered, targets)

    def members(self, sets: Numbers) -> tuple[Numbers, Numbers]:
        """Return the owner and the state of each member of the ``sets``."""
        singletons = np.flatnonzero(sets >= 0)
        larger = np.flatnonzero(sets < EMPTY).tolist()
        in_larger = [(owner, state) for owner in larger for state in self._members[~sets[owner]]]
        owners, states = np.array(in_larger, np.int64).reshape(-1, 2).T
        return np.concatenate([singletons, owners]), np.concatenate([sets[singletons], states])

    def any_in(self, sets: Numbers, states: Mask) -> Mask:
        """Return which of the ``sets`` have one of these states."""
        owners, members = self.members(sets)
        return np.bincount(owners[states[members]], minlength=len(sets)) > 0

    def all_in(self, sets: Numbers, states: Mask) -> Mask:
        """Return which of the ``sets`` have only these states, and at least one."""
        is_empty: Mask = sets == EMPTY
        return ~(is_empty | self.any_in(sets, ~states))

    def _steps(self, owners: Numbers, states: Numbers, *, may_stay: bool) -> tuple[Numbers, Numbers, Numbers]:
        """Return the owner, the label and the target of each step from ``states``. To stay is a silent step."""
        positions, targets, instances = self.side.leaving(states)
        labels = self.side.labels[instances]
        if not may_stay:
            return owners[positions], labels, targets
        return (
            np.concatenate([owners[positions], owners]),
            np.concatenate([labels, np.full(len(owners), SILENT)]),
            np.concatenate([targets, states]),
        )

    def _matching(self, wanted: NDArray[np.integer], keys: NDArray[np.integer], targets: Numbers) -> Numbers:
        """Return for each wanted key the set of the ``targets`` that have this key. No key is negative.

        With the keys ``[5, 8, 5]`` and the targets ``[1, 2, 3]``, the wanted ``[8, 5, 6]`` give {2}, {1, 3} and EMPTY.
        """
        if not len(keys):
            return np.full(len(wanted), EMPTY)
        # Sorting makes a group of the targets with each key.
        order = np.argsort(keys)
        keys = keys[order]
        targets = targets[order]
        group_starts = np.flatnonzero(np.diff(keys, prepend=-1))
        group_keys = keys[group_starts]
        group_of_wanted = np.minimum(np.searchsorted(group_keys, wanted), len(group_starts) - 1)
        is_found = group_keys[group_of_wanted] == wanted

        # Nearly every group has one target, which is then its set. Only the others need a loop in Python.
        set_of_group = targets[group_starts]
        if len(group_starts) < len(keys):
            has_several = np.minimum.reduceat(targets, group_starts) != np.maximum.reduceat(targets, group_starts)
            group_ends = np.append(group_starts[1:], len(keys))
            for group in np.unique(group_of_wanted[is_found & has_several[group_of_wanted]]).tolist():
                members = set(targets[group_starts[group] : group_ends[group]].tolist())
                set_of_group[group] = self._number(tuple(sorted(members)))
        return np.where(is_found, set_of_group[group_of_wanted], EMPTY)

    def _number(self, members: tuple[int, ...]) -> int:
        if members not in self._number_of:
            self._number_of[members] = ~len(self._members)
            self._members.append(members)
            self.memory += _BYTES_PER_ENTRY + len(members) * _BYTES_PER_MEMBER
        return self._number_of[members]


class ClosestFollower(Follower):
    """Takes the same call as the leader, whatever its effect, and any silent steps before it.

    If some of the resulting states look like the leader's, it keeps only those.
    """

    def start(self, classes: NDArray[np.int32]) -> Numbers:
        sets = super().start(classes)
        if EMPTY in sets:  # no initial state looks like the leader's, so it may be in any
            starts = self.side.starts
            one_key_for_all = np.zeros_like(starts)
            (all_starts,) = self._matching(np.zeros(1, np.int64), one_key_for_all, starts)
            sets[sets == EMPTY] = all_starts
        return sets

    def after(self, sets: Numbers, positions: Numbers, labels: Numbers, classes: NDArray[np.int32]) -> Numbers:
        owners, own_labels, targets = self._steps(*self.silently_reached(sets), may_stay=SILENT in labels)
        offered = step_keys(owners, own_labels, self.side.classes[targets])
        sets_after = self._matching(step_keys(positions, labels, classes), offered, targets)
        unmatched = np.flatnonzero(sets_after == EMPTY)
        if len(unmatched):  # try again, with keys that leave out the class of the target
            calls = step_keys(positions[unmatched], labels[unmatched], 0)
            sets_after[unmatched] = self._matching(calls, step_keys(owners, own_labels, 0), targets)
        return sets_after

    def silently_reached(self, sets: Numbers) -> tuple[Numbers, Numbers]:
        """Like `members`, with the states that silent steps lead to."""
        owners, states = self.members(sets)
        if SILENT not in self.side.labels:
            return owners, states
        known = _key(owners, states)
        frontier = known
        while len(frontier):
            self.side.budget.check_time()
            self.side.budget.part().take(len(known) * _BYTES_TO_EXPAND)  # raises if that much is not left
            owners, states = _halves(frontier)
            positions, targets, instances = self.side.leaving(states)
            is_silent = self.side.labels[instances] == SILENT
            frontier = np.setdiff1d(_key(owners[positions], targets)[is_silent], known)
            known = np.concatenate([known, frontier])
        return _halves(known)


def _key(high: Numbers, low: Numbers) -> Numbers:
    """Return one integer for each two. Different pairs get different keys, even if ``low`` is a negative set."""
    return (high << _STATE_BITS) + low


def _halves(keys: Numbers) -> tuple[Numbers, Numbers]:
    """Undo `_key`, where ``low`` was not negative."""
    return keys >> _STATE_BITS, keys & _STATE_MASK


@dataclass(frozen=True, slots=True, kw_only=True)
class Expanded:
    """The steps of the leader from a chunk of pairs, which have the numbers from ``first`` on."""

    first: int
    sets: Numbers
    """The follower's set in each pair of the chunk. The other arrays have an entry for each step."""
    positions: Numbers
    """The position in the chunk of the pair before the step."""
    instances: Numbers
    targets: Numbers
    """The leader's state after the step."""
    sets_after: Numbers


class Pairs:
    """Numbers the pairs in the order in which they are added, and expands them in that order."""

    def __init__(self, leader: Side, follower: Follower) -> None:
        self._leader: Final = leader
        self._follower: Final = follower
        self.count = 0
        self.added: Final[list[tuple[Numbers, Numbers]]] = []
        """The leader's states and the follower's sets of all pairs, in parts."""
        self._waiting: Final[deque[tuple[Numbers, Numbers]]] = deque()
        # Most states are in one pair. Arrays find that one, and a dictionary the others.
        self._first_set: Final = np.zeros(len(leader.classes), np.int32)
        self._first_number: Final = np.full(len(leader.classes), _UNKNOWN, np.int32)
        self._others: Final[dict[int, int]] = {}
        """The number of each further pair, by the `_key` of its state and its set."""

    @property
    def memory(self) -> int:
        """Roughly the bytes that the pairs take."""
        return self.count * _BYTES_PER_PAIR + len(self._others) * _BYTES_PER_ENTRY + self._follower.memory

    def add(self, states: Numbers, sets: Numbers) -> Numbers:
        """Return the number of each pair. New ones are numbered in the order in which they first occur here."""
        is_first_of_state = self._first_set[states] == sets
        numbers = np.where(is_first_of_state, self._first_number[states], _UNKNOWN).astype(np.int64)

        # The rest may repeat a pair, so go on with the distinct ones.
        rest = np.flatnonzero(numbers == _UNKNOWN)
        keys, first_in_rest, key_of_rest = np.unique(
            _key(states[rest], sets[rest]), return_index=True, return_inverse=True
        )
        position_of_key = rest[first_in_rest]
        number_of_key = np.full(len(keys), _UNKNOWN)

        # A pair can be in the dictionary only if its state has a first pair.
        may_be_known = np.flatnonzero(self._first_number[states[position_of_key]] != _UNKNOWN)
        number_of_key[may_be_known] = [self._others.get(key, _UNKNOWN) for key in keys[may_be_known].tolist()]

        new = np.flatnonzero(number_of_key == _UNKNOWN)
        new = new[np.argsort(position_of_key[new])]
        number_of_key[new] = self.count + np.arange(len(new))
        self._keep(states[position_of_key[new]], sets[position_of_key[new]], number_of_key[new])

        numbers[rest] = number_of_key[key_of_rest]
        return numbers

    def _keep(self, states: Numbers, sets: Numbers, numbers: Numbers) -> None:
        """Remember new pairs, and queue them."""
        is_free = self._first_number[states] == _UNKNOWN
        self._first_number[states[is_free]] = numbers[is_free]  # of several pairs with one state, any one wins
        is_first = self._first_number[states] == numbers
        self._first_set[states[is_first]] = sets[is_first]
        other_keys = _key(states[~is_first], sets[~is_first])
        self._others.update(zip(other_keys.tolist(), numbers[~is_first].tolist(), strict=True))
        self.count += len(states)
        self.added.append((states, sets))
        for start in range(0, len(states), CHUNK):
            self._waiting.append((states[start : start + CHUNK], sets[start : start + CHUNK]))

    def expanded(self) -> Iterator[Expanded]:
        """Yield the steps from all pairs, also from those that are added meanwhile."""
        leader = self._leader
        first = 0
        while self._waiting:
            states, sets = self._waiting.popleft()
            positions, targets, instances = leader.leaving(states)
            # Sort the steps from each pair. So of equally short runs, the one with the earliest actions is found.
            order = np.argsort((positions << INSTANCE_BITS) | instances, kind="stable")
            targets = targets[order]
            instances = instances[order]
            sets_after = self._follower.after(sets, positions, leader.labels[instances], leader.classes[targets])
            yield Expanded(
                first=first, sets=sets, positions=positions, instances=instances, targets=targets, sets_after=sets_after
            )
            first += len(states)
