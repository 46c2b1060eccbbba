"""The page of ``--html``: one offline file in which the reader steps through each counterexample."""

from __future__ import annotations

import base64
import hashlib
import logging
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.output.answer import without_times
from gangproof.output.document import Block, Embedded
from gangproof.output.html import to_page
from gangproof.output.views import bundle
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.version import __version__
from model.results.display import environment
from model.results.display.strips import frames
from model.results.trace_blocks import TraceBlock
from model.results.verdict import Outcome

if TYPE_CHECKING:
    from model.difference import Difference
    from model.language import Machine
    from model.results.trace import Trace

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


@dataclass(frozen=True, slots=True)
class _Run:
    """A run on the page. ``name`` is that of the violated property, if there is one."""

    title: str
    trace: Trace
    machine: Machine
    name: str = ""
    note: str = ""
    both_sides: str | None = None

    @property
    def docs(self) -> dict[str, str]:
        """The summary of each action."""
        return {each.name: " ".join(each.doc.partition("\n\n")[0].split()) for each in self.machine.actions}


def diff_page(found: Difference) -> str:
    """Return the page of a difference. It has the new violations first, and the runs that only one side allows."""
    violated = found.counterexamples
    changes = [*violated, *(change for change in found.properties if change not in violated)]
    runs = []
    for change in changes:
        for side, verdict in (("new", change.new), ("old", change.old)):
            if verdict is not None and verdict.outcome is Outcome.VIOLATED and verdict.trace is not None:
                statement = "the old statement of " if change.holds_only_as_restated else ""
                title = f"A run of the {side} spec that violates {statement}{change.name}"
                run = _run_of(found, found.part_with(verdict), side, title, verdict.trace)
                runs.append(replace(run, name=change.name, note=verdict.note or ""))
                break
    for inclusion in found.comparisons:
        if inclusion.trace is not None:
            run = _run_of(found, found.part_with(inclusion), inclusion.side, inclusion.summary, inclusion.trace)
            runs.append(replace(run, note=inclusion.why))
    return _page("diff.html.j2", runs, it=found, title=" → ".join(found.names), reason=found.reason)


def _run_of(found: Difference, part: Difference, side: str, title: str, trace: Trace) -> _Run:
    from model.difference.views import both_sides

    old, new = part.machines
    title += f", {found.where(part)}" if part.scope else ""
    return _Run(title, trace, new if side == "new" else old, both_sides=both_sides(part, trace, side))


def result_page(result: object, title: str) -> str:
    """Return the notebook view of any result as a page."""
    template = environment("gangproof.designs").get_template("result.html.j2")
    return template.render(title=title, view=bundle(result)["text/html"], version=__version__)


def _page(template: str, runs: list[_Run], **values: object) -> str:
    for error in dict.fromkeys(each.trace.illustration.error for each in runs if each.trace.illustration):
        if error:
            logging.getLogger(__name__).warning("warning: a run on the page has no picture: %s", error)
    script = (Path(__file__).with_name("templates") / "player.js").read_text(encoding="utf-8")
    return (
        environment("gangproof.designs", "model.explain")
        .get_template(template)
        .render(
            runs=runs,
            frames=frames,
            anchors={each.name: f"run-{number}" for number, each in enumerate(runs, 1) if each.name},
            script=script,
            script_hash=base64.b64encode(hashlib.sha256(script.encode()).digest()).decode(),
            version=__version__,
            MAX_CHARTED_STEPS=MAX_CHARTED_STEPS,
            **values,
        )
    )
