"""The gap between a policy and the optimum, in words and in JSON."""

from collections.abc import Iterator, Sequence
from fractions import Fraction
from typing import Final, TypedDict

from gangproof.output.text import percent
from gangproof.placements.compare.answer.losses import loss_clause
from gangproof.placements.compare.answer.regrets import phase_noun
from gangproof.placements.wording.amounts import amount_text
from gangproof.runtime.english import counted, with_period
from reference.cluster import VCORE, Resources
from reference.errors import series
from reference.manifests.quantity import is_gpu
from solver_placement.answer import Phase
from solver_placement.comparison.losses import HeldBack, Losses, PackingLoss
from solver_placement.comparison.order_price import OrderPrice
from solver_placement.comparison.preferences import Preference
from solver_placement.comparison.results import PolicyResult
from solver_placement.comparison.scarce_resource import CPU, GPU, amount_of
from solver_placement.objectives.amount import without_resource

_PREFERENCES: Final = {
    "topology": "a preferred topology",
    "fairness": "weights of queues or namespaces",
    "priority": "priorities",
    "guaranteed": "guarantees of queues",
}


def gap_text(result: PolicyResult) -> str:
    """Say how the policy stands against the bound, and why the real gap may differ."""
    sentences = [bound_text(result), extra_nodes_text(result), doubt_text(result)]
    sentences += [tie_loss_text(result) or untried_ties_text(result), *preference_losses(result)]
    return " ".join(filter(None, [*sentences, *open_preferences(result)]))


def bound_text(result: PolicyResult) -> str:
    """Say in which objective the policy is behind, and what each side leaves idle."""
    if result.refusals:
        return f"The placement of {result.name} failed validation."
    phase = result.standing.open_phase
    if not (phase and phase.gap):
        names = dict.fromkeys(phase.name.partition(" ")[0] for phase in result.standing.policy)
        loss = loss_clause(result)
        return f"{result.name} has no gap in {', '.join(names) or 'its objectives'}{f', but {loss}' if loss else ''}."
    value, bound = (amount_text(phase.resource, n) if phase.resource else n for n in (phase.value, phase.bound))
    text = f"Under {result.name}, {_what(phase)} is {value}, and no placement can do better than {bound}"
    text += f" (gap {percent(phase.gap)})."
    if not result.standing.falls_short:
        return f"{text} No better placement was found."
    own, best = (_idle(free, result.losses) for free in (result.idle, result.optimal_idle))
    return (
        f"{text} {result.name} leaves {_listed(own)} idle, and the best placement leaves {_listed(best)}."
        if own
        else text
    )


def _what(phase: Phase) -> str:
    if phase.name == "admission":
        return "the admitted weight"
    if phase.resource:
        return "the amount that starts"
    return f"the admitted weight at {phase.name}" if phase.counts_weight else f"the objective {phase.name}"


def extra_nodes_text(result: PolicyResult) -> str:
    """Say that fewer nodes would do for the same pods, if that is the only gap."""
    # The objective counts a node with running pods as newly used, so its optimum may keep more nodes busy.
    own, best = (result.same_pods or result).busy_nodes
    if result.gap or own <= best or not any(objective.gap for objective in result.shown_gaps):
        return ""
    nodes = result.shown_gaps[-1]
    if not nodes.bound or (own, best) != (nodes.value, nodes.best):
        return f"{result.name} keeps {counted(own, 'node')} busy, where {best:,} would be enough."
    text = f"{result.name} uses {counted(own, 'node')}, where {best:,} would be enough for the same pods"
    return f"{text}." if nodes.best == nodes.bound else f"{text}. Even {nodes.bound:,} may be enough."


def timeout_text(result: PolicyResult) -> str:
    """Say which gangs count as started although a timeout must pass first."""
    if not (gangs := list(result.after_timeouts)):
        return ""
    expired = dict.fromkeys(name for names in result.after_timeouts.values() for name in names)
    starts = "starts" if len(gangs) == 1 else "start"
    return f"{series(gangs, 3)} {starts} only after the placeholder timeout of {series(expired, 3)}."


def doubt_text(result: PolicyResult) -> str:
    """Say of which gangs it is unknown what the real scheduler does, and why."""
    if not result.doubts:
        return ""
    verb = "starts" if len(result.doubts) == 1 else "start"
    cause = next(iter(result.doubts.values()))
    return f"It is unknown whether {series(result.doubts, 3)} really {verb}. Cause: {with_period(cause)}"


def tie_loss_text(result: PolicyResult) -> str:
    """Describe the worst outcome of the policy's random ties, if it has a larger gap."""
    worst = worst_tie_text(result)
    return worst and f"The scheduler breaks ties between nodes at random. {worst}"


def worst_tie_text(result: PolicyResult) -> str:
    """Like `tie_loss_text`, without saying where the outcomes come from."""
    ties = result.ties
    if not (ties and result.worst_gap > result.gap and (phase := ties.worst.open_phase)):
        return ""
    lost = [name for name in result.placement.admitted if name not in ties.placement.admitted]
    tried = "all possible outcomes" if ties.is_complete else counted(ties.runs, "run")
    text = f"In the worst of {tried}, the scheduler falls {percent(phase.gap)} short"
    text += " of the optimum" if phase.name == "admission" else f" of the optimum in {phase_noun(phase.name)}"
    return f"{text}, and leaves {series(lost, 3)} pending." if lost else f"{text}."


def untried_ties_text(result: PolicyResult) -> str:
    """Say that other outcomes of the policy's random ties may be worse."""
    if result.ties is None or result.ties.is_complete:
        return ""
    opening = "The scheduler breaks ties between nodes at random, so it may do worse."
    if runs := result.ties.runs:
        return f"{opening} It did no worse in {counted(runs, 'other run')}."
    return f"{opening} No other outcome was tried."


def preference_losses(result: PolicyResult, *, is_view: bool = False) -> Iterator[str]:
    """Yield a sentence on each stated preference in which the policy loses."""
    for preference in result.preferences:
        if loss := _preference_loss(preference):
            yield (
                f"{_opening(preference)}. Measured with {objectives_text(preference.objectives, is_view=is_view)}, "
                f"{loss}."
            )


def open_preferences(result: PolicyResult, *, is_view: bool = False) -> Iterator[str]:
    """Yield a sentence on each stated preference in which the policy may lose."""
    for preference in result.preferences:
        standing = preference.standing
        is_skipped = standing is None and (preference.objectives[-1] == "topology" or not result.gap)
        if (is_skipped or (standing and not standing.proven)) and not _preference_loss(preference):
            objectives = objectives_text(preference.objectives, is_view=is_view)
            yield f"{_opening(preference)}, which this comparison does not measure. To measure that, use {objectives}."


def _preference_loss(preference: Preference) -> str:
    standing = preference.standing
    worst = preference.ties.worst if preference.ties else None
    if standing and standing.falls_short and (phase := standing.open_phase):
        return f"the policy has {_figures(phase)}"
    if worst and (phase := worst.open_phase) and worst.falls_short and phase.name == preference.objectives[-1]:
        return f"the policy's random ties can cause {_figures(phase)}"
    return ""


def _opening(preference: Preference) -> str:
    return f"The input also states {_PREFERENCES[preference.objectives[-1]]}"


def objectives_text(objectives: Sequence[str], *, is_view: bool) -> str:
    """Name objectives, in a terminal as the option that sets them."""
    names = ",".join(without_resource(objectives))
    return f"the objectives `{names}`" if is_view else f"`--objective {names}`"


def _figures(phase: Phase) -> str:
    return f"a gap of {percent(phase.gap)} in {phase_noun(phase.name)}"


class PreferenceJson(TypedDict):
    """A preference of the input that the objectives leave out. The gaps are null if it was not measured."""

    objective: str
    gap: Fraction | None
    worst_gap: Fraction | None


class GapJson(TypedDict, total=False):
    """The losses, the objective that a gap refers to, the idle resources, and what may make the real gap differ."""

    is_valid: bool
    packing_loss: PackingLoss
    passed_over: list[str]
    passed_over_complete: bool
    order_assumed: bool
    unknown_reasons: list[str]
    held_back: list[HeldBack]
    held_back_loss: PackingLoss | None
    order_price: OrderPrice | None
    gap_phase: str | None
    idle: dict[str, int]
    idle_gap: dict[str, int]
    worst_gap: Fraction
    all_ties_tried: bool
    tie_runs: int
    doubts: dict[str, str]
    after_timeouts: dict[str, tuple[str, ...]]
    preferences: list[PreferenceJson]


def gap_json(result: PolicyResult) -> GapJson:
    """Return the phase that the gap refers to, and the idle amounts in thousandths."""
    own, best = (_idle(free, result.losses) for free in (result.idle, result.optimal_idle))
    phase = result.standing.open_phase
    return {
        "is_valid": result.is_valid,
        **_losses_json(result.losses),
        "gap_phase": phase.name if phase else None,
        "idle": own,
        "idle_gap": {name: amount - best[name] for name, amount in own.items()},
        "worst_gap": result.worst_gap,
        "all_ties_tried": result.all_ties_tried,
        "tie_runs": result.ties.runs if result.ties else 0,
        "doubts": dict(result.doubts),
        "after_timeouts": dict(result.after_timeouts),
        "preferences": list(map(_preference_json, result.preferences)),
    }


def _losses_json(losses: Losses | None) -> GapJson:
    if losses is None:
        return {}
    return {
        "packing_loss": losses.packing,
        "passed_over": list(losses.passed_over),
        "passed_over_complete": not losses.undecided,
        "order_assumed": losses.is_order_assumed,
        "unknown_reasons": list(losses.unknown_reasons),
        "held_back": list(losses.held_back),
        "held_back_loss": losses.held_back_loss,
        "order_price": losses.order_price,
    }


def _preference_json(preference: Preference) -> PreferenceJson:
    gap = preference.standing.gap if preference.standing else None
    worst = preference.ties.worst.gap if preference.ties else gap
    return {"objective": preference.objectives[-1], "gap": gap, "worst_gap": worst}


def _idle(free: Resources, losses: Losses | None) -> dict[str, int]:
    """Return the GPUs, the CPUs and the scarce resource."""
    names = [GPU] if any(map(is_gpu, free)) else []
    names += [CPU] if VCORE in free else []
    names += [losses.packing.resource] if losses else []
    return {name: amount_of(name, free) for name in names}


def _listed(idle: dict[str, int]) -> str:
    """From 100 GPUs or CPUs on, the fraction is left out."""
    rounded = {name: round(idle[name], -3) for name in (GPU, CPU) if idle.get(name, 0) >= 100_000}
    return series([amount_text(name, amount) for name, amount in (idle | rounded).items()])
