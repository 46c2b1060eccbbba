"""Deployment, ReplicaSet and StatefulSet."""

from __future__ import annotations

from collections.abc import Iterator

from reference.manifests.index import Index
from reference.manifests.metadata import texts
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import pod_template
from reference.manifests.workloads.base import PodSet, Workload


def replicated(obj: Object, index: Index) -> Iterator[Workload]:
    """Read ``replicas`` pods of one template."""
    spec = obj.field.need("spec", "a spec with a pod template")
    selector = spec.get("selector")
    labels = texts(selector, "matchLabels").raw
    pods = PodSet("main", whole_number(spec.get("replicas"), 1), pod_template(spec))
    yield Workload(obj, obj.name, (pods,), selector=labels, independent=obj.kind != "StatefulSet")
