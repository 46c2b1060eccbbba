"""The page of ``--html``: one offline file in which the reader steps through each counterexample."""

from __future__ import annotations

import functools
import logging
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.output.document import Block, Widget
from gangproof.output.html import to_page
from model.results.display.html_templates import environment
from model.results.display.runs import TraceRun
from model.results.display.strips import frames
from model.results.trace import Trace

if TYPE_CHECKING:
    from model.language import Machine

MAX_CHARTED_STEPS = 200
"""A longer run gets no timeline and no picture of each state, which would take megabytes."""


def spec_page(title: str, blocks: Iterable[Block], machines: Sequence[Machine]) -> str:
    """Return a document as a page, with a player below each run. ``machines`` describe the actions."""
    docs = {action.name: action.doc.partition("\n\n")[0] for machine in machines for action in machine.actions}
    shown: list[Block] = []
    traces: list[Trace] = []
    for block in blocks:
        if isinstance(block, TraceRun):
            player = Widget(functools.partial(_player, block.trace, docs, is_first=not traces))
            shown.append(replace(block, blocks=[*block.blocks, player]))
            traces.append(block.trace)
        else:
            shown.append(block)
    for error in dict.fromkeys(trace.illustration.error for trace in traces if trace.illustration):
        if error:
            logging.getLogger(__name__).warning("warning: a run on the page has no picture: %s", error)
    script = (Path(__file__).with_name("templates") / "player.js").read_text(encoding="utf-8")
    return to_page(title, shown, script=script if traces else "")


def _player(trace: Trace, docs: Mapping[str, str], *, is_first: bool) -> str:
    """The first one brings the styles for all."""
    template = environment("gangproof.designs").get_template("player.html.j2")
    return template.render(
        trace=trace, docs=docs, is_first=is_first, frames=frames, MAX_CHARTED_STEPS=MAX_CHARTED_STEPS
    )
