"""Shows that a change of a spec only lets calls happen earlier, in runs that would fail anyway.

Suppose that both specs can exceed a quota, and that the new one may launch an instance before its gang is admitted:

    new spec, the *leader*     launch(a)     admit(a)               admit(b)   the quota is exceeded
    old spec, the *follower*   (postponed)   admit(a), launch(a)    admit(b)   the quota is exceeded

Every failing run with an early launch is new. But the old spec fails on the same calls if it puts off the launch until
it allows it, so the change is not at fault. We search over triples: a state of the leader, a state of the follower, and
the calls that the follower has postponed. The answer is yes if the follower can fail wherever the leader does.

A call is never taken earlier than in the leader's run: that order may be just what a partial repair still allows.
Nor is it taken more often: that three launches exceed the old spec's quota is no excuse for a failure after one.

A wrong yes would pass a harmful change, whereas a no only leaves the answer open. So every limit here gives no.
"""

import functools
from collections import deque
from collections.abc import Collection, Iterable
from typing import Final, NamedTuple

import numpy as np

from model.difference.failing_states import FailingStates
from model.difference.graphs import Mask
from model.difference.sides import SILENT

_MAX_WORK: Final = 100_000
"""This search is plain Python, and takes a second or two for so many states."""
_MAX_REPEATS: Final = 4
"""A loop may postpone one call without limit. The follower need not take them all, so further ones are forgotten."""

type _Calls = tuple[int, ...]
"""The sorted labels of postponed calls, each as often as it was postponed."""


class _Triple(NamedTuple):
    leader_state: int
    follower_state: int
    postponed: _Calls


def fails_anyway(
    leader: FailingStates, follower: FailingStates, starts: Iterable[tuple[int, int]], can_fail: Mask, judged: Mask
) -> bool:
    """Return whether the follower is known to fail in each failing run of the leader from the pairs ``starts``.

    Both masks are over the leader's states. Only those that ``can_fail`` are searched. The follower catches up if
    postponed calls take it to a state like the leader's. If that is among the ``judged`` ones, the caller has already
    compared the runs from there.
    """
    leader_steps = _Steps(leader)
    follower_steps = _Steps(follower)
    partners = leader.side.partners_in(follower.side)  # for each state, one that looks the same
    seen = {_Triple(leader_state, follower_state, ()) for leader_state, follower_state in starts}
    waiting = list(seen)
    while waiting and len(seen) + follower_steps.work <= _MAX_WORK:
        leader.side.budget.check_time()
        here = waiting.pop()
        for call, target in leader_steps.leaving(here.leader_state):
            if not can_fail[target]:
                continue
            after = _Triple(target, *follower_steps.after(here.follower_state, here.postponed, call))
            prospect = follower_steps.with_postponed(after.follower_state, after.postponed)
            if prospect.can_fail:  # so every run that goes on from here fails anyway
                continue
            if partners[target] in prospect.states:  # it catches up
                if judged[target]:
                    continue
                after = _Triple(target, int(partners[target]), postponed=())
            if leader.failed[target]:
                return False
            if after not in seen:
                seen.add(after)
                waiting.append(after)
    return not waiting


class _Prospect(NamedTuple):
    """Where some of the postponed calls can take the follower. If it ``can_fail``, the states do not matter."""

    can_fail: bool
    states: Collection[int] = ()


class _Steps:
    """The graph of one spec, for a search that looks at one state at a time. A call is its label in `Side.labels`."""

    def __init__(self, states: FailingStates) -> None:
        self._side: Final = states.side
        self._failed: Final = states.failed
        self.leaving: Final = functools.cache(self._leaving)
        self.with_postponed: Final = functools.cache(self._with_postponed)
        self.work = 0
        """The states that `with_postponed` has visited so far."""

    def _leaving(self, state: int) -> list[tuple[int, int]]:
        """The label and the target of each step."""
        _, targets, instances = self._side.leaving(np.array([state]))
        return list(zip(self._side.labels[instances].tolist(), targets.tolist(), strict=True))

    def after(self, state: int, postponed: _Calls, call: int) -> tuple[int, _Calls]:
        """Take ``call``, or else postpone it. Return the state, and the calls that are then postponed."""
        if call == SILENT:  # an action that this spec lacks
            return state, postponed
        targets = dict(self.leaving(state))
        if call in targets:
            return targets[call], postponed
        if postponed.count(call) == _MAX_REPEATS:
            return state, postponed
        return state, tuple(sorted((*postponed, call)))

    def _with_postponed(self, start: int, postponed: _Calls) -> _Prospect:
        """Take some of the ``postponed`` calls, in any order.

        Only one shortest way to each state is continued. That may miss a state, which at worst leaves the answer open.
        """
        reached = {start}
        waiting = deque([(start, postponed)])
        while waiting:
            state, calls = waiting.popleft()
            self.work += 1
            if self._failed[state]:
                return _Prospect(can_fail=True)
            for call, target in self.leaving(state):
                if call in calls and target not in reached:
                    reached.add(target)
                    position = calls.index(call)
                    waiting.append((target, calls[:position] + calls[position + 1 :]))
        return _Prospect(can_fail=False, states=reached)
