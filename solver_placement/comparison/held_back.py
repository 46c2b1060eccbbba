"""Tells the rules that keep a gang pending on any nodes from the causes that better packing may remove."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import Final

from reference.cluster import Reason, ReasonCode
from reference.cluster.flavors import Flavors
from reference.framework.quotas import Quotas
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.room import Room
from solver_placement.comparison.turns import DecisionOrder, Turn

NO_ROOM: Final = frozenset({ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN, ReasonCode.PREDICATE_CACHE})
LIMITS: Final = frozenset({ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.MAX_APPLICATIONS, ReasonCode.USER_LIMIT})


def cause_of(why: str) -> ReasonCode:
    """Return the code of a reason. That of a timeout is what the gang was waiting for."""
    reason = Reason.of(why)
    if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT:
        return next((code for code in ReasonCode if code.value == reason.details.get("cause")), reason.code)
    return reason.code


class Rules:
    """Reads the reasons of the pending gangs."""

    def __init__(self, repacking: Repacking, order: DecisionOrder, room: Room) -> None:
        self._repacking = repacking
        self._order = order
        self._room = room

    def turns(self, gang: str) -> Sequence[Turn]:
        """Return the turns of a pending gang."""
        return (self._order.turns or {}).get(gang, ())

    def reason(self, gang: str) -> Reason:
        """Return the policy's reason, unless the gang never had a turn at which that could apply."""
        reason = Reason.of(self._repacking.placement.pending[gang])
        if not self.turns(gang) and reason.code in NO_ROOM | LIMITS:
            return Reason("it waits behind the head of a strict queue", ReasonCode.QUEUE_ORDER)
        return reason

    def holds_back(self, gang: str) -> bool:
        """Return whether the reason alone shows that no choice of nodes or flavors starts the gang.

        A reason describes the end of the run. A gang that is over a limit by then may have lacked only nodes at its
        turn, so the limits that the solver knows are left to the solver.
        """
        reason = self.reason(gang)
        cause = cause_of(reason)
        if not self.turns(gang) or reason.details.keys() & {"refused_by", "action"}:
            return True
        if cause in NO_ROOM or cause in (ReasonCode.OTHER, ReasonCode.USER_LIMIT):
            return False
        if cause is ReasonCode.FAIR_SHARE:
            return not (self._order.unused_shares and "deserved" in reason.details)
        if cause not in LIMITS:
            return True
        if self._repacking.placement.flavors:
            return not self._quota_depends_on_placement or "passed_over" in reason.details
        if cause is ReasonCode.QUOTA_HELD:
            return reason.code is not ReasonCode.PLACEHOLDER_TIMEOUT  # the placeholders may have come after its turn
        if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT or "inqueue" in reason.details:
            return False  # its turns have what others held, and Volcano's limit may be the size of the cluster
        return self._final_quotas.admits(self._repacking.gangs[gang])  # then the policy has a stricter limit

    def holders(self, gang: str) -> tuple[str, ...]:
        """Return the pending gangs that hold what this one lacks: quota, nodes, or the head of the queue."""
        reason = self.reason(gang)
        cause = cause_of(reason)
        names = {str(reason.details.get(key)) for key in ("holder", "blocker")}
        for turn in self.turns(gang):
            if cause in NO_ROOM | LIMITS | {ReasonCode.OTHER}:
                names.update(cell.application for cell in turn.held_pods if self._room.competes(cell, gang))
            if cause is ReasonCode.QUOTA_HELD:
                names.update(holder for holder in turn.quota_holders if self._holds_quota_of(holder, gang))
        return tuple(sorted(name for name in names - {gang} if name in self._repacking.placement.pending))

    def _holds_quota_of(self, holder: str, gang: str) -> bool:
        gangs = self._repacking.gangs
        if holder not in gangs or self._cohort(gangs[holder].queue) != self._cohort(gangs[gang].queue):
            return False
        return gangs[holder].placeholder_ask.amount(str(self.reason(gang).details.get("resource"))) > 0

    def _cohort(self, queue: str) -> str:
        kueue = self._repacking.cluster.settings.kueue
        if kueue is None:
            return ""
        parent = next((spec.cohort for spec in kueue.queues if spec.name == queue), "")
        return self._cohort(parent) if parent else queue

    @cached_property
    def _quota_depends_on_placement(self) -> bool:
        """Whether Kueue has a choice of flavors, or looks at the nodes before it gives quota."""
        if (kueue := self._repacking.cluster.settings.kueue) is None:
            return False
        flavors = Flavors(kueue)
        return flavors.have_topology or any(
            len(options) > 1
            for gang in self._repacking.gangs.values()
            if gang.queue in flavors.queues
            for pod_set in flavors.workload(gang).pod_sets
            for options in flavors.options(flavors.queues[gang.queue], pod_set).values()
        )

    @cached_property
    def _final_quotas(self) -> Quotas:
        repacking = self._repacking
        quotas = Quotas(repacking.cluster)
        for cell in (*repacking.placement.assignments, *repacking.placement.partial):
            gang = repacking.gangs[cell.application]
            group = next(group for group in gang.task_groups if group.name == cell.task_group)
            quotas.charge(gang.queue, group.pod_resource * cell.count)
            quotas.count(gang)
        return quotas
