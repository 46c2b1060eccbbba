"""The runs in an answer of ``diff``: one that fails, one that no longer does, and those that only one spec allows."""

import functools
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.designs.blocks import claim_sentences
from gangproof.designs.check.costs import calls_text
from gangproof.designs.diff.pictures import both_sides
from gangproof.output.document import Block, Fact, Facts, Lines, Medium, Only
from model.difference import Difference, Inclusion
from model.difference.evidence import Parting
from model.difference.parting import parting
from model.results.display.runs import TraceRun, run_of
from model.results.trace import Trace
from model.results.verdict import Outcome
from model.semantics import Semantics

_MAX_LISTED_CALLS: Final = 10
"""A reader cannot follow a longer run in one sentence."""


def failing_run(part: Difference, name: str, *, lead: Block = "", is_in_headline: bool = False) -> Iterator[Block]:
    """Yield the new spec's run for the property ``name``, after ``lead``. Say where the old spec differs."""
    change = part[name]
    verdict = change.latest
    statement = "the old definition of " if verdict is change.old_statement else ""
    introduction = [lead]
    if statement and not is_in_headline:
        introduction.append(f"This run is about {name} as the old spec defines it.")
    introduction.append(Lines(claim_sentences(verdict, is_in_headline=is_in_headline)))
    if verdict.trace is None:
        yield from introduction
    else:
        verb = "violates" if verdict.outcome is Outcome.VIOLATED else "reaches"
        yield _drawn(part, verdict.trace, "new", f"A run of the new spec that {verb} {statement}{name}", introduction)
    if verdict.note is not None:
        yield f"Note on this run: {verdict.note}."
    if change.failures is not None and (added := change.failures.added) is not None:
        yield _parting_lines(added.parting, with_facts=not _has_facts(added.trace, added.parting))
        if added.has_shared_end:
            yield "The old spec can reach the same failing state, so only the steps that lead there are new."


def healed_run(part: Difference, name: str, *, lead: Block = "") -> Iterator[Block]:
    """Yield a run of the old spec that no longer fails, after ``lead``, and where the new spec differs."""
    change = part[name]
    if change.old is None or (trace := change.healed_run) is None:
        return
    sentence = f"This run of the old spec violates {name}"
    sentence += "." if change.gains_success else ", and the change repairs that."
    claim = Lines([sentence, *claim_sentences(replace(change.old, trace=trace), is_in_headline=True)])
    yield _drawn(part, trace, "old", f"A run of the old spec that violates {name}", [lead, claim])
    if (found := healing(part, name, trace)) is not None:
        yield _parting_lines(found)


def healed_briefly(part: Difference, name: str, place: str = "") -> Block:
    """Return the same run in a sentence or two."""
    if (trace := part[name].healed_run) is None:
        return ""
    found = healing(part, name, trace)
    if part[name].gains_success:
        lead = " ".join(filter(None, (f"{name} is no longer certain to fail", place))) + "."
        return Lines([lead])
    lead = " ".join(filter(None, (f"{name} no longer fails", place, _calls(trace)))) + "."
    return Lines([lead] if found is None else [lead, _parting_lines(found, with_facts=False)])


def still_failing_briefly(part: Difference, name: str) -> str:
    """Return the new spec's run in a sentence."""
    trace = part[name].latest.trace
    return "" if trace is None else f"{name} still fails {_calls(trace)}."


def inclusion_blocks(part: Difference, runs: Inclusion, shown: Trace | None, *, lead: Block) -> Iterator[Block]:
    """Yield whether one spec has every run of the other, and if not, a run that it lacks."""
    if runs.trace is None or runs.parting is None:
        yield from (lead, f"{runs.summary}.")
    elif shown is not None and begins_with(shown, runs.trace):
        how = "the same steps" if _is_prefix(shown, runs.trace) else "the same actions, but with other effects"
        yield from (lead, f"{runs.summary}. The run above begins with {how}.")
    else:
        caption = Only(~Medium.PAGE, [f"{runs.summary}:"])  # a page has it as the heading
        run = _drawn(part, runs.trace, runs.side, runs.summary, [lead, caption])
        yield from (run, _parting_lines(runs.parting))


def short_example(runs: Inclusion, place: str) -> Lines | None:
    """Return a run that only one spec allows in a sentence, with its cause. None if there is none, or it is long."""
    if runs.trace is None or runs.parting is None or len(runs.trace) > _MAX_LISTED_CALLS:
        return None
    if not runs.trace.steps:
        return Lines([f"{runs.parting.sentence}."])
    calls = ", ".join(step.call for step in runs.trace.steps)
    example = " ".join(filter(None, [f"For example, only the {runs.side} spec allows this run", place]))
    return Lines([f"{example}: {calls}.", _parting_lines(runs.parting)])


def begins_with(trace: Trace | None, start: Trace) -> bool:
    """Return whether ``trace`` begins with the calls of ``start``, which then need not be shown again."""
    calls = [step.call for step in start.steps]
    return trace is not None and bool(calls) and calls == [step.call for step in trace.steps[: len(calls)]]


def _is_prefix(trace: Trace, start: Trace) -> bool:
    return (trace.initial, trace.steps[: len(start)]) == (start.initial, start.steps)


def _drawn(part: Difference, trace: Trace, side: str, title: str, introduction: Sequence[Block]) -> TraceRun:
    return run_of(trace, title=title, introduction=introduction, draw=functools.partial(both_sides, part, trace, side))


def healing(part: Difference, name: str, trace: Trace) -> Parting | None:
    """Return where the new spec parts from ``trace``, which no longer violates the property ``name``."""
    failures = part[name].failures
    if failures is not None and failures.removed is not None:
        return failures.removed.parting
    return parting(trace, Semantics(part.machines[1]), "new spec") if part.refines is None else None


def _parting_lines(found: Parting, *, with_facts: bool = True) -> Lines:
    if with_facts and found.facts:
        return Lines([f"{found.sentence}, because:", Facts([Fact(depth + 1, text) for depth, text in found.facts])])
    return Lines([f"{found.sentence}."])


def _has_facts(trace: Trace, found: Parting) -> bool:
    """Whether the story has already said what blocks the step without the change."""
    rows = (*trace.story.rows, *trace.story.loop) if trace.story else ()
    return any(note.is_about_original for row in rows if row.last == found.step for note in row.notes)


def _calls(trace: Trace) -> str:
    calls = [step.call for step in trace.steps]
    start = len(calls) if trace.loop_start is None else trace.loop_start
    stem = f"after {calls_text(calls[:start])}" if start else "from the start"
    return f"{stem}, in a loop of {calls_text(calls[start:])}" if calls[start:] else stem
