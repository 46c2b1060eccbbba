"""Lemmas for a spec of any shape: relations and clauses over its own phrases that hold in random runs."""

import functools
import itertools
from collections.abc import Iterable, Iterator
from typing import Final

from model.language import Expr, Machine, Quantified, Read
from model.language.terms.indexing import bound_symbol
from model.language.terms.types import BOOL
from model.language.terms.walking import walk
from model.parameters.smt.terms import Candidate, both, either, op_of, same, variables_in
from model.prove.any_size.logic.abstraction import witnesses
from model.prove.any_size.logic.effects import parts_of
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.admission import admission_lemmas
from model.prove.any_size.search.budget import CHECKS_PER_GUESS
from model.prove.any_size.search.clauses import clauses
from model.prove.any_size.search.entries import entry_guards
from model.prove.any_size.search.phrases import Phrases, is_local, uids
from model.prove.any_size.search.relations import Relations
from model.prove.any_size.search.samples import BoundSymbols, Samples
from model.prove.any_size.search.walks import WalkRows, walk_randomly

# Of one kind, about one scope. Every guess makes each query larger, and the later ones are rarely needed.
_MAX_GUESSES: Final = 80


class Guesses:
    """The guesses for one machine, in groups."""

    def __init__(self, read: Translation, samples: Samples) -> None:
        steps = [keeping.step for keeping in read.keeping_with_all_guards]
        self._read: Final = read
        self._steps: Final = steps
        self._deferred: Final[list[Candidate]] = []
        self._states: Final = walk_randomly(read.signature, steps, samples)
        self._phrases: Final = Phrases(read, steps)
        self._rows: Final = functools.cache(functools.partial(WalkRows, self._states))
        self._scopes: Final = self._phrases.scopes(2) if self._states else []
        self._relations: Final = {scope: Relations(self._phrases, self._rows(scope), scope) for scope in self._scopes}

    def is_plausible(self, candidate: Candidate) -> bool:
        """Whether the runs satisfy ``candidate``."""
        return bool(self._rows(candidate.symbols).of([candidate.body]).all())

    def likely(self) -> Iterator[Candidate]:
        """What most schedulers need."""
        for scope, body in guarantees(self._read.signature.machine):
            yield self._candidate(scope, body)
        for scope, body in entry_guards(self._read.signature, self._steps, self._phrases, self._rows):
            yield from self._cheap(self._checked(scope, [body]))
        for scope, relations in self._relations.items():
            yield from self._checked(scope, relations.limits())
            yield from self._checked(scope, admission_lemmas(self._phrases, self._rows(scope)))
            yield from self._checked(scope, relations.inequalities(with_cases=False))
            yield from self._checked(scope, relations.equations())
            yield from self._clauses(scope, length=2)

    def further(self) -> Iterator[Candidate]:
        """Bounds that have a condition, longer clauses, and clauses about one more element."""
        sorts = self._read.signature.machine.sorts
        wider = (self._phrases.scope([*map(type, scope), sort]) for scope in self._scopes for sort in sorts)
        for scope, relations in self._relations.items():
            yield from self._checked(scope, relations.inequalities(with_cases=True))
            yield from self._checked(scope, relations.partitions())
            yield from self._checked(scope, relations.ceilings())
        for scope in dict.fromkeys([*self._scopes, *wider]):
            yield from self._clauses(scope, length=3)

    def converses(self) -> Iterator[Candidate]:
        """That an element exists, such as the holder of a lock that is taken. Each adds elements to every query."""
        yield from self._deferred
        for scope in self._phrases.scopes(1):
            tests = self._phrases.tests.about(scope)
            conditions = [*self._phrases.flags.about(scope), *tests, *self._phrases.existences(scope)]
            bodies = clauses(conditions, self._rows(scope), length=3)
            yield from self._checked(scope, (body for body in bodies if not is_local(body)))

    def _clauses(self, scope: BoundSymbols, length: int) -> Iterator[Candidate]:
        # A quantifier or a sum says what a clause about more elements says, and would displace that.
        tests = [test for test in self._phrases.tests.about(scope) if length == 2 or is_local(test)]
        bodies = clauses([*self._phrases.flags.about(scope), *tests], self._rows(scope), length)
        return self._cheap(self._checked(scope, bodies))

    def _cheap(self, lemmas: Iterable[Candidate]) -> Iterator[Candidate]:
        """A lemma that says of each job that another exists applies to that one too. It is left to `converses`."""
        for lemma in lemmas:
            quantifiers = [part for part in walk(lemma.body) if isinstance(part, Quantified) and part.kind != "sum"]
            sorts = {type(symbol) for quantifier in quantifiers for symbol in quantifier.symbols}
            if witnesses(lemma.body) and not sorts.isdisjoint(map(type, lemma.symbols)):
                self._deferred.append(lemma)
            else:
                yield lemma

    def _checked(self, scope: BoundSymbols, bodies: Iterable[Expr]) -> Iterator[Candidate]:
        """``bodies`` were guessed from some of the states, for distinct elements."""
        self._read.signature.deadline.check()
        equal = [same(a, b) for a, b in itertools.combinations(scope, 2) if type(a) is type(b)]
        relevant = (body for body in bodies if len(uids(body)) == len(scope) and variables_in(body))
        for body in itertools.islice(relevant, _MAX_GUESSES):
            self._read.signature.deadline.charge(CHECKS_PER_GUESS)
            if self.is_plausible(Candidate(scope, body)):
                yield self._candidate(scope, functools.reduce(either, [*equal, body]))

    def _candidate(self, scope: BoundSymbols, body: Expr) -> Candidate:
        return Candidate(scope, self._read.sums.normal(body), None, variables_in(body))


def guarantees(machine: Machine) -> Iterator[tuple[BoundSymbols, Expr]]:
    """What the language's elements, queues and channels maintain. A mutant may break it, so it is proved too."""
    for view in machine.views:
        variable = view.variables[0]
        if view.store is not None:
            over = tuple(map(bound_symbol, variable.sorts))
            yield from ((over, part) for _, part in parts_of(view.store.consistent(over)))
        if not (view.is_element or view.is_queue):
            continue
        sort = variable.sorts[-1]
        over = tuple(map(bound_symbol, variable.sorts[: -2 if view.is_queue else -1]))
        a, b, c = (sort(f"{sort.__name__.lower()}{number}") for number in (1, 2, 3))
        if view.is_element:
            has_both = both(Read(variable, (*over, a)), Read(variable, (*over, b)))
            yield (*over, a, b), op_of("=>", BOOL, has_both, same(a, b))
            continue
        # The queued elements have a total order.
        precedes = {pair: Read(variable, (*over, *pair)) for pair in itertools.product((a, b, c), repeat=2)}
        yield (*over, a, b), same(both(precedes[a, a], precedes[b, b]), either(precedes[a, b], precedes[b, a]))
        yield (*over, a, b), op_of("=>", BOOL, both(precedes[a, b], precedes[b, a]), same(a, b))
        yield (*over, a, b, c), op_of("=>", BOOL, both(precedes[a, b], precedes[b, c]), precedes[a, c])
