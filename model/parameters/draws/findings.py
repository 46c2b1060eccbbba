"""Keeps the best example of each property that the draws have violated, and chooses the one that leads the answer.

Every violation counts, but some examples convince more than others. From best to worst:

    quota=2             an ordinary set, in which every action fires
    size=3 quota=2      a stuck run with missing actions, which `faults` explains
    quota=0             an *undeclared* value: a 0 or a switch that neither the defaults nor a scope has

The search goes on until it has an example of the first kind. Among equals, the first example stays.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from model.parameters.draws.counterexamples import ViolatingSet
from model.parameters.draws.search import WORK_TO_SHRINK, DrawnSearch
from model.parameters.points import Point
from model.results.leading import MainProperty, leading_violation
from model.results.verdict import PropertyVerdict


@dataclass(frozen=True, slots=True)
class Fault:
    """``violation`` is one of those in ``found``, whose point has ``undeclared`` values in these parameters."""

    found: ViolatingSet
    violation: PropertyVerdict
    undeclared: Sequence[str] = ()

    @property
    def weakness(self) -> tuple[bool, bool]:
        """How poor an example it is. Less is better."""
        return bool(self.undeclared), bool(self.violation.missing_actions)


class Findings:
    """The faults that ``search`` has found. One of the ``main`` properties leads, if it is violated."""

    def __init__(self, search: DrawnSearch, main: Sequence[MainProperty]) -> None:
        self._search: Final = search
        self._main: Final = main
        self._best: Final[dict[str, Fault]] = {}
        self._by_switch: Final[dict[str, Fault]] = {}
        """A flipped switch selects another design, so the fault of one must not hide that of another."""

    @property
    def has_clear_fault(self) -> bool:
        """Whether there is an example that needs no better one."""
        return any(not any(fault.weakness) for fault in self._best.values())

    @property
    def examples(self) -> list[Fault]:
        """The best one of each property."""
        return list(self._best.values())

    def could_improve(self, name: str, point: Point) -> bool:
        """Whether a violation of the property ``name`` at ``point`` could be the first or a better example."""
        at_best = bool(self._search.space.undeclared(point)), False
        return name not in self._best or at_best < self._best[name].weakness

    def add(self, found: ViolatingSet) -> None:
        """Keep each violation that is the first or a better example."""
        undeclared = self._search.space.undeclared(found.point)
        faults = [Fault(found, violation, undeclared) for violation in found.violations]
        for fault in faults:
            known = self._best.get(fault.violation.name)
            if known is None or fault.weakness < known.weakness:
                self._best[fault.violation.name] = fault
        is_one_switch = len(undeclared) == 1 and undeclared[0] in self._search.space.switches
        if faults and is_one_switch and len(found.search.parameters) == 1:
            self._by_switch.setdefault(undeclared[0], self._leading(faults))

    def shown(self) -> tuple[Fault | None, list[Fault]]:
        """Return the leading fault, shrunk, and one for each further property and each further switch."""
        if not self._best:
            return None, []
        leading = self._shrunk(self._leading(self._best.values()))
        others = [fault for switch, fault in self._by_switch.items() if switch not in leading.undeclared]
        for fault in self._best.values():
            if not any(fault.violation.name in other.found.violated for other in (leading, *others)):
                others.append(fault)
        return leading, others

    def _leading(self, faults: Iterable[Fault]) -> Fault:
        candidates = list(faults)
        least = min(fault.weakness for fault in candidates)
        best = [fault for fault in candidates if fault.weakness == least]
        first = leading_violation((fault.violation for fault in best), main=self._main)
        return next((fault for fault in best if fault.violation is first), best[0])

    def _shrunk(self, fault: Fault) -> Fault:
        found = self._search.shrunk(fault.found, fault.violation, WORK_TO_SHRINK)
        (violation,) = (own for own in found.violations if own.name == fault.violation.name)
        return Fault(found, violation, self._search.space.undeclared(found.point))
