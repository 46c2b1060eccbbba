"""Settings that only Kueue has."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class KueueSettings:
    """The defaults are those of a stock installation."""
