"""Guesses what holds from the trigger of a liveness property until its response.

For "an accepted gang completes", it is that the gang is neither new nor rejected. A run may well stop with a rejected
gang that has not completed, so the proof must know that an accepted one never gets there.
"""

import itertools
from collections.abc import Iterator, Sequence

from model.language import Expr, Property, Read
from model.language.terms.walking import operands
from model.parameters.smt.terms import all_of, elements, freshened, no
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.search.samples import Samples, values_in
from model.prove.any_size.search.stages import cases_of
from model.prove.any_size.search.transitions import sample_steps


def waiting_conditions(logic: Consequences, claim: Property, samples: Samples) -> list[Expr]:
    """Simple conditions that hold from the trigger of ``claim`` until its response in ``samples``, but not always."""
    symbols = elements(claim.parameters)
    is_open = values_in(claim.condition, symbols, samples) == 0
    if claim.trigger is None:
        conditions = list(_conditions(logic, claim))
        likely = [c for c in conditions if values_in(logic.start.after(c), symbols, samples).all()]
    else:
        begins = is_open & (values_in(claim.trigger, symbols, samples) != 0)
        conditions = [*operands(claim.trigger, "&"), *_conditions(logic, claim)]
        likely = [c for c in conditions if values_in(c, symbols, samples)[begins].all()]
    telling = [c for c in likely if not values_in(c, symbols, samples)[is_open].all()]
    return _lasting(logic, claim, telling, samples)


def _conditions(logic: Consequences, claim: Property) -> Iterator[Expr]:
    for variable in logic.read.signature.machine.variables:
        choices = ([symbol for symbol in claim.parameters if isinstance(symbol, sort)] for sort in variable.sorts)
        for indices in itertools.product(*choices):
            yield from cases_of(Read(variable, indices))


def _lasting(logic: Consequences, claim: Property, conditions: Sequence[Expr], samples: Samples) -> list[Expr]:
    """The largest part of ``conditions`` that no sample step breaks before the response."""
    normal = logic.read.sums.normal
    response = normal(freshened(claim.condition))
    left = [normal(freshened(condition)) for condition in conditions]
    taken = [(step, *found) for step in logic.steps.values() for found in sample_steps(step, samples, claim.parameters)]
    while True:
        count = len(left)
        for step, columns, states, env in taken:
            logic.read.signature.deadline.check()
            still_waits = all_of([*left, no(response), no(step.after(response))])
            waiting = states[columns.value(still_waits, states, env) != 0]
            left = [condition for condition in left if columns.value(step.after(condition), waiting, env).all()]
        if len(left) == count:
            return left
