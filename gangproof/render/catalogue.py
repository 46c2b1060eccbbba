"""The bundled specs as text."""

from __future__ import annotations

from gangproof.api.specs import SpecInfo
from gangproof.render.text import paragraph
from specs._support.parameters import Parameter, shown


def spec_text(entry: SpecInfo) -> str:
    """Return the parameters, actions, properties and mutants of a spec."""
    lines = [paragraph(f"{entry.name}: {entry.doc}", indent="  ")]
    parameters = [f"{p.name}={_default(p)} ({p.kind})" for p in entry.parameters]
    mutants = list(entry.mutants) or ["none"]
    for title, words in (
        ("parameters", parameters),
        ("actions", list(entry.actions)),
        ("properties", list(entry.properties)),
        ("mutants", mutants),
    ):
        lines.append(paragraph(f"  {title}: {', '.join(words)}", indent="    "))
    return "\n".join(lines)


def _default(parameter: Parameter) -> str:
    """Return the default, or that of each edition if they differ."""
    if not parameter.by_edition:
        return str(shown(parameter.default))
    return ", ".join(f"{shown(value)} in {edition}" for edition, value in parameter.by_edition.items())
