"""Two lemmas for preemption by priority. Each counts on a variant of the snapshot in which nothing is evicted."""

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace

from gangproof.analysis.verification.inventory import may_stay
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.victims import Victims
from reference.cluster import Cluster, GangState
from reference.cluster.edits import is_expected_to_finish, without_foreign, without_pods
from reference.dynamics import Model
from reference.framework.neighbourhood import selects

Count = Callable[[Cluster, Collection[str]], Collection[str]]
"""Returns the gangs of a cluster that counting does not clear, if the named ones may never start."""


class PriorityProofs:
    """The lemmas for one snapshot."""

    def __init__(self, model: Model, rules: Rules, victims: Victims, count: Count) -> None:
        self._model, self._state, self._rules, self._victims, self._count = model, model.snapshot, rules, victims, count

    def starting(self, blocked: Collection[str]) -> set[str]:
        """Return the gangs that are proved to start, even if the ``blocked`` ones never do."""
        if self._model.cluster.resource_quotas or self._has_rules_between_pods():
            return set()
        return {*self._above_all_victims(blocked), *self._beside_single_victims(blocked)}

    def _has_rules_between_pods(self) -> bool:
        """With those, an eviction that frees enough resources may still not help."""
        pods = [group.neighbours for app in self._rules.inventory.left.values() for group in app.task_groups]
        terms = self._victims.anti_affinity
        return any(pod.has_required_rules or any(selects(term.selector, pod) for term in terms) for pod in pods)

    def _above_all_victims(self, blocked: Collection[str]) -> Iterator[str]:
        """At rest, a gang that can evict every pod of a lower priority is blocked only by the other pods."""
        rules, state, cluster = self._rules, self._state, self._model.cluster
        if not rules.evicts_all_lower_priorities():
            return
        if any(pod.is_terminating and not is_expected_to_finish(pod) for pod in (*cluster.running, *cluster.foreign)):
            return  # no gang preempts while a victim is leaving
        left, priorities = rules.inventory.left, {name: self._highest_priority(name) for name in state.members}
        evictable = [pod for pod in cluster.foreign if pod.name in self._victims.evictable]
        at_risk = [*(priorities[name] for name in self._victims.workloads), *(pod.priority for pod in evictable)]
        for level in {app.priority for app in left.values() if app.priority > max(at_risk, default=app.priority)}:
            upper = state.without_workloads([name for name, priority in priorities.items() if priority < level])
            variant = without_foreign(self._model.cluster_of(upper), {pod.name for pod in evictable})
            names = left.keys() & upper.gangs.keys()
            unable = {name for name in names if not left[name].can_preempt or min(rules.priorities(name)) < level}
            yield from names.difference(self._count(variant, unable.union(blocked)))

    def _highest_priority(self, workload: str) -> int:
        gangs, _ = self._state.members[workload]
        own = [group.priority for gang in gangs for group in gang.definition.task_groups if group.priority is not None]
        own += [gang.definition.priority for gang in gangs]
        return max([*own, *(pod.priority for pod in self._state.pods_of(workload))])

    def _beside_single_victims(self, blocked: Collection[str]) -> Collection[str]:
        """An evicted job of one pod holds no node, so at rest it is like one that has never started."""
        model, victims = self._model, self._victims.workloads
        if not all(map(self._is_single_job, victims)) or not self._rules.victims_wait_for_preemptors():
            return ()
        names = {gang.name for name in victims for gang in self._state.members[name][0]}
        cluster = without_pods(model.cluster, self._victims.evictable)
        statuses = cluster.gangs()
        requeued = {name: replace(statuses[name], state=GangState.WAITING, holds_quota=False) for name in sorted(names)}
        waiting = {app.name: app for app in cluster.applications} | {n: each.definition for n, each in requeued.items()}
        variant = replace(cluster, applications=tuple(waiting.values()), statuses=tuple((statuses | requeued).values()))
        suspects = self._count(variant, blocked)
        return waiting.keys() - suspects if names.isdisjoint(suspects) else ()

    def _is_single_job(self, workload: str) -> bool:
        gangs, others = self._state.members[workload]
        if others or len(gangs) != 1 or gangs[0].status.hold or gangs[0].status.succeeded:
            return False
        size = sum(group.max_pods for group in gangs[0].definition.task_groups)
        return size == 1 and not may_stay(self._model, workload) and not self._victims.may_not_return(workload)
