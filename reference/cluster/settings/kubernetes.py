"""Settings that only Kubernetes has."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class KubernetesSettings:
    """The defaults are those of a stock installation."""
