"""A proof as text."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from gangproof.render.text import counted, paragraph
from gangproof.render.verdict import also_violated, heading, properties_text, trace_text, warnings_text
from model.language import Machine, PropertyKind
from model.language.terms.properties import NO_FAULT
from model.proof import Blocked, Claimed, Proof, assumptions
from model.trace import in_steps
from model.verdict import CHECKS_NOTHING, Outcome, assignment, changed, typed
from specs._support.subjects import subject_of

_MAX_LEMMAS = 20
_MAX_CELLS = 30
_MAX_CONDITIONS = 20
_SMALL_SIZE = 3
"""A proof for any size begins with a search up to this size."""


def proof_text(machine: Machine, proof: Proof) -> str:
    """Return the verdict, a violation, the properties, the lemmas, and a failed induction step."""
    title = heading(proof.spec, changed(proof.parameters, machine.defaults), subject_of(machine))
    return titled_proof_text(title, proof)


def titled_proof_text(title: str, proof: Proof) -> str:
    """Return `proof_text` without the machine, which a result does not keep."""
    parts = [title, paragraph(_headline(proof), indent="  ")]
    violated = proof.leading_violation
    if violated is not None:
        parts += [
            "",
            *trace_text(None, violated),
            *also_violated(proof.properties, violated, "--only"),
        ]
    parts += ["", properties_text(c.verdict for c in proof.claimed)]
    if proof.left_out:
        about = "liveness and reachability (use `gangproof check`)"
        parts += ["", paragraph(f"Left out, {about}: {', '.join(proof.left_out)}.", indent="  ")]
    for note in unbounded_text(proof):
        parts += ["", paragraph(note, indent="  ")]
    parts += [*blocked_text(proof), *lemmas_text(proof), *warnings_text(proof.warnings)]
    return "\n".join(parts)


def unbounded_text(proof: Proof) -> Iterator[str]:
    """Yield which ends of ranges the proofs do without, if there are any."""
    if not proof.unbounded or all(verdict.outcome is not Outcome.HOLDS for verdict in proof.properties):
        return
    named = [name if len(sides) > 1 else f"{name} ({sides[0]} end)" for name, sides in proof.unbounded.items()]
    yield f"Ranges that are not proved: {', '.join(named)}. What holds does so even if values go beyond them."
    if any(claimed.statement for claimed in proof.claimed):
        yield "Liveness holds only if a run may go on there. In `check`, a run stops before a step that leaves a range."


def assumed(claims: Collection[str]) -> list[str]:
    """Return a warning if the ``claims`` of a certificate do not rule out faulty steps, which it leaves out."""
    missing = " and ".join(assumptions(claims))
    return [f"this assumes {missing}, not proved here: a run ends at a faulty step"] if missing else []


def _headline(proof: Proof) -> str:
    holding = sum(c.verdict.outcome is Outcome.HOLDS for c in proof.claimed)
    looked = f"runs of up to {in_steps(proof.length)} searched" if proof.length >= 0 else "no runs searched"
    match proof.outcome:
        case Outcome.HOLDS:
            what = _holding(proof)
            what += f"; {len(proof.left_out)} left out" if proof.left_out else ""
        case Outcome.VIOLATED:
            first = proof.leading_violation
            assert first is not None
            assert first.trace is not None
            what = f"{first.name}, shortest trace {in_steps(len(first.trace))}"
        case Outcome.VACUOUS:
            trivial = [p.name for p in proof.properties if p.how.startswith(CHECKS_NOTHING)]
            vacuous = [p.name for p in proof.properties if p.outcome is Outcome.VACUOUS and p.name not in trivial]
            reasons = [f"the premise of {', '.join(vacuous)} is never true"] if vacuous else []
            reasons += [f"{name} checks nothing" for name in trivial]
            what = f"nothing is violated, but {', and '.join(reasons)}"
        case _:
            holding += sum(c.verdict.outcome is Outcome.VACUOUS for c in proof.claimed)
            what = f"{len(proof.claimed) - holding} of {len(proof.claimed)} properties could not be proved"
    return f"{proof.outcome.value.upper()}: {what}. {looked.capitalize()} ({proof.seconds:.2f} s)."


def _holding(proof: Proof) -> str:
    goals = [c for c in proof.claimed if c.verdict.kind == PropertyKind.SOMETIMES.value]
    count = len(proof.claimed) - len(goals)
    proved = [f"{counted(count, 'safety property', 'safety properties')}, in runs of any length"]
    reached = [f"{', '.join(c.verdict.name for c in goals)}: a witness run was found"]
    return "; ".join([*(proved if count else []), *(reached if goals else [])])


def lemmas_text(proof: Proof) -> Iterator[str]:
    """Yield the first lemmas of all proofs."""
    found = list(dict.fromkeys(lemma.text for c in proof.claimed for lemma in c.lemmas))
    if not found:
        return
    yield ""
    yield paragraph("Lemmas (invariants that are inductive together):", indent="  ")
    yield ""
    for text in found[:_MAX_LEMMAS]:
        yield paragraph(f"  {text}", indent="      ")
    if len(found) > _MAX_LEMMAS:
        yield f"  and {len(found) - _MAX_LEMMAS} more (see --json)"


def blocked_text(proof: Proof, *, in_python: bool = False) -> Iterator[str]:
    """Yield the first counterexample to induction."""
    if any(verdict.name in NO_FAULT and verdict.trace is not None for verdict in proof.properties):
        return  # the faulty step is the likely cause, and a run does reach it
    blocked = [c for c in proof.claimed if c.blocked is not None]
    for claimed in blocked[:1]:
        yield from _induction_failure(claimed)
    if len(blocked) > 1:
        others = ", ".join(c.verdict.name for c in blocked[1:])
        option = "only=NAME" if in_python else "--only NAME"
        yield paragraph(f"Induction also fails for {others}; {option} shows why.", indent="  ")


def _advice(blocked: Blocked) -> str:
    step = blocked.instance or blocked.call or "a step"
    if blocked.is_real:
        changed = " ".join(assignment(name, value) for name, value in blocked.parameters.items())
        where = f"with {changed}, " if changed else ""
        return (
            f"{where}{step} violates {blocked.needed or 'it'} from the state below, which no known run reaches. If the "
            "state is unreachable, exclude it with an @m.auxiliary invariant."
        )
    sizes = " ".join(assignment(name, size) for name, size in blocked.sizes.items() if size > _SMALL_SIZE)
    larger = f"It may need {sizes} or more, so first check the spec there. " if sizes else ""
    doubt = f"the prover cannot rule out that {step} violates {blocked.needed or 'it'}"
    limits = "knows only some laws of sums, and not all that by_size computes."
    if not blocked.conditions and not blocked.state:
        return f"{doubt}, but found no such state at small sizes. {larger}The prover {limits}"
    return (
        f"{doubt} with the values below, but found no such state at small sizes. "
        f"{larger}The values may contradict each other: the prover {limits}"
    )


def _induction_failure(claimed: Claimed) -> Iterator[str]:
    blocked = claimed.blocked
    assert blocked is not None
    yield ""
    yield paragraph(f"Induction fails for {claimed.verdict.name} at k = {blocked.k}: {_advice(blocked)}", indent="  ")
    if not blocked.conditions and not blocked.state:
        return
    yield ""
    if blocked.conditions:
        yield from (paragraph(f"  {condition}", indent="      ") for condition in blocked.conditions[:_MAX_CONDITIONS])
        if len(blocked.conditions) > _MAX_CONDITIONS:
            yield f"  and {len(blocked.conditions) - _MAX_CONDITIONS} more (see --json)"
        return
    cells = [f"{name} = {typed(value)}" for name, value in blocked.state.items()]
    shown = "; ".join(cells[:_MAX_CELLS]) + (f"; and {len(cells) - _MAX_CELLS} more" if len(cells) > _MAX_CELLS else "")
    yield paragraph(f"  {shown}", indent="    ")


__all__ = ["assumed", "blocked_text", "lemmas_text", "proof_text"]
