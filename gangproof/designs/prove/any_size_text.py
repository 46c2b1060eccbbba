"""The parts of the text of a proof for any size."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.designs.prove.proof_text import UNBOUNDED_LIVENESS, subject_text, unknown_text, vacuous_text
from gangproof.designs.slice import left_out_table
from gangproof.designs.verdict_text import what_happens
from gangproof.output.document import Block, Code, Hint, Lines, Medium, Only, Section
from model.parameters.family.advice import Correctable
from model.results.extent import covered_text, own_values_advice
from model.results.main_properties import why_unprovable
from model.results.proof import Proof
from model.results.proof_extent import AnySize
from model.results.verdict import Outcome
from model.results.wording import assignment, format_values, listed, plural_of
from specs._support.subjects import is_own, pointer_to_code

if TYPE_CHECKING:
    from specs._support.families import SpecFamily
    from specs._support.slices.check import SliceReport


def claim_text(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    """Return what the verdict is about, in one sentence without its full stop."""
    if proof.outcome is Outcome.VIOLATED:
        first = proof.leading_violation
        assert first is not None
        search = proof[first.name].found_by
        sizes = f" at {format_values(search.parameters)}" if search and search.parameters else ""
        return f"{first.name} does not hold{sizes}. {what_happens(first)}"
    if proof.outcome is Outcome.VACUOUS:
        return vacuous_text(proof)
    found = proof.any_size
    if proof.outcome is not Outcome.HOLDS or found is None:
        return unknown_text(proof)
    proved = f"{subject_text(proof.properties)} proved"
    if family.any_values:
        return f"{proved} {_extent(found, proof)}"
    sizes = covered_text(found) or "at the given sizes only, because no single parameter sets a size"
    is_sliced = report is not None and family.full is not None
    in_slice = ". That the full spec behaves like its slice is checked only at the sizes below" if is_sliced else ""
    return f"{proved} {sizes}{_unbounded_liveness(proof)}{in_slice}"


def _extent(found: AnySize, proof: Proof) -> str:
    """Return the sizes and values that a proof for any value covers, and what stays fixed."""
    parts = [covered_text(found)]
    if fixed := _fixed_text(found, proof):
        parts.append(f"{'and' if found.at_sizes else 'but'} only with {fixed}" if parts[0] else f"only with {fixed}")
    return ", ".join(filter(None, parts)) + _unbounded_liveness(proof)


def _unbounded_liveness(proof: Proof) -> str:
    """Without a bound there are more runs, which only strengthens a safety property. A run that stops never ends."""
    is_affected = proof.faulty_steps.unbounded and any(claimed.reasoning.statement for claimed in proof.claimed)
    return f". {UNBOUNDED_LIVENESS}" if is_affected else ""


def _fixed_text(found: AnySize, proof: Proof) -> str:
    fixed = (name for name in proof.parameters if name not in found.open_parameters)
    return " ".join(assignment(name, proof.parameters[name]) for name in fixed)


def basis_text(family: SpecFamily, proof: Proof, *, verbose: bool) -> Iterator[Block]:
    """Yield the sentences about what stays fixed, and what was proved in place of the spec."""
    # A name such as "every gang ends" may suggest more than the formula says.
    yield from (
        f"{claimed.verdict.name} says that {claimed.reasoning.statement}"
        for claimed in proof.claimed
        if claimed.reasoning.statement
    )
    if (found := proof.any_size) is not None:
        yield from _on_values(found, proof) if family.any_values else _on_fixed(found, proof)
        if is_own(family.machine) and not family.machine.bundled and proof.outcome is Outcome.HOLDS:
            yield from filter(None, [own_values_advice(found)])
    if verbose or proof.outcome is not Outcome.VIOLATED:  # beside a violation, this would be taken for its remedy
        has_cycle = bool(why_unprovable(family.machine))
        is_brief = bool(family.design) and not verbose and not has_cycle
        yield Only(Medium.NOTEBOOK, list(_why_fixed(proof, is_brief=False, has_cycle=has_cycle)))  # it has no --verbose
        yield Only(~Medium.NOTEBOOK, list(_why_fixed(proof, is_brief=is_brief, has_cycle=has_cycle and not verbose)))
    if family.design:
        yield f"The proof is about {family.design}. {pointer_to_code(family.machine)}".strip()


def _why_fixed(proof: Proof, *, is_brief: bool, has_cycle: bool) -> Iterator[Block]:
    """The lines of a bundled design are of little use to its reader."""
    if is_brief and len(proof.why_fixed) > 1:
        names = listed(list(proof.why_fixed))
        yield Hint(
            f"The prover cannot vary {names}, because they change the structure of the spec",
            command="To see where, add --verbose",
        )
        return
    sorts = proof.any_size.sorts if proof.any_size else {}
    if fixed_sorts := [name for name in proof.why_fixed if name in sorts]:
        elements = listed([plural_of(sort) for sort in fixed_sorts])
        cause = "the spec has a scheduling cycle" if has_cycle else proof.why_fixed[fixed_sorts[0]]
        yield f"The proof covers no other number of {elements}, because {cause}."
    for name, why in proof.why_fixed.items():
        if name in fixed_sorts:
            continue
        if isinstance(why, Correctable):
            advice = f"To cover every value of {name} too, import by_size from model.language, and change {why.at} to:"
            yield Section(advice, [Code(why.line)])
        else:
            yield f"The prover cannot vary {name}, because {why}."


def stage_blocks(proof: Proof) -> Iterator[Block]:
    """Yield the ranks, and the facts by which a stuck state is refuted."""
    for claimed in proof.claimed:
        name = claimed.verdict.name
        lists = {
            f"The rank for {name} (each step lowers one number, and raises none above it):": claimed.reasoning.rank,
            f"From some point on, in a fair run that violates {name}:": claimed.reasoning.deductions,
            f"A state that violates {name} leads to a contradiction:": claimed.reasoning.stages,
        }
        yield from (Section(title, [Lines(lines)]) for title, lines in lists.items() if lines)


def slice_blocks(family: SpecFamily, report: SliceReport | None, *, verbose: bool) -> Iterator[Block]:
    """Describe the refinement check, and the parts of the spec that the slice leaves out."""
    if family.slice_ is None or family.full is None:
        return
    name = family.full.name
    given = " ".join(assignment(*item) for item in family.full.parameters.items())
    if report is None:
        yield Lines([f"Time ran out before gangproof could check that {name} {given} behaves like its slice."])
    elif report.first_bad is not None:
        fault = f"{name} {given} takes a step that its slice does not allow, so the proof does not apply to it:"
        yield Lines([fault, Code(report.first_bad.text)])
    else:
        compared = (
            f"The proof is about a slice of {name}, which is a simpler spec without some details. With {given}, the "
            f"slice allows every step that {name} can take."
        )
        if verbose:
            compared += (
                f" Those are {report.steps:,} steps from {report.states:,} states, of which {report.stutters:,} leave "
                "the slice unchanged."
            )
        yield Lines([compared])
        yield left_out_table(family.slice_, family.full)


def effort_text(family: SpecFamily, proof: Proof) -> str:
    """Return the sizes that were compared, the sums that were tracked, and the states that were sampled."""
    found = proof.any_size
    if found is None or found.at_sizes:
        return ""
    tried = "sizes and values" if family.any_values else "sizes"
    fewer = f" (at {', '.join(found.fewer)} with fewer actions)" if found.fewer else ""
    states = "; ".join(f"{count:,} with {size}" for size, count in found.explored.items())
    sums = "1 sum is" if found.counters == 1 else f"{found.counters} sums are"
    return (
        f"The spec is the same at all {found.compared} {tried} tried{fewer}. {sums} tracked by counters, with"
        f" {found.changes} proved updates. States searched for violations and lemmas: {states}."
    )


def _on_values(found: AnySize, proof: Proof) -> Iterator[str]:
    if proof.outcome is not Outcome.HOLDS and any(verdict.outcome is Outcome.HOLDS for verdict in proof.properties):
        yield f"The properties that hold are proved {_extent(found, proof)}."
    if found.at_sizes and found.conditions:
        yield f"At the given sizes, the spec accepts only values with {listed(found.conditions)}."
    for value in found.values:
        if value.why_shared:
            yield f"The proof does not cover a list of different values for {value.name}, because {value.why_shared}."


def _on_fixed(found: AnySize, proof: Proof) -> Iterator[Block]:
    if not (fixed := _fixed_text(found, proof)):
        return
    numbers = [name for name, value in proof.parameters.items() if type(value) in (int, list)]
    may_open = set(numbers) - found.open_parameters - proof.why_fixed.keys()
    yield f"The proof keeps {fixed} fixed."
    if may_open and proof.outcome is not Outcome.VIOLATED:
        advice = "To prove it for every value too, use"
        yield Hint(command=f"{advice} --any", python=f"{advice} any_values=True")
