"""Sorts the pods of a JobSet into its Jobs."""

from collections import Counter
from collections.abc import Iterable

from reference.cluster.job_labels import REPLICATED_JOB
from reference.manifests.assembly.gangs import replicas
from reference.manifests.core.pods import Pod
from reference.manifests.workloads.jobset import JOB_INDEX


def by_job(pods: Iterable[Pod]) -> dict[str, list[Pod]]:
    """Return the pods of each Job. Its key is its role, with a number if the role has several Jobs."""
    found: dict[str, list[Pod]] = {}
    seen = Counter[str]()
    for pod in pods:
        own = pod.pod_set
        if own is None or REPLICATED_JOB not in own.selector or own.count == own.job_size:
            found.setdefault(pod.role, []).append(pod)
            continue
        for one in replicas(pod):
            number = one.labels.raw.get(JOB_INDEX, seen[pod.role] // max(own.job_size, 1))
            found.setdefault(f"{pod.role}-{number}", []).append(one)
            seen[pod.role] += 1
    return found
