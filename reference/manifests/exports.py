"""Recognises the exports of kube-scheduler-simulator and of KAI's snapshot plugin. Their objects have no ``kind``."""

from collections.abc import Iterator
from typing import Final

from reference.manifests.core.objects import BUDGET, CORE
from reference.manifests.core.templates import patched
from reference.parsing.document import Field
from reference.parsing.pruning import prune

_LISTS: Final = {
    "namespaces": (CORE, "Namespace"),
    "nodes": (CORE, "Node"),
    "pods": (CORE, "Pod"),
    "pvs": (CORE, "PersistentVolume"),
    "persistentVolumes": (CORE, "PersistentVolume"),
    "pvcs": (CORE, "PersistentVolumeClaim"),
    "persistentVolumeClaims": (CORE, "PersistentVolumeClaim"),
    "storageClasses": ("storage.k8s.io", "StorageClass"),
    "priorityClasses": ("scheduling.k8s.io", "PriorityClass"),
    "podDisruptionBudgets": BUDGET,
    "deviceClasses": ("resource.k8s.io", "DeviceClass"),
    "resourceSlices": ("resource.k8s.io", "ResourceSlice"),
    "resourceClaims": ("resource.k8s.io", "ResourceClaim"),
    "csiDrivers": ("storage.k8s.io", "CSIDriver"),
    "csiStorageCapacities": ("storage.k8s.io", "CSIStorageCapacity"),
    "queues": ("scheduling.run.ai", "Queue"),
    "podGroups": ("scheduling.run.ai", "PodGroup"),
    "topologies": ("kai.scheduler", "Topology"),
}


def export_of(root: Field) -> Field | None:
    """Return the mapping that holds the lists of objects, or None if the document is no export."""
    match root.value:
        case {"rawObjects": {"pods": _, "nodes": _}}:
            return root.get("rawObjects")
        case {"pods": list() | None as pods, "nodes": list() | None as nodes, **rest} if "kind" not in rest:
            objects = [*(pods or ()), *(nodes or ())]
            are_objects = all(isinstance(each, dict) and "metadata" in each for each in objects)
            return root if are_objects and (objects or "schedulerConfig" in rest) else None
    return None


def exported_objects(export: Field) -> Iterator[tuple[Field, str, str]]:
    """Yield each object with its kind and API group."""
    for key, (group, kind) in _LISTS.items():
        for each in export.list_of(key):
            prune(each.value, kind)
            yield each, kind, group
    if (configuration := export.get("schedulerConfig")) is not None:
        yield patched(configuration, kind="KubeSchedulerConfiguration"), "KubeSchedulerConfiguration", CORE
