"""Decides which answers depend on whether the Jobs of a JobSet can finish one by one.

Volcano gives each Job its own PodGroup, so some Jobs can run while others wait. The model ends them only together, as
if they needed each other, but the input does not show that. To see whether it matters, we take a state at rest, end the
Jobs that run there, and let the cluster go on. A gang that still does not start is blocked in either case.

For example, two Jobs of 16 GPUs each start in turn on 16 GPUs, so the answer for the second is unknown. A Job of
24 GPUs does not start there, whatever ends.
"""

from collections import Counter
from collections.abc import Collection

from gangproof.analysis.facts import Facts
from gangproof.analysis.support import Support
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster.reasons import CaveatCode
from reference.dynamics import State, variants


class SeparateJobs:
    """The Jobs of one snapshot that may finish without the rest of their JobSet. Methods raise Exhausted."""

    def __init__(self, facts: Facts, budget: Budget) -> None:
        self._runs = DefaultRuns(facts.model, budget)
        caveats = (caveat for caveat in facts.cluster.caveats if caveat.code is CaveatCode.SEPARATE_JOBS)
        self._doubts = {caveat.gang: caveat.text for caveat in caveats}
        self._blocked: dict[int, tuple[State, frozenset[str]]] = {}
        """By the identity of a state. It keeps the state, so that no other gets that identity."""

    def narrowed(self, support: Support, gang: str, rest: State | None) -> Support:
        """Return ``support`` without this doubt if it cannot help the gang, which waits for ever in ``rest``."""
        if not self._doubts or rest is None:
            return support
        starts_once_jobs_end = self._running_jobs(rest) and gang not in self._still_blocked(rest)
        return support if starts_once_jobs_end else support.without(CaveatCode.SEPARATE_JOBS)

    def still_deadlocked(self, workloads: list[str], rest: State) -> list[str]:
        """Return the workloads of a deadlock that stay in it, whichever Jobs finish."""
        if not (workloads and self._running_jobs(rest)):
            return workloads
        blocked = {rest.gangs[gang].workload for gang in self._still_blocked(rest)}
        staying = [name for name in workloads if name in blocked and self._keeps_pods(name, rest)]
        return staying if len(staying) > 1 else []

    def doubt(self, rest: State) -> str:
        """Return the caveat of a Job that runs in this state."""
        return self._doubts[self._running_jobs(rest)[0]]

    def _keeps_pods(self, workload: str, rest: State) -> bool:
        """A workload that holds nothing once its Jobs have finished is blocked, but blocks no other."""
        return any(pod.application not in self._doubts for pod in rest.pods_of(workload))

    def _running_jobs(self, state: State) -> list[str]:
        return [name for name, gang in state.gangs.items() if name in self._doubts and gang.pods]

    def _still_blocked(self, rest: State) -> Collection[str]:
        if id(rest) not in self._blocked:
            self._blocked[id(rest)] = rest, self._blocked_after_jobs_end(rest)
        return self._blocked[id(rest)][1]

    def _blocked_after_jobs_end(self, rest: State) -> frozenset[str]:
        """One run has to stand for all orders. So whichever gang takes the freed room gives it back to the others."""
        state, ending = rest, self._running_jobs(rest)
        held = Counter({name: len(gang.pods) for name, gang in rest.gangs.items()})
        while ending:
            *_, state = self._runs.play(variants.without_gangs(state, ending))
            ending = [name for name, gang in state.gangs.items() if len(gang.pods) > held[name]]
        return frozenset(name for name, gang in state.gangs.items() if gang.lacks_pods)
