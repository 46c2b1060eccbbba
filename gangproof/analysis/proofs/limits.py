"""When the maximum of a queue or user, or its number of applications, stops a pod in a state at rest."""

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import cache

from ortools.sat.python.cp_model import IntVar, LinearExpr

from gangproof.analysis.proofs.occupancy import Occupancy
from gangproof.analysis.proofs.program import Number, Terms, weighted
from gangproof.analysis.proofs.remaining import Pods
from gangproof.analysis.verification.quotas import Quota
from reference.cluster import Resources, RunningPod


class Limits:
    """Adds that no enforced limit is exceeded, unless the snapshot exceeds it already."""

    def __init__(self, state: Occupancy) -> None:
        self._state, self._program, self._rules = state, state.program, state.remaining.rules
        self._members: defaultdict[Quota, list[tuple[Resources, Number, int]]] = defaultdict(list)
        """The size, number and highest number of the pods that are not fixed."""
        self._fixed, self._bound = (
            self._by_quota(state.room.fixed),
            self._by_quota(state.room.inventory.cluster.running),
        )
        self._transient = {pod.name for pod in state.remaining.transient}
        self._applications: defaultdict[Quota, dict[str, None]] = defaultdict(dict)
        self._holdings: defaultdict[str, list[tuple[Number, int]]] = defaultdict(list)
        self._presence: defaultdict[str, list[IntVar]] = defaultdict(list)
        for work in state.remaining.work:
            for each in work.pods:
                self._note(each.limits, each.shape.request, state.held[each], each.count, each.application)
                self._presence[each.application].append(state.present[work])
        for pod, present in state.bound:
            self._note(self._rules.limits(pod.queue, pod.user), pod.resources, present, 1, pod.application)
            self._presence[pod.application].append(present)
        self._used, self._holds, self.is_counted = cache(self._new_used), cache(self._new_holds), cache(self._new_count)
        self._lacks_room, self._is_full = cache(self._new_lacks_room), cache(self._new_is_full)
        for quota in list(self._members):
            for resource in quota.maximum:
                self._used(quota, resource)
            if quota.applications is not None:
                self._is_full(quota)

    def _by_quota(self, pods: Iterable[RunningPod]) -> defaultdict[Quota, list[RunningPod]]:
        found, limits = defaultdict[Quota, list[RunningPod]](list), cache(self._rules.limits)
        for pod in pods:
            for quota in limits(pod.queue, pod.user):
                found[quota].append(pod)
        return found

    def _note(self, limits: Iterable[Quota], size: Resources, count: Number, most: int, application: str) -> None:
        self._holdings[application].append((count, most))
        for quota in limits:
            self._members[quota].append((size, count, most))
            if application:
                self._applications[quota][application] = None

    def stops(self, pods: Pods) -> IntVar:
        """Return a literal that is true only if a limit refuses one more of these pods."""
        gates = (self._is_shut(quota, pods.application) for quota in pods.limits if quota.applications is not None)
        return self._program.any_of([self._lacks_room(pods.limits, pods.shape.request), *gates])

    def stops_all(self, own: Sequence[Pods]) -> list[IntVar]:
        """Return literals, one of which is true if a maximum has no room for all that these pods are short of."""
        found = []
        for quota in dict.fromkeys(quota for each in own for quota in each.limits):
            for name in quota.maximum:
                asked = [(e.shape.request.amount(name), self._state.short[e]) for e in own if quota in e.limits]
                if any(amount for amount, _ in asked):
                    found.append(self._exceeds(quota, name, asked, 0))
        return found

    # Maxima

    def _new_lacks_room(self, limits: tuple[Quota, ...], size: Resources) -> IntVar:
        pairs = ((quota, name) for quota in limits for name in quota.maximum if size.amount(name) > 0)
        return self._program.any_of(self._exceeds(quota, name, (), size[name]) for quota, name in pairs)

    def _exceeds(self, quota: Quota, resource: str, asked: Terms, more: int) -> IntVar:
        if (usage := self._used(quota, resource)) is None:
            return self._program.never
        used, step, left = usage
        wanted = weighted([(1, used), *((amount // step, count) for amount, count in asked)])
        return self._program.all_of([wanted > (left - more) // step])

    def _new_used(self, quota: Quota, resource: str) -> tuple[LinearExpr, int, int] | None:
        """Return the usage, its unit and what the fixed pods leave. None if there is room for all pods at once."""
        members = [(size[resource], n, top) for size, n, top in self._members[quota] if size.amount(resource) > 0]
        limit, fixed = quota.maximum[resource], self._fixed[quota]
        left = limit - sum(pod.resources.amount(resource) for pod in fixed)
        if not members or (most := sum(amount * count for amount, _, count in members)) <= left:
            return None
        if self._rules.enforces(quota.queue, resource):
            lasting = sum(pod.resources.amount(resource) for pod in fixed if pod.name not in self._transient)
            most = min(most, max(limit, sum(pod.resources.amount(resource) for pod in self._bound[quota])) - lasting)
        step = math.gcd(*(amount for amount, _, _ in members))
        used = self._program.total([(amount // step, count) for amount, count, _ in members], most // step)
        return used, step, left

    # Applications

    def _new_holds(self, application: str) -> IntVar:
        holds, model, own = self._program.flag(), self._program.model, self._holdings[application]
        model.add(holds <= sum(count for count, _ in own))
        for count, most in own:
            model.add(count <= most * holds)
        return holds

    def _new_count(self, application: str) -> IntVar:
        """An application takes a place in its queues from its first pod or reservation on."""
        counted, model = self._program.flag(), self._program.model
        model.add(self._holds(application) <= counted)
        model.add(counted <= sum(self._presence[application]))
        return counted

    def _place(self, quota: Quota, application: str) -> IntVar:
        """A reservation does not count among the applications of a user."""
        return self._holds(application) if quota.whose else self.is_counted(application)

    def _new_is_full(self, quota: Quota) -> IntVar:
        assert quota.applications is not None
        if quota in self._state.room.overrun:
            return self._program.flag()
        fixed = {pod.application for pod in self._fixed[quota]} - {""}
        lasting = {pod.application for pod in self._fixed[quota] if pod.name not in self._transient} - {""}
        places = {name: self._place(quota, name) for name in self._applications[quota] if name not in lasting}
        self._program.model.add(sum(places.values()) + len(lasting) <= quota.applications)
        others = (place for name, place in places.items() if name not in fixed)
        return self._program.all_of([sum(others) + len(fixed) >= quota.applications])

    def _is_shut(self, quota: Quota, application: str) -> IntVar:
        return self._program.all_of([self._is_full(quota) == 1, self._place(quota, application) == 0])
