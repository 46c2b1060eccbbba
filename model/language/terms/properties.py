"""What a machine claims, as data: a `Property`, and the premises by which we notice that it has checked nothing.

``all_(implies(runs[j], held[j] == size) for j in Job)`` holds in a spec in which no job ever runs, but says nothing
there: it is *vacuous*. So a property also has its *premises*, here ``any_(runs[j] for j in Job)``, and a search must
reach each of them. `premises` derives them from the condition.

A *sort*, such as ``Job``, is a finite set. A *variation* is a changed copy of a spec. A *liveness* property says what
must happen in the end, in each run that is *fair*: one that does not neglect the actions in its ``fairness`` forever.
"""

import enum
import itertools
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import Any

from model.language.python.errors import Location
from model.language.terms.environments import Rerun
from model.language.terms.expressions import Expr, Let, Op, Quantified, Symbol
from model.language.terms.fairness import Fairness
from model.language.terms.types import BOOL
from model.language.terms.walking import children, conjunction, disjunction, walk

BUILT_IN = ("deadlock_free", "values_in_range", "one_write_per_cell")
"""The properties of every machine: only terminal states lack a step, values stay in their domains, and no step writes a
cell twice."""

DEADLOCK_FREE, IN_RANGE, ONE_WRITE = BUILT_IN
NO_FAULT = (IN_RANGE, ONE_WRITE)
"""A step that violates one of these has no successor, so other properties do not cover what would follow."""

DOES_NOT_APPLY = "no case with these parameters"
"""The note on a property that HOLDS although a premise is never true, because its ``must_apply`` is False."""


class PropertyKind(enum.Enum):
    """When the condition of a property must hold. Each value is the name of a decorator of `Machine`."""

    ALWAYS = "always"  # in every reachable state
    STEP = "step"  # in every step; it may read the states before and after
    SOMETIMES = "sometimes"  # in some reachable state
    POSSIBLE = "possible"  # from every reachable state, in some state that can still be reached
    EVENTUALLY = "eventually"  # this and the next two are about endless runs; see `Property`
    LEADS_TO = "leads_to"
    FINITELY_OFTEN = "finitely_often"
    TERMINAL = "terminal"  # no claim: where it holds, a run may end
    INITIALLY = "initially"  # no claim: only where it holds, a run may begin

    @property
    def is_universal(self) -> bool:
        """Whether it claims something of all states or steps, so that it can be vacuous."""
        return self in (PropertyKind.ALWAYS, PropertyKind.STEP)

    @property
    def is_liveness(self) -> bool:
        """Whether only an infinite run can violate it."""
        return self in (PropertyKind.EVENTUALLY, PropertyKind.LEADS_TO, PropertyKind.FINITELY_OFTEN)


@dataclass(frozen=True, slots=True, eq=False)
class Remarks:
    """What the author of a spec or a variation has said about a property, beside what it claims."""

    is_auxiliary: bool = False
    """Whether it is only a lemma for proofs, which no other engine evaluates."""
    is_intended: bool = False
    """Whether its author accepts that it may check nothing, by the comment ``# intended``."""
    is_weakened: bool = False
    """Whether a variation has given it an exception, which its docstring does not mention."""
    rank: tuple[Expr, ...] = ()
    """A hint for the proof of a liveness property: numbers that its author expects each step to lower."""


@dataclass(frozen=True, slots=True, eq=False)
class Property:
    """A named claim. It is vacuous unless each of ``premises`` holds somewhere.

    Only a liveness property has ``parameters``, ``trigger``, ``fairness`` and ``counted``. It claims this of every fair
    run, for all values of its parameters:

    - `eventually`: ``condition`` holds at some point. ``trigger`` is None.
    - `leads_to`: whenever ``trigger`` holds, ``condition`` holds then or later.
    - `finitely_often` of a condition: ``trigger`` is what must stop, and ``condition``, its negation, holds from some
      point on.
    - `finitely_often` of actions: from some point on, no ``counted`` action is taken. ``trigger`` says that one of them
      is enabled, and ``condition`` is true.
    """

    name: str
    doc: str
    kind: PropertyKind
    condition: Expr
    premises: tuple[Expr, ...]
    at: Location
    """The line of its ``def``."""

    _: KW_ONLY
    parameters: tuple[Symbol, ...] = ()
    trigger: Expr | None = None
    fairness: tuple[Fairness, ...] = ()
    counted: tuple[str, ...] = ()

    is_generated: bool = False
    """Whether the language added it, to check that ``holder`` is not none where a spec reads ``x[holder]``."""
    must_apply: bool = True
    """Whether it is VACUOUS if a premise is never true. Otherwise it HOLDS, with the note `DOES_NOT_APPLY`."""
    remarks: Remarks = Remarks()
    rerun: Rerun[Property] | None = field(default=None, repr=False)
    """Runs its Python function again, for a variation that has replaced something that the function uses."""

    def with_remarks(self, **changes: Any) -> Property:
        """Return a copy with these fields of `Remarks` changed."""
        return replace(self, remarks=replace(self.remarks, **changes))

    @property
    def event(self) -> Expr:
        """The opposite of ``condition``. For `finitely_often` this is what its author wrote, unless it is weakened."""
        match self.condition:
            case Op(op="~", args=(operand,)):
                return operand
        return ~self.condition


class AllCases(Op):
    """``all_`` over Python values, as in ``for limit in (2, 3)``: the conjunction of two or more ``cases``.

    Engines see an ordinary ``&``. The class exists so that `premises` can treat the cases like those of a quantifier.
    """

    __slots__ = ("cases",)

    def __init__(self, cases: tuple[Expr, ...]) -> None:
        super().__init__("&", BOOL, *children(conjunction(cases)))
        self.cases = cases


def _has_implication(expr: Expr) -> bool:
    return any(isinstance(part, Op) and part.op == "=>" for part in walk(expr))


def premises(expr: Expr) -> tuple[Expr, ...]:
    """The premises of the implications that ``expr`` is made of, each closed under its quantifiers.

    A premise under ``all_`` has to hold for some value only, so it gets an ``any_``. In ``implies(a, implies(b, c))``,
    the premises are ``a`` and ``a & b``. An implication under any other operator, such as ``|`` or ``~``, gives none.
    """
    match expr:
        case AllCases(cases=cases):
            # As over a sort, a premise has to be reachable for some value, not for each. So the first premises of all
            # cases are joined by "or", and likewise the second ones, and so on.
            columns = itertools.zip_longest(*map(premises, cases))
            return tuple(disjunction([premise for premise in column if premise is not None]) for column in columns)
        case Op(op="=>", args=(premise, conclusion)):
            return (premise, *(Op("&", BOOL, premise, inner) for inner in premises(conclusion)))
        case Op(op="&", args=(left, right)):
            return premises(left) + premises(right)
        case Quantified(kind="all", symbols=symbols, body=body):
            return tuple(Quantified("any", symbols, premise) for premise in premises(body))
        # Look into an expression that ``let`` shares. One with a stage reads a state in the middle of a step, which no
        # search reaches.
        case Let(definition=definition) if definition.stage is None and _has_implication(expr):
            return premises(expr.body)
        case _:
            return ()
