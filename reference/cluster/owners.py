"""The names by which users know their gangs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable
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


def display_names(ownerships: Collection[Ownership], gangs: Iterable[str]) -> dict[str, str]:
    """Return the owner of each gang with a generated name, unless that could be mistaken for another gang."""
    uses = Counter([*gangs, *(each.owner for each in ownerships if each.is_generated)])
    return {each.gang: each.owner for each in ownerships if each.is_generated and uses[each.owner] == 1}
