"""A workload's controller: the program that creates its pods, replaces lost ones and decides when it has failed.

A scheduler only gives nodes to the pods that exist. To know what a cluster does next, one must also know the
controllers, and each kind of workload, from a Job to a RayJob, has its own. The readers of manifests reduce them all to
one `Controller` record, so that the transition model (``reference.dynamics``) needs to know no kind.

For example, this Job may need all its pods at once, replaces two lost pods, and fails at the third loss:

    Controller(may_need=Needs.ALL_PODS, losses=LossRules(on_pod_loss=PodLoss.ABORT, tolerated_losses=2))

Stored clusters (the format cluster/v1) hold the fields of a controller and of its four parts in one mapping, under
their names. So none of those fields can be renamed, and no two parts can use the same name.
"""

import enum
from dataclasses import dataclass, field, replace

from reference.cluster.loss_rules import LossRules
from reference.cluster.pod_creation import PodCreation
from reference.cluster.time_limits import TimeLimits


class Needs(enum.Enum):
    """How many of a workload's pods must have a node at the same time, from fewest to most."""

    ANY_POD = "any_pod"
    """Each pod is useful alone."""
    MINIMUM = "minimum"
    """The minimum of its gang, which is the number of pods that the scheduler must place together."""
    ALL_PODS = "all_pods"


@dataclass(frozen=True, slots=True)
class Leftovers:
    """What stays in the cluster when a workload has failed or ended.

    A PodGroup is the object that stands for the gang in the scheduler's queue.
    """

    keeps_failed_pods: bool = False
    """Whether its bound pods stay when it has failed, at its deadline or for a pod that is not replaced."""
    deletes_failed_group: bool = False
    """Whether a pod that is not replaced fails the workload and ends its PodGroup, so that the rest leave the queue."""
    may_leak_group: bool = False
    """Whether its Volcano PodGroup may keep the quota that it reserves (minResources) after the workload has ended."""


@dataclass(frozen=True, slots=True)
class Controller:
    """How the controller of one workload behaves. By default it creates all pods at once, and replaces lost ones.

    A manifest does not always say whether the pods depend on each other, so there are two bounds. With fewer pods than
    ``needs``, the workload cannot finish. With those of ``may_need``, it can. Between the two, we do not know.
    """

    needs: Needs = Needs.ANY_POD
    may_need: Needs = Needs.ANY_POD
    is_elastic: bool = False
    """Whether the workload may go on with fewer pods than the minimum of its gang."""
    creation: PodCreation = field(default=PodCreation())
    """Which pods it creates only after others."""
    losses: LossRules = field(default=LossRules())
    """How it reacts when a pod is evicted, or loses its node."""
    limits: TimeLimits = field(default=TimeLimits())
    """When it gives up waiting or running."""
    leftovers: Leftovers = field(default=Leftovers())

    def missing_drains(self) -> Controller:
        """Return this controller as it behaves if the pods of a drained node are gone before it sees them fail.

        It then only finds that pods are missing, and creates them again.
        """
        return replace(self, losses=replace(self.losses, on_drain=LossRules()))
