"""The result of ``prove`` as text, for one size or for any. The view in a notebook shows the same sentences."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from gangproof.designs.check.answer import (
    also_violated,
    heading,
    instance_text,
    main_text,
    others_hold_text,
    others_text,
    properties_text,
    trace_text,
    warnings_text,
)
from gangproof.designs.prove.any_size_text import basis_text, claim_text, effort_text, slice_text, stages_text
from gangproof.designs.prove.api import Proved
from gangproof.designs.prove.counterexample_text import command_text, searches_text
from gangproof.designs.prove.proof_text import (
    blocked_text,
    caution_text,
    lemmas_text,
    named,
    one_size_text,
    unbounded_text,
)
from gangproof.output.text import paragraph
from model.results.headline import finding_text as check_finding_text
from model.results.main_properties import MAX_LISTED, provable
from model.results.proof import Search
from model.results.verdict import Outcome, changed, changes_text
from model.results.wording import listed


def proved_text(result: Proved, *, verbose: bool = False) -> str:
    """Return the verdict, a violation, the main properties, what is not covered, and a failed induction step.

    ``verbose`` adds how each property was proved, the lemmas, and how much was compared and searched.
    """
    family = result.family
    verdict = result.outcome.name
    if result.outcome is Outcome.HOLDS and family is not None and family.full is not None:
        verdict += f" for the slice of {family.full.name}"
    parts = [
        heading(result.spec, changed(result.parameters, result.defaults), result.about),
        paragraph(f"{verdict}: {finding_text(result)} ({result.seconds:.2f} s).", indent="  "),
    ]
    if (violated := result.leading_violation) is not None:
        parts += [*trace_text(None, violated, is_in_headline=True, verbose=verbose), *command_text(result)]
    if violated is not None and not verbose:
        others = others_text(result.properties, violated, "--only")
    else:
        parts += also_violated(result.properties, violated, "--only")
        parts += main_text(result.main_verdicts)
        parts += ["", properties_text(result.properties)] if verbose else _paragraphs(list(reasons(result)))
        others = [] if verbose else others_hold_text(result.properties, result.main_verdicts)
    parts += _paragraphs([*others, *remarks(result, verbose=verbose)])
    if result.for_any_values and result.outcome is Outcome.HOLDS:  # not wrapped, so that it can be copied
        parts += ["For every size and value:", f"  {result.for_any_values}"]
    parts += slice_text(family, result.refinement) if family else []
    parts += failure_text(result)
    if verbose or result.outcome is Outcome.UNKNOWN:
        parts += searches_text(result)
    if verbose:
        parts += effort_text(family, result) if family else []
        parts += [*lemmas_text(result), *stages_text(result)]
    return "\n".join([*parts, *warnings_text(warnings_of(result)), *changes_text(result.changes)])


def _paragraphs(sentences: Sequence[str]) -> list[str]:
    return ["", *(paragraph(sentence, indent="  ") for sentence in sentences)] if sentences else []


def finding_text(result: Proved) -> str:
    """Return what follows the outcome in the headline, without a full stop."""
    claim = one_size_text(result) if result.family is None else claim_text(result.family, result.refinement, result)
    if result.refusal and result.outcome is Outcome.UNKNOWN:
        claim = f"nothing can be proved for any size, because {result.refusal.why}"
    if result.assumption:
        claim += f" (assuming {result.assumption})"
    caution = caution_text(result)
    return f"{claim}. {caution}" if caution else claim


def failure_text(result: Proved, *, in_python: bool = False) -> Iterator[str]:
    """Yield where the proof fails. If none was tried, yield what the search found, and how to search further."""
    if result.refusal is None:
        yield from blocked_text(result, in_python=in_python)
    elif result.outcome is Outcome.UNKNOWN:
        search = result.refusal.search
        found = f"{search.outcome.name}: {check_finding_text(search)}"
        yield from ("", paragraph(f"`check` with draws was run instead, and says {found}.", indent="  "))
        yield from ("To search further:", f"  {result.refusal.command}")


def reasons(result: Proved) -> Iterator[str]:
    """Yield why properties are unknown or vacuous, and the reservations about a main one that holds."""
    if result.refusal and result.outcome is Outcome.UNKNOWN:
        return  # the headline has the reason
    main = {verdict.name for verdict in result.main_verdicts}
    names: dict[tuple[Outcome, str], list[str]] = {}
    for verdict in result.properties:
        # The provers separate a reservation from the method with a semicolon.
        has_reservation = verdict.outcome is Outcome.HOLDS and verdict.name in main and "; " in verdict.how
        if has_reservation or verdict.outcome in (Outcome.UNKNOWN, Outcome.VACUOUS):
            names.setdefault((verdict.outcome, verdict.how), []).append(verdict.name)
    for (outcome, how), alike in names.items():
        yield f"{named(alike, 'properties')} ({outcome.value}): {how}"


def remarks(result: Proved, *, in_python: bool = False, verbose: bool = False) -> Iterator[str]:
    """Yield what the proof does not cover, and what to run for that."""
    if result.never_fired:
        yield "`check` shows which guard blocks an action. If it need not fire, say so with m.excuse."
    if result.left_out:
        yield f"Left out (use `{'check' if in_python else 'gangproof check'}`): {_left_out_text(result)}."
        if result.family and not result.refusal and set(provable(result.family.machine)) & set(result.left_out):
            option = "the option only" if in_python else "--only"
            yield f"To prove one of those, name it with {option}" + (
                ", or in m.main." if result.family.machine.main_marks else "."
            )
    found = result.left_out_violated.items()
    if known := [_where(name, search) for name, search in found if name in result.known_violations]:
        yield f"Not part of this proof, and known to be violated: {named(known, 'properties')}."
    yield from unbounded_text(result)
    if result.family is not None:
        yield from basis_text(result.family, result, in_python=in_python, verbose=verbose or in_python)
    elif result.parameters and any(verdict.outcome is Outcome.HOLDS for verdict in result.properties):
        yield instance_text("This covers one set of sizes:", result.parameters) + "."
        if result.for_any_values and in_python:
            yield "For every size and value, pass any_values=True."


def _where(name: str, search: Search) -> str:
    return instance_text(f"{name} with", search.parameters) if search.parameters else name


def _left_out_text(result: Proved) -> str:
    main = [claim.name for claim in result.main if claim.name in result.left_out]
    if not main or len(result.left_out) <= MAX_LISTED:
        return named(result.left_out, "properties")
    return listed([*main, f"{len(result.left_out) - len(main)} more"])


def warnings_of(result: Proved) -> list[str]:
    """Return the likely slips of the spec, and why a certificate is missing."""
    return [*result.warnings, *filter(None, [result.not_certified])]
