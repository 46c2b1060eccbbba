"""A counterexample in the format that was asked for, on stdout or in a file."""

from __future__ import annotations

import json
from pathlib import Path

import click

from gangproof.files import write_text
from gangproof.render.text import WIDTH
from model.language import Machine
from model.trace import Trace
from model.verdict import Verdict

FORMATS = ("table", "json", "itf", "mermaid")


def trace_text(machine: Machine, trace: Trace, form: str, about: str) -> str:
    """``trace`` in one of FORMATS; ``about`` says in a line what it shows."""
    from model.export.itf import itf
    from model.export.sequence import sequence_diagram

    match form:
        case "table":
            return trace.table(WIDTH) + "\n"
        case "json":
            whole = {"spec": machine.name, "about": about, "loop_start": trace.loop_start, "trace": trace.to_json()}
            return json.dumps(whole, indent=2, ensure_ascii=False) + "\n"
        case "itf":
            return json.dumps(itf(machine, trace, about), indent=2, ensure_ascii=False) + "\n"
        case "mermaid":
            return sequence_diagram(machine, trace, about)
    raise ValueError(f"no trace format is named {form!r}")


def write_trace(machine: Machine, verdict: Verdict, shown: str | None, form: str, file: Path | None) -> None:
    """The trace of property ``shown``, or of the first violation, to ``file`` or stdout; says so if there is none."""
    of = verdict[shown] if shown else verdict.first_violation
    if of is None or of.trace is None:
        why = f"{of.name}: {of.how}" if of is not None else "nothing is violated"
        click.echo(f"no trace was written; {why}", err=True)
        return
    text = trace_text(machine, of.trace, form, f"{machine.name}, {of.name}: {of.how}")
    if file is None:
        click.echo(text, nl=False)
    else:
        write_text(file, text)


__all__ = ["FORMATS", "trace_text", "write_trace"]
