"""Short ways to load a spec's family or slice, and to check a slice."""

from collections.abc import Callable, Sequence
from typing import Any

from model.language import Machine
from specs._support.families import SpecFamily, family_of
from specs._support.loading import Instance
from specs._support.slices import Slice
from specs._support.slices.check import MAX_STATES, SliceReport, compare
from specs._support.slices.view import projection_of


def load_family(
    spec: str | Callable[..., Machine], assignments: Sequence[str] = (), any_values: Sequence[str] = ()
) -> SpecFamily:
    """Load the family of ``spec``. Raise SpecLoadError or SpecError."""
    return family_of(Instance.parse(spec, assignments), any_values)


def load_sliced(spec: str, assignments: Sequence[str] = ()) -> tuple[Slice, Machine, Machine]:
    """Return the slice of the shipped ``spec``, the full machine and the slice's machine."""
    full = Instance.parse(spec, assignments)
    found, small = full.sliced()
    return found, full.machine, small.machine


def check_slice(slice_: Slice, *, max_states: int = MAX_STATES, **parameters: Any) -> SliceReport:
    """Compare every step of the full spec with the slice.

    Raise SliceError if part of the spec is neither mapped nor removed, ValueError for an unsupported scope, and
    GraphTooLarge above ``max_states``.
    """
    return compare(slice_, *slice_.machines(parameters), max_states=max_states)


def check_names(slice_: Slice, full: Machine, small: Machine) -> None:
    """Raise SliceError unless each part of ``full`` is either mapped or removed."""
    projection_of(slice_, full, small)
