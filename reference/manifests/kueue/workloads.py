"""The Workloads that have been read so far, and what their two readers share.

A Workload is Kueue's record of one job: its pod sets, its queue, and any quota that it holds. ``stored_workloads``
reads those of the input, and ``implied_workloads`` derives those that Kueue has yet to create. Both add a gang to the
builder, and then ``record`` the Workload here, under the name that the builder has given to that gang.
"""

from collections.abc import Sequence
from dataclasses import replace

from reference.cluster import (
    Caveat,
    GangState,
    GangStatus,
)
from reference.cluster.flavor_quota import quota_tree
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import (
    Workload,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import text_at
from reference.manifests.kueue.access import QueueAccess
from reference.manifests.kueue.configuration import Configuration
from reference.manifests.kueue.pod_sets import PodSetReader
from reference.manifests.kueue.queues import KueueQueues


class Workloads:
    """The Workloads that wait for quota or hold it, and the queues that they are read against."""

    def __init__(self, builder: ClusterBuilder, queues: KueueQueues, flavors: Flavors, config: Configuration) -> None:
        self.builder = builder
        self.queues = queues
        self.config = config
        self.uncovered: dict[str, set[str]] = {}
        """By ClusterQueue, the resources that Workloads ask of it and for which it has no quota."""
        self._flavors = flavors
        self._tree = quota_tree(queues.specs)
        self._recorded: list[Workload] = []
        self.access = QueueAccess(builder, queues)
        self.pod_sets = PodSetReader(builder, queues, flavors, config, self.uncovered, self._tree)

    def by_name(self) -> tuple[Workload, ...]:
        """Return the recorded Workloads in the order of their names."""
        return tuple(sorted(self._recorded, key=lambda workload: workload.name))

    def record(self, workload: Workload, status: GangStatus) -> None:
        """Keep the Workload of a gang, unless it has no queue or is done with it."""
        if not workload.queue:
            return
        is_finished = status.state is GangState.FINISHED
        if workload.admission or not is_finished:
            self._recorded.append(replace(workload, name=status.name))
        if not workload.admission and not is_finished:
            self._note_admission_checks(workload, status.name)

    def _note_admission_checks(self, workload: Workload, gang: str) -> None:
        """A check applies to all flavors of its ClusterQueue, or to those that it lists."""
        queue = self._tree[workload.queue].spec
        if not queue.admission_checks:
            return
        possible_flavors: set[str] = set()
        for pod_set in workload.pod_sets:
            for options in self._flavors.options(queue, pod_set).values():
                possible_flavors.update(flavor.name for flavor in options)
        for check in queue.admission_checks:
            if not check.flavors or not possible_flavors.isdisjoint(check.flavors):
                text = f"admission check {check.name} is not modelled: new Workloads are assumed to pass it"
                self.builder.diagnostics.caveats[Caveat("spec.admissionChecks", text, gang)] = None


def add_deadline(pods: Sequence[Pod], seconds: int) -> None:
    """Kueue deactivates a Workload that has been admitted for longer, whether its pods run or not."""
    job = next((pod.workload for pod in pods if pod.workload), None)
    if not seconds or job is None:
        return
    own = job.controller.limits
    limits = replace(
        own,
        deadline_seconds=min(seconds, own.deadline_seconds or seconds),
        active_seconds=min(seconds, own.active_seconds or seconds),
    )
    if own.deadline_awaits:
        still_awaited = own.deadline_awaits if own.active_seconds < seconds else ()
        limits = replace(limits, deadline_awaits=still_awaited, admitted_seconds=seconds)
    leftovers = replace(job.controller.leftovers, keeps_failed_pods=False)
    limited = replace(job, controller=replace(job.controller, limits=limits, leftovers=leftovers))
    for pod in pods:
        if pod.workload is job:
            pod.workload = limited


def is_over_quota(pod: Pod) -> bool:
    """Return whether a ResourceQuota keeps the pod from being created."""
    return pod.hold is not None and "quota" in pod.hold.details


def needs_all_pods(pods: Sequence[Pod]) -> bool:
    """The pods of a Job that is not Indexed cannot address each other, and Spark runs with any number of executors."""
    workload = pods[0].workload if pods else None
    if workload is None or workload.gang is not None:
        return True
    job = workload.source
    is_indexed = text_at(job.spec, "completionMode") == "Indexed"
    return is_indexed if job.group == "batch" else job.group != "sparkoperator.k8s.io"
