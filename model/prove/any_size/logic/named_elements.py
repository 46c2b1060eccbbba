"""The few elements that one query to z3 is about.

A proof for any number of jobs cannot list them. A query instead names some, each by an unknown z3 constant: a step's
arguments, the elements for which a goal fails, and these two kinds, which the query brings in as it goes:

- A *witness* is an element that must exist. If ``any_(runs[j] for j in Job)`` is assumed, it is a job that runs.
- An *image* is the element to which a fixed map sends another, such as the queue of a named job.

Two names may denote the same element. Stating a fact about a witness may bring in another witness, without end. So each
element has a *generation*: 0 for those of the query, and for a witness one more than the elements for which it was
introduced. No fact is stated for an element beyond `MAX_GENERATIONS`, which only weakens the assumptions.

A *sort* is a kind of element, such as ``Job``. A `Symbol` is a bound variable of the spec, such as ``j`` above, and has
a unique ``uid``. A `Formula` is a z3 term, and `Signature` makes those that all queries on one spec share.
"""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import z3

from model.language import Sort, Symbol
from model.language.data.mappings import MappingTable
from model.language.terms.types import SortType, Type, domain_type
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.signature import Signature

Env = Mapping[int, Formula]
"""The z3 term that each symbol stands for, by its uid."""

MAX_GENERATIONS: Final = 2
"""The longest chain of witnesses that are introduced for other witnesses."""


class Named(NamedTuple):
    """One element of a query."""

    term: Formula
    generation: int


class Image(NamedTuple):
    """How an element came about: the map ``table`` sends ``source`` to it."""

    table: str
    source: Formula


class NamedElements:
    """The elements of one query. It appends facts about them to ``clauses``, and each new one to ``unknowns``."""

    def __init__(self, signature: Signature, clauses: list[Formula], unknowns: list[Formula]) -> None:
        self.by_sort: Final[dict[type[Sort], list[Named]]] = {sort: [] for sort in signature.sorts}
        self.images: Final[dict[int, Image]] = {}
        """Those that are images, by the id of their term."""
        self._signature: Final = signature
        self._clauses: Final = clauses
        self._unknowns: Final = unknowns
        self._repeats: Final[dict[tuple[int, ...], Formula]] = {}
        """For the ids of some elements, the condition that the last equals an earlier one."""

    def continue_from(self, other: NamedElements) -> None:
        """Know the elements of ``other``."""
        self.by_sort.update({sort: list(named) for sort, named in other.by_sort.items()})
        self.images.update(other.images)
        self._repeats.update(other._repeats)

    def new(self, sort: type[Sort], name: str, generation: int = 0) -> Formula:
        """A new element, which may equal an existing one."""
        term = self._signature.element(name, sort)
        self.by_sort[sort].append(Named(term, generation))
        self._unknowns.append(term)
        return term

    def with_witnesses(self, symbols: Sequence[Symbol], env: Env, generation: int) -> Env:
        """``env`` with a new witness for each of ``symbols``, introduced for elements of this ``generation``."""
        extended = dict(env)
        for symbol in symbols:
            name = f"{symbol.name}!{next(self._signature.fresh)}"
            extended[symbol.uid] = self.new(sort_of(symbol), name, generation + 1)
        return extended

    def image(self, table: MappingTable, source: Formula) -> Formula:
        """The element to which ``table`` maps ``source``. The language gives every element exactly one."""
        domain, target = table.sorts
        name = f"{table.name} of {source.decl().name()}"
        image = self._signature.element(name, target)
        if image.get_id() not in self.images:
            generation = next((named.generation for named in self.by_sort[domain] if named.term.eq(source)), 0)
            if source.get_id() in self.images:
                generation += 1  # maps may form a cycle, so images of images must run out too
            self.new(target, name, generation)
            self.images[image.get_id()] = Image(table.name, source)
            self._clauses.append(image == z3.Function(table.name, source.sort(), image.sort())(source))
        return image

    def generation_of(self, env: Env) -> int:
        """The latest generation among the elements of ``env``."""
        ids = {term.get_id() for term in env.values()}
        everyone = itertools.chain.from_iterable(self.by_sort.values())
        return max((named.generation for named in everyone if named.term.get_id() in ids), default=0)

    def summed(self) -> dict[type[Sort], list[Formula]]:
        """The elements whose terms appear in the laws of sums.

        The last generation is left out: a term may bring in a witness, whose own term would bring in the next.
        """
        return {
            sort: [named.term for named in pool if named.generation < MAX_GENERATIONS]
            for sort, pool in self.by_sort.items()
        }

    def with_repeats(self, pool: Sequence[Formula]) -> Iterator[tuple[Formula, Formula | None]]:
        """Each element of ``pool``, with the condition that it equals an earlier one, or None for the first."""
        ids = tuple(element.get_id() for element in pool)
        for place, element in enumerate(pool):
            key = ids[: place + 1]
            if place > 0 and key not in self._repeats:
                self._repeats[key] = z3.Or([element == other for other in pool[:place]])
            yield element, self._repeats.get(key)


def sort_of(symbol: Symbol) -> type[Sort]:
    """The sort over which ``symbol`` ranges."""
    kind: Type = domain_type(symbol.domain)
    assert isinstance(kind, SortType), f"{symbol.name} is no element"
    return kind.sort
