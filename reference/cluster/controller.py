"""What happens around the scheduler: a workload's controller, and the ResourceQuotas that admit its pods.

The readers reduce every kind of workload, from a Job to a RayJob, to one `Controller` record. The transition model then
needs to know no kind. For example, an Indexed Job with ``backoffLimit: 2`` needs all its pods, replaces two lost ones,
and fails at the third: ``may_need=ALL_PODS, tolerated_losses=2, on_pod_loss=ABORT``.

cluster/v1 files store a record's fields under their names, so a field cannot be renamed.
"""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster.resources import NOTHING, Resources

JOB_LABELS: Final = (
    ("training.kubeflow.org/job-name",),
    ("jobset.sigs.k8s.io/jobset-name",),
    ("leaderworkerset.sigs.k8s.io/name", "leaderworkerset.sigs.k8s.io/group-index"),
)
"""Labels whose values together name a job of several pods, even if the input does not have its object."""
REPLICATED_JOB: Final = "jobset.sigs.k8s.io/replicatedjob-name"
SUBMITTERS: Final = ("submitter", "submittergroup")
"""The names of a RayJob's submitter as a pod set, and as a task group of YuniKorn."""
COPY_LABEL: Final = "gangproof.dev/copy"
"""Tells apart the imagined copies of a job, whose other labels are equal."""
DRIVER_LABEL: Final = "gangproof.dev/spark-driver"
"""Added to a waiting Spark executor in client mode: the pod that owns it."""


class Needs(enum.Enum):
    """The pods without which a workload cannot finish, from fewest to most."""

    ANY_POD = "any_pod"
    MINIMUM = "minimum"
    ALL_PODS = "all_pods"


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
"""With the setting that causes it."""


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
class Dependency:
    """The pods of a JobSet's replicated ``job`` are created after those of ``earlier`` are ready, or have completed."""

    job: str
    earlier: str
    is_completion: bool = False


@dataclass(frozen=True, slots=True)
class Prerequisite:
    """The late pods of a Volcano Job's ``task`` wait until at most ``spare`` pods of ``earlier`` lack a node.

    The names are those of roles, or in a gang those of task groups. One role can be several task groups.
    """

    task: str
    earlier: tuple[str, ...]
    spare: int
    """The replicas of the earlier task beyond its own minimum."""
    is_enough: bool = False
    """Whether the task starts even if its other prerequisites are not met, as with ``iteration: any``."""


@dataclass(frozen=True, slots=True)
class Controller:
    """How the controller of a gang's workload behaves.

    The workload cannot finish without ``needs``, and can finish with ``may_need``. Between the two it may or may not.
    A *role* is a part of the workload, such as its workers. In a gang, one role is one or more task groups.
    """

    # Which pods the work needs

    needs: Needs = Needs.ANY_POD
    """The required pods: it cannot finish with fewer."""
    may_need: Needs = Needs.ANY_POD
    """The sufficient pods: it can finish with these."""
    is_elastic: bool = False
    """Whether it may go on below the minimum of its gang."""

    # When late pods are created

    late: tuple[str, ...] = ()
    """The task groups whose pods are created only after the workload's other pods are bound."""
    prerequisites: tuple[Prerequisite, ...] = ()
    """A ``late`` task group that has some waits for these, and not for all other pods."""
    depends_on: tuple[Dependency, ...] = ()
    """If there are any, these say when the ``late`` pods are created."""
    jobs: tuple[tuple[str, str], ...] = ()
    """With ``depends_on``, each task group and each replicated job that it has pods of, in the order of the jobs."""
    job_set: str = ""
    """With ``depends_on``, the JobSet as ``namespace/name``. Placeholders do not have its label."""
    has_later_pods: bool = False
    """Whether it creates more pods as the present ones succeed."""

    # What follows the loss of a pod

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
    on_drain: Controller | None = None
    """How it reacts to the loss of a node, if that differs from an eviction by the scheduler."""

    # When the controller gives up waiting or running

    deadline_seconds: int = 0
    """If not 0, it gives up a workload that has waited for this long."""
    active_seconds: int = 0
    """If not 0, it gives up the workload this long after its start, even if it runs."""
    deadline_awaits: tuple[str, ...] = ()
    """The roles, or in a gang the task groups, whose pods must all exist before the deadline starts to pass."""
    deadline_awaits_nodes: bool = False
    """Whether those pods must also be bound."""
    admitted_seconds: int = 0
    """If not 0, the limit that applies in place of ``deadline_seconds`` until then. Kueue sets it."""
    pending_timeouts: tuple[tuple[str, int], ...] = ()
    """By role, how long a pod may exist without a node before it gives up the workload. 0 is for ever."""

    # What stays when the workload has failed or ended

    keeps_failed_pods: bool = False
    """Whether its bound pods stay when it has failed, at its deadline or for a pod that is not replaced."""
    deletes_failed_group: bool = False
    """Whether a pod that is not replaced fails the workload and ends its PodGroup, so that the rest leave the queue."""
    may_leak_group: bool = False
    """Whether its Volcano PodGroup may keep its minResources after the workload has ended."""

    @property
    def has_stages(self) -> bool:
        """Whether some pods are created only when others have ended, so that they never run all at once."""
        return bool(self.depends_on) and any(dependency.is_completion for dependency in self.depends_on)

    @property
    def may_abort(self) -> bool:
        """Whether lost pods can fail the workload."""
        reactions = {self.on_pod_loss, *(reaction for _, reaction, _ in self.by_task_group)}
        return not reactions <= {PodLoss.REPLACE, *RESTARTS} or self.restarts_left is not None

    def missing_drains(self) -> Controller:
        """Return this controller as it behaves if drained pods are gone before it sees them."""
        return replace(self, on_drain=Controller())

    def pending_seconds(self, roles: Iterable[str]) -> int:
        """Return the shortest of ``pending_timeouts`` for these roles, or 0. An unknown role may have any of them."""
        by_role = dict(self.pending_timeouts)
        shortest = min((seconds for seconds in by_role.values() if seconds), default=0)
        timeouts = [by_role.get(role, shortest) for role in roles]
        return min((seconds for seconds in timeouts if seconds), default=0)

    def reaction(self, task_groups: Collection[str], losses: int, restarts: int = 0) -> Reaction:
        """Return the most severe reaction to lost pods of these task groups, and its rule."""
        own = {name: (loss, rule) for name, loss, rule in self.by_task_group}
        if losses <= self.tolerated_losses:
            return PodLoss.REPLACE, ""
        reaction, rule = most_severe(own.get(name, (self.on_pod_loss, self.loss_rule)) for name in task_groups)
        if reaction in RESTARTS and self.restarts_left is not None and restarts >= self.restarts_left:
            return self.after_last_restart, f"{rule}, with no restart left"
        return reaction, rule


@dataclass(frozen=True, slots=True)
class Charge:
    """What each pod of a task group counts against a quota.

    ``uncreated`` of those pods do not exist yet, and ``pending`` exist without a node.
    """

    gang: str
    task_group: str
    amounts: Resources
    uncreated: int = 0
    pending: int = 0


@dataclass(frozen=True, slots=True)
class ResourceQuota:
    """A ResourceQuota that refuses some pods. Amounts have its keys, such as ``requests.cpu``."""

    name: str
    hard: Resources
    used: Resources = NOTHING
    """The usage of the pods that exist."""
    charges: tuple[Charge, ...] = ()
    pods: tuple[tuple[str, Resources], ...] = ()
    """The usage of each bound pod that is in no task group."""

    def refuses_replacement(self, usage: Resources) -> bool:
        """Return whether a pod with this usage could not be created again, as after the quota was lowered."""
        return any(amount and self.used.amount(key) > self.hard.amount(key) for key, amount in usage.items())
