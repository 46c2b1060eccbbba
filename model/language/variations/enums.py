"""Gives an enum more members. Python's enums are closed, so a new class takes the place of the old one."""

from __future__ import annotations

import enum
from collections.abc import Mapping, Sequence
from typing import Any

from model.language.errors import SpecError, where
from model.language.types import domain_type
from model.language.variables import OneOf, Scalar, VariableBase


def with_members(old: object, names: Sequence[Any]) -> type[enum.Enum]:
    """Return an enum with the members of ``old``, and then ``names``."""
    if not (isinstance(old, type) and issubclass(old, enum.Enum)):
        raise SpecError(f"expected an enum of the spec, found {old!r}", where())
    if not names:
        raise SpecError(f'name the new members, as in add_members({old.__name__}, "PAUSED")', where())
    for name in names:
        if not isinstance(name, str) or not name.isidentifier() or name.startswith("_"):
            raise SpecError(f"the name of a member must be a public Python identifier, not {name!r}", where())
        if name in old.__members__ or names.count(name) > 1:
            raise SpecError(f"{old.__name__} has a member {name} already", where())
    members = {name: member.value for name, member in old.__members__.items()}
    members |= {name: f"{old.__name__}.{name}" for name in names}  # values that no old member has
    new: Any = enum.Enum(old.__name__, members, module=old.__module__)  # type: ignore[misc]
    new.__doc__ = old.__doc__
    return new


def widen(variable: VariableBase, enums: Mapping[Any, type[enum.Enum]]) -> None:
    """Let the domain and the initial values of ``variable`` follow ``enums``, which maps old enums to wider ones."""
    if enums:
        variable.domain = enums.get(variable.domain, variable.domain)
        variable.initial = _widened(variable.initial, enums)
        if isinstance(variable, Scalar):
            variable.type = domain_type(variable.domain)


def _widened(initial: Any, enums: Mapping[Any, type[enum.Enum]]) -> Any:
    if isinstance(initial, OneOf):
        return OneOf(_widened(initial.values, enums))
    if isinstance(initial, tuple):
        return tuple(_widened(each, enums) for each in initial)
    return enums[type(initial)][initial.name] if type(initial) in enums else initial
