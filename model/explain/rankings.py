"""Finds the facts behind a test such as ``is_argmin(j, key, where=waits)``: why an element comes first, or does not.

The language encodes that test as ``is_candidate & is_best``, where ``is_best`` says of each *rival* that it is no
candidate, or that its key is no better. Those parts would mean little to a reader, so we compare with just one rival:

    job2 goes before job1 by age (0 against 1), after a tie in prio
"""

from collections.abc import Callable
from dataclasses import replace

from model.explain.facts import Fact, Kind, leaves
from model.language import Expr, Op, Quantified
from model.language.vocabulary.ranking import Ranked
from model.semantics import Environment

type Explain = Callable[[Expr, Environment], list[Fact]]
"""Returns the facts that give a condition its value, with these values of its symbols."""


def ranking_facts(fact: Fact, test: Ranked, explain: Explain, *, is_thorough: bool) -> list[Fact]:
    """Explain ``fact``, which is the value of ``test``.

    If the element is no candidate, that is the reason. If it loses, it is compared with a rival that beats it, and if
    it wins, with any rival. Among those we take the closest: the one that ties in the most parts of the key.
    """
    reasoner, env = fact.reasoner, fact.env
    is_candidate, is_best = test.args
    if not reasoner.value(is_candidate, env):
        return explain(is_candidate, env) or [fact]
    if not isinstance(is_best, Quantified):
        return [fact]
    (rival,) = is_best.symbols
    is_no_worse = is_best.body
    # A pair gives values to the element and to one other as its rival.
    pairs = [pair for pair in reasoner.bindings(is_best, env) if pair[rival.uid] != env[test.element.uid]]
    deciding = [pair for pair in pairs if fact.holds or not reasoner.value(is_no_worse, pair)]
    orders = [reasoner.orders.between(is_no_worse, test.element, rival, pair) for pair in deciding]
    closest = max((order for order in orders if order is not None), key=lambda order: len(order.ties), default=None)
    compared = [] if closest is None else [replace(fact, kind=Kind.ORDER, order=closest)]
    if not fact.holds:
        return compared
    lost_earlier = _lost_earlier(fact, is_no_worse, pairs, explain) if is_thorough else []
    return [*lost_earlier, *compared, *explain(is_candidate, env)]


def _lost_earlier(fact: Fact, is_no_worse: Expr, pairs: list[Environment], explain: Explain) -> list[Fact]:
    """Find one rival that is no candidate because it has lost another ranking, as that of its own queue."""
    match is_no_worse:
        # With a ``where``, the test of each rival has the form ``~is_candidate(rival) | keys_are_no_worse``.
        case Op(op="|", args=(Op(op="~") as is_out, _)):
            for pair in pairs:
                why_out = leaves(explain(is_out, pair)) if fact.reasoner.value(is_out, pair) else []
                lost = [leaf for leaf in why_out if leaf.kind is Kind.ORDER and not leaf.holds]
                if lost:
                    return lost[:1]
    return []
