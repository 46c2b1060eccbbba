"""What a finished run has assumed or changed, and its figures do not show."""

from collections.abc import Iterator
from typing import Final

from reference.cluster import Caveat, Cluster
from reference.errors import sample
from reference.external.cycles import PolicyScheduler
from reference.simulation.default_quota import needs_default_quota
from reference.simulation.scheduler import OnlineScheduler, SeesEstimates
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.workload import Workload

DURATIONS: Final = "durations"
"""The subject of a caveat about durations that the input does not state."""


def run_caveats(cluster: Cluster, workload: Workload, scheduler: OnlineScheduler) -> Iterator[Caveat]:
    """Yield the caveats of a scheduler that has run ``workload``."""
    if needs_default_quota(cluster, scheduler.name):
        yield Caveat("kueue", "the input has no ClusterQueue, so the total quota is the capacity of the nodes")
    if isinstance(scheduler, SeesEstimates) and scheduler.sees_estimates:
        if unknown := sum(job.requested_ms is None for job in workload.jobs):
            text = f"the trace has no requested time for {unknown:,} of {len(workload.jobs):,} jobs"
            yield Caveat(DURATIONS, f"{text}, so their exact durations are used")
    if isinstance(scheduler, PolicyScheduler | DynamicsScheduler) and (gangs := list(scheduler.cards.refused)):
        text = f"{scheduler.name} chose nodes on which running shares would have to change cards"
        yield Caveat("cards", f"{text}, so these gangs kept waiting: {sample(gangs, 3)}")
