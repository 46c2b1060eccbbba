"""Proves that a gang cannot start in any order of events, without trying the orders.

Some workloads hold a part of what they need already. If none of them gets further even when all other work is gone and
it is served first, none is ever the first to finish. A gang that finds no room beside them then waits for a timeout.
The proof does not cover an eviction of their pods by a third workload.
"""

from __future__ import annotations

from dataclasses import replace

from gangproof.analysis.packing import may_fit_otherwise
from gangproof.analysis.verification.progress import holders
from gangproof.analysis.verification.runs import Runs
from reference.dynamics import State


class Impasse:
    """The proof for the state ``present``. Its method raises Exhausted."""

    def __init__(self, runs: Runs, present: State) -> None:
        self._runs, self._present = runs, present
        self._stalled: dict[frozenset[str], frozenset[str]] = {}
        self._finishes: dict[tuple[str, frozenset[str]], tuple[State, State]] = {}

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
        if not stalled:
            return False
        workload = self._runs.model.workloads[present.gangs[gang].workload]
        before, after = self._served_first(workload.name, stalled)
        return not (
            after.has_started(gang) or may_fit_otherwise(self._runs, before, after, workload.name, workload.may_need)
        )

    def _never_finishing(self, names: frozenset[str]) -> frozenset[str]:
        """Drop the workloads that may finish beside the others, until none is left to drop."""
        while free := {name for name in names if self._may_finish(name, *self._served_first(name, names))}:
            names -= free
        return names

    def _may_finish(self, name: str, before: State, after: State) -> bool:
        ending = {each.subjects[0] for each in self._runs.model.endings(after)}
        if name in ending or name in after.running or name not in after.members:
            return True
        return may_fit_otherwise(self._runs, before, after, name, self._runs.model.workloads[name].needs)

    def _served_first(self, workload: str, stalled: frozenset[str]) -> tuple[State, State]:
        """Schedule one workload beside only services and what the stalled ones hold. Return both ends of that run."""
        if (workload, stalled) not in self._finishes:
            present = self._present
            state = self._runs.beside_services(present, workload, stalled)
            # A gang that has been admitted keeps its quota, even without a bound pod.
            others = (g for name in stalled - {workload} for g in present.members[name][0] if g.status.holds_quota)
            state = replace(state.with_gangs(others), memory=self._runs.model.scheduler.no_memory)
            self._finishes[workload, stalled] = state, self._runs.past_stages(state, workload)
        return self._finishes[workload, stalled]
