"""Finds the workloads that evictions may fail before they start, or leave with a part of their pods for good.

Take the victim that was whole last. If no pod that stays has been bound since, the room that it lost is free once the
other work has finished. It gets that room back if its pods are equal and placed at once, so then no victim is stuck.
"""

from collections import Counter
from collections.abc import Iterable
from functools import cache, cached_property

from gangproof.analysis.conditions import EVICTED_JOBS_END
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.inventory import may_stay, needs_peers
from gangproof.analysis.verification.node_supply import slots_in
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.shares import Shares
from reference.cluster import Constraints, PodAffinityTerm, Resources, RunningPod, TaskGroup
from reference.cluster.controller import Needs
from reference.cluster.loss_rules import PodLoss
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.dynamics.workloads import SPARK
from reference.framework.neighbourhood import selects


class Victims:
    """What evictions may do to the workloads of one snapshot."""

    def __init__(self, model: Model, rules: Rules) -> None:
        self._model, self._state, self._rules, self._now = model, model.snapshot, rules, rules.inventory
        self._fits = cache(self._fits_beside_all)

    @cached_property
    def stuck(self) -> list[str]:
        """The workloads that may lose some of the pods that they need, unless all get them back."""
        divisible = [name for name in self._state.members if name in self.workloads and self._is_divisible(name)]
        if EVICTED_JOBS_END in self._rules.assumed:
            return [name for name in divisible if may_stay(self._model, name)]
        victims = [name for name in divisible if self._may_lose_a_part(name)]
        if lost := {name for name in divisible if self._may_stay_lost(name)}:
            return sorted(lost.union(victims))
        rules, state = self._rules, self._state
        if not victims or not rules.is_atomic or rules.gap():
            return victims
        victims = [name for name in victims if not self._finds_room(name)]
        # A workload that is not placed at once can take a victim's room and keep it.
        rivals = {*victims, *(name for name in state.members if name not in state.running and self._is_divisible(name))}
        return victims if victims and (self._may_lose_room(victims) or not all(map(self._is_one_block, rivals))) else []

    def may_not_return(self, name: str) -> bool:
        """Return whether the scheduler may never see the replacement of a workload's evicted pod."""
        return bool(self._now.cluster.resource_quotas) or self._may_stay_lost(name)

    def _may_stay_lost(self, name: str) -> bool:
        if any(pod.refusal for pod in self._state.pods_of(name)):
            return True
        gangs, others = self._state.members[name]
        controllers = filter(None, (*(g.status.controller for g in gangs), *(pod.controller for pod in others)))
        reactions = {reaction for controller in controllers for reaction in controller.losses.reactions}
        return PodLoss.IGNORE in reactions or any(pod.is_bare or pod.lifetime is Lifetime.UNKNOWN for pod in others)

    def _may_lose_room(self, victims: Iterable[str]) -> bool:
        """Return whether a waiting service may take the room of these victims, or they may not be let back in."""
        if self._now.coming or self._now.cluster.resource_quotas or any(self._rules.exceeded()):
            return True
        return any(
            pod.node not in self._room.filters.eligible(pod.constraints)
            for n in victims
            for pod in self._state.pods_of(n)
        )

    @cached_property
    def may_fail(self) -> set[str]:
        """The workloads that may be evicted while they wait for more pods, and then be given up."""
        state, workloads, found = self._state, self._model.workloads, set[str]()
        jobs = Counter(workloads[name].job for name in state.members)
        hit = {workloads[name].job for name in self.workloads} - {""}
        if not self.workloads:
            return found
        for name in state.members.keys() - state.running:
            workload, controllers = workloads[name], (gang.status.controller for gang in state.members[name][0])
            if workload.kind == SPARK or any(each and each.losses.may_abort for each in controllers):
                is_bound_singly = not self._rules.is_atomic and self._may_be_evicted(name)
                is_gradual = is_bound_singly or not self._is_rigid(name)
                is_partial = state.pods_of(name) or (self._is_divisible(name) and is_gradual)
                if (is_partial and name in self.workloads) or (workload.job in hit and jobs[workload.job] > 1):
                    found.add(name)
        return found

    @cached_property
    def workloads(self) -> set[str]:
        """The workloads that may lose a pod, now or once it is bound."""
        state, at_risk = self._state, self._rules.at_risk
        found = {gang.workload for name, gang in state.gangs.items() if name in at_risk}
        return found.union(n for n in state.members if any(pod.name in self.evictable for pod in state.pods_of(n)))

    @cached_property
    def evictable(self) -> set[str]:
        """The bound pods that may be evicted."""
        return {pod.name for owner in self._rules.displaced for pod in self._now.pods_of(owner)}

    def _is_divisible(self, name: str) -> bool:
        workload, (gangs, others) = self._model.workloads[name], self._state.members[name]
        if workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs):
            return False
        pods = sum(max(len(g.pods), sum(each.max_pods for each in g.definition.task_groups)) for g in gangs)
        return workload.is_interdependent and pods + len(others) > 1

    def _may_be_evicted(self, name: str) -> bool:
        gangs, others = self._state.members[name]
        priorities = [pod.priority for pod in others]
        priorities += [p for gang in gangs if gang.name in self._now.gangs for p in self._rules.priorities(gang.name)]
        return bool(priorities) and self._rules.may_evict_priority(min(priorities))

    def _may_lose_a_part(self, name: str) -> bool:
        if not self._may_be_evicted(name):
            return False
        return not self._is_rigid(name) or self._rules.is_threatened(self._state.members[name][0][0].name)

    def _is_rigid(self, name: str, *, but_late: bool = False) -> bool:
        """Return whether it is one gang whose minimum is all that it may need, or all but its late pods."""
        workload, (gangs, others) = self._model.workloads[name], self._state.members[name]
        if others or len(gangs) != 1 or workload.kind or (workload.late and not but_late) or gangs[0].uncreated:
            return False
        app, minimum = gangs[0].definition, gangs[0].status.minimum
        first = sum(each.max_pods for each in app.task_groups if (app.name, each.name) not in workload.late)
        return app.is_gang and (workload.may_need is not Needs.ALL_PODS or minimum >= first)

    def _is_one_block(self, name: str) -> bool:
        """Return whether it is one gang of equal pods, all of which it gets at once."""
        if not self._is_rigid(name):
            return False
        groups = self._state.members[name][0][0].definition.task_groups
        is_free = not any(each.neighbours.has_required_rules for each in groups)
        return is_free and len({(each.pod_resource, each.constraints) for each in groups}) == 1

    def _finds_room(self, name: str) -> bool:
        """Return whether each pod that it can lack while it has others fits, wherever all other pods are."""
        (gangs, others), late, cluster = self._state.members[name], self._model.workloads[name].late, self._now.cluster
        if cluster.resource_quotas or any(q.maximum or q.max_applications or q.limits for q in cluster.queues):
            return False
        if any(gang.definition.all_topology or not self._rules.is_regular(gang.definition) for gang in gangs):
            return False
        groups = [each for gang in gangs for each in gang.definition.task_groups]
        if self._is_rigid(name, but_late=True) and not self._rules.is_divisible(gangs[0].name):
            groups = [each for each in groups if (gangs[0].name, each.name) in late]
        pods: list[TaskGroup | RunningPod] = [*groups, *others]
        if any(
            p.neighbours.has_required_rules or any(selects(t.selector, p.neighbours) for t in self.anti_affinity)
            for p in pods
        ):
            return False
        kinds = {(each.pod_resource, each.constraints) for each in groups} | {
            (p.resources, p.constraints) for p in others
        }
        return all(self._fits(*each) for each in kinds)

    def _fits_beside_all(self, request: Resources, constraints: Constraints) -> bool:
        room = self._room
        nodes = {node for node in room.filters.eligible(constraints) if slots_in(room.nodes.free[node], request)}
        sizes = Counter[Resources]()
        for (size, own, node), count in self._pods.items():
            if node in nodes or not room.filters.eligible(own).isdisjoint(nodes):
                sizes[size] += count
        if not nodes or request not in sizes:
            return False
        shares = Shares(request, (room.nodes.free[node] for node in nodes), sizes)
        return sum(shares.of(size) * count for size, count in sizes.items()) <= shares.supply

    @cached_property
    def _room(self) -> Room:
        return Room(self._now)

    @cached_property
    def _pods(self) -> Counter[tuple[Resources, Constraints, str]]:
        """All pods but those of the services that run. The node is named only if the constraints do not allow it."""
        now, found = self._now, Counter[tuple[Resources, Constraints, str]]()
        for pod in (pod for name in now.pods.keys() - now.staying for pod in now.pods[name]):
            found[
                pod.resources,
                pod.constraints,
                "" if pod.node in self._room.filters.eligible(pod.constraints) else pod.node,
            ] += 1
        for group in (group for app in now.left.values() for group in app.task_groups):
            found[group.pod_resource, group.constraints, ""] += group.max_pods
        return found

    @cached_property
    def anti_affinity(self) -> set[PodAffinityTerm]:
        """The terms of all bound and waiting pods."""
        cluster = self._now.cluster
        owners: list[TaskGroup | RunningPod] = [*cluster.running, *cluster.foreign]
        owners += [group for app in cluster.applications for group in app.task_groups]
        return {term for each in owners for term in each.neighbours.anti_affinity}
