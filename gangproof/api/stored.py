"""Finds the version of a spec that a checkpoint, certificate or trace was written for."""

from __future__ import annotations

from pathlib import Path

from gangproof.api.arguments import value_text
from gangproof.api.specs import Instance, Spec, machine
from gangproof.errors import UserError
from model.explore.search.checkpoint import is_checkpoint_of
from model.language import Machine, SpecError
from model.language.digest import digest
from model.language.marks import is_bundled
from specs._support.legacy import LEGACY, legacy_specs, legacy_warning
from specs._support.loading import load_spec
from specs.registry import SHIPPED


def machine_to_resume(spec: Spec, checkpoint: Path) -> tuple[Machine, tuple[str, ...]]:
    """Return the machine to resume ``checkpoint`` with, and a warning if that is the one of version 0.1."""
    built = machine(spec)
    if not is_checkpoint_of(checkpoint, built) and (old := legacy_machine(spec)) and is_checkpoint_of(checkpoint, old):
        return old, (legacy_warning(checkpoint, "check it without the checkpoint"),)
    return built, ()


def legacy_machine(spec: Spec) -> Machine | None:
    """Build ``spec`` again on the bundled specs of version 0.1. Return None if that is impossible or the same."""
    built = machine(spec)
    if not any(is_bundled(action.at) for action in built.actions):
        return None
    if isinstance(spec, Instance) and f"{LEGACY}=false" in map(str.lower, spec.assignments):
        return None
    try:
        if isinstance(spec, Machine):
            spec = Instance.parse(built.name, [f"{n}={value_text(v)}" for n, v in built.parameters.items()])
            if digest(spec.machine) != digest(built):
                return None
        with legacy_specs():
            old = _build_again(spec)
    except (SpecError, UserError):
        return None  # the spec needs something that version 0.1 lacked
    if digest(old) == digest(built):
        return None
    if old.name in SHIPPED:
        old.parameters[LEGACY] = True
    return old


def _build_again(spec: Spec) -> Machine:
    if not isinstance(spec, Instance):
        return machine(spec)
    # A file is read again, because it may build its machine at the top level.
    return load_spec(spec.spec, spec.assignments) if isinstance(spec.spec, str) else spec.build()
