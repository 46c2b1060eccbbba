"""Induction along a strict order. A sort is finite, so a fact that fails for some element fails for a first one.

In each function, ``env`` has the terms of the other elements that the order depends on.
"""

from model.language import Expr, Sort
from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.formulas import Inexpressible, Term
from model.prove.any_size.certificate.translation import CertificateTerms, Env, sort_of
from model.results.argument import Order


def precedes(translation: CertificateTerms, order: Order, earlier: Term, later: Term, env: Env) -> Term:
    """Whether ``earlier`` comes before ``later``."""
    if not earlier.sort == later.sort == sort_of(order.earlier.domain) == sort_of(order.later.domain):
        raise Inexpressible("an order is about another sort")
    return translation.term(order.precedes, {**env, order.earlier.uid: earlier, order.later.uid: later})


def is_strict(translation: CertificateTerms, order: Order, env: Env) -> Term:
    """``order`` is irreflexive and transitive. That must be valid for each use of `holds_before`."""
    first, second, third = f.variables([sort_of(order.later.domain)] * 3)

    def before(earlier: Term, later: Term) -> Term:
        return precedes(translation, order, earlier, later, env)

    if before(first, second) == f.compare("<", translation.place(first), translation.place(second)):
        return f.TRUE  # places are integers
    is_transitive = f.implies(f.and_(before(first, second), before(second, third)), before(first, third))
    return f.and_(f.not_(before(first, first)), is_transitive)


def holds_before(translation: CertificateTerms, order: Order, element: Sort, fact: Expr, env: Env) -> Term:
    """``fact``, which is about ``element``, holds of all earlier elements."""
    chosen = env[element.uid]
    other, any_later = f.variables([chosen.sort] * 2)
    if chosen in precedes(translation, order, other, any_later, env).free:
        raise Inexpressible("an order depends on the element that it is to place")
    of_other = translation.term(fact, {**env, element.uid: other})
    return f.forall([other], f.implies(precedes(translation, order, other, chosen, env), of_other))
