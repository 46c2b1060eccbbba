"""Finds the running pods whose PodGroup is gone. Volcano counts them against their nodes, and against no queue.

Only a snapshot shows that a PodGroup is gone. In any other input, such pods keep counting against their queue,
and it is unknown whether a gang has to wait for that quota.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.pods import Pod
from reference.manifests.volcano import GROUP_NAME, QUEUE_LABEL, QUEUE_NAME

_EITHER_WAY: Final = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE | Effect.EXCEEDS_QUOTA


def uncharged_pods(builder: ClusterBuilder, pods: Sequence[Pod], groups: Collection[str]) -> Iterator[Pod]:
    """Yield and report them. ``groups`` has the full names of the PodGroups in the input."""
    contents = builder.collection
    waiting_jobs = {id(pod.workload) for pod in pods if pod.is_waiting}
    for pod in pods:
        if not (pod.is_bound and GROUP_NAME in pod.annotations and pod.is_live):
            continue
        name = f"{pod.namespace}/{pod.annotations.raw[GROUP_NAME]}"
        if name in groups or name in contents.derived.unreadable:
            continue
        job = pod.workload
        # A pod from another file may be newer than the snapshot, and so may its PodGroup.
        if contents.snapshots.hides_pod_groups or pod.source.document not in builder.index.snapshots:
            if job and job.finished:
                _doubt(builder, pod, f"the input does not show whether PodGroup {name} has outlived its job")
            elif not (job and job.gang):  # an operator would create the PodGroup again
                why = f"the input does not show whether PodGroup {name} exists"
                _doubt(builder, pod, why, Effect.FREES_QUOTA)
            continue
        if builder.index.has_untimed_snapshot:
            _doubt(builder, pod, f"PodGroup {name} is not in the input, which may be partial")
            continue
        if job and job.gang and not (job.finished or job.suspended or pod.is_terminating):
            _doubt(builder, pod, f"PodGroup {name} is gone, but its operator may create it again")
            if id(job) in waiting_jobs:  # the other pods can start only in that case, and then need these
                continue
        if not pod.is_terminating:
            _report(builder, pod, name)
        yield pod


def _doubt(builder: ClusterBuilder, pod: Pod, why: str, effects: Effect = _EITHER_WAY) -> None:
    text = f"{why}, so its pods may or may not count against their queue"
    builder.diagnostics.caveat(pod.source, Caveat("deleted PodGroup", text, effects=effects))


def _report(builder: ClusterBuilder, pod: Pod, group: str) -> None:
    cause = f"PodGroup {group} is gone, so its running pods count against no queue"
    request = pod.workload.gang if pod.workload else None
    if queue := (request.queue if request else None) or next(pod.stated_anywhere({QUEUE_NAME, QUEUE_LABEL}), None):
        builder.unenforced.add(Request.QUEUE, pod, queue, cause)
    else:
        builder.diagnostics.finding(pod.source, cause)
