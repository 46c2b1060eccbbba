"""Reads GKE's ComputeClasses, which can create node pools that the autoscaler's status does not list yet."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from reference.cluster import Taint, TaintEffect
from reference.cluster.node_pool import NodePool
from reference.manifests.autoscalers.cluster_autoscaler import CLUSTER_AUTOSCALER
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import section

if TYPE_CHECKING:
    from reference.manifests.assembly.builder import ClusterBuilder

GROUP: Final = "cloud.google.com"
KIND: Final = "ComputeClass"
_LABEL: Final = f"{GROUP}/compute-class"
_NAMESPACE_DEFAULT: Final = f"{GROUP}/default-compute-class"


def read_pools(builder: ClusterBuilder) -> Iterator[NodePool]:
    """Yield a pool for each class that creates node pools, and for each selected class that the input lacks."""
    classes = {each.name: each for each in builder.index.of(GROUP, KIND)}
    labels = (pair for each in builder.index.of(CORE, "Namespace") for pair in each.labels().raw.items())
    defaults = {"default", *(value for key, value in labels if key.startswith(_NAMESPACE_DEFAULT))}
    for name in sorted(classes.keys() | _selected(builder)):
        # GKE gives a toleration to the pods that select a class. A default class also serves those that do not.
        is_open = name in defaults or builder.index.provider != "GKE"
        taints = () if is_open else (Taint(_LABEL, name, TaintEffect.NO_SCHEDULE),)
        if name not in classes:
            yield NodePool(CLUSTER_AUTOSCALER, KIND, name, taints=taints, remark="is not in the input")
            continue
        switches = (section(classes[name].spec, key).mapping() for key in ("nodePoolAutoCreation", "autopilot"))
        if any(each.get("enabled") for each in switches):
            yield NodePool(CLUSTER_AUTOSCALER, KIND, name, taints=taints)


def _selected(builder: ClusterBuilder) -> set[str]:
    if builder.index.provider != "GKE":
        return set()
    names = (section(pod.spec, "nodeSelector").mapping().get(_LABEL) for pod in builder.pods if not pod.is_bound)
    return {name for name in names if isinstance(name, str)}
