"""The result of a conformance check."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from model.results.json_types.conformance import DivergenceJson
from model.results.trace import NamedState, Trace


class Ending(enum.Enum):
    """The verdict. UNKNOWN: a budget ran out, or records may be lost. VACUOUS: no record could have been refused."""

    CONFORMS = "conforms"
    DIVERGES = "diverges"
    UNKNOWN = "unknown"
    VACUOUS = "vacuous"


@dataclass(frozen=True, slots=True)
class Broken:
    """A property that every run which explains the log up to ``where`` violates."""

    property: str
    where: str
    record: str


@dataclass(frozen=True, slots=True)
class Divergence:
    """The first record that no run explains.

    ``number`` is its position, from 1. ``tied`` records of the same time were tried in every order. ``expected`` lists
    the observed steps that the spec enables there. ``seen`` has the spec's values if a step matches but the logged
    state does not. ``fault`` describes a matching step that is a fault. ``nearest`` is a matching step and the state in
    which the fewest conjuncts of its guard fail. ``run`` is a shortest run that explains the earlier records, and
    ``states`` counts the states in which such runs end. If the record may be one of several actions, ``alternatives``
    has the nearest miss of each of the others.
    """

    number: int
    where: str
    record: str
    tied: int
    expected: tuple[str, ...]
    seen: Mapping[str, tuple[str, ...]]
    fault: str | None
    nearest: tuple[str, tuple[int, ...]] | None
    run: Trace | None
    states: int
    alternatives: tuple[tuple[str, tuple[int, ...]], ...] = ()

    def to_json(self) -> DivergenceJson:
        """The same as JSON, without the run."""
        return {
            "number": self.number,
            "where": self.where,
            "record": self.record,
            "tied": self.tied,
            "expected": list(self.expected),
            "seen": {cell: list(values) for cell, values in self.seen.items()},
            "fault": self.fault,
            "nearest": None if self.nearest is None else self.nearest[0],
        }


@dataclass(frozen=True, slots=True)
class Conformance:
    """``matched`` of ``records`` records are explained by ``run``, and leave ``candidates`` possible states.

    ``names`` maps the log's names to elements, where all candidates agree. ``budget`` is the reason for UNKNOWN.
    ``most`` is the greatest number of candidates at any point.
    """

    ending: Ending
    matched: int
    records: int
    candidates: int
    most: int
    names: Mapping[str, str]
    divergence: Divergence | None
    broken: tuple[Broken, ...]
    run: Trace | None
    samples: tuple[NamedState, ...]
    budget: str | None = None
    not_checked: tuple[str, ...] = ()
    """The parts of the log that the verdict does not cover."""
    inferred: tuple[str, ...] = ()
    """The parameters of the spec that were taken from the log, as ``NAME=VALUE``."""
