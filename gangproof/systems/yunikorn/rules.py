"""What the proofs may assume about YuniKorn."""

from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Final, NamedTuple

from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.quotas import Quotas
from gangproof.analysis.verification.results import Question
from gangproof.analysis.verification.rules import Rules
from reference.cluster import NOTHING, Application, Caveat, GangStyle, Resources, SortPolicy
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, PreemptionPolicy, YuniKornSettings

_TIMEOUTS: Final = {
    Question.NEVER_STARTS: (GangStyle.HARD, "fail"),
    Question.BELOW_MINIMUM: (GangStyle.SOFT, "start below the minimum"),
}


class Victim(NamedTuple):
    """A bound pod, as far as YuniKorn's preemption looks at it."""

    queue: str
    priority: int
    size: Resources


class YuniKornRules(Rules):
    """A pod within its queue's guarantee evicts pods of other queues that are above theirs."""

    is_atomic = False
    reserves_nodes = True

    def __init__(self, inventory: Inventory) -> None:
        super().__init__(inventory)
        self._settings = inventory.cluster.settings.yunikorn or YuniKornSettings()
        self._properties, self._pinned = dict(self._settings.queues), dict(self._settings.required_nodes)
        self._paths = {queue.name: inventory.cluster.queues.path(queue.name) for queue in inventory.cluster.queues}
        self._quotas = Quotas(inventory.cluster)
        self._overrun = self._quotas.overrun()
        self._shifts = any(each.priority_offset or each.priority_fence for each in self._properties.values())

    def evicts(self) -> bool:
        queues = self.inventory.cluster.queues
        has_victims = any(self._policy(each.name) is not PreemptionPolicy.DISABLED for each in queues.leaves())
        preempts = self._settings.preemption and has_victims and any(not q.guaranteed.is_zero() for q in queues)
        return preempts or any(name in self._pinned for name in self.inventory.left)

    def has_fixed_limits(self) -> bool:
        return not self._settings.undersized

    def coupled(self) -> set[str]:
        return set()

    def places_singly(self, name: str) -> bool:
        """A placeholder that is too small is released, and its pod then competes on its own."""
        return super().places_singly(name) or any(each.gang == name for each in self._settings.undersized)

    def assumptions(self, question: Question) -> Iterator[Caveat]:
        """No timeout passes in the model while other work is sure to finish."""
        if question not in _TIMEOUTS:
            return
        now, (style, effect) = self.inventory, _TIMEOUTS[question]
        timed = (n for n, app in now.waiting.items() if app.style is style and (app.members > 1 or n in now.pods))
        if names := [n for n in timed if self.has_timer(n) and not self.rejects(n) and n in self.contended]:
            text = f"{listed(names)} may {effect} if other gangs hold the room beyond the placeholder timeout"
            yield Caveat("placeholderTimeoutInSeconds", text)

    def is_regular(self, app: Application) -> bool:
        """A queue that sorts its applications fairly rejects gangs."""
        is_rejected = app.is_gang and self._paths[app.queue][-1].sort_policy is SortPolicy.FAIR
        return super().is_regular(app) and not is_rejected

    def rejects(self, name: str) -> bool:
        app = self.inventory.left[name]
        if name in self.inventory.pods or not self.has_timer(name) or self._settings.undersized:
            return False
        path = self._paths[app.queue]
        is_too_large = not all(app.placeholder_ask.fits_in_limit(queue.maximum) for queue in path[1:])
        return is_too_large or path[-1].sort_policy is SortPolicy.FAIR

    def has_timer(self, name: str) -> bool:
        pods = self.inventory.pods.get(name, ())
        reserves = self.inventory.left[name].is_gang and name not in self._settings.without_placeholders
        return reserves and all(pod.is_placeholder for pod in pods)

    def threatens(self, preemptor: Application, victim: str) -> bool:
        app = self.inventory.definition(victim)
        shared = set(self._quotas.of(app.queue, app.user)) & set(self._quotas.of(preemptor.queue, preemptor.user))
        if any(quota.applications == 1 for quota in shared - self._overrun):
            return False  # an application that may not start does not preempt
        sizes = {group.pod_resource for group in app.task_groups} | {
            p.resources for p in self.inventory.pods.get(victim, ())
        }
        lowest, asks = min(self.priorities(victim)), {group.pod_resource for group in preemptor.task_groups}
        return any(self.may_evict(preemptor, ask, Victim(app.queue, lowest, size)) for ask in asks for size in sizes)

    def may_displace(self, preemptor: Application, owner: str) -> bool:
        pods = self.inventory.pods.get(owner)
        leaf = pods[0].queue if pods else self.inventory.left[owner].queue
        is_safe = leaf == preemptor.queue or (leaf in self._protected and not preemptor.queue.startswith(leaf))
        return (preemptor.name in self._pinned or not is_safe) and self.threatens(preemptor, owner)

    @cached_property
    def _protected(self) -> set[str]:
        """The queues whose whole demand is within their guarantee, and within those above them."""
        return {
            name
            for name, path in self._paths.items()
            if not path[-1].guaranteed.is_zero() and all(self.demand[q.name].fits_in_limit(q.guaranteed) for q in path)
        }

    def may_evict(
        self, preemptor: Application, ask: Resources, victim: Victim, usage: Mapping[str, Resources] | None = None
    ) -> bool:
        """Return whether a pod of ``preemptor`` may evict ``victim``, at this ``usage`` of the queues or at any."""
        leaf, priority, size = victim
        if preemptor.name in self._pinned:
            return True
        own, other = self._paths.get(preemptor.queue, ()), self._paths.get(leaf, ())
        if not (self._settings.preemption and preemptor.can_preempt and own and other) or leaf == preemptor.queue:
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
        if not usage:
            return leaf not in self._protected
        return not all(usage[queue.name].fits_in_limit(queue.guaranteed) for queue in other)

    def _policy(self, queue: str) -> PreemptionPolicy:
        return self._properties.get(queue, DEFAULT_PROPERTIES).preemption_policy
