"""What a proof of deadlock freedom or liveness has beside its lemmas. `search` guesses it, and `logic` checks it."""

from __future__ import annotations

from dataclasses import dataclass

from model.language import Expr, Op, Sort
from model.language.terms.types import BOOL


@dataclass(frozen=True, slots=True, eq=False)
class Stage:
    """In a state that would violate the claim, ``body`` holds for all ``symbols``.

    That follows from the earlier stages, from the ``disabled`` actions, and from the other ``conditions`` on such a
    state, which are given by number.
    """

    symbols: tuple[Sort, ...]
    body: Expr
    disabled: tuple[str, ...] = ()
    conditions: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True, eq=False)
class RankTerm:
    """A positive ``weight`` times the sum of ``body``, which is never negative, over ``symbols``."""

    weight: int
    symbols: tuple[Sort, ...]
    body: Expr


@dataclass(frozen=True, slots=True, eq=False)
class Rank:
    """Each step lowers one of the ``levels``, which are sums of terms, and raises no earlier one. A step of an action
    in ``idle`` may instead change nothing."""

    levels: tuple[tuple[RankTerm, ...], ...]
    idle: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True, eq=False)
class Argument:
    """The last of the ``stages`` is False. A liveness property also has a ``rank``, and a condition ``waiting`` on its
    parameters that holds from its trigger until its response."""

    stages: tuple[Stage, ...]
    rank: Rank | None = None
    waiting: Expr | None = None


def disjuncts(condition: Expr) -> list[Expr]:
    """Conditions of which at least one holds exactly if ``condition`` does."""
    match condition:
        case Op(op="|", args=(left, right)):
            return [*disjuncts(left), *disjuncts(right)]
        case Op(op="=>", args=(left, right)):
            return [*disjuncts(Op("~", BOOL, left)), *disjuncts(right)]
        case Op(op="~", args=(Op(op="&", args=(left, right)),)):
            return [*disjuncts(Op("~", BOOL, left)), *disjuncts(Op("~", BOOL, right))]
    return [condition]
