"""Reads what the metadata of a List says about its items.

An object that is missing from the input is absent from the cluster only if the list is complete. ``gangproof snapshot``
therefore records its time and what it could not list, such as ``queues.scheduling.volcano.sh: forbidden``. kubectl
marks a list that has further pages with ``continue``. Each gap becomes a caveat.
"""

from collections.abc import Mapping
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.manifests.admission_policies import POLICY_RESOURCES
from reference.manifests.autoscalers import compute_classes, karpenter
from reference.manifests.contents import Contents
from reference.manifests.core.objects import is_stored, timestamp
from reference.manifests.core.templates import text_at
from reference.parsing.document import Field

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


def read_list_metadata(contents: Contents, root: Field) -> None:
    """Record whether a List is a snapshot, when it was taken, and what it lacks."""
    metadata = root.get("metadata")
    if _is_snapshot(root):
        contents.index.snapshots.add(root.document)
        contents.index.has_untimed_snapshot |= not (metadata and metadata.get(TAKEN_AT))
    if metadata is None:
        return
    taken_at = timestamp(metadata.get(TAKEN_AT))
    if taken_at is not None:
        _note_time(contents, root, metadata, taken_at)
    missing = metadata.get(NOT_COLLECTED)
    if missing is not None:
        _note_unlisted(contents, root, missing.string_map())
    if metadata.mapping().get("continue"):
        text = f"{root.document.file} has only one page of a longer list, so objects are missing"
        contents.diagnostics.caveat(root, Caveat(CaveatCode.PARTIAL_LIST.value, text, is_about_input=True))
        contents.diagnostics.unread_work.add(CaveatCode.PARTIAL_LIST.value)


def _note_time(contents: Contents, root: Field, metadata: Field, taken_at: int) -> None:
    """The time of the cluster is that of the latest snapshot with nodes, or else of the latest snapshot."""
    contents.snapshots.predate_services |= WITH_SERVICES not in metadata.mapping()
    contents.snapshots.times[root.document] = taken_at
    if any(item.get("kind") == "Node" for item in root.mappings_of("items")):
        contents.snapshots.times_with_nodes.append(taken_at)
    contents.snapshots.taken_at = max(contents.snapshots.times_with_nodes or contents.snapshots.times.values())
    if taken_at == contents.snapshots.taken_at:
        contents.snapshots.kubectl_context = metadata.optional(CONTEXT, _context, "")


def _note_unlisted(contents: Contents, root: Field, reasons: Mapping[str, str]) -> None:
    """A resource that a snapshot could not list may block any gang, unless its reader knows which it affects."""
    reasons = dict(reasons)
    contents.index.unlisted_resources.update(reasons)
    contents.snapshots.unlisted_services = reasons.pop(
        "services", contents.snapshots.unlisted_services
    )  # they have a caveat of their own
    if not reasons and contents.snapshots.unlisted_services:
        return
    effects = Effect.NONE
    for resource in reasons:
        contents.snapshots.hides_pod_groups |= resource in (
            "podgroups.scheduling.volcano.sh",
            "PodGroup.scheduling.volcano.sh",
        )
        if resource.endswith(f".{karpenter.GROUP}"):
            contents.snapshots.hides_node_pools = True
        elif resource in _ONLY_FOR_CLAIMS:
            contents.snapshots.unlisted_for_claims.append(resource)
        elif resource in POLICY_RESOURCES:
            contents.snapshots.unlisted_policies.add(POLICY_RESOURCES[resource])
        elif not resource.endswith(f".{compute_classes.GROUP}"):
            effects = Effect.BLOCKS
    names = ", ".join(f"{resource} ({reason})" for resource, reason in reasons.items())
    text = f"the snapshot could not list {names}"
    contents.diagnostics.caveat(root, Caveat("snapshot", text, effects=effects, is_about_input=True))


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
