"""Settings that only YuniKorn has."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class YuniKornSettings:
    """The defaults are those of a stock installation."""
