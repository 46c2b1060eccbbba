"""A counterexample as a comment in Markdown, for a maintainer who will not read the spec."""

from __future__ import annotations

from gangproof.designs.check.answer import instance_text
from gangproof.output.markdown import code, escaped, fenced
from gangproof.output.text import WIDTH
from model.results.headline import what_happens
from model.results.trace import Trace
from model.results.verdict import BUILT_IN_CLAIMS, Outcome, PropertyVerdict, Verdict
from specs._support.design_rules import description


def verdict_markdown(verdict: Verdict, told: PropertyVerdict, command: str) -> str:
    """Return the trace of ``told``, which is one of the results of ``verdict``, and the ``command`` that repeats it."""
    assert told.trace is not None
    part = verdict.scope_of(told)
    subject = code(instance_text(verdict.spec, (part.verdict if part else verdict).changed_parameters))
    if told.outcome is Outcome.VIOLATED:
        blocks = [f"**{code(told.name)} is violated** in {subject}. {what_happens(told)}."]
    else:
        blocks = [f"**{code(told.name)} can happen** in {subject}."]
    claim, *rules = description(told.doc, told.file, is_varied=told.is_varied) or [""]
    if claim and told.name not in BUILT_IN_CLAIMS:
        opening = "Expected" if told.outcome is Outcome.VIOLATED else "Goal"
        blocks.append("\n>\n".join(f"> {escaped(text)}" for text in (f"{opening}: {claim}", *rules)))
    blocks.append(trace_markdown(told.trace))
    blocks += [f"Note on this trace: {escaped(told.note)}."] if told.note else []
    return "\n\n".join([*blocks, "To repeat it:", fenced(command)]) + "\n"


def trace_markdown(trace: Trace) -> str:
    """Return the story of a run, or else its table."""
    return fenced(trace.explained(WIDTH)) if trace.story is None else trace.story.markdown()
