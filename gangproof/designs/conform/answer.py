"""The validation of a log as text."""

from __future__ import annotations

import textwrap

from gangproof.designs.check.answer import with_spec_line
from gangproof.designs.conform.api import Conformed
from gangproof.output.text import WIDTH, counted, paragraph
from model.conform import Conformance, Divergence, Ending
from model.language import Machine
from specs._support.subjects import subject_of

_MAX_EXPECTED = 12


def conformed_text(result: Conformed, *, show_run: bool = False) -> str:
    """Return the text of ``conform``."""
    text = conformance_text(result.machine, result, show_run=show_run)
    if not result.parameters:  # the log may have been audited without a machine
        return text
    return with_spec_line(text, result.spec, subject_of(result.machine))


def conformance_text(machine: Machine, found: Conformance, *, show_run: bool) -> str:
    """Return the verdict, the violated properties, and the divergence with the run that leads to it."""
    parts = [paragraph(_verdict(machine, found), indent="  ")]
    if found.names and found.divergence is None:
        parts.append(_wrapped("names", ", ".join(f"{name} = {element}" for name, element in found.names.items())))
    parts += [
        paragraph(f"violates {b.property} by {b.where}, {b.record}, in every run that explains the log", indent="  ")
        for b in found.broken
    ]
    if found.inferred:
        parts.append(_wrapped("inferred from the log", " ".join(found.inferred)))
    if found.not_checked:
        parts.append("\n".join(_wrapped("not checked", each) for each in found.not_checked))
    if found.divergence is not None and found.divergence.run is None:
        parts.insert(1, _wrapped("expected", ", ".join(found.divergence.expected)))
    elif found.divergence is not None and found.divergence.run is not None:
        parts.append(_divergence(machine, found.divergence))
        parts.append(f"a run that explains the earlier records:\n\n{found.divergence.run.table(WIDTH)}")
    elif show_run and found.run is not None:
        parts.append(f"a run that explains it:\n\n{found.run.table(WIDTH)}")
    return "\n\n".join(parts)


def _verdict(machine: Machine, found: Conformance) -> str:
    records, states = counted(found.records, "record"), counted(found.candidates, "state")
    match found.ending:
        case Ending.CONFORMS if not found.candidates:
            return f"CONFORMS to the life cycle and accounting rules of {machine.name}: {records}"
        case Ending.CONFORMS:
            return f"CONFORMS to {machine.name}: {records}; {machine.name} may be in {states} after them"
        case Ending.VACUOUS:
            return f"VACUOUS: the log has no record that {machine.name} could reject"
        case Ending.UNKNOWN:
            return f"UNKNOWN: {found.budget}, after {found.matched:,} of {records}"
    assert found.divergence is not None
    where = f"{found.divergence.where}, record {found.divergence.number:,} of {found.records:,}"
    return f"DIVERGES from {machine.name} at {where}: {found.divergence.record}"


def _divergence(machine: Machine, d: Divergence) -> str:
    from gangproof.designs.explain_text import explanation_text
    from model.explain.guards import explain_call

    lines = [f"no run explains it; {machine.name} may be in {counted(d.states, 'state')} before it"]
    if d.tied > 1:
        lines.append(f"{d.tied} records share its timestamp and were tried in every order")
    if d.fault is not None:
        lines.append(f"a matching step is an error in the spec: {d.fault}")
    for cell, values in d.seen.items():
        lines.append(f"{cell} would be {' or '.join(values)}")
    some = ", ".join(d.expected[:_MAX_EXPECTED])
    more = len(d.expected) - _MAX_EXPECTED
    lines.append(_wrapped("expected", (some or "nothing") + (f" and {more} more" if more > 0 else "")))
    text = "\n".join(lines)
    if d.nearest is not None and not d.seen:
        for call, state in (d.nearest, *d.alternatives):
            guard = explanation_text(None, None, explain_call(machine, call, state), "in one of these states")
            text += f"\n\n{guard}"
    return text


def _wrapped(title: str, text: str) -> str:
    return textwrap.fill(f"{title}: {text}", WIDTH, subsequent_indent="  ", break_on_hyphens=False)
