"""The two keys by which a search under Kueue saves work: which states are equal, and which gangs are independent.

For example, two states that differ only in the time of an admission have one future, and are searched once. Two gangs
in different cohorts do not compete for quota, so their orders need not be combined, unless they share nodes.
"""

from collections.abc import Hashable

from gangproof.systems.kueue.reclaimable import present_workloads
from gangproof.systems.kueue.records import settings_of
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
from reference.dynamics import State


def records_key(state: State) -> Hashable:
    """Return what can affect Kueue's next decisions. Of the times of events, it keeps only their order."""
    settings = settings_of(state.base)
    present = list(present_workloads(state))

    admitted = [workload for workload in present if workload.admission]
    if settings.preempts:  # the newest are preempted first
        admitted.sort(key=lambda workload: workload.reserved_at)
    admissions = tuple((workload.name, workload.admission) for workload in admitted)

    timed_out = [workload for workload in present if workload.requeued_at or workload.backoff]
    timed_out.sort(key=lambda workload: workload.requeued_at)
    requeues = tuple((workload.name, workload.requeues, workload.backoff) for workload in timed_out)

    waiting_for_block_admission = tuple(workload.name for workload in present if workload.is_nominated)

    moved_back: tuple[str, ...] = ()  # in their queues, by a preemption
    if not settings.sorts_cohort_by_priority:
        preempted = [workload for workload in present if workload.preempted_at]
        preempted.sort(key=lambda workload: workload.preempted_at)
        moved_back = tuple(workload.name for workload in preempted)
    return admissions, requeues, waiting_for_block_admission, moved_back


def contested_keys(settings: KueueSettings, gang: str) -> set[Hashable]:
    """Return keys for what a gang competes for in Kueue.

    Under blockAdmission, any Workload can hold up any other, so all have one key. With fair sharing or a StrictFIFO
    queue, the whole cohort has one. Otherwise there is a key for each flavor of the cohort that the gang holds or may
    use.
    """
    flavors = Flavors(settings)
    workload = flavors.workloads.get(gang)
    if workload is None or workload.queue not in flavors.queues:
        return set()
    if settings.pods_ready and settings.pods_ready.block_admission:
        return {"blockAdmission"}
    cohort = _root_cohort(workload.queue)
    has_strict_queue = any(other.strict_fifo and _root_cohort(other.name) == cohort for other in settings.queues)
    if settings.fair_sharing or has_strict_queue:
        return {cohort}
    queue = flavors.queues[workload.queue]
    options = (usable for pod_set in workload.pod_sets for usable in flavors.options(queue, pod_set).values())
    names = {flavor.name for usable in options for flavor in usable}
    names.update(flavor for assignment in workload.admission for _, flavor in assignment.flavors)
    return {(*cohort, name) for name in names}


def _root_cohort(queue: str) -> tuple[str, ...]:
    """A queue's name is a path such as root.COHORT.QUEUE. Without a cohort, this gives the queue itself."""
    return tuple(queue.split(".")[:2])
