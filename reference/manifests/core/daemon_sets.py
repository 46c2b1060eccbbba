"""The pods that the manifest of a DaemonSet adds to the nodes."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect, Node, Resources, total
from reference.cluster.gang import with_one_pod
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.constraints import read_constraints, with_name_label
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import read_host_ports
from reference.manifests.core.objects import Object, owners_of
from reference.manifests.core.pod_reading import read_pod
from reference.manifests.core.pods import DEFAULT_SCHEDULER, FuturePod, Pod
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import extended, mapping_at, patched, section, text_at
from reference.parsing.document import Field, ManifestError

_TOLERATED: Final = {
    "not-ready": "NoExecute",
    "unreachable": "NoExecute",
    **dict.fromkeys(("disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"), "NoSchedule"),
}
"""The controller adds these tolerations."""
_REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"
_Hosted = Mapping[str, list[tuple[Pod, Resources]]]


def daemon_pods(manifests: Sequence[Object], nodes: Mapping[str, Node], pods: Sequence[Pod], index: Index) -> list[Pod]:
    """Return a pod for each DaemonSet and each node that it selects, unless one has the same requests and ports.

    A pod ``may_come_later`` if it replaces another, or if the API server or the kubelet refuses it now. Any other pod
    of kube-scheduler is bound if its node has the room and the ports, and it has no gate and no rule about other pods.
    """
    hosted: _Hosted = {name: [] for name in nodes}
    for pod in pods:
        if pod.is_bound and pod.node in hosted:
            hosted[pod.node].append((pod, with_one_pod(effective_request(pod.spec, pod.source.get("status")))))
    added, named = list[Pod](), [with_name_label(node) for node in nodes.values()]
    for each in manifests:
        try:
            added += _pods_of(each, named, hosted, index)
        except ManifestError as error:
            text = f"the pods of DaemonSet {text_at(each.field, 'metadata', 'name')} are not counted: {error.cause}"
            index.diagnostics.caveat(each.field, Caveat("DaemonSet", text, is_about_input=True))
            index.diagnostics.unread_work.add("DaemonSet")
    return added


def _pods_of(obj: Object, nodes: Sequence[Node], hosted: _Hosted, index: Index) -> Iterator[Pod]:
    template = admitted(obj.spec.need("template", "a pod template"), obj.namespace, index)
    spec = _with_tolerations(section(template, "spec"))
    request, rules = with_one_pod(effective_request(spec)), read_constraints(spec)
    only_node, refusal = text_at(spec, "nodeName"), rejection(spec, obj.namespace, index)
    ports, is_bound_at_once = read_host_ports(spec), bool(only_node) or _needs_only_room(spec)
    for node in nodes:
        existing = {pod: amounts for pod, amounts in hosted[node.name] if _is_of(pod, obj)}
        is_selected = only_node in ("", node.name) and not node.why_not_selected(rules)
        if is_selected and any(own == request and read_host_ports(pod.spec) == ports for pod, own in existing.items()):
            continue
        for pod in existing:
            pod.troubles = replace(pod.troubles, is_rolling_out=True)
        if not (is_selected and node.admits(rules)):
            continue
        used = total([request, *(amounts for _, amounts in hosted[node.name])])
        taken = (port for pod, _ in hosted[node.name] for port in read_host_ports(pod.spec)) if ports else ()
        has_ports = not any(port.conflicts(other) for other in taken for port in ports)
        has_room = has_ports and node.counted(used).fits_in(node.available)
        if refusal or existing or (only_node and not has_room):
            why = refusal or ("they replace different pods" if existing else "their node has no room")
            text = f"the pods of DaemonSet {obj.name} are not placed: {why}"
            index.diagnostics.caveat(obj.field, Caveat("DaemonSet", text, effects=Effect.NONE))
            yield replace(
                _pod(obj, template, node, _waiting_for(node.name, spec)), future=FuturePod(may_come_later=True)
            )
        elif has_room and is_bound_at_once:
            pod = _pod(obj, template, node, patched(spec, nodeName=node.name))
            hosted[node.name].append((pod, request))
            yield pod
        else:
            yield _pod(obj, template, node, _waiting_for(node.name, spec))


def _needs_only_room(spec: Field) -> bool:
    if text_at(spec, "schedulerName") not in ("", DEFAULT_SCHEDULER) or spec.list_of("schedulingGates"):
        return False
    return not any(section(spec, "affinity", kind).list_of(_REQUIRED) for kind in ("podAffinity", "podAntiAffinity"))


def _pod(obj: Object, template: Field, node: Node, spec: Field) -> Pod:
    metadata = mapping_at(template, "metadata") | {
        "name": f"{obj.name}-{node.name}",
        "namespace": obj.namespace,
        "ownerReferences": [{"kind": "DaemonSet", "name": obj.name, "controller": True}],
    }
    pod = read_pod(patched(template, metadata=metadata, spec=spec.value), obj.number)
    pod.owners = (("DaemonSet", obj.name),)
    return pod


def _waiting_for(node: str, spec: Field) -> Field:
    """The controller replaces the required node affinity with the name of the node."""
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    required = {_REQUIRED: {"nodeSelectorTerms": [term]}}
    return patched(spec, nodeName="", affinity=mapping_at(spec, "affinity") | {"nodeAffinity": required})


def _with_tolerations(spec: Field) -> Field:
    taints = _TOLERATED | ({"network-unavailable": "NoSchedule"} if spec.mapping().get("hostNetwork") else {})
    added = [{"key": f"node.kubernetes.io/{key}", "operator": "Exists", "effect": how} for key, how in taints.items()]
    return extended(spec, ["tolerations"], added)


def _is_of(pod: Pod, obj: Object) -> bool:
    return pod.namespace == obj.namespace and ("DaemonSet", obj.name) in owners_of(section(pod.source, "metadata"))
