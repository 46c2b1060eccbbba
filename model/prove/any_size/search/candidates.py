"""Candidate lemmas, guessed from the states of small machines.

A property such as ``used <= quota`` is rarely inductive alone: its proof needs further invariants, or *lemmas*. A
formula that is true in every explored state (the *samples*) is a likely one. There are three kinds of such guesses:

- Bounds in some case, which `templates` finds: "a pending job holds no pods".
- At most one element is in some case: "if jobs j and k both hold the lock, then j == k".
- A guard stays true after its action has set a flag: "while a drain is marked, no pod is placed".

A wrong guess does no harm, since `support` keeps only the candidates that it proves.

The guesses are made of the spec's own terms, its `Vocabulary`. A *scope* is the symbols for the elements that an
expression is about, such as ``(j, k)``, and a *sort* is a kind of element, such as ``Job``. `same`, `both` and their
like build expressions, and `name_of` and `key_of` give equal texts for equal ones.
"""

from collections.abc import Callable, Iterable, Iterator

from model.language import Expr, Quantified, Read, Update
from model.language.terms.types import BOOL
from model.language.terms.walking import free_symbols, walk
from model.parameters.smt.terms import (
    ONE,
    ZERO,
    Candidate,
    all_of,
    both,
    is_const,
    ite_of,
    key_of,
    name_of,
    op_of,
    replaced,
    same,
    variables_in,
)
from model.prove.any_size.logic.abstraction import witnesses
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.sums import ghost
from model.prove.any_size.search.samples import BoundSymbols, Samples, values_in
from model.prove.any_size.search.templates import Templates, in_case, is_inequality, member_cases
from model.prove.any_size.search.vocabulary import Vocabulary


def candidates(
    vocabulary: Vocabulary, samples: Samples, tick: Callable[[], None] = lambda: None, *, pairs: bool = True
) -> list[Candidate]:
    """The guesses of the first two kinds. ``tick`` is called for each, and may raise to cancel.

    Without ``pairs``, the many guesses about any two terms or any two elements are left out.
    """
    by_text: dict[str, Candidate] = {}
    for scope in vocabulary.scopes:
        for body in Templates(vocabulary, scope, samples).holding(with_pairs=pairs):
            tick()
            used = tuple(symbol for symbol in scope if any(symbol is free for free in free_symbols(body)))
            by_text.setdefault(name_of(body).text + str(len(used)), _guess(used, body))
    if pairs:
        for guess in _at_most_one(vocabulary, samples):
            tick()
            by_text.setdefault(name_of(guess.body).text, guess)
    return list(by_text.values())


def _guess(symbols: BoundSymbols, body: Expr) -> Candidate:
    """That ``body`` holds for all ``symbols``. It has no claim, since it is no part of a property of the spec."""
    return Candidate(symbols, body, None, variables_in(body))


def _at_most_one(vocabulary: Vocabulary, samples: Samples) -> Iterator[Candidate]:
    """Guess that at most one element, or one combination of elements, has some flag or some value of an enum."""
    conditions = [(scope, list(flags.values())) for scope, flags in vocabulary.flags.items()]
    for scope, members in vocabulary.members.items():
        cases = {key_of(case): case for case in member_cases(members.values())}
        conditions.append((scope, [case for case in cases.values() if not is_inequality(case)]))

    for scope, about_scope in conditions:
        # The other element takes the second symbol of its sort, so the scope must not use that one already.
        repeats_a_sort = len({type(symbol) for symbol in scope}) < len(scope)
        if not scope or repeats_a_sort:
            continue
        others = tuple(vocabulary.symbol(type(symbol), 1) for symbol in scope)
        to_others: dict[int, Expr] = {symbol.uid: other for symbol, other in zip(scope, others, strict=True)}
        for condition in about_scope:
            are_the_same = all_of(same(symbol, other) for symbol, other in zip(scope, others, strict=True))
            body = op_of("=>", BOOL, both(condition, replaced(condition, to_others)), are_the_same)
            if values_in(body, (*scope, *others), samples).all():
                yield _guess((*scope, *others), body)


def lasting_guards(steps: Iterable[SymbolicStep], samples: Samples) -> Iterator[Candidate]:
    """Guess that a guard about all elements stays true for as long as a flag that its action sets."""
    for step in steps:
        if not step.action:  # this step is the start of a run
            continue
        guards = list(filter(_is_about_all_elements, step.guards))
        for update in step.action.updates:
            sets_a_flag = update.value.type == BOOL and is_const(update.value, 1)
            if not sets_a_flag:
                continue
            is_set = _is_set_anywhere(update)
            for guard in guards:
                body = in_case(is_set, guard)
                if values_in(body, (), samples).all():
                    yield _guess((), body)


def _is_about_all_elements(guard: Expr) -> bool:
    """Whether ``guard`` has a quantifier, names no argument of its action, and does not say that something exists."""
    if list(free_symbols(guard)) or witnesses(guard):
        return False
    return any(isinstance(part, Quantified) for part in walk(guard))


def _is_set_anywhere(update: Update) -> Expr:
    """The condition that some cell of the boolean variable of ``update`` is true."""
    symbols = tuple(sort(sort.__name__.lower()) for sort in update.variable.sorts)
    flag = Read(update.variable, symbols)
    if not symbols:
        return flag
    # A count is cheaper for the prover than "any", for which it would have to name a further element.
    count = ghost(symbols, ite_of(flag, ONE, ZERO))
    return op_of(">", BOOL, count, ZERO)
