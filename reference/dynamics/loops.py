"""Detects gangs that lose their pods and get them back, cycle after cycle."""

from collections import Counter
from collections.abc import Collection, Hashable
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.dynamics.state import State

_MAX_REPEATS: Final = 64
"""A backoffLimit can be billions, so a run follows a loop for only this many turns."""


@dataclass(frozen=True, slots=True)
class Loop:
    """Gangs that evict each other again and again, at least until other work ends."""

    gangs: tuple[str, ...]
    condition: str = ""
    """The order of victims that it takes, if any."""


class LoopDetector:
    """The consecutive cycles of one run. It adds to ``caveats`` if it stops a loop that is not proved to be endless."""

    def __init__(self, caveats: dict[Caveat, None]) -> None:
        self._caveats = caveats
        self._positions: dict[Hashable, int] = {}
        self._repeats: Counter[Hashable] = Counter()
        self._evicted: list[list[str]] = []

    def record(self, state: State, key: Hashable, victims: Collection[str]) -> None:
        """Record the state before a cycle, and the pods that the cycle evicts."""
        self._positions[key] = len(self._evicted)
        self._evicted.append([name for name, gang in state.gangs.items() if any(p.name in victims for p in gang.pods)])

    def closed(self, state: State, key: Hashable) -> State:
        """Return the state after a cycle. If it completes a loop, it is idle and names the looping gangs."""
        start = self._positions.get(key)
        self._repeats[placement := frozenset((pod.name, pod.node) for pod in state.pods.values())] += 1
        if start is None and self._repeats[placement] <= _MAX_REPEATS:
            return state
        looping = frozenset[str]().union(*self._evicted[len(self._evicted) // 2 if start is None else start :])
        if start is None:
            for name in sorted(looping):
                text = f"{name} is in an eviction loop, which a controller may end after more than {_MAX_REPEATS} turns"
                self._caveats[Caveat.of(CaveatCode.EVICTION_OUTCOME, text, name, effects=Effect.FREES_ROOM)] = None
        return replace(state, is_idle=True, looping=looping)
