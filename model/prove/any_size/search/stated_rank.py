"""Proves the rank that a liveness property states, or explains why that fails.

A rank is a tuple of numbers, its *levels*, such as (unfinished gangs, pods still to place). No level may be negative,
and each step must lower one and raise none before it. So `finish` may raise the second level, but `place` must leave
the first alone. Then no run is endless.

The rank is first tested on sample states, which is cheap and shows a real fault. Only then is it proved.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from model.language import Expr, Property, Quantified, Sort
from model.language.terms.types import BOOL
from model.parameters.smt.terms import ZERO, all_of, elements, freshened, no, op_of
from model.prove.any_size.logic.consequences import Consequence, Consequences, closed
from model.prove.any_size.logic.linear import linear
from model.prove.any_size.logic.liveness import falls, is_bounded, lowers
from model.prove.any_size.search.obstacles import EXCLUDE_IT, Obstacle
from model.prove.any_size.search.rank_faults import RankFault, RankTester
from model.prove.any_size.search.samples import Samples
from model.results.argument import Rank, RankTerm

Prove = Callable[[Consequence], bool]

_RULE: Final = (
    "A rank shows that all runs end if each step lowers one number and raises no earlier one, and none is negative. "
    "A design that can retry for ever has no such rank, and needs an argument from fairness."
)
_RULE_WHILE_WAITING: Final = "While the property waits, no step may raise the rank, and no number may be negative."


class StatedRank:
    """The rank of ``claim``. ``refuted`` is its fault in the ``samples``, if any. `RankTester` explains ``waiting``."""

    def __init__(self, logic: Consequences, claim: Property, samples: Samples, waiting: Expr | None = None) -> None:
        self._logic: Final = logic
        self._levels: Final = [freshened(level) for level in claim.remarks.rank]
        self._tester: Final = RankTester(logic, claim, waiting)
        fault = self._tester.find_fault(samples)
        rule = _RULE if waiting is None else _RULE_WHILE_WAITING
        self.refuted: Final = None if fault is None else _explain_fault(fault, rule)

    def prove(self, prove: Prove) -> Rank | Obstacle:
        """The rank, if ``prove`` confirms all that it needs."""
        if self.refuted is not None:
            return self.refuted
        levels = []
        for number, level in enumerate(self._levels, 1):
            terms = self._prove_never_negative(level, prove)
            if terms is None:
                goal = f"number {number} of the stated rank is never negative"
                return self._explain_unproved(goal, fails_if=op_of("<", BOOL, level, ZERO))
            levels.append(terms)
        return self._prove_falling(Rank(tuple(levels), frozenset(self._tester.idle_actions)), prove)

    def _prove_never_negative(self, level: Expr, prove: Prove) -> tuple[RankTerm, ...] | None:
        """The first of the `readings` of ``level`` in which no term can be negative."""
        for terms in readings(level):
            if all(prove(is_bounded(self._logic, term)) for term in terms):
                return terms
        return None

    def _prove_falling(self, rank: Rank, prove: Prove) -> Rank | Obstacle:
        logic = self._logic
        for action, step in logic.steps.items():
            if prove(lowers(logic, action, rank)):
                continue
            # The action may have a step that changes nothing, although no sample has shown one.
            rank = replace(rank, idle=rank.idle | {action})
            if not prove(lowers(logic, action, rank)):
                is_wrong = all_of([*step.guards, no(falls(logic, action, rank))])
                goal = f"{action} lowers the stated rank"
                return self._explain_unproved(goal, fails_if=closed("any", step.symbols, is_wrong))
        return rank

    def _explain_unproved(self, goal: str, *, fails_if: Expr) -> Obstacle:
        advice = (
            f"The prover cannot show that {goal}, but found no exception at small sizes. Write each number as a sum_ "
            "of terms that are never negative, and give the facts that it relies on as @m.auxiliary invariants."
        )

        def describe(state: Samples) -> str:
            fault = self._tester.find_fault(state)
            clause = "the rank fails" if fault is None else fault.example
            return f"The prover cannot rule out the state below, in which {clause}. {EXCLUDE_IT}"

        return Obstacle(f"the prover cannot show that {goal}", advice, fails_if, describe=describe)


def _explain_fault(fault: RankFault, rule: str) -> Obstacle:
    without_state = f"In some run, {fault.example}. {rule}"
    with_state = f"A run reaches the state below, in which {fault.example}. {rule}"
    return Obstacle(fault.reason, without_state, reached=fault.state, describe=lambda _: with_state)


def readings(level: Expr) -> Iterator[tuple[RankTerm, ...]]:
    """Ways to write ``level`` as terms, of which none may be negative. The first is the easiest to prove.

    ``2 * sum(x[a]) + sum(y[a])`` has the terms ``x[a]`` and ``y[a]``, but ``quota - sum(x[a])`` is a single one.
    """
    yield tuple(_split_sums(1, (), freshened(level)))
    yield (RankTerm(1, (), freshened(level)),)


def _split_sums(weight: int, symbols: tuple[Sort, ...], body: Expr) -> Iterator[RankTerm]:
    """The terms of ``weight`` times the sum of ``body`` over ``symbols``. A difference stays whole."""
    parts = list(linear(body))
    is_difference = any(factor < 0 for factor, _ in parts)
    has_quantifier = any(isinstance(atom, Quantified) for _, atom in parts)
    if is_difference or not has_quantifier:
        yield RankTerm(weight, symbols, body)
        return
    for factor, atom in parts:
        if isinstance(atom, Quantified) and atom.kind == "sum" and len(elements(atom.symbols)) == len(atom.symbols):
            yield from _split_sums(weight * factor, (*symbols, *elements(atom.symbols)), atom.body)
        else:
            yield RankTerm(weight * factor, symbols, atom)
