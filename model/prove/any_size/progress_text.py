"""Puts the stages, the rank and the meaning of a liveness property into words."""

from __future__ import annotations

from dataclasses import replace

from model.argument import Argument, Stage
from model.language import Fairness, Machine, Property
from model.proof import Claimed
from model.prove.any_size.logic.liveness import total
from model.prove.any_size.printing import claim_text


def with_progress_text(claimed: Claimed, argument: Argument, machine: Machine) -> Claimed:
    """``claimed`` with the texts of its ``argument``."""
    claimed = replace(claimed, stages=tuple(map(_stage_text, argument.stages)))
    if argument.rank is None:
        return claimed
    (claim,) = (claim for claim in machine.properties if claim.name == claimed.verdict.name)
    levels = tuple(claim_text((), total(level)) for level in argument.rank.levels)
    numbers = [variable for variable in machine.variables if isinstance(variable.domain, range)]
    if len(argument.ends) < 2 * len(numbers):
        how = f"{claimed.verdict.how}, if no run stops at an unknown end of a range"
        claimed = replace(claimed, verdict=replace(claimed.verdict, how=how))
    return replace(claimed, rank=levels, statement=_statement(claim, machine))


def _stage_text(stage: Stage) -> str:
    fact = claim_text(stage.symbols, stage.body)
    return f"{fact}, or else {' or '.join(stage.disabled)} could take a step" if stage.disabled else fact


def _statement(claim: Property, machine: Machine) -> str:
    parts = [f"for each {symbol.name} in {type(symbol).__name__}" for symbol in claim.parameters]
    if claim.trigger is not None:
        parts.append(f"once {claim_text((), claim.trigger)}")
    parts.append(f"eventually {claim_text((), claim.condition)}")
    assumed = " and ".join(_fairness_text(fairness, machine) for fairness in claim.fairness)
    return f"{', '.join(parts)}. This assumes {assumed or 'no fairness'}."


def _fairness_text(fairness: Fairness, machine: Machine) -> str:
    if not fairness.progress:
        return str(fairness)
    fair = {action.name for action in fairness.actions}
    others = [action.name for action in machine.actions if action.name not in fair]
    but = f" other than {' or '.join(others)}" if others else ""
    return f"that a run goes on while an action{but} can change the state"
