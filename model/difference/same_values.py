"""Tells a property whose formula, or *statement*, a change has edited from one that only reads other values.

Suppose the old spec has ``running <= limit`` with ``limit=1``, and the new one ``running <= 2``. If the new spec has
``limit=2``, nothing was restated. If it has ``limit=1`` and only more jobs, the property was weakened. To know which,
the old spec is built again with the values of the new one, and its statements there are those that must be kept.
The entries of the constants that a statement reads are part of it.

If the old spec cannot be built again, every difference counts as an edit. That may give a needless warning, whereas the
opposite mistake would let a weakened property pass.
"""

import enum
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.deadline import OutOfTime
from model.difference.constants import changed_constants
from model.difference.declarations import redefined_properties
from model.difference.restating import with_old_statements
from model.difference.spec_calls import calls_of
from model.language import Machine, Variation
from model.language.terms.parameters import converted_arguments, spelled


@dataclass(frozen=True, kw_only=True)
class Restatement:
    """What a change has done to the statements of the properties."""

    standard: Machine | None
    """The old spec with the values of the new one. None if it cannot be built so."""
    redefined: frozenset[str] = frozenset()
    """The properties that the machines state differently, if only because of their values."""
    doubtful: frozenset[str] = frozenset()
    """Those of them that the values do not explain. The new spec must satisfy their old statements too."""
    constants: frozenset[str] = frozenset()
    """The constants with other entries that the values do not explain."""

    def added_to(self, new: Machine) -> Machine:
        """Return a copy of ``new`` with the old statements that it must satisfy, or ``new`` itself if it gets none."""
        return new if self.standard is None else with_old_statements(self.standard, new, self.doubtful)


def restatement_of(old: Machine, new: Machine) -> Restatement:
    """Compare the statements of two machines, at the same values of their parameters."""
    redefined = redefined_properties(old, new)
    constants = changed_constants(old, new)
    is_anything_restated = redefined or (constants and redefined_properties(old, new, constants))
    if not is_anything_restated:
        return Restatement(standard=old)
    standard = _at_values_of(new, old)
    if standard is not None:
        constants = changed_constants(standard, new)
    doubtful = redefined_properties(standard or old, new, constants)
    return Restatement(
        standard=standard,
        redefined=frozenset(redefined | doubtful),
        doubtful=frozenset(doubtful),
        constants=frozenset(constants),
    )


def is_same_scope(old: Machine, new: Machine) -> bool:
    """Whether each parameter that both machines have has the same value in both."""
    return not _other_values(old.parameters, new.parameters)


def _other_values(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    """Return the new values of the parameters that both have, where those differ."""
    return {name: new[name] for name, value in old.items() if new.get(name, value) != value}


def _at_values_of(new: Machine, old: Machine) -> Machine | None:
    """Return the old spec with the values that ``new`` has, or None if it cannot be built so."""
    old_call, new_call = calls_of(old, new)
    differing = _other_values(old_call.values, new_call.values)
    if not differing:
        return old
    is_same_function = old_call.code == new_call.code
    if old_call.function is None or new_call.function is None:
        # We cannot call it. But if the same code has built both, the new machine is the old spec at the new values.
        is_unedited = not isinstance(old, Variation) and not isinstance(new, Variation)
        return new if is_same_function and is_unedited else None

    rebuilt = _built(old_call.function, old_call.keywords)
    if rebuilt is None or redefined_properties(old, rebuilt):  # the machine was edited after its function had returned
        return None
    if is_same_function:
        return _built(old_call.function, {**differing, **new_call.keywords})  # equal code may have other defaults
    # Prefer the values as they were passed, since `values` has only their comparable form.
    new_values = {name: new_call.keywords.get(name, value) for name, value in differing.items()}
    return _built(old_call.function, {**old_call.keywords, **new_values})


def _built(function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine | None:
    # Each load of a file also makes its own enums, so a member is passed by its name.
    plain = {name: spelled(value) if isinstance(value, enum.Enum) else value for name, value in values.items()}
    try:
        return function(**converted_arguments(function, plain)).finish()
    except OutOfTime:
        raise
    except Exception:  # noqa: BLE001 - the user's function may reject these values in any way
        return None
