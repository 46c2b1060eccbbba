"""The bundled specs as text."""

from __future__ import annotations

from enum import Enum
from typing import Final

from gangproof.designs.specs import SpecInfo, summary_of
from gangproof.output.text import counted, paragraph, table
from model.language.terms.parameters import spelled
from model.results.wording import typed
from specs._support.meanings import meanings
from specs._support.parameters import Parameter, shown
from specs.registry import SHIPPED, SOURCE_DESIGNS

_BEYOND_THE_DESIGN: Final = {
    "yunikorn": "has the same rules, with capacity=2 instead of 3",
    "ray": "models the code of Ray 2.60, adds timeouts and faults, and has 2 instances and jobs instead of 3",
    "volcano": "leaves out preemption and changes of quotas",
    "predicate_cache": "has the same rules and sizes",
    "kubernetes": "models the code of Kubernetes 1.37.2, and lets a binding fail",
}
"""How each name, without parameters, differs from its design.py."""


def overview_text() -> str:
    """Return a line or two for each spec."""
    first = "reservation"
    groups = {
        "start here": [first],
        "source design": SOURCE_DESIGNS,
        "other spec": [name for name in SHIPPED if name not in (first, *SOURCE_DESIGNS)],
    }
    tables = [table([title, "about"], [(name, summary_of(name)) for name in names]) for title, names in groups.items()]
    differences = [paragraph(f"  {name} {text}.", indent="    ") for name, text in _BEYOND_THE_DESIGN.items()]
    tables.append(
        "\n".join(["NAME:design is the design.py of a source design. Compared with that file,", *differences])
    )
    next_steps = (
        "`gangproof list NAME` explains a spec and its parameters.\n"
        f"`gangproof example {first}` gives you a copy to edit."
    )
    return "\n\n".join([*tables, next_steps])


def spec_text(entry: SpecInfo) -> str:
    """Return the parameters of a spec, and the commands that show its other parts."""
    lines = [paragraph(f"{entry.name}: {entry.doc}", indent="  ")]
    if difference := _BEYOND_THE_DESIGN.get(entry.name):
        lines += ["", paragraph(f"Compared with its design.py ({entry.name}:design), it {difference}.")]
    lines += ["", "Parameters:"]
    parameters = {parameter.name: parameter for parameter in entry.parameters}
    for names, meaning in meanings(entry.name):
        group = "; ".join(_parameter(parameters[name]) for name in names)
        lines.append(paragraph(f"  {group}", indent="  "))
        lines.append(paragraph(f"      {meaning}", indent="      "))
    lines += [
        "",
        f"`gangproof show {entry.name}` prints its actions and properties.",
        f"`gangproof mutants {entry.name} --list` lists its {counted(len(entry.mutants), 'mutant')}.",
    ]
    return "\n".join(lines)


def _parameter(parameter: Parameter) -> str:
    """Return the default, or that of each edition if they differ, and the possible values."""
    defaults = [f"{_value(value)} in {name}" for name, value in (parameter.by_edition or {}).items()]
    first, *others = parameter.kinds
    kind = "|".join(map(spelled, first)) if issubclass(first, Enum) and not others else parameter.kind
    return f"{parameter.name}={', '.join(defaults) or _value(parameter.default)} ({kind})"


def _value(value: object) -> str:
    return spelled(value) if isinstance(value, Enum) else typed(shown(value))
