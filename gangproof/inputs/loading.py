"""Reads the INPUT of the functions that work on a cluster."""

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Any, overload

import reference.manifests
from gangproof.analysis.profiles.registry import SYSTEMS
from gangproof.inputs.built_cluster import missing_names, name_warnings, normalised
from gangproof.inputs.in_memory import Table, rows_of
from gangproof.inputs.objects import name_of_cluster, name_of_objects
from gangproof.runtime.arguments import StrPath, check_choice
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError
from reference.cluster import Caveat, Cluster
from reference.errors import InputCode, InputError, input_warning
from reference.framework import PolicyLike, get_policy, policy_names
from reference.framework.registry import is_external, unknown_policy
from reference.manifests import LoadResult, System
from reference.manifests.native.order import order_warnings
from reference.parsing.pipes import pipes_read_once

type _Part = Cluster | LoadResult | StrPath | Mapping[str, object] | Table
type Input = _Part | Iterable[_Part]
"""A cluster, a path, a Kubernetes object, a table of jobs, or a list of those."""
RAY = "ray"
"""The policy of Ray's autoscaler, which reads node types and demand instead of a cluster."""

_RAY_KEY = re.compile(
    r"^=+ (List|Autoscaler status): |^-\s+(placement_group|actor|task|node)_id: "
    r'|"(node_types|node_?[sS]tates|placement_group_id|actor_id|is_head_node)"\s*:'
    # Dashboards and Terraform's state have such lists too, so the file must also begin like a request.
    r'|\A(?=\s*\{\s*"(gangs|requests|instances|constraints|prices|max_num_nodes|conserve_gpu_nodes'
    r'|\w*idle_timeout_s|disable_launch_config_check|\w+_resource_availabilities)")'
    r'(?s:.*?)"(gangs|requests|instances|constraints)"\s*:\s*\[',
    re.MULTILINE,
)
_LAUNCHER_KEY = re.compile(
    r"^available_node_types:|^provider:.*(?:\n(?:[ #].*)?)*?\b(?:head_ip|coordinator_address):", re.MULTILINE
)
_KUBERNETES_NODE = re.compile(r"""\bkind"?\s*:\s*["']?Node(List)?\b""")
_OTHER_KEY = re.compile(
    r'"(\$schema|apiVersion|kind|gangproof|applicationID|partitions)"\s*:|^(apiVersion|kind):', re.MULTILINE
)


class RayInputError(InputError):
    """The files are for Ray's autoscaler, and are no Kubernetes cluster."""


def is_ray_input(paths: Sequence[str]) -> bool:
    """Return whether the files are for Ray's autoscaler. Every command that can answer for it decides here.

    They are if they have Ray's demand or an export of a running Ray. A launcher configuration is enough,
    unless it only lies in a directory that has Kubernetes nodes.
    """
    from reference.parsing.files import find_files, small_files

    has_launcher = has_nodes = False
    for data in small_files(paths):
        text = data.decode(errors="replace")
        if "gangproof_ray_snapshot" in text[:64]:
            return True
        if _OTHER_KEY.search(text):
            has_nodes = has_nodes or bool(_KUBERNETES_NODE.search(text))
        elif _RAY_KEY.search(text):
            return True
        elif _LAUNCHER_KEY.search(text):
            has_launcher = True
    if not (has_launcher and has_nodes):
        return has_launcher
    named = [path for path, is_named in find_files(paths) if is_named]
    return bool(named) and any(_LAUNCHER_KEY.search(data.decode(errors="replace")) for data in small_files(named))


def asks_ray(source: Input, system: str | None, policy: str | None = None) -> bool:
    """Return whether a question is for Ray's autoscaler, by the caller's choice or else by the files."""
    if isinstance(source, Cluster | LoadResult):
        return False
    return policy == RAY or (policy is None and system in (None, RAY) and is_ray_input(paths_of(source)))


@pipes_read_once()
def load_manifests(
    source: Input,
    *,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    single_pods: bool = False,
) -> LoadResult:
    """Read any input but a table of jobs. The options are those of ``gangproof.load``."""
    check_system(system)
    return reference.manifests.load(
        paths_of(source), gang_seed=gang_seed, shared_gpus=shared_gpus, single_pods=single_pods, system=system
    )


@dataclass(frozen=True, slots=True)
class JobTable(LoadResult):
    """A cluster whose last waiting gangs are the rows of a table. `job_table` has applied the options for files."""

    files: tuple[str, ...] = ()
    """The paths that were given, which no output may replace."""
    jobs: frozenset[str] = frozenset()
    """The names of the rows that wait. Nobody has submitted these gangs."""
    is_slurm: bool = False


@dataclass(frozen=True, slots=True)
class Loaded:
    """A cluster, and the warnings from reading it."""

    cluster: Cluster
    warnings: tuple[Diagnostic, ...]
    other_systems: tuple[System, ...] = ()

    def warnings_with(self, caveats: Iterable[Caveat]) -> tuple[Diagnostic, ...]:
        """Return the warnings, and the caveats that an engine added to those of the input."""
        known = set(self.cluster.caveats)
        return (*self.warnings, *dict.fromkeys(caveat.as_warning() for caveat in caveats if caveat not in known))


@contextmanager
def recognising_ray(paths: Sequence[str], system: str | None) -> Iterator[None]:
    """Turn an error from reading Ray's files as a Kubernetes cluster into a RayInputError."""
    with pipes_read_once():
        try:
            yield
        except InputError:
            if system not in (None, RAY) or not is_ray_input(paths):
                from gangproof.inputs.node_reading import refuse_slurms_output

                refuse_slurms_output(paths)
                raise
            text = "this is input for Ray's autoscaler, which this command does not support; try gangproof review"
            raise RayInputError(text, "", paths[0]) from None


@contextmanager
def reading(
    source: Input, system: str | None, gang_seed: int = 1, shared_gpus: bool = False, *, uses_order: bool = True
) -> Iterator[Loaded]:
    """Load ``source`` unless it is loaded. An InputError in the block gets the warnings, which may explain it.

    ``uses_order`` is false for a caller that ignores the order of the gangs, or draws its own.
    """
    if not isinstance(source, Cluster | LoadResult):
        with pipes_read_once():
            paths = paths_of(source)
            with recognising_ray(paths, system):
                source = load_manifests(paths, system=system, gang_seed=gang_seed, shared_gpus=shared_gpus)
    elif (system is not None or gang_seed != 1 or shared_gpus) and not isinstance(source, JobTable):
        raise UsageError("`system`, `gang_seed` and `shared_gpus` apply to files; pass them to load()")
    cluster, warnings = (normalised(source), ()) if isinstance(source, Cluster) else (source.cluster, source.warnings)
    missing = missing_names(cluster) if isinstance(source, Cluster) else {}
    own: list[str] = []
    if isinstance(source, Cluster):
        own += name_warnings(cluster)
        if uses_order:
            own += order_warnings(cluster)
    try:
        other_systems = () if isinstance(source, Cluster) else source.other_systems
        mistakes = (input_warning(text, code=InputCode.LIKELY_MISTAKE) for text in own)
        faults = (input_warning(text, code=InputCode.CLUSTER_FAULT) for text in missing.values())
        yield Loaded(cluster, (*warnings, *mistakes, *faults), other_systems)
    except KeyError as error:  # some schedulers only reject such a gang, so the cluster cannot be refused in advance
        for name in missing.keys() & error.args:
            raise InputError(missing[name], "") from None
        raise
    except InputError as error:
        error.warnings = error.warnings or warnings
        raise


def pieces_of(source: object) -> list[Any]:
    """Return the paths, clusters, objects and tables in lists of any depth. YAML's empty documents are None."""
    is_whole = isinstance(source, str | bytes | Mapping | Cluster | LoadResult) or rows_of(source) is not None
    if is_whole or not isinstance(source, Iterable):
        return [] if source is None else [source]
    return [piece for part in source for piece in pieces_of(part)]


def paths_of(source: object) -> list[str]:
    """Return the paths from which the readers get this input. Use it within ``pipes_read_once``."""
    pieces = pieces_of(source)
    objects = [piece for piece in pieces if isinstance(piece, Mapping)]
    paths = []
    for piece in pieces:
        if isinstance(piece, str | os.PathLike):
            paths.append(os.fspath(piece))
        elif isinstance(piece, Cluster):
            paths.append(name_of_cluster(normalised(piece)))
        elif isinstance(piece, LoadResult):
            paths += _paths_of_loaded(piece)
        elif rows_of(piece) is not None:
            raise UsageError("a table of jobs can only be the main input; here, give Kubernetes objects or their files")
        elif not isinstance(piece, Mapping):
            kinds = "a path, a Cluster, Kubernetes objects, or jobs as a DataFrame or a list of dictionaries"
            raise UsageError(f"this {type(piece).__name__} is no input; give {kinds}")
        elif piece is objects[0]:
            paths.append(name_of_objects(objects))
    if not paths:
        raise UsageError("no input; give at least one file or directory")
    return paths


def _paths_of_loaded(loaded: LoadResult) -> list[str]:
    """Its own files know more than its cluster, such as the lines to patch. But they may have changed since."""
    if loaded.sources and all(map(os.path.isfile, loaded.sources)):
        with suppress(InputError):
            if reference.manifests.load(loaded.sources).cluster == loaded.cluster:
                return list(loaded.sources)
    return [name_of_cluster(loaded.cluster, loaded.warnings)]


def check_system(system: str | None) -> None:
    """Raise UsageError for an unknown system."""
    if system is not None:
        check_choice("system", system, SYSTEMS)


def check_policy(name: str | None, *more: str) -> None:
    """Raise InputError unless ``name`` is None, names a policy, or is one of ``more``."""
    if name is not None and name not in (*policy_names(), *more) and not is_external(name):
        raise unknown_policy(name, *more)


@overload
def policy_name(policy: PolicyLike, *more: str) -> str: ...
@overload
def policy_name(policy: None, *more: str) -> None: ...
def policy_name(policy: PolicyLike | None, *more: str) -> str | None:
    """Load a user's policy once, and return the name that ``get_policy`` finds it by. Raises InputError."""
    if policy is None or (isinstance(policy, str) and not is_external(policy)):
        check_policy(policy, *more)
        return policy
    return get_policy(policy).name
