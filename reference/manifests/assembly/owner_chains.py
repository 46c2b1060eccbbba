"""Follows ownerReferences through the objects of the input, as from a pod to its Job and on to a JobSet."""

from collections.abc import Iterator, Sequence
from typing import Final

from reference.manifests.core.objects import Object, sole_owner
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section
from reference.manifests.workloads.cron import RUN_KINDS
from reference.parsing.document import Field

_MAX_DEPTH: Final = 16
# These name an owner even if the objects between it and the pod are not in the input.
_OWNER_LABELS: Final = {
    "batch.kubernetes.io/job-name": "Job",
    "volcano.sh/job-name": "Job",
    "jobset.sigs.k8s.io/jobset-name": "JobSet",
    "ray.io/cluster": "RayCluster",
    "leaderworkerset.sigs.k8s.io/name": "LeaderWorkerSet",
    "sparkoperator.k8s.io/app-name": "SparkApplication",
}
_Owner = tuple[str, str]
"""A kind and a name."""


class OwnerChains:
    """The owners of the workload ``objects`` and of the ``pods``. ``groups`` are Volcano's PodGroups."""

    def __init__(self, objects: Sequence[Object], pods: Sequence[Pod], groups: Sequence[Object]) -> None:
        self._groups = {(each.namespace, each.name): each.field for each in groups}
        self._objects = objects
        self._workloads = {(each.namespace, each.kind, each.name): each.field for each in objects}
        self._fields = self._workloads | {(pod.namespace, "Pod", pod.name): pod.source for pod in pods}
        self._chains: dict[tuple[str, _Owner], tuple[_Owner, ...]] = {}

    def top_level(self) -> Iterator[Object]:
        """Yield the workload objects that no other one owns. Each run of a CronJob is a workload of its own."""
        owners_of = [self._above(obj) for obj in self._objects]
        with_runs = {(space, kind, name) for owners in owners_of for space, kind, name in owners if kind in RUN_KINDS}
        may_own = self._workloads.keys() - with_runs
        for obj, owners in zip(self._objects, owners_of, strict=True):
            if may_own.isdisjoint(owners) and (obj.namespace, obj.kind, obj.name) not in with_runs:
                yield obj

    def _above(self, obj: Object) -> list[tuple[str, str, str]]:
        chain = self._chain(namespace := obj.namespace, _controller(obj.field))
        return [(namespace, *owner) for owner in chain if owner != (obj.kind, obj.name)]

    def lineage(self, obj: Object) -> tuple[_Owner, ...]:
        """Return the object and its owners, nearest first."""
        return ((obj.kind, obj.name), *self._chain(obj.namespace, _controller(obj.field)))

    def of_pod(self, pod: Pod) -> tuple[_Owner, ...]:
        """Return a pod's owners, nearest first. A pod without any has those of its PodGroup."""
        chain, labels = self._chain(pod.namespace, _controller(pod.source)), pod.labels.raw
        for label in filter(labels.get, _OWNER_LABELS):
            if (owner := (_OWNER_LABELS[label], labels[label])) not in chain:
                chain += self._chain(pod.namespace, owner)
        named = pod.annotations.raw.get("scheduling.k8s.io/group-name", "")
        if not chain and (group := self._groups.get((pod.namespace, named))) is not None:
            return self._chain(pod.namespace, _controller(group))
        return chain

    def _chain(self, namespace: str, first: _Owner | None) -> tuple[_Owner, ...]:
        if first is None:
            return ()
        if (namespace, first) not in self._chains:
            chain = [first]
            while len(chain) < _MAX_DEPTH and (field := self._fields.get((namespace, *chain[-1]))) is not None:
                if (owner := _controller(field)) is None or owner in chain:
                    break
                chain.append(owner)
            self._chains[namespace, first] = tuple(chain)
        return self._chains[namespace, first]


def _controller(obj: Field) -> _Owner | None:
    """Return the owner that is marked as the controller, or else the first."""
    stated = obj.peek("metadata", "ownerReferences")
    if stated in (None, []):
        return None
    if only := sole_owner(stated):
        return only
    references = section(obj, "metadata").list_of("ownerReferences")
    owner = next((each for each in references if each.mapping().get("controller")), references[0])
    return owner.need("kind", "the owner's kind").name(), owner.need("name", "the owner's name").name()
