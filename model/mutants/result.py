"""A mutation, and what became of it."""

import enum
from dataclasses import dataclass

from model.results.trace import Trace


class MutationKind(enum.Enum):
    """What a mutation changes. A condition is an operand of ``&``."""

    GUARD = "guard"
    CONDITION = "condition"
    WRITE = "write"
    COMPARISON = "comparison"
    CONSTANT = "constant"
    VARIABLE = "variable"
    HELPER = "helper"


@dataclass(frozen=True, slots=True)
class Mutation:
    """One ``change`` in ``function``, which is an action or a helper."""

    kind: MutationKind
    function: str
    change: str
    file: str
    line: int

    @property
    def name(self) -> str:
        """A name that stays the same when lines move."""
        return f"{self.function}: {self.change}"


class MutantFate(enum.Enum):
    """What a check makes of a mutant."""

    CAUGHT = "caught"
    """A named property that holds for the spec fails."""
    BUILT_IN = "built_in"
    """Only a built-in check notices: a range, a double write, a deadlock, or something that has become vacuous."""
    UNCHANGED = "unchanged"
    """It has the same runs as the spec at these sizes."""
    SURVIVES = "survives"
    UNDECIDED = "undecided"


@dataclass(frozen=True, slots=True)
class JudgedMutant:
    """The fate of a mutation. ``caught_by`` names the properties or checks that fail.

    For a survivor, ``trace`` is a shortest run that only one of the spec and the mutant has, and ``why`` says how they
    differ at its end. For an undecided mutant, ``why`` names the limit.
    """

    mutation: Mutation
    fate: MutantFate
    caught_by: tuple[str, ...] = ()
    why: str = ""
    trace: Trace | None = None
    adds_runs: bool = False
    """Whether ``trace`` is a run of the mutant, and not of the spec."""
    scope: str = ""
    """With several scopes, the one that decided the fate."""
