"""``check`` with ranges, as in ``quota=1..3 size=1..2``, which decides every combination of the values.

An `Instance` is a spec with the values and ranges that the user gave. The engine loads a solver, so it is imported only
when it is used.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from gangproof.designs.check.describing import described
from gangproof.designs.check.exploring import Exploration
from gangproof.designs.check.parameter_search import ParameterSearch
from gangproof.designs.specs import Instance, check_properties
from gangproof.runtime.deadline import Deadline
from model.results.verdict import Verdict

if TYPE_CHECKING:
    from model.parameters.budget import WorkBudget


class Ranges(ParameterSearch):
    """Decides every combination of the values in the ranges."""

    def __init__(self, instance: Instance) -> None:
        from gangproof.designs.check.ranges import typical_machine

        self.machine = typical_machine(instance)
        self._instance = instance

    def check_selection(self, names: Sequence[str]) -> None:
        # A goal is a `sometimes` property. This machine may omit one that another set in the ranges has.
        goals_of_other_sets = [goal.name for goal in self.machine.omitted_goals]
        self.check_properties(name for name in names if name not in goals_of_other_sets)

    def run(self, exploration: Exploration) -> Verdict:
        from gangproof.designs.check.ranges import check_ranges

        # A report on unused values and blocked actions would be about one set only.
        explore = replace(exploration, coverage=False).explore
        verdict = check_ranges(self._instance, explore, _budget_of(exploration), exploration.names)
        if verdict.coverage.complete:  # the defaults may have a property that no set of the ranges has
            first, *others = (part.machine for part in verdict.scopes)
            check_properties(first, exploration.names, *others)
        return described(verdict, self.machine, exploration.names, self._instance.assumption)

    def rows(self, exploration: Exploration, verdict: Verdict, time_limit: float | None) -> list[dict[str, object]]:
        """Return the verdicts at each set."""
        from gangproof.designs.check.ranges import rows_of_ranges

        quiet = replace(exploration, coverage=False, stop_at_first=False, progress=None, tell=lambda _: None, stop=None)
        return rows_of_ranges(self._instance, verdict, quiet.explore, _budget_of(quiet), time_limit, names=quiet.names)


def _budget_of(exploration: Exploration) -> WorkBudget:
    from model.parameters.budget import WorkBudget

    return WorkBudget(
        Deadline(exploration.time_limit, exploration.stop),
        exploration.tell,
        max_memory=exploration.max_memory,
        max_states=exploration.max_states,
        threads=exploration.threads,
    )
