"""A trace as a table, JSON, ITF or a sequence diagram."""

import json

from gangproof.designs.json import trace_answer
from gangproof.output.text import WIDTH
from model.language import Machine
from model.results.trace import Trace


def trace_text(machine: Machine, trace: Trace, form: str, about: str, property_name: str = "") -> str:
    """Return ``trace`` as table, json, itf or mermaid. ``about`` is its one-line title."""
    from model.export.itf import itf
    from model.export.sequence import sequence_diagram

    match form:
        case "table":
            return trace.table(WIDTH) + "\n"
        case "json":
            return json.dumps(trace_answer(machine, about, trace, property_name), indent=2, ensure_ascii=False) + "\n"
        case "itf":
            return (
                json.dumps(itf(machine, trace, about, property_name=property_name), indent=2, ensure_ascii=False) + "\n"
            )
        case "mermaid":
            return sequence_diagram(machine, trace, about)
    raise ValueError(f"no trace format is named {form!r}")
