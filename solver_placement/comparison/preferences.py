"""What the objectives of a comparison leave out: preferences that the input states, and moves of running pods."""

# float: seconds only
import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from reference.cluster import Cluster, Move, Placement
from reference.cluster.features import features
from solver_placement.answer import Solution
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.baseline import Baseline, Standing, decisive
from solver_placement.comparison.optima import Optima
from solver_placement.comparison.ties import Outcomes, Ties, worst_tie
from solver_placement.methods.counting import pooled_weight
from solver_placement.objectives.amount import counted_resource, weighed_by
from solver_placement.supported import READS

_MAX_MOVABLE_PODS = 500
"""The time limit does not cover building the model, which grows with the pods that may move."""


@dataclass(frozen=True, slots=True)
class Preference:
    """A policy under ``objectives``, of which the last is a stated preference.

    ``standing`` is None if it was not measured: the policy falls short in an earlier objective, or time ran out.
    """

    objectives: tuple[str, ...]
    standing: Standing | None = None
    ties: Ties | None = None


@dataclass(frozen=True, slots=True)
class Moves:
    """Under ``objectives``, moving ``pods`` running pods admits ``gangs`` too. Both are empty if that is undecided."""

    objectives: tuple[str, ...]
    gangs: tuple[str, ...] = ()
    pods: int = 0
    moves: tuple[Move, ...] = field(default=(), kw_only=True)


def stated_preferences(cluster: Cluster, objectives: Sequence[str]) -> list[str]:
    """Return the objectives that read a preference of the input, and that are not among ``objectives``."""
    used = features(cluster)
    stated = {name: bool(READS[name] & used) for name in ("topology", "fairness")}
    stated["priority"] = len({app.priority for app in cluster.applications}) > 1
    stated["guaranteed"] = any(queue.guaranteed for queue in cluster.queues)
    return [name for name, is_stated in stated.items() if is_stated and name not in objectives]


def under_preference(
    cluster: Cluster, placement: Placement, outcomes: Outcomes | None, objectives: tuple[str, ...], deadline: float
) -> Preference:
    """Measure a valid placement, and the other outcomes of its ties."""
    if (seconds := deadline - time.monotonic()) <= 0:
        return Preference(objectives)
    baseline = Baseline(cluster, placement, objectives)
    optima = Optima([baseline], "auto", 0)
    try:
        standing = baseline.standing(optima.of(baseline, seconds).accepted())
        ties = worst_tie(cluster, placement, outcomes, objectives, optima, deadline) if outcomes else None
    except ProblemTooLarge:
        return Preference(objectives)
    return Preference(objectives, standing, ties)


def _is_below_pooled_bound(cluster: Cluster, best: Solution, resource: str | None) -> bool:
    """Return whether more weight, or more of ``resource``, might start if all nodes were one."""
    if resource is None:
        return pooled_weight(cluster, cluster.applications) > best.objective.weight
    if (weighed := weighed_by(cluster, resource)) is None:
        return True
    return pooled_weight(weighed.cluster, weighed.cluster.applications) * weighed.unit > best.phases[0].value


def helpful_moves(
    cluster: Cluster, placement: Placement, best: Solution, objectives: Sequence[str], seconds: float
) -> Moves | None:
    """Return None if moving running pods cannot admit more than ``best`` does."""
    earlier = decisive(objectives)
    movable = sum(not (pod.is_pinned or pod.is_terminating) for pod in (*cluster.running, *cluster.foreign))
    resource = counted_resource(earlier[0])
    if not movable or not (resource or earlier[0] in ("admission", "priority")) or "moves" in objectives:
        return None
    names = (earlier[0], "moves")
    baseline = Baseline(cluster, placement, names)
    if len(best.placement.admitted) == len(baseline.cluster.applications):
        return None
    may_gain = _is_below_pooled_bound(baseline.cluster, best, resource)
    if earlier[0] != "priority" and not may_gain:
        return None
    undecided = Moves(names) if may_gain else None
    if movable > _MAX_MOVABLE_PODS or seconds <= 0:
        return undecided
    try:
        moved = baseline.solve(time_limit=seconds).accepted()
    except ProblemTooLarge:
        return undecided
    weights = [phase for phase in moved.phases if phase.counts_starts]
    if moved.placement.moves and [each.value for each in weights] > [
        each.value for each in best.phases[: len(weights)]
    ]:
        gangs = tuple(name for name in moved.placement.admitted if name not in best.placement.admitted)
        return Moves(names, gangs, len(moved.placement.moves), moves=moved.placement.moves)
    return None if all(phase.proven for phase in weights) else undecided
