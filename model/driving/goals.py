"""Tells which goals of a spec a run has reached, so that a test does not pass a scheduler that achieves nothing.

A *goal* is the condition of a property that says what should happen:

    sometimes(two gangs run)                       an example: some run of the spec has it
    eventually(g runs)                             promised: every fair run has it
    leads_to(g is submitted, g runs)               promised, but only after its *trigger*

A property may have parameters, like ``g``. A value for each is a *case*. `Goals` evaluates the cases in one state, and
a `GoalWatch` follows them through a run. A state is the integer by which `Tracker` knows it.

This does not check the properties. One gang that runs after its submission reaches the goal, even if others starve.
"""

import functools
import itertools
from collections.abc import Collection
from typing import Final, NamedTuple

from model.conform.tracking import Tracker
from model.language import PropertyKind

_CACHED: Final = 20_000
"""As many states as the tracker keeps."""


type Case = tuple[int, ...]
"""A value for each parameter of a property."""


class _Cases(NamedTuple):
    """The cases of a promised goal in one state."""

    triggered: frozenset[Case]
    """Those whose goal is false, and whose trigger is true or absent."""
    fulfilled: frozenset[Case]
    """Those whose goal is true."""


class Goals:
    """The goals of one spec, by the names of their properties."""

    def __init__(self, tracker: Tracker) -> None:
        self.tracker = tracker
        self.promised = self._names_of(PropertyKind.LEADS_TO, PropertyKind.EVENTUALLY)
        self.names = self.promised | self._names_of(PropertyKind.SOMETIMES)
        """All goals."""
        self.cases = functools.lru_cache(_CACHED)(self._evaluate_cases)
        """``cases(name, state)`` evaluates a promised goal."""

    def _names_of(self, *kinds: PropertyKind) -> set[str]:
        return {name for name, declared in self.tracker.properties.items() if declared.kind in kinds}

    def _evaluate_cases(self, name: str, state: int) -> _Cases:
        semantics = self.tracker.semantics
        declared = self.tracker.properties[name]
        cells = self.tracker.unpacked(state)
        domains = [semantics.machine.values(parameter.domain) for parameter in declared.parameters]
        triggered = []
        fulfilled = []
        for case in itertools.product(*domains):
            bindings = {parameter.uid: value for parameter, value in zip(declared.parameters, case, strict=True)}
            if semantics.evaluate(declared.condition, cells, bindings):
                fulfilled.append(case)
            elif declared.trigger is None or semantics.evaluate(declared.trigger, cells, bindings):
                triggered.append(case)
        return _Cases(frozenset(triggered), frozenset(fulfilled))


class GoalWatch:
    """Follows one run, and collects those of the ``wanted`` goals that it has ``reached``.

    A promised goal is reached when any one case is fulfilled after its trigger. To be true from the start is no merit.
    """

    def __init__(self, goals: Goals, wanted: Collection[str]) -> None:
        self._goals = goals
        self._wanted = frozenset(wanted)
        self._waiting_cases = {name: set[Case]() for name in goals.promised & self._wanted}
        """For each promised goal that is not yet reached, the cases that were triggered."""
        self.reached: set[str] = set()

    @property
    def awaited(self) -> list[str]:
        """The promised goals that were triggered, and not reached."""
        return [name for name, cases in self._waiting_cases.items() if cases]

    def visit(self, states: Collection[int]) -> None:
        """The run is now in one of ``states``. A goal in any of them counts, since the driver may not show which."""
        for state in states:
            true_examples = self._goals.tracker.witnessed(state)
            self.reached |= true_examples & self._wanted
        for name, waiting in list(self._waiting_cases.items()):
            if waiting and any(waiting & self._goals.cases(name, state).fulfilled for state in states):
                self.reached.add(name)
                del self._waiting_cases[name]
            else:
                waiting.update(self._goals.cases(name, min(states)).triggered)  # one state stands for all
