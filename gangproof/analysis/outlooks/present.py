"""What becomes of each gang at present: in the likeliest run, before any work ends and before any timeout.

The snapshot is only the first state of that run. For example, a gang that waits in the snapshot may get its pods in the
scheduler's next cycle, and lose them to an eviction in the one after. It then neither starts now, nor has the cause
that the snapshot suggests.
"""

from functools import cached_property
from typing import Final

from gangproof.analysis.first_idle import starts_in
from gangproof.analysis.support import is_permanent
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.inventory import prefixed
from gangproof.analysis.verification.runs import cause_of
from reference.cluster import Reason, ReasonCode
from reference.dynamics import Timer

MAY_BE_OVERTAKEN: Final = (
    "it gets its pods in the likeliest order of events, but another order may leave it without room"
)


class Present:
    """Compares the gangs of the snapshot with the same gangs at the end of the likeliest run."""

    def __init__(self, analysis: Analysis) -> None:
        self._model = analysis.model
        self.state = analysis.present()
        self.as_read = analysis.model.snapshot.gangs
        """The gangs of the snapshot."""
        self.holds = analysis.cluster.on_hold()
        """Why some gangs have not reached the scheduler."""

    def starts_now(self, name: str) -> bool:
        """Return whether a gang gets its minimum in this run."""
        gang = self.state.gangs.get(name)
        return starts_in(self._model, self.state, name) and (gang is None or gang.was_admitted)

    def may_need_more(self, name: str) -> bool:
        """Return whether it gets its minimum now, but not all the pods that its work may need."""
        gang = self.state.gangs.get(name)
        return gang is not None and self.starts_now(name) and not (gang.has_started or gang.awaits_stage)

    def is_given_up(self, name: str) -> bool:
        """Return whether the evictions that are due now fail its workload."""
        failure = self.state.failed.get(name)
        return name not in self.state.gangs and (failure is None or failure.code is ReasonCode.PREEMPTED)

    def cause(self, name: str) -> Reason:
        """Return why a gang is not sure to run now."""
        gang, hold = self.state.gangs.get(name), self.holds.get(name)
        if hold is not None and (is_permanent(hold) or (hold.code is ReasonCode.QUOTA and gang and gang.uncreated)):
            return hold
        if gang is not None and not gang.lacks_pods and name not in self.state.looping:
            return Reason(MAY_BE_OVERTAKEN, ReasonCode.QUEUE_ORDER)
        if self.is_given_up(name):
            return Reason("its pods are about to be evicted, which fails the workload", ReasonCode.PREEMPTED)
        cause = cause_of(self.state, name)
        held = self.as_read[name].pods
        if gang and held and held == gang.pods and all(pod.is_placeholder for pod in held):
            return prefixed(f"holds {len(held)} of {gang.status.minimum} placeholders", cause, placeholders=len(held))
        return cause

    @cached_property
    def timers(self) -> list[Timer]:
        """The next timeout of each gang that has one."""
        return self._model.timers(self.state)

    def timers_of(self, name: str) -> list[Timer]:
        """Return a gang's own timers."""
        return [timer for timer in self.timers if timer.gang == name]
