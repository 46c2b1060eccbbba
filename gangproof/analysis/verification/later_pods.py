"""Finds the Jobs whose later pods may wait for ever and keep quota. The model does not create those pods."""

from collections.abc import Callable
from functools import cache

from gangproof.analysis.proofs.prover import Prover
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.claims import Claim, Shape
from gangproof.analysis.verification.inventory import Inventory, at_worst
from gangproof.analysis.verification.quotas import Quota
from reference.dynamics import Gang, Model
from reference.dynamics.stranded import has_later_pods, limited_jobs


def crowded_out(model: Model, counting: Callable[[], Prover | None]) -> set[str]:
    """Return the workloads with a later pod that may not fit beside the services and the partly placed gangs."""
    if not (jobs := list(filter(has_later_pods, limited_jobs(model)))):
        return set()
    prover, now = counting(), Inventory(at_worst(model))
    moving = _evictable_services(now, prover) if model.may_evict else []
    room, holders = Room(now, moving=moving), set(prover.may_hold(Budget(0, 0)) if prover else model.snapshot.members)
    gangs = (gang for gang in model.snapshot.gangs.values() if gang.workload in holders and gang.name in now.left)
    claims = [(gang.workload, room.claim(gang.name)) for gang in gangs]

    @cache
    def may_lack_room(shape: Shape, quotas: tuple[Quota, ...], has_topology: bool, holder: str) -> bool:
        rivals = [claim for name, claim in claims if name != holder]
        if not (rivals or moving or now.coming):
            return False
        return has_topology or bool(room.blockable([Claim("later pod", [(shape, 1)], (), quotas)], rivals, stuck=True))

    def may_wait(gang: Gang) -> bool:
        app, holder = gang.definition, gang.workload if gang.workload in holders else ""
        quotas = () if model.scheduler.has_admission else room.quotas.of(app.queue, app.user)
        return any(
            may_lack_room(room.filters.shape(each), quotas, bool(app.all_topology), holder) for each in app.task_groups
        )

    return {gang.workload for gang in jobs if may_wait(gang)}


def _evictable_services(now: Inventory, prover: Prover | None) -> list[str]:
    names = [*now.staying, *(name for name, (pod,) in now.outside.items() if not pod.is_pinned)]
    return [n for n in names if prover is None or any(pod.name in prover.victims.evictable for pod in now.pods_of(n))]
