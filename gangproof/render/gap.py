"""The gap between a policy and the optimum, in words and in JSON."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from fractions import Fraction
from typing import Final, TypedDict

from gangproof.render.losses import amount_text, loss_clause
from gangproof.render.text import counted, percent
from reference.cluster import VCORE, Resources
from reference.errors import sample, series
from reference.manifests.quantity import is_gpu
from solver_placement.answer import Phase
from solver_placement.comparison.compare import PolicyResult
from solver_placement.comparison.losses import HeldBack, Losses, PackingLoss
from solver_placement.comparison.order_price import OrderPrice
from solver_placement.comparison.preferences import Preference
from solver_placement.comparison.scarce_resource import CPU, GPU, amount_of

_PREFERENCES: Final = {
    "topology": "a preferred topology",
    "fairness": "weights of queues or namespaces",
    "priority": "priorities",
    "guaranteed": "guarantees of queues",
}


def gap_text(result: PolicyResult) -> str:
    """Say in which objective the policy is behind, what each side leaves idle, and why the real gap may differ."""
    if result.refusals:
        return f"The placement of {result.name} failed validation."
    phase = result.standing.open_phase
    sentences = [_behind_text(result, phase) if phase and phase.gap else _at_bound_text(result)]
    sentences += [*_tie_sentences(result), *preference_sentences(result)]
    return " ".join(sentences)


def _what(phase: Phase) -> str:
    if phase.name == "admission":
        return "the admitted weight"
    return f"the admitted weight at {phase.name}" if phase.counts_weight else f"the objective {phase.name}"


def _behind_text(result: PolicyResult, phase: Phase) -> str:
    text = f"Under {result.name}, {_what(phase)} is {phase.value}; the bound is {phase.bound}"
    text += f" (gap {percent(phase.gap)}){_doubt_clause(result)}."
    if not result.standing.falls_short:
        return f"{text} No better placement was found."
    own, best = (_idle(free, result.losses) for free in (result.idle, result.optimal_idle))
    return f"{text} It leaves {_listed(own)} idle; the best placement leaves {_listed(best)}." if own else text


def _at_bound_text(result: PolicyResult) -> str:
    """The policy is at the bound in the decisive objectives, so only a final ``nodes`` can have a gap."""
    text = f"{result.name} reaches the optimum"
    # The objective counts a node with running pods as newly used, so its optimum may keep more nodes busy.
    own, best = result.busy_nodes
    has_more_nodes = any(each.gap for each in result.objective_gaps) and own > best
    loss = loss_clause(result.losses)
    if has_more_nodes or loss or any(preference_sentences(result)):
        text += " in " + ", ".join(dict.fromkeys(each.name.partition(" ")[0] for each in result.standing.policy))
    if result.worst_gap:
        text += " only with some outcomes of its random ties"
    elif not result.all_ties_tried:
        text += " with ties broken by name"
    text += _doubt_clause(result)
    text += f"{';' if result.doubts else ', but'} {loss}." if loss else "."
    if not has_more_nodes:
        return text
    nodes = result.objective_gaps[-1]
    if not nodes.bound or (own, best) != (nodes.value, nodes.best):
        return f"{text} It keeps {counted(own, 'node')} busy, where {best:,} would do."
    text += f" It uses {counted(nodes.value, 'node')}"
    if nodes.best == nodes.bound:
        return f"{text}; the fewest possible is {nodes.best:,} (gap {percent(nodes.gap or Fraction(0))})."
    return f"{text}; the best placement found uses {nodes.best:,}, and the bound is {nodes.bound:,}."


def _doubt_clause(result: PolicyResult) -> str:
    if not result.doubts:
        return ""
    verb = "starts" if len(result.doubts) == 1 else "start"
    cause = next(iter(result.doubts.values()))
    return f" in the model, but the real gap is unknown, as is whether {sample(list(result.doubts), 3)} {verb}: {cause}"


def _tie_sentences(result: PolicyResult) -> Iterator[str]:
    if (ties := result.ties) is None:
        return
    if result.worst_gap > result.gap and (phase := ties.worst.open_phase):
        text = f"If its ties fall otherwise, {_what(phase)} can be {phase.value} against {phase.bound}"
        text += f" (gap {percent(phase.gap)})"
        lost = [name for name in result.placement.admitted if name not in ties.placement.admitted]
        yield f"{text}, without {sample(lost, 3)}." if lost else f"{text}."
        yield "Every outcome was tried." if ties.is_complete else f"That is the worst of {counted(ties.runs, 'run')}."
    elif not ties.is_complete and ties.runs:
        yield f"It breaks ties at random; {counted(ties.runs, 'run')} did no worse, but not every outcome was tried."
    elif not ties.is_complete:
        yield "It breaks ties at random, and no other outcome was tried."


def preference_sentences(result: PolicyResult) -> Iterator[str]:
    """Yield a sentence on each stated preference in which the policy loses, or may lose."""
    for preference in result.preferences:
        name = preference.objectives[-1]
        option = f"`--objective {','.join(preference.objectives)}`"
        standing = preference.standing
        worst = preference.ties.worst if preference.ties else None
        opening = f"The input also states {_PREFERENCES[name]}"
        if standing and standing.falls_short and (phase := standing.open_phase):
            yield f"{opening}: with {option}, it has {_figures(phase)}."
        elif worst and (phase := worst.open_phase) and worst.falls_short and phase.name == name:
            yield f"{opening}: with {option}, some outcomes of its ties have {_figures(phase)}."
        elif (standing is None and (name == "topology" or not result.gap)) or (standing and not standing.proven):
            yield f"{opening}; to measure that, use {option}."


def _figures(phase: Phase) -> str:
    return f"{phase.value} in {phase.name} against a bound of {phase.bound} (gap {percent(phase.gap)})"


def gap_cell(result: PolicyResult, *, names_objective: bool) -> str:
    """Return the gap for a table. With ``names_objective``, it is that of the first objective that has one."""
    for each in result.objective_gaps if names_objective else ():
        if each.gap:
            return f"{percent(each.gap)} in {each.name}{_gap_note(result)}"
    return percent(result.gap) + _gap_note(result)


def _gap_note(result: PolicyResult) -> str:
    notes = [f"worst {percent(result.worst_gap)}"] if result.worst_gap > result.gap else []
    notes += ["in doubt"] if result.doubts else []
    return f" ({', '.join(notes)})" if notes else ""


def objective_rows(results: Iterable[PolicyResult]) -> tuple[list[str], list[list[object]]]:
    """Return the head and the rows of a table with each policy's gap in each objective."""
    return ["policy", "objective", "value", "best", "bound", "gap"], [
        [result.name, each.name, each.value, each.best, each.bound, "-" if each.gap is None else percent(each.gap)]
        for result in results
        for each in result.objective_gaps
    ]


class PreferenceJson(TypedDict):
    """A preference of the input that the objectives leave out. The gaps are null if it was not measured."""

    objective: str
    gap: Fraction | None
    worst_gap: Fraction | None


class GapJson(TypedDict, total=False):
    """The losses, the objective that a gap refers to, the idle resources, and what may make the real gap differ."""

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
    preferences: list[PreferenceJson]


def gap_json(result: PolicyResult) -> GapJson:
    """Return the phase that the gap refers to, and the idle amounts in thousandths."""
    own, best = (_idle(free, result.losses) for free in (result.idle, result.optimal_idle))
    phase = result.standing.open_phase
    return {
        **_losses_json(result.losses),
        "gap_phase": phase.name if phase else None,
        "idle": own,
        "idle_gap": {name: amount - best[name] for name, amount in own.items()},
        "worst_gap": result.worst_gap,
        "all_ties_tried": result.all_ties_tried,
        "tie_runs": result.ties.runs if result.ties else 0,
        "doubts": dict(result.doubts),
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
