"""Plays a counterexample of the spec on the code, to learn whether the code has the same flaw."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from gangproof.designs.drivers.counterexamples import Counterexample
from gangproof.designs.drivers.failures import Failure, explained
from gangproof.designs.drivers.flaws import Flaw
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
from model.language.terms.properties import BUILT_IN

DEFAULT_INPUTS: Final = 10_000
_MOST_OTHER_FAILURES: Final = 200
"""Code that keeps failing in another way must be repaired first."""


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


def other_properties(machine: Machine, name: str) -> tuple[str, ...]:
    """Return all but ``name``. A flaw often breaks several, and the first would end the run."""
    return tuple(other for other in (*(claim.name for claim in machine.properties), *BUILT_IN) if other != name)


def play(search: Search, counterexample: Counterexample, inputs: int) -> tuple[Played, Failure | None, str]:
    """Return how the code follows ``counterexample``, and its violation or else why there is no answer."""
    name = counterexample.violated
    flaw = search.flaw = Flaw(search.words, name, {step[0] for step in counterexample.loop})
    # The code may enter the loop at another point.
    follower = Follower(search, counterexample.steps + counterexample.loop)
    others: list[Run] = []
    reason = f"the code did not violate {name}"
    try:
        for run in _failures(search, follower, inputs):
            if flaw.is_shown_by(run):
                if not (run.ending or run.is_error_in_spec or _has_reported(search)):
                    return Played(len(counterexample.steps), is_silent=True), None, f"the inputs alone violate {name}"
                return Played(len(counterexample.steps)), Shrinker.of(search, run).failure(), ""
            others.append(run)
            if run.kind is Kind.TIMEOUT or len(others) == _MOST_OTHER_FAILURES:
                break
    except BudgetSpent as spent:
        reason = f"{spent}, and {reason}"

    other_failure = ""
    with suppress(BudgetSpent):
        if others:
            other_failure = explained(search.words, follower.obstacle or others[0]).message
    parting = follower.parting
    if follower.obstacle or parting is None or parting >= len(counterexample.steps):
        return Played(len(counterexample.steps), other_failure=other_failure), None, reason
    call = call_text(counterexample.steps[parting])
    return Played(len(counterexample.steps), parting + 1, call, other_failure), None, reason


def _has_reported(search: Search) -> bool:
    counts = search.counts
    return bool(counts.steps or counts.observations or counts.covered.keys() - search.words.inputs)


def _failures(search: Search, follower: Follower, inputs: int) -> Iterator[Run]:
    """Half of the inputs stay close to the counterexample. The others look for another way to its violation."""
    yield from follower.failures(inputs // 2)
    left = inputs - search.counts.inputs
    while run := search.explore(left):
        yield run
