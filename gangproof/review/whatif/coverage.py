"""Finds the parts of a user's manifests that an answer would leave out.

Suppose that these objects are submitted to a Volcano cluster:

    a Volcano Job                            answered: all its pods are in a gang
    a ConfigMap                              needs no answer: it has no pods
    a Job for kube-scheduler                 left out: none of its pods is in a gang
    an MPIJob with only workers for Volcano  left out: its launcher is in no gang
    an Argo Workflow                         left out: its kind is not read, and may have pods

"Everything starts" would be false, so the answer names the last three.
"""

from collections.abc import Iterator, Sequence

from gangproof.analysis.editing.source import Source
from reference.manifests import PlaceOf
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import text_at
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION, known_kinds
from reference.manifests.kueue.configuration import is_configuration
from reference.manifests.skipped_kinds import is_irrelevant
from reference.manifests.workloads import ADAPTERS, Workload
from reference.parsing.document import Field


def unread_kind(manifest: Field) -> str:
    """Return the kind of an object that the readers skip, or "" for any other document."""
    if not isinstance(manifest.value, dict) or not (kind := text_at(manifest, "kind")):
        return ""
    group = text_at(manifest, "apiVersion").rpartition("/")[0].replace(".sigs.k8s.io", ".x-k8s.io")
    groups = [known_group for known_group, known_kind in (*known_kinds(), ("apps", "DaemonSet")) if known_kind == kind]
    if kind == SCHEDULER_CONFIGURATION or is_configuration(manifest) or (groups and group in ("", *groups)):
        return ""
    return f"{kind}.{group}" if groups else kind


def unanswered(source: Source, manifests: Sequence[Field]) -> Iterator[str]:
    """Yield the new objects that may have pods outside the gangs of ``source``."""
    if not manifests:
        return
    collection = source.collection
    gangs = source.cluster.gangs()
    pods = [pod for gang in gangs for pod in collection.derived.members.get(gang, ())]
    workloads = list({id(pod.workload): pod.workload for pod in pods if pod.workload}.values())
    in_gangs = (
        *(collection.diagnostics.source(PlaceOf.GANG, gang) for gang in gangs),
        *(pod.source for pod in pods),
        *(workload.source.field for workload in workloads),
    )
    new_documents = {manifest.document for manifest in manifests}
    answered = [field for field in in_gangs if field is not None and field.document in new_documents]
    partly_answered = [field for field in _with_pods_outside(workloads, pods) if field.document in new_documents]
    yield from (_title(manifest) for manifest in manifests if _is_left_out(manifest, answered, partly_answered))


def _with_pods_outside(workloads: Sequence[Workload], gang_pods: Sequence[Pod]) -> Iterator[Field]:
    """Yield the workloads that have a pod set in no gang, because it names another scheduler."""
    roles_in_gangs = {(id(pod.workload), pod.role) for pod in gang_pods}
    for workload in workloads:
        roles = (pod_set.name for pod_set in workload.pod_sets if pod_set.count and not pod_set.completed)
        if any((id(workload), role) not in roles_in_gangs for role in roles):
            yield workload.source.field


def _is_left_out(manifest: Field, answered: Sequence[Field], partly_answered: Sequence[Field]) -> bool:
    if not isinstance(manifest.value, dict):
        return False
    if (unread := unread_kind(manifest)) and not is_irrelevant(manifest, unread):
        return True
    has_pods = text_at(manifest, "kind") in {"Pod", *(kind for _, kind in ADAPTERS)}
    return has_pods and (_contains_any(manifest, partly_answered) or not _contains_any(manifest, answered))


def _title(manifest: Field) -> str:
    namespace, name, prefix = (text_at(manifest, "metadata", key) for key in ("namespace", "name", "generateName"))
    return f"{unread_kind(manifest) or text_at(manifest, 'kind')} {namespace or 'default'}/{name or prefix}"


def _contains_any(manifest: Field, fields: Sequence[Field]) -> bool:
    paths = (field.path for field in fields if field.document is manifest.document)
    return any(path[: len(manifest.path)] == manifest.path for path in paths)
