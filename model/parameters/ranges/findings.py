"""What a search of an open program has found."""

from collections.abc import Collection, Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from model.parameters.ranges.box import Numbers
from model.results.node import Node

type Case = Sequence[Node]
"""A set has the case if each of these conditions is true in one of its reachable states."""


@dataclass(frozen=True, slots=True)
class Summary:
    """What is compared with a plain build of one set."""

    states: int
    violated: frozenset[str]
    undecided: frozenset[str]
    """Liveness properties that are not judged, because the set has an invalid step."""
    declared: frozenset[str] = frozenset()
    """The properties that the spec declares at this set. Only a plain build gives them."""

    def agrees_with(self, other: Summary) -> bool:
        """Whether both have the same states, and the same verdict for each property that both have judged."""
        differing = self.violated ^ other.violated
        return self.states == other.states and differing <= (self.undecided | other.undecided)


class Engine(Protocol):
    """A search of an open program."""

    def summary(self, numbers: Numbers) -> Summary:
        """The result of this search at one set of the region."""


@dataclass
class Findings:
    """A search fills this in as it goes, so it stays true if a budget runs out."""

    cases: Mapping[Hashable, Case] = field(default_factory=dict)
    """Those to look for."""
    settled: Collection[str] = ()
    """The properties that an earlier search has found violated. They do not end this one."""
    engine: Engine | None = None
    """The one that has decided ``sets``."""
    sets: int = 0
    """The sets that were searched in full and have an initial state."""
    is_complete: bool = False
    witnesses: dict[str, Numbers] = field(default_factory=dict)
    """For each violated property, the nearest set known to violate it."""
    faulty: dict[str, int] = field(default_factory=dict)
    """For each violated property, the number of sets that violate it, if those were counted."""
    undecided: set[str] = field(default_factory=set)
    with_case: dict[Hashable, Numbers] = field(default_factory=dict)
    """For each key of ``cases``, a set that has it."""
    hidden_deadlock: Numbers | None = None
    """A set in which steps that go on for ever may hide a deadlock."""
