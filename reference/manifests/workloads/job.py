"""Job and CronJob of batch/v1."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from reference.manifests.index import Index
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import pod_template
from reference.manifests.workloads.base import GangRequest, PodSet, Workload
from reference.parsing.document import Field


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a Job."""
    workload = _job(obj, obj.field.need("spec", "a spec with a pod template"))
    yield replace(workload, finished=obj.has_condition("Complete") or obj.has_condition("Failed"))


def cron_job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the next run of a CronJob."""
    spec = obj.field.need("spec", "a spec with a job template")
    if not spec.optional("suspend", Field.boolean, False):
        yield _job(obj, spec.need("jobTemplate", "a job template").need("spec", "the job's spec"))


def _job(obj: Object, spec: Field) -> Workload:
    count = whole_number(spec.get("parallelism"), 1)
    if (completions := spec.get("completions")) is not None:
        count = min(count, max(whole_number(completions, 1) - whole_number(obj.status.get("succeeded"), 0), 0))
    request = None
    if (scheduling := spec.get("scheduling")) and (policy := scheduling.get("schedulingPolicy")):
        if (gang := policy.get("gang")) is not None:
            minimum = whole_number(gang.get("minCount"), count, 1)
            request = GangRequest("kubernetes", minimum, topology=scheduling.get("schedulingConstraints"))
    selector = {"job-name": obj.name}
    pods = PodSet("main", count, pod_template(spec, {**selector, "batch.kubernetes.io/job-name": obj.name}))
    return Workload(obj, obj.name, (pods,), request, selector, suspended=spec.optional("suspend", Field.boolean, False))
