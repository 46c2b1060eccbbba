"""The names by which users know their gangs."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Ownership:
    """The workload behind ``gang``. All names have the form ``namespace/name``."""

    gang: str
    owner: str = ""
    """The object that the user created, such as a Job. Empty for pods without an owner."""
    is_generated: bool = False
    """Whether a controller chose the gang's name, as in ``podgroup-<uid>``."""
    others: tuple[str, ...] = ()
    """Its other owners, its PodGroup or Workload, and its pods that are not bound."""
