"""Proves that a gang cannot start in any order of events, without trying the orders.

Some workloads hold a part of what they need already. If none of them gets further even when all other work is gone and
it is served first, none is ever the first to finish. A gang that finds no room beside them then waits for a timeout.
The proof does not cover an eviction of their pods by a third workload.
"""

from __future__ import annotations

from dataclasses import replace

from gangproof.analysis.verification.progress import holders
from gangproof.analysis.verification.runs import Runs
from reference.dynamics import State


class Impasse:
    """The proof for the state ``present``. Its method raises Exhausted."""

    def __init__(self, runs: Runs, present: State) -> None:
        self._runs, self._present = runs, present
        self._stalled: dict[frozenset[str], frozenset[str]] = {}
        self._finishes: dict[tuple[str, frozenset[str]], State] = {}

    def blocks(self, gang: str, final: State) -> bool:
        """Return whether the gang cannot start. ``final`` ends a run in which it has not, and suggests the blockers."""
        present = self._present
        if gang not in present.gangs:
            return False
        admitted = (each.workload for each in present.gangs.values() if each.status.holds_quota)
        waiting = (name for name in (*holders(self._runs.model, present), *admitted) if name not in present.running)
        candidates = frozenset(name for name in waiting if name in final.members and name not in final.running)
        if candidates not in self._stalled:
            self._stalled[candidates] = self._never_finishing(candidates)
        stalled = self._stalled[candidates]
        return bool(stalled) and not self._served_first(present.gangs[gang].workload, stalled).has_started(gang)

    def _never_finishing(self, names: frozenset[str]) -> frozenset[str]:
        """Drop the workloads that may finish beside the others, until none is left to drop."""
        while free := {name for name in names if self._may_finish(name, self._served_first(name, names))}:
            names -= free
        return names

    def _may_finish(self, name: str, state: State) -> bool:
        ending = {each.subjects[0] for each in self._runs.model.endings(state)}
        return name in ending or name in state.running or name not in state.members

    def _served_first(self, workload: str, stalled: frozenset[str]) -> State:
        """Schedule one workload beside nothing but services, and what the stalled workloads hold now."""
        if (workload, stalled) not in self._finishes:
            present = self._present
            state = self._runs.beside_services(present, workload, stalled)
            # A gang that has been admitted keeps its quota, even without a bound pod.
            others = (g for name in stalled - {workload} for g in present.members[name][0] if g.status.holds_quota)
            state = replace(state.with_gangs(others), memory=self._runs.model.scheduler.no_memory)
            self._finishes[workload, stalled] = self._runs.settle(state)
        return self._finishes[workload, stalled]
