"""Restricts a verdict to some of its properties."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from gangproof.runtime.diagnostic import Diagnostic
from model.language import Machine
from model.language.variations.inheritance import Inheritance, unchanged
from model.results.doubts import ResultCode
from model.results.main_properties import main_properties, provable
from model.results.verdict import Outcome, Selection, Verdict
from model.results.wording import assignment

if TYPE_CHECKING:
    from model.difference import Difference
    from model.results.claimed import Claimed
    from model.results.proof import Proof


def restricted(machine: Machine, verdict: Verdict, names: Collection[str]) -> Verdict:
    """Return the verdict of the properties ``names`` and of the built-in checks.

    In a variation, an inherited action need not fire then, and no step needs to enter an inherited ``when`` block.
    """
    others = {claim.name for claim in machine.properties if claim.name not in names and not claim.is_generated}
    left_out = tuple(result for result in verdict.properties if result.name in others)
    verdict = replace(
        verdict,
        properties=tuple(result for result in verdict.properties if result.name not in others),
        selection=Selection(names=tuple(names), left_out=left_out),
    )
    if not any(result.outcome is Outcome.VIOLATED and not result.is_known for result in verdict.properties):
        verdict = verdict.warning_of_lost_end()
    inheritance = Inheritance(machine)
    if not inheritance.has_own_parts:
        return verdict
    inherited = [action.name for action in machine.actions if action.name not in inheritance.own_actions]
    audit = verdict.audit
    blocks = None if audit.never_entered is None else tuple(filter(inheritance.is_own, audit.never_entered))
    excused = (*audit.need_not_fire, *inherited)
    return replace(verdict, audit=replace(audit, need_not_fire=excused, never_entered=blocks))


def with_selection[P: Proof](machine: Machine, proof: P, names: Sequence[str]) -> P:
    """Return ``proof``, led by ``names`` or else by the main properties. They excuse actions as in `restricted`."""
    proof = replace(proof, claimed=_with_generated_marked(proof.claimed, machine), main=main_properties(machine, names))
    if not (names and proof.unreached.never_fired):
        return proof
    inheritance = Inheritance(machine)
    own = tuple(name for name in proof.unreached.never_fired if name in inheritance.own_actions)
    return replace(proof, unreached=replace(proof.unreached, never_fired=own)) if inheritance.has_own_parts else proof


def _with_generated_marked(rows: Sequence[Claimed], machine: Machine) -> tuple[Claimed, ...]:
    """The provers know a property only by its name, but an answer counts only those that the spec declares."""
    generated = {claim.name for claim in machine.properties if claim.is_generated}
    return tuple(
        replace(row, verdict=replace(row.verdict, is_generated=True)) if row.verdict.name in generated else row
        for row in rows
    )


def with_warning_of_faults[P: Proof](proof: P, machine: Machine) -> P:
    """Warn of each violation that a proof has come across outside the selection, and say how to include it."""
    notes = []
    for violation in proof.searched.violated_beside:
        if violation.verdict.is_known or violation.found_by is None:
            continue
        name = violation.verdict.name
        sizes = " ".join(assignment(*item) for item in violation.found_by.parameters.items())
        advice = "`check` shows the run"
        if name in provable(machine.with_auxiliary()):
            advice = "To include it, name it with --only"
        message = f"{name} is not part of this proof, and is violated with {sizes or 'these parameters'}. {advice}"
        notes.append(Diagnostic.note(ResultCode.UNSELECTED_VIOLATION, message))
    return replace(proof, warnings=(*proof.warnings, *notes))


def restricted_difference(found: Difference, names: Collection[str]) -> Difference:
    """Return what a change does to the properties ``names``, their parts, and the built-in checks."""
    machines = [machine for part in (found, *found.scopes) for machine in part.machines]
    selected = tuple(dict.fromkeys(name for machine in machines for name in machine.with_parts(names)))
    declared = {claim.name for machine in machines for claim in machine.properties if not claim.is_generated}
    others = declared.difference(selected)
    return replace(
        found,
        new=replace(found.new, selection=Selection(names=selected)),
        properties=tuple(change for change in found.properties if change.name not in others),
        left_out=tuple(change for change in found.properties if change.name in others),
        scopes=tuple(restricted_difference(part, names) for part in found.scopes),
    )


def holding_own_properties(machine: Machine, verdict: Verdict) -> tuple[str, ...]:
    """Return the properties of a variation if they hold, and only what it inherits makes the verdict VACUOUS."""
    if verdict.outcome is not Outcome.VACUOUS:
        return ()
    own = Inheritance(machine).own_properties
    return own if own and restricted(machine, verdict, own).outcome is Outcome.HOLDS else ()


def inherited_violations(machine: Machine, verdict: Verdict) -> tuple[str, ...]:
    """Of several violations, return those whose runs violate the same property without the user's changes."""
    violated = [result for result in verdict.properties if result.outcome is Outcome.VIOLATED]
    if len(violated) < 2:
        return ()
    found = []
    for result in violated:
        part = verdict.scope_of(result)
        base = unchanged(machine if part is None else part.machine)
        if base is not None and result.trace is not None:
            from model.explain.evidence import ends_in_violation

            if ends_in_violation(base, result.trace, result.name):
                found.append(result.name)
    return tuple(found)
