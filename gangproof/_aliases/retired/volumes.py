"""Released names of ``reference.manifests.core.volumes``."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import reduce
from typing import Final

from reference.cluster import Caveat, Reason, ReasonCode
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import CLAIM
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.storage import STORAGE_CLASS, VOLUME, ZONE_LABELS
from reference.manifests.core.templates import at, merged, patched, section, text_at
from reference.parsing.document import Field

_SHARED: Final = frozenset({"ReadWriteMany", "ReadOnlyMany"})
_MISSING, _DELETED = "does not exist", "is being deleted"
_EXCLUSIVE: Final = "ReadWriteOncePod"
_REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"


def with_volumes(pod: Field, namespace: str, index: Index, *, restricts_nodes: bool = True) -> Field:
    """Return a pod or a template with the node affinity of its bound volumes, and without its shared claims.

    Pass ``restricts_nodes=False`` for Kueue, which chooses flavors and domains without looking at volumes.
    """
    if pod.peek("spec", "volumes") is None and pod.peek("spec") is not None:
        return pod
    spec, applied = section(pod, "spec"), set[int]()
    for position, name in _claims(spec).items():
        claim = index.find(*CLAIM, name, namespace)
        if claim is None or (rules := _claim_rules(name, namespace, index)) is None:
            continue
        if rules:
            if not restricts_nodes:
                continue
            spec = reduce(_restricted, rules, spec)
        # The scheduler may also limit how many disks a node attaches, and how many pods use one.
        if any(mode.string() in _SHARED for mode in claim.spec.list_of("accessModes")):
            applied.add(position)
    if applied:
        spec = patched(spec, volumes=[each for i, each in enumerate(spec.mappings_of("volumes")) if i not in applied])
    return pod if spec.value is pod.mapping().get("spec") else patched(pod, spec=spec.value)


def volume_ties(spec: Field, namespace: str, index: Index) -> tuple[Field | None, bool]:
    """Return a bound pod's spec with the affinity of its volumes, or None if these allow every node.

    Also return whether it has local data: a directory of its node, or a claim whose volume is not in the input.
    """
    if not (volumes := spec.mappings_of("volumes")):
        return None, False
    near, is_local = None, any("hostPath" in each for each in volumes)
    for name in _claims(spec).values():
        if (rules := _claim_rules(name, namespace, index)) is None:
            is_local = True
        elif rules:
            near = reduce(_restricted, rules, near or spec)
    return near, is_local


def unusable_claim(pod: Field, namespace: str, index: Index) -> Reason | None:
    """Return why the scheduler does not consider a pod of a live cluster."""
    for name in _claims(section(pod, "spec")).values() if is_stored(pod) else ():
        if problem := _problem(name, namespace, index):
            full_name = f"{namespace}/{name}"
            text = f"PersistentVolumeClaim {full_name} {problem}"
            return Reason(text, ReasonCode.MISSING_OBJECT, kind="PersistentVolumeClaim", name=full_name)
    return None


def lacks_claim(pod: Pod, index: Index) -> bool:
    """Return whether a claim of a live pod is missing or being deleted."""
    names = _claims(pod.spec).values() if is_stored(pod.source) else ()
    return any(_problem(name, pod.namespace, index) in (_MISSING, _DELETED) for name in names)


def has_unlocated_volume(pod: Pod, index: Index) -> bool:
    """Return whether the pod has a volume that may reach only some nodes or none, and the input does not say which."""
    claims = [index.find(*CLAIM, name, pod.namespace) for name in _claims(pod.spec).values()]
    unapplied = [each for each in claims if each is None or _volume(each, index) is None]
    ephemeral = (f"{pod.name}-{each.get('name')}" for each in pod.spec.mappings_of("volumes") if "ephemeral" in each)
    unapplied += (index.find(*CLAIM, name, pod.namespace) for name in ephemeral)
    return not all(each and _follows_pod(each.field, index) for each in unapplied)


def _follows_pod(claim: Field, index: Index) -> bool:
    """Return whether a claim's volume will be created for whichever node the pod gets."""
    found = index.find(*STORAGE_CLASS, text_at(claim, "spec", "storageClassName"))
    if found is None or text_at(claim, "spec", "volumeName") or found.field.mapping().get("allowedTopologies"):
        return False
    is_static = text_at(found.field, "provisioner") == "kubernetes.io/no-provisioner"
    return not is_static and text_at(found.field, "volumeBindingMode") == "WaitForFirstConsumer"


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
        keys = ((pod.namespace, name) for name in _claims(pod.spec).values()) if self._users and pod.is_active else ()
        return [key for key in dict.fromkeys(keys) if key in self._users]


def _claims(spec: Field) -> dict[int, str]:
    """Return the names of the claims, by their position in ``volumes``."""
    names: dict[int, str] = {}
    for i, each in enumerate(spec.mappings_of("volumes")):
        if "persistentVolumeClaim" in each:
            claim = each["persistentVolumeClaim"]
            if not (type(claim) is dict and type(name := claim.get("claimName")) is str):
                name = text_at(spec.list_of("volumes")[i], "persistentVolumeClaim", "claimName")
            names[i] = name
    return names


def _volume(claim: Object, index: Index) -> Object | None:
    return index.find(*VOLUME, text_at(claim.field, "spec", "volumeName"))


def _claim_rules(name: str, namespace: str, index: Index) -> list[list[Field]] | None:
    """Return the ``_node_rules`` of a claim's volume, or None if the input lacks either."""
    volume = (claim := index.find(*CLAIM, name, namespace)) and _volume(claim, index)
    return _node_rules(volume) if volume else None


def _node_rules(volume: Object) -> list[list[Field]]:
    """Return the terms of its node affinity, and those of its zone labels. A node must match one term of each list."""
    terms = at(volume.field, "spec", "nodeAffinity", "required", "nodeSelectorTerms")
    labels, choices = volume.labels(), list[list[list[object]]]()
    for key, newer in ZONE_LABELS.items():
        if all(zones := [each.strip() for each in labels.raw.get(key, "").split("__")]):
            own, other = ({"key": each, "operator": "In", "values": zones} for each in (key, newer))
            choices.append([[own], [{"key": key, "operator": "DoesNotExist"}, other]] if key != newer else [[own]])
    unlabelled = [{"key": key, "operator": "DoesNotExist"} for key in ZONE_LABELS]
    matches = [unlabelled, *([*itertools.chain(*each)] for each in itertools.product(*choices))] if choices else []
    zonal = [replace(volume.metadata, value={"matchExpressions": each}) for each in matches]
    return [rule for rule in (terms.elements() if terms else [], zonal) if rule]


def _problem(claim_name: str, namespace: str, index: Index) -> str:
    if (claim := index.find(*CLAIM, claim_name, namespace)) is None:
        # A claim counts as missing only if the input lists the claims of the namespace.
        return _MISSING if any(is_stored(each.field) for each in index.in_namespace(*CLAIM, namespace)) else ""
    phase, name = text_at(claim.field, "status", "phase"), text_at(claim.field, "spec", "storageClassName")
    if at(claim.field, "metadata", "deletionTimestamp"):
        return _DELETED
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
