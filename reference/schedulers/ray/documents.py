"""Recognises a JSON or YAML document about a Ray cluster by its keys, and stores it in a `RayFiles`.

    kind: RayCluster          a cluster, which has node types. ``kuberay`` reads it.
    kind: RayJob, RayService  a cluster inside it, which is used only if there is no other
    available_node_types      a cluster in the YAML of Ray's own launcher, which ``launcher`` reads
    provider: {type: local}   the same without node types: it only lists existing machines
    rows of `ray list`        placement groups, actors and so on
    gangproof_ray_snapshot    the output of ``gangproof snapshot --ray``, with all of these in one
    prices                    prices of the node types, alone or beside other content
    anything else             a *request*, the input of Ray's autoscaler: the nodes that exist, and the demand

An input has at most one cluster, one request and one table of prices, so a second is an error. The state of the GCS,
Ray's central store, is one form of request, which ``is_snapshot`` recognises.

A ``Field`` is a part of a document that knows its file and line. ``amounts`` parses quantities of resources.
"""

from pathlib import Path
from typing import Final

from reference.manifests.core.objects import is_stored
from reference.manifests.core.templates import at, text_at
from reference.manifests.schemas.mistakes import object_mistakes
from reference.parsing.document import Field
from reference.parsing.files import format_of
from reference.parsing.reading import read_documents
from reference.parsing.roots import yaml_fields
from reference.schedulers.ray.found_files import RayFiles
from reference.schedulers.ray.gcs_snapshot import is_snapshot
from reference.schedulers.ray.kuberay import read_ray_cluster
from reference.schedulers.ray.launcher import read_cluster_yaml
from reference.schedulers.ray.node_types import Amounts
from reference.schedulers.ray.prices import PRICES
from reference.schedulers.ray.state_tables import refuse_text_table

SNAPSHOT: Final = "gangproof_ray_snapshot"
"""The key that marks the output of ``gangproof snapshot --ray``, and has the version of its format."""
REQUEST_KEYS: Final = (
    "node_types",
    "instances",
    "requests",
    "gangs",
    "constraints",
    "max_num_nodes",
    "idle_timeout_s",
    "pending_idle_timeout_s",
    "disable_launch_config_check",
    "conserve_gpu_nodes",
    "recoverable_resource_availabilities",
    "cloud_resource_availabilities",
)
_EMBEDDED: Final = {"RayJob": "rayClusterSpec", "RayService": "rayClusterConfig"}
"""By kind, the key of ``spec`` that holds the spec of a RayCluster."""
_EXPECTED: Final = "a RayCluster (kind), a cluster YAML (available_node_types) or the JSON of a request"


def take_file(path: Path, text: str, found: RayFiles, amounts: Amounts, *, is_named: bool) -> None:
    """Add each document of a JSON or YAML file to ``found``.

    A file ``is_named`` if the user gave its own path, and not only its directory. All its documents must then be input.
    """
    refuse_text_table(text, str(path))
    is_json = format_of(path, text) == "json"
    for root in read_documents(path, text.encode()) if is_json else yaml_fields(text, str(path)):
        if found.tables.take(root):  # it has rows of `ray list`
            continue
        if is_named or _is_input(root):
            for item in _items(root):
                take_document(item, found, amounts)
        else:
            found.diagnostics.add(root, f"skipping a document of {path.name} that is no input for Ray's autoscaler")


def _is_input(root: Field) -> bool:
    """Return whether the document has a key that we know. A directory may hold others, such as Helm values."""
    if not isinstance(root.value, dict):
        return False
    marks = {SNAPSHOT, "kind", "available_node_types", PRICES, *REQUEST_KEYS}
    return not marks.isdisjoint(root.value) or is_snapshot(root) or _is_local(root)


def _items(root: Field) -> list[Field]:
    """Return the items of a Kubernetes list, or else the document itself."""
    members = root.mapping(_EXPECTED)
    kind = members.get("kind")
    return root.list_of("items") if isinstance(kind, str) and kind.endswith("List") else [root]


def take_document(root: Field, found: RayFiles, amounts: Amounts) -> None:
    """Store one document in the field of ``found`` that its keys call for. A request is whatever remains."""
    members = root.mapping(_EXPECTED)
    kind = members.get("kind")
    if kind in ("RayCluster", "RayJob", "RayService") and not found.is_cluster_replaced:
        _check_manifest(root, found)
    if PRICES in members:
        _take_prices(root, found)
        if len(members) == 1:
            return
    if SNAPSHOT in members:
        _take_snapshot(root, found, amounts)
    elif _is_local(root):
        found.local = root
    elif kind == "RayCluster" or "available_node_types" in members:
        _take_cluster(root, found, amounts)
    elif "kind" in members:
        _take_other_object(root, found)
    elif found.request is not None:
        raise root.error("one request", f"a second one (first at {found.request.location})")
    else:
        found.request = root


def _take_prices(root: Field, found: RayFiles) -> None:
    if found.prices is not None:
        raise root.error("one table of prices", f"a second one (first at {found.prices.location})")
    found.prices = root.need(PRICES, "a mapping of node types to prices")


def _take_cluster(root: Field, found: RayFiles, amounts: Amounts) -> None:
    if found.is_cluster_replaced:  # the user has given another cluster to try in its place
        return
    if found.cluster is not None:
        raise root.error("one cluster", f"a second one (first at {found.cluster.source.location})")
    if "kind" in root.mapping():
        found.cluster = read_ray_cluster(root, root.need("spec", "the cluster's spec"), amounts, found.diagnostics)
    else:
        found.cluster = read_cluster_yaml(root, amounts, found.diagnostics)


def _take_other_object(root: Field, found: RayFiles) -> None:
    """Keep the cluster inside a RayJob or RayService. Any other Kubernetes object is skipped with a warning."""
    kind = root.mapping()["kind"]
    key = _EMBEDDED.get(str(kind))
    embedded = at(root, "spec", key) if key else None
    if embedded:
        found.embedded = embedded
    elif kind == "Node":
        found.diagnostics.add(root, "skipping a Kubernetes Node: Ray's autoscaler uses only its node types", "Node")
    else:
        found.diagnostics.add(root, f"skipping unsupported kind {kind!r}", "other kind")


def _take_snapshot(root: Field, found: RayFiles, amounts: Amounts) -> None:
    """Store the parts of a snapshot. Its ``status``, the state of the GCS, becomes the request."""
    root.need(SNAPSHOT, "the version of the format").integer(1, 1, "version 1; a later one needs a newer gangproof")
    found.collected = root.get("cluster")
    found.autoscales = root.optional("autoscales", Field.boolean, True)
    found.ray_version = root.optional("ray_version", Field.scalar, "")
    for key in ("placement_groups", "actors"):
        table = root.get(key)
        if table and not found.tables.take(table):
            raise table.error("rows with an ID and a state")
    take_document(root.need("status", "the state of the GCS"), found, amounts)


def _is_local(root: Field) -> bool:
    """Return whether this is a cluster YAML that only lists existing machines, and has no node types."""
    provider = root.mapping().get("provider")
    return isinstance(provider, dict) and provider.get("type") == "local" and not root.peek("available_node_types")


def _check_manifest(root: Field, found: RayFiles) -> None:
    """Report a manifest's schema mistakes. An object that an API server has stored is not checked."""
    if not is_stored(root):
        found.has_unapplied_manifests = True
        for mistake in object_mistakes(root, "ray.io", text_at(root, "kind")):
            found.mistakes.append(mistake)
            found.diagnostics.caveat(mistake.field, mistake.caveat())
