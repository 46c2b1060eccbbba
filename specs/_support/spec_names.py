"""Decides what the name of a spec means. No other module does.

    yunikorn            a *bundled* spec, one that comes with gangproof, with all its parameters
    yunikorn:design     only its design.py, with the variations that are asked for
    yunikorn:slice      its *slice*: a smaller model that stands for large clusters
    FILE.py[:FUNCTION]  the user's spec, which may import its neighbours or its package
    lab.design[:NAME]   the same, by the name of its module

The registry lists the bundled specs in SHIPPED. Those in SOURCE_DESIGNS have a design.py, and those in SLICED a slice.
"""

from __future__ import annotations

import difflib
import os
import shlex
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from specs._support.calling import SpecLoadError
from specs._support.designs import varied_design
from specs._support.editions import editions
from specs._support.packages import file_of_module
from specs._support.spec_files import function_in
from specs.registry import SHIPPED, SLICED, SOURCE_DESIGNS, SpecFunction, slice_of, spec_function

if TYPE_CHECKING:
    from specs._support.slices import Slice


@dataclass(frozen=True, slots=True)
class NamedSpec:
    """The function that builds a spec, and where it comes from."""

    function: SpecFunction
    file: Path | None = None
    """The user's file, if the name is of one."""
    bundled: str | None = None
    """The name, if it is just that of a bundled spec."""


def named_spec(spec: str) -> NamedSpec:
    """Return what ``spec`` names. A user's file is run. Raise SpecLoadError or SpecError."""
    if spec in SHIPPED:
        return NamedSpec(spec_function(spec), bundled=spec)
    name, part = _split_name(spec)
    if name in SHIPPED and part == "slice":
        return NamedSpec(slice_named(name).small)
    if name in SOURCE_DESIGNS and part == "design":
        return NamedSpec(varied_design(name))
    located = file_and_function(spec)
    if located is None:
        raise SpecLoadError(f"no spec is named {spec!r}: {_advice_on_name(spec)}")
    file, function_name = located
    return NamedSpec(function_in(file, function_name), file=Path(file))


def _split_name(spec: str) -> tuple[str, str]:
    """Return the file or the bundled name, and what follows its colon."""
    if spec.endswith(".py"):
        return spec, ""
    name, _, part = spec.rpartition(":")
    return name, part


def file_and_function(spec: str) -> tuple[str, str] | None:
    """Return the user's file that ``spec`` names, and its function or nothing."""
    name, part = _split_name(spec)
    if name.endswith(".py"):
        return name, part
    if not name and "." in part:  # a module, without a colon
        name, part = part, ""
    file = None if name in SHIPPED else file_of_module(name)
    return None if file is None else (str(file), part)


def _advice_on_name(spec: str) -> str:
    """Say what to write for an unknown name. That of a policy, such as yunikorn-current, is a likely guess."""
    spelled = spec.lower().replace("-", "_").replace(":", "_")
    name, _, edition = spelled.rpartition("_")
    if spelled in SHIPPED:
        return f"write {spelled}"
    if name in SOURCE_DESIGNS and edition in ("design", *editions(spec_function(name))):
        return f"choose the version with a parameter, as in gangproof check {name} edition={edition}"
    if os.path.isfile(f"{spec}.py"):  # noqa: PTH113 - never raises
        return f"write {spec}.py"
    if close := difflib.get_close_matches(spelled, SHIPPED, n=1, cutoff=0.8):
        return f"did you mean {close[0]}?"
    expected = f"expected one of {', '.join(SHIPPED)}, FILE.py:FUNCTION, or PACKAGE.MODULE:FUNCTION"
    if os.path.exists(spec):  # noqa: PTH110 - as above
        return f"{expected}. For a cluster, run gangproof review {shlex.quote(spec)}"
    return expected


def slice_named(spec: str) -> Slice:
    """Return the slice of a bundled spec. Raise SpecLoadError if it has none."""
    if spec not in SLICED:
        raise SpecLoadError(f"{spec} has no slice; these specs have one: {', '.join(SLICED)}")
    return slice_of(spec)
