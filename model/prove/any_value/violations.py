"""Finds the violations of an answer. Each comes from a plain build, so that no mistake in an open program gives one."""

from collections.abc import Collection
from dataclasses import replace
from typing import Any, Final

from model.explain.evidence import with_evidence
from model.explore import Exploration
from model.language import Machine, SpecError
from model.language.terms.properties import NO_FAULT
from model.parameters.budget import WorkBudget
from model.parameters.points import Build, Point, built
from model.results.claimed import Claimed, Method, SearchElsewhere
from model.results.progress_lines import EarlyVerdict
from model.results.trace import in_steps
from model.results.verdict import Outcome, PropertyVerdict
from model.results.wording import format_values

_FIRST_STATES: Final = 100_000
"""A fraction of a second."""
_CONFIRMING_STATES: Final = 2_000_000
"""The sampler follows only some runs, so a plain search may need far more states to reach the same fault."""


def violation_row(verdict: PropertyVerdict, found_by: SearchElsewhere, seconds: float) -> Claimed:
    """The row of a proof for a violation that a plain search has found."""
    where = f" with {format_values(found_by.parameters)}" if found_by.parameters else ""
    told = replace(verdict, how=f"violated after {in_steps(len(verdict.trace or ()))}{where}")
    return Claimed(told, Method.EXPLORED, seconds=seconds, found_by=found_by)


class Violations:
    """``found`` has the answer for each of the properties ``names`` that ``build`` was seen to violate.

    As in `check`, a faulty step or an undefined expression counts whatever is selected.
    """

    def __init__(self, build: Build, given: Point, names: Collection[str], budget: WorkBudget) -> None:
        self._build: Final = build
        self._given: Final = given
        self._names: Final = names
        self._budget: Final = budget
        self.found: Final[dict[str, Claimed]] = {}

    def changes(self, point: Point) -> dict[str, Any]:
        """Those parameters of ``point`` that differ from the given ones."""
        return {name: value for name, value in point.items() if value != self._given[name]}

    def search_given(self, machine: Machine) -> Exploration | None:
        """Search ``machine``, which is the spec at the given values. None if the explorer cannot."""
        return self._search(machine, self._given, _FIRST_STATES)

    def confirm(self, name: str, point: Point) -> bool:
        """Return whether a plain search finds ``name`` violated at ``point``."""
        self._budget.deadline.check()
        machine = built(self._build, point)
        if machine is None:
            return False
        explored = self._search(machine, point, _FIRST_STATES)
        if name not in self.found and explored is not None and not explored.verdict.coverage.complete:
            self._search(machine, point, _CONFIRMING_STATES)
        return name in self.found

    def _search(self, machine: Machine, point: Point, most_states: int) -> Exploration | None:
        deadline = self._budget.deadline
        deadline.check()
        generated = [claim.name for claim in machine.properties if claim.is_generated]
        wanted = {*self._names, *NO_FAULT, *generated} - self.found.keys()
        searched = machine.without_slips()
        searched.properties = [claim for claim in machine.properties if claim.name in wanted]
        self._budget.tell(f"exploring {format_values(point)}")
        try:
            explored = Exploration(searched, max_states=most_states, time_limit=deadline.left, stop=deadline.stop)
        except SpecError:  # it is too large for the explorer, or has no initial state
            return None
        coverage = explored.verdict.coverage
        search = SearchElsewhere(self.changes(point), coverage.distinct_states, coverage.complete)
        for verdict in explored.verdict.properties:
            if verdict.outcome is Outcome.VIOLATED and verdict.name in wanted:
                (told,) = with_evidence(machine, [verdict])
                self.found[verdict.name] = violation_row(told, search, deadline.spent)
                self._budget.tell(EarlyVerdict(f"{verdict.name}: VIOLATED"))
        return explored
