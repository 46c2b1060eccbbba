"""Gives mutants and slices the variables and helpers of a bundled spec."""

from __future__ import annotations

from typing import Any

from model.language import Machine, Variation


def state_of(machine: Machine) -> Any:
    """Return `Variation.state` without the names of earlier releases, which hide some of the design's own."""
    view = Variation(machine)
    if view._former_states:
        view._attached.clear()
    return view.state
