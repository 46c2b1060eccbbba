"""The dependencies of proofs, and the limits on their size."""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, replace
from typing import Final

from model.language import Machine
from model.prove.any_size.printing import atoms_in
from model.prove.limits import MAX_ATOMS, MAX_K
from model.results.claimed import Claimed, Method
from model.results.verdict import Outcome


@dataclass(frozen=True, slots=True)
class ProofLimits:
    """The largest proof that is accepted: an induction of depth ``k``, and an invariant of ``atoms`` comparisons."""

    k: int = MAX_K
    atoms: int | None = MAX_ATOMS

    def apply_limits(self, claimed: Claimed) -> Claimed:
        """``claimed``, or UNKNOWN if its proof exceeds these limits."""
        verdict = claimed.verdict
        if verdict.outcome is not Outcome.HOLDS or claimed.k is None:
            return claimed
        if claimed.k > self.k:
            exceeded = f"--max-k {self.k}"
        # Without lemmas a proof rests only on the spec's own properties, which do not count.
        elif self.atoms is not None and claimed.atoms > self.atoms and claimed.method is not Method.INDUCTION:
            exceeded = f"--max-atoms {self.atoms}"
        else:
            return claimed
        how = f"{verdict.how}, which exceeds {exceeded}"
        return replace(claimed, verdict=verdict.revised(Outcome.UNKNOWN, how))


USUAL: Final = ProofLimits()


def claim_atoms(machine: Machine, name: str) -> int:
    """The number of comparisons in the claim ``name``, which is its cost in another claim's invariant."""
    for p in machine.properties:
        if p.name == name:
            return atoms_in(p.condition)
    # Deadlock freedom.
    guards = [g.condition for action in machine.actions for g in action.guards]
    return sum(map(atoms_in, [*guards, *(p.condition for p in machine.terminals)]))


def all_below[T: Hashable](names: Iterable[T], needs: Callable[[T], Iterable[T]]) -> set[T]:
    """The transitive closure of ``names`` under ``needs``."""
    found: set[T] = set()
    open_ = list(names)
    while open_:
        name = open_.pop()
        if name not in found:
            found.add(name)
            open_ += needs(name)
    return found
