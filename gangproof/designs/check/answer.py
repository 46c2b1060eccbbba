"""A verdict as text."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from gangproof.designs.check.coverage import unseen_text, vacuity_text
from gangproof.output.text import WIDTH, counted, paragraph, table
from model.language import Machine
from model.language.variations.inheritance import before_users_edits
from model.results.headline import draws_statistics, finding_text, named_beside, remarks, told_violation
from model.results.verdict import (
    BUILT_IN_CLAIMS,
    MainVerdict,
    Outcome,
    PropertyVerdict,
    Verdict,
    changes_text,
    with_subject,
)
from model.results.wording import MAX_NAMES, assignment
from specs._support.design_rules import description

WORTH_BYTES = 10_000
"""With fewer states the hash table is mostly empty, so bytes per state are misleading."""
_MAX_EQUAL_ROWS = 3
"""An exhausted budget gives all properties the same reason, which is then said once."""


def verdict_text(machine: Machine | None, verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> str:
    """Return the verdict, the trace of ``shown`` or of the first violation, the main properties, and what fails.

    Beside a violation, the other properties are only named or counted. ``verbose`` adds the statistics, the table of
    all steps, all parameters and properties, how often each action fired, and the values that are never taken.
    """
    parts = _opening(verdict, shown, verbose=verbose)
    told = verdict[shown] if shown else verdict.leading_violation
    parts += _scope_text(verdict, told)
    if told is not None:
        is_in_headline = told is told_violation(verdict, shown)
        parts += [] if is_in_headline else [""]
        parts += trace_text(machine, told, is_in_headline=is_in_headline, verbose=verbose)
        part = verdict.scope_of(told)
        if part is not None and part.command and told.trace is not None:  # not wrapped, so that it can be copied
            parts += ["", "To repeat it:", f"  {part.command}"]
    if shown and not verdict.selected and verdict[shown].trace is None:
        parts.append(paragraph(f"--property only chooses the trace. To check no other property, write --only {shown}"))
    if told is not None and told.outcome is Outcome.VIOLATED and not verbose:
        named = named_beside(verdict, told)
        unnamed = [result for result in verdict.properties if result.name not in named or len(named) > MAX_NAMES]
        closing = [*others_text(unnamed, told), *_unused_text(verdict), *remarks(verdict)]
        parts += ["", *(paragraph(line, indent="  ") for line in closing)] if closing else []
    else:
        parts += also_violated(verdict.properties, told)
        parts += _properties_and_coverage(verdict, verbose=verbose)
    if verdict.draws and verdict.draws.undeclared:
        parts += ["", "To see what the verdict ignores:"]  # not wrapped, so that they can be copied
        parts += [f"  {violation.command}" for violation in verdict.draws.undeclared]
    if verdict.draws and verbose:
        parts += ["", paragraph(draws_statistics(verdict.draws), indent="  ")]
    parts += vacuity_text(verdict.vacuity) if verdict.vacuity is not None else []
    in_headline = [violation.warning for violation in verdict.draws.undeclared] if verdict.draws else []
    return "\n".join([*parts, *warnings_text([text for text in verdict.warnings if text not in in_headline])])


def _properties_and_coverage(verdict: Verdict, *, verbose: bool) -> list[str]:
    parts = main_text([] if verdict.what_to_run else verdict.main_verdicts)
    parts += ["", properties_text(verdict.properties)] if verbose else _doubtful_text(verdict.properties)
    closing = [] if verbose else others_hold_text(verdict.properties, verdict.main_verdicts)
    closing += remarks(verdict)
    parts += ["", *(paragraph(line, indent="  ") for line in closing)] if closing else []
    if verbose:
        fired = [(name, f"{count:,}") for name, count in verdict.coverage.actions.items()]
        parts += ["", table(["action", "fired"], fired)]
    if verdict.unseen is not None:
        blocked = [action for action in verdict.unseen.blocked if verbose or action.action in verdict.never_fired]
        values = verdict.unseen.values if verbose or verdict.strict else ()
        parts += unseen_text(replace(verdict.unseen, blocked=tuple(blocked), values=values))
    return parts


def others_text(properties: Sequence[PropertyVerdict], told: PropertyVerdict, option: str = "--property") -> list[str]:
    """Return a sentence on the violations besides ``told``, and one on the remaining properties."""
    sentences = [" ".join(text.split()) for text in also_violated(properties, told, option) if text]
    counts = []
    for outcome in (Outcome.HOLDS, Outcome.UNKNOWN, Outcome.VACUOUS):
        names = [result.name for result in properties if result.outcome is outcome]
        if names and outcome is Outcome.HOLDS:
            counts.append(counted(len(names), "property holds", "properties hold"))
        elif names:
            subject = " and ".join(names) if len(names) <= 2 else f"{len(names)}{'' if counts else ' properties'}"
            counts.append(f"{subject} {'is' if len(names) == 1 else 'are'} {outcome.value}")
    return [*sentences, f"{', '.join(counts)}; --verbose lists them all."] if counts else sentences


def _unused_text(verdict: Verdict) -> list[str]:
    """Say what a violated design has left unexplored or unused."""
    if not verdict.coverage.complete:
        return [f"The search has ended early: {verdict.coverage.budget}."] if verdict.coverage.budget else []
    return [f"Never fired: {', '.join(verdict.never_fired)}."] if verdict.never_fired else []


def summary_text(verdict: Verdict) -> str:
    """Return the text of ``check``, and in a notebook the changes in force."""
    return "\n".join([verdict_text(None, verdict), *changes_text(verdict.changes)])


def _scope_text(verdict: Verdict, result: PropertyVerdict | None) -> list[str]:
    part = verdict.scope_of(result)
    is_in_headline = verdict.has_chosen_sets and result is not None and result.outcome is Outcome.VIOLATED
    if part is None or is_in_headline:
        return []
    sizes = instance_text(f"In the scope {part.scope.name}:", part.verdict.changed_parameters)
    return ["", paragraph(sizes.removesuffix(":") + ".", indent="  ")]


def _opening(verdict: Verdict, shown: str | None, *, verbose: bool) -> list[str]:
    parts = [
        heading(verdict.spec, verdict.parameters if verbose else verdict.changed_parameters, verdict.about),
        paragraph(headline(verdict, shown, verbose=verbose), indent="  "),
    ]
    if verdict.scopes and not verdict.has_chosen_sets:
        parts += ["", table(["scope", "verdict", "states", "what it tests"], verdict.scope_rows)]
    return parts


def main_text(main: Sequence[MainVerdict]) -> list[str]:
    """Return an empty line and a row for each main property, if there are any."""
    rows = [(verdict.name, verdict.word, verdict.sentence) for verdict in main]
    _head, _rule, *lines = table(("", "", ""), rows).split("\n")
    return ["", *lines] if lines else []


def others_hold_text(properties: Iterable[PropertyVerdict], main: Sequence[MainVerdict]) -> list[str]:
    """Return a line that counts the properties which hold and have no row, if there are any."""
    listed = {verdict.name for verdict in main}
    count = sum(result.outcome is Outcome.HOLDS and result.name not in listed for result in properties)
    other = "other " if listed else ""
    holding = counted(count, f"{other}property holds", f"{other}properties hold")
    return [f"{holding}; --verbose lists them all."] if count else []


def _doubtful_text(properties: Sequence[PropertyVerdict]) -> list[str]:
    """Return a table of the undecided and the vacuous properties."""
    doubtful = [result for result in properties if result.outcome in (Outcome.UNKNOWN, Outcome.VACUOUS)]
    reasons = Counter(result.how for result in doubtful if result.outcome is Outcome.UNKNOWN)
    common = [reason for reason, count in reasons.items() if count > _MAX_EQUAL_ROWS]
    listed = [result for result in doubtful if result.how not in common]
    parts = ["", properties_text(listed)] if listed else []
    for reason in common:
        parts += ["", paragraph(f"{reasons[reason]} properties are unknown: {reason}.", indent="  ")]
    return parts


def heading(spec: str, parameters: Mapping[str, object], subject: str) -> str:
    """Return the first line of an answer, which says what it is about."""
    return paragraph(with_subject(instance_text(spec, parameters), subject), indent="  ")


def with_spec_line(text: str, spec: str, subject: str) -> str:
    """Say what an answer is about, if its first line is the verdict."""
    return f"{text}\n\n{heading(f'spec: {spec}', {}, subject)}"


def instance_text(spec: str, parameters: Mapping[str, object]) -> str:
    """Return ``SPEC NAME=VALUE ...``, as on a command line."""
    return " ".join([spec, *(assignment(name, value) for name, value in parameters.items())])


def properties_text(properties: Iterable[PropertyVerdict]) -> str:
    """Return a table of the verdict of each property."""
    return table(
        ["property", "kind", "verdict", "because"], [(p.name, p.kind, p.outcome.value, p.how) for p in properties]
    )


def warnings_text(warnings: Sequence[str]) -> list[str]:
    """Return an empty line and each warning, if there are any."""
    return ["", *(paragraph(f"warning: {each}", indent="  ") for each in warnings)] if warnings else []


def also_violated(
    properties: Sequence[PropertyVerdict], told: PropertyVerdict | None, option: str = "--property"
) -> list[str]:
    """Name the violated properties other than ``told``, whose trace is shown."""
    others = [p.name for p in properties if p.outcome is Outcome.VIOLATED and (told is None or p.name != told.name)]
    return ["", paragraph(f"Also violated: {', '.join(others)}; {option} NAME shows the trace.")] if others else []


def headline(verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> str:
    """Return the outcome with its reason, which is about ``shown`` if that is violated.

    Without a violation, the number of states and the time follow. ``verbose`` always adds all statistics.
    """
    c = verdict.coverage
    finding = f"{verdict.outcome.name}: {finding_text(verdict, shown)}"
    if told_violation(verdict) and not verbose:
        return f"{finding}."
    if verdict.has_chosen_sets:
        return f"{finding} ({c.seconds + c.compile_seconds:.2f} s)."
    up_to = f" up to symmetry of {c.symmetry}" if c.symmetry else ""
    in_scopes = f" in {counted(len(verdict.scopes), 'scope')}" if verdict.scopes else ""
    if not verbose:
        seconds = c.seconds + c.compile_seconds
        return f"{finding}. {counted(c.distinct_states, 'state')}{up_to}{in_scopes} ({seconds:.2f} s)."
    extent = in_scopes or f", {counted(c.transitions, 'transition')}, depth {c.depth}"
    cost = f"{c.seconds:.2f} s, compiled in {c.compile_seconds:.2f} s"
    if c.distinct_states >= WORTH_BYTES:
        cost += f", {c.bytes_per_state:.0f} bytes per state"
    return f"{finding}. {counted(c.distinct_states, 'distinct state')}{up_to}{extent} ({cost})."


def trace_text(
    machine: Machine | None, of: PropertyVerdict, *, is_in_headline: bool = False, verbose: bool = False
) -> list[str]:
    """Return a property's description and its trace. Only a verdict without evidence needs its ``machine``.

    With ``is_in_headline``, the line above has named the property. ``verbose`` adds the table of all steps to a story.
    """
    if machine is not None and (declared := next((p for p in machine.properties if p.name == of.name), None)):
        of = replace(of, doc=declared.doc, file=declared.at.file, is_varied=before_users_edits(machine) is not None)
    if of.trace is None:
        return [paragraph(f"{of.name}: there is no trace; {of.how}")]
    claim, *cited = description(of.doc, of.file, is_varied=of.is_varied) or [of.trace.claim]
    if is_in_headline:
        opening = [f"Expected: {claim}"] if claim and of.name not in BUILT_IN_CLAIMS else []
    else:
        verb = "violates" if of.outcome is Outcome.VIOLATED else "reaches"
        opening = [f"This run {verb} {of.name}{f': {claim}' if claim else ''}"]
    parts = [*(paragraph(text, indent="  ") for text in (*opening, *cited)), "", of.trace.explained(WIDTH)]
    parts += ["", of.trace.table(WIDTH)] if verbose and of.trace.story else []
    return parts if of.note is None else [*parts, "", paragraph(f"Note on this trace: {of.note}.")]
