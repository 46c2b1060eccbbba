"""Load the input of a review."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gangproof.analysis.profiles.registry import release_for_pods, release_of
from gangproof.analysis.profiles.releases import Release
from gangproof.inputs.loading import is_ray_input
from gangproof.review.lint.rules import Finding, cluster_findings, ray_findings
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.display_names import DisplayNames
from reference.cluster import Caveat, Cluster, Effect, GangState
from reference.errors import InputError
from reference.manifests import LoadResult, PlaceOf, System, load
from reference.parsing.files import find_files
from reference.parsing.pipes import pipes_read_once

if TYPE_CHECKING:
    from gangproof.analysis.editing.source import Source
    from reference.schedulers.ray.request import SchedulingRequest

_WITH_DRAWS: Final = (System.YUNIKORN, System.VOLCANO, System.KUEUE, System.KUBERNETES)


@dataclass(frozen=True, slots=True)
class Subject:
    """A cluster, or a request to Ray's autoscaler, with the loader's warnings and lint's findings."""

    question: Cluster | SchedulingRequest
    title: str
    system: System = System.YUNIKORN
    inputs: tuple[str, ...] = ()
    warnings: tuple[Diagnostic, ...] = ()
    findings: tuple[Finding, ...] = ()
    kuberay: bool = False
    files: tuple[str, ...] = ()
    gang_places: Mapping[str, str] = field(default_factory=dict)
    """``file:line`` by gang, where it is known."""
    autoscales: bool = True
    """False for a RayCluster without ``enableInTreeAutoscaling``."""
    caveats: tuple[Caveat, ...] = ()
    """The caveats of Ray's files. A cluster carries its own."""
    ray_parts: frozenset[str] = frozenset()
    """See ``RayFiles.parts``."""
    has_unapplied_ray_manifests: bool = False

    @property
    def release(self) -> Release | None:
        """The running and the modelled release of the system."""
        if isinstance(self.question, Cluster):
            return release_for_pods(self.system.value, self.question.release)
        return release_of(self.system.value, self.question.release)

    @property
    def has_unapplied_manifests(self) -> bool:
        """Whether no API server has seen some manifest of the cluster."""
        if isinstance(self.question, Cluster):
            return self.question.has_unapplied_manifests
        return self.has_unapplied_ray_manifests

    @property
    def has_gangs(self) -> bool:
        """Whether it has work to judge. Services that simply run are a part of the configuration."""
        if not isinstance(self.question, Cluster):
            return bool(self.question.gangs or self.question.requests or self.question.constraints)
        gangs = self.question.gangs().values()
        return any(gang.state is not GangState.FINISHED and not gang.is_running_service for gang in gangs)

    @property
    def why_no_draws(self) -> str:
        """Why no workload can be drawn for it, or an empty string."""
        if self.system not in _WITH_DRAWS or not isinstance(self.question, Cluster):
            return "random workloads exist only for YuniKorn, Volcano, Kueue and kube-scheduler"
        if not self.question.system:
            return "the input does not show which scheduler runs. Add its configuration, or name it with --system"
        return ""

    @property
    def display_names(self) -> DisplayNames:
        """The owners that are shown in place of generated names."""
        return self.question.display_names() if isinstance(self.question, Cluster) else DisplayNames()


class _NoNodes(InputError):
    """The input is valid, but only a part of a cluster."""


class _GangPlaces(Mapping[str, str]):
    """Finds a line only on request, because that means scanning the file."""

    def __init__(self, result: LoadResult) -> None:
        self._places = result.places

    def __getitem__(self, name: str) -> str:
        return str(self._places[PlaceOf.GANG, name])

    def __iter__(self) -> Iterator[str]:
        return (name for kind, name in self._places if kind is PlaceOf.GANG)

    def __len__(self) -> int:
        return sum(1 for _ in self)


@pipes_read_once()
def read(paths: Sequence[str], system: System | None = None, gang_seed: int = 1) -> Subject:
    """Read one input. Without ``system`` the files decide, and YuniKorn is the default. Raises InputError."""
    title = ", ".join("standard input" if path == "-" else Path(path).resolve().name for path in paths)
    if system is System.RAY or (system is None and is_ray_input(paths)):
        return _ray(paths, title)
    result = load(paths, gang_seed=gang_seed, require_nodes=False, system=system)
    if system and not (result.cluster.gangs() or result.cluster.running or result.cluster.queues.leaves()[1:]):
        result = _as_if(system, load(paths, gang_seed=gang_seed, require_nodes=False)) or result
    if system is None and result.system is System.RAY and result.cluster.nodes:
        system = System.KUBERNETES  # with Nodes and without Ray's demand, the question is about the pods
    system = system or result.system or System.YUNIKORN
    if system is System.RAY:
        return _ray(paths, title)
    if not result.cluster.nodes:
        advice = "add the output of `kubectl get nodes -o yaml`, or describe them, as in --nodes 16:gpu=8"
        raise _NoNodes(f"the input has no Node: {advice}", "", paths[0])
    warnings, findings = result.warnings, cluster_findings(result, paths[0])
    places = _GangPlaces(result)
    return Subject(
        result.cluster, title, system, tuple(paths), warnings, findings, files=result.sources, gang_places=places
    )


def subject_of(source: Source) -> Subject:
    """Return the subject of an input that is read already."""
    diagnostics, paths = source.collection.diagnostics, [str(each) for each in source.paths]
    result = LoadResult(source.cluster, diagnostics.result(), (), diagnostics.places(), source.system)
    title, findings = ", ".join(each.name for each in source.paths), cluster_findings(result, paths[0])
    return Subject(
        source.cluster,
        title,
        source.system or System.YUNIKORN,
        tuple(paths),
        result.warnings,
        findings,
    )


def _as_if(system: System, other: LoadResult) -> LoadResult | None:
    """Give a system that has no work or queues in the input the gangs of the system that does."""
    if not other.cluster.applications:
        return None
    text = f"the input has no work for {system.value}: the gangs of {other.cluster.system} are reviewed as its own"
    caveats = (*other.cluster.caveats, Caveat("--system", text, effects=Effect.NONE))
    return replace(other, cluster=replace(other.cluster, system=system.value, caveats=caveats))


@pipes_read_once()
def read_one_or_two(paths: Sequence[str], system: System | None = None, gang_seed: int = 1) -> list[Subject]:
    """Read two whole inputs as BEFORE and AFTER, and anything else as the parts of one. Raises InputError."""
    if len(paths) != 2:
        return [read(paths, system, gang_seed)]
    try:
        # The smaller goes first: if it is only a part, the larger is read just once.
        subjects = {path: read([path], system, gang_seed) for path in sorted(dict.fromkeys(paths), key=_size)}
    except InputError as alone:
        try:
            return [read(paths, system, gang_seed)]
        except InputError:
            # A mistake in AFTER must not be reported as duplicate nodes. Ray's demand is never valid alone.
            if isinstance(alone, _NoNodes) or (is_ray_input(paths) and not all(Path(p).is_dir() for p in paths)):
                raise
            raise alone from None
    pair = [subjects[path] for path in paths]
    return pair if _are_versions(*pair) else [read(paths, system, gang_seed)]


def _size(path: str) -> int:
    return sum(file.stat().st_size for file, _ in find_files([path], with_output=True) if file.is_file())


def _are_versions(first: Subject, second: Subject) -> bool:
    """Return whether both inputs have work of their own, or describe the same node or the same part of Ray."""
    clusters = [each.question for each in (first, second) if isinstance(each.question, Cluster)]
    if len(clusters) < 2:
        return not first.ray_parts.isdisjoint(second.ray_parts)
    nodes = [node.name for cluster in clusters for node in cluster.nodes]
    return all(cluster.gangs() for cluster in clusters) or len(set(nodes)) < len(nodes)


def _ray(paths: Sequence[str], title: str) -> Subject:
    from reference.schedulers.ray.read import load_request

    request, loaded = load_request(paths)
    nodes, diagnostics = loaded.cluster, loaded.warnings
    warnings, findings = diagnostics, tuple(ray_findings(nodes)) if nodes else ()
    spec = nodes.source.get("spec") if nodes else None
    autoscales = nodes is None or nodes.autoscales
    files = tuple(str(path) for path, _ in find_files(paths, with_output=True))
    return Subject(
        request,
        title,
        System.RAY,
        tuple(paths),
        warnings,
        findings,
        spec is not None,
        files,
        autoscales=autoscales,
        caveats=loaded.caveats,
        ray_parts=loaded.parts,
        has_unapplied_ray_manifests=loaded.has_unapplied_manifests,
    )
