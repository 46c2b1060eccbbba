"""Kubernetes' ResourceQuota: a limit on the pods that exist in a namespace, whether they have a node or not.

The API server refuses to create a pod beyond it, so the scheduler never sees that pod. For example, a Job of three pods
under ``pods: 2`` is one `Charge` with ``pending=2, uncreated=1``.
"""

from dataclasses import dataclass

from reference.cluster.resources import NOTHING, Resources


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
