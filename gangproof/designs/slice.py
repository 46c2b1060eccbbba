"""Checks that a spec refines its abstraction."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from gangproof.designs.specs import Spec, instance_for, takes_parameters
from gangproof.output.viewed import Viewed
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress, states
from model.explore import Progress
from model.language import Machine
from specs._support.slices import Slice
from specs._support.slices.check import SliceReport, compare


@dataclass(frozen=True, slots=True, kw_only=True)
class Refinement(SliceReport, Viewed):
    """The spec refines its slice if ``is_slice``. Otherwise ``first_bad`` is the nearest step that does not."""

    definition: Slice = field(repr=False)
    full: Machine = field(repr=False)
    small: Machine = field(repr=False)


@takes_parameters
@shows_progress(states)
def check_slice(
    spec: Spec,
    /,
    *,
    max_states: int = 2_000_000,
    progress: Callable[[Progress], None] | None = None,
    **parameters: object,
) -> Refinement:
    """Check that a bundled spec, given by name, refines its abstraction at these sizes."""
    if isinstance(spec, Machine):
        raise UsageError("a refinement check needs the name of a bundled spec, not a machine")
    instance = instance_for(spec, "a refinement check")
    definition, sliced = instance.sliced()
    full, small = instance.machine, sliced.machine
    report = compare(definition, full, small, max_states=max_states, progress=progress)
    return Refinement(**fields_of(report), definition=definition, full=full, small=small)
