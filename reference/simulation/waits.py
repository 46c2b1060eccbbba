"""Says why a job still waits when a simulation has ended.

The reason is the scheduler's own, such as "insufficient quota in ml: no resource group covers cpu". Some schedulers
have it at hand. The quick adapters explain nothing while they run, so their policy is asked once, about a snapshot of
the end of the run.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, RunningPod
from reference.cluster.status import remainder
from reference.framework import Policy
from reference.simulation.engine import Run
from reference.simulation.jobs import JobState, TrackedJob
from reference.simulation.scheduler import ExplainsWaits, OnlineScheduler


def explain_waits(
    run: Run, cluster: Cluster, scheduler: OnlineScheduler, policy: Policy, options: Mapping[str, object]
) -> None:
    """Set the ``obstacle`` of each job that the scheduler has left waiting. ``policy`` decides as it does."""
    waiting = [job for job in run.jobs if job.state is JobState.PENDING and not job.is_withheld]
    if not waiting:
        return
    if isinstance(scheduler, ExplainsWaits):
        reasons = {job.name: scheduler.why_waiting(job.name) for job in waiting}
    else:
        at_end = replace(cluster, nodes=run.nodes, running=_pods_at_end(run, cluster), applications=(), statuses=())
        reasons = _ask_policy(policy, options, at_end, waiting)
    for job in waiting:
        job.obstacle = reasons.get(job.name, "")


def _pods_at_end(run: Run, cluster: Cluster) -> tuple[RunningPod, ...]:
    nodes = {node.name for node in run.nodes}
    of_input = [pod for pod in cluster.running if pod.node in nodes]
    of_jobs = [pod for job in run.jobs for pod in _pods_of(job)]
    return (*of_input, *of_jobs)


def _pods_of(job: TrackedJob) -> Iterator[RunningPod]:
    gang = job.application
    for pod in job.pods.values():
        for number in range(pod.number, pod.number + pod.count):
            yield RunningPod(
                name=f"{job.name}-{number}",
                node=pod.node,
                queue=gang.queue,
                resources=pod.resources,
                priority=gang.priority,
                user=gang.user,
                preemptable=False,
            )


def _ask_policy(
    policy: Policy, options: Mapping[str, object], cluster: Cluster, waiting: Sequence[TrackedJob]
) -> dict[str, str]:
    """Return the reason of each job. A job that the policy would start alone is held up by one that it would not."""
    waiting = sorted(waiting, key=lambda job: job.job.arrival)
    # A backlog has few kinds of gangs, and the first of each kind stands for the others.
    first_of_kind: dict[Application, Application] = {}
    stand_ins: dict[str, str] = {}
    for job in waiting:
        gang = _unplaced_part(job, cluster)
        kind = replace(gang, name="", submitted=0)
        stand_ins[job.name] = first_of_kind.setdefault(kind, gang).name

    # A gang that starts takes room, which must not become the reason of another. So ask again without it.
    asked = list(first_of_kind.values())
    reasons: Mapping[str, str] = {}
    while asked:
        reasons = policy.run(replace(cluster, applications=tuple(asked)), options).placement.pending
        refused = [gang for gang in asked if gang.name in reasons]
        if len(refused) == len(asked):
            break
        asked = refused

    blocker = next((job.name for job in waiting if stand_ins[job.name] in reasons), None)
    otherwise = f"it would fit, but waits behind {blocker}" if blocker else "it would fit, but is never chosen"
    return {job.name: str(reasons.get(stand_ins[job.name], otherwise)) for job in waiting}


def _unplaced_part(job: TrackedJob, cluster: Cluster) -> Application:
    gang = job.rest.application
    if not job.pods:
        return gang
    placed = Counter(pod.task_group for pod in job.pods.values())
    labels = {node.name: node.labels for node in cluster.nodes}
    labels_of_group = {pod.task_group: labels[pod.node] for pod in job.pods.values()}
    return remainder(gang, placed, labels_of_group) or gang
