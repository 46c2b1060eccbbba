"""The rules by which the API server refuses a new pod, or the Job that would create it.

Such a pod fits a node in the model, so each rule is a caveat that keeps an answer from saying that its gang starts.
Rules that a shortened manifest breaks, such as a missing image, are left out.
"""

from __future__ import annotations

from collections.abc import Iterator

from reference.cluster import Caveat
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.requests import is_pod_level
from reference.manifests.core.templates import at, mapping_at, section
from reference.manifests.quantity import is_fraction
from reference.manifests.workloads.base import Workload
from reference.parsing.document import Field

_AMOUNTS = ("requests", "limits")


def pod_refusals(pod: Field) -> Iterator[Caveat]:
    """Yield the refusals of a pod that does not exist yet, or of a pod template."""
    spec = section(pod, "spec")
    of_pod = {name for key in _AMOUNTS for name in mapping_at(spec, "resources", key)}
    for name in sorted(name for name in of_pod if not is_pod_level(name)):
        yield _refusal(
            "spec.resources",
            f"{name} belongs in the resources of a container, not of the pod: "
            "the API server refuses the pod, or by default before 1.34 drops the request",
        )
    yield from _limit_refusals(spec, "a pod")
    for container in (*spec.list_of("initContainers"), *spec.list_of("containers")):
        yield from _limit_refusals(container, "a container")
        for key in _AMOUNTS:
            for name, quantity in section(container, "resources", key).members():
                if _is_extended(name) and is_fraction(quantity.scalar()):
                    text = f"the API server refuses a container that asks for a fraction of {name}"
                    yield _refusal("resources", text)


def _limit_refusals(holder: Field, what: str) -> Iterator[Caveat]:
    """A request may be below its limit only for a resource that can be overcommitted."""
    for name, request in section(holder, "resources", "requests").members():
        if (limit := at(holder, "resources", "limits", name)) is None:
            continue
        excess = amount_of(request, name) - amount_of(limit, name, is_limit=True)
        must_be_equal = _is_extended(name) or name.startswith("hugepages-")
        if excess > 0 or (excess and must_be_equal):
            relation = "differs from" if must_be_equal else "exceeds"
            fault = f"{name} request of {request.scalar()} {relation} its limit of {limit.scalar()}"
            yield _refusal("resources", f"the API server refuses {what} whose {fault}")


def job_refusals(workload: Workload) -> Iterator[Caveat]:
    """Yield the refusal of a Job, whether the user submits it or a controller creates it."""
    if any(pod_set.job_restart_policy == "Always" for pod_set in workload.pod_sets):
        yield _refusal("restartPolicy", "the API server refuses a Job whose pods have restartPolicy: Always")


def _refusal(subject: str, text: str) -> Caveat:
    return Caveat(subject, text, is_about_input=True)


def _is_extended(resource: str) -> bool:
    """An extended resource has a domain other than that of Kubernetes."""
    return "/" in resource and "kubernetes.io/" not in resource
