"""A verdict as text."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from gangproof._aliases import moved_names
from gangproof.render.coverage import unseen_text, vacuity_text
from gangproof.render.text import WIDTH, counted, paragraph, table
from model.headline import finding_text, remarks
from model.language import Machine
from model.verdict import (
    MainVerdict,
    Outcome,
    PropertyVerdict,
    Verdict,
    assignment,
    changes_text,
    with_subject,
)
from specs._support.design_rules import description

WORTH_BYTES = 10_000
"""With fewer states the hash table is mostly empty, so bytes per state are misleading."""
_MAX_EQUAL_ROWS = 3
"""An exhausted budget gives all properties the same reason, which is then said once."""


def verdict_text(machine: Machine | None, verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> str:
    """Return the verdict, the trace of ``shown`` or of the first violation, the main properties, and what fails.

    ``verbose`` adds all parameters and properties, how often each action fired, and the values that are never taken.
    """
    parts = _opening(verdict, verdict.parameters if verbose else verdict.changed_parameters)
    told = verdict[shown] if shown else verdict.leading_violation
    parts += _scope_text(verdict, told)
    if told is not None:
        parts += ["", *trace_text(machine, told)]
        part = verdict.scope_of(told)
        if part is not None and part.command and told.trace is not None:  # not wrapped, so that it can be copied
            parts += ["", "To repeat it:", f"  {part.command}"]
    if shown and not verdict.selected and verdict[shown].trace is None:
        parts.append(paragraph(f"--property only chooses the trace. To check no other property, write --only {shown}"))
    parts += also_violated(verdict.properties, told)
    parts += main_text([] if verdict.what_to_run else verdict.main_verdicts)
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
    parts += vacuity_text(verdict.vacuity) if verdict.vacuity is not None else []
    in_headline = [violation.warning for violation in verdict.draws.undeclared] if verdict.draws else []
    return "\n".join([*parts, *warnings_text([text for text in verdict.warnings if text not in in_headline])])


def summary_text(verdict: Verdict) -> str:
    """Return the text of ``check``, and in a notebook the changes in force."""
    return "\n".join([verdict_text(None, verdict), *changes_text(verdict.changes)])


def _scope_text(verdict: Verdict, result: PropertyVerdict | None) -> list[str]:
    part = verdict.scope_of(result)
    if part is None or (verdict.draws and result is verdict.leading_violation):  # the headline has its sizes
        return []
    sizes = instance_text(f"In the scope {part.scope.name}:", part.verdict.changed_parameters)
    return ["", paragraph(sizes.removesuffix(":") + ".", indent="  ")]


def _opening(verdict: Verdict, parameters: Mapping[str, object]) -> list[str]:
    parts = [heading(verdict.spec, parameters, verdict.about), paragraph(headline(verdict), indent="  ")]
    if verdict.draws and verdict.draws.undeclared:
        parts.append("To repeat what is not counted:")  # not wrapped, so that they can be copied
        parts += [f"  {violation.command}" for violation in verdict.draws.undeclared]
    if verdict.scopes and not verdict.draws:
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


def headline(verdict: Verdict) -> str:
    """Return the outcome with its reason, the number of states, and the time."""
    c = verdict.coverage
    if verdict.draws:
        return f"{verdict.outcome.name}: {finding_text(verdict)} ({c.seconds + c.compile_seconds:.2f} s)."
    up_to = f" up to symmetry of {c.symmetry}" if c.symmetry else ""
    states, transitions = counted(c.distinct_states, "distinct state"), counted(c.transitions, "transition")
    covered = f"{states}{up_to}, {transitions}, depth {c.depth}"
    if verdict.scopes:
        covered = f"{states}{up_to} in {counted(len(verdict.scopes), 'scope')}"
    cost = f"{c.seconds:.2f} s, compiled in {c.compile_seconds:.2f} s"
    if c.distinct_states >= WORTH_BYTES:
        cost += f", {c.bytes_per_state:.0f} bytes per state"
    return f"{verdict.outcome.value.upper()}: {finding_text(verdict)}. {covered} ({cost})."


def trace_text(machine: Machine | None, of: PropertyVerdict) -> list[str]:
    """Return a property's description and its trace. Only a verdict without evidence needs its ``machine``."""
    if machine is not None and (declared := next((p for p in machine.properties if p.name == of.name), None)):
        of = replace(of, doc=declared.doc, file=declared.at.file)
    if of.trace is None:
        return [paragraph(f"{of.name}: there is no trace; {of.how}")]
    claim, *cited = description(of.doc, of.file) or [of.trace.claim]
    about = f": {claim}" if claim else ""
    verb = "violates" if of.outcome is Outcome.VIOLATED else "reaches"
    note = [] if of.note is None else ["", paragraph(f"Note on this trace: {of.note}.")]
    rules = [paragraph(each, indent="  ") for each in cited]
    return [paragraph(f"This run {verb} {of.name}{about}"), *rules, "", of.trace.explained(WIDTH), *note]


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
