"""What the proofs may assume about kube-scheduler."""

from collections.abc import Callable, Iterator
from functools import cache, cached_property

from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.node_supply import UNLIMITED
from gangproof.analysis.verification.results import Question
from gangproof.analysis.verification.rules import Rules
from gangproof.systems.kubernetes.terminating import replaces_pods_at_once
from reference.cluster import Application, Caveat, PodAffinityTerm
from reference.cluster.edits import is_expected_to_finish, is_long_running
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.dynamics.workloads import launchers
from reference.framework.neighbourhood import selects


class KubernetesRules(Rules):
    """kube-scheduler evicts single pods of a lower priority, unless their group has ``disruptionMode: all``."""

    evicts_outside_queues = True

    def __init__(self, inventory: Inventory) -> None:
        super().__init__(inventory)
        settings = inventory.cluster.settings.kubernetes or KubernetesSettings()
        self._profile = settings.profile
        self._priority_of: Callable[[str], int] = cache(lambda owner: min(self.priorities(owner)))
        self._together = {each.gang: set(each.task_groups) for each in settings.disruption_groups}

    def evicts(self) -> bool:
        return self._profile.pods_preempt or self._profile.groups_preempt

    def may_evict_priority(self, priority: int) -> bool:
        return self.evicts() and priority < self._highest and bool(self.contended)

    @cached_property
    def _highest(self) -> int:
        return max((app.priority for app in self.inventory.left.values() if app.can_preempt), default=-UNLIMITED)

    def evictions_end(self) -> bool:
        """Each eviction replaces pods with ones of a higher priority, which cannot go on for ever."""
        return super().evictions_end() or not any(map(self.may_reserve, self.inventory.left))

    def evicts_all_lower_priorities(self) -> bool:
        """It does not evict to free quota."""
        has_quotas = any(q.maximum or q.max_applications or q.limits for q in self.inventory.cluster.queues)
        return self._profile.pods_preempt and self._profile.groups_preempt and self.evictions_end() and not has_quotas

    def has_fixed_limits(self) -> bool:
        return True

    def coupled(self) -> set[str]:
        return set()

    def gap(self) -> Caveat | None:
        """Batch gangs that evict batch pods only make others wait longer, because they start whole and end."""
        now = self.inventory
        pods = (*now.cluster.running, *now.cluster.foreign)
        staying = [
            pod.priority for pod in pods if not is_expected_to_finish(pod) and (pod.queue == "" or is_long_running(pod))
        ]
        staying += [now.left[name].priority for name in now.coming]
        lasting = [
            app.priority
            for name, app in now.left.items()
            if app.can_preempt and (name in now.services or (not app.is_gang and now.gangs[name].minimum > 1))
        ]
        victims = [*(pod.priority for pod in now.cluster.running), *(app.priority for app in now.left.values())]
        is_open = min(staying, default=self._highest) < self._highest or (lasting and min(victims) < max(lasting))
        return super().gap() if is_open else None

    def assumptions(self, question: Question) -> Iterator[Caveat]:
        whole = (name for name in self._together if question is Question.BELOW_MINIMUM and name in self.inventory.pods)
        if names := [name for name in whole if self.may_evict_priority(min(self.priorities(name)))]:
            text = f"if {listed(names, 'is', 'are')} evicted, the old pods are assumed to end together and in time"
            yield Caveat("terminating pods", f"{text}; otherwise a new pod can be bound in the room of the first")

    def may_reserve(self, name: str) -> bool:
        """A group stays nominated for a node where only the anti-affinity of a lower-priority pod keeps it out."""
        app = self.inventory.left[name]
        return self.evicts() and any(
            priority < app.priority and selects(term.selector, group.neighbours)
            for priority, term in self._lasting_terms
            for group in app.task_groups
        )

    @cached_property
    def _lasting_terms(self) -> set[tuple[int, PodAffinityTerm]]:
        now = self.inventory
        pods = [*now.cluster.foreign, *(pod for name in (*now.holders, *now.staying) for pod in now.pods[name])]
        owners = [(pod.priority, pod.neighbours) for pod in pods]
        apps = (now.left[name] for name in (*now.holders, *now.coming))
        owners += [(app.priority, group.neighbours) for app in apps for group in app.task_groups]
        return {(priority, term) for priority, own in owners for term in own.anti_affinity}

    def threatens(self, preemptor: Application, victim: str) -> bool:
        return preemptor.can_preempt and preemptor.priority > self._divisible.get(victim, preemptor.priority)

    def may_displace(self, preemptor: Application, owner: str) -> bool:
        return preemptor.can_preempt and preemptor.priority > self._priority_of(owner)

    def is_divisible(self, name: str) -> bool:
        return name in self._divisible and super().is_divisible(name)

    @cached_property
    def _divisible(self) -> dict[str, int]:
        """The priority of each gang that an eviction can leave with a part of its pods."""
        found = {}
        for name, gang in self.inventory.gangs.items():
            groups = gang.definition.task_groups
            # Terminating pods count towards the minimum, so a further pod can be bound just as the others are evicted.
            grows = name in self.inventory.left and gang.minimum < sum(g.max_pods for g in groups) - len(
                launchers(gang)
            )
            is_together = self._together.get(name) == {group.name for group in groups}
            if not is_together or (gang.minimum > 1 and (grows or replaces_pods_at_once(gang))):
                found[name] = gang.definition.priority
        return found
