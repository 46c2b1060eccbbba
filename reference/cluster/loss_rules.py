"""How a workload's controller reacts when one of its pods is evicted, or loses its node.

For example, a Job with ``backoffLimit: 2`` replaces two lost pods, and fails at the third:
``LossRules(on_pod_loss=PodLoss.ABORT, loss_rule="backoffLimit: 2", tolerated_losses=2)``.

A task group is a set of equal pods in a gang, such as its workers.
"""

import enum
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final


class PodLoss(enum.Enum):
    """A controller's reaction to the eviction of one pod."""

    REPLACE = "replace"
    RESTART_POD = "restart_pod"
    """It replaces the pod, and counts that as a restart."""
    RESTART = "restart"
    """It deletes the other pods, and creates all of them again."""
    RESTART_GROUP = "restart_group"
    """The same for the pods of one task group."""
    ABORT = "abort"
    """It deletes the other pods, and the workload fails."""
    IGNORE = "ignore"
    """Nothing creates the pod again."""
    UNKNOWN = "unknown"
    """It depends on something that the input does not show, such as the exit code."""


RESTARTS: Final = (PodLoss.RESTART_POD, PodLoss.RESTART_GROUP, PodLoss.RESTART)
_SEVERITY: Final = (PodLoss.REPLACE, PodLoss.IGNORE, *RESTARTS, PodLoss.UNKNOWN, PodLoss.ABORT)
Reaction = tuple[PodLoss, str]
"""What a controller does, and the setting that causes it, for messages."""


def most_severe(reactions: Iterable[Reaction]) -> Reaction:
    """Return the reaction to several lost pods."""

    def severity(reaction: Reaction) -> tuple[int, str]:
        loss, rule = reaction
        return _SEVERITY.index(loss), rule

    return max(reactions, key=severity, default=(PodLoss.REPLACE, ""))


def either(reactions: Sequence[Reaction], cause: str) -> Reaction:
    """Return the reaction if it is one of these, depending on ``cause``."""
    return reactions[0] if len({loss for loss, _ in reactions}) == 1 else (PodLoss.UNKNOWN, cause)


@dataclass(frozen=True, slots=True)
class LossRules:
    """What follows the loss of a pod. By default the controller replaces the pod, any number of times."""

    on_pod_loss: PodLoss = PodLoss.REPLACE
    """The reaction once ``tolerated_losses`` is used up."""
    loss_rule: str = ""
    """The setting that causes a restart or an abort."""
    by_task_group: tuple[tuple[str, PodLoss, str], ...] = ()
    """The reactions and rules that replace ``on_pod_loss`` and ``loss_rule`` for some task groups."""
    tolerated_losses: int = 0
    """How many more pods it replaces before it reacts in another way."""
    restarts_left: int | None = None
    """How often it restarts the workload or a task group before it fails the workload instead."""
    after_last_restart: PodLoss = PodLoss.ABORT
    """The reaction once ``restarts_left`` is used up."""
    renews_group: bool = False
    """Whether a restart also replaces the PodGroup, which then loses its quota and its place in the queue."""
    backs_off_after: int = 0
    """If not 0, it replaces this many or more pods that are lost at once only after their grace period."""
    may_miss_loss: bool = False
    """Whether it fails the workload only if it sees the lost pod before that is gone. Otherwise it replaces the pod."""
    on_drain: LossRules | None = None
    """How it reacts to the loss of a node, if that differs from an eviction by the scheduler."""

    @property
    def reactions(self) -> set[PodLoss]:
        """The reactions of all task groups, once ``tolerated_losses`` is used up and while restarts are left."""
        return {self.on_pod_loss, *(reaction for _, reaction, _ in self.by_task_group)}

    @property
    def may_abort(self) -> bool:
        """Whether lost pods can fail the workload."""
        return not self.reactions <= {PodLoss.REPLACE, *RESTARTS} or self.restarts_left is not None

    def reaction(self, task_groups: Collection[str], losses: int, restarts: int = 0) -> Reaction:
        """Return the most severe reaction to lost pods of these task groups, and its rule."""
        own = {name: (loss, rule) for name, loss, rule in self.by_task_group}
        if losses <= self.tolerated_losses:
            return PodLoss.REPLACE, ""
        reaction, rule = most_severe(own.get(name, (self.on_pod_loss, self.loss_rule)) for name in task_groups)
        if reaction in RESTARTS and self.restarts_left is not None and restarts >= self.restarts_left:
            return self.after_last_restart, f"{rule}, with no restart left"
        return reaction, rule
