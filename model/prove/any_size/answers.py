"""The properties that a proof for any size is asked about, and what has become of each so far.

A property is *open* while it has no answer. It then becomes proved, or is given up as UNKNOWN. A violation overrules
both, since the search for one goes on after a proof has failed.

Beside its own properties, each machine has three built-in ones: DEADLOCK_FREE, IN_RANGE (no value leaves its range) and
ONE_WRITE (no step writes a cell twice). A `Claimed` is the row of the answer for one property.
"""

from collections.abc import Collection, Mapping
from typing import Final

from model.language import Machine, PropertyKind, SpecError
from model.language.terms.partial import with_definedness
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.parameters.smt.solving import Deadline
from model.results.claimed import Blocked, Claimed
from model.results.verdict import Outcome, PropertyVerdict

_BUILT_IN_KINDS: Final = dict(zip(BUILT_IN, ("deadlock", "range", "write"), strict=True))
_LIVENESS: Final = tuple(kind.value for kind in PropertyKind if kind.is_liveness)


def claims_of(machine: Machine, properties: Collection[str]) -> dict[str, str]:
    """The kind of each of ``properties``, by name. If that is empty, of all safety properties but deadlock freedom.

    Raises SpecError for a property that no proof supports, and KeyError for an unknown one.
    """
    properties = with_definedness(machine, properties)
    declared = {claim.name: claim for claim in machine.properties}
    kinds = {name: claim.kind.value for name, claim in declared.items() if claim.kind.is_universal}
    kinds |= _BUILT_IN_KINDS
    if not properties:
        return {name: kind for name, kind in kinds.items() if name != DEADLOCK_FREE}
    kinds |= {
        name: claim.kind.value for name, claim in declared.items() if claim.kind.is_liveness and name in properties
    }
    for name in properties:
        if name in kinds:
            continue
        if name in declared:
            claim = declared[name]
            raise SpecError(
                f"{name} is of kind {claim.kind.value}, which cannot be proved. Use `gangproof check` for it", claim.at
            )
        raise KeyError(f"{machine.name} has no property {name!r}; it has {', '.join(kinds)}")
    return {name: kind for name, kind in kinds.items() if name in properties}


class Answers:
    """``kinds`` has the selected properties. ``violated`` is the names of the violations, to which a search adds."""

    def __init__(self, kinds: Mapping[str, str], violated: Collection[str], deadline: Deadline) -> None:
        self.kinds: Final = kinds
        self.rows: Final[dict[str, Claimed]] = {}
        """The answers other than violations."""
        self._violated: Final = violated
        self._deadline: Final = deadline

    @property
    def proved(self) -> list[str]:
        """The properties that hold."""
        return [name for name, claimed in self.rows.items() if claimed.outcome is Outcome.HOLDS]

    @property
    def proved_liveness(self) -> list[str]:
        """Those of `proved` that are liveness properties."""
        return [name for name in self.proved if self.kinds[name] in _LIVENESS]

    @property
    def undecided(self) -> list[str]:
        """The selected properties that are neither proved nor violated."""
        proved = self.proved
        return [name for name in self.kinds if name not in proved and name not in self._violated]

    @property
    def open(self) -> list[str]:
        """Those of `undecided` that have not been given up."""
        return [name for name in self.undecided if name not in self.rows]

    @property
    def open_safety(self) -> list[str]:
        """Those of `open` that induction alone may prove."""
        return [name for name in self.open if name != DEADLOCK_FREE and self.kinds[name] not in _LIVENESS]

    def is_open(self, name: str | None) -> bool:
        """Whether the property ``name`` still lacks an answer. None is the claim of a guessed lemma."""
        return name in self.open

    def give_up(self, name: str, why: str, blocked: Blocked | None = None, advice: str | None = None) -> None:
        """Answer UNKNOWN, unless there is an answer already. ``blocked`` is a state at which the induction fails."""
        verdict = PropertyVerdict(name, self.kinds[name], Outcome.UNKNOWN, why)
        self.rows.setdefault(name, Claimed(verdict, blocked=blocked, seconds=self._deadline.spent, advice=advice))
