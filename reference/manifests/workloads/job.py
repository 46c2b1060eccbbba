"""Job of batch/v1."""

from __future__ import annotations

from collections.abc import Iterator

from reference.manifests.index import Index
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import (
    at,
    pod_template,
)
from reference.manifests.workloads.base import GangRequest, PodSet, Workload
from reference.parsing.document import Field


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a Job, with the gang that ``spec.scheduling`` asks for."""
    spec = obj.field.need("spec", "a spec with a pod template")
    finished = any(map(obj.has_condition, ("Complete", "Failed", "SuccessCriteriaMet", "FailureTarget")))
    count = parallel_pods(spec, 0 if finished else whole_number(obj.status.get("succeeded"), 0))
    request = None
    if (gang := at(spec, "scheduling", "schedulingPolicy", "gang")) is not None:
        minimum = whole_number(gang.get("minCount"), count, 1)
        request = GangRequest("kubernetes", minimum, topology=at(spec, "scheduling", "schedulingConstraints"))
    pods = PodSet("main", count, pod_template(spec, job_labels(obj.name)))
    suspended = spec.optional("suspend", Field.boolean, False)
    yield Workload(obj, obj.name, (pods,), request, {"job-name": obj.name}, suspended=suspended, finished=finished)


def parallel_pods(spec: Field, succeeded: int = 0) -> int:
    """Return how many pods the Job controller runs at once."""
    count, completions = whole_number(spec.get("parallelism"), 1), spec.get("completions")
    if completions is None:
        return max(count - succeeded, 0)
    return min(count, max(whole_number(completions, 1) - succeeded, 0))


def job_labels(name: str) -> dict[str, str]:
    """Return the labels that the pods of a Job get."""
    # The name stands in for the UID: matchLabelKeys needs only a value that other Jobs do not have.
    return {prefix + key: name for prefix in ("", "batch.kubernetes.io/") for key in ("job-name", "controller-uid")}
