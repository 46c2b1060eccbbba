"""What a finished run has assumed or changed, and its figures do not show."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Cluster, Effect
from reference.errors import sample
from reference.external.cycles import PolicyScheduler
from reference.simulation.default_quota import needs_default_quota
from reference.simulation.scheduler import OnlineScheduler, SeesEstimates
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.workload import Workload

DURATIONS: Final = "durations"
"""The subject of a caveat about durations that the input does not state."""
SUSPENSIONS: Final = "Slurm's suspensions"
PRIORITIES: Final = "Slurm's priorities"
"""The subjects of the caveats about columns of sacct that a replay leaves out."""


def in_replay(caveat: Caveat, *, follows_priorities: bool) -> Caveat:
    """Return a caveat of a trace as a doubt about every job, if what it describes can change the run.

    A reader cannot decide that: one placement does not look at time, and many policies do not look at priorities.
    """
    if caveat.subject == SUSPENSIONS or (caveat.subject == PRIORITIES and follows_priorities):
        return replace(caveat, effects=Effect.BLOCKS | Effect.ADMITS, is_about_input=True)
    return caveat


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
