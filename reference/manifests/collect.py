"""Classifies documents: Kubernetes objects, queue configurations, REST dumps and native clusters."""

from __future__ import annotations

import itertools
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.manifests.admission_policies import POLICY_KINDS, POLICY_RESOURCES
from reference.manifests.autoscalers import compute_classes, karpenter
from reference.manifests.contents import Contents
from reference.manifests.core.admission import note_node
from reference.manifests.core.nodes import read_node
from reference.manifests.core.objects import BUDGET, CORE, Object, is_stored, timestamp
from reference.manifests.core.templates import at, merged, text_at
from reference.manifests.exports import export_of, exported_objects
from reference.manifests.helm.installations import Installations
from reference.manifests.helm.releases import RELEASE_KINDS
from reference.manifests.kueue.configuration import is_configuration as is_kueue_configuration
from reference.manifests.native.read import MARK, read_native
from reference.manifests.scheduler_names import rename_schedulers
from reference.manifests.schemas.table import is_unknown_kind
from reference.manifests.skipped_kinds import SkippedKinds, is_irrelevant
from reference.manifests.systems import QUEUE_SYSTEMS
from reference.manifests.workloads import ADAPTERS, SUPPORTING_KINDS
from reference.manifests.workloads.app_wrapper import wrapped_groups
from reference.manifests.yunikorn.dump import read_dump_node
from reference.manifests.yunikorn.queue_source import carried_config
from reference.parsing.document import Field, ManifestError, VariableError
from reference.parsing.pruning import REMOVED

_ANYTHING: Final = "a Kubernetes object, YuniKorn's queues.yaml or a native cluster"
_NESTED_LISTS: Final = 4
_CONFIGURATIONS: Final = {"partitions": {"queues", "placementrules", "nodesortpolicy"}, "tiers": {"plugins"}}
"""The list in a configuration of YuniKorn or Volcano, and keys that its entries have."""
_COMMON_KINDS: Final = (
    *((CORE, kind) for kind in ("Node", "Pod", "Namespace", "ConfigMap", "ResourceQuota")),
    ("scheduling.k8s.io", "PriorityClass"),
    BUDGET,
    karpenter.NODE_POOL,
    karpenter.NODE_CLAIM,
    (compute_classes.GROUP, compute_classes.KIND),
)
_CLUSTER_INFO: Final = (
    "`kubectl cluster-info dump` omits queues, PodGroups, Jobs and ConfigMaps, and without --all-namespaces most pods; "
    "`gangproof snapshot` collects them"
)
_ONLY_FOR_CLAIMS: Final = (
    *(f"{name}.storage.k8s.io" for name in ("csidrivers", "csinodes", "csistoragecapacities", "volumeattachments")),
    *(f"{name}.resource.k8s.io" for name in ("devicetaintrules", "resourceclaims", "resourceclaimtemplates")),
)
NOT_COLLECTED: Final = "gangproof.dev/not-collected"
"""The key in a List's metadata under which ``gangproof snapshot`` records what it could not list."""
TAKEN_AT: Final = "gangproof.dev/taken-at"
"""The key in a List's metadata under which ``gangproof snapshot`` records the time."""
CONTEXT: Final = "gangproof.dev/context"
"""The key in a List's metadata under which ``gangproof snapshot`` records kubectl's context."""
WITH_SERVICES: Final = "gangproof.dev/with-services"
"""The key in a List's metadata by which ``gangproof snapshot`` shows that it has asked for the Services."""
SERVICE: Final = (CORE, "Service")
SCHEDULER_CONFIGURATION: Final = "KubeSchedulerConfiguration"


def known_kinds() -> list[tuple[str, str]]:
    """Return the API group and kind of every object that is read."""
    of_systems = (kind for each in QUEUE_SYSTEMS for kind in each.kinds)
    return list(dict.fromkeys((*_COMMON_KINDS, *ADAPTERS, *SUPPORTING_KINDS, *of_systems)))


class Collection(Contents):
    """Sorts documents into the contents of an input."""

    def __init__(self) -> None:
        super().__init__()
        self.count = 0
        self._generated: dict[tuple[str, str, str], Iterator[int]] = {}
        self._skipped_kinds = SkippedKinds(self.index)
        self.helm = Installations(self)
        self._events: Field | None = None
        self._times_with_nodes: list[int] = []
        self._groups: dict[str, list[str]] = {}
        for group, kind in known_kinds():
            self._groups.setdefault(kind, []).append(group)
        self._spellings = {kind.lower(): kind for kind in (*self._groups, "List")}

    def continue_from(self, earlier: Contents) -> None:
        """Also keep what the skipped files of that version have shown."""
        super().continue_from(earlier)
        if isinstance(earlier, Collection):
            self.helm.continue_from(earlier.helm)

    def add_document(self, root: Field, is_named: bool) -> None:
        """Add one document. One that is not a manifest is an error only if the user named its file."""
        try:
            self._add_document(root, is_named)
        except ManifestError as error:
            is_foreign = isinstance(root.value, dict) and "kind" in root.value and "metadata" not in root.value
            is_foreign = is_foreign and not {"apiVersion", "items"} & root.mapping().keys()
            if is_named or not (is_foreign or isinstance(error, VariableError)):
                raise
            if (culprit := self.index.object_at(error)) is not None:
                self.index.remove(culprit)
            self.notices.skipped(root, "a document", error)

    def _add_document(self, root: Field, is_named: bool) -> None:
        content = root.value
        if not root.path:
            self.documents.append(root)
        if is_named:
            self.named_files.add(root.document.file)
        if isinstance(content, dict) and MARK in content and "kind" not in content:
            self._add_native(root)
        elif self._add_dump(root):
            pass
        elif (export := export_of(root)) is not None:
            for obj, kind, group in exported_objects(export):
                self._add_object(obj, kind, group, is_named)
        elif objects := _kindless(root):
            for each in objects:
                self._add_kindless(each, is_named)
        elif self.helm.add_values(root):
            pass
        elif not is_named and _is_foreign(content):
            self.notices.add(root, "skipping a document that is not a manifest", "not a manifest")
        elif self._add_configuration(root):
            pass
        elif isinstance(content, dict) and "kind" in content:
            self._add_objects(root, is_named)
        elif _are_objects(content):
            for each in root.elements():  # the output of `jq .items`
                self.add_document(each, is_named)
        elif isinstance(content, dict) and content.keys() == {"items"} and _are_objects(content["items"]):
            self.add_document(root.need("items", "objects"), is_named)
        elif root.document.prefix and isinstance(content, dict) and (not content or "LAST DEPLOYED" in content):
            pass  # Helm prints these between the manifests
        elif is_named:
            raise root.error(f"{_ANYTHING}; `gangproof example greedy-loses` writes a small example")
        elif isinstance(content, dict) and {"apiVersion", "metadata", "spec"} <= content.keys():
            self.notices.lost_objects(f"skipping the object at {root.location}, which has no kind", "")
        else:
            self.notices.add(root, "skipping a document that is not a manifest", "not a manifest")

    def _add_native(self, root: Field) -> None:
        if self.native is not None:
            raise root.invalid(
                f"only one native cluster can be read, and {self.native[0].document.file} already has one"
            )
        cluster, fields = read_native(root)
        self.native = (root, cluster)
        for node in cluster.nodes:
            self.add_node(node, fields[node.name])

    def _add_configuration(self, root: Field) -> bool:
        """Add a scheduler's configuration. Return False if it is not one."""
        content = root.value if isinstance(root.value, dict) else {}
        if "partitions" in content and "kind" not in content:
            self.configs.append(root)
        elif content.get("kind") == SCHEDULER_CONFIGURATION or "tiers" in content or is_kueue_configuration(root):
            self.scheduler_configs.append(root)
        else:
            return False
        return True

    def _add_objects(self, root: Field, is_named: bool) -> None:
        """Add a Kubernetes object, or the items of a list."""
        kind = root.need("kind", _ANYTHING).name("the kind of object")
        for obj, own, version in _objects(root, kind, _version(root, ""), self._spellings):
            self._add_object(obj, own, version.rpartition("/")[0], is_named)
        if kind.endswith("List"):
            self._read_list_metadata(root)
        if kind == "EventList":
            self._events = root

    def finish(self) -> None:
        """Report the skipped kinds, unwrap PodGroups, and use the configurations in Helm values."""
        for release, kind in self.helm.resolve_wrappers():
            self._skipped_kinds.add(release, kind)
        self._skipped_kinds.report()
        rename_schedulers(self.index)
        karpenter.note_pools(self.index)
        for group in wrapped_groups(self.index):
            self.index.add(group)
        if self._events is not None and not self.index.of(CORE, "Namespace"):  # support bundles have both
            self.notices.caveat(self._events, Caveat("cluster-info dump", _CLUSTER_INFO, effects=Effect.ASSUMES))
        self.helm.finish()

    def _read_list_metadata(self, root: Field) -> None:
        metadata = root.get("metadata")
        if _is_snapshot(root):
            self.index.snapshots.add(root.document)
            self.index.has_untimed_snapshot |= not (metadata and metadata.get(TAKEN_AT))
        if metadata and (taken_at := timestamp(metadata.get(TAKEN_AT))) is not None:
            self.has_old_snapshot |= WITH_SERVICES not in metadata.mapping()
            self.snapshot_times[root.document] = taken_at
            if any(item.get("kind") == "Node" for item in root.mappings_of("items")):
                self._times_with_nodes.append(taken_at)
            self.taken_at = max(self._times_with_nodes or self.snapshot_times.values())
            if taken_at == self.taken_at:
                self.kubectl_context = metadata.optional(CONTEXT, _context, "")
        missing = metadata.get(NOT_COLLECTED) if metadata else None
        if missing is not None:
            self._note_unlisted(root, missing.string_map())
        if metadata and metadata.mapping().get("continue"):
            text = f"{root.document.file} has only one page of a longer list, so objects are missing"
            self.notices.caveat(root, Caveat(CaveatCode.PARTIAL_LIST.value, text, is_about_input=True))
            self.notices.unread_work.add(CaveatCode.PARTIAL_LIST.value)

    def _note_unlisted(self, root: Field, reasons: Mapping[str, str]) -> None:
        """A resource that a snapshot could not list may block any gang, unless its reader knows which it affects."""
        reasons = dict(reasons)
        self.index.unlisted_resources.update(reasons)
        self.unlisted_services = reasons.pop("services", self.unlisted_services)  # they have a caveat of their own
        if not reasons and self.unlisted_services:
            return
        effects = Effect.NONE
        for resource in reasons:
            self.hides_pod_groups |= resource in ("podgroups.scheduling.volcano.sh", "PodGroup.scheduling.volcano.sh")
            if resource.endswith(f".{karpenter.GROUP}"):
                self.hides_node_pools = True
            elif resource in _ONLY_FOR_CLAIMS:
                self.unlisted.append(resource)
            elif resource in POLICY_RESOURCES:
                self.unlisted_policies.add(POLICY_RESOURCES[resource])
            elif not resource.endswith(f".{compute_classes.GROUP}"):
                effects = Effect.BLOCKS
        names = ", ".join(f"{resource} ({reason})" for resource, reason in reasons.items())
        text = f"the snapshot could not list {names}"
        self.notices.caveat(root, Caveat("snapshot", text, effects=effects, is_about_input=True))

    def _add_kindless(self, field: Field, is_named: bool) -> None:
        if at(field, "spec", "containers") or at(field, "status", "allocatable"):
            self._add_object(field, "Pod" if at(field, "spec", "containers") else "Node", CORE, is_named)
        elif at(field, "spec", "names") is None:  # otherwise a CustomResourceDefinition
            self.notices.caveat(
                field,
                Caveat("kind", "skipping objects that have no kind and are not Pods or Nodes", effects=Effect.ASSUMES),
            )

    def _add_dump(self, root: Field) -> bool:
        """Add a response of YuniKorn's REST API. Return False if it is not one."""
        number, self.count = self.count, self.count + 1
        known = len(self.dump.nodes)
        if not self.dump.take(root, number):
            return False
        for each in self.dump.nodes[known:]:
            self.add_node(read_dump_node(each), each)
        return True

    def _add_object(self, field: Field, kind: str, group: str, is_named: bool) -> None:
        number, self.count = self.count, self.count + 1
        if kind == SCHEDULER_CONFIGURATION:
            self.scheduler_configs.append(field)
            return
        groups = self._groups.get(kind, [])
        group = _api_group(field, kind, group, groups)
        if (group, kind) == ("apps", "DaemonSet") and not is_stored(field):
            self.daemon_sets.append(Object(field, kind, group, number))
            return
        if (group, kind) == SERVICE and is_irrelevant(field, kind):  # not Knative's, which has pods
            self.services.append(Object(field, kind, group, number))
            return
        if kind in POLICY_KINDS:
            self.admission_policies.append((field, kind))
            return
        if (group, kind) in RELEASE_KINDS:
            self.helm.add_release(field, group, kind)
            return
        if group not in groups:
            if is_unknown_kind(group, kind) and "metadata" in field.mapping():
                of_group = [known for known, own in self._groups.items() if group in own]
                self._skipped_kinds.add_unknown(field, kind, of_group)
            else:
                self._skipped_kinds.add(field, f"{kind}.{group}" if groups else kind)
            return
        if kind == "Pod" and not is_named and not any(at(field, "metadata", key) for key in ("name", "generateName")):
            self.notices.caveat(
                field,
                Caveat("pod template", "skipping a Pod without a name, such as Spark's templates", effects=Effect.NONE),
            )
            return
        obj = Object(field, kind, group, number)
        metadata = stated if type(stated := field.peek("metadata")) is dict else obj.metadata.mapping()
        if "resource_version" in metadata:
            raise field.invalid("the Python client's field names are not read: use sanitize_for_serialization")
        if metadata.get("name") is None and (prefix := text_at(obj.metadata, "generateName")):
            # The name must not depend on other objects, so that two inputs can be compared.
            names = (
                f"{prefix}{i}" for i in self._generated.setdefault((kind, obj.namespace, prefix), itertools.count(1))
            )
            name = next(each for each in names if self.index.find(group, kind, each, obj.namespace) is None)
            obj = replace(obj, field=merged(field, {"metadata": {"name": name}}))
        self._store(obj, field, is_named)

    def _store(self, obj: Object, field: Field, is_named: bool) -> None:
        """Index an object, or reconcile it with an earlier one of its name. ``field`` is the object as written."""
        first, kind = self.index.add(obj), obj.kind
        if first is not obj and kind not in ("Node", "Pod") and is_stored(first.field) != is_stored(field):
            self._apply(*sorted((obj, first), key=lambda each: is_stored(each.field)))
            return
        if first is not obj and (uid := text_at(obj.metadata, "uid")) and uid == text_at(first.metadata, "uid"):
            self._merge_copies(first, obj)
            return
        # Named files may overlap. Two directories with the same nodes are two clusters.
        file = first.field.document.file
        if is_named and file in self.named_files and file != field.document.file and first.field.value == field.value:
            return
        if kind == "Node":
            node = read_node(field, self.notices)
            self.add_node(node, field)
            note_node(node, self.index)
        elif kind == "ConfigMap":
            self.config_maps += filter(carried_config, [field])
            if first is not obj:
                self._repeated(obj, first, is_named=False)
        elif first is not obj:
            self._repeated(obj, first, is_named)

    def _apply(self, manifest: Object, live: Object) -> None:
        """Resolve a manifest of an object that exists. A workload's pods are in the input, so it is not replaced."""
        name = f"{live.kind} {live.display_name}"
        if _has_pods(live):
            self.index.replace(live)
            text = f"{name} already exists in the cluster: its manifest is ignored; rename it to add a second one"
            self.notices.caveat(manifest.field, Caveat("duplicate object", text, effects=Effect.ASSUMES))
        elif _is_bound(live):
            self.index.replace(live)
            self.notices.add(manifest.field, f"{name} is already bound in the cluster: its manifest is ignored")
        else:
            self.notices.add(manifest.field, f"this manifest replaces the cluster's {name}")
            self._replace(live, manifest)

    def _merge_copies(self, first: Object, second: Object) -> None:
        """Choose between two copies of a live object: from overlapping dumps, or from a dump and an edited export."""
        older, newer = sorted((first, second), key=_resource_version)
        listed, exported = sorted((older, newer), key=lambda each: not each.field.path)
        is_stale = not exported.field.path and _resource_version(exported) <= _resource_version(listed)
        if _has_pods(first) and is_stale and _conflicts(listed.spec.value, exported.spec.value):
            self._apply(exported, listed)
        elif _has_pods(first):
            self._replace(older, newer)
        else:
            if _conflicts(_settings(listed), _settings(exported)) or listed.spec.value != exported.spec.value:
                text = f"this copy of {first.kind} {first.display_name} replaces the one at {listed.field.location}"
                self.notices.add(exported.field, text, "replaced copy")
            self._replace(listed, exported)

    def _replace(self, old: Object, new: Object) -> None:
        self.index.replace(replace(new, number=min(old.number, new.number)))
        if new.kind == "ConfigMap":
            self.config_maps = [each for each in self.config_maps if each is not old.field and each is not new.field]
            self.config_maps += filter(carried_config, [new.field])
        elif new.kind == "Node" and "nodeID" not in self.node_fields[new.name].mapping():
            self.nodes[new.name], self.node_fields[new.name] = read_node(new.field, self.notices), new.field
            note_node(self.nodes[new.name], self.index)

    def _repeated(self, obj: Object, first: Object, is_named: bool) -> None:
        """A folder may hold several variants of one object, but a named file must not."""
        if is_named and obj.kind != "Namespace":
            raise obj.name_field().invalid(
                f"{obj.kind} {obj.display_name!r} is defined twice (first at {first.name_field().location})"
            )
        if obj.field.value != first.field.value:
            if obj.kind == "ConfigMap":
                self.helm.repository.ambiguous.add(obj.name)
            text = f"{obj.kind} {obj.display_name} is defined more than once: the one at {first.field.location} is used"
            self.notices.finding(obj.field, text)
            self.notices.caveats[Caveat("duplicate object", text, effects=Effect.ASSUMES)] = None


def _is_snapshot(root: Field) -> bool:
    """The first snapshots have no time. Their metadata is empty, which that of kubectl's lists never is."""
    metadata = root.mapping().get("metadata")
    if metadata == {}:
        live = (item for item in root.list_of("items") if is_stored(item))
        return {"Namespace", "Node"} <= {text_at(item, "kind") for item in live}
    return isinstance(metadata, dict) and metadata.get(TAKEN_AT) is not None


def _context(field: Field) -> str:
    """It goes into commands, and no quoting protects a terminal from a control character."""
    if not field.string().isprintable():
        raise field.error("the name of a context, without control characters")
    return field.string()


def _api_group(field: Field, kind: str, group: str, groups: Sequence[str]) -> str:
    """Return the current name of a group, or the usual one of ``groups`` if none is stated."""
    if group == "scheduling.sigs.k8s.io":  # scheduler-plugins before 0.25, and Koordinator
        group = "scheduling.x-k8s.io"
    if not group and groups:
        if len(groups) > 1 and "batch" not in groups:
            raise field.invalid(f"apiVersion is missing, and {kind} exists in several API groups: {', '.join(groups)}")
        group = "batch" if "batch" in groups else groups[0]
    return group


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
        return bool(left and right) and (len(left) != len(right) or any(map(_conflicts, left, right)))
    return left != right and REMOVED not in (left, right)


def _kindless(root: Field) -> list[Field]:
    """Return the objects that a client library has printed without their kind."""
    items = root.get("items") if isinstance(root.value, dict) and "kind" not in root.value else None
    found = items or root
    objects = found.elements() if isinstance(found.value, list) else [found]
    return objects if all(is_stored(each) and each.get("kind") is None for each in objects) else []


def _is_foreign(content: object) -> bool:
    """Return whether a document has one of our marks, such as ``kind: Deployment`` in Helm values, only by chance."""
    if not isinstance(content, dict):
        return False
    if not isinstance(content.get("kind") or "", str):
        return "apiVersion" not in content
    for mark, keys in _CONFIGURATIONS.items():
        if mark in content and "kind" not in content and "actions" not in content:
            entries = content[mark] if isinstance(content[mark], list) else [content[mark]]
            return bool(entries) and not any(isinstance(each, dict) and keys & each.keys() for each in entries)
    is_object = not content.keys().isdisjoint(("apiVersion", "metadata", "items", "spec"))
    return not is_object and content.get("kind", SCHEDULER_CONFIGURATION) != SCHEDULER_CONFIGURATION


def _are_objects(value: object) -> bool:
    items = value if isinstance(value, list) else []
    return bool(items) and all(isinstance(each, dict) and "kind" in each and "metadata" in each for each in items)


def _objects(
    root: Field, kind: str, version: str, spellings: Mapping[str, str], depth: int = 0
) -> Iterator[tuple[Field, str, str]]:
    """Yield the items of a List or a typed list, or the object itself, each with its kind and API version."""
    meant = spellings.get(unicodedata.normalize("NFKC", kind).strip(" .").lower(), kind)
    if meant != kind:  # the API server refuses it; skipping it would lose a node or a pod
        raise (root.get("kind") or root).error(repr(meant))
    if not kind.endswith("List") or "items" not in root.mapping() or depth > _NESTED_LISTS:
        yield root, kind, version
        return
    single = set(spellings.values()) - {"List"}
    for item in root.list_of("items"):
        if type(stated := item.value) is dict and type(name := stated.get("kind")) is str and name in single:
            if type(own_version := stated.get("apiVersion")) is str:  # the usual item, which needs no other check
                yield item, name, own_version
                continue
        own = item.get("kind") if kind != "List" else item.need("kind", "the kind of object")
        name = own.name("the kind of object") if own else kind.removesuffix("List")
        # Only the items of a typed list inherit its version.
        yield from _objects(item, name, _version(item, "" if kind == "List" else version), spellings, depth + 1)


def _version(obj: Field, inherited: str) -> str:
    return obj.optional("apiVersion", Field.string, inherited)
