"""The answer of ``prove``, for one size or for any."""

from collections.abc import Iterator, Sequence
from typing import Final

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
    MAX_NAMED,
    blocked_blocks,
    caution_text,
    explained,
    lemma_blocks,
    named,
    not_proved_text,
    one_size_text,
    unbounded_text,
)
from gangproof.designs.prove.record import ProofRecord
from gangproof.output.document import (
    Block,
    Code,
    Details,
    Headline,
    Hint,
    Lines,
    Medium,
    Only,
    Section,
)
from gangproof.runtime.english import counted
from model.results.basis import Basis
from model.results.claimed import Claimed
from model.results.main_properties import MAX_LISTED, provable
from model.results.verdict import Outcome, PropertyVerdict, changed
from model.results.wording import listed

_IN_WORDS: Final = {Outcome.VACUOUS: "not put to the test"}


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
        Headline(f"{verdict}: {finding_text(result)}."),
    ]
    yield Lines([*first_lines, *(claim_sentences(violated, is_in_headline=True) if violated else ())])
    if violated is not None:
        yield from run_blocks(violated, verbose=verbose)
        yield command_block(result)
        if result.exclusion is not None:
            yield exclusion_lines(result.exclusion)
    # The cause of UNKNOWN and its remedy belong beside the headline.
    is_cause_first = result.outcome is Outcome.UNKNOWN
    if is_cause_first:
        yield from blocked_blocks(result)
    yield from _properties(result, verbose=verbose)
    if family is not None:
        yield from slice_blocks(family, result.refinement, verbose=verbose)
    if not is_cause_first:
        yield from blocked_blocks(result)
    yield from _other_sizes(result)
    if verbose:
        yield searches_block(result)
        yield from _evidence(result)
        yield Only(Medium.TERMINAL, [f"The proof took {result.seconds:.1f} s."])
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
        is_in_headline = len(result.properties) <= (MAX_NAMED if result.outcome is Outcome.HOLDS else 1)
        if not is_in_headline or any(verdict.sentence for verdict in result.main_verdicts):
            yield main_table(result.main_verdicts)
        if verbose:
            yield properties_table(result.properties)
        else:
            yield Lines([*reasons(result, but=explained(result)), _advice_on_time(result)])
            closing.append("" if is_in_headline else others_hold_text(result.properties, result.main_verdicts))
    closing += remarks(result, verbose=verbose)
    if result.for_any_values and result.outcome is Outcome.HOLDS:
        closing.append(
            Only(
                Medium.TERMINAL,
                [Section("To prove this for every size and value, run:", [Code(result.for_any_values)])],
            )
        )
    yield Lines(closing)


def _advice_on_time(result: ProofRecord) -> Block:
    """A failure that the answer explains has advice of its own."""
    if not result.is_out_of_time or result.outcome is not Outcome.UNKNOWN or explained(result) is not None:
        return ""
    advice = "To give the prover more time, raise"
    return Hint(command=f"{advice} --time-limit", python=f"{advice} time_limit")


def _other_sizes(result: ProofRecord) -> Iterator[Block]:
    """For a proof at fixed sizes, yield what other sizes have shown, and how to go on."""
    beyond = result.beyond
    if beyond is None or result.outcome is Outcome.VIOLATED:
        return
    lines: list[Block] = []
    if beyond.search is not None and beyond.search.outcome is not Outcome.VIOLATED:
        draws = beyond.search.draws
        sampled = "the given configuration"
        if draws and draws.sampled:
            sampled = f"{counted(draws.sampled, 'configuration')}{draws.how_far}"
        lines.append(f"A search of {sampled} found no violation either, but that is no proof.")
    if beyond.liveness:
        lines.append(Section(f"To check {listed(beyond.liveness)}, run:", [Code(beyond.liveness_command)]))
    else:
        lines.append(Section("To search more sizes, run:", [Code(beyond.command)]))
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


def reasons(result: ProofRecord, *, but: Claimed | None = None) -> Iterator[Block]:
    """Yield why properties are unknown or vacuous, and the reservations about a main one that holds.

    Only the first cause of UNKNOWN is told, because the others often repeat its advice. ``but`` is told elsewhere.
    """
    main = {verdict.name for verdict in result.main_verdicts}
    by_reason: dict[tuple[Outcome, str], list[PropertyVerdict]] = {}
    for verdict in result.properties:
        has_reservation = verdict.basis is Basis.RESERVATION and verdict.name in main
        is_told_elsewhere = but is not None and but.verdict.name == verdict.name
        if (has_reservation or verdict.outcome in (Outcome.UNKNOWN, Outcome.VACUOUS)) and not is_told_elsewhere:
            by_reason.setdefault((verdict.outcome, verdict.how), []).append(verdict)
    is_cause_told, further = but is not None, list[str]()
    for (outcome, how), alike in by_reason.items():
        names = [verdict.name for verdict in alike]
        if outcome is not Outcome.UNKNOWN:
            yield f"{named(names, 'properties')} ({_IN_WORDS.get(outcome, outcome.value)}): {how}."
        elif is_cause_told:
            further += names
        else:
            is_cause_told = True
            yield not_proved_text(alike, how)
    if further:
        yield Hint(
            f"The proof of {named(further, 'properties')} fails too",
            command="To see why, add --verbose",
            python=f'To see why, print result["{further[0]}"]',
        )


def remarks(result: ProofRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield what the proof does not cover, and what to run for that."""
    if result.unreached.never_fired:
        yield (
            f"To see which guard blocks {result.unreached.never_fired[0]}, run `gangproof check` on this spec. If an "
            "action is allowed to never happen, say so with m.excuse."
        )
    known = [violation for violation in result.searched.violated_beside if violation.verdict.is_known]
    left_out = [name for name in result.left_out if all(name != violation.verdict.name for violation in known)]
    if left_out and (verbose or result.outcome is Outcome.HOLDS):
        yield _left_out_hint(result, left_out)
    if known:
        names = named([_where(violation) for violation in known], "properties")
        yield f"The search also found a violation of {names}, which the spec marks as known."
    yield from unbounded_text(result)
    if result.family is not None:
        yield from basis_text(result.family, result, verbose=verbose)
    elif result.parameters and any(verdict.outcome is Outcome.HOLDS for verdict in result.properties):
        is_green = result.outcome is Outcome.HOLDS
        covered = "The proof covers only" if is_green else "The properties that hold are proved only for"
        yield instance_text(covered, result.parameters) + "."
        if result.for_any_values:
            yield Hint(python="To prove this for every size and value, pass any_values=True")


def _left_out_hint(result: ProofRecord, left_out: Sequence[str]) -> Hint:
    statement = f"The proof leaves out {_left_out_text(result, left_out)}"
    supported = provable(result.family.machine) if result.family else []
    main = {claim.name for claim in result.main}
    candidates = sorted((name for name in left_out if name in supported), key=lambda name: name not in main)
    if result.family and not candidates and {*left_out} <= {c.name for c in result.family.machine.properties}:
        statement += ", because such a proof cannot show that a situation can be reached"
    elif result.family and not candidates:
        statement += ", because a proof for any size does not support that kind of property"
    elif not result.family:
        statement += ", because such a proof covers only what must be true after every step"
    if candidates and not result.beyond:
        name = candidates[0]
        advice = f"To try a proof of {name},"
        return Hint(statement, command=f"{advice} use --only {name}", python=f'{advice} pass only="{name}"')
    advice = f"To test {'that property' if len(left_out) == 1 else 'those properties'}, use"
    return Hint(statement, command=f"{advice} `gangproof check`", python=f"{advice} gangproof.check")


def _where(violation: Claimed) -> str:
    name, search = violation.verdict.name, violation.found_by
    return instance_text(f"{name} with", search.parameters) if search and search.parameters else name


def _left_out_text(result: ProofRecord, left_out: Sequence[str]) -> str:
    main = [claim.name for claim in result.main if claim.name in left_out]
    if not main or len(left_out) <= MAX_LISTED:
        return named(left_out, "properties")
    return listed([*main, f"{len(left_out) - len(main)} other properties"])
