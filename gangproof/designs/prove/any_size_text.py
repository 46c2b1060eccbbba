"""The parts of the text of a proof for any size."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.designs.prove.proof_text import vacuous_text
from gangproof.designs.slice import left_out_table
from gangproof.designs.verdict_text import what_happens
from gangproof.output.document import Block, Code, Hint, Lines, Medium, Only, Section
from gangproof.runtime.english import counted
from model.results.extent import covered_text, own_values_advice
from model.results.main_properties import why_unprovable
from model.results.proof import Proof
from model.results.proof_extent import AnySize
from model.results.verdict import Outcome
from model.results.wording import assignment, format_values, listed
from specs._support.subjects import pointer_to_code, subject_of

if TYPE_CHECKING:
    from specs._support.families import SpecFamily
    from specs._support.slices.check import SliceReport

_MAX_NAMED = 2
"""More names would push the sizes and values off the first lines. The rows below have them."""


def claim_text(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    """Return what the verdict is about, in one sentence without its full stop."""
    if proof.outcome is Outcome.VIOLATED:
        first = proof.leading_violation
        assert first is not None
        search = proof[first.name].found_by
        sizes = f" at {format_values(search.parameters)}" if search and search.parameters else ""
        return f"{first.name}{sizes}. {what_happens(first)}"
    if proof.outcome is Outcome.VACUOUS:
        return vacuous_text(proof)
    found = proof.any_size
    if proof.outcome is not Outcome.HOLDS or found is None:
        unproved = sum(verdict.outcome is not Outcome.HOLDS for verdict in proof.properties)
        extent = "any size and value" if family.any_values else "any size"
        if family.any_values and why_unprovable(family.machine):
            names = [verdict.name for verdict in proof.properties if verdict.outcome is not Outcome.HOLDS]
            if len(names) <= _MAX_NAMED:
                return f"{listed(names)} could not be proved for every value"
            extent = "every value"
        return f"{unproved} of {len(proof.claimed)} properties could not be proved for {extent}"
    what = counted(len(proof.claimed), "property", "properties")
    if family.any_values:
        names = [verdict.name for verdict in proof.properties]
        return f"{listed(names) if len(names) <= _MAX_NAMED else what} {_extent(found, proof)}"
    sizes = covered_text(found) or "at the given sizes only, because no single parameter sets a size"
    is_sliced = report is not None and family.full is not None
    extent = f"{sizes}, in runs of any length{_unbounded_liveness(proof)}"
    return f"{what} {extent}" + "; refinement is checked only at the sizes below" * is_sliced


def _extent(found: AnySize, proof: Proof) -> str:
    """Return the sizes and values that a proof for any value covers, and what stays fixed."""
    parts = [covered_text(found), "in runs of any length"]
    if fixed := _fixed_text(found, proof):
        parts.append(f"with {fixed} fixed")
    return ", ".join(filter(None, parts)) + _unbounded_liveness(proof)


def _unbounded_liveness(proof: Proof) -> str:
    """Without a bound there are more runs, which only strengthens a safety property. A run that stops never ends."""
    is_affected = proof.faulty_steps.unbounded and any(claimed.reasoning.statement for claimed in proof.claimed)
    return "; for liveness, counters whose range is not proved are unbounded" if is_affected else ""


def _fixed_text(found: AnySize, proof: Proof) -> str:
    fixed = (name for name in proof.parameters if name not in found.open_parameters)
    return " ".join(assignment(name, proof.parameters[name]) for name in fixed)


def basis_text(family: SpecFamily, proof: Proof, *, verbose: bool) -> Iterator[Block]:
    """Yield the sentences about what stays fixed, and what was proved in place of the spec."""
    # A name such as "every gang ends" may suggest more than the formula says.
    yield from (
        f"{claimed.verdict.name}: {claimed.reasoning.statement}"
        for claimed in proof.claimed
        if claimed.reasoning.statement
    )
    if (found := proof.any_size) is not None:
        yield from _on_values(found, proof) if family.any_values else _on_fixed(found, proof)
        if subject_of(family.machine).startswith("your") and not family.machine.bundled:
            yield from filter(None, [own_values_advice(found)])
    is_brief = bool(family.design) and not verbose and not why_unprovable(family.machine)
    yield Only(Medium.NOTEBOOK, list(_why_fixed(proof, is_brief=False)))  # which has no --verbose
    yield Only(~Medium.NOTEBOOK, list(_why_fixed(proof, is_brief=is_brief)))
    if family.design:
        yield f"This is about {family.design}. {pointer_to_code(family.machine)}".strip()


def _why_fixed(proof: Proof, *, is_brief: bool) -> Iterator[Block]:
    """The lines of a bundled design are of little use to its reader."""
    if is_brief and len(proof.why_fixed) > 1:
        names = listed(list(proof.why_fixed))
        yield Hint(
            f"Fixed, because the design needs their values to build its machine: {names}",
            command="--verbose says where",
        )
        return
    sorts = proof.any_size.sorts if proof.any_size else {}
    if fixed_sorts := [name for name in proof.why_fixed if name in sorts]:
        yield f"Other numbers of {listed(fixed_sorts)} are not proved, because {proof.why_fixed[fixed_sorts[0]]}."
    for name, why in proof.why_fixed.items():
        if name not in fixed_sorts:
            yield f"Fixed: {why}." if why.startswith(f"{name} ") else f"Fixed: {name}, because {why}."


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


def slice_blocks(family: SpecFamily, report: SliceReport | None) -> Iterator[Block]:
    """Describe the refinement check, and the parts of the spec that the slice leaves out."""
    if family.slice_ is None or family.full is None:
        return
    name = family.full.name
    given = " ".join(assignment(*item) for item in family.full.parameters.items())
    if report is None:
        yield Lines([f"The refinement check of {name} {given} did not finish in time."])
    elif report.first_bad is not None:
        fault = f"{name} {given} does not refine the slice, so the proof does not apply to it:"
        yield Lines([fault, Code(report.first_bad.text)])
    else:
        compared = (
            f"The proof is about a slice (an abstraction) of {name}. At {given}, each of the {report.steps:,} steps "
            f"from {report.states:,} states is a step of the slice or leaves it unchanged ({report.stutters:,})."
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
        yield f"The properties that hold do so {_extent(found, proof)}."
    if found.at_sizes and found.conditions:
        yield f"At the given sizes, the spec accepts only values with {listed(found.conditions)}."
    for value in found.values:
        if value.why_shared:
            yield f"The proof does not cover a tuple for {value.name}: {value.why_shared}."


def _on_fixed(found: AnySize, proof: Proof) -> Iterator[Block]:
    if not (fixed := _fixed_text(found, proof)):
        return
    numbers = [name for name, value in proof.parameters.items() if type(value) in (int, list)]
    may_open = set(numbers) - found.open_parameters - proof.why_fixed.keys()
    yield f"Fixed parameters: {fixed}."
    if may_open:
        advice = "To prove for every value of a number, use"
        yield Hint(command=f"{advice} --any", python=f"{advice} any_values=True")
