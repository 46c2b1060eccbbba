"""Writes the *trace* of ``gangproof check`` by itself: the steps that lead to a violation, or to a goal.

    check gang --trace run.json --trace-format json     the answer as usual, and the trace in a file
    check gang --trace-format mermaid                   the trace alone, and the headline on standard error

``shown`` is the property that ``--property`` has chosen, or None.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from gangproof.commands.messages import echo
from gangproof.output.document import Block
from gangproof.output.text import to_text
from gangproof.runtime.beginnings import MARKDOWN_MARK
from gangproof.runtime.files import OutputKind, check_empty_directory, check_outputs, write_text

if TYPE_CHECKING:
    from gangproof.designs.check.result import Checked
    from model.language import Machine
    from model.results.verdict import PropertyVerdict


_FOR_PROGRAMS = ("json", "itf")


def machine_of(verdict: Checked, result: PropertyVerdict | None, first: Machine) -> Machine:
    """Return the spec as built for the values at which ``result`` was found. If only one set was checked, ``first``."""
    source = verdict.scope_of(result)
    return first if source is None else source.machine


def check_trace_file(file: Path, options: Mapping[str, Any]) -> None:
    """Raise an error if the trace cannot be written to ``file``, or if another output needs that place."""
    check_outputs((file, OutputKind.TRACE), taken=(options["checkpoint"], options["resume"], options["html"]))
    if options["manifests"]:
        check_empty_directory(options["manifests"], [file])


def write_trace(machine: Machine, verdict: Checked, shown: str | None, form: str, file: Path | None) -> None:
    """Write the trace of ``shown``, or of the first violation, as ``form`` to ``file`` or standard output."""
    from gangproof.designs.check.trace_formats import trace_text

    result = _traced_property(verdict, shown, form)
    machine = machine_of(verdict, result, machine)
    if result is None or result.trace is None:
        why = "nothing is violated" if result is None else f"{result.name}: {result.how}"
        echo(f"no trace was written, because there is no run to show ({why})", err=True)
        return
    if form == "markdown":
        text = verdict.markdown(result.name)
    else:
        text = trace_text(machine, result.trace, form, f"{machine.name}, {result.name}: {result.how}", result.name)
    if file is None:
        echo(text, nl=False)
    else:
        write_text(file, MARKDOWN_MARK + text if form == "markdown" else text, OutputKind.TRACE)


def _traced_property(verdict: Checked, shown: str | None, form: str) -> PropertyVerdict | None:
    from model.results.leading import leading_violation

    if shown:
        return verdict[shown]
    # Programs rely on getting the shortest trace, so for them the spec's main properties get no precedence. Draws and
    # ranges have ranked their violations themselves, and keep that choice.
    if form in _FOR_PROGRAMS and not verdict.has_chosen_sets:
        return leading_violation(verdict.properties, verdict.inherited.violations)
    return verdict.leading_violation


def print_headline(verdict: Checked, shown: str | None, *, verbose: bool) -> None:
    """Print the outcome on standard error, because standard output has the trace alone."""
    from gangproof.designs.check.headline import headline_block

    blocks: list[Block] = [headline_block(verdict, shown, verbose=verbose), verdict.manifests_note(shown)]
    echo(to_text(blocks), err=True)
