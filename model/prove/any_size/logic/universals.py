"""The facts about all elements that a query has met, and the elements for which each is still to be stated.

z3 is never given "for all j: held[j] <= need[j]". The fact is noted here as a `Universal`. If the query names the jobs
``a`` and ``b``, `Universals.new_instances` yields it once for each. If a job ``c`` is named later, the next call yields
only that one. `ground` turns each instance into a clause.

An `Expr` is an expression of the spec, and a `Formula` is a z3 term. `named_elements` explains generations.
"""

import itertools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

import z3

from model.language import Expr, Quantified, Symbol
from model.parameters.smt.arithmetic import Formula
from model.prove.any_size.logic.named_elements import MAX_GENERATIONS, Env, Named, NamedElements, sort_of


@dataclass(frozen=True, slots=True, kw_only=True)
class Implied:
    """The statement that ``condition`` implies ``body``, or the negation of ``body`` if ``is_negated``."""

    condition: Formula
    body: Expr
    is_negated: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Extreme:
    """The statement that ``body`` is at least the minimum ``bound``, or at most that maximum if ``is_greatest``."""

    bound: Formula
    body: Expr
    is_greatest: bool


@dataclass(frozen=True, slots=True)
class Pattern:
    """A ``formula`` that is encoded once, and holds with any elements in place of ``blanks``, the z3 terms of
    ``symbols``. ``leaves`` are its cells, sums and other parts that bring facts of their own when encoded."""

    symbols: tuple[Symbol, ...]
    blanks: Env
    formula: Formula
    leaves: Mapping[str, Expr]

    def filled(self, env: Env) -> Formula:
        """The formula for the elements of ``env``. The checks of ``z3.substitute`` would take a fifth of a proof."""
        array = z3.Ast * len(self.blanks)
        blanks = array(*(blank.as_ast() for blank in self.blanks.values()))
        elements = array(*(env[uid].as_ast() for uid in self.blanks))
        context = self.formula.ctx
        found = z3.Z3_substitute(context.ref(), self.formula.as_ast(), len(blanks), blanks, elements)
        return z3.BoolRef(found, context)


@dataclass(frozen=True, slots=True, kw_only=True)
class Universal:
    """The fact that ``statement`` holds for all ``symbols``."""

    symbols: tuple[Symbol, ...]
    statement: Implied | Extreme | Pattern
    env: Env
    """The terms of the other symbols in the statement."""
    generation: int = 0
    """The latest among those elements."""


class Instantiation(NamedTuple):
    """A universal ``statement`` for the elements of ``env``, the latest of which has this ``generation``."""

    statement: Implied | Extreme | Pattern
    env: Env
    generation: int


class Universals:
    """The universal facts of one query, which is about ``elements``."""

    def __init__(self, elements: NamedElements) -> None:
        self.conditions: Final[list[tuple[Formula, Quantified, Env]]] = []
        """The facts that come from a quantifier of the spec: if the formula is true, then so is that ``all``."""
        self._elements: Final = elements
        self._facts: Final[list[Universal]] = []
        self._stated_for: Final[dict[int, list[int]]] = {}
        """By the number of a fact, for how many elements it has been stated, for each of its symbols."""

    def continue_from(self, other: Universals) -> None:
        """Know the facts of ``other``, and the instances that it has yielded."""
        self.conditions.extend(other.conditions)
        self._facts.extend(other._facts)
        self._stated_for.update(other._stated_for)

    def add(self, fact: Universal) -> None:
        """Note ``fact``, without stating it yet."""
        self._facts.append(fact)

    def new_instances(self) -> Iterator[Instantiation]:
        """Yield each fact for the elements that are new to it. Facts that are added meanwhile are visited too."""
        for number, fact in enumerate(self._facts):
            for chosen in self._new_choices(number):
                generation = max([fact.generation, *(named.generation for named in chosen)])
                if generation <= MAX_GENERATIONS:
                    own = {symbol.uid: named.term for symbol, named in zip(fact.symbols, chosen, strict=True)}
                    yield Instantiation(fact.statement, {**fact.env, **own}, generation)

    def _new_choices(self, number: int) -> Iterator[list[Named]]:
        """Yield the choices of an element for each symbol for which the fact ``number`` has not been stated."""
        pools = [
            [named for named in self._elements.by_sort[sort_of(symbol)] if named.generation <= MAX_GENERATIONS]
            for symbol in self._facts[number].symbols
        ]
        sizes = [len(pool) for pool in pools]
        earlier = self._stated_for.get(number)
        self._stated_for[number] = sizes
        if sizes == earlier:
            return
        for places in itertools.product(*map(range, sizes)):
            # Elements are only appended, so a choice is new if one of its places lies beyond the earlier size.
            if earlier is None or any(place >= size for place, size in zip(places, earlier, strict=True)):
                yield [pool[place] for pool, place in zip(pools, places, strict=True)]
