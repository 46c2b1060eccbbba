"""The price of a policy's order and fair shares: the part of its gap that remains with the best choice of nodes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from solver_placement.answer import Phase, Solution
from solver_placement.classes.problem import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.fitting import Fitting
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.yardstick import Standing, Yardstick, decisive


@dataclass(frozen=True, slots=True)
class OrderPrice:
    """The optimum beats the best placement that keeps the policy's gangs by at least ``value``, and at most ``bound``.

    ``phase`` is the first objective in which they may differ.
    """

    phase: str
    value: int = 0
    bound: int = 0


def order_price(
    yardstick: Yardstick, best: Solution, repacking: Repacking, fitting: Fitting, allowance: Allowance
) -> OrderPrice | None:
    """Return None if it is not known."""
    standing = yardstick.standing(best)
    if not standing.best:
        return None
    nothing = OrderPrice((standing.open_phase or standing.best[0]).name)
    keeps_all = set(repacking.started) <= set(best.placement.admitted) and not repacking.end.grown
    if not standing.gap or (standing.proven and keeps_all):
        return nothing
    if all(phase.counts_weight for phase in standing.best) and len(decisive(yardstick.objectives)) == 1:
        kept: Iterable[Phase] = _adding_gangs(standing, repacking, fitting, allowance)
    elif not (kept := _solving_again(yardstick, repacking, allowance)):
        return None
    for free, keeping in zip(standing.best, kept, strict=False):
        least = free.sign * (free.value - keeping.bound)
        most = free.sign * (free.bound - keeping.value)
        if most > 0:
            return OrderPrice(free.name, max(least, 0), most)
    return nothing


def _adding_gangs(standing: Standing, repacking: Repacking, fitting: Fitting, allowance: Allowance) -> Iterator[Phase]:
    """Yield the phases that count weight, one at a time. This is much faster than the general method."""
    worth: dict[str, int] = {}
    reached = 0
    for phase in standing.policy:
        if phase.proven and not worth:  # no gang of this priority can join
            yield phase
            continue
        pending = (repacking.gangs[name] for name in repacking.pending)
        own = {
            gang.name: max(gang.weight, 0)
            for gang in pending
            if phase.name in ("admission", f"priority {gang.priority}")
        }
        factor = sum(own.values()) + 1  # an earlier phase outweighs all of this one
        worth = {name: factor * weight for name, weight in worth.items()} | own
        earlier = reached * factor
        addition = fitting.most(worth, allowance, keeps_shares=False)
        # If the time has run out, the gangs that joined earlier still do.
        reached = max(sum(worth[name] for name in addition.gangs), earlier)
        yield replace(phase, value=phase.value + reached - earlier, bound=phase.value + addition.bound - earlier)


def _solving_again(yardstick: Yardstick, repacking: Repacking, allowance: Allowance) -> tuple[Phase, ...]:
    """Return the phases of any objectives, or none if the solver cannot tell."""
    if not (seconds := allowance.take()):
        return ()
    weights = {gang: repacking.gangs[gang].weight for gang in repacking.pending}
    cluster, start = repacking.question(repacking.end, weights, kept_weight=None, keeps_shares=False)
    if start is None:
        return ()
    keeping = Yardstick(cluster, start, decisive(yardstick.objectives), required=frozenset(start.admitted))
    try:
        return keeping.solve(time_limit=seconds).accepted().phases
    except ProblemTooLarge:
        return ()
