"""One *cycle* of the transition model under Kueue: it and kube-scheduler run until nothing changes.

Two things make that more than one call of the reference scheduler:

- The victims of a preemption may stop in any order, and the order can decide who gets their quota. So the other orders
  are tried too, and the search chooses among those with different results.
- Workloads may preempt each other without end. Such a *loop* has no last state, so its cohort is left as it is, and the
  schedulers run again for the rest of the cluster.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster import (
    Caveat,
    Cluster,
    Effect,
    Placement,
)
from reference.cluster.settings.kueue import Workload
from reference.dynamics import Cycle
from reference.dynamics.loops import Loop
from reference.framework.choices import Choices
from reference.framework.kept import Kept
from reference.framework.policy import with_gangs_on_hold
from reference.manifests.kueue.system import UNMANAGED
from reference.schedulers.kueue.admission import Admission, Changes
from reference.schedulers.kueue.policy import (
    admit_and_bind,
    in_other_orders,
)
from reference.schedulers.kueue.victim_orders import order_caveats

_ALL_PODS = Caveat(
    "all pods",
    "Indexed Jobs, training jobs and pod groups are assumed to need all their pods at once",
    effects=Effect.NONE,
)


@dataclass(frozen=True, slots=True)
class KueueCycle(Cycle):
    """The decisions of a cycle, with what `KueueScheduler.before_binding` writes into the state for Kueue."""

    workloads: Mapping[str, Workload] = field(default_factory=dict)
    """The Workloads that get or lose quota, as they are afterwards."""
    looping: frozenset[str] = frozenset()
    """The Workloads that are in a loop."""
    has_woken: bool = False
    """Whether it is the first cycle of all queues after a change."""


def cycle_of(
    placement: Placement, caveats: tuple[Caveat, ...], changes: Changes, looping: Iterable[str] = ()
) -> KueueCycle:
    """Return a run of the reference scheduler in the form of the transition model."""
    return KueueCycle(
        placement=placement,
        caveats=caveats,
        enqueued=changes.admitted,
        dequeued=placement.released,
        workloads=changes.workloads,
        looping=frozenset(looping),
    )


def assumptions(cluster: Cluster) -> tuple[Caveat, ...]:
    """Return what every cycle assumes, if Kueue manages a gang of several pods."""
    has_gangs = any(app.is_gang and app.members > 1 and app.queue != UNMANAGED for app in cluster.applications)
    return (_ALL_PODS,) if has_gangs else ()


def run_cycle(
    cluster: Cluster, reduced: Cluster, caveats: tuple[Caveat, ...], kept: Kept, choices: Choices | None
) -> KueueCycle:
    """Run the schedulers on ``reduced``, which is ``cluster`` without the features that ``caveats`` name.

    ``kept`` has what earlier cycles have computed. Without ``choices``, all victims stop at once.
    """
    withheld: dict[str, str] = {}  # the Workloads that a repeated run leaves out, each with its reason
    result, run = admit_and_bind(reduced, withheld, kept)
    others = in_other_orders(reduced, run)
    caveats += tuple(order_caveats(others))
    loops = [Loop(gangs, order.condition) for order in others for gangs in order.loops]
    # ``slow`` are the victims that release their quota after all others. It is empty if all stop at once.
    slow = choices.choose_once([(), *(order.slow for order in others)], "slow victims") if choices else ()
    if slow:
        result, run = admit_and_bind(reduced, withheld, kept, slow=slow)

    looping: set[str] = set()
    while True:
        if not slow:  # a loop that takes a slow victim is noted above, with that condition
            caveats += result.caveats
            loops += (Loop(tuple(gangs)) for gangs in run.loops.values())
        looping.update(name for loop in run.loops.values() for name in loop)
        pending = result.placement.pending
        new = {name: pending[name] for name in _held_up_by_loops(run) if name in pending and name not in withheld}
        if not new:
            break
        withheld |= new
        result, run = admit_and_bind(reduced, withheld, kept, slow=slow)

    placement = with_gangs_on_hold(cluster, result.placement)
    cycle = cycle_of(placement, caveats + assumptions(cluster), run.changes(), looping)
    return replace(cycle, has_victim_race=bool(others), loops=tuple(loops))


def _held_up_by_loops(run: Admission) -> Iterator[str]:
    """Yield the members of the loops, and the Workloads that wait in their cohorts."""
    for loop in run.loops.values():
        yield from loop
    for workload in run.workloads.values():
        root_cohort = workload.queue.path()[-1]  # the key of ``run.loops``
        if not workload.admission and root_cohort in run.loops:
            yield workload.name
