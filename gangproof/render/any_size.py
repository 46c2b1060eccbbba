"""A proof for any size as text."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.render.proof import blocked_text, lemmas_text
from gangproof.render.text import WIDTH, counted, paragraph, table
from gangproof.render.verdict import also_violated, instance_text, trace_text, warnings_text
from model.proof import AnySize, Proof
from model.verdict import Outcome, assignment

if TYPE_CHECKING:
    from specs._support.families import SpecFamily
    from specs._support.slices.check import SliceReport


def any_size_text(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    """Return the verdict, the properties, the assumptions, the lemmas, and a failed induction step or a violation."""
    same = _same_reason(proof)
    rows = [(c.verdict.name, c.verdict.kind, c.verdict.outcome.value, same or c.verdict.how) for c in proof.claimed]
    parts = [
        paragraph(instance_text(proof.spec, proof.parameters), indent="  "),
        paragraph(_headline(family, report, proof), indent="  "),
        *([paragraph(f"Nothing can be proved: {proof.claimed[0].verdict.how}", indent="  ")] if same else []),
        "",
        table(["property", "kind", "verdict", "because"], rows),
    ]
    if proof.left_out:
        left = f"Left out (use `gangproof check`): {', '.join(proof.left_out)}."
        parts += ["", paragraph(left, indent="  ")]
    parts += [*_sliced(family, report), *_basis(proof), *lemmas_text(proof), *blocked_text(proof)]
    parts += warnings_text(family.machine.warnings)
    violated = proof.first_violation
    if violated is not None:
        parts += ["", *trace_text(family.machine.with_auxiliary(), violated)]
    return "\n".join([*parts, *also_violated(proof.properties, violated)])


def _same_reason(proof: Proof) -> str:
    """If all claims are unknown for one reason, return the text that the table has instead of it."""
    unknown = all(c.verdict.outcome is Outcome.UNKNOWN for c in proof.claimed)
    return "see above" if unknown and len(proof.claimed) > 1 == len({c.verdict.how for c in proof.claimed}) else ""


def _headline(family: SpecFamily, report: SliceReport | None, proof: Proof) -> str:
    holding = sum(c.verdict.outcome is Outcome.HOLDS for c in proof.claimed)
    verdict = proof.outcome.value.upper()
    match proof.outcome:
        case Outcome.HOLDS:
            what = f"{counted(len(proof.claimed), 'property', 'properties')} {_any_number(proof.any_size)}"
            if report is not None and family.full is not None:
                verdict += f" for the slice of {family.full.name}"
                what += "; refinement is checked only at the sizes below"
        case Outcome.VIOLATED:
            first = proof.first_violation
            assert first is not None
            what = f"{first.name}, {first.how}"
        case _:
            what = f"{len(proof.claimed) - holding} of {len(proof.claimed)} properties could not be proved for any size"
    return f"{verdict}: {what} ({proof.seconds:.2f} s)."


def _any_number(found: AnySize | None) -> str:
    assert found is not None
    names = [f"{sort} ({', '.join(by)})" for sort, by in found.sorts.items() if by]
    listed = " and ".join([", ".join(names[:-1]), names[-1]] if len(names) > 1 else names)
    how_many = (
        f"for any number of {listed}" if names else "at the given sizes only, because no single parameter sets a size"
    )
    return f"{how_many}, in runs of any length"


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


def _basis(proof: Proof) -> Iterator[str]:
    """Describe the sizes that were compared and the sums that were tracked."""
    found = proof.any_size
    if found is None:
        return
    yield ""
    fewer = f" (at {', '.join(found.fewer)} with fewer actions)" if found.fewer else ""
    deciding = {name for by in found.sorts.values() for name in by}
    others = " ".join(assignment(k, v) for k, v in proof.parameters.items() if k not in deciding)
    given = f" Fixed parameters: {others}." if others and deciding else ""
    states = "; ".join(f"{count:,} with {size}" for size, count in found.explored.items())
    sums = "1 sum is" if found.counters == 1 else f"{found.counters} sums are"
    yield paragraph(
        f"The spec is the same at all {found.compared} sizes tried{fewer}. {sums} tracked by counters, with"
        f" {found.changes} proved updates. States searched for violations and lemmas:"
        f" {states}.{given}",
        indent="  ",
    )
