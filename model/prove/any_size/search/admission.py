"""Guesses the usual lemma of admission: what is used, plus what an admitted gang still lacks, is within the limit.

Say that `admit` requires ``used + size[j] <= quota``. That becomes false as the gang takes its pods, because they then
count twice. What lasts is ``phase[j] == ADMITTED implies used + size[j] - held[j] <= quota``. A design that admits
several gangs at once must count what they lack in its guard, and `Relations.limits` takes the lemma from there.
"""

import functools
import itertools
from collections.abc import Iterator, Sequence

from model.language import Expr, Op, Quantified, Sort
from model.language.terms.types import BOOL, INT
from model.parameters.smt.terms import ZERO, both, minus, op_of, plus, replaced, times, variables_in
from model.prove.any_size.logic.linear import linear
from model.prove.any_size.logic.sums import ghost
from model.prove.any_size.search.phrases import Phrases, uids
from model.prove.any_size.search.walks import WalkRows


def admission_lemmas(phrases: Phrases, rows: WalkRows) -> Iterator[Expr]:
    """Lemmas that hold in ``rows``, whose scope is a gang and perhaps its queue."""
    for gang, test in itertools.product(rows.scope, phrases.tests.about(rows.scope)):
        if not (isinstance(test, Op) and test.op in ("<", "<=", ">", ">=") and test.args[0].type == INT):
            continue
        amount, limit = test.args if test.op in ("<", "<=") else test.args[::-1]
        usage = [(weight, term) for weight, term in linear(minus(amount, limit)) if variables_in(term)]
        if all(gang.uid in uids(term) for _, term in usage):
            continue  # no other gang competes for this limit
        holdings = [number for number in phrases.numbers.about((gang,)) if uids(number) and variables_in(number)]
        holdings.append(_share_of(gang, usage))
        excess, *held = rows.of([minus(amount, limit), *holdings])
        phases = _phases(phrases, gang, rows.scope)
        for phase, is_in_phase in zip(phases, rows.of(phases) != 0, strict=True):
            # A gang that has just been admitted holds nothing yet. Later, it makes the guard itself false.
            is_over = is_in_phase & (excess > 0)
            if not is_over.any():
                continue
            for holding, values in zip(holdings, held, strict=True):
                if (excess - values)[is_over].max() == 0 and (values[is_in_phase] == 0).any():
                    yield op_of("=>", BOOL, phase, op_of("<=", BOOL, minus(amount, holding), limit))
                    break


def _phases(phrases: Phrases, gang: Sort, scope: Sequence[Sort]) -> list[Expr]:
    """The flags of ``gang``. In a scope with a queue, each also says that this is the gang's queue."""
    own = [flag for flag in phrases.flags.about((gang,)) if uids(flag)]
    if len(scope) == 1:
        return own
    links = [flag for flag in phrases.flags.about(tuple(scope)) if len(uids(flag)) > 1]
    return [both(link, flag) for link in links for flag in own]


def _share_of(gang: Sort, usage: Sequence[tuple[int, Expr]]) -> Expr:
    """What ``gang`` contributes to the weighted sums of ``usage``."""
    shares = []
    for weight, total in usage:
        if isinstance(total, Quantified) and total.kind == "sum":
            for symbol in (symbol for symbol in total.symbols if type(symbol) is type(gang)):
                others = [other for other in total.symbols if other is not symbol]
                term = replaced(total.body, {symbol.uid: gang})
                shares.append(times(weight, ghost(others, term) if others else term))
    return functools.reduce(plus, shares, ZERO)
