"""Measures a policy's placement against the optimum of the same question.

A policy may change the question that it answers: it evicts pods, or its queues refuse some gangs outright. Comparing it
with the optimum of the untouched cluster would then be unfair to one side. A ``Baseline`` therefore gives the solver
the cluster as the policy had it. If the policy evicts a pod of 4 GPUs for the gang ``train``, the solver gets those 4
GPUs too, and must also start ``train``.

Objectives are compared in order. The solver has one *phase* for each, or for ``priority`` one for each priority level.
A phase has the value of a placement, and a bound that no placement can beat.
"""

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
    has_priorities = any(len({app.priority for app in given.applications}) > 1 for given in (cluster, *others))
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
        policy = [phase.sign * phase.value for phase in self.policy]
        best = [phase.sign * phase.value for phase in self.best]
        return policy < best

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


class Baseline:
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
        """The cluster as the policy got it."""
        self.placement = placement
        self.objectives = with_resource(objectives, cluster)

        placeable = {app.name for app in cluster.applications} - set(placement.released)
        self._refused = {name: why for name, why in placement.pending.items() if name in placeable and is_refusal(why)}
        if self._refused:
            accepted = tuple(app for app in cluster.applications if app.name not in self._refused)
            cluster = replace(cluster, applications=accepted)
        without_refused = replace(
            placement, pending={name: why for name, why in placement.pending.items() if name not in self._refused}
        )

        # Volcano's guarantees bind the solver only if the policy has kept them too.
        limited = with_guarantees(cluster)
        keeps_guarantees = limited is not cluster and not validate(limited, without_refused)
        if keeps_guarantees:
            cluster = limited

        self._reserved = tuple(quota for quota in placement.flavors if quota.application not in placeable)
        if placement.evictions and not (placement.flavors or placement.released or needs_flavors(cluster)):
            # A policy without reservations frees quota pod by pod, as the queue tree does.
            cluster = replace(cluster, settings=replace(cluster.settings, kueue=None))
        self.cluster = with_reservations(after_evictions(cluster, placement), self._reserved, placement.released)
        """The cluster as the solver gets it."""

        preemptors = {eviction.preemptor for eviction in placement.evictions}
        self.required = required | preemptors.intersection(placement.admitted)
        """The gangs that the optimum must admit."""
        self.key = (
            placement.evictions,
            placement.released,
            self.required,
            self._reserved,
            tuple(self._refused),
            keeps_guarantees,
        )
        """Equal for placements that answer the same question."""
        self.start = _as_start(without_refused, self.cluster)
        """The placement as a solution for ``cluster``, from which the solver starts."""

    def solve(self, others: Iterable[Baseline] = (), **options: Any) -> Solution:
        """Solve the question, starting from this placement and from those ``others`` that answer it too.

        The result is for ``snapshot``: it has the policy's evictions, and its refused gangs are pending.
        """
        baselines = dict.fromkeys((self, *others))
        starts = [baseline.start for baseline in baselines if baseline.key == self.key and baseline.start]
        # Admission alone is asked as the default objectives without their tie-break, which have faster methods.
        is_only_admission = self.objectives == DEFAULT[:1]
        options["fewest_nodes"] = not is_only_admission
        objectives = DEFAULT if is_only_admission else self.objectives
        best = solve(self.cluster, starts=starts, objectives=objectives, first=self.required, **options)
        placement = replace(
            best.placement,
            evictions=self.placement.evictions,
            released=self.placement.released,
            flavors=tuple(sorted((*best.placement.flavors, *self._reserved))),
            pending={**best.placement.pending, **self._refused},
        )
        return replace(best, placement=placement, cluster=self.snapshot)

    def standing(self, best: Solution) -> Standing:
        """Compare the placement with a result of ``solve``."""
        values = [value for name in decisive(self.objectives) for value in self._values(name)]
        own = tuple(replace(phase, value=value) for phase, value in zip(best.phases, values, strict=False))
        return Standing(policy=own, best=best.phases[: len(own)])

    def objective_gaps(self, best: Solution) -> tuple[ObjectiveGap, ...]:
        """Like ``standing``, for every objective, including a final ``nodes``."""
        values = [value for name in self.objectives for value in self._values(name)]
        found: list[ObjectiveGap] = []
        for phase, value in zip(best.phases, values, strict=False):
            is_comparable = all(earlier.value == earlier.best for earlier in found)
            gap = replace(phase, value=value).gap if is_comparable else None
            found.append(ObjectiveGap(name=phase.name, value=value, best=phase.value, bound=phase.bound, gap=gap))
        return tuple(found)

    def _values(self, name: str) -> list[int]:
        """Return the policy's value in each phase of one objective."""
        apps, admitted = self.cluster.applications, set(self.placement.admitted)
        weight_by_priority = dict.fromkeys(sorted({app.priority for app in apps}, reverse=True), 0)
        for app in apps:
            weight_by_priority[app.priority] += max(app.weight, 0) if app.name in admitted else 0
        if name == "admission":
            return [sum(weight_by_priority.values())]
        if name == "priority":
            return list(weight_by_priority.values())
        if resource := counted_resource(name):
            barred = {app.name for app in apps if app.weight < 0}  # the solver never admits these
            assignments = tuple(
                assignment for assignment in self.placement.assignments if assignment.application not in barred
            )
            return [started_by(self.cluster, Placement(assignments, ()), resource)]
        if name == "moves":  # a packing would not show that two equal pods have changed places
            return [len(self.placement.moves)]
        if name == "nodes" and "moves" not in self.objectives:
            return [self.placement.nodes_used()]
        # The other objectives are defined on the solver's own form of a placement, a packing.
        from solver_placement.classes.question import Question
        from solver_placement.objectives.names import goals_of

        question = Question(Offer(self.cluster), self.objectives)
        packing = question.pack(self.placement)
        return [goal.value(packing) for goal in goals_of(name, question)]


def _as_start(placement: Placement, cluster: Cluster) -> Placement | None:
    """Keep only the admitted gangs. Return None if they need a victim or an incomplete gang for a pod affinity."""
    admitted = set(placement.admitted)
    flavors = tuple(quota for quota in placement.flavors if quota.application in admitted)
    start = replace(placement, evictions=(), partial=(), flavors=flavors, released=())
    has_lost_pods = placement.evictions or placement.partial
    return None if has_lost_pods and validate(cluster, start) else start
