"""Tells by its keys what a document is. A folder may hold the files of any tool, so its name says little.

``{kind: Deployment, replicaCount: 2}`` has a ``kind``, for example, but is the values of a Helm chart. ``root`` is
always the whole document with its place in a file, and ``root.value`` its plain content.
"""

from typing import Final

from reference.manifests.core.objects import is_stored
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION
from reference.manifests.kueue.configuration import is_configuration as is_kueue_configuration
from reference.parsing.document import Field

_CONFIGURATIONS: Final = {"partitions": {"queues", "placementrules", "nodesortpolicy"}, "tiers": {"plugins"}}
"""The list in a configuration of YuniKorn or Volcano, and keys that its entries have."""


def kindless_objects(root: Field) -> list[Field]:
    """Return the objects that a client library has printed without their kind."""
    items = root.get("items") if isinstance(root.value, dict) and "kind" not in root.value else None
    found = items or root
    objects = found.elements() if isinstance(found.value, list) else [found]
    return objects if all(is_stored(item) and item.get("kind") is None for item in objects) else []


def is_scheduler_configuration(root: Field) -> bool:
    """Return whether a document configures kube-scheduler, Volcano (which has ``tiers``) or Kueue."""
    content = root.value if isinstance(root.value, dict) else {}
    return content.get("kind") == SCHEDULER_CONFIGURATION or "tiers" in content or is_kueue_configuration(root)


def is_helm_chatter(root: Field) -> bool:
    """Return whether a document is the status or an empty mapping that Helm prints between manifests."""
    content = root.value
    is_one_of_several = bool(root.document.prefix)  # such as "document 2: "
    return is_one_of_several and isinstance(content, dict) and (not content or "LAST DEPLOYED" in content)


def is_of_another_tool(content: object) -> bool:
    """Return whether a document has ``kind``, ``partitions`` or ``tiers`` only by chance.

    Helm values with ``kind: Deployment`` are an example. This is asked before a document is read.
    """
    if not isinstance(content, dict):
        return False
    if not isinstance(content.get("kind") or "", str):
        return "apiVersion" not in content  # with one, it is a broken manifest, which must be reported
    is_ambiguous = "kind" not in content and "actions" not in content  # we take ``actions`` for Volcano's
    for list_key, entry_keys in _CONFIGURATIONS.items():
        if is_ambiguous and list_key in content:
            return _has_only_other_entries(content[list_key], entry_keys)
    is_object = not content.keys().isdisjoint(("apiVersion", "metadata", "items", "spec"))
    # A KubeSchedulerConfiguration needs none of those keys.
    return "kind" in content and not is_object and content["kind"] != SCHEDULER_CONFIGURATION


def _has_only_other_entries(value: object, keys: set[str]) -> bool:
    """Return whether a list, or a single value, has entries, but none with one of ``keys``."""
    entries = value if isinstance(value, list) else [value]
    return bool(entries) and not any(isinstance(entry, dict) and keys & entry.keys() for entry in entries)


def has_kind_but_is_no_object(root: Field) -> bool:
    """Return whether a document that we have failed to read may never have been meant as a manifest.

    After such a failure, a ``spec`` is not enough to count as one, as it is in ``is_of_another_tool``.
    """
    content = root.value
    if not isinstance(content, dict) or "kind" not in content or "metadata" in content:
        return False
    return root.mapping().keys().isdisjoint(("apiVersion", "items"))


def are_objects(value: object) -> bool:
    """Return whether the value is a list of Kubernetes objects."""
    items = value if isinstance(value, list) else []
    return bool(items) and all(isinstance(item, dict) and "kind" in item and "metadata" in item for item in items)
