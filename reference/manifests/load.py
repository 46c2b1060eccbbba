"""Loads input files into a ``Cluster``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.runtime.diagnostic import Diagnostic, with_code
from reference.cluster.cluster import Cluster
from reference.cluster.resources import Resources, total
from reference.cluster.view import ClusterView
from reference.errors import InputCode, InputError
from reference.manifests.assembly.queue_system import System
from reference.manifests.cluster_reading import read_cluster
from reference.manifests.collect import Collection
from reference.manifests.configurations import Replacement, systems_with_settings
from reference.manifests.diagnostics import Place, PlaceOf
from reference.manifests.native.order import order_warnings
from reference.manifests.native.read import note_places
from reference.manifests.resource_names import cpu_name_warning, gpu_unit_warning, resource_warnings
from reference.manifests.sources import read_files
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE
from reference.parsing.document import ManifestError
from reference.parsing.files import find_files
from reference.parsing.memory import collector_paused
from reference.parsing.progress import shown_progress

if TYPE_CHECKING:
    from reference.manifests.openb import OpenbTable


@dataclass(frozen=True, slots=True)
class LoadResult(ClusterView):
    """A loaded cluster.

    ``warnings`` are in reading order. ``sources`` are the files that were read, ``places`` locate queues and gangs in
    them, and ``system`` is the scheduler that they describe.
    """

    warnings: tuple[Diagnostic, ...] = ()
    sources: tuple[str, ...] = ()
    places: Mapping[tuple[PlaceOf, str], Place] = field(default_factory=dict)
    system: System | None = None
    other_systems: tuple[System, ...] = field(default=(), kw_only=True)
    """The schedulers whose queues or configuration are in the input, but not in ``cluster``."""

    @property
    def findings(self) -> tuple[Diagnostic, ...]:
        """The warnings that are faults of the cluster itself, such as a pod on a deleted node."""
        return tuple(with_code(self.warnings, InputCode.CLUSTER_FAULT))


@collector_paused()
def load(
    paths: Sequence[Path | str] | Path | str,
    *,
    require_applications: bool = False,
    require_nodes: bool = True,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    single_pods: bool = False,
    system: System | str | None = None,
    replacement: Replacement | None = None,
) -> LoadResult:
    """Read files, directories or ``-`` (standard input) into one cluster. Raise ManifestError for unusable input.

    ``paths`` may mix kubectl output, manifests, scheduler configuration and openb tables, or name one native file.
    ``require_applications`` makes it an error that no gang waits, and ``require_nodes`` that there is no node.
    For openb, ``gang_seed`` groups the pods into gangs unless ``single_pods`` is set, and ``shared_gpus`` allows
    fractional GPU requests.
    ``system`` names the scheduler to read the cluster for, by default the one with waiting gangs.
    ``replacement`` takes the place of a scheduler's configuration.
    Gangs are numbered (``submitted``) by creationTimestamp, then in file order.
    """
    files = find_files([paths] if isinstance(paths, (str, Path)) else list(paths), with_output=True)
    collection = Collection()
    first = str(files[0][0])
    try:
        with shown_progress() as progress:
            read = read_files(files, collection, progress)
            if replacement and not collection.native:
                replacement.apply_to_contents(collection)
            progress.stage("Grouping pods into gangs")
            node_table, pod_table = _tables(collection) if collection.tables else (None, None)
            named = _system(system)
            cluster = _native(collection, named) or _assembled(
                collection, named, node_table, pod_table, None if single_pods else gang_seed, shared_gpus
            )
        if replacement and not replacement.is_read_into(cluster, collection):
            cluster = replacement.apply_to_cluster(cluster)
        elif replacement:
            cluster = replacement.note_missing_profiles(cluster, collection)
        if require_nodes and not cluster.nodes:
            raise _no_nodes([path for path, _ in files], collection)
        if require_applications and not cluster.applications:
            raise ManifestError("the input has no waiting pod or workload", "", first)
        _check(cluster, collection, first)
        _warn_of_likely_mistakes(cluster, collection, first)
    except InputError as error:
        error.warnings = collection.diagnostics.result()
        raise
    unread = {t.file for t in collection.tables if t is not node_table and t is not pod_table}
    sources = tuple(file for file in read if file not in unread)
    diagnostics = collection.diagnostics
    return LoadResult(
        cluster,
        diagnostics.result(),
        sources,
        diagnostics.places(),
        _system(cluster.system),
        other_systems=tuple(each for each in systems_with_settings(collection) if not _is_read(each, cluster)),
    )


def _is_read(system: System, cluster: Cluster) -> bool:
    return system.value == cluster.system or getattr(cluster.settings, system.value, None) is not None


def _warn_of_likely_mistakes(cluster: Cluster, collection: Collection, file: str) -> None:
    diagnostics, is_native = collection.diagnostics, collection.native is not None
    if is_native:
        for text in filter(None, (cpu_name_warning(cluster), gpu_unit_warning(cluster), *order_warnings(cluster))):
            diagnostics.add_general(text, file, code=InputCode.LIKELY_MISTAKE)
    for each in resource_warnings(cluster, is_native=is_native):
        if (source := diagnostics.source(each.of, each.name)) is not None:
            diagnostics.add(source, each.text, code=InputCode.LIKELY_MISTAKE)
        else:
            diagnostics.add_general(each.text, code=InputCode.LIKELY_MISTAKE)


def _no_nodes(files: Sequence[Path], collection: Collection) -> ManifestError:
    """Return the error for an input without nodes. They may be in a table that was skipped in a folder."""
    read = {table.file for table in collection.tables}
    skipped = [file for file in files if file.suffix == ".csv" and str(file) not in read]
    if not skipped:
        return ManifestError("the input has no nodes: add the output of `kubectl get nodes -o yaml`", "", str(files[0]))
    advice = "give a table of jobs by its own path, and a table of nodes with --nodes"
    return ManifestError(
        f"the input has no nodes, and the tables in a folder are not read: {advice}", "", str(skipped[0].parent)
    )


def _tables(collection: Collection) -> tuple[OpenbTable | None, OpenbTable | None]:
    """Return the node list and the pod list."""
    from reference.manifests.openb import choose

    return (
        choose([t for t in collection.tables if t.is_nodes], "gpu_node", collection.diagnostics),
        choose([t for t in collection.tables if not t.is_nodes], "default", collection.diagnostics),
    )


def _system(name: System | str | None) -> System | None:
    try:
        return System(name) if name else None
    except ValueError:
        raise ManifestError(
            f"unknown system {name!r}; use one of {', '.join(each.value for each in System)}", "", where="system"
        ) from None


def _native(collection: Collection, system: System | None) -> Cluster | None:
    if collection.native is None:
        return None
    root, cluster = collection.native
    others = [
        *collection.config_files.of_schedulers,
        *collection.config_files.queue_files,
        *([collection.dump.source] if collection.dump else ()),
        *(each.field for kind in collection.index.kinds() for each in collection.index.of(*kind)),
        *(source for source in collection.node_fields.values() if source.document is not root.document),
    ]
    files = [each.document.file for each in others] + [table.file for table in collection.tables]
    if files:
        raise root.invalid(f"a native file describes a whole cluster and cannot be combined with {files[0]}")
    note_places(root, collection.diagnostics)
    return replace(cluster, system=system.value) if system else cluster


def _assembled(
    collection: Collection,
    system: System | None,
    node_table: OpenbTable | None,
    pod_table: OpenbTable | None,
    gang_seed: int | None,
    shared_gpus: bool,
) -> Cluster:
    if node_table is None and pod_table is None:
        return read_cluster(collection, system)
    from reference.manifests.openb import read_gangs, read_nodes, report_unread_columns

    for table in filter(None, (node_table, pod_table)):
        report_unread_columns(table, collection.diagnostics)
    if node_table:
        for node, row in read_nodes(node_table, shared_gpus):
            collection.add_node(node, row)
    cluster = read_cluster(collection, system)
    if pod_table is None:
        return cluster
    queue = cluster.queues.find(DEFAULT_QUEUE)
    if queue is None or not queue.is_leaf:
        raise ManifestError(f"the pod list needs a leaf queue named {DEFAULT_QUEUE}", "", pod_table.file)
    gangs = read_gangs(pod_table, DEFAULT_QUEUE, gang_seed, collection.diagnostics, shared_gpus)
    later = (replace(gang, submitted=gang.submitted + len(cluster.statuses)) for gang in gangs)
    return replace(cluster, applications=(*cluster.applications, *later))


def _check(cluster: Cluster, collection: Collection, file: str) -> None:
    for problem in cluster.problems():
        raise ManifestError(f"inconsistent cluster: {problem}", "", file)
    used: dict[str, list[Resources]] = {}
    for pod in cluster.running:
        used.setdefault(pod.node, []).append(pod.resources)
    for node in cluster.nodes:
        if not node.counted(total([node.occupied, *used.get(node.name, [])])).fits_in(node.capacity):
            text = f"the pods on node {node.name!r} request more than its allocatable resources"
            collection.diagnostics.add(collection.node_fields[node.name], text, "overcommitted")
