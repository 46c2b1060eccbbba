"""Follows the runs of one machine, the leader, in another, the follower.

The search is breadth-first over pairs: a state of the leader, and the set of states that the follower can be in after
the same steps. The set has one member unless the follower has hidden choices.
"""

from __future__ import annotations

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
        self._sets: Final[dict[tuple[int, ...], int]] = {}
        self.memory = 0
        """The bytes that its sets of several states take."""

    def start(self, classes: NDArray[np.int32]) -> Numbers:
        """Return the set for each initial state of the leader."""
        return self._matching(classes, self.side.classes[self.side.starts], self.side.starts)

    def after(self, sets: Numbers, positions: Numbers, labels: Numbers, classes: NDArray[np.int32]) -> Numbers:
        """Return the set after each step of the leader, which starts at one of the ``positions`` in ``sets``."""
        owners, own_labels, targets = self._steps(*self.members(sets), may_stay=SILENT in labels)
        offered = step_keys(owners, own_labels, self.side.classes[targets])
        return self._matching(step_keys(positions, labels, classes), offered, targets)

    def members(self, sets: Numbers) -> tuple[Numbers, Numbers]:
        """Return the position in ``sets`` and the state of each member."""
        single = np.flatnonzero(sets >= 0)
        more = [(at, state) for at in np.flatnonzero(sets < EMPTY).tolist() for state in self._members[~sets[at]]]
        owners, states = np.array(more, np.int64).reshape(-1, 2).T
        return np.concatenate([single, owners]), np.concatenate([sets[single], states])

    def any_in(self, sets: Numbers, states: Mask) -> Mask:
        """Return which of the ``sets`` have one of these states."""
        owners, members = self.members(sets)
        return np.bincount(owners[states[members]], minlength=len(sets)) > 0

    def all_in(self, sets: Numbers, states: Mask) -> Mask:
        """Return which of the ``sets`` have only these states, and at least one."""
        is_empty: Mask = sets == EMPTY
        return ~(is_empty | self.any_in(sets, ~states))

    def _steps(self, owners: Numbers, states: Numbers, *, may_stay: bool) -> tuple[Numbers, Numbers, Numbers]:
        """Return the owner, the label and the target of each step from ``states``."""
        positions, targets, instances = self.side.leaving(states)
        steps = owners[positions], self.side.labels[instances], targets
        if not may_stay:
            return steps
        stays = owners, np.full(len(owners), SILENT), states
        all_owners, labels, targets = map(np.concatenate, zip(steps, stays, strict=True))
        return all_owners, labels, targets

    def _matching(self, wanted: NDArray[np.integer], keys: NDArray[np.integer], targets: Numbers) -> Numbers:
        """Return for each wanted key the set of the ``targets`` that have this key."""
        if not len(keys):
            return np.full(len(wanted), EMPTY)
        order = np.argsort(keys)
        keys, targets = keys[order], targets[order]
        firsts = np.flatnonzero(np.diff(keys, prepend=-1))
        places = np.minimum(np.searchsorted(keys[firsts], wanted), len(firsts) - 1)
        is_found = keys[firsts[places]] == wanted
        sets = targets[firsts]
        if len(firsts) < len(keys):
            has_several = np.minimum.reduceat(targets, firsts) != np.maximum.reduceat(targets, firsts)
            ends = np.append(firsts[1:], len(keys))
            for group in np.unique(places[is_found & has_several[places]]).tolist():
                sets[group] = self._number(tuple(sorted(set(targets[firsts[group] : ends[group]].tolist()))))
        return np.where(is_found, sets[places], EMPTY)

    def _number(self, members: tuple[int, ...]) -> int:
        if members not in self._sets:
            self._sets[members] = ~len(self._members)
            self._members.append(members)
            self.memory += _BYTES_PER_ENTRY + len(members) * _BYTES_PER_MEMBER
        return self._sets[members]


class ClosestFollower(Follower):
    """Takes the same call as the leader, whatever its effect, and any silent steps before it.

    If some of the resulting states look like the leader's, it keeps only those.
    """

    def start(self, classes: NDArray[np.int32]) -> Numbers:
        starts, sets = self.side.starts, super().start(classes)
        if EMPTY in sets:
            sets[sets == EMPTY] = self._matching(np.zeros(1, np.int64), np.zeros_like(starts), starts)[0]
        return sets

    def after(self, sets: Numbers, positions: Numbers, labels: Numbers, classes: NDArray[np.int32]) -> Numbers:
        owners, own_labels, targets = self._steps(*self.silently_reached(sets), may_stay=SILENT in labels)
        offered = step_keys(owners, own_labels, self.side.classes[targets])
        found = self._matching(step_keys(positions, labels, classes), offered, targets)
        if len(rest := np.flatnonzero(found == EMPTY)):
            calls = step_keys(positions[rest], labels[rest], 0)
            found[rest] = self._matching(calls, step_keys(owners, own_labels, 0), targets)
        return found

    def silently_reached(self, sets: Numbers) -> tuple[Numbers, Numbers]:
        """Like `members`, with the states that silent steps lead to."""
        owners, states = self.members(sets)
        if SILENT not in self.side.labels:
            return owners, states
        known = fresh = owners << 32 | states
        while len(fresh):
            self.side.budget.check_time()
            self.side.budget.part().take(len(known) * _BYTES_TO_EXPAND)
            positions, targets, instances = self.side.leaving(fresh & 0xFFFFFFFF)
            codes = (fresh[positions] >> 32 << 32 | targets)[self.side.labels[instances] == SILENT]
            fresh = np.setdiff1d(codes, known)
            known = np.concatenate([known, fresh])
        return known >> 32, known & 0xFFFFFFFF


@dataclass(frozen=True, slots=True)
class Expanded:
    """The steps of the leader from the pairs with the numbers ``first`` and on, whose follower's ``sets`` are given.

    Each step has the position of its pair, its instance, its target, and the follower's set after it.
    """

    first: int
    sets: Numbers
    positions: Numbers
    instances: Numbers
    targets: Numbers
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
        self._first_number: Final = np.full(len(leader.classes), -1, np.int32)
        self._others: Final[dict[int, int]] = {}

    @property
    def memory(self) -> int:
        """Roughly the bytes that the pairs take."""
        return self.count * _BYTES_PER_PAIR + len(self._others) * _BYTES_PER_ENTRY + self._follower.memory

    def add(self, states: Numbers, sets: Numbers) -> Numbers:
        """Return the number of each pair."""
        is_first = self._first_set[states] == sets
        numbers = np.where(is_first, self._first_number[states], -1).astype(np.int64)
        rest = np.flatnonzero(numbers < 0)
        codes, at, inverse = np.unique((states[rest] << 32) + sets[rest], return_index=True, return_inverse=True)
        at = rest[at]
        found = np.full(len(codes), -1)
        further = np.flatnonzero(self._first_number[states[at]] >= 0)
        found[further] = [self._others.get(code, -1) for code in codes[further].tolist()]
        new = np.flatnonzero(found < 0)
        new = new[np.argsort(at[new])]
        found[new] = self.count + np.arange(len(new))
        self._keep(states[at[new]], sets[at[new]], found[new])
        numbers[rest] = found[inverse]
        return numbers

    def _keep(self, states: Numbers, sets: Numbers, numbers: Numbers) -> None:
        is_free = self._first_number[states] < 0
        self._first_number[states[is_free]] = numbers[is_free]  # of several pairs with one state, any one wins
        is_first = self._first_number[states] == numbers
        self._first_set[states[is_first]] = sets[is_first]
        codes = (states[~is_first] << 32) + sets[~is_first]
        self._others.update(zip(codes.tolist(), numbers[~is_first].tolist(), strict=True))
        self.count += len(states)
        self.added.append((states, sets))
        self._waiting.extend((states[at : at + CHUNK], sets[at : at + CHUNK]) for at in range(0, len(states), CHUNK))

    def expanded(self) -> Iterator[Expanded]:
        """Yield the steps from all pairs, also from those that are added meanwhile."""
        leader, first = self._leader, 0
        while self._waiting:
            states, sets = self._waiting.popleft()
            positions, targets, instances = leader.leaving(states)
            # Of equally short runs, the one with the earliest actions of the spec is found.
            order = np.argsort(positions << INSTANCE_BITS | instances, kind="stable")
            targets, instances = targets[order], instances[order]
            after = self._follower.after(sets, positions, leader.labels[instances], leader.classes[targets])
            yield Expanded(first, sets, positions, instances, targets, after)
            first += len(states)
