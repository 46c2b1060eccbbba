"""Finds the liveness claims that differ only by a permutation of interchangeable elements.

The language can only compare elements of a symmetric sort for equality, and fairness cannot name one. A permutation
that keeps the tables and the initial values therefore maps fair runs to fair runs, and such claims have one verdict.
"""

from collections.abc import Sequence

from model.explore.symmetry.classes import alike
from model.language import Machine
from model.lowering.lower import LiveClaim


def representatives(machine: Machine, claims: Sequence[LiveClaim]) -> list[int]:
    """For each claim, the number of the first claim that is equivalent to it."""
    used = {q.domain for claim in claims for q in claim.property.parameters}
    class_of = {
        (sort, element): group[0]
        for sort, declared in machine.sorts.items()
        if declared.symmetric and sort in used
        for group in alike(machine, sort, initially=True)
        for element in group
    }
    first: dict[object, int] = {}
    found = []
    for number, claim in enumerate(claims):
        given = [(q.domain, value) for q, value in zip(claim.property.parameters, claim.arguments, strict=True)]
        # A permutation keeps each argument's class, and which arguments are equal.
        orbit = tuple((class_of.get(each, each[1]), given.index(each)) for each in given)  # type: ignore[arg-type]
        found.append(first.setdefault((claim.property, orbit), number))
    return found
