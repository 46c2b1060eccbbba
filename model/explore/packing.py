"""A ground program with a packed state layout and optional symmetry reduction."""

from collections.abc import Callable
from dataclasses import dataclass, fields
from typing import Any

from model.explore.layout import Layout, layout_of
from model.explore.symmetry.canonical import Canonical
from model.explore.symmetry.classes import symmetry_of
from model.language import Machine
from model.lowering.lower import Program, lower


@dataclass(frozen=True, slots=True)
class PackedProgram(Program):
    """A `Program` and its state layout. With ``canonical``, one state per orbit is explored and ``live`` is empty."""

    layout: Layout
    canonical: Canonical | None = None


def pack(machine: Machine, *, symmetry: bool = False, lowering: Callable[[Machine], Program] = lower) -> PackedProgram:
    """Lower and pack ``machine``.

    Raises SpecError if it is too large, may overflow 64 bits, or breaks the symmetry that it declares.
    """
    layout = layout_of(machine.finish())
    program = lowering(machine)
    ground: dict[str, Any] = {each.name: getattr(program, each.name) for each in fields(program)}
    if not symmetry:
        return PackedProgram(**ground, layout=layout)
    ground["live"] = ()
    return PackedProgram(**ground, layout=layout, canonical=Canonical(machine, layout, symmetry_of(machine)))
