"""Partial-order and symmetry constraints for bounded model checking.

Among equivalent runs, the one with the lexicographically least instance numbers satisfies two constraints at once.
Adjacent independent steps are in order, or they could be swapped. Interchangeable elements first appear as arguments in
order, or they could be renamed, since instances are numbered by their arguments.

The last step is never swapped, because it may be the violation.
"""

import itertools
from collections.abc import Callable, Sequence
from typing import Final

import z3

from model.explore.symmetry import Symmetry, symmetry_of
from model.explore.symmetry.classes import alike
from model.language import Machine, SpecError
from model.language.terms.types import SortType, domain_type
from model.lowering.ground import parts
from model.lowering.lower import LoweredInstance, Program
from model.parameters.smt.arithmetic import Formula
from model.prove.encoding import Encoding
from model.semantics import Semantics

MAX_PAIRS: Final = 20_000
"""With more pairs of independent instances, their order is not constrained."""


class Orderings:
    """The constraints on runs from an initial state. ``check`` may raise to stop the work."""

    def __init__(self, encoding: Encoding, check: Callable[[], None]) -> None:
        self._encoding: Final = encoding
        self._program: Final[Program] = encoding.program
        self._independent: Final = _independent(self._program, check)
        self._before: Final = _before(self._program, check)

    def of(self, chosen: Sequence[Formula]) -> list[Formula]:
        """The constraints that the last choice adds: on its elements, and on the order of the two steps before it."""
        found = [self._elements(chosen)] if self._before else []
        if len(chosen) > 2 and self._independent:
            first, second = chosen[-3:-1]
            found += [
                z3.Implies(self._is_one_of(second, [place]), z3.Not(self._is_one_of(first, others)))
                for place, others in self._independent.items()
            ]
        return found

    def _is_one_of(self, chosen: Formula, places: Sequence[int]) -> Formula:
        return self._encoding.words.some([self._encoding.is_chosen(chosen, place) for place in places])

    def _elements(self, chosen: Sequence[Formula]) -> Formula:
        """Each argument of the last step appears after its predecessor."""
        parts = []
        for places, users in self._before:
            before = [self._is_one_of(c, users) for c in chosen[:-1]]
            parts.append(z3.Implies(self._is_one_of(chosen[-1], places), self._encoding.words.some(before)))
        return self._encoding.words.every(parts)


def _independent(program: Program, check: Callable[[], None]) -> dict[int, list[int]]:
    """For each instance, the later instances that are independent of it."""
    writes = [frozenset(w.cell for w in i.writes) for i in program.instances]
    reads = []
    for instance in program.instances:
        check()
        reads.append(_reads(instance))
    found: dict[int, list[int]] = {}
    for place in range(len(program.instances)):
        check()
        others = [
            other
            for other in range(place + 1, len(program.instances))
            if not writes[place] & (reads[other] | writes[other]) and not writes[other] & reads[place]
        ]
        if others:
            found[place] = others
    return found if sum(map(len, found.values())) <= MAX_PAIRS else {}


def _reads(instance: LoweredInstance) -> frozenset[int]:
    """The cells that decide whether and how the step is taken."""
    roots = (*instance.conjuncts, instance.write_fault, instance.range_fault, *(w.value for w in instance.writes))
    return frozenset(n.value for n in parts(roots) if n.op == "cell")


def _before(program: Program, check: Callable[[], None]) -> list[tuple[list[int], list[int]]]:
    """Pairs of instance sets: those that use an element, and those that use its predecessor."""
    machine = program.machine
    symmetry = _symmetry(machine)
    if symmetry is None:
        return []
    instances = Semantics(machine).instances
    uses: list[list[tuple[object, int]]] = []
    for each in program.instances:
        action, environment = machine.actions[each.action], instances[each.number].environment()
        kinds = [(domain_type(s.domain), environment[s.uid]) for s in action.symbols]
        uses.append([(kind.sort, value) for kind, value in kinds if isinstance(kind, SortType)])
    found = []
    for sort in dict.fromkeys(c.sort for c in symmetry.classes):
        # Renaming gives another run only if the elements also start alike.
        pairs = (pair for group in alike(machine, sort, initially=True) for pair in itertools.pairwise(group))
        for one, other in pairs:
            check()
            places = []
            for place, used in enumerate(uses):
                own = [value for its_sort, value in used if its_sort is sort]
                if other in own and one not in own[: own.index(other)]:
                    places.append(place)
            users = [place for place, used in enumerate(uses) if (sort, one) in used]
            if places:
                found.append((places, users))
    return found


def _symmetry(machine: Machine) -> Symmetry | None:
    try:
        return symmetry_of(machine)
    except SpecError:  # it tells its elements apart, or has none to exchange
        return None
