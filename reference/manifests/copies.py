"""Decides what counts when the input has one object twice.

Users pass overlapping dumps, or an edited object beside a snapshot in order to try a change:

    a live Queue, and a manifest of it       the manifest replaces it
    a live Job, and a manifest of it         the manifest is ignored, because the Job's pods are in the input
    two copies with one uid                  an edited export, or else the higher resourceVersion
    two manifests                            an error in a named file; in a folder the first counts, with a caveat
"""

from dataclasses import replace

from reference.cluster import Caveat, Effect
from reference.manifests.contents import Contents
from reference.manifests.core.admission import note_node
from reference.manifests.core.nodes import read_node
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.templates import text_at
from reference.manifests.workloads import ADAPTERS
from reference.manifests.yunikorn.queue_source import carried_config
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED


def store(contents: Contents, obj: Object, field: Field, is_named: bool) -> None:
    """Index an object, or reconcile it with an earlier one of its name. ``field`` is the object as written."""
    kind = obj.kind
    first = contents.index.add(obj)
    if first is not obj:
        if kind not in ("Node", "Pod") and is_stored(first.field) != is_stored(field):
            manifest, live = (first, obj) if is_stored(field) else (obj, first)
            _apply(contents, manifest, live)
            return
        uid = text_at(obj.metadata, "uid")
        if uid and uid == text_at(first.metadata, "uid"):
            _merge_copies(contents, first, obj)
            return
    # Named files may overlap. Two directories with the same nodes are two clusters.
    file = first.field.document.file
    if is_named and file in contents.named_files and file != field.document.file and first.field.value == field.value:
        return
    if kind == "Node":
        node = read_node(field, contents.diagnostics)
        contents.add_node(node, field)
        note_node(node, contents.index)
    elif kind == "ConfigMap":
        contents.config_files.queue_config_maps += filter(carried_config, [field])
        if first is not obj:
            _repeated(contents, obj, first, is_named=False)
    elif first is not obj:
        _repeated(contents, obj, first, is_named)


def _apply(contents: Contents, manifest: Object, live: Object) -> None:
    """Resolve a manifest of an object that exists. A workload's pods are in the input, so it is not replaced."""
    name = f"{live.kind} {live.display_name}"
    if _has_pods(live):
        contents.index.replace(live)
        text = f"{name} already exists in the cluster: its manifest is ignored; rename it to add a second one"
        contents.diagnostics.caveat(manifest.field, Caveat("duplicate object", text, effects=Effect.ASSUMES))
    elif _is_bound(live):
        contents.index.replace(live)
        contents.diagnostics.add(manifest.field, f"{name} is already bound in the cluster: its manifest is ignored")
    else:
        contents.diagnostics.add(manifest.field, f"this manifest replaces the cluster's {name}")
        _replace(contents, live, manifest)


def _merge_copies(contents: Contents, first: Object, second: Object) -> None:
    """Choose between two copies of a live object: from overlapping dumps, or from a dump and an edited export."""
    older, newer = sorted((first, second), key=_resource_version)
    # An export is a document of its own, so it has no path. If both or neither are, the newer one counts as the export.
    listed, exported = (newer, older) if newer.field.path and not older.field.path else (older, newer)
    is_stale = not exported.field.path and _resource_version(exported) <= _resource_version(listed)
    if _has_pods(first) and is_stale and _conflicts(listed.spec.value, exported.spec.value):
        _apply(contents, exported, listed)
    elif _has_pods(first):
        _replace(contents, older, newer)
    else:
        if _conflicts(_settings(listed), _settings(exported)) or listed.spec.value != exported.spec.value:
            text = f"this copy of {first.kind} {first.display_name} replaces the one at {listed.field.location}"
            contents.diagnostics.add(exported.field, text, "replaced copy")
        _replace(contents, listed, exported)


def _replace(contents: Contents, old: Object, new: Object) -> None:
    contents.index.replace(replace(new, number=min(old.number, new.number)))
    if new.kind == "ConfigMap":
        contents.config_files.queue_config_maps = [
            config_map
            for config_map in contents.config_files.queue_config_maps
            if config_map is not old.field and config_map is not new.field
        ]
        contents.config_files.queue_config_maps += filter(carried_config, [new.field])
    elif new.kind == "Node" and "nodeID" not in contents.node_fields[new.name].mapping():
        contents.nodes[new.name] = read_node(new.field, contents.diagnostics)
        contents.node_fields[new.name] = new.field
        note_node(contents.nodes[new.name], contents.index)


def _repeated(contents: Contents, obj: Object, first: Object, is_named: bool) -> None:
    """A folder may hold several variants of one object, but a named file must not."""
    if is_named and obj.kind != "Namespace":
        raise obj.name_field().invalid(
            f"{obj.kind} {obj.display_name!r} is defined twice (first at {first.name_field().location})"
        )
    if obj.field.value != first.field.value:
        if obj.kind == "ConfigMap":
            contents.config_files.ambiguous_config_maps.add(obj.name)
        text = f"{obj.kind} {obj.display_name} is defined more than once: the one at {first.field.location} is used"
        contents.diagnostics.finding(obj.field, text)
        contents.diagnostics.caveats[Caveat("duplicate object", text, effects=Effect.ASSUMES)] = None


def _has_pods(obj: Object) -> bool:
    return obj.kind == "Pod" or (obj.group, obj.kind) in ADAPTERS


def _is_bound(obj: Object) -> bool:
    """Applying a manifest again does not undo the binding of a claim or a volume."""
    paths = {
        "PersistentVolumeClaim": ("spec", "volumeName"),
        "PersistentVolume": ("spec", "claimRef"),
        "ResourceClaim": ("status", "allocation"),
    }
    return obj.kind in paths and bool(obj.field.peek(*paths[obj.kind]))


def _resource_version(obj: Object) -> tuple[int, str]:
    """Versions of one object are increasing decimal numbers."""
    version = str(obj.metadata.mapping().get("resourceVersion") or "")
    return len(version), version


def _settings(obj: Object) -> dict[str, object]:
    own = {key: value for key, value in obj.field.mapping().items() if key not in ("metadata", "status")}
    capacity = obj.status.mapping().get("allocatable")
    return own | {"labels": obj.labels().raw, "annotations": obj.annotations().raw, "allocatable": capacity}


def _conflicts(left: object, right: object) -> bool:
    """Compare the fields that both values have. A snapshot lacks the redacted ones."""
    if isinstance(left, dict) and isinstance(right, dict):
        return any(_conflicts(left[key], right[key]) for key in left.keys() & right.keys())
    if isinstance(left, list) and isinstance(right, list):
        return bool(left and right) and (len(left) != len(right) or any(map(_conflicts, left, right, strict=True)))
    return left != right and REMOVED not in (left, right)
