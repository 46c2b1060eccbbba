"""Tells a set in which a gang can never fit from one with a fault of the design.

Natural ranges have such sets, as ``size=1..3 capacity=1..3`` does, and every design is stuck in them. The sign is a
*missing* call. A *call* is an action with its first argument, such as ``finish(job2)``. It is missing if it can happen
in the set nearest to the defaults, and never in this one. That is only a sign, so it changes no outcome. It decides
which violation is shown first, and how long the search goes on.
"""

import functools
from dataclasses import dataclass, replace

from model.explore import Exploration
from model.explore.coverage.audit import never_true
from model.explore.search.budget import Budget
from model.language import Machine
from model.lowering.lower import Program
from model.parameters.budget import WorkBudget
from model.parameters.cost import SearchCost
from model.parameters.progress import is_about_being_stuck
from model.parameters.ranges.findings import Case
from model.results.leading import traced_violations
from model.results.node import Node
from model.results.verdict import ScopeVerdict, Verdict
from model.semantics import Semantics


@dataclass
class UsualRuns:
    """What can happen in ``nearest``, the plain check of the first set that the spec accepts."""

    nearest: ScopeVerdict
    budget: WorkBudget

    def marked(self, machine: Machine, verdict: Verdict) -> Verdict:
        """Record what is missing in each violation of ``verdict`` that is about being stuck."""
        stuck = [found for found in traced_violations(verdict.properties) if is_about_being_stuck(machine, found.name)]
        if not stuck or machine is self.nearest.machine or not verdict.coverage.complete:
            return verdict
        usual = self.nearest.verdict.coverage.fired
        missing = [name for name, count in verdict.coverage.actions.items() if name in usual and not count]
        if not missing and not all(found.is_known for found in stuck):  # this takes a second search
            missing = [
                call for call, happens in self._search(machine).items() if call in self._expected_calls and not happens
            ]
        marked = {found.name: replace(found, missing_actions=tuple(missing)) for found in stuck}
        return replace(verdict, properties=tuple(marked.get(result.name, result) for result in verdict.properties))

    def case_in(self, program: Program) -> Case:
        """The case of the sets in which nothing is missing."""
        return [guard for call, guard in _guards_of_calls(program).items() if call in self._expected_calls]

    @functools.cached_property
    def _expected_calls(self) -> set[str]:
        return {call for call, happens in self._search(self.nearest.machine).items() if happens}

    def _search(self, machine: Machine) -> dict[str, bool]:
        """Whether each call can happen. The result is empty if a limit ends the search."""
        budget, bare = self.budget, machine.without_slips()
        bare.properties = []
        exploration = Exploration(
            bare,
            max_memory=budget.max_memory,
            time_limit=budget.deadline.left,
            stop=budget.deadline.stop,
            threads=budget.threads,
            any_traces=True,
        )
        coverage, search = exploration.verdict.coverage, exploration.search
        budget.spent += SearchCost(bare).of(coverage.distinct_states, coverage.transitions)
        if not coverage.complete:
            return {}
        guards = _guards_of_calls(search.program)
        impossible = never_true(search, guards, Budget(search))
        return {call: call not in impossible for call in guards}


def _guards_of_calls(program: Program) -> dict[str, Node]:
    semantics, graph = Semantics(program.machine), program.graph
    calls = (semantics.call(instance).partition(",") for instance in semantics.instances)
    names = [f"{start}, ...)" if has_more else start for start, has_more, _ in calls]
    guards: dict[str, list[Node]] = {call: [] for call in names}
    for instance in program.instances:  # it lacks those that are never enabled
        guards[names[instance.number]].append(graph.both(instance.conjuncts))
    return {call: graph.either(alternatives) for call, alternatives in guards.items()}
