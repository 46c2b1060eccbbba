"""The resources that the scheduler reserves for a pod, as Kubernetes' ``PodRequests`` computes them."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster.resources import MEMORY, NOTHING, VCORE, Resources
from reference.manifests.core.amounts import kubernetes_resources, largest
from reference.parsing.document import Field

CONTAINER_STATUSES: Final = ("containerStatuses", "initContainerStatuses")
_BESIDE_CONTAINERS: Final = frozenset({"initContainers", "resources", "overhead"})


def effective_request(spec: Field, status: Field | None = None) -> Resources:
    """Return a pod's request, without the pod count. ``status`` matters while the pod is being resized.

    The request is the larger of the containers' sum and each init container in turn. Sidecars run beside everything
    that follows them. Pod-level requests replace that amount, and the overhead is added.
    """
    main = NOTHING
    for container in spec.need("containers", "a list of containers").elements():
        main += _resized(container, status)
    if _BESIDE_CONTAINERS.isdisjoint(spec.mapping()):
        return main
    sidecars, peak = NOTHING, NOTHING
    for container in spec.list_of("initContainers"):
        if container.optional("restartPolicy", Field.string, "") == "Always":
            sidecars += _resized(container, status)
            peak = largest(peak, sidecars)
        else:
            peak = largest(peak, sidecars + _requests(container.get("resources")))
    result = largest(main + sidecars, peak) if peak else main
    if (pod_level := spec.get("resources")) is not None:
        # A pod-level limit is the default request only for cpu and memory that no container requests.
        limits = _of_pod(pod_level, "limits")
        defaults = {name: limit for name, limit in limits.items() if name not in result or name not in (VCORE, MEMORY)}
        result = Resources({**result, **defaults, **_of_pod(pod_level, "requests")})
    return result + kubernetes_resources(spec.get("overhead"))


def effective_limits(spec: Field) -> Resources:
    """Return a pod's limits, which add up as requests do."""
    return Resources({**_stated(spec, "limits"), **_of_pod(spec.get("resources"), "limits")})


def is_pod_level(resource: str) -> bool:
    """Return whether a pod's own ``resources`` may name a resource."""
    return resource in ("cpu", VCORE, MEMORY) or resource.startswith("hugepages-")


def _of_pod(resources: Field | None, section: str) -> dict[str, int]:
    stated = kubernetes_resources(resources.get(section) if resources else None)
    return {name: amount for name, amount in stated.items() if is_pod_level(name)}


def stated_requests(spec: Field) -> Resources:
    """Return the requests of a template as written. Only a pod gets its limits as default requests."""
    return _stated(spec, "requests")


def _stated(spec: Field, section: str) -> Resources:
    def only(holder: Field) -> dict[str, object]:
        resources = holder.optional("resources", Field.mapping, dict[str, object]())
        return {**holder.mapping(), "resources": {section: resources.get(section)}}

    containers = {key: [only(each) for each in spec.list_of(key)] for key in ("containers", "initContainers")}
    return effective_request(replace(spec, value=only(spec) | containers))


def _resized(container: Field, status: Field | None) -> Resources:
    wanted = _requests(container.get("resources"))
    if status is None:
        return wanted
    for each in (each for key in CONTAINER_STATUSES for each in status.list_of(key)):
        if each.mapping().get("name") == container.mapping().get("name"):
            actual = largest(_requests(each.get("resources")), kubernetes_resources(each.get("allocatedResources")))
            return actual if actual and is_resize_infeasible(status) else largest(wanted, actual)
    return wanted


def container_statuses(status: Field | None) -> Iterator[tuple[str, dict[str, object]]]:
    """Yield the plain status of each container of a pod, with the key of its list."""
    stated = status.mapping() if status else {}
    for key in CONTAINER_STATUSES:
        if status and key in stated:
            for each in status.mappings_of(key):
                yield key, each


def is_resize_infeasible(status: Field) -> bool:
    """Return whether the kubelet has refused the pod's resize for good."""
    return _has_pending_resize(status, "Infeasible")


def is_resize_deferred(status: Field) -> bool:
    """Return whether the pod's resize waits for room on its node."""
    return _has_pending_resize(status, "Deferred")


def _has_pending_resize(status: Field, reason: str) -> bool:
    conditions = status.mappings_of("conditions")
    return any(each.get("type") == "PodResizePending" and each.get("reason") == reason for each in conditions)


def _requests(resources: Field | None) -> Resources:
    """The API server uses a limit as the default request."""
    if resources is None:
        return NOTHING
    limits, requests = kubernetes_resources(resources.get("limits")), kubernetes_resources(resources.get("requests"))
    return requests if limits.keys() <= requests.keys() else Resources({**limits, **requests})
