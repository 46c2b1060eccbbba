"""Nominate a Workload: choose its flavors, its size and, if it does not fit yet, its victims."""

import bisect
import enum
import functools
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from reference.cluster import Reason, Resources, total
from reference.cluster.flavor_quota import FlavorResource, usage_of
from reference.cluster.flavors import flavor_groups
from reference.cluster.settings.kueue import KueueChange, PodSet, PodSetAssignment, PreemptionPolicy, ResourceGroup
from reference.schedulers.kueue.preemption import Preemption
from reference.schedulers.kueue.state import State, WorkloadState


class Mode(enum.IntEnum):
    """How a request can be met, worst first."""

    NO_FIT = 0
    NO_VICTIMS = 1
    PREEMPT = 2
    RECLAIM = 3
    FIT = 4


class _Fit(NamedTuple):
    mode: Mode
    borrowing: int = 0
    """The height of the cohort that lends the quota, or 0."""


class Shortage(NamedTuple):
    """Quota that a Workload needs and that is not available."""

    key: FlavorResource
    needed: int
    available: int


@dataclass(slots=True)
class Nomination:
    """The outcome of one attempt. ``admission`` is empty if even preemption could not help."""

    admission: tuple[PodSetAssignment, ...] = ()
    usage: Counter[FlavorResource] = field(default_factory=Counter)
    borrowing: int = 0
    contested: set[FlavorResource] = field(default_factory=set)
    victims: list[WorkloadState] = field(default_factory=list)
    next_flavor: dict[tuple[str, ResourceGroup], int] = field(default_factory=dict)
    shortages: list[Shortage] = field(default_factory=list)
    mismatches: list[str] = field(default_factory=list)
    passed_over: list[str] = field(default_factory=list, kw_only=True)
    """The flavors that have enough free quota, but rank below one that does not."""
    uncovered: str = ""
    no_domain: Reason | None = None

    @property
    def is_viable(self) -> bool:
        """Whether the Workload fits, now or once its victims are gone."""
        return bool(self.admission and (self.victims or not self.contested))


class Nominator:
    """Evaluates one Workload against the current usage. ``keep`` restricts it to the flavors of an earlier attempt."""

    def __init__(self, state: State, workload: WorkloadState, keep: Sequence[PodSetAssignment] = ()) -> None:
        self.state, self.workload, self.queue = state, workload, workload.queue
        self._keep = {(each.name, flavor) for each in keep for _, flavor in each.flavors}

    def nominate(self) -> Nomination:
        """Try the full size, then bisect for the largest partial admission."""
        pod_sets = self.workload.spec.pod_sets
        if not (slack := sum(each.count - each.min_count for each in pod_sets)):
            return self.attempt({each.name: each.count for each in pod_sets})

        @functools.cache
        def reduced(by: int) -> Nomination:
            return self.attempt({s.name: s.count - (s.count - s.min_count) * by // slack for s in pod_sets})

        if reduced(0).is_viable:
            return reduced(0)
        least = bisect.bisect_left(range(slack + 1), True, key=lambda by: reduced(by).is_viable)
        return reduced(least if least <= slack else 0)

    def attempt(self, counts: Mapping[str, int]) -> Nomination:
        """Evaluate the Workload with ``counts`` pods in each pod set."""
        result, spec = Nomination(), self.queue.spec
        assigned: dict[str, PodSetAssignment] = {}
        for pod_sets in flavor_groups(self.workload.spec.pod_sets):
            asks = {s.name: Resources(self.state.flavors.charged(spec, s.request)) * counts[s.name] for s in pod_sets}
            flavors = self._flavors(result, pod_sets, total(asks.values()))
            if flavors is None:
                return result
            for name, ask in asks.items():
                own = tuple((resource, flavors[resource]) for resource in ask if resource in flavors)
                assigned[name] = PodSetAssignment(name, counts[name], own, ask)
            result.usage = usage_of(assigned.values())
        result.admission = tuple(assigned[each.name] for each in self.workload.spec.pod_sets)
        if any(map(self.state.topologies.covers, result.admission)):
            self._find_domains(result)
        elif result.contested:
            result.victims = Preemption(self.state, self.workload, +result.usage, result.contested).victims()
        return result

    def _find_domains(self, result: Nomination) -> None:
        topologies = self.state.topologies
        search = functools.partial(topologies.assign, self.workload.spec, result.admission)
        if not result.contested:
            if not isinstance(found := search(), Reason):
                result.admission = found
                return
            result.no_domain = found
        if not isinstance(found := search(if_empty=True), Reason):
            result.contested.update(usage_of(filter(topologies.covers, result.admission)))
            result.victims = Preemption(
                self.state, self.workload, +result.usage, result.contested, lambda: not isinstance(search(), Reason)
            ).victims()
            with self.state.without(result.victims):
                found = search() if result.victims else found
        if isinstance(found, Reason):
            result.admission, result.no_domain = (), found
        else:
            result.admission = found

    def _flavors(self, result: Nomination, pod_sets: list[PodSet], ask: Resources) -> dict[str, str] | None:
        """Return the flavor of each resource, or None if one has none."""
        groups = self.queue.spec.resource_groups
        for resource, amount in ask.items():
            if amount and not any(resource in group.resources for group in groups):
                result.uncovered = resource
                return None
        fits: dict[FlavorResource, _Fit] = {}
        resume = {}
        for group in groups:
            if amounts := {name: ask[name] for name in group.resources if name in ask}:
                found, index = self._search(result, pod_sets, group, amounts)
                if not found:
                    return None
                fits |= found
                if index < len(group.flavors):
                    resume[pod_sets[0].name, group] = index
        result.next_flavor |= resume
        result.borrowing = max([result.borrowing, *(fit.borrowing for fit in fits.values())])
        result.contested.update(key for key, fit in fits.items() if fit.mode is not Mode.FIT)
        return {resource: flavor for flavor, resource in fits}

    def _search(
        self, result: Nomination, pod_sets: list[PodSet], group: ResourceGroup, amounts: Mapping[str, int]
    ) -> tuple[dict[FlavorResource, _Fit], int]:
        """Return the best flavor under ``flavorFungibility``, and the index of the first flavor that was not tried."""
        spec = self.queue.spec
        best, chosen = _Fit(Mode.NO_FIT), {}
        shortages, mismatches, fitting = list[Shortage](), list[str](), list[str]()
        resume = {} if self._keep else self.workload.next_flavor
        index = resume.get((pod_sets[0].name, group), 0) if resume else 0
        for quota in group.flavors[index:]:
            index += 1
            if self._keep and not any((each.name, quota.flavor) in self._keep for each in pod_sets):
                continue
            if why := [text for s in pod_sets if (text := self.state.flavors.mismatch(spec, group, quota.flavor, s))]:
                mismatches.append(why[0])
                continue
            needed = {(quota.flavor, name): n + result.usage[quota.flavor, name] for name, n in amounts.items()}
            fits = {key: self._fit(key, amount) for key, amount in needed.items()}
            short = (key for key, fit in fits.items() if fit.mode is not Mode.FIT)
            shortages += [Shortage(key, needed[key], max(self.queue.available(key), 0)) for key in short]
            worst = self._overall(fits.values())
            if worst.mode is Mode.FIT:
                fitting.append(quota.flavor)
            is_enough = worst.mode >= (Mode.PREEMPT if spec.stop_when_can_preempt else Mode.FIT)
            if is_enough and (spec.stop_when_can_borrow or not worst.borrowing):
                best, chosen = worst, fits
                break
            if self._preference(worst) > self._preference(best):
                best, chosen = worst, fits
        if best.mode is Mode.FIT:
            # Kueue then takes every resource as fitting; the cycle checks the quota again before it admits
            return {key: fit._replace(mode=Mode.FIT) for key, fit in chosen.items()}, index
        result.shortages += shortages
        result.mismatches += mismatches
        result.passed_over += fitting
        return chosen, index

    def _overall(self, fits: Collection[_Fit]) -> _Fit:
        """Return how a flavor fits, given how each of its resources does."""
        if KueueChange.COMBINES_BORROWING_AND_PREEMPTION in self.state.settings.changes:
            return _Fit(min(fit.mode for fit in fits), max(fit.borrowing for fit in fits))
        return min(fits, key=self._preference)

    def _preference(self, fit: _Fit) -> tuple[int, ...]:
        if fit.mode is Mode.NO_FIT:
            return ()
        if not self.queue.spec.prefer_preemption:
            return fit.mode, -fit.borrowing
        is_viable = self.state.settings.prefers_viable_flavors and fit.mode is not Mode.NO_VICTIMS
        return is_viable, -fit.borrowing, fit.mode

    def _fit(self, key: FlavorResource, amount: int) -> _Fit:
        queue, spec = self.queue, self.queue.spec
        lender = queue.lender(key, amount)
        if queue.fits({key: amount}):
            return _Fit(Mode.FIT, lender.height)
        preempts_to_borrow = spec.borrow_within_cohort is not PreemptionPolicy.NEVER or (
            self.state.settings.fair_sharing and spec.reclaim_within_cohort is not PreemptionPolicy.NEVER
        )
        may_preempt = bool(amount <= queue.nominal[key] or lender.parent or preempts_to_borrow)
        may_try_own_queue = (
            KueueChange.PREEMPTS_IN_QUEUE_TO_BORROW in self.state.settings.changes
            and spec.within_cluster_queue is not PreemptionPolicy.NEVER
        )
        if amount > queue.capacity(key) or not (may_preempt or may_try_own_queue):
            return _Fit(Mode.NO_FIT)
        victims = Preemption(self.state, self.workload, {key: amount}, [key]).victims()
        if not victims:
            return _Fit(Mode.NO_VICTIMS, lender.height) if may_preempt else _Fit(Mode.NO_FIT)
        with self.state.without(victims):
            mode = Mode.PREEMPT if any(each.queue is queue for each in victims) else Mode.RECLAIM
            return _Fit(mode, queue.lender(key, amount).height)
