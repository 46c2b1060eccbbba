"""Job and CronJob of batch/v1."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from reference.manifests.index import Index
from reference.manifests.metadata import is_stored, texts
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import (
    at,
    merged,
    patched,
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


def cron_job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the next run of a CronJob."""
    for run in next_run(obj):
        yield from job(run, index)


def next_run(cron: Object) -> Iterator[Object]:
    """Yield the job in a CronJob manifest. A CronJob in a live cluster asks for nothing between its runs."""
    template = cron.field.need("spec", "a spec with a job template").need("jobTemplate", "a job template")
    if not cron.spec.optional("suspend", Field.boolean, False) and not is_stored(cron.field):
        own = {key: texts(template.get("metadata"), key).raw for key in ("labels", "annotations")}
        yield replace(cron, field=patched(template, metadata=merged(cron.metadata, own).value))


def parallel_pods(spec: Field, succeeded: int = 0) -> int:
    """Return how many pods the Job controller runs at once."""
    count, completions = whole_number(spec.get("parallelism"), 1), spec.get("completions")
    if completions is None:
        return max(count - succeeded, 0)
    return min(count, max(whole_number(completions, 1) - succeeded, 0))


def job_labels(name: str) -> dict[str, str]:
    """Return the labels that the pods of a Job get."""
    return {"job-name": name, "batch.kubernetes.io/job-name": name}
