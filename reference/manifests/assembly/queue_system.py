"""The interface between the loader and one scheduler's queues, and the grouping of pods that all of them share.

Several schedulers may share a cluster, and an answer is about one. Each has a ``QueueSystem``, which says what pods
ask for it and reads its queues. Volcano's, for example, claims the pods with ``schedulerName: volcano``, and sorts
them into its PodGroups with ``Groups``.

``Contents`` is what the input files hold. A ``Pod`` may be a *template*, which stands for pods that a controller has
yet to create. It is *live* if it comes from an API server. Its *workload* is the job or service that it belongs to, and
its ``owners`` are the kind and name of its owner, of that object's owner, and so on.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import Pod

if TYPE_CHECKING:
    from reference.manifests.contents import Contents


class System(enum.Enum):
    """The scheduler that an input describes."""

    YUNIKORN = "yunikorn"
    VOLCANO = "volcano"
    KUEUE = "kueue"
    KAI = "kai"
    COSCHEDULING = "coscheduling"
    KUBERNETES = "kubernetes"
    RAY = "ray"


@dataclass(frozen=True, slots=True)
class QueueSystem:
    """How to recognise and read one scheduler's objects."""

    system: System
    kinds: tuple[tuple[str, str], ...]
    """The API group and kind of its objects."""
    claims: Callable[[Contents], Callable[[Pod], bool]]
    """Returns a test of whether a pod asks for this scheduler."""
    read: Callable[[ClusterBuilder, Sequence[Pod]], None]
    """Reads queues, configuration and the gangs of the given pods."""
    adopts: Callable[[Contents], Callable[[Pod], bool]] = lambda collection: lambda pod: False
    """Returns a test of whether it also takes a pod that asks for no gang scheduler."""
    is_configured: Callable[[Contents], bool] = lambda collection: False
    """Whether the input has its configuration, other than as objects of ``kinds``."""
    waiting: Callable[[Contents], int] = lambda collection: 0
    """Counts the gangs that wait according to its own objects. These may have no pods yet."""


class Groups:
    """PodGroups or Kueue Workloads, found by name or through the owner that they share with a pod."""

    def __init__(self, objects: Iterable[Object]) -> None:
        self.objects = {group.full_name: group for group in objects}
        self._by_owner: dict[tuple[str, str, str], list[str]] = {}
        """The names of the groups, by the namespace, kind and name of each of their owners."""
        for name, group in self.objects.items():
            for owner in group.owners():
                self._by_owner.setdefault((group.namespace, *owner), []).append(name)

    def owning(self, pod: Pod) -> list[str]:
        """Return the groups that belong to the pod itself, or else to its nearest owner that has any."""
        if not self._by_owner:
            return []
        nearest_first = pod.owners if pod.is_template else (("Pod", pod.name), *pod.owners)
        for owner in nearest_first:
            groups = self._by_owner.get((pod.namespace, *owner))
            if groups:
                return groups
        return []

    def sort(
        self, pods: Iterable[Pod], named: Callable[[Pod], str | None], *, adopts_pods: bool = True
    ) -> tuple[dict[str, list[Pod]], list[Pod]]:
        """Return the pods of each group by ``namespace/name``, and the pods of none.

        ``named`` gives the group that a pod names. If it names none that is in the input, the pod joins the only group
        of its owner. A live pod does so only with ``adopts_pods``, which says that a controller moves existing pods.
        Failing that, a pod that names a missing group is listed under that name, unless its workload creates a gang.
        """
        members: dict[str, list[Pod]] = {name: [] for name in self.objects}
        rest: list[Pod] = []
        for pod in pods:
            name = named(pod)
            key = f"{pod.namespace}/{name}" if name else None
            if key not in self.objects:
                owning = self.owning(pod) if adopts_pods or not pod.is_live else []
                if len(owning) == 1:
                    key = owning[0]
                elif pod.workload is not None and pod.workload.gang is not None:
                    # Its workload describes the group that the controller creates, so no group is missing.
                    key = None
            if key is None:
                rest.append(pod)
            else:
                members.setdefault(key, []).append(pod)
        return {name: without_created(own) for name, own in members.items()}, rest


def without_created(pods: Sequence[Pod]) -> list[Pod]:
    """Return a group's pods, without the templates if their pods may exist already.

    An active pod without an owner cannot be matched to its template, so keeping both could count it twice.
    """
    if any(not pod.is_template and not pod.owners and pod.is_active for pod in pods):
        return [pod for pod in pods if not pod.is_template]
    return list(pods)


def by_workload(pods: Iterable[Pod]) -> Mapping[tuple[str, str, str], list[Pod]]:
    """Group pods by namespace, kind and name: of their workload, else of their top owner, else of the pod itself."""
    found: dict[tuple[str, str, str], list[Pod]] = {}
    for pod in pods:
        found.setdefault((pod.namespace, *pod.job), []).append(pod)
    return found
