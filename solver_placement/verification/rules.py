"""What the proofs may assume about kube-scheduler and YuniKorn. Every answer errs on the side of "it can happen"."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from reference.cluster import NOTHING, Application, PodAffinityTerm, Resources, total
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, PreemptionPolicy, YuniKornSettings
from reference.framework.neighbourhood import selects
from solver_placement.verification.bounds import Claim, Room
from solver_placement.verification.inventory import Inventory
from solver_placement.verification.quotas import Quotas


class Rules:
    """The rules of a scheduler that enforces every quota and has no admission step."""

    is_atomic = True
    """Whether it binds a gang's minimum all at once."""
    picks_victims_at_random = False

    def __init__(self, inventory: Inventory) -> None:
        self.inventory = inventory

    def evicts(self) -> bool:
        """Return whether the configuration lets an eviction take a gang below its minimum."""
        raise NotImplementedError

    def threatens(self, preemptor: Application, victim: str) -> bool:
        """Return whether ``preemptor``, if it has to wait, may take the gang ``victim`` below its minimum."""
        raise NotImplementedError

    def enforces(self, queue: str, resource: str) -> bool:
        """Return whether the scheduler keeps the queue within its maximum."""
        return True

    def is_regular(self, app: Application) -> bool:
        """Return whether the scheduler places the gang whenever nodes and quota have room for each of its pods."""
        return not app.composites

    def may_reserve(self, name: str) -> bool:
        """Return whether a gang that stays pending may keep free room from others."""
        return False

    def short_of_quota(self, room: Room, claims: Sequence[Claim], rivals: Sequence[Claim]) -> set[str]:
        """Return the claims that a quota may stop if only they wait and only ``rivals`` have pods."""
        return room.short_of_quota(claims, rivals)

    def not_admitted(self, names: Collection[str], blocked: Collection[str]) -> set[str]:
        """Return the gangs that may not pass admission while the ``blocked`` ones wait."""
        return set()

    @cached_property
    def contended(self) -> set[str]:
        """The gangs that may have to wait for resources in some run."""
        room, left = Room(self.inventory, busy=True), self.inventory.left
        claims = [room.claim(name) for name in left]
        irregular = {name for name, app in left.items() if not self.is_regular(app)}
        return irregular | room.short_of_nodes(claims, claims) | self._contended_quota(room, claims)

    def _contended_quota(self, room: Room, claims: Sequence[Claim]) -> set[str]:
        return room.short_of_quota(claims, claims)

    @cached_property
    def demand(self) -> dict[str, Resources]:
        """By queue, the sum of all bound and waiting pods in it or below it."""
        cluster = self.inventory.cluster
        sizes: dict[str, list[Resources]] = {}
        for pod in cluster.running:
            sizes.setdefault(pod.queue, []).append(pod.resources)
        for app in cluster.applications:
            sizes.setdefault(app.queue, []).append(full_size(app))
        found = {queue.name: NOTHING for queue in cluster.queues}
        for leaf, own in sizes.items():
            for queue in cluster.queues.path(leaf):
                found[queue.name] += total(own)
        return found

    def threats(self) -> Iterator[tuple[str, str]]:
        """Yield each preemptor and victim for which an eviction below the minimum is not ruled out."""
        now = self.inventory
        present = {name: gang for name, gang in now.gangs.items() if name in now.left or name in now.pods}
        victims = [name for name, gang in present.items() if gang.definition.is_gang and self._can_break(name)]
        for app in now.left.values() if victims and self.evicts() else ():
            if app.name in self.contended:
                yield from ((app.name, victim) for victim in victims if self.threatens(app, victim))

    def _can_break(self, name: str) -> bool:
        gang = self.inventory.gangs[name]
        return gang.minimum > 1 or len(gang.definition.task_groups) > 1

    def priorities(self, name: str) -> list[int]:
        """Return the priorities of a gang and of its pods."""
        app = self.inventory.gangs[name].definition
        own = (group.priority for group in app.task_groups if group.priority is not None)
        return [app.priority, *own, *(pod.priority for pod in self.inventory.pods.get(name, ()))]


def full_size(app: Application) -> Resources:
    """Return the sum of all pods of a gang, including those above its minimum."""
    return total(group.pod_resource * group.most for group in app.task_groups)


class KubernetesRules(Rules):
    """kube-scheduler evicts single pods of a lower priority, unless their group has ``disruptionMode: all``."""

    def __init__(self, inventory: Inventory) -> None:
        super().__init__(inventory)
        settings = inventory.cluster.settings.kubernetes or KubernetesSettings()
        self._profile = settings.profile
        self._together = {each.gang: set(each.task_groups) for each in settings.disruption_groups}

    def evicts(self) -> bool:
        return self._profile.pods_preempt or self._profile.groups_preempt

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
        app = self.inventory.gangs[victim].definition
        if not preemptor.can_preempt or preemptor.priority <= app.priority:
            return False
        return self._together.get(victim) != {group.name for group in app.task_groups}


class Victim(NamedTuple):
    """A bound pod, as far as YuniKorn's preemption looks at it."""

    queue: str
    priority: int
    size: Resources


class YuniKornRules(Rules):
    """A pod within its queue's guarantee evicts pods of other queues that are above theirs."""

    def __init__(self, inventory: Inventory) -> None:
        super().__init__(inventory)
        self._settings = inventory.cluster.settings.yunikorn or YuniKornSettings()
        self._properties, self._pinned = dict(self._settings.queues), dict(self._settings.required_nodes)
        self._paths = {queue.name: inventory.cluster.queues.path(queue.name) for queue in inventory.cluster.queues}
        self._quotas = Quotas(inventory.cluster)
        self._overrun = self._quotas.overrun()
        self._shifts = any(each.priority_offset or each.priority_fence for each in self._properties.values())

    def evicts(self) -> bool:
        has_guarantee = any(not queue.guaranteed.is_zero() for queue in self.inventory.cluster.queues)
        return (self._settings.preemption and has_guarantee) or any(n in self._pinned for n in self.inventory.left)

    def threatens(self, preemptor: Application, victim: str) -> bool:
        app = self.inventory.gangs[victim].definition
        shared = set(self._quotas.of(app.queue, app.user)) & set(self._quotas.of(preemptor.queue, preemptor.user))
        if any(quota.applications == 1 for quota in shared - self._overrun):
            return False  # an application that may not start does not preempt
        sizes = {group.pod_resource for group in app.task_groups} | {
            p.resources for p in self.inventory.pods.get(victim, ())
        }
        return any(
            self.may_evict(preemptor, group.pod_resource, Victim(app.queue, min(self.priorities(victim)), size))
            for group in preemptor.task_groups
            for size in sizes
        )

    def may_evict(
        self, preemptor: Application, ask: Resources, victim: Victim, usage: Mapping[str, Resources] | None = None
    ) -> bool:
        """Return whether a pod of ``preemptor`` may evict ``victim``, at this ``usage`` of the queues or at any."""
        leaf, priority, size = victim
        if preemptor.name in self._pinned:
            return True
        own, other = self._paths[preemptor.queue], self._paths.get(leaf, ())
        if not (self._settings.preemption and preemptor.can_preempt and other) or leaf == preemptor.queue:
            return False
        if all(queue.guaranteed.is_zero() for queue in own) or self._policy(leaf) is PreemptionPolicy.DISABLED:
            return False
        if any(self._policy(q.name) is PreemptionPolicy.FENCE and not leaf.startswith(q.name + ".") for q in own):
            return False
        if not self._shifts and priority > max(self.priorities(preemptor.name)):
            return False
        guarantee = own[-1].guaranteed
        used = usage[preemptor.queue] if usage else NOTHING
        unused = Resources({name: amount - used.amount(name) for name, amount in guarantee.items()})
        is_covered = ask.fits_in_limit(unused) and size.fits_in_limit(unused)
        if not (is_covered or guarantee.is_zero() or self._settings.undersized):
            return False
        # Upstream ignores the guarantee of a queue whose name is a prefix of the preemptor's.
        if other[-1].guaranteed.is_zero() or preemptor.queue.startswith(leaf):
            return True
        return not all((usage or self.demand)[queue.name].fits_in_limit(queue.guaranteed) for queue in other)

    def _policy(self, queue: str) -> PreemptionPolicy:
        return self._properties.get(queue, DEFAULT_PROPERTIES).preemption_policy
