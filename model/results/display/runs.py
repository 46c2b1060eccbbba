"""A run as a block of a document: its story in every medium, and its picture and timeline where HTML is shown."""

import functools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.output.document import (
    Block,
    Constants,
    Details,
    Fact,
    Facts,
    Figure,
    Headline,
    Labelled,
    Medium,
    Only,
    Run,
    Status,
    StepRow,
    Steps,
    Table,
    Widget,
)
from gangproof.output.picture_width import narrow_pictures
from gangproof.output.text import WIDTH, to_text
from gangproof.output.text_runs import steps_text
from model.results.property_verdict import PropertyVerdict
from model.results.story import Reason, Row, Story
from model.results.trace import Evidence, Trace, is_generated, show, summary

_IN_HTML: Final = Medium.NOTEBOOK | Medium.PAGE


@dataclass(frozen=True, slots=True)
class TraceRun(Run):
    """A run that still has its trace, so that a page can add a player."""

    trace: Trace


def run_of(
    trace: Trace,
    *,
    title: str = "",
    introduction: Sequence[Block] = (),
    as_table: bool = False,
    draw: Callable[[], str | None] = lambda: None,
) -> TraceRun:
    """Return the story of ``trace``, or ``as_table`` all its steps.

    ``draw`` may return an SVG document to show in place of the trace's own picture.
    """
    told = [all_steps(trace)] if as_table else explanation(trace)
    timeline = Widget(functools.partial(_timeline, trace))
    further: Block = timeline
    if trace.story is not None and not as_table:
        further = Details("All steps", lambda: [timeline, all_steps(trace)])
    blocks = [*introduction, *_picture(trace, draw), *told, Only(Medium.NOTEBOOK, [further])]
    return TraceRun(title, blocks, trace)


def trace_document(trace: Trace) -> list[Block]:
    """Return what a trace shows of itself."""
    return [trace.violation_sentence, run_of(trace)]


def verdict_document(result: PropertyVerdict) -> list[Block]:
    """Return what the verdict of one property shows of itself."""
    headline = Headline(f"{result.name}: {result.how}", Status(result.outcome.name))
    return [headline] if result.trace is None else [headline, *trace_document(result.trace)]


def as_text(shown: Trace | PropertyVerdict) -> str:
    """Return what ``print`` shows."""
    return to_text(_document(shown))


def as_html(shown: Trace | PropertyVerdict) -> str:
    """Return what a notebook shows."""
    from gangproof.output.html import to_html  # a terminal needs none

    return to_html(_document(shown))


def _document(shown: Trace | PropertyVerdict) -> list[Block]:
    return trace_document(shown) if isinstance(shown, Trace) else verdict_document(shown)


def explanation(trace: Trace) -> list[Block]:
    """Return the story of a counterexample, or else its evidence and all steps."""
    if trace.story is not None:
        return _story_blocks(trace.story)
    return [*(evidence_blocks(trace.evidence) if trace.evidence else ()), all_steps(trace)]


def explanation_text(trace: Trace) -> str:
    """Return the `explanation` as text."""
    return to_text(explanation(trace))


def all_steps(trace: Trace) -> Steps:
    """Return the initial state, and each step with all that it has changed."""
    steps = [StepRow(numbers="0", action="initial state", changes=["; ".join(summary(trace.initial))])]
    for number, (step, changed) in enumerate(zip(trace.steps, trace.changes(), strict=True), 1):
        changes = [
            f"{name}: {show(before)} -> {show(after)}"
            for name, (before, after) in changed.items()
            if not is_generated(name)
        ]
        if step.fault is not None:
            changes.append(f"ERROR: {step.fault}")
        steps.append(StepRow(numbers=str(number), action=step.call, changes=changes or ["nothing"]))
    loop_start = None if trace.loop_start is None else trace.loop_start + 1
    return Steps(steps=steps, loop_start=loop_start, is_complete=True)


def all_steps_text(trace: Trace, width: int | None) -> str:
    """Return `all_steps` within ``width`` columns, or within the usual width."""
    return steps_text(all_steps(trace), WIDTH if width is None else width)


def evidence_blocks(evidence: Evidence) -> list[Block]:
    """Return the heading with its reasons, and for a loop whether it is forced."""
    heading = Fact(0, evidence.heading + (":" if evidence.reasons else "."))
    reasons = [Fact(reason.depth + 1, reason.text) for reason in evidence.reasons]
    return [Facts([heading, *reasons], is_finding=True), evidence.assumptions.text if evidence.assumptions else ""]


def constants_of(story: Story) -> Constants:
    """Return what stays the same during the run."""
    tables = [
        Table((sort.sort, *sort.columns), [(names, *values) for names, values in sort.rows]) for sort in story.constants
    ]
    return Constants(
        tables=tables,
        left_out=[f"and {sort.left_out} more of {sort.sort}" for sort in story.constants if sort.left_out],
        values=", ".join(f"{name} = {value}" for name, value in story.parameters),
    )


def _story_blocks(story: Story) -> list[Block]:
    steps = [_story_step(row) for row in (*story.rows, *story.loop)]
    loop_start = len(story.rows) if story.loop else None
    ending = Facts(_facts(story.ending), is_finding=True)
    return [constants_of(story), Steps(steps=steps, loop_start=loop_start), ending]


def _story_step(row: Row) -> StepRow:
    changes = [row.changes] if row.changes else []
    return StepRow(numbers=row.numbers, action=row.title, changes=changes, doc=row.doc, notes=_facts(row.notes))


def _facts(reasons: Sequence[Reason]) -> list[Fact]:
    return [Fact(reason.depth, reason.text) for reason in reasons]


def _picture(trace: Trace, draw: Callable[[], str | None]) -> list[Block]:
    if trace.illustration is not None and trace.illustration.error:
        return [Only(_IN_HTML, [Labelled("No picture", trace.illustration.error)])]
    if not trace.has_picture:
        return []

    def svg() -> str:
        return draw() or trace.svg(with_claim=False)

    # A notebook's viewer would remove an inline picture. On a page, its text can be searched.
    image = Figure("The cluster during the run. The steps follow as text.", svg)
    return [Only(Medium.NOTEBOOK, [image]), Only(Medium.PAGE, [Widget(functools.partial(_inline, svg))])]


def _inline(svg: Callable[[], str]) -> str:
    """Return the picture, and another layout of it for a narrow window. The page's style sheet shows one."""
    wide = svg()
    with narrow_pictures():
        narrow = svg()
    if narrow == wide:
        return f'<div class="picture">{wide}</div>'
    return f'<div class="picture wide">{wide}</div><div class="picture narrow">{narrow}</div>'


def _timeline(trace: Trace) -> str:
    from model.results.display.html_templates import environment  # a terminal needs no templates

    return environment().get_template("timeline.html.j2").render(trace=trace) if trace.steps else ""
