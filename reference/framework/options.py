"""Validates the options of a policy against the fields of its options class."""

import enum
import functools
import typing
from collections.abc import Collection, Mapping
from typing import Any

from reference.errors import InputError

_type_hints = functools.cache(typing.get_type_hints)


def unknown_name(kind: str, name: str, known: Collection[str], owner: str = "") -> InputError:
    """Return the error for a name that is not one of the ``known`` policies, orders or options."""
    error = InputError(f"{kind} {name!r}", f"one of {', '.join(known)}" if known else "none")
    start = f"{owner} has no {kind} {name!r}" if owner else f"unknown {kind} {name!r}"
    error.message = f"{start}; choose {error.expected}" if known else f"{owner} has no {kind}s, but got {name!r}"
    return error


def check_names(policy: str, given: Collection[str], known: Collection[str] = ()) -> None:
    """Raise InputError for the first option in ``given`` that the policy does not have."""
    for name in given:
        if name not in known:
            raise unknown_name("option", name, sorted(known), policy)


def parse_names(kind: str, given: object, known: Collection[str]) -> set[str]:
    """Convert members of an enumeration, their names, or a comma-separated list of names. Raises InputError."""
    items = given if isinstance(given, list | tuple | set | frozenset) else str(given).split(",")
    names = {(each.name if isinstance(each, enum.Enum) else str(each)).strip().lower() for each in items} - {""}
    names = {name.replace("-", "_") for name in names}
    for name in sorted(names - set(known)):
        raise unknown_name(kind, name, known)
    return names


def parse_fields(options: type, given: Mapping[str, object]) -> dict[str, Any]:
    """Convert the values for a dataclass whose fields are booleans, counts or enumerations, perhaps optional."""
    parsed: dict[str, Any] = {}
    for name, value in given.items():
        hint, where = _type_hints(options)[name], f"option {name}"
        kind, *none = typing.get_args(hint) or (hint,)
        if none and value is None:
            parsed[name] = None
        elif issubclass(kind, enum.Enum):
            parsed[name] = parse_choice(kind, value, where)
        elif type(value) is kind and typing.cast(int, value) >= 0:
            parsed[name] = value
        else:
            raise InputError(repr(value), "true or false" if kind is bool else "an integer of at least 0", where=where)
    return parsed


def parse_choice[E: enum.Enum](kind: type[E], value: object, where: str) -> E:
    """Return a member of ``kind``, given as itself or by value."""
    try:
        return kind(value)
    except ValueError:
        raise InputError(repr(value), f"one of {', '.join(each.value for each in kind)}", where=where) from None
