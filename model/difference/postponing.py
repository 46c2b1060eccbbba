"""Shows that a change only lets calls happen earlier, in runs that would fail anyway.

If the new spec launches an instance before its gang is admitted, every failing run with an early launch is new. But the
old spec fails on the same calls if it puts off the launch until it allows it, so the change is not at fault. A call is
never taken earlier than in the leader's run: that order may be just what a partial repair still allows.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable
from typing import Final

import numpy as np

from model.difference.failing_states import FailingStates
from model.difference.graphs import Mask
from model.difference.sides import SILENT, Side

_MAX_WORK: Final = 100_000
"""This search is plain Python, and takes a second or two for so many states."""


def fails_anyway(
    leader: FailingStates, follower: FailingStates, starts: Iterable[tuple[int, int]], can_fail: Mask, judged: Mask
) -> bool:
    """Return whether the follower is known to fail in each failing run of the leader from the pairs ``starts``.

    The follower catches up if postponed calls take it to the leader's state. If that is among the ``judged`` states,
    the runs from there need no search.
    """
    own, theirs = _Steps(leader.side), _Steps(follower.side)
    partners = leader.side.partners_in(follower.side)
    seen: set[tuple[int, int, frozenset[int]]] = {(state, other, frozenset()) for state, other in starts}
    waiting = list(seen)
    while waiting and len(seen) + theirs.work <= _MAX_WORK:
        leader.side.budget.check_time()
        state, before, earlier = waiting.pop()
        for call, target in own.leaving(state):
            if not can_fail[target]:
                continue
            other, postponed = theirs.after(before, earlier, call)
            if partners[target] in theirs.reached(other, postponed):
                other, postponed = int(partners[target]), frozenset()
            if follower.failed[other] or (not postponed and other == partners[target] and judged[target]):
                continue
            if leader.failed[target]:
                return False
            if (target, other, postponed) not in seen:
                seen.add((target, other, postponed))
                waiting.append((target, other, postponed))
    return not waiting


class _Steps:
    def __init__(self, side: Side) -> None:
        self._side: Final = side
        self.leaving: Final = functools.cache(self._leaving)
        self.reached: Final = functools.cache(self._reached)
        self.work = 0

    def _leaving(self, state: int) -> list[tuple[int, int]]:
        """The label and the target of each step."""
        _, targets, instances = self._side.leaving(np.array([state]))
        return list(zip(self._side.labels[instances].tolist(), targets.tolist(), strict=True))

    def after(self, state: int, postponed: frozenset[int], call: int) -> tuple[int, frozenset[int]]:
        """Take ``call``, or else postpone it."""
        if call == SILENT:
            return state, postponed
        targets = dict(self.leaving(state))
        return (targets[call], postponed) if call in targets else (state, postponed | {call})

    def _reached(self, state: int, calls: frozenset[int]) -> set[int]:
        found, waiting = {state}, [state]
        while waiting:
            new = {target for call, target in self.leaving(waiting.pop()) if call in calls} - found
            found |= new
            waiting += new
        self.work += len(found)
        return found
