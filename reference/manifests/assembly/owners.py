"""Finds the workload behind each gang."""

from collections.abc import Sequence

from reference.cluster.owners import Ownership
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import Pod


def ownership(gang: str, source: Object | Pod, pods: Sequence[Pod]) -> Ownership:
    """Return the names of a gang. ``source`` is the object that defines it."""
    namespace = source.namespace
    stated = [name for _, name in source.owners()] if isinstance(source, Object) else []
    tops = {pod.workload.name if pod.workload else pod.owners[-1][1] for pod in pods if pod.workload or pod.owners}
    owners = tops or set(stated)
    owner = f"{namespace}/{min(owners)}" if len(owners) == 1 else ""
    chains = dict.fromkeys(pod.owners for pod in pods)
    names = [source.name, *stated, *(name for chain in chains for _, name in chain)]
    names += [pod.name for pod in pods if not pod.is_bound and not pod.is_template]
    others = {f"{namespace}/{name}" for name in names} - {gang, owner}
    is_generated = bool(stated and owner) and gang == source.full_name != owner
    return Ownership(gang, owner, is_generated, tuple(sorted(others)))
