"""The work that the scheduler may take pods from, in any order of events. Each set errs on the large side.

For example, if the rules allow only pods of a lower priority to be evicted, a pod of the highest is never at risk. For
a scheduler without such rules, every pod is. Kueue evicts by taking back a gang's *admission*, which is its quota.
"""

from collections.abc import Collection
from functools import cached_property

from gangproof.analysis.proofs.snapshot_proofs import Proofs
from reference.dynamics import Model


class AtRisk:
    """The pods, admissions and gangs of one snapshot that may be evicted."""

    def __init__(self, model: Model, proofs: Proofs) -> None:
        self._model = model
        self._proofs = proofs

    @cached_property
    def admissions(self) -> Collection[str]:
        """The gangs whose admission a preemption may take back."""
        kueue = self._model.cluster.settings.kueue
        return {workload.name for workload in kueue.workloads} if kueue and kueue.preempts else ()

    @cached_property
    def pods(self) -> Collection[str]:
        """The bound pods that may be evicted."""
        if not self._model.may_evict:
            return frozenset()
        cluster, victims = self._model.cluster, self._proofs.victims
        if victims is None:
            return {pod.name for pod in (*cluster.running, *cluster.foreign)}
        return {*victims.evictable, *(pod.name for pod in cluster.running if pod.application in self.admissions)}

    @cached_property
    def gangs(self) -> set[str]:
        """The gangs that an eviction, or Kueue's timeout, may take pods from."""
        cluster, gangs = self._model.cluster, self._model.snapshot.gangs
        names = set(self.admissions)
        if self._model.may_evict:
            rules = self._proofs.rules
            names.update(rules.at_risk if rules else gangs)
            names.update(pod.application for pod in cluster.running if pod.name in self.pods)
        kueue = cluster.settings.kueue
        if kueue:
            names.update(workload.name for workload in kueue.workloads if workload.is_evicted)
            if kueue.pods_ready:
                names.update(name for name, gang in gangs.items() if gang.status.holds_quota and gang.lacks_pods)
        return names

    def may_lose_pods(self, workload: str) -> bool:
        """Return whether the scheduler may evict a pod of this workload, now or once it is bound."""
        if not self._model.may_evict:
            return False
        victims = self._proofs.victims
        return victims is None or workload in victims.workloads
