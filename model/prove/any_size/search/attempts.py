"""The order in which lemmas are guessed."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from model.language import Expr, Quantified
from model.prove.any_size.logic.abstraction import is_simple
from model.prove.any_size.logic.effects import (
    Step,
)
from model.prove.any_size.logic.invariant import Candidate, Keeping
from model.prove.any_size.logic.signature import End
from model.prove.any_size.logic.terms import name_of
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.printing import atoms_in
from model.prove.any_size.search.candidates import (
    Samples,
    Vocabulary,
    candidates,
    lasting_guards,
    ordered_sums,
    related_by,
)


def attempts(
    read: Translation,
    samples: Samples,
    is_open: Callable[[str | None], bool],
    tell: Callable[[str], None],
) -> Iterator[tuple[list[Keeping], list[Candidate]]]:
    """Steps and candidates to prove with, the cheapest first."""
    keeping = read.keeping
    simple = [c for c in read.candidates if is_simple(Quantified("all", c.symbols, c.body))]
    yield keeping, simple

    tell("looking for lemmas")
    vocabulary = Vocabulary(_words_of(read, read.steps, simple))
    lemmas: dict[str, Candidate] = {}

    def with_lemmas(*new: Candidate) -> list[Candidate]:
        for lemma in new:
            lemmas.setdefault(name_of(lemma.body).text, lemma)
        return sorted(lemmas.values(), key=lambda lemma: (atoms_in(lemma.body), len(lemma.reads)))

    plain = candidates(vocabulary, samples, read.words.deadline.check, pairs=False)
    yield keeping, [*simple, *with_lemmas(*plain, *lasting_guards(read.steps, samples))]

    tell("looking for more lemmas, with all guards")
    whole = read.keeping_with_all_guards
    vocabulary = Vocabulary(_words_of(read, [kept.step for kept in whole], read.candidates))
    parts = [c for c in read.candidates if c in simple or is_open(c.claim)]
    yield whole, [*parts, *with_lemmas(*candidates(vocabulary, samples, read.words.deadline.check))]

    # These add counters and witnesses, which slow down every query, so they are a last resort.
    yield whole, [*read.candidates, *with_lemmas(*ordered_sums(vocabulary, samples, read.sums))]


def _words_of(read: Translation, steps: Sequence[Step], parts: Sequence[Candidate]) -> Iterator[Expr]:
    """The expressions whose terms lemmas are made of: invariants, guards and assignments."""
    yield from (part.body for part in parts if not isinstance(part, End))
    for variable in read.words.machine.variables:
        if start := read.words.known.starts.get(variable.name):
            yield start(tuple(sort(sort.__name__.lower()) for sort in variable.sorts))
    yield from (guard for step in steps for guard in step.guards)
    for action in read.words.machine.actions:
        yield from map(read.sums.normal, related_by(action))
