"""The answer of ``prove``, for one size or for any."""

from collections.abc import Iterator

from gangproof.designs.blocks import (
    all_properties,
    also_violated,
    changes_in_force,
    claim_sentences,
    exclusion_lines,
    heading,
    instance_text,
    main_table,
    others_hold_text,
    others_text,
    properties_table,
    run_blocks,
    warning_lines,
)
from gangproof.designs.prove.any_size_text import basis_text, claim_text, effort_text, slice_blocks, stage_blocks
from gangproof.designs.prove.counterexample_text import command_block, searches_block
from gangproof.designs.prove.proof_text import (
    blocked_blocks,
    caution_text,
    lemma_blocks,
    named,
    one_size_text,
    unbounded_text,
)
from gangproof.designs.prove.record import ProofRecord
from gangproof.output.document import (
    Block,
    Code,
    Details,
    Duration,
    Headline,
    Hint,
    Lines,
    Medium,
    Only,
    Section,
    Timed,
)
from model.results.basis import Basis
from model.results.claimed import Claimed
from model.results.covered import in_sets
from model.results.main_properties import MAX_LISTED, provable
from model.results.verdict import Outcome, changed
from model.results.wording import listed


def proof_blocks(result: ProofRecord, *, verbose: bool) -> Iterator[Block]:
    """Yield the verdict, a violation, the main properties, what is not covered, and a failed induction step.

    ``verbose`` adds how each property was proved, the lemmas, and how much was compared and searched.
    """
    family, violated = result.family, result.leading_violation
    verdict = result.outcome.name
    if result.outcome is Outcome.HOLDS and family is not None and family.full is not None:
        verdict += f" for the slice of {family.full.name}"
    first_lines: list[Block] = [
        heading(result.spec, changed(result.parameters, result.defaults), result.about),
        Timed(Headline(f"{verdict}: {finding_text(result)}"), Duration(result.seconds), "."),
    ]
    yield Lines([*first_lines, *(claim_sentences(violated, is_in_headline=True) if violated else ())])
    if violated is not None:
        yield from run_blocks(violated, verbose=verbose)
        yield command_block(result)
        if result.exclusion is not None:
            yield exclusion_lines(result.exclusion)
    yield from _properties(result, verbose=verbose)
    if family is not None:
        yield from slice_blocks(family, result.refinement)
    yield from _failure(result)
    if verbose or result.outcome is Outcome.UNKNOWN:
        yield searches_block(result)
    if verbose:
        yield from _evidence(result)
    else:
        yield all_properties(result.properties)
        yield Details("How it was proved", lambda: _evidence(result))
    yield warning_lines([*result.warnings, *filter(None, [result.not_certified])])
    yield changes_in_force(result.changes)


def _properties(result: ProofRecord, *, verbose: bool) -> Iterator[Block]:
    violated = result.leading_violation
    violations = also_violated(result.properties, violated, "--only NAME")
    closing: list[Block] = []
    if violated is not None and not verbose:
        closing += [violations, others_text(result.properties)]
    else:
        yield violations
        yield main_table(result.main_verdicts)
        if verbose:
            yield properties_table(result.properties)
        else:
            yield Lines(list(reasons(result)))
            closing.append(others_hold_text(result.properties, result.main_verdicts))
    closing += remarks(result, verbose=verbose)
    if result.for_any_values and result.outcome is Outcome.HOLDS:
        closing.append(Only(Medium.TERMINAL, [Section("For every size and value:", [Code(result.for_any_values)])]))
    yield Lines(closing)


def _failure(result: ProofRecord) -> Iterator[Block]:
    """Yield where the proof fails. For a proof at fixed sizes, add what the draws have found, and how to go on."""
    yield from blocked_blocks(result)
    beyond = result.beyond
    if beyond is None or result.outcome is Outcome.VIOLATED:
        return
    lines: list[Block] = []
    if beyond.search is not None and beyond.search.outcome is not Outcome.VIOLATED:
        draws = beyond.search.draws
        sampled = f"{in_sets(draws.sampled)}{draws.how_far}" if draws and draws.sampled else "the given set"
        lines.append(f"Beyond any proof, a search of {sampled} found no violation.")
    if beyond.liveness:
        lines.append(Section(f"To check {listed(beyond.liveness)}:", [Code(beyond.liveness_command)]))
    else:
        lines.append(Section("To search other sizes further:", [Code(beyond.command)]))
    yield Lines(lines)


def _evidence(result: ProofRecord) -> Iterator[Block]:
    yield Lines([effort_text(result.family, result)] if result.family else [])
    yield from lemma_blocks(result)
    yield from stage_blocks(result)


def finding_text(result: ProofRecord) -> str:
    """Return what follows the outcome in the headline, without a full stop."""
    claim = one_size_text(result) if result.family is None else claim_text(result.family, result.refinement, result)
    if result.assumption:
        claim += f" (assuming {result.assumption})"
    caution = caution_text(result)
    return f"{claim}. {caution}" if caution else claim


def reasons(result: ProofRecord) -> Iterator[str]:
    """Yield why properties are unknown or vacuous, and the reservations about a main one that holds."""
    main = {verdict.name for verdict in result.main_verdicts}
    names: dict[tuple[Outcome, str], list[str]] = {}
    for verdict in result.properties:
        has_reservation = verdict.basis is Basis.RESERVATION and verdict.name in main
        if has_reservation or verdict.outcome in (Outcome.UNKNOWN, Outcome.VACUOUS):
            names.setdefault((verdict.outcome, verdict.how), []).append(verdict.name)
    for (outcome, how), alike in names.items():
        yield f"{named(alike, 'properties')} ({outcome.value}): {how}"


def remarks(result: ProofRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield what the proof does not cover, and what to run for that."""
    if result.unreached.never_fired:
        yield "`check` shows which guard blocks an action. If it need not fire, say so with m.excuse."
    if result.left_out:
        left_out = _left_out_text(result)
        yield Only(Medium.TERMINAL, [f"Left out (use `gangproof check`): {left_out}."])
        yield Only(~Medium.TERMINAL, [f"Left out (use `check`): {left_out}."])
        if result.family and not result.beyond and set(provable(result.family.machine)) & set(result.left_out):
            advice = "To prove one of those, name it with {}"
            advice += ", or in m.main" if result.family.machine.main_marks else ""
            yield Hint(command=advice.format("--only"), python=advice.format("the option only"))
    if known := [_where(violation) for violation in result.searched.violated_beside if violation.verdict.is_known]:
        yield f"Not part of this proof, and known to be violated: {named(known, 'properties')}."
    yield from unbounded_text(result)
    if result.family is not None:
        yield from basis_text(result.family, result, verbose=verbose)
    elif result.parameters and any(verdict.outcome is Outcome.HOLDS for verdict in result.properties):
        yield instance_text("This covers one set of sizes:", result.parameters) + "."
        if result.for_any_values:
            yield Hint(python="For every size and value, pass any_values=True")


def _where(violation: Claimed) -> str:
    name, search = violation.verdict.name, violation.found_by
    return instance_text(f"{name} with", search.parameters) if search and search.parameters else name


def _left_out_text(result: ProofRecord) -> str:
    main = [claim.name for claim in result.main if claim.name in result.left_out]
    if not main or len(result.left_out) <= MAX_LISTED:
        return named(result.left_out, "properties")
    return listed([*main, f"{len(result.left_out) - len(main)} more"])
