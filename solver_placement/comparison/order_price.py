"""The price of a policy's order and fair shares: the part of its gap that remains with the best choice of nodes."""

from __future__ import annotations

from dataclasses import dataclass

from solver_placement.answer import Phase, Solution
from solver_placement.classes.problem import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.room import Room
from solver_placement.comparison.yardstick import Yardstick, decisive


@dataclass(frozen=True, slots=True)
class OrderPrice:
    """The optimum beats the best placement that keeps the policy's gangs by at least ``value``, and at most ``bound``.

    ``phase`` is the first objective in which they may differ.
    """

    phase: str
    value: int = 0
    bound: int = 0


def order_price(
    yardstick: Yardstick, best: Solution, repacking: Repacking, room: Room, allowance: Allowance
) -> OrderPrice | None:
    """Return None if it is not known."""
    standing = yardstick.standing(best)
    if not standing.best:
        return None
    nothing = OrderPrice((standing.open_phase or standing.best[0]).name)
    keeps_all = set(repacking.started) <= set(best.placement.admitted) and not repacking.end.grown
    if not standing.gap or (standing.proven and keeps_all):
        return nothing
    joining = repacking.pending
    counts_gangs = all(phase.counts_weight for phase in standing.best)
    if counts_gangs:
        joining = [gang for gang in joining if room.may_fit(gang, repacking.end, keeps_shares=False)]
    # A phase that the solver leaves out has no gang that could join.
    kept = {phase.name: Phase(phase.name, phase.sense, phase.value, phase.value) for phase in standing.policy}
    if joining or not counts_gangs:
        if (solution := _keeping_gangs(yardstick, repacking, joining, allowance)) is None:
            return None
        kept |= {phase.name: phase for phase in solution.phases}
    for free in standing.best:
        least = free.sign * (free.value - kept[free.name].bound)
        most = free.sign * (free.bound - kept[free.name].value)
        if most > 0:
            return OrderPrice(free.name, max(least, 0), most)
    return nothing


def _keeping_gangs(
    yardstick: Yardstick, repacking: Repacking, joining: list[str], allowance: Allowance
) -> Solution | None:
    if not (seconds := allowance.take()):
        return None
    weights = {gang: repacking.gangs[gang].weight for gang in joining}
    cluster, start = repacking.question(repacking.end, weights, kept_weight=None, keeps_shares=False)
    if start is None:
        return None
    keeping = Yardstick(cluster, start, decisive(yardstick.objectives), required=frozenset(start.admitted))
    try:
        return keeping.solve(time_limit=seconds).accepted()
    except ProblemTooLarge:
        return None
