"""Fields that bear on scheduling and are not modelled."""

from __future__ import annotations

from collections.abc import Iterator

from reference.cluster import Caveat
from reference.manifests.objects import Object
from reference.parsing.document import Field


def pod_caveats(pod: Field) -> Iterator[Caveat]:
    """Yield the caveats of a pod or a template."""
    if pod.need("spec", "the pod's spec").list_of("resourceClaims"):
        yield Caveat("spec.resourceClaims", "spec.resourceClaims is not modelled")


def object_caveats(obj: Object) -> Iterator[Caveat]:
    """Yield the caveats of a workload or a PodGroup."""
    if any(task.get("dependsOn") for task in obj.spec.list_of("tasks")):
        yield Caveat("spec.tasks.dependsOn", "spec.tasks.dependsOn is not modelled")
