"""Deployment, ReplicaSet and StatefulSet."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.mounts import first_ordinal, with_claim_templates
from reference.manifests.core.objects import Object, texts, whole_number
from reference.manifests.core.templates import pod_template, text_at
from reference.manifests.workloads.base import PodSet, Workload

_REVISION_LABELS: Final = {"Deployment": "pod-template-hash", "StatefulSet": "controller-revision-hash"}


def replicated(obj: Object, index: Index) -> Iterator[Workload]:
    """Read ``replicas`` pods of one template."""
    spec = obj.field.need("spec", "a spec with a pod template")
    selector = spec.get("selector")
    labels = texts(selector, "matchLabels").raw
    revision = {_REVISION_LABELS[obj.kind]: obj.name} if obj.kind in _REVISION_LABELS else {}
    in_order = obj.kind == "StatefulSet" and text_at(spec, "podManagementPolicy") != "Parallel"
    count, template = whole_number(spec.get("replicas"), 1), pod_template(spec, revision)
    if obj.kind == "StatefulSet" and (claims := spec.list_of("volumeClaimTemplates")):
        first = first_ordinal(spec)
        template = with_claim_templates(template, claims, obj.name, range(first, first + count))
    pods = PodSet("main", count, template, in_order=in_order, owner_metadata=obj.metadata)
    yield Workload(obj, obj.name, (pods,), selector=labels, independent=obj.kind != "StatefulSet")
