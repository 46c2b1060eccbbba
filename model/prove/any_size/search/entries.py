"""Guesses that the guard by which a gang enters a phase still holds there, and in later phases.

Say that `admit` requires ``all(phase[k] != ADMITTED for k)``, and sets ``phase[j] = ADMITTED``. The step itself makes
that false of j, so the guess is about each other k. If random runs keep it in that phase alone, the lemma is
``phase[j] == ADMITTED implies phase[k] != ADMITTED``. A flag that is set and a timer that is started are phases too.
"""

import functools
from collections.abc import Callable, Iterator, Sequence

from model.language import Const, Expr, Ite, Op, Quantified, Read
from model.language.terms.types import BOOL, EnumType
from model.language.terms.walking import free_symbols
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import ZERO, either, elements, freshened, key_of, no, op_of, replaced, same
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.search.phrases import Phrases, is_timer, opposite
from model.prove.any_size.search.samples import BoundSymbols
from model.prove.any_size.search.walks import WalkRows
from model.results.argument import disjuncts

# Each query has an instance of a lemma for each choice of its elements.
_MAX_ELEMENTS = 2


def entry_guards(
    signature: Signature, steps: Sequence[SymbolicStep], phrases: Phrases, rows: Callable[[BoundSymbols], WalkRows]
) -> Iterator[tuple[BoundSymbols, Expr]]:
    """Lemmas that hold in the ``rows`` for distinct elements."""
    for step in steps:
        for cell, value, guard in _entries(step):
            free = list({symbol.uid: symbol for part in (cell, guard) for symbol in free_symbols(part)}.values())
            symbols = elements(free)
            if len(symbols) < len(free) or len(symbols) > _MAX_ELEMENTS:
                continue
            scope = phrases.scope(map(type, symbols))
            pairs = zip(_by_sort(symbols), _by_sort(scope), strict=True)
            renaming = {old.uid: new for old, new in pairs}
            phases = [replaced(phase, renaming) for phase in _phases(cell, value, signature)]
            if phases and (lemma := _lasting(replaced(guard, renaming), phases, rows(scope))) is not None:
                yield scope, lemma


def _by_sort(symbols: BoundSymbols) -> BoundSymbols:
    return tuple(sorted(symbols, key=lambda symbol: type(symbol).__name__))


def _entries(step: SymbolicStep) -> Iterator[tuple[Read, Expr, Expr]]:
    """Each cell that ``step`` assigns, a value that it may get, and each part of the condition for that."""
    if not step.action:
        return
    for update in step.action.updates:
        if update.adds:
            continue
        cell = Read(update.variable, update.indices)
        for value, conditions in _branches(update.value, (*step.guards, update.condition)):
            for condition in conditions:
                yield from ((cell, value, part) for part in _parts(step.sums.normal(freshened(condition))))


def _branches(value: Expr, conditions: tuple[Expr, ...]) -> Iterator[tuple[Expr, tuple[Expr, ...]]]:
    if isinstance(value, Ite):
        yield from _branches(value.then, (*conditions, value.condition))
        yield from _branches(value.otherwise, (*conditions, no(value.condition)))
    else:
        yield value, conditions


def _parts(condition: Expr) -> Iterator[Expr]:
    """The conjuncts of ``condition``. One about all elements becomes one about a further element."""
    match condition:
        case Op(op="&", args=args):
            for conjunct in args:
                yield from _parts(conjunct)
        case Op(op="~", args=(Op(op="|" | "=>") as denied,)):
            for option in disjuncts(denied):
                yield from _parts(opposite(option))
        case Quantified(kind="all", body=body):
            yield from _parts(body)
        case Op(op="~", args=(Quantified(kind="any", body=body),)):
            yield from _parts(opposite(body))
        case _:
            yield condition


def _phases(cell: Read, value: Expr, signature: Signature) -> list[Expr]:
    """The phase that ``cell`` enters with ``value``, and then the others, if it has phases."""
    if is_timer(cell, signature):
        is_stopped = isinstance(value, Const) and value.raw < 0
        return [] if is_stopped else [op_of(">=", BOOL, cell, ZERO)]
    if not isinstance(value, Const):
        return []
    if isinstance(cell.type, EnumType):
        members = sorted(map(Const, cell.type.members), key=lambda member: member.raw != value.raw)
        return [same(cell, member) for member in members]
    return [cell] if cell.type == BOOL and value.raw else []


def _lasting(guard: Expr, phases: Sequence[Expr], rows: WalkRows) -> Expr | None:
    """That ``guard`` holds in as many of the ``phases`` as the runs allow, if the first is one of them."""
    holds, *is_in = rows.of([guard, *phases]) != 0
    kept = [phase for phase, there in zip(phases, is_in, strict=True) if there.any() and holds[there].all()]
    if holds.all() or not kept or kept[0] is not phases[0]:
        return None
    return op_of("=>", BOOL, functools.reduce(either, sorted(kept, key=key_of)), guard)
