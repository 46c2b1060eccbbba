"""The data of a report on generated mutants, from which its answer and its JSON are written."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.diagnostic import Diagnostic
from model.mutants.result import JudgedMutant, MutantFate, MutationKind
from model.results.verdict import Outcome


@dataclass(frozen=True, slots=True)
class MutationRecord:
    """The fate of each mutant."""

    spec: str
    parameters: Mapping[str, Any]
    mutants: tuple[JudgedMutant, ...]
    failing: tuple[str, ...]
    """The properties that are violated or vacuous even without a mutation. They catch nothing."""
    warnings: tuple[Diagnostic, ...]
    seconds: float
    scopes: tuple[str, ...] = ()
    """With the option ``scopes``, their names."""
    caught_nothing: tuple[str, ...] = ()
    """The other properties that no mutant violated. The search of a mutant ends soon after any check notices it."""
    about: str = ""
    """What the spec models, in words."""

    def with_fate(self, fate: MutantFate) -> tuple[JudgedMutant, ...]:
        """Return the mutants that have this fate."""
        return tuple(mutant for mutant in self.mutants if mutant.fate is fate)

    @property
    def survivors(self) -> tuple[JudgedMutant, ...]:
        """The mutants that have other runs than the spec, and that no check notices."""
        return self.with_fate(MutantFate.SURVIVES)

    @property
    def untested_guards(self) -> tuple[JudgedMutant, ...]:
        """The guards, and the conditions in them, that never decide anything at these sizes."""
        kinds = (MutationKind.GUARD, MutationKind.CONDITION)
        return tuple(mutant for mutant in self.with_fate(MutantFate.UNCHANGED) if mutant.mutation.kind in kinds)

    @property
    def outcome(self) -> Outcome:
        """VIOLATED if a mutant survives, or else UNKNOWN if one is undecided."""
        if self.survivors:
            return Outcome.VIOLATED
        return Outcome.UNKNOWN if self.with_fate(MutantFate.UNDECIDED) else Outcome.HOLDS
