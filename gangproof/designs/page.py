"""The page of ``--html``: one offline file in which the reader steps through each counterexample."""

from __future__ import annotations

import logging
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.output.answer import without_times
from gangproof.output.document import Block, Embedded
from gangproof.output.html import to_page
from gangproof.runtime.arguments import fields_of
from model.results.display import environment
from model.results.display.strips import frames
from model.results.trace_blocks import TraceBlock

if TYPE_CHECKING:
    from model.language import Machine

MAX_CHARTED_STEPS = 200


def spec_page(title: str, blocks: Iterable[Block], machines: Sequence[Machine]) -> str:
    """Return a document as a page, with a player in place of each run. ``machines`` describe the actions."""
    docs = {action.name: action.doc.partition("\n\n")[0] for machine in machines for action in machine.actions}
    shown: list[Block] = []
    players: list[_Player] = []
    for block in without_times(blocks):
        if isinstance(block, TraceBlock):
            players.append(_Player(**fields_of(block), number=len(players) + 1, docs=docs))
            shown.append(players[-1])
        else:
            shown.append(block)
    if len(players) > 1:
        shown.insert(shown.index(players[0]), _Links(players))
    for error in dict.fromkeys(player.trace.illustration.error for player in players if player.trace.illustration):
        if error:
            logging.getLogger(__name__).warning("warning: a run on the page has no picture: %s", error)
    script = (Path(__file__).with_name("templates") / "player.js").read_text(encoding="utf-8")
    return to_page(title, shown, script=script if players else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class _Player(TraceBlock):
    number: int
    docs: Mapping[str, str]

    def html(self) -> str:
        template = environment("gangproof.designs").get_template("player.html.j2")
        return template.render(run=self, frames=frames, MAX_CHARTED_STEPS=MAX_CHARTED_STEPS)


@dataclass(frozen=True, slots=True)
class _Links(Embedded):
    """The runs of a page. No other format has them all."""

    players: Sequence[_Player]

    def text(self, width: int) -> str:
        return ""

    def markdown(self) -> str:
        return ""

    def html(self) -> str:
        items = (f'<li><a href="#run-{player.number}">{escape(player.title)}</a></li>' for player in self.players)
        return f"<ul>{''.join(items)}</ul>"
