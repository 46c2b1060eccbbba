"""Finds the parts of a user's manifests that an answer would leave out."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from gangproof.editing.source import Source
from reference.manifests import PlaceOf
from reference.manifests.collect import SCHEDULER_CONFIGURATION, known_kinds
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
    groups = [each for each, own in known_kinds() if own == kind]
    if kind == SCHEDULER_CONFIGURATION or is_configuration(manifest) or (groups and group in ("", *groups)):
        return ""
    return f"{kind}.{group}" if groups else kind


def unanswered(source: Source, manifests: Sequence[Field]) -> Iterator[str]:
    """Yield the new objects that may have pods outside the gangs of ``source``."""
    collection, documents = source.collection, {each.document for each in manifests}
    gangs = source.cluster.gangs() if manifests else {}
    pods = [pod for gang in gangs for pod in collection.members.get(gang, ())]
    workloads = {id(pod.workload): pod.workload for pod in pods if pod.workload}.values()
    roles = {(id(pod.workload), pod.role) for pod in pods}
    # The pod sets of one workload can name different schedulers.
    partial = [
        each.source.field
        for each in workloads
        if each.source.field.document in documents
        and any(own.count and not own.completed and (id(each), own.name) not in roles for own in each.pod_sets)
    ]
    fields = (
        *(collection.notices.source(PlaceOf.GANG, gang) for gang in gangs),
        *(pod.source for pod in pods),
        *(each.source.field for each in workloads),
    )
    answered = [each for each in fields if each is not None and each.document in documents]
    kinds = {"Pod", *(kind for _, kind in ADAPTERS)}
    for manifest in (each for each in manifests if isinstance(each.value, dict)):
        kind, unread = text_at(manifest, "kind"), unread_kind(manifest)
        is_left_out = kind in kinds and (_contains(manifest, partial) or not _contains(manifest, answered))
        if is_left_out or (unread and not is_irrelevant(manifest, unread)):
            namespace, name, prefix = (text_at(manifest, "metadata", k) for k in ("namespace", "name", "generateName"))
            yield f"{unread or kind} {namespace or 'default'}/{name or prefix}"


def _contains(manifest: Field, fields: Sequence[Field]) -> bool:
    return any(f.document is manifest.document and f.path[: len(manifest.path)] == manifest.path for f in fields)
