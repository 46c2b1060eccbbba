"""The objects that drivers publish for each node: ResourceSlices and a CSINode. A copy of a node gets them too."""

import hashlib
import re
from typing import Any, Final

from gangproof.analysis.editing.source import Source
from reference.manifests.core.device_claims import allocated_devices, claim_sources
from reference.manifests.core.devices import RESOURCE_SLICE, Device, current_slices
from reference.manifests.core.objects import Object
from reference.manifests.core.storage import CSI_NODE
from reference.manifests.core.templates import mapping_at, text_at

_UNIQUE: Final = re.compile(r"uuid|guid|serial|wwn|(?:host|node)_?name|^mac(?:_?addr(?:ess)?)?$", re.IGNORECASE)
"""Names of attributes that differ between equal nodes. An index or a PCI address does not."""


def companions_of(source: Source, node: str) -> list[dict[str, Any]]:
    """Return those of one node. The devices that its DaemonSet pods hold are left out, like their other requests."""
    index = source.collection.index
    held = _held_by_daemons(source, node)
    found = []
    for resource_slice in current_slices(index.of(*RESOURCE_SLICE)):
        spec = resource_slice.spec
        if text_at(spec, "nodeName") == node:
            pool = text_at(spec, "driver"), text_at(spec, "pool", "name")
            free = [device.value for device in spec.list_of("devices") if (*pool, text_at(device, "name")) not in held]
            found.append(_manifest(resource_slice, {**spec.mapping(), "devices": free}))
    if csi_node := index.find(*CSI_NODE, node):
        found.append(_manifest(csi_node, dict(csi_node.spec.mapping())))
    return found


def for_node(companion: dict[str, Any], node: str) -> dict[str, Any]:
    """Return one of ``companions_of`` for a new node. Its devices are in pools of their own, so no claim holds them."""
    metadata = companion["metadata"]
    if companion["kind"] != RESOURCE_SLICE[1]:
        return {**companion, "metadata": {**metadata, "name": node}}
    pool = companion["spec"].get("pool") or {}
    spec = {**companion["spec"], "nodeName": node, "pool": {**pool, "name": f"{node}/{pool.get('name', 'pool')}"}}
    spec["devices"] = [_with_own_identity(device, node) for device in spec["devices"]]
    return {**companion, "metadata": {**metadata, "name": f"{node}-{metadata['name']}"}, "spec": spec}


def _with_own_identity(device: dict[str, Any], node: str) -> dict[str, Any]:
    """A selector that names one device or host must not match its copy."""
    if basic := device.get("basic"):
        return {**device, "basic": _with_own_identity(basic, node)}
    attributes = dict(device.get("attributes") or {})
    for name, value in attributes.items():
        match value:
            case {"string": str(text)} if _UNIQUE.search(name.rpartition("/")[2]):
                attributes[name] = {"string": hashlib.sha256(f"{node}/{text}".encode()).hexdigest()[:32]}
    return {**device, "attributes": attributes} if attributes else device


def _manifest(obj: Object, spec: dict[str, Any]) -> dict[str, Any]:
    metadata: dict[str, Any] = {"name": obj.name}
    if annotations := mapping_at(obj.metadata, "annotations"):
        metadata["annotations"] = annotations
    version = text_at(obj.field, "apiVersion") or f"{obj.group}/v1"
    return {"apiVersion": version, "kind": obj.kind, "metadata": metadata, "spec": spec}


def _held_by_daemons(source: Source, node: str) -> set[Device]:
    daemons = (pod for pod in source.collection.derived.pods if pod.node == node and pod.full_name in source.daemons)
    claims = (claim for pod in daemons for _, claim in claim_sources(pod, source.collection.index) if claim)
    return {device for claim in claims for device in allocated_devices(claim)}
