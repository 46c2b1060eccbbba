"""Collects the terms and conditions of a spec, from which `candidates` guesses lemmas.

A useful lemma nearly always speaks the spec's own words. From the guard ``~runs[j] & (used + need[j] <= quota)``, with
an open ``quota``, the vocabulary takes the flag ``runs[j]``, the number ``used``, the parameter ``quota``, and the term
``used + need[j] - quota``. It files each under its *scope*, the elements that it is about: ``(j,)`` for the flag, and
``()`` for ``used``. An *atom* is a number that is not taken apart further.

A `Sort` is a kind of element, such as ``Job``, and its instance ``j`` is a symbol for any element. A `Read` is a cell
of a state variable, and a `Lookup` is an entry of a constant or a parameter. `same`, `no` and their like build
expressions, `ghost` builds a sum, and `key_of` is equal for equal expressions. A `Linear` is a constant plus atoms with
integer factors.
"""

import itertools
from collections.abc import Iterable, Iterator
from typing import Final

from model.language import Action, Const, Expr, Lookup, Op, Quantified, Read, Sort, Update
from model.language.terms.types import BOOL, INT, EnumType
from model.language.terms.variables import Parameter
from model.language.terms.walking import children, free_symbols
from model.parameters.smt.terms import (
    ONE,
    ZERO,
    freshened,
    ite_of,
    key_of,
    minus,
    no,
    replaced,
    same,
    variables_in,
)
from model.prove.any_size.logic.linear import Linear, linear
from model.prove.any_size.logic.sums import ghost
from model.prove.any_size.search.samples import BoundSymbols

MAX_ATOMS: Final = 12
"""The most atoms in one term, and the most that are used for one scope. Each pair of them gives two more terms."""
_MAX_SYMBOLS: Final = 3
"""In one scope. A guess is evaluated for each choice of its elements."""

ByScope = dict[BoundSymbols, dict[str, Expr]]
"""Expressions by their scope, and then by their key."""


class Vocabulary:
    """The parts of the expressions ``exprs``, by their kind and their scope."""

    def __init__(self, exprs: Iterable[Expr]) -> None:
        self._symbols: Final[dict[tuple[type[Sort], int], Sort]] = {}
        self.atoms: Final[ByScope] = {}
        """The cells that hold a number, and the sums."""
        self.terms: Final[ByScope] = {}
        """The differences that the spec compares with a number, such as ``used + need[j] - quota``."""
        self.members: Final[ByScope] = {}
        """The cells that hold a member of an enum."""
        self.flags: Final[ByScope] = {}
        """The cells that hold a bool."""
        self.parameters: Final[ByScope] = {}
        """The numbers whose value the proof leaves open, such as ``quota``."""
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
            count = ghost(expr.symbols, ite_of(flag, ONE, ZERO))
            self._add(self.atoms, count)
            self.absences.setdefault(key_of(count), same(count, ZERO))

    def _compared(self, difference: Expr) -> None:
        """Add the difference of the two sides of a comparison as a term. Its constant is dropped, because the bound
        comes from the samples."""
        form = linear(difference)
        form.constant = 0
        self._add_term(form)
        # A bound often outlives its conditional summands, such as room that is kept for others.
        plain = {key: (factor, atom) for key, (factor, atom) in form.parts.items() if _is_plain(atom)}
        self._add_term(Linear(0, plain))

    def _add_term(self, form: Linear) -> None:
        """Add ``form``, a sum of atoms times coefficients, if it has several. Its first coefficient is made
        positive."""
        if 2 <= len(form.parts) <= MAX_ATOMS and all(_is_atom(atom) for _, atom in form):
            first, _ = next(iter(form))
            sign = -1 if first < 0 else 1
            parts = {key: (sign * factor, atom) for key, (factor, atom) in form.parts.items()}
            self._add(self.terms, Linear(0, parts).expr())

    def _add(self, into: ByScope, expr: Expr) -> None:
        """Rename the free symbols, so that ``held[j]`` and ``held[k]`` are one entry."""
        free = list(free_symbols(expr))
        if len(free) > _MAX_SYMBOLS or not all(isinstance(symbol, Sort) for symbol in free):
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
        scope.sort(key=lambda symbol: symbol.uid)
        renamed = replaced(expr, renaming)
        into.setdefault(tuple(scope), {}).setdefault(key_of(renamed), renamed)

    def symbol(self, sort: type[Sort], number: int, name: str = "") -> Sort:
        """The symbol with this number for ``sort``. A new one is called ``name``."""
        if (sort, number) not in self._symbols:
            used = {symbol.name for symbol in self._symbols.values()}
            wanted = name or sort.__name__.lower()
            numbered = (f"{wanted}{suffix}" for suffix in itertools.count(2))
            free = next(choice for choice in itertools.chain([wanted], numbered) if choice not in used)
            self._symbols[sort, number] = sort(free)
        return self._symbols[sort, number]

    @property
    def scopes(self) -> list[BoundSymbols]:
        """All scopes, including the empty one."""
        return list(dict.fromkeys([(), *self.atoms, *self.terms, *self.members, *self.flags]))


def exactly(kind: ByScope, scope: BoundSymbols) -> list[Expr]:
    """The expressions of one ``kind`` that are about just the elements of ``scope``."""
    return list(kind.get(scope, {}).values())


def within(kind: ByScope, scope: BoundSymbols) -> list[Expr]:
    """The expressions of one ``kind`` that are about all, some or none of the elements of ``scope``."""
    return [expr for own, found in kind.items() if set(own) <= set(scope) for expr in found.values()]


def related_by(action: Action) -> Iterator[Expr]:
    """Equations that the writes of ``action`` suggest. They only supply terms to a `Vocabulary`, and need not hold.

    One kind equates a cell with the value that is assigned to it. The other is for an action that sets ``state[j]`` to
    RUNNING and also changes a total ``used``. It equates ``used`` with the count of running jobs.
    """
    numbers = [Read(update.variable, ()) for update in action.updates if not update.indices and _is_tally(update)]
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
