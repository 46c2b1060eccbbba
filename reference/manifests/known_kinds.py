"""The kinds of Kubernetes objects that are read, each with its API group. The core group is the empty string."""

from typing import Final

from reference.manifests.autoscalers import compute_classes, karpenter
from reference.manifests.core.objects import BUDGET, CORE
from reference.manifests.systems import QUEUE_SYSTEMS
from reference.manifests.workloads import ADAPTERS, SUPPORTING_KINDS

_COMMON_KINDS: Final = (
    *((CORE, kind) for kind in ("Node", "Pod", "Namespace", "ConfigMap", "ResourceQuota")),
    ("scheduling.k8s.io", "PriorityClass"),
    BUDGET,
    karpenter.NODE_POOL,
    karpenter.NODE_CLAIM,
    (compute_classes.GROUP, compute_classes.KIND),
)
SERVICE: Final = (CORE, "Service")
SCHEDULER_CONFIGURATION: Final = "KubeSchedulerConfiguration"


def known_kinds() -> list[tuple[str, str]]:
    """Return the API group and kind of every object that is read."""
    of_systems = (kind for system in QUEUE_SYSTEMS for kind in system.kinds)
    return list(dict.fromkeys((*_COMMON_KINDS, *ADAPTERS, *SUPPORTING_KINDS, *of_systems)))
