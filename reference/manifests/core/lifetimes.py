"""Judges whether a pod ends, and so whether a waiting gang can count on its room.

No field of a pod says that, so we infer a ``Lifetime`` from its owners, its spec and its state:

    BATCH       it ends by itself                     a pod of a Job
    SERVICE     it is kept running                    a pod of a Deployment
    UNCERTAIN   there is a reason to expect either    a pod of a Job that is in CrashLoopBackOff
    UNKNOWN     nothing tells                         a hand-written pod without an owner or a restart policy

``lifetime_when_healthy`` asks the owners first, because they can replace or keep a pod whatever its own spec says.
``lifetime_of`` then allows for trouble with the pod's node or its removal.

A pod's *workload* is the job or service that creates it, if that is in the input, and its *peers* are the other pods of
that workload or of its gang. ``pod.troubles`` has what other objects have shown about it, such as a failing peer.
"""

from collections.abc import Sequence
from typing import Final

from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.manifests.core.pods import Pod
from reference.manifests.core.requests import container_statuses
from reference.manifests.core.templates import section
from reference.parsing.commands import Command, recognised
from reference.parsing.document import Field

LASTING: Final = (Lifetime.SERVICE, Lifetime.UNCERTAIN)
"""The lifetimes of pods that may stay for ever."""
_SERVICES: Final = frozenset({
    "DaemonSet", "Deployment", "LeaderWorkerSet", "Node", "RayService", "ReplicaSet", "ReplicationController",
    "StatefulSet", "VirtualMachineInstance",
})  # fmt: skip
"""The kinds of owners that keep their pods running. A Node owns its static pods."""
_TEMPORARY: Final = ("Job", "DaskCluster", "DaskWorkerGroup", "FlinkDeployment", "Workflow")
"""Owners whose kind ends like this may run Deployments or StatefulSets, and remove them when the work is done."""
_FAILURES: Final = (
    "CrashLoopBackOff", "CreateContainerConfigError", "CreateContainerError", "ErrImageNeverPull", "ErrImagePull",
    "ImagePullBackOff", "InvalidImageName", "RunContainerError",
)  # fmt: skip
"""The kubelet retries these without end, and the pod keeps its resources meanwhile."""
_SERVING_GROUP: Final = "kueue.x-k8s.io/pod-group-serving"
"""A Kueue pod group with this annotation keeps its quota after its pods have succeeded."""


def lifetime_of(pod: Pod) -> Lifetime:
    """Return whether a pod ends. Trouble with its node or its removal makes that uncertain."""
    healthy = lifetime_when_healthy(pod)
    troubles = pod.troubles
    if healthy is Lifetime.SERVICE:
        # A taint may end a service. On a lost node it does not, because no kubelet completes the eviction.
        may_be_evicted = troubles.evicting_taint and not troubles.is_on_lost_node
        return Lifetime.UNCERTAIN if may_be_evicted else healthy
    # A job that needs all its pods may hang once a taint has evicted one. An unknown pod may be of such a job.
    may_hang_after_eviction = troubles.evicting_taint and (pod.needs_peers or healthy is Lifetime.UNKNOWN)
    if may_hang_after_eviction or troubles.is_on_lost_node or troubles.is_left_over:
        return Lifetime.UNCERTAIN
    return healthy


def lifetime_when_healthy(pod: Pod) -> Lifetime:
    """Return whether a pod ends by itself, if nothing happens to its node."""
    owner_kinds = [kind for kind, _ in pod.owners]
    return _imposed_from_outside(pod, owner_kinds) or _by_restart_policy(pod, owner_kinds)


def _imposed_from_outside(pod: Pod, owner_kinds: Sequence[str]) -> Lifetime | None:
    """Return the lifetime of a pod whose end a controller or a user decides, or None if its own containers do."""
    if not _SERVICES.isdisjoint(owner_kinds):
        may_be_removed = pod.troubles.is_rolling_out or any(kind.endswith(_TEMPORARY) for kind in owner_kinds)
        return Lifetime.UNCERTAIN if may_be_removed else Lifetime.SERVICE
    workload = pod.workload
    if workload is not None and workload.keeps_pods:  # its controller leaves pods running after the job has finished
        return Lifetime.SERVICE if workload.finished else Lifetime.UNCERTAIN
    return Lifetime.UNCERTAIN if _runs_until_stopped(pod, owner_kinds) else None


def _runs_until_stopped(pod: Pod, owner_kinds: Sequence[str]) -> bool:
    """Return whether a user or another program decides when the pod ends."""
    if pod.workload is not None and pod.workload.is_open_ended:
        return True
    is_notebook = pod.labels.raw.get("component") == "singleuser-server"  # JupyterHub may stop idle ones
    return is_notebook or ("RayCluster" in owner_kinds and "RayJob" not in owner_kinds)


def _by_restart_policy(pod: Pod, owner_kinds: Sequence[str]) -> Lifetime:
    """Return the lifetime of a pod that ends when its containers do, or when its job does."""
    policy = pod.spec.mapping().get("restartPolicy")
    is_of_a_job = any(kind.endswith("Job") for kind in owner_kinds)
    if policy == "Always" and not is_of_a_job:
        return Lifetime.SERVICE
    if policy == "Always" and pod.workload is None and "volcano.sh/job-name" in pod.labels:
        return Lifetime.UNCERTAIN  # only a policy of its Volcano Job can end it, and the input lacks that Job
    if _may_hang(pod) or pod.annotations.raw.get(_SERVING_GROUP) == "true":
        return Lifetime.UNCERTAIN
    return Lifetime.BATCH if is_of_a_job or policy in ("Never", "OnFailure") else Lifetime.UNKNOWN


def _may_hang(pod: Pod) -> bool:
    """Return whether the pod fails, never exits, or may wait for a peer that does not come."""
    if pod.troubles.has_failing_peer or container_failure(pod) or _never_exits(pod):
        return True
    if not pod.troubles.has_missing_peer or pod.workload is None:
        return False
    return pod.workload.controller.may_need is not Needs.ANY_POD  # with ANY_POD, each pod can finish alone


def container_failure(pod: Pod) -> str:
    """Return why a container of the pod cannot run, such as ImagePullBackOff, or "" if none is failing."""
    for _, container in container_statuses(pod.source.get("status")):
        match container:
            case {"state": {"waiting": {"reason": reason}}} if reason in _FAILURES:
                return str(reason)
    return ""


def _never_exits(pod: Pod) -> bool:
    """Return whether the pod and every template of its workload run an endless command, such as ``sleep infinity``.

    Its own command is not enough, because idle workers are removed when their launcher ends.
    """
    pod_sets = pod.workload.pod_sets if pod.workload else ()
    return is_endless(pod.spec) and all(is_endless(section(pod_set.template, "spec")) for pod_set in pod_sets)


def is_endless(spec: Field) -> bool:
    """Return whether a container of a pod spec never exits, and no deadline ends the pod."""
    for container in spec.mappings_of("containers"):
        if Command.ENDLESS in recognised(container):
            return spec.get("activeDeadlineSeconds") is None
    return False
