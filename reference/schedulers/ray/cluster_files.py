"""Reads the files about a Ray cluster, and decides which of them gives the node types.

A question needs node types and a demand, and users have those in many forms: KubeRay manifests, the YAML of Ray's own
launcher, the output of `ray status -v` or `ray list`, or a *snapshot*, which ``gangproof snapshot --ray`` writes. A
file is recognised by its content, and not by its name. `read_files` takes three steps:

1. Store each JSON or YAML document in a `RayFiles` (documents.py). Texts of `ray status` are put aside.
2. If no file was a cluster, take the node types from a snapshot, or else from a RayJob or RayService.
3. Read the texts of `ray status`, which need the node types. If there are still none, infer them from its nodes.

For example, a directory has ray-cluster.yaml, status.txt and a README. The first gives the node types, the second the
nodes and the demand, and the third is skipped with a warning. ``read.load_request`` then combines the result.

A file is *named* if the user gave its own path, and not only its directory. A named file must be input, so it is never
skipped. A *caveat* is an assumption that could change the answer.
"""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from reference.cluster import Caveat
from reference.cluster.reasons import CaveatCode
from reference.parsing.document import ManifestError
from reference.parsing.files import EmptyFileError, find_files, format_of, has_input_suffix, read_text
from reference.schedulers.ray.arithmetic import DOUBLES, Arithmetic
from reference.schedulers.ray.documents import take_document, take_file
from reference.schedulers.ray.found_files import RayFiles
from reference.schedulers.ray.gcs_snapshot import is_snapshot
from reference.schedulers.ray.kuberay import read_ray_cluster
from reference.schedulers.ray.launcher import read_cluster_yaml, read_fixed_cluster
from reference.schedulers.ray.node_types import Amounts, RayNodes
from reference.schedulers.ray.status_text import is_status, read_status

_LOCAL_NEEDS_STATUS: Final = (
    "the local provider does not state the resources of its machines: "
    "run `ray status -v > status.txt` on the head node, and pass status.txt too"
)


def read_files(paths: Sequence[Path | str], arithmetic: Arithmetic = DOUBLES, config: str | None = None) -> RayFiles:
    """Classify the documents in ``paths``. Raises ManifestError for a second cluster or request, or a bad one.

    The cluster in the file ``config`` replaces that of ``paths``. ``arithmetic`` says how amounts are represented.
    """
    found = RayFiles() if config is None else _read_replacement(config, arithmetic)
    amounts = Amounts(arithmetic)
    status_texts = _take_documents(paths, found, amounts)
    _warn_of_cut_tables(found)
    if found.cluster is None:
        found.cluster = _cluster_inside_other_document(found, amounts)
    for path, text in status_texts:
        _take_status(text, str(path), found, amounts)
    # ``local`` is a launcher's YAML that lists machines without their resources, so something else must show the nodes.
    if found.local and not _knows_nodes(found):
        raise found.local.need("provider", "a provider").invalid(_LOCAL_NEEDS_STATUS)
    return found


def _read_replacement(config: str, arithmetic: Arithmetic) -> RayFiles:
    found = read_files([config], arithmetic)
    if found.parts != {"cluster"}:
        raise ManifestError("no settings of ray alone", "a RayCluster or a cluster YAML, without demand", config)
    return replace(found, is_cluster_replaced=True)


def _take_documents(paths: Sequence[Path | str], found: RayFiles, amounts: Amounts) -> list[tuple[Path, str]]:
    """Add the JSON and YAML files to ``found``. Return the files of `ray status`, each with its text."""
    status_texts = []
    for path, is_named in find_files(paths, with_output=True):
        try:
            text = read_text(path)
        except EmptyFileError:
            if is_named:
                raise
            text = ""
        if is_status(text):
            status_texts.append((path, text))
        elif is_named or _may_be_json_or_yaml(path, text):
            take_file(path, text, found, amounts, is_named=is_named)
        else:
            found.diagnostics.add_general(f"skipping {path.name}, which is no input for Ray's autoscaler", str(path))
    return status_texts


def _may_be_json_or_yaml(path: Path, text: str) -> bool:
    return bool(text) and has_input_suffix(path.name) and format_of(path, text) != "csv"


def _warn_of_cut_tables(found: RayFiles) -> None:
    for page in found.tables.full_pages:
        text = "`ray list` stops at 100 rows, so some may be missing: raise its --limit"
        found.diagnostics.caveat(page, Caveat(CaveatCode.PARTIAL_RAY_LIST.value, text, is_about_input=True))


def _cluster_inside_other_document(found: RayFiles, amounts: Amounts) -> RayNodes | None:
    """Return the cluster that a snapshot has ``collected``, or else the one ``embedded`` in a RayJob or RayService."""
    if found.collected is not None:
        cluster = read_cluster_yaml(found.collected, amounts, found.diagnostics)
        return replace(cluster, autoscales=found.autoscales)
    if found.embedded is not None:
        return read_ray_cluster(found.embedded, found.embedded, amounts, found.diagnostics)
    return None


def _take_status(text: str, file: str, found: RayFiles, amounts: Amounts) -> None:
    """Add the nodes and the demand in a text of `ray status`. Without a cluster, its nodes also give the node types."""
    if found.cluster is None:
        status = read_status(text, file, None, "", found.diagnostics)
        found.cluster = read_fixed_cluster(status, found.local, amounts, found.diagnostics)
    else:
        head_type = found.cluster.instances[0].node_type  # a cluster's first node is its head
        status = read_status(text, file, found.cluster.node_types, head_type, found.diagnostics)
    take_document(status, found, amounts)


def _knows_nodes(found: RayFiles) -> bool:
    """Return whether the input has node types, rows of `ray list`, or the state of a running Ray."""
    has_node_types = "cluster" in found.parts or found.cluster is not None
    has_running_state = found.request is not None and is_snapshot(found.request)
    return has_node_types or bool(found.tables.rows) or has_running_state
