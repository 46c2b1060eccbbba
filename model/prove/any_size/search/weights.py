"""Chooses the weights with which `logic.termwise` refutes a model whose sums no elements could add up to.

Say that the unnamed jobs of a model have 3 pods and 2 reservations. The weights (1, 0) make that total positive, but a
job may have one of each, which explains it. The next weights must not make that job positive, and (1, -1) do not. No
job can have more pods than reservations, so with these weights the law refutes the model.
"""

import functools
import itertools
from collections.abc import Sequence
from typing import Final

import numpy as np
import z3
from numpy.typing import NDArray

from model.language import Const, Machine
from model.language.terms.types import INT
from model.language.terms.walking import walk
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.solving import Deadline, OutOfTime, ask, ask_also, limited_work
from model.prove.any_size.logic.ground import Ground
from model.prove.any_size.logic.termwise import Comparison, weighted

# Weights with a larger total tend to fit the parameters of one model, and then each model needs new ones.
_MAX_WEIGHT: Final = 16
# Listing this many small weights takes about as long as one call of the solver.
_MAX_LISTED: Final = 20_000
# Each possible element rules out many weights. Searches that succeed have rarely needed more than ten.
_MAX_ELEMENTS: Final = 30
# The models of one query to refute. A query without a proof can have hundreds that are wrong in different ways.
_MAX_MODELS: Final = 25
# In z3's resource units, a fraction of a second.
_MAX_WORK: Final = 1_000_000


class Weights:
    """The search for the ``comparisons`` of ``ground``, where the literals ``assumed`` hold."""

    def __init__(self, ground: Ground, comparisons: Sequence[Comparison], assumed: Sequence[Formula]) -> None:
        self._signature: Final = ground.signature
        self._leaves: Final = ground.encoder.leaves()
        factors = large_numbers(self._signature.machine)
        self._searches: Final = [_Search(each, self._signature.terms.every(assumed), factors) for each in comparisons]
        self._models = 0

    def against(self, model: z3.ModelRef) -> list[tuple[Comparison, list[int]]]:
        """Uses of the law that refute ``model``, if any are found."""
        self._models += 1
        if self._models > _MAX_MODELS:
            return []
        given = self._signature.terms.every([leaf == model.eval(leaf, model_completion=True) for leaf in self._leaves])
        # Weights from the solver often fit only this model. Their laws make the numbers of the next one larger.
        return self._uses(model, given, may_solve=False) or self._uses(model, given, may_solve=True)

    def _uses(self, model: z3.ModelRef, given: Formula, *, may_solve: bool) -> list[tuple[Comparison, list[int]]]:
        deadline = self._signature.deadline
        found = []
        for search in self._searches:
            try:
                with limited_work(self._signature.terms.context, _MAX_WORK):
                    weights = search.against(model, given, deadline, may_solve)
            except OutOfTime:
                deadline.check()
                continue  # the proof may need only another comparison
            if weights is not None:
                found.append((search.comparison, weights))
        return found


class _Search:
    def __init__(self, comparison: Comparison, assumed: Formula, factors: Sequence[int]) -> None:
        # With a fixed gang size of 20, pods are compared with 20 times a count.
        few = signs(len(comparison.rests), _MAX_LISTED // 10, most_terms=3)
        scaled = [np.where(few == sign, sign * factor, few) for factor in factors for sign in (-1, 1)]
        self._listed: Final = np.concatenate([signs(len(comparison.rests), _MAX_LISTED), *scaled])
        self.comparison: Final = comparison
        self._solver: Final = z3.SimpleSolver(assumed.ctx)
        self._solver.add(assumed, comparison.facts, comparison.is_unnamed)

    def against(self, model: z3.ModelRef, given: Formula, deadline: Deadline, may_solve: bool) -> list[int] | None:
        """Weights whose total is positive in ``model``, but for no element that is possible under ``given``.
        Without ``may_solve``, only the listed weights are tried."""
        rests = _numbers(model, self.comparison.rests)
        if not any(rests):
            return None
        terms = self.comparison.terms
        possible: list[list[int]] = []
        listed = self._listed[self._listed @ np.array(rests, float) > 0]
        self._solver.push()
        try:
            self._solver.add(given)
            for _ in range(_MAX_ELEMENTS):
                if not len(listed) and not may_solve:
                    return None
                weights = listed[0].astype(int).tolist() if len(listed) else self._solve(rests, possible, deadline)
                if weights is None:
                    return None
                element, _core = ask_also(self._solver, weighted(weights, terms) > 0, deadline)
                if element is None:
                    return weights
                possible.append(_numbers(element, terms))
                listed = listed[listed @ np.array(possible[-1], float) <= 0]
        finally:
            self._solver.pop()
        return None

    def _solve(self, rests: Sequence[int], possible: Sequence[Sequence[int]], deadline: Deadline) -> list[int] | None:
        """The least weights that make ``rests`` positive, but none of ``possible``."""
        unknowns, size, solver = self._unknown_weights
        separates = [weighted(rests, unknowns) > 0, *(weighted(terms, unknowns) <= 0 for terms in possible)]
        best = None
        solver.push()
        try:
            solver.add(separates)
            while (model := ask(solver, deadline)) is not None:
                best = _numbers(model, unknowns)
                solver.add(size < sum(map(abs, best)))
        finally:
            solver.pop()
        return best

    @functools.cached_property
    def _unknown_weights(self) -> tuple[list[Formula], Formula, z3.Solver]:
        solver = z3.SimpleSolver(self._solver.ctx)
        unknowns = z3.IntVector("weight", len(self.comparison.rests), solver.ctx)
        sizes = z3.IntVector("size of weight", len(unknowns), solver.ctx)
        for weight, size in zip(unknowns, sizes, strict=True):
            solver.add(-size <= weight, weight <= size)
        solver.add(z3.Sum(sizes) <= _MAX_WEIGHT)
        return unknowns, z3.Sum(sizes), solver


def large_numbers(machine: Machine) -> list[int]:
    """The numbers above 1 in the guards and the fixed constants, the least first."""
    parts = walk(*(action.guard for action in machine.actions))
    numbers = {part.raw for part in parts if isinstance(part, Const) and part.type == INT}
    numbers |= {max(table.values.values()) for table in machine.tables if not table.is_open}
    return sorted(number for number in numbers if number > 1)


@functools.cache
def signs(length: int, limit: int, most_terms: int = 4) -> NDArray[np.float32]:
    """The first ``limit`` vectors of -1, 0 and 1 in which one to ``most_terms`` entries are not 0, the fewest first."""
    blocks = []
    for count in range(1, min(length, most_terms) + 1):
        places = np.array(list(itertools.islice(itertools.combinations(range(length), count), limit >> count)))
        for entries in itertools.product((1, -1), repeat=count):
            blocks.append(np.zeros((len(places), length), np.float32))
            np.put_along_axis(blocks[-1], places, np.array(entries), axis=1)
    return np.concatenate(blocks)[:limit]


def _numbers(model: z3.ModelRef, terms: Sequence[Formula]) -> list[int]:
    return [model.eval(term, model_completion=True).as_long() for term in terms]
