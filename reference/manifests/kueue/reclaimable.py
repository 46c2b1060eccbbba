"""When the succeeded pods of a Workload stop counting against its quota."""

from collections.abc import Sequence
from dataclasses import replace

from reference.cluster.settings.kueue import PodSet
from reference.manifests.assembly.gangs import Part
from reference.manifests.core.objects import whole_number
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.kueue.management import pod_group
from reference.parsing.document import Field


def reclaim_size(part: Part, topology_request: Field | None, owner_kind: str) -> int:
    """Only Kueue's integrations of pods, Jobs, JobSets and TrainJobs report reclaimable pods."""
    pod = part.pods[0] if part.pods else None
    job = pod.workload if pod and not pod_group(pod) else None
    kind = owner_kind or (job.source.kind if job and not job.independent else "Pod")
    if kind not in ("JobSet", "TrainJob"):
        return int(kind in ("Pod", "Job", "CronJob"))
    if pod and job:
        return next((each.job_size for each in job.pod_sets if each.name == pod.role), 1)
    jobs = whole_number(topology_request.get("subGroupCount"), 0) if topology_request else 0
    return part.size if jobs == 1 else 1


def with_succeeded(spec: PodSet, part: Part, pods: Sequence[Pod]) -> PodSet:
    """Return the pod set with those of its succeeded pods that are not reclaimable."""
    job = pods[0].workload if pods else None
    size = next((each.count for each in (job.pod_sets if job else ()) if each.name == part.name), 0)
    succeeded = sum(pod.state is PodState.SUCCEEDED and pod.role == part.name for pod in pods)
    count = min(succeeded, max(size - part.size, 0))  # new pods may have taken their place
    kept = count % spec.reclaim_size if spec.reclaim_size else count
    return replace(spec, count=spec.count + kept, min_count=spec.min_count + kept)
