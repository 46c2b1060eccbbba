"""Whether Kueue considers a Workload at all: the stop policies of its queues, and the namespace selector."""

from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Caveat, Reason, ReasonCode
from reference.cluster.neighbours import matches_all
from reference.cluster.settings.kueue import Workload
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.neighbours import NAMESPACE_NAME, read_label_selector
from reference.manifests.core.objects import CORE, Object
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.queue_specs import stop_policy
from reference.manifests.kueue.queues import KueueQueues


class _Access(NamedTuple):
    """What a ClusterQueue and a LocalQueue do with the Workloads of one namespace."""

    local_stop_policy: str
    drains: bool
    is_queued: bool
    namespace_matches: bool


class QueueAccess:
    """Reads each combination of ClusterQueue, LocalQueue and namespace once."""

    def __init__(self, builder: ClusterBuilder, queues: KueueQueues) -> None:
        self._builder, self._queues = builder, queues
        self._known: dict[tuple[str, str, str], _Access] = {}

    def apply(self, workload: Workload, queue: str, local: str, namespace: str) -> tuple[Workload, Reason | None]:
        """Return the Workload under the rules of its queues, and why it is not considered if it waits."""
        cluster_queue = self._builder.index.find(GROUP, "ClusterQueue", queue)
        if cluster_queue is None:
            return workload, None
        if (key := (queue, local, namespace)) not in self._known:
            self._known[key] = self._read(cluster_queue, local, namespace)
        access = self._known[key]
        workload = replace(
            workload,
            is_evicted=workload.is_evicted or access.drains,
            is_queued=access.is_queued,
            namespace_matches=access.namespace_matches,
        )
        hold = self._queues.closed.get(queue)
        if access.local_stop_policy:
            text = f"LocalQueue {namespace}/{local} has stopPolicy {access.local_stop_policy}"
            hold = Reason(text, ReasonCode.QUEUE_CLOSED, queue=workload.queue)
        elif hold is None and not workload.namespace_matches:
            text = f"the namespaceSelector of ClusterQueue {queue} does not match namespace {namespace}"
            if cluster_queue.spec.get("namespaceSelector") is None:
                text = f"ClusterQueue {queue} admits nothing without a namespaceSelector: set it to {{}} to accept all"
            hold = Reason(text, ReasonCode.REJECTED, queue=workload.queue)
        return workload, None if workload.admission else hold

    def _read(self, cluster_queue: Object, local: str, namespace: str) -> _Access:
        local_queue = self._builder.index.find(GROUP, "LocalQueue", local, namespace)
        stopped = stop_policy(local_queue) if local_queue else ""
        return _Access(
            stopped,
            "HoldAndDrain" in (stopped, stop_policy(cluster_queue)),
            local_queue is not None and not stopped,
            self._selects(cluster_queue, namespace),
        )

    def _selects(self, queue: Object, namespace: str) -> bool:
        stated, known = queue.spec.get("namespaceSelector"), self._builder.index.find(CORE, "Namespace", namespace)
        selector = read_label_selector(stated)
        labels = {**(known.labels().raw if known else {}), NAMESPACE_NAME: namespace}
        if stated is None:
            return False
        if known is None and any(each.key != NAMESPACE_NAME for each in selector):
            text = f"Namespace {namespace} is not in the input, so it is assumed to match ClusterQueue {queue.name}"
            self._builder.diagnostics.namespace_caveat(namespace, stated, Caveat("spec.namespaceSelector", text))
            return True
        return matches_all(selector, labels)
