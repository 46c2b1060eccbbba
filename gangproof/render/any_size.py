"""A proof for any size as text."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.render.counterexample import command_text, searches_text
from gangproof.render.proof import blocked_text, lemmas_text, unbounded_text
from gangproof.render.text import WIDTH, counted, paragraph, table
from gangproof.render.verdict import also_violated, heading, trace_text, warnings_text
from model.extent import covered_text, listed, sizes_text
from model.proof import AnySize, Proof
from model.verdict import Outcome, assignment
from specs._support.subjects import subject_of

if TYPE_CHECKING:
    from specs._support.families import SpecFamily
    from specs._support.slices.check import SliceReport

_MAX_NAMED = 4


def any_size_text(family: SpecFamily, report: SliceReport | None, proof: Proof, *, verbose: bool = False) -> str:
    """Return the claim, the properties, what stays fixed, and a failed induction step or a violation. ``verbose`` adds
    the lemmas, and how much was compared and searched."""
    same = _same_reason(proof)
    rows = [(c.verdict.name, c.verdict.kind, c.verdict.outcome.value, same or c.verdict.how) for c in proof.claimed]
    parts = [
        heading(proof.spec, proof.parameters, subject_of(family.machine)),
        paragraph(_headline(family, report, proof), indent="  "),
        *([paragraph(f"Nothing can be proved: {proof.claimed[0].verdict.how}", indent="  ")] if same else []),
        "",
        table(["property", "kind", "verdict", "because"], rows),
    ]
    if proof.left_out:
        left = f"Left out (use `gangproof check`): {', '.join(proof.left_out)}."
        parts += ["", paragraph(left, indent="  ")]
    for note in unbounded_text(proof):
        parts += ["", paragraph(note, indent="  ")]
    parts += [*basis_text(family, report, proof), *blocked_text(proof)]
    if verbose or proof.outcome is Outcome.UNKNOWN:
        parts += searches_text(proof)
    if verbose:
        parts += [*effort_text(family, proof), *lemmas_text(proof), *_stages(proof)]
    parts += warnings_text(family.machine.warnings)
    violated = proof.leading_violation
    if violated is not None:
        parts += ["", *trace_text(family.machine.with_auxiliary(), violated), *command_text(proof)]
    return "\n".join([*parts, *also_violated(proof.properties, violated, "--only")])


def _same_reason(proof: Proof) -> str:
    """If all claims are unknown for one reason, return the text that the table has instead of it."""
    unknown = all(c.verdict.outcome is Outcome.UNKNOWN for c in proof.claimed)
    return "see above" if unknown and len(proof.claimed) > 1 == len({c.verdict.how for c in proof.claimed}) else ""


def _headline(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    verdict = proof.outcome.value.upper()
    if proof.outcome is Outcome.HOLDS and report is not None and family.full is not None:
        verdict += f" for the slice of {family.full.name}"
    return f"{verdict}: {claim_text(family, report, proof)} ({proof.seconds:.2f} s)."


def claim_text(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    """Return what the verdict is about, in one sentence without its full stop."""
    if proof.outcome is Outcome.VIOLATED:
        first = proof.leading_violation
        assert first is not None
        return f"{first.name}, {first.how}"
    if proof.outcome is Outcome.VACUOUS:
        vacuous = next(verdict for verdict in proof.properties if verdict.outcome is Outcome.VACUOUS)
        return f"{vacuous.name}, {vacuous.how}"
    found = proof.any_size
    if proof.outcome is not Outcome.HOLDS or found is None:
        unproved = sum(verdict.outcome is not Outcome.HOLDS for verdict in proof.properties)
        extent = "any size and value" if family.any_values else "any size"
        return f"{unproved} of {len(proof.claimed)} properties could not be proved for {extent}"
    names = [verdict.name for verdict in proof.properties]
    what = counted(len(names), "property", "properties")
    if family.any_values:
        return f"{listed(names) if len(names) <= _MAX_NAMED else what} {_extent(found, proof)}"
    sizes = sizes_text(found) or "at the given sizes only, because no single parameter sets a size"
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
    is_affected = proof.unbounded and any(claimed.statement for claimed in proof.claimed)
    return "; for liveness, counters whose range is not proved are unbounded" if is_affected else ""


def _fixed_text(found: AnySize, proof: Proof) -> str:
    fixed = (name for name in proof.parameters if name not in found.open_parameters)
    return " ".join(assignment(name, proof.parameters[name]) for name in fixed)


def basis_text(family: SpecFamily, report: SliceReport | None, proof: Proof, *, in_python: bool = False) -> list[str]:
    """Return the lines about what was proved in place of the spec, and what stays fixed."""
    design = ["", paragraph(f"This is about {family.design}.", indent="  ")] if family.design else []
    return [*_liveness(proof), *design, *_sliced(family, report), *_basis(family, proof, in_python)]


def _stages(proof: Proof) -> Iterator[str]:
    for claimed in proof.claimed:
        name = claimed.verdict.name
        lists = {
            f"The rank for {name} (each step lowers one number, and raises none above it):": claimed.rank,
            f"A state that violates {name} leads to a contradiction:": claimed.stages,
        }
        for title, lines in lists.items():
            if lines:
                yield from ("", paragraph(title, indent="  "), "")
                yield from (paragraph(f"  {line}", indent="      ") for line in lines)


def _liveness(proof: Proof) -> Iterator[str]:
    """Say what each liveness property means, because a name such as "every gang ends" may suggest more."""
    for claimed in proof.claimed:
        if claimed.statement is not None:
            yield from ("", paragraph(f"{claimed.verdict.name}: {claimed.statement}", indent="  "))


def _sliced(family: SpecFamily, report: SliceReport | None) -> Iterator[str]:
    """Describe the refinement check, and the parts of the spec that the slice leaves out."""
    if family.slice_ is None or family.full is None:
        return
    given = " ".join(assignment(k, v) for k, v in family.full.parameters.items())
    yield ""
    if report is None:
        yield paragraph(f"The refinement check of {family.full.name} {given} did not finish in time.", indent="  ")
        return
    if report.first_bad is not None:
        yield paragraph(
            f"{family.full.name} {given} does not refine the slice, so the proof does not apply to it:", indent="  "
        )
        yield report.first_bad.text
        return
    yield paragraph(
        f"The proof is about a slice (an abstraction) of {family.full.name}. At {given}, each of the {report.steps:,}"
        f" steps from {report.states:,} states is a step of the slice or leaves it unchanged ({report.stutters:,}).",
        indent="  ",
    )
    names = [*(v.name for v in family.full.variables), *(a.name for a in family.full.actions)]
    removed = family.slice_.removed
    yield ""
    yield table(("left out", "because"), [(n, removed[n]) for n in names if n in removed], WIDTH)


def effort_text(family: SpecFamily, proof: Proof) -> Iterator[str]:
    """Yield the sizes that were compared, the sums that were tracked, and the states that were sampled."""
    found = proof.any_size
    if found is None:
        return
    tried = "sizes and values" if family.any_values else "sizes"
    fewer = f" (at {', '.join(found.fewer)} with fewer actions)" if found.fewer else ""
    states = "; ".join(f"{count:,} with {size}" for size, count in found.explored.items())
    sums = "1 sum is" if found.counters == 1 else f"{found.counters} sums are"
    summary = (
        f"The spec is the same at all {found.compared} {tried} tried{fewer}. {sums} tracked by counters, with"
        f" {found.changes} proved updates. States searched for violations and lemmas: {states}."
    )
    yield from ("", paragraph(summary, indent="  "))


def _basis(family: SpecFamily, proof: Proof, in_python: bool) -> Iterator[str]:
    """Describe the parameters that stay fixed."""
    found = proof.any_size
    if found is None:
        return
    remarks = _on_values(found, proof) if family.any_values else _on_fixed(family, found, proof, in_python)
    for text in remarks:
        yield from ("", paragraph(text, indent="  "))


def _on_values(found: AnySize, proof: Proof) -> Iterator[str]:
    if proof.outcome is not Outcome.HOLDS and any(verdict.outcome is Outcome.HOLDS for verdict in proof.properties):
        yield f"The properties that hold do so {_extent(found, proof)}."
    for value in found.values:
        if value.why_shared:
            yield f"The proof does not cover a tuple for {value.name}: {value.why_shared}."
    for name, why in found.fixed_sizes.items():
        yield f"The size {name} stays fixed: {why}."


def _on_fixed(family: SpecFamily, found: AnySize, proof: Proof, in_python: bool) -> Iterator[str]:
    if not found.open_parameters or not (fixed := _fixed_text(found, proof)):
        return
    numbers = [name for name, value in proof.parameters.items() if type(value) in (int, list)]
    names = [name for name in numbers if name not in found.open_parameters]
    option = "any_values" if in_python else "--any"
    example = f"{option}={names}" if in_python else f"{option} {','.join(names)}"
    hint = f"use {option}" if family.slice_ else f"name it in {option}, as in {example}"
    yield f"Fixed parameters: {fixed}." + (f" To prove for every value of a number, {hint}." if names else "")
