"""Guesses that a few conditions never hold together, as in "if one node has committed, no other has aborted".

A literal is a condition or its negation: number 2i is condition i, and 2i + 1 is its opposite. A conflict is a set of
literals that no sampled state satisfies. It becomes a lemma unless it follows from the earlier ones.
"""

import functools
import itertools
import operator
from collections.abc import Iterator, Sequence
from typing import Final

import numpy as np

from model.language import Const, Expr, Op, Read
from model.language.terms.types import BOOL, EnumType
from model.parameters.smt.terms import all_of, key_of, name_of, op_of
from model.prove.any_size.search.evaluation import distinct
from model.prove.any_size.search.phrases import opposite, uids
from model.prove.any_size.search.walks import WalkRows

# Sets of literals are listed up to this number for each length, which takes a tenth of a second.
_MAX_SETS: Final = 150_000


def clauses(conditions: Sequence[Expr], sampled: WalkRows, length: int) -> Iterator[Expr]:
    """The true clauses of at most ``length`` of the ``conditions`` that mention the whole scope."""
    table = sampled.of(conditions)
    is_true = table[:, distinct(table)] != 0
    rows = [int.from_bytes(np.packbits(truth).tobytes()) for row in is_true for truth in (row, ~row)]
    literals = [literal for condition in conditions for literal in (condition, opposite(condition))]
    mentioned = [uids(literal) for literal in literals]
    known = _Conflicts(conditions)
    seen: set[str] = set()

    def symbols_of(conflict: Sequence[int]) -> int:
        return len(set().union(*(mentioned[literal] for literal in conflict)))

    def rank(conflict: Sequence[int]) -> tuple[int, int]:
        """Literals that are often true make a strong clause."""
        return symbols_of(conflict), -sum(rows[literal].bit_count() for literal in conflict)

    for conflicts in _conflicts(rows, length):
        for conflict in sorted(conflicts, key=rank):
            if known.refute(conflict):
                continue
            known.add(conflict)
            if symbols_of(conflict) < len(sampled.scope):
                continue
            # A negation comes last, so that the conclusion is positive.
            parts = [literals[literal] for literal in sorted(conflict, key=lambda literal: literal % 2)]
            name = min(name_of(all_of(order)).text for order in itertools.permutations(parts))
            if name not in seen:
                seen.add(name)
                yield op_of("=>", BOOL, all_of(parts[:-1]), opposite(parts[-1]))


def _conflicts(rows: Sequence[int], length: int) -> Iterator[list[tuple[int, ...]]]:
    """The conflicts of each length. ``rows`` has a bit for each state in which a literal holds."""
    every = functools.reduce(operator.or_, rows, 0)
    clashes = [{other for other, there in enumerate(rows) if not here & there} for here in rows]
    possible: list[tuple[tuple[int, ...], int]] = [((), every)]
    for size in range(1, length + 1):
        found, longer = [], []
        extensions = ((some, held, new) for some, held in possible for new in range(some[-1] if some else len(rows)))
        for some, held, new in itertools.islice(extensions, _MAX_SETS):
            together = held & rows[new]
            if not together and (len(some) < 2 or clashes[new].isdisjoint(some)):
                found.append((new, *reversed(some)))
            elif together and size < length and together != held and (not some or together != rows[new]):
                longer.append(((*some, new), together))
        possible = longer
        yield found


class _Conflicts:
    """Known conflicts, as bit sets. At first they say that a cell has exactly one member of its enum."""

    def __init__(self, conditions: Sequence[Expr]) -> None:
        self._with: Final[list[list[int]]] = [[] for _ in range(2 * len(conditions))]
        self._facts: Final[list[int]] = []
        members: dict[str, list[int]] = {}
        for number, condition in enumerate(conditions):
            self.add((2 * number, 2 * number + 1))
            match condition:
                case Op(op="==", args=(Read(type=EnumType()) as cell, Const())):
                    members.setdefault(key_of(cell), []).append(2 * number)
        for literals in members.values():
            for conflict in (*itertools.combinations(literals, 2), [literal + 1 for literal in literals]):
                self.add(conflict)

    def add(self, conflict: Sequence[int]) -> None:
        for literal in conflict:
            self._with[literal].append(sum(1 << other for other in conflict))
        if len(conflict) == 1:
            self._facts.append(conflict[0] ^ 1)

    def refute(self, literals: Sequence[int]) -> bool:
        """Whether unit propagation leads from ``literals`` to a known conflict."""
        true = list({*literals, *self._facts})
        bits = sum(1 << literal for literal in true)
        for literal in true:
            for conflict in self._with[literal]:
                missing = conflict & ~bits
                if not missing:
                    return True
                if missing.bit_count() == 1 and not bits >> (implied := (missing.bit_length() - 1) ^ 1) & 1:
                    bits |= 1 << implied
                    true.append(implied)
        return False
