"""Products without nonlinear arithmetic, which cvc5 rarely finishes among quantifiers.

A query is `multiplied_out`, gets some `laws_of_products`, and then has an uninterpreted function in place of
multiplication. If it is unsatisfiable whatever that function is, it is so with multiplication too.
"""

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.formulas import Function, Term, Variable

STAND_INS: Final = {
    "*": Function("product.of", (f.INT, f.INT), f.INT),
    "div": Function("quotient.of", (f.INT, f.INT), f.INT),
    "mod": Function("remainder.of", (f.INT, f.INT), f.INT),
}


def is_product(term: Term) -> bool:
    """Whether ``term`` multiplies two unknowns."""
    return term.head == "*" and not isinstance(term.args[0].head, int)


def has_product(*terms: Term) -> bool:
    """Whether some part of ``terms`` does."""
    return any(map(is_product, f.subterms(*terms)))


def _is_division(term: Term) -> bool:
    return term.head in ("div", "mod") and not isinstance(term.args[1].head, int)


def is_nonlinear(*terms: Term) -> bool:
    """Whether some part of ``terms`` multiplies two unknowns, or divides by one."""
    return any(is_product(part) or _is_division(part) for part in f.subterms(*terms))


def factors(term: Term) -> list[Term]:
    """The terms of which ``term`` is the product."""
    return [factor for arg in term.args for factor in factors(arg)] if is_product(term) else [term]


def product(terms: Iterable[Term]) -> Term:
    """Their product. They are sorted, so that ``size * request`` and ``request * size`` are one term."""
    return functools.reduce(f.times, sorted(terms, key=lambda term: str(term.head)), f.ONE)


def multiplied_out(term: Term) -> Term:
    """An equal term, in which ``(pods + 1) * request`` is ``pods * request + request``."""
    args = [multiplied_out(arg) for arg in term.args]
    return _times(*args) if is_product(term) else f.with_args(term, args)


def _times(left: Term, right: Term) -> Term:
    for factor, other in ((left, right), (right, left)):
        if factor.head == "ite":
            condition, then, otherwise = factor.args
            return f.ite(condition, _times(then, other), _times(otherwise, other))
        if list(f.summands(factor)) != [(1, factor)]:
            return f.combination((weight, _times(part, other)) for weight, part in f.summands(factor))
    return product([*factors(left), *factors(right)])


def uninterpreted(term: Term) -> Term:
    """``term`` with the `STAND_INS` in place of nonlinear arithmetic."""
    args = [uninterpreted(arg) for arg in term.args]
    return STAND_INS[str(term.head)](*args) if is_product(term) or _is_division(term) else f.with_args(term, args)


class _Multiple(NamedTuple):
    """``amount`` is ``pods * request``."""

    pods: Term
    request: Term
    amount: Term

    def about(self, old: Sequence[Term], new: Sequence[Term]) -> _Multiple:
        return _Multiple(*(f.replaced(term, old, new) for term in self))

    def renamed(self) -> _Multiple:
        old = _elements(self.amount)
        return self.about(old, f.variables(variable.sort for variable in old))


def laws_of_products(terms: Sequence[Term]) -> Iterator[Term]:
    """Yield how the products in ``terms`` compare if they share a factor. For all j, if ``pods[j] < size[j]``, then
    ``pods[j] * request[j] + request[j] <= size[j] * request[j]``. A law for all integers would make cvc5 diverge."""
    divisions = [_law_of_division(*division.args) for division in _shapes(_is_division, terms)]
    yield from divisions
    multiples = list(_multiples([*terms, *divisions]))
    for multiple in multiples:
        is_free = f.implies(f.equal(multiple.request, f.ZERO), f.equal(multiple.amount, f.ZERO))
        no_pods = _Multiple(f.ZERO, multiple.request, f.ZERO)
        yield f.forall(_elements(multiple.amount), f.and_(is_free, _grows(no_pods, multiple)))
    for one, other in itertools.combinations(multiples, 2):
        aligned = _aligned(other, one)
        if aligned.request == one.request and aligned.amount != one.amount:
            yield f.forall(_elements(one.amount, aligned.amount), f.and_(_grows(one, aligned), _grows(aligned, one)))


def _law_of_division(amount: Term, request: Term) -> Term:
    pods = Term("div", f.INT, (amount, request))
    rest = Term("mod", f.INT, (amount, request))
    is_split = f.equal(amount, f.plus(_times(pods, request), rest))
    law = f.and_(is_split, f.at_most(f.ZERO, rest), f.compare("<", rest, request))
    return f.forall(_elements(pods), f.implies(f.compare("<", f.ZERO, request), law))


def _shapes(is_wanted: Callable[[Term], bool], terms: Sequence[Term]) -> list[Term]:
    """The wanted parts of ``terms``, up to the names of their elements."""
    shapes: dict[object, Term] = {}
    numbers = [variable for variable in f.free_in(*terms) if not variable.is_element]
    for part in filter(is_wanted, f.subterms(*terms)):
        names = {variable: f"?free{position}" for position, variable in enumerate([*numbers, *_elements(part)])}
        if part.free <= names.keys():
            shapes.setdefault(f.smt(part, names), part)
    return list(shapes.values())


def _multiples(terms: Sequence[Term]) -> Iterator[_Multiple]:
    """Yield the ways to read each product. If only one factor is fixed, that is the request."""
    for amount in _shapes(is_product, terms):
        for pods, request in (amount.args, amount.args[::-1]):
            if _is_fixed(request) or not _is_fixed(pods):
                yield _Multiple(pods, request, amount).renamed()


def _aligned(multiple: _Multiple, model: _Multiple) -> _Multiple:
    """``multiple`` about the elements of ``model``, as far as their sorts agree."""
    unused = _elements(model.request, model.pods)
    for variable in _elements(multiple.request, multiple.pods):
        if partner := next((other for other in unused if other.sort == variable.sort), None):
            unused.remove(partner)
            multiple = multiple.about([variable], [partner])
    return multiple


def _grows(low: _Multiple, high: _Multiple) -> Term:
    """More pods take at least one more request, and one more pod exactly one. Both have the same request."""
    with_one_more = f.plus(low.amount, low.request)
    has_more = f.and_(f.at_most(f.ZERO, low.request), f.compare("<", low.pods, high.pods))
    return f.and_(
        f.implies(f.equal(low.pods, high.pods), f.equal(low.amount, high.amount)),
        f.implies(f.equal(f.plus(low.pods, f.ONE), high.pods), f.equal(with_one_more, high.amount)),
        f.implies(has_more, f.at_most(with_one_more, high.amount)),
    )


def _elements(*terms: Term) -> list[Variable]:
    return [variable for variable in f.free_in(*terms) if variable.is_element]


def _is_fixed(term: Term) -> bool:
    return isinstance(term.head, Function) and term.head.name.strip("|").startswith(("parameter.", "constant."))
