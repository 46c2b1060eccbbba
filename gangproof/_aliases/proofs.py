"""The released functions that gave the text of a proof from its parts."""

from __future__ import annotations

from typing import Any

from gangproof.api.options.arguments import fields_of
from gangproof.api.prove import Proved
from gangproof.render.proved import proved_text
from model.language import Machine
from model.parameters.points import Build, Point
from model.parameters.shape import Shape
from model.proof import Proof
from specs._support.families import SpecFamily
from specs._support.slices.check import SliceReport
from specs._support.subjects import subject_of


def proof_text(machine: Machine, proof: Proof) -> str:
    """Return the text of a proof at one size, with its lemmas."""
    return proved_text(_proved(proof, machine), verbose=True)


def any_size_text(family: SpecFamily, report: SliceReport | None, proof: Proof, *, verbose: bool = False) -> str:
    """Return the text of a proof for any size."""
    return proved_text(_proved(proof, family.machine, family=family, refinement=report), verbose=verbose)


def _proved(proof: Proof, machine: Machine, **fields: Any) -> Proved:
    fields |= {"defaults": machine.defaults, "about": subject_of(machine)}
    return Proved(**{**fields_of(proof), **fields})


def sorts_sized_by(build: Build, parameters: Point, name: str, machine: Machine) -> tuple[str, ...]:
    """The sorts whose size ``name`` changes."""
    return Shape(build, parameters, machine, plain=True).free_sizes.get(name, ())
