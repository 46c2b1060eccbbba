"""The keys of a live object that no schema in our table has.

The API server has validated such an object, so the key is a newer field and no mistake. But the object may also be a
copy or a dump that someone has edited, or that what-if has patched. Nothing tells the two apart, and in both we do not
know what the key is meant to do. So it is a doubt, unless it lies in a part that no scheduler reads:

    spec.template.spec.containers.resource                  a doubt
    spec.template.spec.containers.securityContext.sandbox   harmless

That holds for all of an object that waits, sets rules, or holds or offers room, even if the key resembles no valid one.
A dump has very many running pods, so ``slips`` checks those, storage and devices by a quicker walk. Of other objects,
such as a finished job, it checks only the metadata.
"""

import functools
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat
from reference.errors import shorten
from reference.manifests.schemas.mistakes import EITHER_WAY, Mistake, object_mistakes
from reference.manifests.schemas.table import table, versions_of
from reference.parsing.document import Field
from reference.parsing.position import Path
from reference.parsing.pruning import CONTAINER_RUNTIME_FIELDS

_HARMLESS_PARTS: Final = frozenset(
    {
        *CONTAINER_RUNTIME_FIELDS,
        # Of a pod.
        "dnsConfig", "ephemeralContainers", "hostAliases", "imagePullSecrets",
        "resizePolicy", "restartPolicyRules",
        # Of its volumes. The disks have a caveat anyway.
        "configMap", "downwardAPI", "emptyDir", "hostPath", "image", "nfs", "projected", "secret",
        "awsElasticBlockStore", "azureDisk", "cinder", "gcePersistentDisk", "iscsi", "rbd",
        # Of a TrainJob, where it has a caveat anyway.
        "initializer",
        # Of any object.
        "managedFields", "ownerReferences", "status",
        # Of the configuration of kube-scheduler or Kueue.
        "clientConnection", "health", "internalCertManagement", "leaderElection", "metrics", "tls", "webhook",
    }
)  # fmt: skip
"""Whatever is new below these keys changes how a program runs, or is only reported, and places no pod."""
_EMPTY: Final[tuple[object, ...]] = (None, "", [], {})
"""An API server prints these for a field that is not set. A 0 or a false may well be a setting."""
_CORE_KINDS_WITH_ROOM: Final = frozenset({"PersistentVolume", "PersistentVolumeClaim", "Pod"})
_GROUPS_WITH_ROOM: Final = frozenset({"resource.k8s.io", "storage.k8s.io"})
"""These kinds and groups hold or offer what a gang needs, and nothing else checks all their keys in a dump."""


def newer_fields(obj: Field, group: str, kind: str) -> Iterator[Caveat]:
    """Return a doubt for each unknown key of a live object that may change an answer."""
    return map(newer_field_doubt, newer_keys(obj, group, kind))


def newer_keys(obj: Field, group: str, kind: str) -> list[Mistake]:
    """Return the unknown keys of a live object that may change an answer."""
    whole = obj.mapping()
    checked = {key: value for key, value in whole.items() if key != "status"}
    if "metadata" in checked:  # its labels and annotations are slow to check, and may have any key
        checked["metadata"] = _with_unknown_keys(checked["metadata"])
    found = _unknown_keys(obj, group, kind, checked)
    # A Node's status often gets new fields. But a kubelet reports ``allocatable`` whenever it reports ``capacity``.
    status = whole.get("status") if kind == "Node" else None
    if type(status) is dict and "allocatable" not in status:
        in_status = object_mistakes(replace(obj, value={"status": status}), group, kind)
        found += [mistake for mistake in in_status if mistake.is_unknown_key and mistake.subject.count(".") == 1]
    if kind == "ResourceClaim":  # its status has the devices in use
        found += [key for key in _unknown_keys_quickly(obj, group, kind) if key.subject.startswith("status.")]
    return found


def slips(obj: Field, group: str, kind: str) -> Iterator[Caveat]:
    """Yield a doubt for each unknown key in the metadata of a live object, or anywhere in one that concerns room.

    This runs on every object of a dump, so the full check descends only where a quick look finds something.
    """
    whole = obj.mapping()
    metadata = _with_unknown_keys(whole.get("metadata"))
    containers = _suspect_containers(whole.get("spec")) if kind == "Pod" else {}
    found = []
    if metadata or containers:
        found += _unknown_keys(obj, group, kind, {"metadata": metadata, "spec": containers})
    if group in _GROUPS_WITH_ROOM or (not group and kind in _CORE_KINDS_WITH_ROOM):
        found += _unknown_keys_quickly(obj, group, kind)
    yield from dict.fromkeys(map(newer_field_doubt, found))


def _unknown_keys_quickly(obj: Field, group: str, kind: str) -> list[Mistake]:
    """Return the unknown keys. Only a ResourceClaim's status is read: it has the devices in use."""
    whole, versions = obj.mapping(), versions_of(group, kind)
    # The items of a typed list, such as a PodList, state no version.
    struct = versions.get(str(whole.get("apiVersion") or "v1").rpartition("/")[2])
    if struct is None:
        return []
    found = _unknown_in(whole, struct)
    if kind == "ResourceClaim" and (status := table().structs[struct].get("status")):
        found += [(("status", *path), value) for path, value in _unknown_in(whole.get("status"), status)]
    mistakes = []
    for path, value in found:
        subject = ".".join(shorten(step) for step in path if isinstance(step, str))
        field = Field(obj.document, obj.path + path, value)
        mistakes.append(
            Mistake(field=field, subject=subject, text=f"{subject} is no field of {kind}", is_unknown_key=True)
        )
    return mistakes


def _unknown_in(value: object, struct: str) -> list[tuple[Path, object]]:
    """Return the path and value of each unknown key in a struct or a list of them. It skips scalars, to be quick."""
    found: list[tuple[Path, object]] = []
    if type(value) is list:
        for position, element in enumerate(value):
            for path, member in _unknown_in(element, struct):
                found.append(((position, *path), member))
    elif type(value) is dict:
        valid, inner_structs = _keys_of(struct), _inner_structs(struct)
        for key in value:
            if key in inner_structs:
                for path, member in _unknown_in(value[key], inner_structs[key]):
                    found.append(((key, *path), member))
            elif key not in valid and value[key] not in _EMPTY:
                found.append(((key,), value[key]))
    return found


@functools.cache
def _inner_structs(struct: str) -> dict[str, str]:
    """Return the members that are structs or lists of them, and may change an answer. Metadata has its own check."""
    structs = table().structs
    types = {key: stated.removeprefix("[]").partition("|")[0] for key, stated in structs[struct].items()}
    skipped = _HARMLESS_PARTS | {"metadata"}
    return {key: name for key, name in types.items() if name in structs and key not in skipped}


def _with_unknown_keys(metadata: object) -> dict[str, object]:
    """Return the members of an object's metadata that the schema lacks."""
    valid = _keys_of("meta.v1.ObjectMeta")
    if type(metadata) is not dict or valid.issuperset(metadata):
        return {}
    return {key: value for key, value in metadata.items() if key not in valid}


def _suspect_containers(spec: object) -> dict[str, object]:
    """Return the lists of a pod spec in which some container lacks ``resources``, or has an unknown key in them.

    An API server prints ``resources`` for every container, even if they are empty.
    """
    valid = _keys_of("core.v1.ResourceRequirements")
    suspect: dict[str, object] = {}
    for key in ("containers", "initContainers"):
        if type(spec) is dict and key in spec and type(spec[key]) is list:
            for container in spec[key]:
                resources = container.get("resources") if type(container) is dict else None
                if type(resources) is not dict or not valid.issuperset(resources):
                    suspect[key] = spec[key]
    return suspect


@functools.cache
def _keys_of(struct: str) -> frozenset[str]:
    return frozenset(table().structs[struct])


def _unknown_keys(obj: Field, group: str, kind: str, checked: Mapping[str, object]) -> list[Mistake]:
    """Return the unknown keys in ``checked``, a part of ``obj``, that are set and are not in a harmless place."""
    mistakes = object_mistakes(Field(obj.document, obj.path, checked), group, kind)
    unknown = (mistake for mistake in mistakes if mistake.is_unknown_key and mistake.field.value not in _EMPTY)
    return [mistake for mistake in unknown if _HARMLESS_PARTS.isdisjoint(mistake.field.path[len(obj.path) : -1])]


def newer_field_doubt(key: Mistake) -> Caveat:
    """Return the doubt about an unknown key that may be valid."""
    text = f"{key.subject} is a newer field or a mistake in an edited copy, and is not modelled"
    return Caveat(key.subject, text, effects=EITHER_WAY, is_about_input=True)
