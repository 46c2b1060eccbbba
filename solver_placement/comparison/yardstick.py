"""Measures a policy against the optimum of the same question: the same objectives and the same evictions."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Any

from reference.cluster import Cluster, Placement, Queue, Reason, ReasonCode, Resources
from reference.cluster.flavor_quota import needs_flavors
from reference.validate import validate
from reference.validate.evictions import after_evictions
from solver_placement.answer import Phase, Solution
from solver_placement.classes.launches import Offer
from solver_placement.comparison.scarce_resource import started_by
from solver_placement.objectives.amount import counted_resource, with_resource
from solver_placement.objectives.names import DEFAULT
from solver_placement.reservations import with_reservations
from solver_placement.solve import solve


def fair_objectives(cluster: Cluster, *others: Cluster) -> tuple[str, ...]:
    """Return the objectives that the inputs ask for: priorities first, if the gangs of one differ in priority."""
    has_priorities = any(len({app.priority for app in each.applications}) > 1 for each in (cluster, *others))
    return ("priority", "nodes") if has_priorities else DEFAULT


def decisive(objectives: Sequence[str]) -> tuple[str, ...]:
    """Return the objectives that a policy is measured by. A final ``nodes`` only breaks the solver's ties."""
    return tuple(objectives[:-1] if len(objectives) > 1 and objectives[-1] == "nodes" else objectives)


def is_refusal(why: str) -> bool:
    """Return whether the queue refuses the gang whatever its size."""
    reason = Reason.of(why)
    is_rejected = reason.code is ReasonCode.REJECTED and reason.details.keys() == {"queue"}
    return is_rejected or reason.code is ReasonCode.QUEUE_CLOSED


def with_guarantees(cluster: Cluster) -> Cluster:
    """Lower each maximum by what Volcano keeps for other queues, so that the solver has the same limits."""
    if cluster.system != "volcano" or not any(queue.guaranteed for queue in cluster.queues):
        return cluster
    from reference.schedulers.volcano.capabilities import capabilities  # other systems need not load Volcano

    limits = capabilities(cluster)
    promised = {name for queue in cluster.queues for name in queue.guaranteed}

    def lowered(queue: Queue) -> Queue:
        own = {name: limit for name, limit in limits.get(queue.name, {}).items() if name in promised}
        return replace(queue, maximum=Resources({**queue.maximum, **own}))

    return replace(cluster, queues=cluster.queues.map(lowered))


@dataclass(frozen=True, slots=True)
class Standing:
    """The decisive phases, with the values of the ``policy`` and those of the ``best`` placement found."""

    policy: tuple[Phase, ...] = ()
    best: tuple[Phase, ...] = ()

    @property
    def open_phase(self) -> Phase | None:
        """The first phase in which the policy is not at the bound."""
        return next((phase for phase in self.policy if not phase.proven), None)

    @property
    def gap(self) -> Fraction:
        """The policy's gap in ``open_phase``. Later phases are not comparable."""
        return self.open_phase.gap if self.open_phase else Fraction(0)

    @property
    def falls_short(self) -> bool:
        """Whether a better placement was found."""
        return [each.sign * each.value for each in self.policy] < [each.sign * each.value for each in self.best]

    @property
    def proven(self) -> bool:
        """Whether the best placement found is optimal in the decisive phases."""
        return all(phase.proven for phase in self.best)


@dataclass(frozen=True, slots=True)
class ObjectiveGap:
    """One objective: the policy's ``value``, that of the ``best`` placement found, and the solver's ``bound``.

    The bound assumes the best values of the earlier objectives. A policy that has other values there has no ``gap``.
    """

    name: str
    value: int
    best: int
    bound: int
    gap: Fraction | None


class Yardstick:
    """The question that a valid ``placement`` answers.

    The solver gets the room that its evictions free, and must admit the gangs for which they were made. Quota that
    Kueue reserves for gangs that the solver cannot place (gated ones, and victims that start again) stays reserved.
    Gangs that their queue does not accept stay out, and Volcano's guarantees lower the maxima of the other queues.
    """

    def __init__(
        self,
        cluster: Cluster,
        placement: Placement,
        objectives: Sequence[str],
        *,
        required: frozenset[str] = frozenset(),
    ) -> None:
        self.snapshot = cluster
        self.placement = placement
        self.objectives = with_resource(objectives, cluster)
        placeable = {app.name for app in cluster.applications} - set(placement.released)
        self._refused = {n: why for n, why in placement.pending.items() if n in placeable and is_refusal(why)}
        if self._refused:
            cluster = replace(
                cluster, applications=tuple(a for a in cluster.applications if a.name not in self._refused)
            )
        limited = with_guarantees(cluster)
        if is_limited := limited is not cluster and not validate(limited, self._without_refused(placement)):
            cluster = limited
        self._reserved = tuple(each for each in placement.flavors if each.application not in placeable)
        if placement.evictions and not (placement.flavors or placement.released or needs_flavors(cluster)):
            # A policy without reservations frees quota pod by pod, as the queue tree does.
            cluster = replace(cluster, settings=replace(cluster.settings, kueue=None))
        self.cluster = with_reservations(after_evictions(cluster, placement), self._reserved, placement.released)
        self.required = required | {each.preemptor for each in placement.evictions} & set(placement.admitted)
        """The gangs that the optimum must admit."""
        self.key = (
            placement.evictions,
            placement.released,
            self.required,
            self._reserved,
            (*self._refused,),
            is_limited,
        )
        """Equal for placements that answer the same question."""
        admitted = set(placement.admitted)
        flavors = tuple(each for each in placement.flavors if each.application in admitted)
        start = replace(self._without_refused(placement), evictions=(), partial=(), flavors=flavors, released=())
        self.start = None if (placement.evictions or placement.partial) and validate(self.cluster, start) else start
        """None if the placement needs a victim or an incomplete gang as the target of a pod affinity."""

    def _without_refused(self, placement: Placement) -> Placement:
        return replace(placement, pending={n: why for n, why in placement.pending.items() if n not in self._refused})

    def solve(self, others: Iterable[Yardstick] = (), **options: Any) -> Solution:
        """Solve the question, starting from this placement and from those ``others`` that answer it too."""
        starts = [each.start for each in dict.fromkeys((self, *others)) if each.key == self.key and each.start]
        # The plain question has faster methods than the general one.
        names = DEFAULT if self.objectives == DEFAULT[:1] else self.objectives
        options["fewest_nodes"] = names == self.objectives
        best = solve(self.cluster, starts=starts, objectives=names, first=self.required, **options)
        evicting = replace(best.placement, evictions=self.placement.evictions, released=self.placement.released)
        flavors = tuple(sorted((*evicting.flavors, *self._reserved)))
        return replace(
            best,
            placement=replace(evicting, flavors=flavors, pending={**evicting.pending, **self._refused}),
            cluster=self.snapshot,
        )

    def standing(self, best: Solution) -> Standing:
        """Compare the placement with a result of ``solve``."""
        values = [value for name in decisive(self.objectives) for value in self._values(name)]
        own = tuple(replace(phase, value=value) for phase, value in zip(best.phases, values, strict=False))
        return Standing(own, best.phases[: len(own)])

    def objective_gaps(self, best: Solution) -> tuple[ObjectiveGap, ...]:
        """Like ``standing``, for every objective, including a final ``nodes``."""
        values = [value for name in self.objectives for value in self._values(name)]
        found: list[ObjectiveGap] = []
        for phase, value in zip(best.phases, values, strict=False):
            is_comparable = all(earlier.value == earlier.best for earlier in found)
            gap = replace(phase, value=value).gap if is_comparable else None
            found.append(ObjectiveGap(phase.name, value, phase.value, phase.bound, gap))
        return tuple(found)

    def _values(self, name: str) -> list[int]:
        apps, admitted = self.cluster.applications, set(self.placement.admitted)
        weights = dict.fromkeys(sorted({app.priority for app in apps}, reverse=True), 0)
        for app in apps:
            weights[app.priority] += max(app.weight, 0) if app.name in admitted else 0
        if name in ("admission", "priority"):
            return [sum(weights.values())] if name == "admission" else list(weights.values())
        if resource := counted_resource(name):
            barred = {app.name for app in apps if app.weight < 0}  # the solver never admits these
            cells = tuple(cell for cell in self.placement.assignments if cell.application not in barred)
            return [started_by(self.cluster, Placement(cells, ()), resource)]
        if name == "moves":  # a packing would not show that two equal pods have changed places
            return [len(self.placement.moves)]
        if name == "nodes" and "moves" not in self.objectives:
            return [self.placement.nodes_used()]
        from solver_placement.classes.question import Question
        from solver_placement.objectives.names import goals_of

        question = Question(Offer(self.cluster), self.objectives)
        packing = question.pack(self.placement)
        return [goal.value(packing) for goal in goals_of(name, question)]
