"""Reads PodDisruptionBudgets."""

from __future__ import annotations

import re

from reference.cluster import DisruptionBudget, Operator, Requirement
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.neighbours import NAMESPACE, read_label_selector
from reference.manifests.core.objects import whole_number
from reference.parsing.document import Field


def read_budgets(builder: ClusterBuilder) -> tuple[DisruptionBudget, ...]:
    """Return each budget with the disruptions that its status allows, or that its controller would allow."""
    found: list[DisruptionBudget] = []
    for each in builder.index.of("policy", "PodDisruptionBudget"):
        selector, namespace = read_label_selector(each.spec.get("selector")), each.namespace
        if (stated := each.status.get("disruptionsAllowed")) is not None:
            allowed = whole_number(stated, 0)
        else:
            near = (pod for pod in builder.pods if pod.namespace == namespace and pod.is_active)
            pods = [pod for pod in near if all(rule.matches(pod.labels.raw) for rule in selector)]
            most = each.spec.get("maxUnavailable")
            needed = len(pods) - _scaled(most, len(pods)) if most else _scaled(each.spec.get("minAvailable"), len(pods))
            allowed = max(sum(pod.is_bound and not pod.is_terminating for pod in pods) - max(needed, 0), 0)
        inside = Requirement(NAMESPACE, Operator.IN, (namespace,))
        found.append(DisruptionBudget(each.full_name, (*selector, inside), allowed))
    return tuple(found)


def _scaled(field: Field | None, pods: int) -> int:
    """Read a count, or a percentage of ``pods`` rounded up."""
    if field is not None and isinstance(field.value, str) and re.fullmatch(r"[0-9]{1,3}%", field.value):
        return -(-pods * int(field.value[:-1]) // 100)
    return whole_number(field, 0)
