"""What the API server does to YuniKorn's placeholders, the pods that hold room for a gang.

A placeholder asks for the ``minResource`` of its task group, but it passes admission like any pod. So a LimitRange may
add a default request to it or refuse it, and its namespace may add a node selector. The ``origin`` is the pod whose
annotation defines the task groups.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from reference.cluster import (
    Caveat,
    Effect,
    Reason,
    TaskGroup,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.amounts import largest
from reference.manifests.core.constraints import read_constraints
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.pod_security import enforced_level
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import YUNIKORN_HARDENS_PLACEHOLDERS
from reference.manifests.core.requests import effective_request
from reference.manifests.core.shape import Shape
from reference.manifests.quantity import kubernetes_quantity
from reference.manifests.yunikorn.labels import (
    TASK_GROUPS,
    is_placeholder,
)
from reference.parsing.document import Field


def placeholder_refusal(origin: Pod, groups: Sequence[TaskGroup], pods: list[Pod], index: Index) -> Reason | None:
    """Return why a LimitRange refuses the placeholders that a gang with these ``pods`` has yet to get, or None."""
    has_limits = index.in_namespace(CORE, "LimitRange", origin.namespace)
    if not has_limits or any(is_placeholder(pod) or pod.is_bound for pod in pods):
        return None
    refusals = (rejection(_new_placeholder(origin, group, index), origin.namespace, index) for group in groups)
    return next(filter(None, refusals), None)


def placeholder_security_caveats(gang: str, namespace: str, builder: ClusterBuilder) -> Iterator[Caveat]:
    """Yield a caveat if Pod Security refuses a gang's new placeholders, unless the API server exempts YuniKorn."""
    is_too_old = YUNIKORN_HARDENS_PLACEHOLDERS.is_ahead_of(builder.release)
    if is_too_old and enforced_level(namespace, builder.index) == "restricted":
        text = (
            f"namespace {namespace} enforces the Pod Security level restricted, and may refuse the placeholders of "
            f"YuniKorn before {YUNIKORN_HARDENS_PLACEHOLDERS.first}, which then schedules the pods one by one"
        )
        yield Caveat("Pod Security", text, gang, effects=Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE | Effect.SPLITS_GANG)


def as_admitted(origin: Pod, group: TaskGroup, members: list[Pod], builder: ClusterBuilder) -> TaskGroup:
    """Return a task group with what admission adds to its placeholders. One that exists shows that best."""
    stated = Shape(group.min_resource, group.constraints)
    existing = next(filter(is_placeholder, members), None)
    if existing is not None:
        actual = builder.shapes.of(existing)
        request = largest(group.min_resource, actual.request)
        return replace(group, min_resource=request, constraints=stated.at(actual.constraints).constraints)
    spec = _new_placeholder(origin, group, builder.index)
    group = replace(group, constraints=stated.at(read_constraints(spec)).constraints)
    if builder.index.in_namespace(CORE, "LimitRange", origin.namespace):
        return replace(group, min_resource=effective_request(spec))
    return group


def _new_placeholder(origin: Pod, group: TaskGroup, index: Index) -> Field:
    """Return the spec of a new placeholder pod, as the API server stores it. Errors point to the annotation."""
    amounts = dict(kubernetes_quantity(name, amount) for name, amount in group.min_resource.items())
    container = {"name": "pause", "resources": {"requests": amounts, "limits": amounts}}
    spec = {"containers": [container], "nodeSelector": dict(group.constraints.node_selector)}
    pod = replace(origin.annotations[TASK_GROUPS], value={"spec": spec})
    return admitted(pod, origin.namespace, index).need("spec", "a spec")
