"""The pods that the manifest of a DaemonSet adds to the nodes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from reference.cluster import Caveat, Effect, Node, Resources, total
from reference.cluster.gang import with_one_pod
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.constraints import NODE_NAME, read_constraints
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, owners_of
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod, read_pod
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import extended, mapping_at, patched, section, text_at
from reference.parsing.document import Field, ManifestError

_TOLERATED: Final = {
    "not-ready": "NoExecute",
    "unreachable": "NoExecute",
    **dict.fromkeys(("disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"), "NoSchedule"),
}
"""The controller adds these tolerations."""


class _Undecided(Exception):
    """The room that a DaemonSet takes is not known."""


class _Shrinks(_Undecided):
    """The new pods may leave more room than those that they replace."""


def daemon_pods(manifests: Sequence[Object], nodes: Mapping[str, Node], pods: Sequence[Pod], index: Index) -> list[Pod]:
    """Return a pod for each DaemonSet and each node that it selects and that lacks one.

    The pod is bound if the node has room. A DaemonSet whose pods would replace others is a caveat instead.
    """
    hosted: dict[str, list[tuple[Pod, Resources]]] = {name: [] for name in nodes}
    for pod in pods:
        if pod.is_bound and pod.node in hosted:
            hosted[pod.node].append((pod, with_one_pod(effective_request(pod.spec, pod.source.get("status")))))
    added = []
    for each in manifests:
        try:
            request, own = _pods_of(each, nodes, hosted, index)
        except (_Undecided, ManifestError) as error:
            why = error.cause if isinstance(error, ManifestError) else error
            text = f"the pods of DaemonSet {text_at(each.field, 'metadata', 'name')} are not counted: {why}"
            effects = Effect.BLOCKS | Effect.ADMITS if isinstance(error, _Shrinks) else Effect.BLOCKS
            index.notices.caveat(each.field, Caveat("DaemonSet", text, effects=effects))
            index.notices.unread_work.add("DaemonSet")
            continue
        for pod in (pod for pod in own if pod.is_bound):
            hosted[pod.node].append((pod, request))
        added += own
    return added


def _pods_of(
    obj: Object, nodes: Mapping[str, Node], hosted: Mapping[str, list[tuple[Pod, Resources]]], index: Index
) -> tuple[Resources, list[Pod]]:
    template = admitted(obj.spec.need("template", "a pod template"), obj.namespace, index)
    spec = _with_tolerations(section(template, "spec"))
    if text_at(spec, "schedulerName") not in ("", DEFAULT_SCHEDULER):
        raise _Undecided("they name another scheduler")
    if refusal := rejection(spec, obj.namespace, index):
        raise _Undecided(str(refusal))
    request, rules, pods = with_one_pod(effective_request(spec)), read_constraints(spec, index.notices), []
    if any(each.key == NODE_NAME for term in rules.affinity_terms for each in term):
        raise _Undecided("they select nodes by name")
    for name, node in nodes.items():
        if not node.admits(rules) or text_at(spec, "nodeName") not in ("", name):
            continue
        if existing := [amounts for pod, amounts in hosted[name] if _is_of(pod, obj)]:
            if request not in existing:
                doubt = _Undecided if all(each.fits_in(request) for each in existing) else _Shrinks
                raise doubt("they replace pods with other requests")
            continue
        used = total([request, *(amounts for _, amounts in hosted[name])])
        own = patched(spec, nodeName=name) if node.counted(used).fits_in(node.available) else _waiting_for(name, spec)
        metadata = mapping_at(template, "metadata") | {
            "name": f"{obj.name}-{name}",
            "namespace": obj.namespace,
            "ownerReferences": [{"kind": "DaemonSet", "name": obj.name, "controller": True}],
        }
        pods.append(read_pod(patched(template, metadata=metadata, spec=own.value), obj.number))
    return request, pods


def _waiting_for(node: str, spec: Field) -> Field:
    """The controller replaces the required node affinity with the name of the node."""
    if text_at(spec, "nodeName"):
        raise _Undecided(f"node {node} has no room for one")
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    return patched(spec, affinity=mapping_at(spec, "affinity") | {"nodeAffinity": required})


def _with_tolerations(spec: Field) -> Field:
    taints = _TOLERATED | ({"network-unavailable": "NoSchedule"} if spec.mapping().get("hostNetwork") else {})
    added = [{"key": f"node.kubernetes.io/{key}", "operator": "Exists", "effect": how} for key, how in taints.items()]
    return extended(spec, ["tolerations"], added)


def _is_of(pod: Pod, obj: Object) -> bool:
    return pod.namespace == obj.namespace and ("DaemonSet", obj.name) in owners_of(section(pod.source, "metadata"))
