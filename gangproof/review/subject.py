"""What is reviewed: the user's files, read as what their system makes of them."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from gangproof.linting import Finding, cluster_findings, ray_findings
from reference.cluster import Cluster
from reference.errors import InputError
from reference.manifests import PlaceOf, System, load
from reference.parsing.files import find_files, small_files
from reference.parsing.pipes import pipes_read_once
from reference.schedulers.ray import SchedulingRequest, load_files
from reference.schedulers.ray.cluster_files import read_files

_RAY_KEY = re.compile(
    r'^available_node_types:|"(node_types|node_?[sS]tates|gangs|requests|instances|constraints)"\s*:', re.MULTILINE
)
_OTHER_KEY = re.compile(r'"(apiVersion|kind|gangproof|applicationID|partitions)"\s*:|^(apiVersion|kind):', re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Subject:
    """``question`` is a cluster or, for Ray, a question to its autoscaler. ``warnings`` are what reading dropped or
    assumed, ``findings`` those of lint. ``files`` were read; ``gang_places`` has ``file:line`` by gang, if known."""

    question: Cluster | SchedulingRequest
    title: str
    system: System = System.YUNIKORN
    inputs: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()
    kuberay: bool = False
    files: tuple[str, ...] = ()
    gang_places: Mapping[str, str] = field(default_factory=dict)


@pipes_read_once()
def read(paths: Sequence[str], system: System | None = None, gang_seed: int = 1) -> Subject:
    """Read one input. Without ``system`` the files decide, and those that name none are YuniKorn's. InputError."""
    title = ", ".join(Path(path).resolve().name for path in paths)
    if system is System.RAY or (system is None and _has_ray_file(paths)):
        return _ray(paths, title)
    result = load(paths, gang_seed=gang_seed, require_nodes=False, require_applications=False)
    system = system or result.system or System.YUNIKORN
    if system is System.RAY:
        return _ray(paths, title)
    if not result.cluster.nodes:
        raise InputError("no node", "at least one Node, such as kubectl get nodes -o yaml prints them", paths[0])
    if not result.cluster.applications:
        raise InputError("no waiting application", "at least one gang that waits", paths[0])
    warnings = tuple(map(str, result.warnings))
    findings = cluster_findings(result, paths[0])
    places = {name: str(place) for (of, name), place in result.places.items() if of is PlaceOf.GANG}
    return Subject(
        result.cluster, title, system, tuple(paths), warnings, findings, files=result.sources, gang_places=places
    )


@pipes_read_once()
def read_one_or_two(paths: Sequence[str], system: System | None = None, gang_seed: int = 1) -> list[Subject]:
    """Two subjects if there are two paths and each is a whole input; else all paths are parts of one. InputError."""
    if len(paths) != 2:
        return [read(paths, system, gang_seed)]
    whole: list[Subject] = []
    errors: list[InputError] = []
    for path in paths:
        try:
            whole.append(read([path], system, gang_seed))
        except InputError as error:
            errors.append(error)
    if not errors:
        return whole
    try:
        return [read(paths, system, gang_seed)]
    except InputError as together:
        # a mistake in AFTER is not to be reported as nodes that are there twice
        if whole and (whole[0].system is not System.RAY or all(Path(path).is_dir() for path in paths)):
            if "a second" in together.found or not errors[0].found.startswith(("no node", "no waiting")):
                raise errors[0] from None
        raise


def _has_ray_file(paths: Sequence[str]) -> bool:
    """Whether a file is a launcher's cluster YAML or a demand (ours, or the GCS's); neither is a manifest."""
    texts = (data.decode(errors="replace") for data in small_files(paths))
    return any(not _OTHER_KEY.search(text) and _RAY_KEY.search(text) for text in texts)


def _ray(paths: Sequence[str], title: str) -> Subject:
    request, warnings = load_files(paths)
    nodes = read_files(paths).cluster
    findings = tuple(ray_findings(nodes)) if nodes else ()
    kuberay = nodes is not None and nodes.source.get("kind") is not None
    files = tuple(str(path) for path, _ in find_files(paths))
    return Subject(request, title, System.RAY, tuple(paths), tuple(map(str, warnings)), findings, kuberay, files)
