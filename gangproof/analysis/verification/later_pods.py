"""Finds the Jobs whose later pods may lose their room for good. No state has those pods, but they keep quota."""

from __future__ import annotations

from collections.abc import Callable

from gangproof.analysis.proofs.prover import Prover
from gangproof.analysis.verification.bounds import Claim, Room
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, at_worst
from reference.cluster import Application
from reference.dynamics import Model
from reference.dynamics.stranded import has_later_pods, limited_jobs


def crowded_out(model: Model, counting: Callable[[], Prover | None]) -> set[str]:
    """Return the workloads with a later pod that may not fit beside the waiting services and partly placed gangs."""
    if not (jobs := list(filter(has_later_pods, limited_jobs(model)))):
        return set()
    room = Room(now := Inventory(at_worst(model)))
    holders = prover.may_hold(Budget(0, 0)) if (prover := counting()) else model.snapshot.members
    gangs = (gang for name in holders for gang in model.snapshot.members[name][0])
    claims = [(gang.workload, room.claim(gang.name)) for gang in gangs if gang.name in now.left]

    def may_lose_room(app: Application, workload: str) -> bool:
        rivals = [claim for name, claim in claims if name != workload]
        if not (rivals or now.coming):
            return False
        quotas = () if model.scheduler.has_admission else room.quotas.of(app.queue, app.user)
        pods = [Claim("", [(room.shape(group), 1)], (), quotas) for group in app.task_groups]
        return bool(app.all_topology or room.blockable(pods, rivals, stuck=True))

    return {gang.workload for gang in jobs if may_lose_room(gang.definition, gang.workload)}
