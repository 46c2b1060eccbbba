"""Finds the shortest run of one machine that another cannot follow.

The search is breadth-first over pairs: a state of the leader, and the set of states that the follower can be in after
the same observations. The set has one member unless the follower has hidden choices.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

from model.explore.traces.steps import Numbers, Steps
from model.export.columns import Column

CHUNK = 1 << 14
_LABEL_BITS, _CLASS_BITS = 22, 27
"""A step is one integer: its pair within a chunk, its label, and the class of its target."""


class Unfinished(Exception):
    """A limit has ended the search."""


class Side:
    """The state graph of one machine. States are in one class if their observations are equal.

    ``labels`` has a number for each action instance. ``classes`` is shared with the other side.
    """

    def __init__(
        self, steps: Steps, labels: Numbers, observe: Callable[[Column], Column], classes: dict[bytes, int]
    ) -> None:
        self.steps, self.labels, self.observe = steps, labels, observe
        self._classes = classes
        self._known = np.full(steps.count, -1, np.int64)

    def classes(self, states: Numbers) -> Numbers:
        """Return the class of each state."""
        new = np.unique(states[self._known[states] < 0])
        for first in range(0, len(new), CHUNK):
            some = new[first : first + CHUNK]
            rows = self.observe(self.steps.raw(some))
            small = rows.astype(np.int8)
            keys = (
                a.tobytes() if fits else b.tobytes()
                for a, b, fits in zip(small, rows, (small == rows).all(axis=1), strict=True)
            )
            self._known[some] = [self._classes.setdefault(key, len(self._classes)) for key in keys]
        if len(self._classes) >> _CLASS_BITS:
            raise Unfinished("there are too many states")
        return self._known[states]

    def leaving(self, states: Numbers) -> tuple[Numbers, Numbers, Numbers]:
        """Return the steps from ``states``: the position of the source in ``states``, the target and the instance."""
        batches = list(self.steps.batches(np.unique(states)))
        sources, targets, instances = (
            np.concatenate([getattr(each, name) for each in batches]) for name in ("sources", "targets", "instances")
        )
        order = np.lexsort((instances, sources))
        low, high = (np.searchsorted(sources[order], states, side) for side in ("left", "right"))
        counts = high - low
        chosen = order[np.repeat(low - np.cumsum(counts) + counts, counts) + np.arange(counts.sum())]
        return (
            np.repeat(np.arange(len(states)), counts),
            targets[chosen].astype(np.int64),
            instances[chosen].astype(np.int64),
        )


@dataclass(frozen=True, slots=True)
class Witness:
    """The leader's run from ``start`` by ``instances`` to ``end``. The follower gets as far as ``stuck``."""

    start: int
    instances: list[int]
    end: int
    stuck: int | None


@dataclass(frozen=True, slots=True)
class _Level:
    states: Numbers
    sets: Numbers
    parents: Numbers
    instances: Numbers


class Search:
    """With ``stutter``, the follower may also stay where it is. ``check`` gets the number of pairs, and may raise."""

    def __init__(self, leader: Side, follower: Side, *, stutter: bool, check: Callable[[int], None]) -> None:
        self._leader, self._follower, self._stutter, self._check = leader, follower, stutter, check
        self._sets: dict[tuple[int, ...], int] = {}
        self._members: list[tuple[int, ...]] = []
        self._seen: set[int] = set()
        self._levels: list[_Level] = []

    def witness(self) -> Witness | None:
        """Return a shortest run that the follower cannot follow, if there is one."""
        starts, theirs = self._leader.steps.at_depth(0), self._follower.steps.at_depth(0)
        sets, is_matched = self._match(self._leader.classes(starts), self._follower.classes(theirs), theirs)
        if not is_matched.all():
            start = int(starts[np.argmin(is_matched)])
            return Witness(start, [], start, None)
        level = self._unseen(_Level(starts, sets, starts, starts))
        while len(level.states):
            self._levels.append(level)
            parts = []
            for first in range(0, len(level.states), CHUNK):
                self._check(len(self._seen))
                step, is_matched = self._successors(level, first)
                if not is_matched.all():
                    return self._traced(step, int(np.argmin(is_matched)))
                parts.append(self._unseen(step))
            level = _Level(*(np.concatenate([getattr(each, name) for each in parts]) for name in _Level.__slots__))
        return None

    def _successors(self, level: _Level, first: int) -> tuple[_Level, np.ndarray]:
        leader, follower = self._leader, self._follower
        pairs, targets, instances = leader.leaving(level.states[first : first + CHUNK])
        owners, members = self._expanded(level.sets[first : first + CHUNK])
        sources, theirs, their_instances = follower.leaving(members)
        keys = step_keys(owners[sources], follower.labels[their_instances], follower.classes(theirs))
        if self._stutter:
            keys = np.concatenate([keys, step_keys(owners, np.zeros_like(owners), follower.classes(members))])
            theirs = np.concatenate([theirs, members])
        sets, is_matched = self._match(
            step_keys(pairs, leader.labels[instances], leader.classes(targets)), keys, theirs
        )
        return _Level(targets, sets, pairs + first, instances), is_matched

    def _match(self, wanted: Numbers, keys: Numbers, targets: Numbers) -> tuple[Numbers, np.ndarray]:
        """Return for each wanted key the set of ``targets`` with that key, and whether there is any."""
        if not len(keys):
            return wanted, np.zeros(len(wanted), bool)
        order = np.lexsort((targets, keys))
        keys, targets = keys[order], targets[order]
        distinct, low, counts = np.unique(keys, return_index=True, return_counts=True)
        sets = targets[low]
        for group in np.flatnonzero(sets != targets[low + counts - 1]).tolist():
            members = tuple(np.unique(targets[low[group] : low[group] + counts[group]]).tolist())
            if members not in self._sets:  # a set of one is its state's number, and the others are negative
                self._sets[members] = ~len(self._members)
                self._members.append(members)
            sets[group] = self._sets[members]
        places = np.minimum(np.searchsorted(distinct, wanted), len(distinct) - 1)
        return sets[places], distinct[places] == wanted

    def _expanded(self, sets: Numbers) -> tuple[Numbers, Numbers]:
        """Return the position in ``sets`` and the state of each member."""
        single = np.flatnonzero(sets >= 0)
        more = [(at, each) for at in np.flatnonzero(sets < 0).tolist() for each in self._members[~sets[at]]]
        owners, members = np.array(more, np.int64).reshape(-1, 2).T
        return np.concatenate([single, owners]), np.concatenate([sets[single], members])

    def _unseen(self, level: _Level) -> _Level:
        codes, first = np.unique((level.states << 32) + level.sets, return_index=True)
        listed = codes.tolist()
        kept = np.sort(first[np.array([each not in self._seen for each in listed], bool)])
        self._seen.update(listed)
        return _Level(level.states[kept], level.sets[kept], level.parents[kept], level.instances[kept])

    def _traced(self, step: _Level, at: int) -> Witness:
        instances, end, at = [int(step.instances[at])], int(step.states[at]), int(step.parents[at])
        stuck = int(self._expanded(self._levels[-1].sets[at : at + 1])[1][0])
        for level in reversed(self._levels[1:]):
            instances.append(int(level.instances[at]))
            at = int(level.parents[at])
        return Witness(int(self._levels[0].states[at]), instances[::-1], end, stuck)


def step_keys(pairs: Numbers, labels: Numbers, classes: Numbers) -> Numbers:
    """Return one integer for each step of a chunk."""
    return (pairs << _LABEL_BITS | labels) << _CLASS_BITS | classes
