"""Why a property holds for any size, as plain data that the prover hands to the certificate.

Nothing in it is trusted: the certificate proves each part again. Expressions have no free symbols, unless noted, and
are about the variables, constants and parameters of the family's machine.
"""

from dataclasses import dataclass
from typing import Literal, NamedTuple

from model.language import Expr, Op, Sort
from model.language.terms.types import BOOL


class End(NamedTuple):
    """One end of the range of the variable with this name."""

    variable: str
    side: Literal["lower", "upper"]


@dataclass(frozen=True, slots=True, eq=False)
class Order:
    """``earlier`` comes before ``later``, an element of the same sort, if the condition ``precedes`` holds."""

    earlier: Sort
    later: Sort
    precedes: Expr

    @staticmethod
    def of_sort(sort: type[Sort]) -> Order:
        """The order of a sort that is declared with ``ordered=True``."""
        earlier = sort("earlier")
        later = sort("later")
        return Order(earlier, later, Op("<", BOOL, earlier, later))


@dataclass(frozen=True, slots=True, eq=False)
class ProofStage:
    """In a state that would violate the claim, ``body`` holds for all ``symbols``.

    That follows from the earlier stages, from the ``disabled`` actions, and from the other ``conditions`` on such a
    state, which are given by number.
    """

    symbols: tuple[Sort, ...]
    body: Expr
    disabled: tuple[str, ...] = ()
    conditions: tuple[int, ...] = ()
    order: Order | None = None
    """For an induction over the first symbol, its strict order. It may depend on the other symbols."""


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
class Settling:
    """The ``measures`` stop changing, for all ``symbols``. With an ``order``, that is shown by induction over the first
    symbol."""

    symbols: tuple[Sort, ...]
    measures: tuple[Expr, ...]
    order: Order | None = None


@dataclass(frozen=True, slots=True, eq=False)
class Stopping:
    """The action of this name takes no more steps."""

    action: str


@dataclass(frozen=True, slots=True, eq=False)
class Disabling:
    """The actions of the claim's ``fairness`` with this number are disabled, for the ``selected`` values of the
    ``symbols``. These stand for the arguments that it treats separately."""

    fairness: int
    symbols: tuple[Sort, ...]
    selected: Expr


@dataclass(frozen=True, slots=True, eq=False)
class ElementNaming:
    """One ``element`` stays the first in ``order`` that has the ``condition``."""

    element: Sort
    condition: Expr
    order: Order


Deduction = Settling | Stopping | Disabling | ElementNaming
"""What holds from some point on, in a fair run that violates a liveness property. It may mention the property's
parameters, and the element of each earlier `ElementNaming`."""


@dataclass(frozen=True, slots=True, eq=False)
class Argument:
    """The proof of one claim. Together, ``invariants``, ``lemmas`` and ``ends`` are inductive."""

    invariants: tuple[str, ...] = ()
    """The `always` properties that it uses whole, by name. The claim is among them if it is proved by induction."""
    lemmas: tuple[Expr, ...] = ()
    """Further invariants: guessed ones, and the parts that it uses of other properties."""
    ends: frozenset[End] = frozenset()
    """The ends of ranges that it uses. At any other end, the variable is unbounded."""
    stages: tuple[ProofStage, ...] = ()
    """For a claim that follows from the invariant, the facts that hold if it is false. The last is False."""
    rank: Rank | None = None
    """For a liveness property, why each run has finitely many steps that change the state."""
    waiting: Expr | None = None
    """For a liveness property, a condition on its parameters that holds from its trigger until its response."""
    deductions: tuple[Deduction, ...] = ()
    """For a liveness property without a rank, the way to the state that the stages refute."""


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
