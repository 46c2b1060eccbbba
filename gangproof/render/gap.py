"""The gap between a policy and the optimum, in words and in JSON."""

from __future__ import annotations

from collections.abc import Iterable
from decimal import Decimal
from fractions import Fraction
from typing import TypedDict

from gangproof.render.text import counted, percent
from reference.cluster import VCORE, Resources
from reference.manifests.quantity import is_gpu
from solver_placement.comparison.compare import PolicyResult


def gap_text(result: PolicyResult) -> str:
    """Say in which objective the policy is behind, and how many GPUs and CPUs each side leaves idle."""
    if result.refusals:
        return f"The placement of {result.name} failed validation."
    phase = result.standing.open_phase
    if phase is None or not phase.gap:
        return _at_bound_text(result)
    what = "the admitted weight" if phase.name == "admission" else f"the objective {phase.name}"
    what = f"the admitted weight at {phase.name}" if phase.counts_weight and phase.name != "admission" else what
    text = f"Under {result.name}, {what} is {phase.value}; the bound is {phase.bound} (gap {percent(phase.gap)})."
    if not result.standing.falls_short:
        return f"{text} No better placement was found."
    own, best = (_idle(each) for each in (result.idle, result.optimal_idle))
    return f"{text} It leaves {_listed(own)} idle; the best placement leaves {_listed(best)}." if own else text


def _at_bound_text(result: PolicyResult) -> str:
    """The policy is at the bound in the decisive objectives, so only a final ``nodes`` can have a gap."""
    if not any(each.gap for each in result.objective_gaps):
        return f"{result.name} reaches the optimum."
    *earlier, nodes = result.objective_gaps
    names = ", ".join(dict.fromkeys(each.name.partition(" ")[0] for each in earlier))
    text = f"{result.name} reaches the optimum in {names}. It uses {counted(nodes.value, 'node')}"
    if nodes.best == nodes.bound:
        return f"{text}; the fewest possible is {nodes.best:,} (gap {percent(nodes.gap or Fraction(0))})."
    return f"{text}; the best placement found uses {nodes.best:,}, and the bound is {nodes.bound:,}."


def gap_cell(result: PolicyResult, *, names_objective: bool) -> str:
    """Return the gap for a table. With ``names_objective``, it is that of the first objective that has one."""
    for each in result.objective_gaps if names_objective else ():
        if each.gap:
            return f"{percent(each.gap)} in {each.name}"
    return percent(result.gap)


def objective_rows(results: Iterable[PolicyResult]) -> tuple[list[str], list[list[object]]]:
    """Return the head and the rows of a table with each policy's gap in each objective."""
    return ["policy", "objective", "value", "best", "bound", "gap"], [
        [result.name, each.name, each.value, each.best, each.bound, "-" if each.gap is None else percent(each.gap)]
        for result in results
        for each in result.objective_gaps
    ]


class GapJson(TypedDict, total=False):
    """The objective that a gap refers to, and the idle resources."""

    gap_phase: str | None
    idle: dict[str, int]
    idle_gap: dict[str, int]


def gap_json(result: PolicyResult) -> GapJson:
    """Return the phase that the gap refers to, and the idle amounts in thousandths."""
    own, best = (_idle(each) for each in (result.idle, result.optimal_idle))
    phase = result.standing.open_phase
    return {
        "gap_phase": phase.name if phase else None,
        "idle": own,
        "idle_gap": {name: amount - best[name] for name, amount in own.items()},
    }


def _idle(free: Resources) -> dict[str, int]:
    gpus = [amount for name, amount in free.items() if is_gpu(name)]
    return ({"gpu": sum(gpus)} if gpus else {}) | ({"cpu": free[VCORE]} if VCORE in free else {})


def _listed(idle: dict[str, int]) -> str:
    return " and ".join(
        f"{Decimal(n if n < 100_000 else round(n, -3)) / 1000:,f} {name.upper()}{'' if n == 1000 else 's'}"
        for name, n in idle.items()
    )
