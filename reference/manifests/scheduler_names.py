"""Applies the user's statement that a custom ``schedulerName`` is a known scheduler."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import SCHEDULER_NAMES
from reference.manifests.core.templates import patched, section
from reference.manifests.workloads import ADAPTERS, SUPPORTING_KINDS

CONFIG_MAP: Final = "gangproof-schedulers"
"""Its data maps each custom name to the usual one."""
HOW_TO_NAME: Final = f"If it is a known scheduler, name it in a ConfigMap {CONFIG_MAP}"


def rename_schedulers(index: Index) -> None:
    """Give pods and workloads the usual names of their schedulers. Raises ManifestError for an unknown one."""
    names = {}
    for config in (each for each in index.of(CORE, "ConfigMap") if each.name == CONFIG_MAP):
        for custom, known in section(config.field, "data").members():
            if known.value not in SCHEDULER_NAMES:
                raise known.error(f"one of {', '.join(SCHEDULER_NAMES)}")
            names[custom] = known.string()
    if not names:
        return
    for kind in ((CORE, "Pod"), *ADAPTERS, *SUPPORTING_KINDS):
        for each in index.of(*kind):
            if (spec := _renamed(each.spec.value, names)) != each.spec.value:
                index.replace(replace(each, field=patched(each.field, spec=spec)))


def _renamed(value: object, names: Mapping[str, str], key: str = "") -> object:
    if isinstance(value, dict):
        return {own: _renamed(each, names, own) for own, each in value.items()}
    if isinstance(value, list):
        return [_renamed(each, names) for each in value]
    return names.get(value, value) if key == "schedulerName" and isinstance(value, str) else value
