"""The goals of a spec: the conditions of its `sometimes`, `eventually` and `leads_to` properties."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Collection
from typing import Final, NamedTuple

from model.conform.tracking import Tracker
from model.language import PropertyKind

_CACHED: Final = 20_000
"""As many states as the tracker keeps."""


class _Cases(NamedTuple):
    """The cases of a liveness property in one state. Each is a value for each of its parameters."""

    triggered: frozenset[tuple[int, ...]]
    fulfilled: frozenset[tuple[int, ...]]


class Goals:
    """``promised`` are the liveness properties, which every fair run must fulfil. ``names`` also has the others."""

    def __init__(self, tracker: Tracker) -> None:
        self.tracker = tracker
        kinds = {name: claim.kind for name, claim in tracker.properties.items()}
        self.promised = {name for name in kinds if kinds[name] in (PropertyKind.LEADS_TO, PropertyKind.EVENTUALLY)}
        self.names = self.promised | {name for name in kinds if kinds[name] is PropertyKind.SOMETIMES}
        self.cases = functools.lru_cache(_CACHED)(self._cases)

    def _cases(self, name: str, state: int) -> _Cases:
        semantics = self.tracker.semantics
        claim = self.tracker.properties[name]
        values = self.tracker.unpacked(state)
        triggered = []
        fulfilled = []
        for case in itertools.product(*(semantics.machine.values(symbol.domain) for symbol in claim.parameters)):
            bindings = {symbol.uid: value for symbol, value in zip(claim.parameters, case, strict=True)}
            if semantics.evaluate(claim.condition, values, bindings):
                fulfilled.append(case)
            elif claim.trigger is None or semantics.evaluate(claim.trigger, values, bindings):
                triggered.append(case)
        return _Cases(frozenset(triggered), frozenset(fulfilled))


class GoalWatch:
    """Follows one run. It reaches a promised goal when any one case is fulfilled after its trigger."""

    def __init__(self, goals: Goals, wanted: Collection[str]) -> None:
        self._goals = goals
        self._wanted = frozenset(wanted)
        self._triggered = {name: set[tuple[int, ...]]() for name in goals.promised & self._wanted}
        self.reached: set[str] = set()

    @property
    def awaited(self) -> list[str]:
        """The promised goals that were triggered, and not reached."""
        return [name for name, cases in self._triggered.items() if cases]

    def visit(self, states: Collection[int]) -> None:
        """The run is in one of ``states``. A goal in any of them counts, because the driver may not show which."""
        for state in states:
            self.reached |= self._goals.tracker.witnessed(state) & self._wanted
        for name, cases in list(self._triggered.items()):
            if cases and any(cases & self._goals.cases(name, state).fulfilled for state in states):
                self.reached.add(name)
                del self._triggered[name]
            else:
                cases |= self._goals.cases(name, min(states)).triggered
