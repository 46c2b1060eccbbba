"""Finds the orders by which guards choose an element.

The head of a queue, `is_argmax` and `first` all say that no rival beats the chosen element. In
``all(not waiting[k] or priority[k] <= priority[j] for k)``, k beats j if ``waiting[k] and priority[k] > priority[j]``.
The part that mentions j is the order, and the rest says who is a candidate.
"""

import functools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from model.language import Const, Expr, Ite, Op, Quantified, Sort, Symbol
from model.language.terms.walking import free_symbols, operands, walk
from model.parameters.smt.terms import TRUE, all_of, either, elements, freshened, no, replaced
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.orders import parameters_of, precedes, strictness
from model.prove.any_size.search.phrases import opposite, uids
from model.prove.any_size.search.samples import Samples, values_in
from model.results.argument import Order, ProofStage, disjuncts


@dataclass(frozen=True, slots=True, eq=False)
class Choice:
    """The ``tests`` in a guard say that no candidate precedes the chosen element, which is ``order.later``.
    ``candidate`` is a condition on that element."""

    order: Order
    candidate: Expr
    tests: tuple[Quantified, ...]


def choices(step: SymbolicStep, samples: Samples) -> list[Choice]:
    """The choices in the guard of ``step`` whose orders are strict in the ``samples``."""
    by_element: dict[int, list[Choice]] = {}
    for test in walk(all_of(step.guards)):
        if isinstance(test, Quantified):
            for choice in _choices_by(test, samples):
                by_element.setdefault(choice.order.later.uid, []).append(choice)
    found = []
    for alike in by_element.values():
        joined = functools.reduce(_joined, alike)
        found += [joined] if len(alike) > 1 and _seems_strict(joined.order, samples) else alike
    return found


def _choices_by(test: Quantified, samples: Samples) -> Iterator[Choice]:
    match test:
        case Quantified(kind="all", symbols=(Sort() as rival,)):
            is_harmless = test.body
        case Quantified(kind="any", symbols=(Sort() as rival,)):
            is_harmless = no(test.body)
        case Quantified(kind="sum", symbols=(Sort() as rival,), body=Ite(condition=is_ahead, then=Const(raw=1))):
            is_harmless = no(is_ahead)
        case _:
            return
    free = list(free_symbols(test))
    if len(elements(free)) < len(free):
        return
    beats = [opposite(part) for part in disjuncts(is_harmless)]
    for chosen in elements(symbol for symbol in free if type(symbol) is type(rival)):
        comparing = [part for part in beats if chosen.uid in uids(part)]
        is_candidate = all_of(part for part in beats if chosen.uid not in uids(part))
        # The comparison alone is cheaper, but that of a queue is an order only among those who are queued.
        for parts in (comparing, beats):
            order = Order(rival, chosen, all_of(parts))
            if _seems_strict(order, samples):
                yield Choice(order, replaced(is_candidate, {rival.uid: chosen}), (test,))
                break


def _joined(one: Choice, other: Choice) -> Choice:
    """Both at once, as in "none has a higher priority, and none of the same priority is older"."""
    earlier = one.order.earlier
    later = one.order.later
    order = Order(earlier, later, either(one.order.precedes, precedes(other.order, earlier, later)))
    return Choice(order, one.candidate, (*one.tests, *other.tests))


def _seems_strict(order: Order, samples: Samples) -> bool:
    symbols, is_strict = strictness(order)
    return bool(values_in(is_strict, symbols, samples).all())


def facts_without_choice(step: SymbolicStep, choice: Choice) -> Iterator[ProofStage]:
    """What may hold where ``step`` is disabled. There may be no candidate: the queue is empty. Or the rest of the guard
    may always fail: a gang that cannot take the best node that fits has none that fits."""
    if choice.candidate is not TRUE:
        yield _along(choice.order, opposite(choice.candidate))
    conjuncts = list(_conjuncts(step.guards))
    rest = all_of(part for part in conjuncts if not any(part is test or no(part) is test for test in choice.tests))
    is_left_out = not any(part is test for part in walk(rest) for test in choice.tests)
    if is_left_out and len(uids(rest)) > 1:
        yield _along(choice.order, no(rest))


def _conjuncts(conditions: Sequence[Expr]) -> Iterator[Expr]:
    """An element that is said to exist, such as an `argmin`, counts as one more argument of the step."""
    for part in operands(all_of(conditions), "&"):
        match part:
            case Quantified(kind="any"):
                yield from _conjuncts([part.body])
            case Op(op="~", args=(Quantified(kind="all", body=body),)):
                yield from _conjuncts([no(body)])
            case _:
                yield part


def _along(order: Order, body: Expr) -> ProofStage:
    """``body`` for all its symbols, as a stage that follows ``order``. It shares no symbol with an action."""
    new = {symbol.uid: type(symbol)(symbol.name) for symbol in (order.later, *parameters_of(order))}
    others: tuple[Symbol, ...] = tuple(symbol for symbol in free_symbols(body) if symbol.uid not in new)
    fact = freshened(Quantified("all", others, body) if others else body)
    renamed = Order(order.earlier, new[order.later.uid], replaced(order.precedes, new))
    return ProofStage(tuple(new.values()), replaced(fact, new), order=renamed)
