"""Deployment, ReplicaSet and StatefulSet: ``replicas`` copies of one pod template.

A Deployment with ``replicas: 3`` is one workload with one set of three pods, each of which is useful alone. The pods
of a StatefulSet belong together, and by default are created one after the other. Each gets its own
PersistentVolumeClaim from every entry of ``volumeClaimTemplates``.
"""

from collections.abc import Iterator
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.mounts import first_ordinal, with_claim_templates
from reference.manifests.core.objects import Object, texts, whole_number
from reference.manifests.core.templates import pod_template, text_at
from reference.manifests.workloads.base import PodSet, Workload

_REVISION_LABELS: Final = {"Deployment": "pod-template-hash", "StatefulSet": "controller-revision-hash"}
"""By kind, the label that the controller adds to pods to tell the revisions of their template apart.

Affinity and spread rules may refer to it in ``matchLabelKeys``. Its real value is a hash of the template, and here the
name of the workload stands in for that.
"""


def replicated(obj: Object, index: Index) -> Iterator[Workload]:
    """Yield the one workload of ``obj``. Every adapter is given the ``index`` of all objects, which is unused here."""
    spec = obj.field.need("spec", "a spec with a pod template")
    is_stateful = obj.kind == "StatefulSet"
    selector = texts(spec.get("selector"), "matchLabels").raw
    in_order = is_stateful and text_at(spec, "podManagementPolicy") != "Parallel"
    count = whole_number(spec.get("replicas"), 1)
    revision = {_REVISION_LABELS[obj.kind]: obj.name} if obj.kind in _REVISION_LABELS else {}
    template = pod_template(spec, revision)
    claims = spec.list_of("volumeClaimTemplates") if is_stateful else []
    if claims:
        # A claim's name ends in the number of its pod, and ``spec.ordinals.start`` may set the first number.
        first = first_ordinal(spec)
        template = with_claim_templates(template, claims, obj.name, range(first, first + count))
    pods = PodSet(name="main", count=count, template=template, in_order=in_order, owner_metadata=obj.metadata)
    yield Workload(source=obj, name=obj.name, pod_sets=(pods,), selector=selector, independent=not is_stateful)
