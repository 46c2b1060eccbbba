"""The difference between two specs as text."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from os.path import commonprefix

from gangproof.designs.blocks import claim_sentences, instance_text, run_blocks, warning_lines
from gangproof.output.document import Lines
from gangproof.output.text import WIDTH, counted, paragraph, table, to_text
from model.difference import Difference, Edited, Inclusion
from model.explain.listing import wrapped
from model.results.trace import Trace
from model.results.verdict import PropertyVerdict, Verdict, changes_text
from model.results.wording import format_values

_MAX_LINES = 12
"""Of each sign, in one declaration. ``--json`` has all."""
_MAX_ROWS = 4
"""Of one such line, once it is wrapped."""
_CONTEXT = 40
"""Characters that are kept at the beginning of a long line, and before the place where it differs."""


def difference_text(found: Difference, shown: str | None = None) -> str:
    """Return the verdict, the properties and declarations that changed, a counterexample, and the differing runs."""
    parts = [_side("old", found.names[0], found.old), _side("new", found.names[1], found.new)]
    parts += [paragraph(f"{found.label}: {found.reason}.", indent="  ")]
    if found.broken_scopes:
        parts.append(f"To see it: {found.broken_scopes[0].command}")
    if found.drawn is not None:
        parts.append(f"To repeat it: {found.drawn.command}")
    if found.scopes and not found.draws:
        parts += ["", table(["scope", "old states", "new states", "result"], found.scope_rows)]
    elif found.extent:
        parts.append(found.extent)
    trace = None
    name = shown or found.leading_name
    if name:
        verdict = found[name].new or found.new[name]
        part = found.part_with(verdict)
        parts += _scope(part)
        if part[name].holds_only_as_restated:
            parts += ["", paragraph(f"This run is about {name} as the old spec states it.")]
        parts += ["", *told_run(part, verdict)]
        trace = verdict.trace
    violated = [change for change in found.counterexamples if change.name != name]
    if rest := [change.name + " (old statement)" * change.holds_only_as_restated for change in violated]:
        lead = "Also violated" if name else "Violated in both"
        parts += ["", paragraph(f"{lead}: {', '.join(rest)}; --property NAME shows the trace.")]
    if found.notable:
        rows = [
            (row.title, _word(row.old), _word(row.new), row.description)
            for change in found.notable
            for row in change.rows
        ]
        parts += ["", table(["property", "old", "new", "change"], rows)]
    others = len(found.properties) - len(found.notable)
    parts += ["", f"{counted(others, 'other property holds', 'other properties hold')} in both."] if others else []
    parts += [line for each in found.edits for line in edit_lines(each)]
    parts += changes_text(found.changes_in_force)
    parts += ["", to_text([warning_lines(found.other_warnings)])] if found.other_warnings else []
    for inclusion in found.comparisons:
        parts += _scope(found.part_with(inclusion)) if inclusion.trace is not None else []
        parts += _runs(inclusion, trace)
    return "\n".join(parts)


def told_run(part: Difference, verdict: PropertyVerdict, *, is_in_headline: bool = False) -> list[str]:
    """Return the lines of a run of the new spec, under the statement of the property that it violates."""
    return [to_text([Lines(claim_sentences(verdict, is_in_headline=is_in_headline)), *run_blocks(verdict)])]


def _side(side: str, name: str, verdict: Verdict) -> str:
    states = counted(verdict.coverage.distinct_states, "state")
    about = f"{states}; {verdict.about}" if verdict.about else states
    return paragraph(f"{side}: {instance_text(name, verdict.changed_parameters)} ({about})", indent="     ")


def _scope(part: Difference) -> list[str]:
    if part.scope is None:
        return []
    if part.command:
        return ["", paragraph(f"At {format_values(part.point)}:", indent="  ")]
    sizes = instance_text(f"In the scope {part.scope.name}:", part.new.changed_parameters)
    return ["", paragraph(sizes.removesuffix(":") + ".", indent="  ")]


def _word(verdict: PropertyVerdict | None) -> str:
    return "-" if verdict is None else verdict.outcome.value


def edit_lines(edit: Edited) -> list[str]:
    """Shorten a long change, but keep lines of both signs, and in each the place where it begins to differ."""
    shown = list(edit.lines)
    if len(shown) > _MAX_LINES:
        numbers = ([i for i, line in enumerate(shown) if line.startswith(sign)][:_MAX_LINES] for sign in "-+")
        shown = [shown[i] for i in sorted(itertools.chain(*numbers))]
    lines = [row for line in shown for row in wrapped(_from_difference(line, edit.lines))[:_MAX_ROWS]]
    is_cut = lines != [row for line in edit.lines for row in wrapped(line)]
    return ["", edit.title, *lines, *(["  (shortened; --json has all lines)"] if is_cut else [])]


def _from_difference(line: str, lines: Sequence[str]) -> str:
    """If ``line`` will be cut, leave out the middle of what it shares with a line of the other sign."""
    pairs = ([line[1:], other[1:]] for other in lines if {line[:1], other[:1]} == {"-", "+"})
    shared = max((len(commonprefix(pair)) for pair in pairs), default=0)  # noqa: RUF071
    if len(wrapped(line)) <= _MAX_ROWS or shared <= 3 * _CONTEXT:
        return line
    return f"{line[:_CONTEXT]} ... {line[shared - _CONTEXT :]}"


def _runs(side: Inclusion, shown: Trace | None) -> list[str]:
    if side.trace is None:
        return ["", paragraph(f"{side.summary}.")]
    is_prefix = shown is not None and (shown.initial, shown.steps[: len(side.trace)]) == (
        side.trace.initial,
        side.trace.steps,
    )
    head = (
        [paragraph(f"{side.summary}. The run above begins with it.")]
        if is_prefix
        else [paragraph(f"{side.summary}:"), "", side.trace.table(WIDTH), ""]
    )
    return ["", *head, *(line for each in side.why.splitlines() for line in wrapped(each))]
