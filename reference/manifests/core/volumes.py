"""Applies the PersistentVolumeClaims of a waiting pod, as kube-scheduler's VolumeBinding plugin does.

Volcano and YuniKorn run the same plugin. A claim that is not fully applied stays in the pod, and becomes a caveat.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from reference.cluster import Caveat, Reason, ReasonCode
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import merged, patched, section, text_at
from reference.parsing.document import Field

CLAIM: Final = (CORE, "PersistentVolumeClaim")
VOLUME: Final = (CORE, "PersistentVolume")
STORAGE_CLASS: Final = ("storage.k8s.io", "StorageClass")
_SHARED: Final = frozenset({"ReadWriteMany", "ReadOnlyMany"})
_EXCLUSIVE: Final = "ReadWriteOncePod"
_REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"


def with_volumes(pod: Field, namespace: str, index: Index, *, restricts_nodes: bool = True) -> Field:
    """Return a pod or a template with the node affinity of its bound volumes, and without its shared claims.

    Pass ``restricts_nodes=False`` for Kueue, which chooses flavors and domains without looking at volumes.
    """
    spec, applied = section(pod, "spec"), list[Field]()
    for mount, name in _claims(spec):
        claim = index.find(*CLAIM, name, namespace)
        if claim is None or (volume := index.find(*VOLUME, text_at(claim.spec, "volumeName"))) is None:
            continue
        if terms := section(volume.spec, "nodeAffinity", "required").list_of("nodeSelectorTerms"):
            if not restricts_nodes:
                continue
            spec = _restricted(spec, terms)
        # The scheduler may also limit how many disks a node attaches, and how many pods use one.
        if any(mode.string() in _SHARED for mode in claim.spec.list_of("accessModes")):
            applied.append(mount)
    if applied:
        paths = {each.path for each in applied}
        spec = patched(spec, volumes=[each.value for each in spec.list_of("volumes") if each.path not in paths])
    return pod if spec.value is pod.mapping().get("spec") else patched(pod, spec=spec.value)


def volume_affinity(pod: Field, namespace: str, index: Index) -> Field | None:
    """Return a spec with the pod's affinity and that of its volumes, or None if these allow every node."""
    spec = section(with_volumes(pod, namespace, index), "spec")
    is_same = spec.mapping().get("affinity") is section(pod, "spec").mapping().get("affinity")
    return None if is_same else spec


def has_local_data(spec: Field, namespace: str, index: Index) -> bool:
    """Return whether a bound pod uses a directory of its node, or a claim whose volume is not in the input."""
    if any("hostPath" in each for each in spec.mappings_of("volumes")):
        return True
    claims = (index.find(*CLAIM, name, namespace) for _, name in _claims(spec))
    return not all(claim and index.find(*VOLUME, text_at(claim.spec, "volumeName")) for claim in claims)


def unusable_claim(pod: Field, namespace: str, index: Index) -> Reason | None:
    """Return why the scheduler does not consider a pod of a live cluster."""
    for _, name in _claims(section(pod, "spec")) if is_stored(pod) else ():
        if (claim := index.find(*CLAIM, name, namespace)) is not None:
            problem = _problem(claim, index)
        else:  # a claim counts as missing only if the input lists the claims of the namespace
            is_listed = any(is_stored(each.field) for each in index.in_namespace(*CLAIM, namespace))
            problem = "does not exist" if is_listed else ""
        if problem:
            full_name = f"{namespace}/{name}"
            return Reason(f"PersistentVolumeClaim {full_name} {problem}", ReasonCode.MISSING_OBJECT, name=full_name)
    return None


class ExclusiveClaims:
    """The ReadWriteOncePod claims. kube-scheduler lets only one pod at a time use each."""

    def __init__(self, pods: Sequence[Pod], index: Index) -> None:
        claims = [
            each for each in index.of(*CLAIM) if _EXCLUSIVE in map(Field.string, each.spec.list_of("accessModes"))
        ]
        self._users = {(each.namespace, each.name): 0 for each in claims}
        for pod in pods:
            for key in self._used_by(pod):
                self._users[key] += pod.count

    def caveats(self, pod: Pod) -> Iterator[Caveat]:
        """Yield a caveat for each such claim that the pod shares with another."""
        for namespace, name in self._used_by(pod):
            if (count := self._users[namespace, name]) > 1:
                text = (
                    f"{count} pods use PersistentVolumeClaim {namespace}/{name}, but {_EXCLUSIVE} admits one at a time"
                )
                yield Caveat(_EXCLUSIVE, text)

    def _used_by(self, pod: Pod) -> list[tuple[str, str]]:
        keys = ((pod.namespace, name) for _, name in _claims(pod.spec)) if self._users and pod.is_active else ()
        return [key for key in dict.fromkeys(keys) if key in self._users]


def _claims(spec: Field) -> Iterator[tuple[Field, str]]:
    for each in spec.list_of("volumes"):
        if "persistentVolumeClaim" in each.mapping():
            yield each, text_at(each, "persistentVolumeClaim", "claimName")


def _problem(claim: Object, index: Index) -> str:
    phase, name = text_at(claim.status, "phase"), text_at(claim.spec, "storageClassName")
    if claim.metadata.get("deletionTimestamp"):
        return "is being deleted"
    if phase == "Lost":
        return "has lost its volume"
    if phase != "Pending":
        return ""
    if name and (found := index.find(*STORAGE_CLASS, name)):
        return "" if text_at(found.field, "volumeBindingMode") == "WaitForFirstConsumer" else "is not bound"
    if name:
        return f"is not bound: StorageClass {name} does not exist" if index.of(*STORAGE_CLASS) else ""
    return "is not bound"


def _restricted(spec: Field, terms: list[Field]) -> Field:
    """A node must match one of the pod's own terms and one of ``terms``."""
    own = section(spec, "affinity", "nodeAffinity", _REQUIRED).list_of("nodeSelectorTerms")
    keys = ("matchExpressions", "matchFields")
    both = [
        {key: [*left.mappings_of(key), *right.mappings_of(key)] for key in keys}
        for left in own
        for right in terms
        if any(map(left.mappings_of, keys))  # an empty term matches no node
    ]
    stated: object = (both or [{}]) if own else [each.value for each in terms]
    return merged(spec, {"affinity": {"nodeAffinity": {_REQUIRED: {"nodeSelectorTerms": stated}}}})
