"""A counterexample that the interpreter has run again, and the amounts and elements that its charts point at."""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from model.explain.facts import Fact, elements_in, leaves
from model.explain.naming import Naming
from model.explain.reasons import Reasoner
from model.explain.terms import terms_of
from model.language import After, Expr, Machine, Op
from model.language.terms.walking import walk
from model.results.trace import Quantity, Trace
from model.semantics import Instance, Semantics, State

_MAX_MARKED: Final = 500
"""Facts that are read for the marks of a picture."""
_MAX_QUANTITIES: Final = 2
"""Each is a chart below the steps."""


@dataclass(frozen=True, slots=True)
class Replayed:
    """Step ``n`` of ``trace`` is ``instances[n - 1]``, and leads to ``states[n]``. A faulty step changes nothing."""

    semantics: Semantics
    naming: Naming
    trace: Trace
    states: list[State]
    instances: list[Instance]
    reads_guards: bool
    """False if the guards are too large for the interpreter. Then no step is explained, and nothing is blocked."""

    @property
    def last(self) -> int:
        """The number of the last step."""
        return len(self.trace)

    def reasoner(self, step: int, *, is_thorough: bool = False) -> Reasoner:
        """Return a reasoner for the state after ``step``. To it, ``after`` means the last state."""
        return Reasoner(self.semantics, self.naming, self.states[step], self.states[-1], is_thorough=is_thorough)


def quantities(run: Replayed, facts: list[Fact], *, is_step: bool) -> tuple[Quantity, ...]:
    """Follow the first comparisons among ``facts`` through the run. ``is_step`` is for those of a step property."""
    compared = [
        fact
        for fact in leaves(facts)
        if fact.compares_integers and not (fact.is_premise or fact.is_constant or fact.reasoner.is_later)
    ]
    found = (_quantity(run, fact, is_step) for fact in compared[:_MAX_QUANTITIES])
    return tuple({(quantity.text, quantity.bound): quantity for quantity in found}.values())


def involved(machine: Machine, facts: list[Fact]) -> frozenset[frozenset[str]]:
    """Return the names of the elements of each fact, and of each term in one."""
    names: dict[object, tuple[str, ...]] = {sort: declared.names for sort, declared in machine.sorts.items()}
    found = set()
    for fact in itertools.islice((fact for fact in _all_of(facts) if not fact.is_constant), _MAX_MARKED):
        terms = (term for side in fact.sides for term in terms_of(fact.reasoner, side, fact.env))
        for elements in (fact.elements, *itertools.starmap(elements_in, terms)):
            found.add(frozenset(names[sort][raw] for sort, raw in elements if sort in names))
    return frozenset(filter(None, found))


def _quantity(run: Replayed, fact: Fact, is_step: bool) -> Quantity:
    """A column shows the state after its step. Only a comparison with ``after`` also needs the state before."""
    assert isinstance(fact.expr, Op)
    is_left_after, is_right_after = map(_reads_after, fact.sides)
    spans_a_step = is_left_after or is_right_after
    earlier = [run.states[0], *run.states[:-1]] if spans_a_step else run.states
    pairs = list(zip(earlier, run.states, strict=True))
    sides = [
        (text, tuple(run.semantics.evaluate(side, before, fact.env, after) for before, after in pairs))
        for side, text in zip(fact.sides, run.naming.operands(fact.expr, fact.env), strict=True)
    ]
    relation = fact.relation
    left_values, right_values = (set(values) for _, values in sides)
    # Draw the side that belongs to the column's state, or else the one that changes.
    if is_left_after != is_right_after:
        draws_right_side = is_right_after
    else:
        draws_right_side = len(left_values) == 1 and len(right_values) > 1
    if draws_right_side:
        sides, relation = sides[::-1], relation.translate(str.maketrans("<>", "><"))
    return Quantity(*sides[0], relation, *sides[1], violated_at=-2 if is_step and not spans_a_step else -1)


def _reads_after(expr: Expr) -> bool:
    return any(isinstance(part, After) for part in walk(expr))


def _all_of(facts: Iterable[Fact]) -> Iterator[Fact]:
    for fact in facts:
        yield fact
        yield from _all_of(fact.below)
