"""Plays a counterexample of the spec on the code, to learn whether the code has the same flaw."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from gangproof.designs.drivers.counterexamples import Counterexample
from gangproof.designs.drivers.failures import Failure, explained
from gangproof.designs.drivers.flaws import Flaw, unshown_reason
from gangproof.designs.drivers.following import Follower
from gangproof.designs.drivers.result import Played
from gangproof.designs.drivers.runs import Kind, Run
from gangproof.designs.drivers.search import Search
from gangproof.designs.drivers.shrinking import Shrinker
from gangproof.designs.drivers.vocabulary import call_text
from gangproof.designs.specs import check_properties
from gangproof.runtime.errors import UsageError
from model.conform.candidates import BudgetSpent
from model.language import Machine, PropertyKind

DEFAULT_INPUTS: Final = 10_000
"""At the sizes of the counterexample. The sets near those get as many again."""
_MOST_OTHER_FAILURES: Final = 200
"""Code that keeps failing in another way must be repaired first."""
_MOST_UNSHOWN: Final = 20
"""Another run may stay in the violation until the driver reports it. But usually the driver never reports the cells."""


def unplayable(machine: Machine) -> set[str]:
    """Return the properties that only the absence of a run violates."""
    return {claim.name for claim in machine.properties if claim.kind in (PropertyKind.POSSIBLE, PropertyKind.SOMETIMES)}


def check_playable(machine: Machine, counterexample: Counterexample) -> None:
    """Raise UsageError unless a run of the code can show that it violates the property."""
    name = counterexample.violated
    check_properties(machine, [name])
    if name in unplayable(machine):
        raise UsageError(f"{name} says what is possible, which no single run violates; check another property")
    elements = {element for declared in machine.sorts.values() for element in declared.names}
    stems = {element.rstrip("0123456789") for element in elements}
    for step in counterexample.steps:
        for word in step[1:]:
            if word not in elements and word[-1:].isdigit() and word.rstrip("0123456789") in stems - {""}:
                raise UsageError(f"the counterexample has {word}, but the spec has not; give the same parameters")


def play(search: Search, counterexample: Counterexample, inputs: int) -> tuple[Played, Failure | None, str]:
    """Return how the code follows ``counterexample``, and its violation or else why there is no answer."""
    pursuit = Pursuit(search, counterexample)
    steps = len(counterexample.steps)
    reason = f"the code did not violate {counterexample.violated}"
    try:
        if (run := pursuit.violation(inputs)) is not None:
            return Played(steps), Shrinker.of(search, run).failure(), ""
    except BudgetSpent as spent:
        reason = f"{spent}, and {reason}"
    if pursuit.unshown:
        nearest = min(pursuit.unshown, key=lambda run: len(run.unshown))
        return Played(steps, unshown=tuple(nearest.unshown)), None, unshown_reason(nearest)

    follower = pursuit.follower
    other_failure = ""
    with suppress(BudgetSpent):
        if pursuit.others:
            other_failure = explained(search.words, follower.obstacle or pursuit.others[0]).message
    parting = follower.parting
    if follower.obstacle or parting is None or parting >= steps:
        return Played(steps, other_failure=other_failure), None, reason
    call = call_text(counterexample.steps[parting])
    return Played(steps, parting_step=parting + 1, parting_call=call, other_failure=other_failure), None, reason


class Pursuit:
    """Looks for the flaw of ``counterexample`` at the set of ``search``."""

    def __init__(self, search: Search, counterexample: Counterexample) -> None:
        self._search: Final = search
        self._flaw: Final = Flaw(search.words, counterexample.violated, {step[0] for step in counterexample.loop})
        search.flaw = self._flaw
        # The code may enter the loop at another point.
        self.follower: Final = Follower(search, counterexample.steps + counterexample.loop)
        self.unshown: Final[list[Run]] = []
        """The runs whose violation may be only in the spec."""
        self.others: Final[list[Run]] = []
        """The runs that have failed in another way."""

    def violation(self, inputs: int) -> Run | None:
        """Return a run that shows the flaw within so many inputs. Raises BudgetSpent."""
        for run in self._failures(inputs):
            if self._flaw.is_shown_by(run):
                return run
            (self.unshown if run.kind is Kind.UNSHOWN else self.others).append(run)
            is_hopeless = len(self.others) == _MOST_OTHER_FAILURES or len(self.unshown) == _MOST_UNSHOWN
            if is_hopeless or run.kind is Kind.TIMEOUT:
                break
        return None

    def _failures(self, inputs: int) -> Iterator[Run]:
        """Half of the inputs stay close to the counterexample. The others look for another way to its violation."""
        yield from self.follower.failures(inputs // 2)
        left = inputs - self._search.counts.inputs
        while run := self._search.explore(left):
            yield run
