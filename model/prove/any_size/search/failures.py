"""Makes a counterexample to induction small, and reads it: its numbers, and its state as conditions of the spec.

The state need not be reachable, or even consistent, because quantifiers are instantiated only for a few elements. Its
numbers are a hint at the sizes and values that a real counterexample needs.
"""

import functools
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import z3

from model.language import Const, Expr, Quantified, Sort
from model.language.terms.types import BOOL, EnumType
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import replaced
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.ground import Ground
from model.prove.any_size.logic.invariant import Candidate, Keeping
from model.prove.any_size.logic.named_elements import Env
from model.prove.any_size.printing import ElementNames, state_of
from model.prove.any_size.spec_source import SpecSource, indexed
from model.results.trace import NamedState


@dataclass(frozen=True, slots=True)
class InductionFailure:
    """``call`` breaks a goal in a state that satisfies ``conditions``.

    ``values`` has the distinct values of each open parameter that matters; one for each element may have several.
    ``counts`` has the total of the sums over all elements of each sort, by the sort's name. ``largest`` has
    the greatest single sum.
    """

    call: str
    conditions: tuple[str, ...]
    values: Mapping[str, tuple[int, ...]]
    counts: Mapping[str, int]
    largest: Mapping[str, int]


@dataclass(frozen=True, slots=True)
class Blocking:
    """A partial counterexample to induction for ``claim`` where ``assumed`` hold. ``state`` has values by the name of
    the cell or counter."""

    step: SymbolicStep
    state: NamedState
    failure: InductionFailure
    claim: str | None = None
    assumed: Sequence[Candidate] = ()


def blocking(
    keeping: Keeping, goal: Candidate | str, holding: Sequence[Candidate], deadline: Deadline
) -> Blocking | None:
    """A counterexample to induction for ``goal``."""
    if keeping.core(goal, holding, deadline) is not None:
        return None
    query = keeping.query(goal, holding)
    if query is None or (model := query.model(deadline)) is None:
        return None
    ground = query.ground
    model = smallest(model, ground, functools.partial(query.model_with, deadline))
    failure = failure_of(model, ground, keeping.step, query.arguments, query.own)
    claim = goal if isinstance(goal, str) else goal.claim
    return Blocking(keeping.step, state_of(model, ground, ground.signature.machine), failure, claim, holding)


def smallest(model: z3.ModelRef, ground: Ground, solve: Callable[..., z3.ModelRef | None]) -> z3.ModelRef:
    """A model with the least parameters, and then the least sums. ``solve`` returns one with further formulas."""
    parameters = [term for term, _ in ground.encoder.parameters.values()]
    sums = [z3.Abs(term) for term, _, _ in ground.encoder.counters.values()]
    settled: list[Formula] = []
    for total in (z3.Sum(terms) for terms in (parameters, sums) if terms):
        least = 0
        while least < (most := _number(model, total)):
            middle = (least + most) // 2
            if (smaller := solve(*settled, total <= middle)) is None:
                least = middle + 1
            else:
                model = smaller
        settled.append(total <= most)
    return model


def failure_of(
    model: z3.ModelRef, ground: Ground, step: SymbolicStep, arguments: Env, own: Collection[str]
) -> InductionFailure:
    """Read ``model``, in which ``step`` has the ``arguments``.

    ``own`` has the keys of the cells and counters that the step and its goal mention. They are listed first.
    """
    values: dict[str, set[int]] = {}
    for term, name in ground.encoder.parameters.values():
        values.setdefault(name, set()).add(_number(model, term))
    counts = Counter[str]()
    largest = Counter[str]()
    for term, counter, elements in ground.encoder.counters.values():
        for sort in {type(symbol).__name__ for symbol in counter.symbols}:
            counts[sort] += 0 if elements else _number(model, term)
            largest[sort] = max(largest[sort], _number(model, term))
    state = _State(model, ground)
    conditions = tuple(
        dict.fromkeys([*state.conditions(own), *state.conditions({*ground.encoder.reads, *ground.encoder.counters})])
    )
    distinct = {name: tuple(sorted(numbers)) for name, numbers in values.items()}
    return InductionFailure(state.call(step, arguments), conditions, distinct, counts, largest)


def _number(model: z3.ModelRef, term: Formula) -> int:
    number: int = model.eval(term, model_completion=True).as_long()
    return number


class _State:
    """Writes the values of a model in the syntax of a spec."""

    def __init__(self, model: z3.ModelRef, ground: Ground) -> None:
        self._model: Final = model
        self._ground: Final = ground
        self._names: Final = ElementNames(model, ground)
        self._source: Final = SpecSource(ground.signature.machine)

    def call(self, step: SymbolicStep, arguments: Env) -> str:
        """Such as ``allocate(app1, node2)``."""
        if step.action is None:
            return step.name
        shown = [self._value(symbol, arguments[symbol.uid]) for symbol in step.symbols]
        return f"{step.action.name}({', '.join(shown)})"

    def conditions(self, own: Collection[str]) -> Iterator[str]:
        """The values of the parameters, and of the cells and sums whose keys are ``own``."""
        ground = self._ground
        for term, name in ground.encoder.parameters.values():
            yield f"{indexed(name, self._indices(term))} == {_number(self._model, term)}"
        for key, (term, read) in ground.encoder.reads.items():
            if key in own:
                yield self._condition(self._source.cell(read, self._indices(term)), read, term)
        for key, (term, counter, env) in ground.encoder.counters.items():
            if key in own:
                yield self._condition(self._sum(counter, env), counter, term)

    def _condition(self, text: str, expr: Expr, term: Formula) -> str:
        if expr.type == BOOL:
            return text if z3.is_true(self._model.eval(term, model_completion=True)) else f"~{text}"
        return f"{text} == {self._value(expr, term)}"

    def _value(self, expr: Expr, term: Formula) -> str:
        if isinstance(expr, Sort):
            return self._names.of(term)
        if expr.type == BOOL:
            return str(z3.is_true(self._model.eval(term, model_completion=True)))
        raw = _number(self._model, term)
        return self._source.expression(Const(expr.type.members[raw])) if isinstance(expr.type, EnumType) else str(raw)

    def _indices(self, term: Formula) -> list[str]:
        return [self._names.of(element) for element in term.children()]

    def _sum(self, counter: Quantified, env: Env) -> str:
        sorts = {sort.__name__: sort for sort in self._ground.elements.by_sort}
        elements = {uid: term for uid, term in env.items() if term.sort().name() in sorts}
        named: dict[int, Expr] = {
            uid: sorts[term.sort().name()](self._names.of(term)) for uid, term in elements.items()
        }
        return self._source.expression(replaced(counter, named))
