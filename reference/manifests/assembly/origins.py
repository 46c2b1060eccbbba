"""Reads what a plan of evictions must know about a bound pod."""

from __future__ import annotations

from collections.abc import Iterable

from reference.cluster.owners import PodOrigin
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.templates import section, text_at

DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict"


class Origins:
    """The pods of one owner share their record."""

    def __init__(self, pods: Iterable[Pod]) -> None:
        owned = (pod for pod in pods if pod.owners and not (pod.is_daemon or pod.is_terminating))
        unready = (pod for pod in owned if pod.is_waiting or (pod.is_bound and not is_ready(pod)))
        self._unsteady = {(pod.namespace, pod.owners[0]) for pod in unready}
        self._known: dict[object, PodOrigin] = {}

    def of(self, pod: Pod) -> PodOrigin:
        """Return the origin of a bound pod."""
        kind, name = owner = pod.owners[0] if pod.owners else ("", "")
        protection = _protection(pod)
        key = pod.namespace, owner, pod.role, pod.scheduler, protection
        if key not in self._known:
            references = section(pod.source, "metadata").mappings_of("ownerReferences")
            version = next((str(own.get("apiVersion")) for own in references if own.get("name") == name), "")
            self._known[key] = PodOrigin(
                pod.scheduler or DEFAULT_SCHEDULER,
                group=version.rpartition("/")[0],
                kind=kind,
                name=name,
                is_steady=(pod.namespace, owner) not in self._unsteady,
                protection=protection,
                has_node_name=bool(pod.named_node),
            )
        return self._known[key]


def is_ready(pod: Pod) -> bool:
    """Hand-written pods have no conditions, so a bound pod is ready unless its status says otherwise."""
    conditions = section(pod.source, "status").mappings_of("conditions")
    readiness = (condition.get("status") for condition in conditions if condition.get("type") == "Ready")
    return next(readiness, "True") in ("True", True) and not is_unstarted(pod)


def is_unstarted(pod: Pod) -> bool:
    """Return whether the pod is in the phase Pending."""
    return text_at(pod.source, "status", "phase") == "Pending"


def _protection(pod: Pod) -> str:
    annotations = pod.annotations.raw
    if str(annotations.get(DO_NOT_DISRUPT, "false")).lower() != "false":
        return "do-not-disrupt"
    return 'safe-to-evict: "false"' if str(annotations.get(SAFE_TO_EVICT)).lower() == "false" else ""
