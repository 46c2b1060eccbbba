"""Lists a spec as it is built for its parameters."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TypedDict

from gangproof.designs.specs import Spec, machine
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Code, Hint
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.diagnostic import DiagnosticJson, diagnostics_json
from model.explain.listing import Listing, listing
from model.results.json_types.common import SpecJson
from specs._support.subjects import subject_of

_LEGEND = (
    "A sort is a kind of thing, such as gangs or nodes. An action can happen when all its `require` lines are true, "
    "and then makes its assignments. A property marked `always` must be true in every state"
)


class DeclarationJson(TypedDict):
    """A sort, enum, constant, variable, action, property or helper. at is its file and line."""

    kind: str
    name: str
    head: str
    doc: str
    lines: Sequence[str]
    at: str | None


class ShowAnswer(SpecJson):
    """A spec as it is built for its parameters."""

    parts: list[DeclarationJson]
    warnings: Sequence[str]
    diagnostics: Sequence[DiagnosticJson]


def show_answer(result: Listing) -> ShowAnswer:
    """Write the answer of ``show``."""
    parts: list[DeclarationJson] = [
        {
            "kind": p.kind,
            "name": p.name,
            "head": p.head,
            "doc": p.doc,
            "lines": p.lines,
            "at": str(p.at) if p.at else None,
        }
        for p in result.parts
    ]
    return {
        "spec": result.spec,
        "parameters": result.parameters,
        "parts": parts,
        "warnings": list(map(str, result.warnings)),
        "diagnostics": diagnostics_json(result.warnings),
    }


@dataclass(frozen=True, slots=True)
class Shown(Answer, Listing):
    """The parts of a machine. ``result[name]`` is one action or property, with its helpers."""

    json_format = Json("show", show_answer)

    def document(self) -> Iterator[Block]:
        """Yield the listing, and how to read it."""
        yield Code(self.text())
        yield Hint(command=_LEGEND)

    def __repr__(self) -> str:
        return str(self)


def show(spec: Spec, /, **parameters: object) -> Shown:
    """List the variables, actions and properties of a spec, as they are built for the given parameters.

    Parameters are replaced by their values, and code that those values switch off is left out.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A listing. Print it to read it.

        - ``result[name]``: One action or property, with the helper functions that it calls
        - ``parts``: The spec's declarations, each with its ``name``, its ``lines`` of code, and a ``kind`` such as
          ``"action"``

    Example:
        >>> listing = gangproof.show("reservation")
        >>> [part.name for part in listing.parts if part.kind == "action"][:3]
        ['submit', 'admit', 'reserve']
    """
    built = machine(spec, **parameters)
    return Shown(**fields_of(replace(listing(built), about=subject_of(built))))
