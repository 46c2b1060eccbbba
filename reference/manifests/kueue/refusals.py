"""The new jobs that Kueue's webhooks refuse, although they are valid without a queue.

Kueue reserves a fixed quota for a job until it ends. So it refuses one that may grow, or that keeps its pods, such as
a RayJob that leaves ``shutdownAfterJobFinishes`` at its default.
"""

from collections.abc import Iterator, Set
from dataclasses import replace
from typing import Final

from reference.manifests.contents import Contents
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KUEUE_IF_UNKNOWN, KUEUE_MOST_POD_SETS
from reference.manifests.core.templates import mapping_at, section, text_at
from reference.manifests.kueue.release import Release
from reference.manifests.validation import refusal
from reference.manifests.workloads.cron import RUN_KINDS
from reference.parsing.document import Field

_ELASTIC: Final = "kueue.x-k8s.io/elastic-job"
_RAY_CLUSTERS: Final = {"RayCluster": (), "RayJob": ("rayClusterSpec",), "RayService": ("rayClusterConfig",)}
"""Where each kind has the spec of its cluster."""


def note_refusals(contents: Contents, of_managed_jobs: Set[Pod], release: Release) -> None:
    """Put in doubt the gang of each new job that Kueue refuses. ``of_managed_jobs`` are the pods of its jobs."""
    for gang, pods in contents.derived.members.items():
        job = next((pod.workload.source for pod in pods if pod.workload and pod in of_managed_jobs), None)
        if job is not None and not is_stored(job.field):
            kind = RUN_KINDS.get(job.kind, job.kind)
            for fault in _faults(job, kind, release):
                caveat = refusal("Kueue's webhook", f"Kueue refuses a {kind} {fault}")
                contents.diagnostics.refusal(job.field, replace(caveat, gang=gang))


def _faults(job: Object, kind: str, release: Release) -> Iterator[str]:
    """Each text continues "Kueue refuses a RayJob"."""
    may_grow = job.annotations().raw.get(_ELASTIC) == "true"
    if kind == "SparkApplication" and _is_on(section(job.spec, "dynamicAllocation"), "enabled") and not may_grow:
        yield f"with dynamicAllocation, unless it has the annotation {_ELASTIC}"
    if kind == "SparkApplication" and text_at(job.spec, "mode") not in ("", "cluster"):
        yield "whose mode is not cluster"
    if kind not in _RAY_CLUSTERS:
        return
    cluster = section(job.spec, *_RAY_CLUSTERS[kind])
    if kind == "RayJob" and mapping_at(job.spec, "clusterSelector"):
        if cluster.value:
            yield "with both clusterSelector and rayClusterSpec"
        return
    if kind == "RayJob" and not _is_on(job.spec, "shutdownAfterJobFinishes"):
        yield "without shutdownAfterJobFinishes: true"
    if _is_on(cluster, "enableInTreeAutoscaling") and not may_grow:
        yield f"with enableInTreeAutoscaling, unless it has the annotation {_ELASTIC}"
    groups = [text_at(group, "groupName") for group in cluster.list_of("workerGroupSpecs")]
    if "head" in groups:
        yield "with a worker group named head"
    most_pod_sets = next(count for since, count in KUEUE_MOST_POD_SETS if (release or KUEUE_IF_UNKNOWN) in since)
    has_submitter = kind == "RayJob" and text_at(job.spec, "submissionMode") in ("", "K8sJobMode")
    most_groups = most_pod_sets - (2 if has_submitter else 1)  # the head and the submitter are pod sets too
    if len(groups) > most_groups:
        yield f"with more than {most_groups} worker groups" + ("" if release else ", before release 0.18")


def _is_on(parent: Field, key: str) -> bool:
    return parent.optional(key, Field.boolean, False)
