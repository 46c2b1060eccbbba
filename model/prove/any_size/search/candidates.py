"""Candidate lemmas, guessed from the states of small instances.

A *template* has a case, a term and a bound. The cases and terms come from the spec, and the bound from the sampled
states. With the case ``state[a] == PENDING`` and the term ``sum_(pods[a, n] for n in Node)``, which is 0 in all those
states, the candidate is that a pending application has no pods. `support` decides which candidates really hold.

A *scope* is the elements that an expression is about: ``(a,)`` in the example, and ``()`` for a total over everything.
An *atom* is a number that is not taken apart further: a cell, or a sum.

A *sort* is a kind of element, such as ``Node``, and a symbol such as ``n`` stands for any of its elements. A `Read` is
a cell of a state variable, and a `Lookup` is an entry of a constant or of a parameter whose value the proof leaves
open. A `Candidate` says that its body holds for all its symbols. Its claim is None here, which marks it as a guess.
`same`, `both`, `no` and their like build expressions, `ghost` builds a sum, and `key_of` is equal for equal ones.

`Vocabulary` collects the spec's terms and conditions, and `candidates` fills the templates with them. There are two
further sources: `related_by` suggests terms from an action's writes, and `lasting_guards` makes candidates of guards.
"""

from __future__ import annotations

import enum
import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.export.columns import Column, Columns
from model.language import Action, Const, Expr, Lookup, Machine, Op, Quantified, Read, Sort, Update
from model.language.terms.types import BOOL, INT, EnumType
from model.language.terms.variables import Parameter
from model.language.terms.walking import children, free_symbols, walk
from model.parameters.smt.terms import (
    ONE,
    TRUE,
    Candidate,
    all_of,
    both,
    either,
    freshened,
    is_const,
    ite_of,
    key_of,
    minus,
    name_of,
    no,
    op_of,
    plus,
    replaced,
    same,
    variables_in,
)
from model.prove.any_size.logic.abstraction import witnesses
from model.prove.any_size.logic.effects import Step
from model.prove.any_size.logic.linear import Linear, linear
from model.prove.any_size.logic.sums import ghost
from model.prove.any_size.search.evaluation import Evaluator, distinct

# The most atoms in one term, and the most that are used for one scope. Each pair of them gives two more terms.
_MAX_ATOMS = 12
# The most symbols in a scope. A template is evaluated for each choice of its elements.
_MAX_SYMBOLS = 3
# The largest set that `_covers` tries. The number of sets grows with this power. Four is enough for a pod that is
# pending, parked, placed or leaving.
_MAX_COVER = 4
_ZERO: Final = Const(0)

Samples = Sequence[tuple[Machine, Column]]
"""States of some machines: raw values, shape (states, cells)."""

Scope = tuple[Sort, ...]


class Vocabulary:
    """The terms and conditions of a spec, grouped by their free element symbols."""

    def __init__(self, exprs: Iterable[Expr]) -> None:
        self._symbols: Final[dict[tuple[type[Sort], int], Sort]] = {}
        self.atoms: Final[dict[Scope, dict[str, Expr]]] = {}
        self.terms: Final[dict[Scope, dict[str, Expr]]] = {}
        """The differences that the spec compares with a number, such as ``used + need[j] - quota``."""
        self.members: Final[dict[Scope, dict[str, Expr]]] = {}
        """The cells that hold a member of an enum."""
        self.flags: Final[dict[Scope, dict[str, Expr]]] = {}
        """The cells that hold a bool."""
        self.parameters: Final[dict[Scope, dict[str, Expr]]] = {}
        self.absences: Final[dict[str, Expr]] = {}
        """Conditions that no element has some flag."""
        for expr in exprs:
            self._learn(expr)

    def _learn(self, expr: Expr) -> None:
        """File ``expr`` and each of its subexpressions under the kind that it is, if any."""
        if isinstance(expr, Read):
            if expr.type == BOOL:
                self._add(self.flags, expr)
            else:
                self._add(self.members if isinstance(expr.type, EnumType) else self.atoms, expr)
        elif isinstance(expr, Lookup) and isinstance(expr.table, Parameter):
            self._add(self.parameters, expr)
        elif isinstance(expr, Quantified) and expr.kind == "sum":
            self._add(self.atoms, expr)
        elif isinstance(expr, Quantified) and expr.type == BOOL:
            self._counted(expr)
        elif isinstance(expr, Op) and expr.type == BOOL and expr.args[0].type == INT:
            self._compared(minus(*expr.args))
        for child in children(expr):
            self._learn(child)

    def _counted(self, expr: Quantified) -> None:
        """Where the spec asks whether any element has a flag, add the count of those elements as an atom. Unlike "some
        element has it", a count does not make the prover name a further element."""
        flag = expr.body if expr.kind == "any" else no(expr.body)
        if isinstance(flag, Read) and not list(free_symbols(expr)):
            count = ghost(expr.symbols, ite_of(flag, ONE, _ZERO))
            self._add(self.atoms, count)
            self.absences.setdefault(key_of(count), same(count, _ZERO))

    def _compared(self, difference: Expr) -> None:
        """Add the difference of the two sides of a comparison as a term. Its constant is dropped, because the bound
        comes from the samples."""
        form = linear(difference)
        form.constant = 0
        self._add_term(form)
        # A bound often outlives its conditional summands, such as room that is kept for others.
        plain = {key: (coefficient, atom) for key, (coefficient, atom) in form.parts.items() if _is_plain(atom)}
        self._add_term(Linear(0, plain))

    def _add_term(self, form: Linear) -> None:
        """Add ``form``, a sum of atoms times coefficients, if it has several. Its first coefficient is made
        positive."""
        if 2 <= len(form.parts) <= _MAX_ATOMS and all(_is_atom(atom) for _, atom in form):
            first, _ = next(iter(form))
            sign = -1 if first < 0 else 1
            self._add(self.terms, Linear(0, {key: (sign * c, atom) for key, (c, atom) in form.parts.items()}).expr())

    def _add(self, into: dict[Scope, dict[str, Expr]], expr: Expr) -> None:
        """Rename the free symbols, so that ``held[j]`` and ``held[k]`` are one entry."""
        free = list(free_symbols(expr))
        if len(free) > _MAX_SYMBOLS or not all(isinstance(s, Sort) for s in free):
            return
        counted: dict[type[Sort], int] = {}
        renaming: dict[int, Expr] = {}
        scope: list[Sort] = []
        for symbol in free:
            sort = type(symbol)
            assert issubclass(sort, Sort)
            number = counted.get(sort, 0)
            counted[sort] = number + 1
            shared = self.symbol(sort, number, symbol.name)
            renaming[symbol.uid] = shared
            scope.append(shared)
        scope.sort(key=lambda s: s.uid)
        renamed = replaced(expr, renaming)
        into.setdefault(tuple(scope), {}).setdefault(key_of(renamed), renamed)

    def symbol(self, sort: type[Sort], number: int, name: str = "") -> Sort:
        """The symbol with this number for ``sort``. A new one is called ``name``."""
        if (sort, number) not in self._symbols:
            used = {s.name for s in self._symbols.values()}
            wanted = name or sort.__name__.lower()
            free = next(
                n for n in itertools.chain([wanted], (f"{wanted}{i}" for i in itertools.count(2))) if n not in used
            )
            self._symbols[sort, number] = sort(free)
        return self._symbols[sort, number]

    @property
    def scopes(self) -> list[Scope]:
        """All scopes, including the empty one."""
        return list(dict.fromkeys([(), *self.atoms, *self.terms, *self.members, *self.flags]))

    def within(self, of: dict[Scope, dict[str, Expr]], scope: Scope) -> list[Expr]:
        """The expressions whose free symbols are all in ``scope``."""
        return [e for other, found in of.items() if set(other) <= set(scope) for e in found.values()]


def related_by(action: Action) -> Iterator[Expr]:
    """Equations that the writes of ``action`` suggest. They only supply terms to a `Vocabulary`, and need not hold.

    One kind equates a cell with the value that is assigned to it. The other is for an action that sets ``state[j]`` to
    RUNNING and also changes a total ``used``. It equates ``used`` with the count of running jobs.
    """
    numbers = [Read(u.variable, ()) for u in action.updates if not u.indices and _is_tally(u)]
    for update in action.updates:
        if not update.adds:
            yield same(Read(update.variable, update.indices), freshened(update.value))
        if update.indices and isinstance(update.value, Const) and isinstance(update.value.type, EnumType):
            symbols = tuple(sort(sort.__name__.lower()) for sort in update.variable.sorts)
            count = Quantified("count", symbols, same(Read(update.variable, symbols), update.value))
            yield from (same(number, count) for number in numbers)


def _is_tally(update: Update) -> bool:
    """Whether ``update`` changes a number by ``+=``, or computes it from its old value."""
    return update.value.type == INT and (update.adds or update.variable.name in variables_in(update.value))


def _is_plain(atom: Expr) -> bool:
    """Whether ``atom`` is a cell or an entry of a table, or a sum of such without a condition."""
    return isinstance(atom.body if isinstance(atom, Quantified) else atom, Read | Lookup)


def _is_atom(expr: Expr) -> bool:
    return isinstance(expr, Read | Lookup) or (isinstance(expr, Quantified) and expr.kind == "sum")


def candidates(
    vocabulary: Vocabulary, samples: Samples, tick: Callable[[], None] = lambda: None, *, pairs: bool = True
) -> list[Candidate]:
    """Templates that are true in all ``samples``. ``tick`` may raise to cancel. ``pairs`` adds the many
    templates about any two terms, and about two elements of a sort."""
    found: dict[str, Candidate] = {}
    for scope in vocabulary.scopes:
        for body in _InScope(vocabulary, scope, samples).bodies(pairs):
            tick()
            symbols = tuple(s for s in scope if any(s is f for f in free_symbols(body)))
            found.setdefault(name_of(body).text + str(len(symbols)), Candidate(symbols, body, None, variables_in(body)))
    if pairs:
        for body, symbols in _alone(vocabulary, samples):
            tick()
            found.setdefault(name_of(body).text, Candidate(symbols, body, None, variables_in(body)))
    return list(found.values())


def lasting_guards(steps: Iterable[Step], samples: Samples) -> Iterator[Candidate]:
    """Candidates that a guard about all elements stays true for as long as a flag that its action sets."""
    for step in steps:
        # Only guards that mention no argument of the action, and do not say that some element exists.
        closed = [guard for guard in step.guards if not list(free_symbols(guard)) and not witnesses(guard)]
        universal = [guard for guard in closed if any(isinstance(part, Quantified) for part in walk(guard))]
        if not step.action:  # the start of a run
            continue
        for update in step.action.updates:
            if update.value.type == BOOL and is_const(update.value, 1):
                symbols = tuple(sort(sort.__name__.lower()) for sort in update.variable.sorts)
                flag: Expr = Read(update.variable, symbols)
                is_set = op_of(">", BOOL, ghost(symbols, ite_of(flag, ONE, _ZERO)), _ZERO) if symbols else flag
                for guard in universal:
                    body = _where(is_set, guard)
                    if values_in(body, (), samples).all():
                        yield Candidate((), body, None, variables_in(body))


class _InScope:
    """Templates over the elements of one scope. A *row* is a sampled state with one choice of those elements."""

    def __init__(self, vocabulary: Vocabulary, scope: Scope, samples: Samples) -> None:
        self._vocabulary: Final = vocabulary
        self._scope: Final = scope
        kinds = (vocabulary.atoms, vocabulary.terms, vocabulary.members, vocabulary.flags, vocabulary.parameters)
        self._rows: Final = _distinct([e for kind in kinds for e in vocabulary.within(kind, scope)], scope, samples)
        self._columns: Final[dict[int, Column]] = {}
        self._kept: Final[list[Expr]] = []
        """The keys of ``_columns`` are identities, which stay unique only while their expressions live."""

    def bodies(self, with_pairs: bool) -> Iterator[Expr]:
        """Yield each template that holds in the samples, without its quantifier."""
        vocabulary, scope = self._vocabulary, self._scope
        # ``get`` gives the expressions of just this scope, and `within` also those about only some of its elements.
        atoms = list(vocabulary.atoms.get(scope, {}).values())[:_MAX_ATOMS]
        pairs = [e for a, b in itertools.combinations(atoms, 2) for e in (plus(a, b), minus(a, b))]
        terms = [*vocabulary.terms.get(scope, {}).values(), *(pairs if with_pairs else ())]
        plain = [*atoms, *vocabulary.within(vocabulary.atoms, scope)] if scope else atoms
        members = vocabulary.within(vocabulary.members, scope)
        cases = [TRUE, *_cases(members), *_flags(vocabulary.within(vocabulary.flags, scope))]
        counts = [
            c
            for a in vocabulary.within(vocabulary.atoms, scope)[:_MAX_ATOMS]
            for c in (same(a, _ZERO), op_of(">", BOOL, a, _ZERO))
        ]
        # Constant bounds, as in "a pending job holds 0".
        for term in {key_of(t): t for t in [*plain, *terms]}.values():
            yield from self._bounded(term, cases)
        # A parameter as the bound, as in ``used <= quota``.
        for parameter in vocabulary.within(vocabulary.parameters, scope):
            for term in (*atoms, *pairs):
                yield from self._against(term, parameter, cases if with_pairs else ())
        # The spec's own comparisons, which may hold only while no element has some flag.
        for term in vocabulary.within(vocabulary.terms, scope):
            yield from self._bounded(term, cases)
            for absence in vocabulary.absences.values():
                yield from self._bounded(term, cases, given=absence)
        # An atom may be constant while another is 0 or positive, or be positive only together with others.
        for term in atoms:
            yield from self._bounded(term, [TRUE, *counts, *vocabulary.absences.values()], equal_only=True)
            yield from self._accompanied(term, [other for other in atoms if other is not term], cases)
        # A case may restrict an enum to some members, or decide a flag.
        for member in vocabulary.members.get(scope, {}).values():
            yield from self._among(member, [*cases, *counts])
        for flag in vocabulary.flags.get(scope, {}).values():
            yield from self._one_way(flag, [*cases, *counts])

    def _values(self, expr: Expr) -> Column:
        """The value of ``expr`` in each row, cached."""
        if id(expr) not in self._columns:
            self._kept.append(expr)
            self._columns[id(expr)] = np.concatenate(
                [columns.value(expr, states, env) for columns, states, env in self._rows]
            )
        return self._columns[id(expr)]

    def _bounded(
        self, term: Expr, cases: Sequence[Expr], equal_only: bool = False, given: Expr = TRUE
    ) -> Iterator[Expr]:
        """The bounds of ``term`` in each case, where the further condition ``given`` holds too.

        A bound is yielded only if it is tighter than without the case, and than without ``given``. With ``equal_only``,
        it must be an equation. A case that no row has gives the candidate that it never occurs.
        """
        values = self._values(term)
        is_given = self._values(given) != 0
        for case in cases:
            in_case = self._values(case) != 0
            there = values[in_case & is_given]
            if not len(there):
                if given is TRUE:
                    yield no(case)
                continue
            wider = [values[rows] for rows, without in ((is_given, case), (in_case, given)) if without is not TRUE]
            least = int(there.min())
            most = int(there.max())
            raises_least = all(least > other.min() for other in wider)
            lowers_most = all(most < other.max() for other in wider)
            premise = both(case, given)
            if least == most and (raises_least or lowers_most):
                yield _where(premise, same(term, Const(least)))
            elif not equal_only:
                if raises_least:
                    yield _where(premise, op_of(">=", BOOL, term, Const(least)))
                if lowers_most:
                    yield _where(premise, op_of("<=", BOOL, term, Const(most)))

    def _against(self, term: Expr, parameter: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """Candidates that compare ``term`` with an open ``parameter``, where a spec with fixed values would have a
        number. The two may be equal always, or in some of the ``cases``. Or ``term`` reaches the parameter and never
        exceeds it."""
        excess = self._values(term) - self._values(parameter)
        if not excess.any():
            yield same(term, parameter)
            return
        for case in cases:
            there = excess[self._values(case) != 0]
            if len(there) and not there.any():
                yield _where(case, same(term, parameter))
            elif case is TRUE and there.max() == 0:
                yield op_of("<=", BOOL, term, parameter)

    def _accompanied(self, atom: Expr, others: Sequence[Expr], cases: Sequence[Expr]) -> Iterator[Expr]:
        """In each case, the smallest sets of ``others`` of which one is positive whenever ``atom`` is."""
        positive = [self._values(other) > 0 for other in others]
        in_every_case: list[set[int]] = []
        for case in cases:
            rows = (self._values(case) != 0) & (self._values(atom) > 0)
            if not rows.any() or (isinstance(case, Op) and case.op == "!="):
                continue
            found = list(_covers([column[rows] for column in positive]))
            premise = both(case, op_of(">", BOOL, atom, _ZERO))
            for cover in found:
                if cover not in in_every_case:
                    total = functools.reduce(plus, (others[number] for number in sorted(cover)))
                    yield _where(premise, op_of(">", BOOL, total, _ZERO))
            if case is TRUE:
                in_every_case = found

    def _among(self, member: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """For each case in which the enum cell ``member`` takes only some of its sampled values, the candidate that it
        has one of those."""
        values = self._values(member)
        every = set(np.unique(values).tolist())
        for case in cases:
            there = set(np.unique(values[self._values(case) != 0]).tolist())
            if there and there < every:
                yield _where(case, _one_of(member, there))

    def _one_way(self, flag: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """For each case in which ``flag`` is always true or always false, the candidate that says so."""
        values = self._values(flag)
        for case in cases:
            there = values[self._values(case) != 0]
            if len(there) and there.min() == there.max() and case is not flag and case is not TRUE:
                yield _where(case, flag if there[0] else no(flag))


def _covers(columns: Sequence[NDArray[np.bool_]]) -> Iterator[set[int]]:
    """The minimal sets of ``columns``, by number, that have a true value in every row."""
    found: list[set[int]] = []
    for size in range(1, _MAX_COVER + 1):
        for numbers in itertools.combinations(range(len(columns)), size):
            is_minimal = not any(smaller.issubset(numbers) for smaller in found)
            if is_minimal and np.logical_or.reduce([columns[number] for number in numbers]).all():
                found.append(set(numbers))
                yield found[-1]


def _where(case: Expr, then: Expr) -> Expr:
    return then if case is TRUE else op_of("=>", BOOL, case, then)


def _cases(members: Iterable[Expr]) -> Iterator[Expr]:
    """For each enum cell, that it has each value, and that it does not. With two values, the latter adds nothing."""
    for member in members:
        assert isinstance(member.type, EnumType)
        for value in member.type.members:
            yield same(member, Const(value))
        if len(member.type.members) > 2:
            for value in member.type.members:
                yield op_of("!=", BOOL, member, Const(value))


def _flags(flags: Iterable[Expr]) -> Iterator[Expr]:
    for flag in flags:
        yield from (flag, no(flag))


def _one_of(member: Expr, raws: set[int]) -> Expr:
    assert isinstance(member.type, EnumType)
    values: list[enum.Enum] = [member.type.members[raw] for raw in sorted(raws)]
    found = same(member, Const(values[0]))
    for value in values[1:]:
        found = either(found, same(member, Const(value)))
    return found


def _alone(vocabulary: Vocabulary, samples: Samples) -> Iterator[tuple[Expr, Scope]]:
    """Candidates that say that at most one element, or pair, has a flag or satisfies a case."""
    of_one = [*vocabulary.flags.items()]
    cases = [(scope, {key_of(c): c for c in _cases(found.values())}) for scope, found in vocabulary.members.items()]
    for scope, found in [*of_one, *cases]:
        # The second element takes the second symbol of its sort, so the scope must not use that one already.
        if not scope or len({type(s) for s in scope}) < len(scope):
            continue
        others = tuple(vocabulary.symbol(type(s), 1) for s in scope)
        to_others: dict[int, Expr] = {s.uid: o for s, o in zip(scope, others, strict=True)}
        for condition in found.values():
            if isinstance(condition, Op) and condition.op == "!=":
                continue
            equal = all_of(same(s, o) for s, o in zip(scope, others, strict=True))
            body = op_of("=>", BOOL, both(condition, replaced(condition, to_others)), equal)
            if values_in(body, (*scope, *others), samples).all():
                yield body, (*scope, *others)


def values_in(expr: Expr, scope: Scope, samples: Samples) -> Column:
    """The values of ``expr`` in all sample states, for all elements of ``scope``."""
    return np.concatenate([columns.value(expr, states, env) for columns, states, env in _rows(scope, samples)])


def _rows(scope: Scope, samples: Samples) -> Iterator[tuple[Columns, Column, dict[int, int]]]:
    """The sample states, once for each choice of elements for ``scope``."""
    for machine, states in samples:
        columns = Evaluator(machine)
        for positions in itertools.product(*(machine.values(s.domain) for s in scope)):
            yield columns, states, {s.uid: p for s, p in zip(scope, positions, strict=True)}


def _distinct(exprs: Sequence[Expr], scope: Scope, samples: Samples) -> list[tuple[Columns, Column, dict[int, int]]]:
    """Those `_rows` that differ in ``exprs``. They are few, and say as much about a template as all."""
    seen: set[bytes] = set()
    found = []
    for columns, states, env in _rows(scope, samples):
        table = np.stack([columns.value(expr, states, env) for expr in (TRUE, *exprs)])
        numbers = {table[:, number].tobytes(): number for number in distinct(table)}
        if new := [number for row, number in numbers.items() if row not in seen]:
            found.append((columns, states[new], env))
            seen.update(numbers)
    return found


__all__ = ["Samples", "Scope", "Vocabulary", "candidates", "values_in", "variables_in"]
