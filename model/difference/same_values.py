"""Tells a property that a change has restated from one that only reads other values.

Suppose the old spec has ``running <= limit`` with ``limit=1``, and the new one ``running <= 2``. If the new spec has
``limit=2``, nothing was restated. If it has ``limit=1`` and only more jobs, the property was weakened. To know which,
the old spec is built again with the values of the new one, and its statements there are those that must be kept.
"""

from __future__ import annotations

import enum
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from gangproof.runtime.deadline import OutOfTime
from model.difference.declarations import redefined_properties
from model.language import Machine
from model.language.terms.parameters import converted_arguments, spelled


def is_same_scope(old: Machine, new: Machine) -> bool:
    """Whether each parameter that both machines have has the same value in both."""
    return all(new.parameters.get(name, value) == value for name, value in old.parameters.items())


def at_values_of(new: Machine, old: Machine) -> Machine | None:
    """Return the old spec with the values that ``new`` has, or None if it cannot be built so."""
    if is_same_scope(old, new):
        return old
    if old.sized_by is None or new.sized_by is None:
        return None
    function, own, given = old.sized_by.func, old.sized_by.keywords, new.sized_by.keywords
    again = _built(function, own)
    if again is None or redefined_properties(old, again):  # the machine was edited after its function had returned
        return None
    if _source_of(function) == _source_of(new.sized_by.func):
        return _built(function, given)
    differing = [name for name, value in old.parameters.items() if new.parameters.get(name, value) != value]
    return _built(function, {**own, **{name: given.get(name, new.parameters[name]) for name in differing}})


def _source_of(function: Callable[..., Machine]) -> object:
    """Each load of a file makes new functions, with equal code."""
    return getattr(inspect.unwrap(function), "__code__", function)


def _built(function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine | None:
    # Each load of a file also makes its own enums, so a member is passed by its name.
    plain = {name: spelled(value) if isinstance(value, enum.Enum) else value for name, value in values.items()}
    try:
        return function(**converted_arguments(function, plain)).finish()
    except OutOfTime:
        raise
    except Exception:  # noqa: BLE001 - the user's function may reject these values in any way
        return None
