"""Reduces an object to the fields of the keep-list."""

from __future__ import annotations

from typing import Any

from gangproof.api.snapshot.config_maps import reduce_config_map
from gangproof.api.snapshot.kept import rule_of
from gangproof.api.snapshot.rules import Names


def redact(obj: dict[str, Any], names: Names | None = None) -> dict[str, Any] | None:
    """Return the kept part of an object, or None for a ConfigMap that configures no scheduler.

    Raise InvalidConfiguration for a scheduler's configuration that cannot be parsed.
    """
    if obj.get("kind") == "ConfigMap":
        return reduce_config_map(obj, names or Names())
    kept: dict[str, Any] = rule_of(obj).apply(obj, names or Names())
    return kept
