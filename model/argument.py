"""Why a property holds for any size, as plain data that the prover hands to the certificate.

Nothing in it is trusted: the certificate proves each part again. Expressions have no free symbols, unless noted, and
are about the variables, constants and parameters of the family's machine.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, NamedTuple

from model.language import Expr


class End(NamedTuple):
    """One end of the range of the variable with this name."""

    variable: str
    side: Literal["lower", "upper"]


@dataclass(frozen=True, slots=True, eq=False)
class Stage:
    """A ``fact`` about each state that satisfies the invariant and would refute the claim, such as a deadlock.

    It follows from the earlier stages. If it begins with ``all`` over one element of an ordered sort, its proof may
    suppose that it holds for the earlier elements.
    """

    fact: Expr
    actions: tuple[str, ...] | None = None
    """A hint: the names of the actions whose being disabled the proof uses, or None for all."""


@dataclass(frozen=True, slots=True, eq=False)
class Argument:
    """The proof of one claim. Together, ``invariants``, ``lemmas`` and ``ends`` are inductive."""

    invariants: tuple[str, ...] = ()
    """The `always` properties that it uses whole, by name. The claim is among them if it is proved by induction."""
    lemmas: tuple[Expr, ...] = ()
    """Further invariants: guessed ones, and the parts that it uses of other properties."""
    ends: frozenset[End] = frozenset()
    """The ends of ranges that it uses. At any other end, the variable is unbounded."""
    stages: tuple[Stage, ...] = ()
    """For a claim that follows from the invariant, the facts that lead to a contradiction if it is false."""
    rank: tuple[Expr, ...] = ()
    """For a liveness property, numbers that are never negative. Each step that changes the state lowers one of them,
    and raises none before it."""
