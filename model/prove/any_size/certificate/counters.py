"""Replaces each sum by a combination of *counters*: uninterpreted functions that stand for simpler sums.

After ``pods[j] += 1``, the total is ``sum(pods[k] + (1 if k == j else 0) for k)``. By linearity that is two sums. The
second has one term that is not 0, so the total is ``counter + 1``, where the counter is that of the total before.
"""

import functools
import hashlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Final

from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.formulas import Function, Inexpressible, Term, Variable
from model.prove.certificate.syntax import one_line

# A counter is named by a digest of its definition, so that its name does not depend on the order of the work.
_DIGITS: Final = 12


@dataclass(frozen=True, slots=True)
class Definition:
    """A counter of ``parameters`` stands for ``term``, which is a sum, a min or a max."""

    parameters: tuple[Variable, ...]
    term: Term
    text: str


class Counters:
    """``lowered`` returns an equal term without sum, min and max. ``tick`` may raise to cancel."""

    def __init__(self, tick: Callable[[], None]) -> None:
        self.definitions: Final[dict[object, Definition]] = {}
        self.lowered: Final = functools.cache(self._lower)
        self._tick: Final = tick

    def meaning(self, counter: Term) -> Term:
        """The sum, min or max that a counter with its arguments stands for."""
        definition = self.definitions[counter.head]
        bound, body = f.opened(definition.term)
        return Term(definition.term.head, f.INT, (f.replaced(body, definition.parameters, counter.args),), bound)

    def _lower(self, term: Term) -> Term:
        if term.head == "sum":
            return self._sum(term.bound, term.args[0])
        if term.head in ("min", "max"):
            return self._counter(str(term.head), term.bound, term.args[0])
        return f.with_args(term, [self.lowered(arg) for arg in term.args])

    def _sum(self, bound: tuple[Variable, ...], body: Term) -> Term:
        self._tick()
        if not bound:
            return self.lowered(body)
        return f.combination((weight, self._sum_of_part(bound, part)) for weight, part in _parts(f.TRUE, body))

    def _sum_of_part(self, bound: tuple[Variable, ...], body: Term) -> Term:
        if body.head == "sum":  # nested sums are one sum over all their elements
            inner, summand = f.opened(body)
            return self._sum((*bound, *inner), summand)
        conditions = [part for part in f.subterms(body) if part.sort == f.BOOL and part.free <= body.free]
        for equation in (condition for condition in conditions if condition.head == "="):
            for variable, point in (equation.args, equation.args[::-1]):
                if variable in bound and variable not in point.free:
                    # Sum as if the equation were false everywhere, and correct the one term at which it is true.
                    elsewhere = f.replaced(body, [equation], [f.FALSE])
                    correction = f.replaced(f.minus(body, elsewhere), [variable], [point])
                    rest = tuple(other for other in bound if other is not variable)
                    return f.plus(self._sum(bound, elsewhere), self._sum(rest, correction))
        for condition in conditions:
            if condition.free.isdisjoint(bound) and condition not in (f.TRUE, f.FALSE):  # it is the same for all terms
                cases = [self._sum(bound, f.replaced(body, [condition], [value])) for value in (f.TRUE, f.FALSE)]
                return f.ite(self.lowered(condition), *cases)
        return self._counter("sum", bound, body)

    def _counter(self, head: str, bound: tuple[Variable, ...], body: Term) -> Term:
        """Each mention of an outer element or variable becomes a parameter, so sums of one form share a counter."""
        arguments: dict[Variable, Term] = {}

        def abstracted(part: Term, inner: frozenset[Variable]) -> Term:
            if (part.is_element or isinstance(part, Variable)) and part.free.isdisjoint(inner):
                parameter = Variable(part.sort)
                arguments[parameter] = part
                return parameter
            return f.with_args(part, [abstracted(arg, inner.union(part.bound)) for arg in part.args])

        general = abstracted(body, frozenset(bound))
        in_order = dict.fromkeys(variable for variable in (*f.free_in(general), *bound) if variable in bound)
        term = Term(head, f.INT, (general,), tuple(in_order))
        text = one_line(f.smt(Term("lambda", f.INT, (term,), tuple(arguments)) if arguments else term, {}))
        name = f"{head}.{hashlib.sha256(text.encode()).hexdigest()[:_DIGITS]}"
        counter = Function(name, tuple(parameter.sort for parameter in arguments), f.INT)
        if self.definitions.setdefault(counter, Definition(tuple(arguments), term, text)).text != text:
            raise Inexpressible(f"two sums have the name {name}")
        return counter(*map(self.lowered, arguments.values()))


def _parts(condition: Term, term: Term) -> Iterator[tuple[int, Term]]:
    """Yield multiples that add up to ``term if condition else 0``."""
    for weight, part in f.summands(term):
        if part.head == "ite":
            inner, then, otherwise = part.args
            cases = (*_parts(condition, otherwise), *_parts(f.and_(condition, inner), f.minus(then, otherwise)))
            yield from ((weight * factor, case) for factor, case in cases)
        elif part.head == "sum":
            bound, body = f.opened(part)
            yield weight, f.over("sum", bound, f.ite(condition, body, f.ZERO))
        else:
            yield weight, f.ite(condition, part, f.ZERO)
