"""Doubts the evictions that the model makes at once, if the real scheduler has had the time for them and has not.

For example, a gang of a high priority has waited for an hour, with a message from its scheduler. In the model it evicts
two pods and starts. Something that we do not know must protect those pods, so we can promise neither its start, nor
that of a gang which needs the room that the evictions would free.
"""

import contextlib
from collections.abc import Iterator
from typing import Final, Protocol

from gangproof.analysis.proofs.snapshot_proofs import Proofs
from gangproof.analysis.support import OVERDUE_EVICTION, PATIENCE_MINUTES
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.dynamics import Model, State, variants

_MICROSECONDS: Final = 1_000_000


class _Facts(Protocol):
    """What this module uses of `Facts`, which imports it."""

    cluster: Cluster
    model: Model
    proofs: Proofs

    @property
    def first_cycle(self) -> Placement: ...

    def present(self) -> State: ...

    def alone(self, gang: str, budget: Budget) -> State: ...


def overdue_evictions(facts: _Facts, budget: Budget) -> Iterator[Caveat]:
    """Yield a caveat for each gang whose answer rests on such an eviction."""
    cluster = facts.cluster
    if not cluster.taken_at:
        return
    refused = [gang for gang in cluster.statuses if gang.message and gang.definition.created]
    if not refused or (facts.proofs.rules and not facts.proofs.rules.evicts()):
        return
    seconds_waited = {gang.name: (cluster.taken_at - gang.definition.created) // _MICROSECONDS for gang in refused}
    old = []
    for gang in refused:
        patience = facts.model.scheduler.eviction_delay(cluster, gang.definition) or 60 * PATIENCE_MINUTES
        if seconds_waited[gang.name] > patience:
            old.append(gang.name)
    overdue = sorted({eviction.preemptor for eviction in facts.first_cycle.evictions}.intersection(old))
    if not overdue:
        return
    for name in _relying_on(facts, overdue, old, budget):
        late = name if name in overdue else overdue[0]
        text = f"the evictions that would make room for {late} have not happened in {seconds_waited[late]} s"
        yield Caveat(OVERDUE_EVICTION, text, name, effects=Effect.BLOCKS | Effect.FREES_ROOM | Effect.SKIPS_EVICTION)


def _relying_on(facts: _Facts, preemptors: list[str], old: list[str], budget: Budget) -> list[str]:
    """Return the gangs whose answers may change if these do not evict, nor any ``old`` gang in their place."""
    present, start = facts.present(), facts.model.initial
    waiting = (name for name, gang in start.gangs.items() if gang.left and name not in preemptors)
    others = [name for name in waiting if present.has_started(name)]
    with contextlib.suppress(Exhausted):
        if others:
            without_evictions = DefaultRuns(facts.model, budget).settle(variants.without_requests(start, old))
            others = [name for name in others if not without_evictions.has_started(name)]
        prover = facts.proofs.prover(budget)
        may_wait = prover is None or prover.may_wait_without_evictions()
        if not (others or present.failed or may_wait):  # the rest starts when the victims end
            return [name for name in preemptors if present.has_started(name) or facts.alone(name, budget).evictions]
    return [*preemptors, *others]
