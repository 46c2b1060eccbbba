"""Marks the services that have pods of several revisions, or more pods than replicas. Some of those pods will go."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, text_at
from reference.manifests.workloads import Workload

_SET_NAME: Final = "leaderworkerset.sigs.k8s.io/name"
_SET_REVISION: Final = "leaderworkerset.sigs.k8s.io/template-revision-hash"


def mark_rollouts(pods: Sequence[Pod], workloads: Sequence[Workload]) -> None:
    """Set ``is_rolling_out`` and ``rollout``. The pods must have their owners and workloads."""
    members = defaultdict[tuple[str, str, str], list[tuple[Pod, str]]](list)
    for pod in pods:
        if pod.owners and pod.is_active and not pod.is_terminating and (service := _service_of(pod)):
            kind, name, revision = service
            members[pod.namespace, kind, name].append((pod, revision))
    replicas = Counter[int]()
    for each in workloads:
        replicas[each.source.number] += sum(pod_set.count for pod_set in each.pod_sets)
    for (namespace, kind, name), own in members.items():
        workload = next((pod.workload for pod, _ in own if pod.workload), None)
        has_surplus = workload is not None and len(own) > replicas[workload.source.number]
        is_mixed = len({revision for _, revision in own}) > 1
        text = f"{kind} {namespace}/{name} is in a rollout: {_fate_of_old_pods(kind, workload)}" if is_mixed else ""
        if has_surplus or is_mixed:
            for pod, _ in own:
                pod.troubles = replace(pod.troubles, is_rolling_out=True, rollout=text)


def _service_of(pod: Pod) -> tuple[str, str, str] | None:
    """Return the kind and the name of the pod's service, and the pod's revision."""
    (kind, name), labels = pod.owners[0], pod.labels.raw
    if group := labels.get(_SET_NAME):
        return "LeaderWorkerSet", group, labels.get(_SET_REVISION, "")
    if kind == "ReplicaSet":  # it is named after its Deployment and revision, so neither has to be in the input
        return "Deployment", name.removesuffix(f"-{labels.get('pod-template-hash')}"), name
    if kind == "StatefulSet":
        return kind, name, labels.get("controller-revision-hash", "")
    return None


def _fate_of_old_pods(kind: str, workload: Workload | None) -> str:
    strategy = at(workload.source.spec, "strategy") if workload else None
    if kind != "Deployment" or (strategy and text_at(strategy, "type") == "Recreate"):
        return "when its old pods go is not modelled"
    is_strict = strategy and strategy.peek("rollingUpdate", "maxUnavailable") in (0, "0%")
    return "its old pods stay until a new one is ready" + ("" if is_strict else ", unless maxUnavailable lets more go")
