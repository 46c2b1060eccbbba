"""Lets a user's variation, which imports today's sorts and enums, run on a frozen spec."""

from __future__ import annotations

import enum
import importlib
from collections.abc import Callable
from typing import Final, TypeVar, cast

from model.language import Machine

C = TypeVar("C", bound=type)

_CHANGED: Final[dict[type[enum.Enum], type[enum.Enum]]] = {}
"""The frozen form of each of today's enums that has other members now."""


def shared_with(module: str) -> Callable[[C], C]:
    """Replace a frozen class by its namesake in ``module``, for as long as the two are equal."""

    def share(frozen: C) -> C:
        try:
            live = getattr(importlib.import_module(module), frozen.__name__)
        except (ModuleNotFoundError, AttributeError):
            return frozen
        if issubclass(frozen, enum.Enum) and _members(live) != _members(frozen):
            _CHANGED[live] = frozen
            return cast(C, frozen)
        return cast(C, live)

    return share


def _members(kind: type[enum.Enum]) -> list[tuple[str, object]]:
    return [(member.name, member.value) for member in kind]


def accept_live_enums(machine: Machine) -> None:
    """Make the variations of a frozen machine read a member of today's enum as the frozen member of that name."""
    for live, frozen in _CHANGED.items():
        in_use = machine._amendments.enums.get(frozen, frozen)  # a bundled variation may have added members
        machine._amendments = machine._amendments.with_enum(live, in_use)
