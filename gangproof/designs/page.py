"""The page of ``--html``: one offline file in which the reader steps through each counterexample."""

from __future__ import annotations

import base64
import hashlib
import logging
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.designs.check.answer import instance_text
from gangproof.output.views import bundle
from gangproof.runtime.version import __version__
from model.results.display import environment
from model.results.display.strips import frames
from model.results.headline import finding_text
from model.results.verdict import Outcome, Verdict

if TYPE_CHECKING:
    from model.difference import Difference
    from model.language import Machine
    from model.results.trace import Trace

MAX_CHARTED_STEPS = 200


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


def check_page(machine: Machine, verdict: Verdict) -> str:
    """Return the page of a verdict."""
    violated = [each for each in verdict.properties if each.outcome is Outcome.VIOLATED]
    runs = []
    for result in sorted(violated, key=lambda result: result is not verdict.leading_violation):
        if result.trace is not None:
            part = verdict.scope_of(result)
            title = f"A run that violates {result.name}"
            if part is not None and not verdict.has_chosen_sets:
                title += f", in the scope {part.scope.name}"
            elif part is not None and part.verdict.changed_parameters:
                title += instance_text(", at", part.verdict.changed_parameters)
            runs.append(_Run(title, result.trace, part.machine if part else machine, result.name, result.note or ""))
    reason = finding_text(verdict)
    return _page("check.html.j2", runs, it=verdict, title=verdict.spec, reason=reason)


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
