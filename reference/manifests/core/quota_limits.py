"""Reads a ResourceQuota, apart from its usage."""

from typing import Final

from reference.cluster import Operator, Reason, ReasonCode, Requirement, Resources
from reference.cluster.neighbours import matches_all
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.requests import effective_limits, effective_request
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_CONTAINERS: Final = ("containers", "initContainers")
_MANDATORY: Final = ("cpu", "memory")
"""A quota on one of these rejects containers that do not state it."""


class QuotaLimits:
    """What a ResourceQuota limits, and for which pods."""

    def __init__(self, source: Object, default_class: str = "") -> None:
        self.name, self.namespace = source.full_name, source.namespace
        self.hard, self.default_class = quota_amounts(source.spec.get("hard")), default_class
        self.scopes = [Requirement(each.string(), Operator.EXISTS) for each in source.spec.list_of("scopes")]
        selector = source.spec.get("scopeSelector")
        if selector:
            for each in selector.list_of("matchExpressions"):
                operator = each.need("operator", "an operator").choice(Operator)
                values = tuple(value.string() for value in each.list_of("values"))
                self.scopes.append(Requirement(each.need("scopeName", "a scope").string(), operator, values))

    def request(self, pod: Pod) -> Resources:
        """Return what the pod asks for."""
        return effective_request(pod.spec, pod.source.get("status"))

    def covers(self, pod: Pod) -> bool:
        """Return whether the pod is in the quota's namespace and scopes."""
        if pod.namespace != self.namespace:
            return False
        request = self.request(pod)
        scopes = {
            "Terminating" if pod.spec.get("activeDeadlineSeconds") else "NotTerminating": "",
            "NotBestEffort" if any(request.amount(base_name(name)) for name in _MANDATORY) else "BestEffort": "",
        }
        default = "" if is_stored(pod.source) else self.default_class
        if name := pod.spec.optional("priorityClassName", Field.string, "") or default:
            scopes["PriorityClass"] = name
        return matches_all(self.scopes, scopes)

    def usage(self, pod: Pod, key: str) -> int:
        """Return what one pod counts against a limit."""
        if limited_resource(key) == "pods":
            return 1
        amounts = effective_limits(pod.spec) if key.startswith("limits.") else self.request(pod)
        return amounts.amount(base_name(limited_resource(key)))

    def omission(self, spec: Field, key: str) -> Reason | None:
        """Return the refusal of a pod that must state the amount of this limit, and does not."""
        if limited_resource(key) not in _MANDATORY or _is_stated(spec, key):
            return None
        text = f"ResourceQuota {self.name} rejects its pods: every container must specify {key}"
        return Reason(text, ReasonCode.REJECTED, quota=self.name, resource=key)


def limited_resource(key: str) -> str:
    """Return the pod resource that a quota key limits, or "" if it limits other objects."""
    if key in ("pods", "count/pods"):
        return "pods"
    if key.startswith(("requests.", "hugepages-")):
        return key.removeprefix("requests.")
    name = key.removeprefix("limits.")
    return name if name in (*_MANDATORY, "ephemeral-storage") else ""


def quota_amounts(field: Field | None) -> dict[str, int]:
    """Read the part of ``hard`` or ``used`` that is about pods."""
    stated = field.members() if field else ()
    return {
        key: amount_of(value, limited_resource(key), is_limit=True) for key, value in stated if limited_resource(key)
    }


def _is_stated(spec: Field, key: str) -> bool:
    sections = ("limits",) if key.startswith("limits.") else ("requests", "limits")
    stated = [each.get("resources") for kind in _CONTAINERS for each in spec.list_of(kind)]
    return bool(spec.mapping().get("resources")) or all(
        each
        and any(
            limited_resource(key) in each.optional(section, Field.mapping, dict[str, object]()) for section in sections
        )
        for each in stated
    )
