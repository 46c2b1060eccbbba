"""Pods that a controller may create at a time which the input does not show, and the taints that cause some of them."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import NOBODY, Application, Caveat, Effect, Node, RunningPod, Taint, TaintEffect, TaskGroup
from reference.cluster.node import NODE_LOSS
from reference.cluster.reasons import CaveatCode
from reference.errors import sample
from reference.manifests.core.constraints import read_toleration
from reference.manifests.core.lifetimes import LASTING, lifetime_when_healthy
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.shapes import Shapes
from reference.manifests.diagnostics import Diagnostics

_OUT_OF_SERVICE: Final = "node.kubernetes.io/out-of-service"
"""With this taint, the pod garbage collector removes terminating pods without their kubelet."""


def mark_tainted(pods: Sequence[Pod], nodes: Mapping[str, Node], diagnostics: Diagnostics) -> None:
    """Record which bound pods are on a lost node, and which the taint eviction controller will delete."""
    taints = {name: found for name, node in nodes.items() if (found := list(_evicting_taints(node)))}
    lost = {name for name, own in taints.items() if any(each.key in NODE_LOSS for each in own)}
    removing = {name for name in lost if any(each.key == _OUT_OF_SERVICE for each in nodes[name].taints)}
    hit = [pod for pod in pods if pod.is_bound and pod.node in taints] if taints else []
    for pod in hit:
        evicting = (each.key for each in taints[pod.node] if not pod.is_terminating and _evicts(each, pod))
        taint = next(evicting, "")
        is_removed = pod.node in removing and (pod.is_terminating or bool(taint))
        pod.troubles = replace(pod.troubles, evicting_taint=taint, is_on_lost_node=pod.node in lost and not is_removed)
    if names := sorted({pod.node for pod in hit if pod.troubles.is_on_lost_node}):
        text = f"pods on a node that is not ready ({sample(names)}) may never finish, and stay terminating if deleted"
        diagnostics.general_caveat(Caveat("lost nodes", text, effects=Effect.NONE))


def _evicting_taints(node: Node) -> Iterator[Taint]:
    """A lost node gets its NoExecute taint after the NoSchedule one, at a limited rate."""
    for each in node.taints:
        if each.effect is TaintEffect.NO_EXECUTE or each.key in NODE_LOSS:
            yield Taint(key=each.key, value=each.value, effect=TaintEffect.NO_EXECUTE)


def _evicts(taint: Taint, pod: Pod) -> bool:
    """The first matching toleration decides."""
    match = next((each for each in pod.spec.list_of("tolerations") if read_toleration(each).tolerates(taint)), None)
    return match is None or match.get("tolerationSeconds") is not None


def expected_gangs(
    pods: Sequence[Pod],
    shapes: Shapes,
    running: Mapping[str, RunningPod],
    priorities: Priorities,
    diagnostics: Diagnostics,
) -> tuple[Application, ...]:
    """Return ``Cluster.expected``. Pods that are sure to end are left out, because they only delay a gang."""
    found: list[Application] = []
    for pod in pods:
        if pod.troubles.missing_replicas and pod.workload:
            owner = f"{pod.workload.source.kind} {pod.workload.full_name}"
            role = f" ({pod.role})" if pod.workload.pod_sets[1:] else ""
            name = f"the missing pods of {owner}{role}"
            found.append(
                _copies_of(pod, pod.troubles.missing_replicas, name, shapes, running.get(pod.full_name), priorities)
            )
        if pod.troubles.evicting_taint and not (pod.is_daemon or pod.is_bare) and _may_stay(pod):
            name = f"the replacement of pod {pod.full_name} (taint {pod.troubles.evicting_taint} on {pod.node})"
            gang = _copies_of(pod, 1, name, shapes, running.get(pod.full_name), priorities)
            found.append(replace(gang, application_id=pod.full_name))
    if found:
        text = f"pods that may come later are not placed: {sample([each.name for each in found], 2)}"
        diagnostics.general_caveat(Caveat.of(CaveatCode.EXPECTED_PODS, text, effects=Effect.NONE))
    return tuple(found)


def _may_stay(pod: Pod) -> bool:
    """The new pod of a plain Job ends by itself, whatever becomes of the old one."""
    return pod.needs_peers or lifetime_when_healthy(pod) in LASTING


def _copies_of(
    pod: Pod, count: int, name: str, shapes: Shapes, bound: RunningPod | None, priorities: Priorities
) -> Application:
    shape = shapes.of(pod)
    pods = TaskGroup("pod", count, shape.request, shape.constraints, neighbours=shape.neighbours)
    priority = priorities.default if shape.priority is None else shape.priority
    return Application(
        name,
        bound.queue if bound else "",
        (pods,),
        priority=bound.priority if bound else priority,
        namespace=pod.namespace,
        user=bound.user if bound else NOBODY,
        is_gang=False,
        can_preempt=priorities.can_preempt(pod.spec),
    )
