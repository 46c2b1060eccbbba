"""Reads PodDisruptionBudgets."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster import DisruptionBudget, Operator, Requirement
from reference.cluster.neighbours import NAMESPACE, Selector, matches_all
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.origins import is_ready, is_unstarted
from reference.manifests.core.neighbours import read_label_selector
from reference.manifests.core.objects import BUDGET, Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section, text_at
from reference.parsing.document import Field

_WITH_SCALE: Final = ("ReplicaSet", "Deployment", "StatefulSet", "ReplicationController", "PyTorchJob")
"""Controllers that are known to have a scale subresource. Jobs, DaemonSets and most custom resources have none."""


@dataclass(frozen=True, slots=True)
class _Status:
    """``disruptionsAllowed``, ``currentHealthy`` and ``desiredHealthy``."""

    allowed: int = 0
    healthy: int = 0
    desired: int = 0


def read_budgets(builder: ClusterBuilder) -> tuple[DisruptionBudget, ...]:
    """Return each budget with the disruptions that its status allows, or that its controller would allow."""
    objects = builder.index.of(*BUDGET)
    active: dict[str, list[Pod]] = {budget.namespace: [] for budget in objects}
    if objects:
        for pod in builder.pods:
            if pod.is_active and pod.namespace in active:
                active[pod.namespace].append(pod)
    unready = {name: [pod for pod in pods if pod.is_bound and not is_ready(pod)] for name, pods in active.items()}
    return tuple(_read(budget, active[budget.namespace], unready[budget.namespace]) for budget in objects)


def _read(budget: Object, active: Sequence[Pod], unready: Sequence[Pod]) -> DisruptionBudget:
    """``active`` and ``unready`` are pods of the budget's namespace."""
    selector = _selector(budget)
    status = _status(budget, selector, active)
    own_unready = _selected(selector, unready)
    unstarted = frozenset(pod.full_name for pod in own_unready if is_unstarted(pod))
    always_allows = text_at(budget.spec, "unhealthyPodEvictionPolicy") == "AlwaysAllow"
    unguarded = own_unready if always_allows or status.healthy >= status.desired > 0 else []
    disrupted = section(budget.status, "disruptedPods").mapping()
    return DisruptionBudget(
        budget.full_name,
        (*selector, Requirement(NAMESPACE, Operator.IN, (budget.namespace,))),
        status.allowed,
        disrupted=frozenset(f"{budget.namespace}/{name}" for name in disrupted),
        unstarted=unstarted,
        unguarded=frozenset(pod.full_name for pod in unguarded) - unstarted,
    )


def _selector(budget: Object) -> Selector:
    """In policy/v1beta1, an empty selector matches nothing, like an absent one."""
    selector = read_label_selector(budget.spec.get("selector"))
    if not selector and text_at(budget.field, "apiVersion") == "policy/v1beta1":
        return read_label_selector(None)
    return selector


def _selected(selector: Selector, pods: Iterable[Pod]) -> list[Pod]:
    return [pod for pod in pods if matches_all(selector, pod.labels.raw)]


def _status(budget: Object, selector: Selector, pods: Sequence[Pod]) -> _Status:
    """Return the stated status, or else the one that the controller is about to write."""
    allowed = budget.status.get("disruptionsAllowed")
    if allowed is None or _awaits_controller(budget):
        return _computed(budget.spec, _selected(selector, pods))
    healthy = budget.status.get("currentHealthy")
    desired = budget.status.get("desiredHealthy")
    # A hand-written status may lack the counts.
    counted = _Status() if healthy and desired else _computed(budget.spec, _selected(selector, pods))
    return _Status(
        allowed=whole_number(allowed, 0),
        healthy=whole_number(healthy, counted.healthy),
        desired=whole_number(desired, counted.desired),
    )


def _awaits_controller(budget: Object) -> bool:
    """A controller that cannot count the pods allows no disruption, and leaves the status older than the spec."""
    if any(condition.get("reason") == "SyncFailed" for condition in budget.status.mappings_of("conditions")):
        return False
    generation = whole_number(budget.metadata.get("generation"), 0)
    return whole_number(budget.status.get("observedGeneration"), generation) < generation


def _computed(spec: Field, pods: Sequence[Pod]) -> _Status:
    """All but a whole ``minAvailable`` refer to the scale of the pods' controllers. Without one, nothing is allowed."""
    most = spec.get("maxUnavailable")
    least = spec.get("minAvailable")
    is_relative = most is not None or (least is not None and isinstance(least.value, str))
    expected = sum(pod.count for pod in pods if not (is_relative and pod.is_bare))
    desired = max(expected - _scaled(most, expected), 0) if most else _scaled(least, expected)
    lacks_scale = any(pod.owners[0][0] not in _WITH_SCALE for pod in pods if pod.owners)
    if not (expected and (most or least)) or (is_relative and lacks_scale):
        return _Status()
    healthy = sum(pod.is_bound and not pod.is_terminating and is_ready(pod) for pod in pods)
    return _Status(allowed=max(healthy - desired, 0), healthy=healthy, desired=desired)


def _scaled(field: Field | None, pods: int) -> int:
    """Read a count, or a percentage of ``pods`` rounded up."""
    if field is not None and isinstance(field.value, str) and re.fullmatch(r"[0-9]{1,3}%", field.value):
        return -(-pods * int(field.value[:-1]) // 100)
    return whole_number(field, 0)
