"""Finds the parts of a user's manifests that an answer would leave out."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from gangproof.editing.source import Source
from reference.manifests import PlaceOf
from reference.manifests.collect import SCHEDULER_CONFIGURATION, known_kinds
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import text_at
from reference.manifests.kueue.configuration import is_configuration
from reference.manifests.skipped_kinds import is_irrelevant
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field


def unread_kind(manifest: Field) -> str:
    """Return the kind of an object that the readers skip, or "" for any other document."""
    if not isinstance(manifest.value, dict) or not (kind := text_at(manifest, "kind")):
        return ""
    group = text_at(manifest, "apiVersion").rpartition("/")[0].replace(".sigs.k8s.io", ".x-k8s.io")
    groups = [each for each, own in (*known_kinds(), ("apps", "DaemonSet")) if own == kind]
    if kind == SCHEDULER_CONFIGURATION or is_configuration(manifest) or (groups and group in ("", *groups)):
        return ""
    return f"{kind}.{group}" if groups else kind


def unanswered(source: Source, manifests: Sequence[Field]) -> Iterator[str]:
    """Yield the new objects that may have pods outside the gangs of ``source``."""
    collection, documents = source.collection, {each.document for each in manifests}
    gangs = source.cluster.gangs() if manifests else {}
    pods = [pod for gang in gangs for pod in collection.members.get(gang, ())]
    fields = (*(collection.notices.source(PlaceOf.GANG, gang) for gang in gangs), *_sources(pods))
    answered = [each for each in fields if each is not None and each.document in documents]
    partial = [each for each in _with_other_pods(pods) if each.document in documents]
    yield from (_title(each) for each in manifests if _is_left_out(each, answered, partial))


def _sources(pods: Sequence[Pod]) -> list[Field]:
    workloads = {id(pod.workload): pod.workload for pod in pods if pod.workload}.values()
    return [*(pod.source for pod in pods), *(each.source.field for each in workloads)]


def _with_other_pods(pods: Sequence[Pod]) -> Iterator[Field]:
    """Yield the workloads of these pods that have further pod sets, which name another scheduler."""
    roles = {(id(pod.workload), pod.role) for pod in pods}
    for each in {id(pod.workload): pod.workload for pod in pods if pod.workload}.values():
        if any(own.count and not own.completed and (id(each), own.name) not in roles for own in each.pod_sets):
            yield each.source.field


def _is_left_out(manifest: Field, answered: Sequence[Field], partial: Sequence[Field]) -> bool:
    if not isinstance(manifest.value, dict):
        return False
    if (unread := unread_kind(manifest)) and not is_irrelevant(manifest, unread):
        return True
    has_pods = text_at(manifest, "kind") in {"Pod", *(kind for _, kind in ADAPTERS)}
    return has_pods and (_contains(manifest, partial) or not _contains(manifest, answered))


def _title(manifest: Field) -> str:
    namespace, name, prefix = (text_at(manifest, "metadata", key) for key in ("namespace", "name", "generateName"))
    return f"{unread_kind(manifest) or text_at(manifest, 'kind')} {namespace or 'default'}/{name or prefix}"


def _contains(manifest: Field, fields: Sequence[Field]) -> bool:
    return any(f.document is manifest.document and f.path[: len(manifest.path)] == manifest.path for f in fields)
