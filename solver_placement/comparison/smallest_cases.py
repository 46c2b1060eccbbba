"""Adds the witnesses to a comparison. A witness is a small part of the input on which a policy still loses.

A loss among 500 jobs explains little. The same loss with three jobs on two nodes can be checked by hand. The search
keeps the cause of the loss while it drops gangs and nodes, so that the small case shows why the real one goes wrong.
"""

# float: seconds only
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.cluster import Cluster
from solver_placement.answer import Solution
from solver_placement.comparison.results import Comparison, PolicyResult
from solver_placement.comparison.same_cause import keep_cause, keep_packing_cause
from solver_placement.comparison.settings import Contender
from solver_placement.comparison.witness import Policy, Search, Witness, find_witness
from solver_placement.objectives.amount import AMOUNT, without_resource


def with_witnesses(
    comparison: Comparison,
    policies: Mapping[str, Policy],
    contenders: Mapping[str, Contender],
    *,
    seconds: float,
    seed: int,
    objectives: tuple[str, ...],
) -> Comparison:
    """Add the smallest cases. The first policy that falls short has the first claim to the time."""
    deadline = time.monotonic() + seconds
    falling_short = [result for result in comparison.policies if result.standing.falls_short]
    packing_badly = [result for result in comparison.policies if result.losses and result.losses.has_loss]
    if not (falling_short or packing_badly):
        return replace(comparison, witness=None, witness_note=_why_none_is_needed(comparison.policies))

    loser = (falling_short or packing_badly)[0]
    policy, contender = policies[loser.name], contenders[loser.name]
    search = Search(loser.name, policy, seconds, seed, objectives=objectives)
    of_packing = _packing_witness(contender.cluster, search, loser, comparison.solution)
    comparison = replace(comparison, packing_witness=of_packing)
    if not falling_short:
        return replace(comparison, witness=None, witness_note=_why_none_is_needed(comparison.policies))
    if of_packing:
        return replace(comparison, witness=of_packing, witness_note="")

    seconds_left = max(deadline - time.monotonic(), 0.0)
    search = Search(loser.name, policy, seconds_left, seed, objectives=objectives)
    witness = _witness(contender, search, loser, comparison.solution)
    note = "" if witness else _why_none_was_found(loser.name, seconds_left)
    return replace(comparison, witness=witness, witness_note=note)


def _packing_witness(cluster: Cluster, search: Search, result: PolicyResult, best: Solution) -> Witness | None:
    """Without the later gangs, a loss by packing is a gap, even if the input has none."""
    counts_starts = without_resource(search.objectives)[0] in ("admission", "priority", AMOUNT)
    if not (result.losses and result.losses.has_loss and counts_starts):
        return None
    part = keep_packing_cause(search, cluster, result.placement, result.losses)
    cost = result.seconds + best.seconds
    return find_witness(part, search, proven=search.can_shrink(cost) and search.falls_short(part), cost=cost)


def _witness(contender: Contender, search: Search, result: PolicyResult, best: Solution) -> Witness | None:
    """Shrink the whole input, for a loss of any cause."""
    own_best = result.own_optimum or best
    keep_cause(search, contender.cluster, result.placement, own_best, result.regrets, contender.order)
    cost = result.seconds + best.seconds
    return find_witness(contender.cluster, search, proven=result.standing.proven, cost=cost)


def _why_none_is_needed(results: Sequence[PolicyResult]) -> str:
    if any(result.gap or result.refusals for result in results):
        return "no better placement was found"
    if any(result.worst_gap or not result.all_ties_tried for result in results):
        return "no policy falls short with ties broken by name"
    return "every policy reaches the optimum"


def _why_none_was_found(policy: str, seconds: float) -> str:
    if not seconds:
        return (
            "the time limit was reached before the search began. Raise it, or run again if this was the "
            "first run on this machine, which also compiles the solver"
        )
    limit = f"{seconds:.0f} s" if seconds >= 1 else "the rest of the time limit"
    return f"no part of the input on which {policy} loses for the same cause was found within {limit}"
