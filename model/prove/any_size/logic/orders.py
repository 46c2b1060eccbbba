"""The one rule about orders: if a fact fails for some element, it fails for a first one.

A strict order has no cycle, and a sort is finite, so going back to ever earlier elements must end. A proof of the fact
for one element may therefore assume it of all earlier ones. Ties do no harm: the order need not be total.

For example, let a precede b if ``priority[a] > priority[b]``. To show that no gang waits in a stuck state, take one
that does, and assume that none of a higher priority does. It is then the gang that `is_argmax` lets start.
"""

from model.language import Expr, Quantified, Sort
from model.language.terms.types import BOOL
from model.language.terms.walking import free_symbols
from model.parameters.smt.terms import both, elements, no, op_of, replaced
from model.prove.any_size.logic.consequences import Consequence, Consequences
from model.results.argument import Order


def precedes(order: Order, earlier: Sort, later: Sort) -> Expr:
    """Whether ``earlier`` comes before ``later``."""
    assert type(earlier) is type(later) is type(order.earlier) is type(order.later), "an order is about one sort"
    return replaced(order.precedes, {order.earlier.uid: earlier, order.later.uid: later})


def parameters_of(order: Order) -> tuple[Sort, ...]:
    """The other elements on which the order depends, such as the team whose queue it is."""
    compared = (order.earlier.uid, order.later.uid)
    return elements(symbol for symbol in free_symbols(order.precedes) if symbol.uid not in compared)


def strictness(order: Order) -> tuple[tuple[Sort, ...], Expr]:
    """Symbols, and a condition that holds for all of them if ``order`` is irreflexive and transitive."""
    first, second, third = map(type(order.later), ("first", "second", "third"))
    is_chain = both(precedes(order, first, second), precedes(order, second, third))
    is_transitive = op_of("=>", BOOL, is_chain, precedes(order, first, third))
    return (first, second, third, *parameters_of(order)), both(no(precedes(order, first, first)), is_transitive)


def is_strict(logic: Consequences, order: Order) -> Consequence:
    """What must be proved for each use of `holds_before`."""
    return logic.in_state(*strictness(order))


def holds_before(order: Order, element: Sort, fact: Expr) -> Expr:
    """``fact``, which is about ``element``, holds of all earlier elements."""
    # Otherwise each element could have an order of its own, in which all others come first.
    assert all(symbol.uid != element.uid for symbol in parameters_of(order)), "the order depends on the element"
    other = type(element)("earlier")
    of_other = replaced(fact, {element.uid: other})
    return Quantified("all", (other,), op_of("=>", BOOL, precedes(order, other, element), of_other))
