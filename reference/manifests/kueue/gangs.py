"""Sorts the pods that Kueue manages into gangs. Each gang is one Workload, Kueue's record of one job.

A *stored* Workload is in the input. A pod belongs to it if it names it, or if both have the same owner. The other pods
get an *implied* Workload, the one that Kueue would create:

    a new Job of 4 pods                    one gang of 4
    4 pods with the same pod-group-name    one gang of 4
    a Deployment of 4 pods                 four gangs of 1

``pod.workload`` is not Kueue's Workload, but the pod's job, such as a Job or a Deployment. One ``Pod`` may be a
template for several replicas. The ``builder`` collects the gangs. In a live cluster, its ``isolated`` reports a gang
that cannot be read, and lets the others be read.
"""

from collections.abc import Mapping
from typing import Final

from reference.cluster import (
    Caveat,
)
from reference.manifests.assembly.gangs import replicas
from reference.manifests.assembly.queue_system import Groups, by_workload
from reference.manifests.core.pods import Pod
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.implied_workloads import ImpliedWorkloads
from reference.manifests.kueue.management import WORKLOAD, Unit, pod_group
from reference.manifests.kueue.stored_workloads import StoredWorkloads
from reference.manifests.kueue.suspension import lift_suspension, spare_suspended, within_resource_quotas
from reference.manifests.kueue.workloads import Workloads, needs_all_pods

_PREBUILT: Final = "kueue.x-k8s.io/prebuilt-workload-name"


def read_workloads(workloads: Workloads, units: Mapping[Pod, Unit]) -> None:
    """Add the gangs of the stored Workloads and of the implied ones to ``workloads``.

    ``units`` says what Kueue queues for each pod: its whole job (``Unit.JOB``), or the pod itself or its pod group
    (``Unit.POD``).
    """
    builder = workloads.builder
    stored = Groups(builder.index.of(GROUP, "Workload"))
    # Kueue suspends and resumes jobs, which changes how they fail, why they wait, and when they use a ResourceQuota.
    spare_suspended(units, workloads.queues)
    lift_suspension(units)
    stored_reader = StoredWorkloads(workloads)
    implied_reader = ImpliedWorkloads(workloads)
    pods = within_resource_quotas(builder, list(units))

    # The jobs whose pods Kueue queues, in place of the job itself.
    queued_by_pod = {id(pod.workload) for pod, unit in units.items() if unit is Unit.POD}
    by_group, ungrouped = stored.sort(pods, lambda pod: _named_group(pod, stored))
    for name, members in by_group.items():
        workload = stored.objects.get(name)
        with builder.isolated(workload or members[0], name, members):
            if workload is not None:
                stored_reader.add(workload, members)
            else:
                implied_reader.add(name, members, is_job=id(members[0].workload) not in queued_by_pod)

    # A pod whose owner has several stored Workloads is in none of them. It gets no implied one on top of those.
    without_workload = [pod for pod in ungrouped if not stored.owning(pod)]
    for members in by_workload(without_workload).values():
        job = members[0].workload
        with builder.isolated(members[0], job.full_name if job else members[0].full_name, members):
            # A job is ``independent`` if each of its pods is useful alone, as in a Deployment.
            if job is not None and not job.independent and id(job) not in queued_by_pod:
                implied_reader.add(job.full_name, members, is_job=True)
            else:
                _add_one_by_one(implied_reader, members)


def _named_group(pod: Pod, stored: Groups) -> str | None:
    """Return the stored Workload that the pod names, or else the name of its pod group, if it has one."""
    stated = pod.annotations.first(WORKLOAD) or pod.label(_PREBUILT) or pod.annotation(_PREBUILT)
    if stated is not None and f"{pod.namespace}/{stated.string()}" in stored.objects:
        return stated.string()
    return pod_group(pod)


def _add_one_by_one(reader: ImpliedWorkloads, pods: list[Pod]) -> None:
    """Add a Workload for each pod, with a caveat if the pods are those of a job that needs them all."""
    job = pods[0].workload
    singles = [single for pod in pods for single in replicas(pod)]
    is_split = job is not None and not job.independent and needs_all_pods(pods)
    if is_split and any(pod.is_waiting for pod in pods):
        for pod in singles:
            pod.mark_failing_peer()  # at worst the admitted ones wait for the others for ever
    gangs = [reader.add(pod.full_name, [pod], is_job=False) for pod in singles]
    if job is not None and is_split:
        text = (
            f"{job.source.kind} {job.full_name} is not queued as a whole: "
            "Kueue admits its pods one by one, although they may need each other"
        )
        reader.builder.diagnostics.add(job.source.field, text, "queue label")
        for gang in gangs:
            reader.builder.diagnostics.caveats[Caveat("queue label", text, gang)] = None
