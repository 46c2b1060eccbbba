"""Settings that only Volcano has."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class VolcanoSettings:
    """The defaults are those of a stock installation."""
