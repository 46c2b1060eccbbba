"""Parameters whose default or presence depends on the edition.

A spec with editions is one function with an ``edition`` parameter and the parameters of all its editions. A parameter
that differs between editions has `by_edition` as its default.
"""

import enum
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.signatures import signature_of
from model.language import Machine

EDITION = "edition"


@dataclass(frozen=True)
class ByEdition:
    """A default for each edition that has the parameter, keyed by the edition's value."""

    defaults: Mapping[str, Any]


def by_edition(**defaults: Any) -> Any:
    """Declare a parameter that only the named editions have, with a default for each."""
    return ByEdition(defaults)


def editions(function: Callable[..., Machine]) -> tuple[str, ...]:
    """Return the editions of a spec in order, or none if it has no ``edition`` parameter."""
    default = _defaults(function).get(EDITION)
    return tuple(str(e.value) for e in type(default)) if isinstance(default, enum.Enum) else ()


def default_edition(function: Callable[..., Machine]) -> str:
    """Return the spec's default edition, or an empty string if it has no editions."""
    default = _defaults(function).get(EDITION)
    return str(default.value) if isinstance(default, enum.Enum) else ""


def of_edition(function: Callable[..., Machine], given: Mapping[str, Any]) -> dict[str, Any]:
    """Return all parameters of the edition that ``given`` selects, with defaults filled in.

    Raise ValueError for a parameter that the edition lacks, even if its value is another edition's default.
    """
    defaults = _defaults(function)
    values = {**defaults, **given}
    if EDITION not in values:
        return values
    if not isinstance(values[EDITION], type(defaults[EDITION])):
        raise ValueError(f"{EDITION} must be a member of {type(defaults[EDITION]).__name__}, not {values[EDITION]!r}")
    edition = str(values[EDITION].value)
    found: dict[str, Any] = {}
    for name, value in values.items():
        default = defaults[name]
        if not isinstance(default, ByEdition):
            found[name] = value
        elif edition in default.defaults:
            found[name] = default.defaults[edition] if value is default else value
        elif value is not default:
            having = " and ".join(f"{EDITION}={e}" for e in default.defaults)
            instead = ", ".join(_only(defaults, edition)) or "nothing"
            raise ValueError(f"{name} is for {having}; {EDITION}={edition} has {instead} instead")
    return found


def _only(defaults: Mapping[str, Any], edition: str) -> Iterable[str]:
    """Return the parameters of ``edition`` that some other edition lacks."""
    others = {e for d in defaults.values() if isinstance(d, ByEdition) for e in d.defaults}
    for name, default in defaults.items():
        if isinstance(default, ByEdition) and edition in default.defaults and others - default.defaults.keys():
            yield name


def _defaults(function: Callable[..., Machine]) -> dict[str, Any]:
    return {n: p.default for n, p in signature_of(function).parameters.items()}
