"""Mutation analysis: a property that no mutant violates may be vacuous."""

from dataclasses import dataclass

from model.results.json_types.coverage import VacuityJson


@dataclass(frozen=True, slots=True)
class Broken:
    """A property and the first mutant that broke it. ``trace_length`` is None for a goal that became unreachable."""

    property: str
    mutant: str
    trace_length: int | None


@dataclass(frozen=True, slots=True)
class Vacuity:
    """The result of mutating a machine's actions.

    ``unbroken`` properties survive every mutant. ``undecided`` ones had survived when ``budget`` ran out, overall or
    for some mutant. ``not_asked`` ones fail without any mutation. ``unchanged`` mutants have the same states and step
    counts as the machine, so the mutated part seems to be redundant. ``tried`` of ``mutants`` were explored; the rest
    were unnecessary or invalid. ``accepted`` properties need no mutant: the built-in ones, and those that are marked
    as intended.
    """

    mutants: int
    tried: int
    broken: tuple[Broken, ...]
    unbroken: tuple[str, ...]
    undecided: tuple[str, ...]
    not_asked: tuple[str, ...]
    unchanged: tuple[str, ...]
    budget: str | None
    seconds: float
    accepted: tuple[str, ...] = ()

    def to_json(self) -> VacuityJson:
        """The ``vacuity`` object of ``gangproof check --json``."""
        return {
            "mutants": self.mutants,
            "tried": self.tried,
            "broken": [
                {"property": b.property, "mutant": b.mutant, "trace_length": b.trace_length} for b in self.broken
            ],
            "unbroken": list(self.unbroken),
            "undecided": list(self.undecided),
            "not_asked": list(self.not_asked),
            "unchanged": list(self.unchanged),
            "budget": self.budget,
            "seconds": round(self.seconds, 3),
        }
