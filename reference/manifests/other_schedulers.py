"""Accounts for the pods that the chosen scheduler does not place.

If the answer is about Volcano, the bound pods of kube-scheduler count as load, and its waiting pods are not placed,
although they may take room. The answer says so in a caveat, which names the option to ask about the other scheduler.
"""

from collections.abc import Sequence

from reference.cluster import Caveat, Effect
from reference.cluster.reasons import CaveatCode
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.foreign_pods import ForeignPods
from reference.manifests.assembly.gangs import pod_count
from reference.manifests.assembly.queue_system import QueueSystem
from reference.manifests.core.pods import Pod
from reference.manifests.kubernetes.system import KUBERNETES
from reference.manifests.systems import PodsByScheduler
from reference.manifests.yunikorn.system import YUNIKORN
from reference.manifests.yunikorn.task_groups import placeholders_of


def foreign_pods(
    builder: ClusterBuilder, chosen: QueueSystem, by_scheduler: PodsByScheduler, own: set[Pod]
) -> ForeignPods:
    """Return the pods that the chosen scheduler does not place, which are all but ``own``.

    They are the pods of the other schedulers, and those that a DaemonSet may create at any time or never.
    """
    collection = builder.collection
    foreign = ForeignPods(builder, placeholders_of)
    for other, claimed in by_scheduler.items():
        if other is not chosen:
            active = [pod for pod in claimed if pod.is_active and pod not in own]
            foreign.add(active, is_kube_scheduler=other in (None, KUBERNETES))
            _note_other_scheduler(builder, chosen, other, active)
    later = [pod for pod in collection.derived.daemon_pods if pod.future.may_come_later]
    if later:
        is_claimed = chosen.claims(collection)
        is_adopted = chosen.adopts(collection)
        for pod in later:
            foreign.add_later(pod, may_join_queue=is_claimed(pod) or (chosen is YUNIKORN and is_adopted(pod)))
    return foreign


def _note_other_scheduler(
    builder: ClusterBuilder, chosen: QueueSystem, other: QueueSystem | None, pods: Sequence[Pod]
) -> None:
    """Add caveats for the pods of a scheduler that the answer is not about."""
    waiting = pod_count(pod for pod in pods if pod.is_waiting)
    name = (other or KUBERNETES).system.value
    # A gang may wait before it has any pods. Only the scheduler's own objects show those.
    groups = other.waiting(builder.collection) if other and not waiting else 0
    if not waiting and not groups and (other is None or not pods):
        return
    text = f"this answer is about the scheduler {chosen.system.value}. The bound pods of {name} only take up room"
    subject = "other schedulers"
    if waiting or groups:
        subject = CaveatCode.WAITING_UNDER_OTHER_SCHEDULER.value
        text += f", and its waiting {'pods' if waiting else 'gangs'} ({waiting or groups}) are not placed"
    text += f" (see --system {name})"
    builder.diagnostics.general_caveat(Caveat(subject, text, effects=Effect.ASSUMES))
