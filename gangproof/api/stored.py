"""Finds the version of a spec that a checkpoint, certificate or trace was written for."""

from __future__ import annotations

from pathlib import Path

from gangproof.api.specs import Instance, Spec, machine
from model.explore.search.checkpoint import is_checkpoint_of
from model.language import Machine
from model.language.digest import digest, legacy_twin
from model.language.marks import is_bundled
from model.language.versions import legacy_warning
from specs._support.legacy import LEGACY, rebuild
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
    old = legacy_twin(spec) if isinstance(spec, Machine) else rebuild(lambda: _build_again(spec), as_legacy=True)
    if old is None or digest(old) == digest(built):
        return None
    if old.name in SHIPPED:
        old.parameters[LEGACY] = True
    return old


def _build_again(spec: Spec) -> Machine:
    if not isinstance(spec, Instance):
        return machine(spec)
    # A file is read again, because it may build its machine at the top level.
    return load_spec(spec.spec, spec.assignments) if isinstance(spec.spec, str) else spec.build()
