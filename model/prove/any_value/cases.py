"""Vacuity for every value. A scheduler that starts nothing violates nothing, so a proof must show that things happen.

Each action has a *case*, which is its guard, and so has each premise of a property. That a case never occurs is a claim
like any other. A sampled run that "violates" it shows that the case occurs. A proof of it makes the answer VACUOUS.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, replace

from model.language import Machine
from model.lowering.lower import Event
from model.lowering.trivial import demanded, unless_trivial
from model.lowering.validity import is_valid
from model.parameters.ranges.program import OpenProgram
from model.prove.any_value.opening import OpenLayout
from model.prove.claims import Claim, premises
from model.results.verdict import CHECKS_NOTHING, PropertyVerdict


@dataclass(frozen=True, slots=True)
class Case:
    """The guard of the action ``owner``, or the ``premise`` of the property ``owner``."""

    owner: str
    premise: Event | None = None

    @property
    def key(self) -> Hashable:
        """As in `OpenLayout.may_require`."""
        return ("action" if self.premise is None else "property", self.owner)


def never_claims(opened: OpenProgram) -> dict[Case, Claim]:
    """For each case, the claim that it never occurs."""
    program, graph = opened.program, opened.program.graph
    found = {}
    for number, action in enumerate(opened.machine.actions):
        guards = [graph.both(instance.conjuncts) for instance in program.instances if instance.action == number]
        found[Case(action.name)] = Claim(f"{action.name} never fires", "always", graph.either(guards))
    return found | {Case(event.name, event): claim for event, claim in premises(program).items()}


def unless_always_trivial(verdict: PropertyVerdict, given: Machine, covered: Sequence[OpenLayout]) -> PropertyVerdict:
    """Make ``verdict`` VACUOUS if its property is true for all values of the variables, in all ``covered`` sets."""
    at_given = unless_trivial(given, verdict)
    if not at_given.how.startswith(CHECKS_NOTHING):
        return verdict
    for program in (program for opened in covered for program in opened.programs):
        grounder = program.grounder_without_ranges()
        graph = grounder.graph
        outside = graph.no(graph.both(map(grounder.term, program.region)))
        for claim in program.machine.properties:
            if claim.name == verdict.name and is_valid(graph.either([outside, demanded(grounder, claim)])) is False:
                return verdict
    return replace(verdict, outcome=at_given.outcome, how=at_given.how)
