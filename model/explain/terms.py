"""Says what the sides of a comparison are made of.

    used() + size[job2] = 6 > 4 = quota
      used() = 4: 2 for size[job1] as admitted[job1], 2 for size[job1] as bound[job1]
    free() = 1 < 2 = size[job2]
      free() = 1: 4 for capacity, minus 3 for size[job1]

The comparison shows its own formula, so its cells only need their values. A helper hides its formula. If that is a sum,
it gets a line with the summands, through all helpers inside it. That is how one sees a job that is counted twice.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from model.language import After, Const, Expr, Ite, Lookup, Op, Quantified, Read
from model.language.printing.wording import extreme
from model.language.terms.expressions import Let
from model.language.terms.types import BOOL
from model.semantics import Environment

if TYPE_CHECKING:
    from model.explain.facts import Fact
    from model.explain.reasons import Reasoner

type Case = tuple[Expr, Environment]
_MAX_TERMS: Final = 8
"""Of one line. More would hide the comparison that they explain."""


class _Summand(NamedTuple):
    """``name`` adds ``amount`` to a sum. ``ways`` are the helpers and conditions that lead there, outermost first.

    In the module's example, the first ``size[job1]`` has the ways ``used()`` and ``admitted[job1]``.
    """

    amount: int
    name: str
    ways: tuple[str, ...]


def terms_text(fact: Fact, *, only_sums: bool = False) -> list[str]:
    """Return the lines that explain the sides of a comparison, or only those sides that are sums."""
    sides = [side for side in fact.sides if not only_sums or _is_sum(fact.reasoner, side)]
    return list(dict.fromkeys(line for side in sides for line in _side_text(fact, side)))


def _side_text(fact: Fact, side: Expr) -> list[str]:
    reasoner, env = fact.reasoner, fact.env
    if _is_sum(reasoner, side) and (reasoner.naming.helper_name(side) or _counts_twice(reasoner, side, env)):
        return list(filter(None, [_sum_text(reasoner, side, env)]))
    sums: list[str] = []
    others: list[str] = []
    for term, inner in itertools.islice(terms_of(reasoner, side, env), 2 * _MAX_TERMS):
        if len(sums) < _MAX_TERMS // 2 and _is_sum(reasoner, term) and (text := _sum_text(reasoner, term, inner)):
            sums.append(text)
        else:
            others.append(_term_text(reasoner, term, inner, side))
    return [*sums, _listed(list(dict.fromkeys(others)))] if others else sums


def terms_of(reasoner: Reasoner, expr: Expr, env: Environment, is_top: bool = True) -> Iterator[Case]:
    """Yield the cells and helpers in ``expr``, but not the terms of a sum that are 0, nor a constant that it adds.

    For ``used() + held[j] + 1``, that is ``used()`` and ``held[j]``. A helper is opened only if it ``is_top``, which
    means the whole side of a comparison. A set or a channel is never opened, because its terms are our encoding.
    """
    naming = reasoner.naming
    if not naming.reads_state(expr):
        if naming.helper_name(expr) and not (is_top and isinstance(expr, Let)):
            yield expr, env
        return
    if not is_top and (naming.is_named(expr) or expr.type == BOOL or isinstance(expr, Read | After)):
        yield expr, env
        return
    below: list[Case] = []
    match expr:
        case _ if naming.is_construct(expr):
            pass
        case Let(definition=definition):
            below = [(definition.body, expr.environment(env))]
        case Op(op="+"):
            below = [(term, env) for side in expr.args for term in reasoner.operands(side, "+")]
            below = [case for case in below if reasoner.value(*case)]
        case Op(args=args):
            below = [(operand, env) for operand in args]
        case Ite(condition=condition, then=then, otherwise=otherwise):
            taken = then if reasoner.value(condition, env) else otherwise
            if isinstance(taken, Lookup):
                yield taken, env
            else:
                below = [(taken if naming.reads_state(taken) else condition, env)]
        case Quantified(kind=kind, body=body):
            below = [(body, inner) for inner in reasoner.bindings(expr, env)]
            below = [case for case in below if kind in ("min", "max") or reasoner.value(*case)]
    for part, inner in below:
        yield from terms_of(reasoner, part, inner, is_top=False)


def _term_text(reasoner: Reasoner, term: Expr, env: Environment, side: Expr) -> str:
    """A whole side is a helper of constants. Its value stands in the comparison, so show its formula."""
    value = reasoner.naming.expanded(term, env) if term is side else reasoner.orders.value_text(term, env)
    return f"{reasoner.naming.short(term, env)} {'is' if term.type == BOOL else '='} {value}"


def _is_sum(reasoner: Reasoner, expr: Expr) -> bool:
    if reasoner.naming.is_construct(expr) or not reasoner.naming.reads_state(expr):
        return False
    match expr:
        case Let(definition=definition):
            return _is_sum(reasoner, definition.body)
        case Op(op="+" | "-") | Quantified(kind="sum" | "count"):
            return True
    return False


def _counts_twice(reasoner: Reasoner, expr: Expr, env: Environment) -> bool:
    """Return whether two parts of a sum both add a name, or both subtract it. A helper's line shows its own twins."""
    named = [summand for summand in _first_summands(reasoner, expr, env) if summand.name]
    parts = {(summand.name, summand.amount > 0, summand.ways[:1]) for summand in named}
    return len({(name, is_added) for name, is_added, _ in parts}) < len(parts)


def _sum_text(reasoner: Reasoner, expr: Expr, env: Environment) -> str:
    """A name that occurs twice also says on which way it is counted."""
    summands, texts = _first_summands(reasoner, expr, env), []
    for summand in summands:
        twins = [other for other in summands if other.name == summand.name]
        way = next((way for way in summand.ways if any(way not in twin.ways for twin in twins)), "")
        amount = f"minus {-summand.amount}" if summand.amount < 0 else str(summand.amount)
        text = f"{amount} for {summand.name}" if summand.name else amount
        texts.append(f"{text} as {way}" if way else text)
    if not texts or not reasoner.naming.helper_name(expr):
        return _listed(texts)
    total = f"{reasoner.naming.short(expr, env)} = {reasoner.value(expr, env)}"
    if len(summands) == 1 and summands[0].name and summands[0].amount > 0:
        return f"{total}, from {summands[0].name}"
    return f"{total}, made up of {_listed(texts)}"


def _first_summands(reasoner: Reasoner, expr: Expr, env: Environment) -> list[_Summand]:
    return list(itertools.islice(_summands(reasoner, expr, env, 1, ()), _MAX_TERMS + 1))


def _summands(reasoner: Reasoner, expr: Expr, env: Environment, sign: int, ways: tuple[str, ...]) -> Iterator[_Summand]:
    """Yield the parts of ``expr`` that are not 0. Their amounts add up to its value times ``sign``."""
    naming = reasoner.naming
    amount = sign * reasoner.value(expr, env)
    if not amount and (ways or not _is_sum(reasoner, expr)):  # the parts of ``capacity - used()`` may cancel out
        return
    if naming.is_named(expr):
        if not _is_sum(reasoner, expr):
            yield _Summand(amount, naming.short(expr, env), ways)
            return
        ways = (*ways, naming.short(expr, env))
    match expr:
        case Let(definition=definition):
            yield from _summands(reasoner, definition.body, expr.environment(env), sign, ways)
        case Op(op="+" | "-" as op, args=args):
            for place, (operand, factor) in enumerate(zip(args, (sign, sign if op == "+" else -sign), strict=True)):
                if isinstance(operand, Const) and operand.raw:
                    name = naming.operands(expr, env)[place]
                    yield _Summand(factor * operand.raw, "" if name == str(operand.raw) else name, ways)
                else:
                    yield from _summands(reasoner, operand, env, factor, ways)
        case Quantified(kind="sum" | "count", body=body):
            for inner in reasoner.bindings(expr, env):
                yield from _summands(reasoner, body, inner, sign, ways)
        case Ite(condition=condition, then=then, otherwise=otherwise) if not extreme(expr):
            taken, way = then, naming.short(condition, env)
            if not reasoner.value(condition, env):
                taken, way = otherwise, f"not ({way})"
            if isinstance(taken, Const):
                yield _Summand(amount, way, ways)
            else:
                yield from _summands(reasoner, taken, env, sign, (*ways, way))
        case _:
            yield _Summand(amount, naming.short(expr, env), ways)


def _listed(texts: list[str]) -> str:
    return ", ".join(texts[:_MAX_TERMS]) + (", and more" if len(texts) > _MAX_TERMS else "")
