"""Released functions of the prover for any size, which no longer uses them."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final

from model.language import Const, Expr, Quantified, Read, Sort
from model.language.terms.types import BOOL
from model.prove.any_size.logic.effects import Goal, Step
from model.prove.any_size.logic.invariant import Keeping
from model.prove.any_size.logic.patterns import Patterns
from model.prove.any_size.logic.signature import Ends, Words
from model.prove.any_size.logic.terms import Candidate, all_of, either, elements, no, op_of, replaced, variables_in
from model.prove.any_size.search.candidates import Samples, Vocabulary, values_in
from model.prove.solving import Deadline

Tell = Callable[[str], None]


def ordered_sums(vocabulary: Vocabulary, samples: Samples, sums: object) -> Iterator[Candidate]:
    """For two sums that are ordered element by element, yield that order. The prover derives the order of the sums."""
    for scope, atoms in vocabulary.atoms.items():
        for small, large in itertools.permutations([a for a in atoms.values() if isinstance(a, Quantified)], 2):
            if [s.domain for s in small.symbols] == [s.domain for s in large.symbols]:
                less = replaced(small.body, {s.uid: b for s, b in zip(small.symbols, large.symbols, strict=True)})
                order = op_of("<=", BOOL, less, large.body)
                symbols = (*scope, *elements(large.symbols))
                if values_in(order, symbols, samples).all():
                    yield Candidate(symbols, order, None, variables_in(order))


def houdini(
    keeping: Sequence[Keeping], candidates: Sequence[Candidate], deadline: Deadline, tell: Tell
) -> list[Candidate]:
    """The largest subset of ``candidates`` that is inductive."""
    left = list(candidates)
    again = True
    while again:
        again = False
        for each in keeping:
            dropped = each.not_kept(left, left, deadline)
            if dropped:
                gone = {id(c) for c in dropped}
                left = [c for c in left if id(c) not in gone]
                again = True
                tell(f"{len(left)} of {len(candidates)} candidates left")
    return left


class Assumed(Patterns):
    """The released constructor of `Patterns`. Each query now chooses its own candidates and elements."""

    def __init__(self, words: Words, candidates: Sequence[Candidate], elements: Mapping[type[Sort], int]) -> None:
        super().__init__(words)
        self.candidates: Final = candidates


def elements_for(
    steps: Sequence[Step], candidates: Sequence[Candidate], goals: Sequence[Mapping[str, Sequence[Goal]]]
) -> dict[type[Sort], int]:
    """The number of elements of each sort that a step and a failing goal can mention."""
    asked = [c.symbols for c in candidates] + [g.symbols for each in goals for found in each.values() for g in found]
    most: Counter[type[Sort]] = Counter()
    for symbols in asked:
        most |= Counter(map(type, symbols))
    found: Counter[type[Sort]] = Counter()
    for step in steps:
        found |= Counter(type(s) for s in step.symbols if isinstance(s, Sort)) + most
    return dict(found)


def range_goals(step: Step, ends: Mapping[str, Ends] | None = None) -> list[Goal]:
    """Every value that the step writes is in the domain of its variable, or between its ``ends`` if that is open."""
    ends = ends or {}
    goals = []
    for update in () if step.action is None else step.action.updates:
        variable, symbols = update.variable, tuple(b for b in update.binders if isinstance(b, Sort))
        if isinstance(variable.domain, range):
            value = step.after(Read(variable, update.indices))
            fits = between(value, ends[variable.name]) if variable.name in ends else in_range(value, variable.domain)
            condition = step.sums.normal(update.condition)
            goals.append(Goal(symbols, either(no(condition), fits), update.at))
    return goals


def in_range(value: Expr, domain: range) -> Expr:
    """``value`` lies in ``domain``."""
    return between(value, (Const(domain.start), Const(domain.stop - 1)))


def between(value: Expr, ends: Ends) -> Expr:
    """``value`` lies between those of the ``ends`` that are known."""
    return all_of(
        op_of(sign, BOOL, value, end) for sign, end in zip((">=", "<="), ends, strict=True) if end is not None
    )
