"""A run as a block of a document: its story in every medium, and its picture and timeline where HTML is shown."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.output.document import Block, Details, Figure, Labelled, Medium, Only, Run, Widget
from gangproof.output.picture_width import narrow_pictures
from model.results.trace import Trace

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
    told = [trace.all_steps()] if as_table else trace.explanation()
    timeline = Widget(functools.partial(_timeline, trace))
    further: Block = timeline
    if trace.story is not None and not as_table:
        further = Details("All steps", lambda: [timeline, trace.all_steps()])
    blocks = [*introduction, *_picture(trace, draw), *told, Only(Medium.NOTEBOOK, [further])]
    return TraceRun(title, blocks, trace)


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
    from model.results.display import environment  # a terminal needs no templates

    return environment().get_template("timeline.html.j2").render(trace=trace) if trace.steps else ""
