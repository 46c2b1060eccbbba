"""Decides from a policy's reason whether a rule holds a pending gang back, so that no packing would start it.

Suppose that `train` waits. If the reason is "no node fits", other nodes for the earlier gangs may leave room, so
`losses` asks the solver. If it is "it waits behind `tune` in a strict queue", no choice of nodes helps. The solver
does not know that rule and would place `train`, so asking it would blame the packing for what the order costs.

A reason describes the end of the policy's run, but a loss by packing arises at the gang's *turn*, the moment at which
the policy tried it. A gang that is over its quota in the end may have lacked only nodes at its turn, before later
gangs took the quota. So a limit that the solver knows too is left to the solver, which asks at the turn.
"""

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
"""The causes that blame the nodes."""
LIMITS: Final = frozenset({ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.MAX_APPLICATIONS, ReasonCode.USER_LIMIT})
"""The causes that blame a limit of a queue or of a user."""


def cause_of(why: str) -> ReasonCode:
    """Return the code of a reason. That of a timeout is what the gang was waiting for."""
    reason = Reason.of(why)
    if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT:
        return next((code for code in ReasonCode if code.value == reason.details.get("cause")), reason.code)
    return reason.code


class Rules:
    """Answers for each pending gang of a placement whether a rule holds it back, and which gangs are in its way."""

    def __init__(self, repacking: Repacking, order: DecisionOrder, room: Room) -> None:
        self._repacking = repacking
        self._order = order
        self._room = room

    def turns(self, gang: str) -> Sequence[Turn]:
        """Return the moments at which the policy tried a pending gang. One behind a blocked head has none."""
        return (self._order.turns or {}).get(gang, ())

    def reason(self, gang: str) -> Reason:
        """Return the policy's reason, unless the gang never had a turn at which that could apply."""
        reason = Reason.of(self._repacking.placement.pending[gang])
        if not self.turns(gang) and reason.code in NO_ROOM | LIMITS:
            return Reason("it waits behind the head of a strict queue", ReasonCode.QUEUE_ORDER)
        return reason

    def holds_back(self, gang: str) -> bool:
        """Return whether the reason alone shows that no choice of nodes or flavors starts the gang."""
        reason = self.reason(gang)
        # Volcano has these details if it did not enqueue the job, or lacks the action that would place it.
        is_refused_before_nodes = "refused_by" in reason.details or "action" in reason.details
        if not self.turns(gang) or is_refused_before_nodes:
            return True
        cause = cause_of(reason)
        if cause in NO_ROOM or cause is ReasonCode.OTHER:
            return False  # a policy that gives no cause is not excused
        if cause is ReasonCode.FAIR_SHARE:
            solver_knows_share = bool(self._order.unused_shares) and "deserved" in reason.details
            return not solver_knows_share
        if cause in LIMITS:
            return self._limit_holds_back(gang, reason)
        return True  # any other rule, such as the order of a queue

    def _limit_holds_back(self, gang: str, reason: Reason) -> bool:
        """Return False for a limit that is left to the solver."""
        cause = cause_of(reason)
        if cause is ReasonCode.USER_LIMIT:
            return False
        if self._repacking.placement.flavors:  # Kueue has given out the quota
            skips_a_flavor_that_fits = "passed_over" in reason.details
            return skips_a_flavor_that_fits or not self._quota_depends_on_placement
        if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT:
            return False  # the placeholders that filled the quota may have come after its turn
        if cause is ReasonCode.QUOTA_HELD:
            return True  # by gangs that wait too, which the solver would leave out
        if "inqueue" in reason.details:
            return False  # this limit of Volcano may be just the size of the cluster
        # If the quotas that the solver knows admit the gang even in the end, the policy has a stricter limit.
        return self._final_quotas.admits(self._repacking.gangs[gang])

    def holders(self, gang: str) -> tuple[str, ...]:
        """Return the pending gangs that hold what this one lacks: quota, nodes, or the head of the queue."""
        reason = self.reason(gang)
        cause = cause_of(reason)
        names = {str(reason.details[key]) for key in ("holder", "blocker") if key in reason.details}
        may_lack_what_pods_hold = cause in NO_ROOM or cause in LIMITS or cause is ReasonCode.OTHER
        for turn in self.turns(gang):
            if may_lack_what_pods_hold:
                names.update(pods.application for pods in turn.held_pods if self._room.competes(pods, gang))
            if cause is ReasonCode.QUOTA_HELD:
                names.update(holder for holder in turn.quota_holders if self._holds_quota_of(holder, gang))
        return tuple(sorted(name for name in names - {gang} if name in self._repacking.placement.pending))

    def _holds_quota_of(self, holder: str, gang: str) -> bool:
        """Return whether both draw on the same quota, and the holder asks for the resource that the gang lacks."""
        gangs = self._repacking.gangs
        if holder not in gangs or self._top_cohort(gangs[holder].queue) != self._top_cohort(gangs[gang].queue):
            return False
        lacking = str(self.reason(gang).details.get("resource"))
        return gangs[holder].placeholder_ask.amount(lacking) > 0

    def _top_cohort(self, queue: str) -> str:
        """Return the root of the queues that lend each other quota. Without Kueue, all queues have the same."""
        kueue = self._repacking.cluster.settings.kueue
        if kueue is None:
            return ""
        parent = next((spec.cohort for spec in kueue.queues if spec.name == queue), "")
        return self._top_cohort(parent) if parent else queue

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
        """The quotas at the end of the run, charged with every pod that the policy has placed."""
        repacking = self._repacking
        quotas = Quotas(repacking.cluster)
        for cell in (*repacking.placement.assignments, *repacking.placement.partial):
            gang = repacking.gangs[cell.application]
            group = next(group for group in gang.task_groups if group.name == cell.task_group)
            quotas.charge(gang.queue, group.pod_resource * cell.count)
            quotas.count(gang)
        return quotas
