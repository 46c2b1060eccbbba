"""The price of a policy's order and fair shares: the part of its gap that remains with the best choice of nodes.

Suppose that gangs of 6, 4 and 4 GPUs arrive in that order at one node of 8. A FIFO policy starts the first, and the
optimum starts the other two. No placement that keeps the first has room for another gang, so better packing would not
help. The price of the order is the optimum minus that best placement: 2 - 1 gangs.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from solver_placement.answer import Phase, Solution
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline, Standing, decisive
from solver_placement.comparison.fitting import Fitting
from solver_placement.comparison.repacking import Repacking


@dataclass(frozen=True, slots=True)
class OrderPrice:
    """The optimum beats the best placement that keeps the policy's gangs by at least ``value``, and at most ``bound``.

    ``phase`` is the first objective in which they may differ.
    """

    phase: str
    value: int = 0
    bound: int = 0


def order_price(
    baseline: Baseline, best: Solution, repacking: Repacking, fitting: Fitting, allowance: Allowance
) -> OrderPrice | None:
    """Compare the optimum with the best placement that keeps the policy's gangs. Return None if that is not known."""
    standing = baseline.standing(best)
    if not standing.best:
        return None
    no_price = OrderPrice((standing.open_phase or standing.best[0]).name)
    optimum_keeps_gangs = set(repacking.started) <= set(best.placement.admitted) and not repacking.end.grown
    if not standing.gap or (standing.proven and optimum_keeps_gangs):
        return no_price
    restricted_phases: Iterable[Phase]
    if all(phase.counts_weight for phase in standing.best) and len(decisive(baseline.objectives)) == 1:
        restricted_phases = _best_by_adding_gangs(standing, repacking, fitting, allowance)
    elif not (restricted_phases := _best_by_solving(baseline, repacking, allowance)):
        return None
    for optimum, restricted in zip(standing.best, restricted_phases, strict=False):
        # Each of the two lies between the value found and its bound.
        least = optimum.sign * (optimum.value - restricted.bound)
        most = optimum.sign * (optimum.bound - restricted.value)
        if most > 0:
            return OrderPrice(optimum.name, max(least, 0), most)
    return no_price


def _best_by_adding_gangs(
    standing: Standing, repacking: Repacking, fitting: Fitting, allowance: Allowance
) -> Iterator[Phase]:
    """Yield the best weight of each priority if pending gangs join the policy's. This is much faster than solving.

    One score ranks all priorities so far. Suppose that a pending gang of high priority weighs 1, and two of low
    priority weigh 2 and 3. In the second phase, the first scores 1 * (2 + 3 + 1) = 6, more than the others together.
    A best score of 9 then means that it still joins, and that the low priority gains 9 - 6 = 3.
    """
    scores: dict[str, int] = {}
    best_score = 0
    for phase in standing.policy:
        if phase.proven and not scores:  # no gang of this priority can join
            yield phase
            continue
        pending = (repacking.gangs[name] for name in repacking.pending)
        weights = {
            gang.name: max(gang.weight, 0)
            for gang in pending
            if phase.name in ("admission", f"priority {gang.priority}")
        }
        scale = sum(weights.values()) + 1
        scores = {name: scale * score for name, score in scores.items()} | weights
        higher_score = best_score * scale
        addition = fitting.most(scores, allowance, keeps_shares=False)
        # If the time has run out, the gangs of higher priority still join.
        best_score = max(sum(scores[name] for name in addition.gangs), higher_score)
        gain = best_score - higher_score
        largest_gain = addition.bound - higher_score
        yield replace(phase, value=phase.value + gain, bound=phase.value + largest_gain)


def _best_by_solving(baseline: Baseline, repacking: Repacking, allowance: Allowance) -> tuple[Phase, ...]:
    """Solve for any objectives, with the policy's gangs required. Return no phases if the solver cannot tell."""
    if not (seconds := allowance.take()):
        return ()
    weights = {gang: repacking.gangs[gang].weight for gang in repacking.pending}
    cluster, start = repacking.question(repacking.end, weights, kept_weight=None, keeps_shares=False)
    if start is None:
        return ()
    restricted = Baseline(cluster, start, decisive(baseline.objectives), required=frozenset(start.admitted))
    try:
        return restricted.solve(time_limit=seconds).accepted().phases
    except ProblemTooLarge:
        return ()
