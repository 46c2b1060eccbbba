"""Reads a spec's parameters from its function signature, and parses their values.

A parameter is an int, a bool, an enum or a tuple of those, as in ``policy=fair size=3,2``.
"""

import enum
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from difflib import get_close_matches
from math import prod
from typing import Any

from gangproof.runtime.errors import UsageError, UserError
from gangproof.runtime.signatures import signature_of
from model.language import Machine
from model.language.terms.open_values import Open, is_open
from model.language.terms.parameters import converted, hints_of, item_kinds_of, kinds_of, spelled
from model.language.terms.sizes import Size, number_of, within
from model.parameters.ranges.between import Range, as_range, is_range
from model.results.wording import NumberedMember
from specs._support.editions import ByEdition, default_edition


class ParameterError(UserError):
    """An unknown parameter or an invalid value."""


@dataclass(frozen=True, slots=True)
class Parameter:
    """A parameter. ``kinds`` are the types that its annotation allows.

    ``by_edition`` has each edition's default, if they differ. ``default`` is that of the default edition, or None if
    that edition lacks the parameter. ``items`` are the types that a tuple may hold.
    """

    name: str
    kinds: tuple[type, ...]
    default: Any
    by_edition: Mapping[str, Any] = field(default_factory=dict)
    items: tuple[type, ...] = (int,)

    @property
    def kind(self) -> str:
        """Describe the kinds: "int", "int or int,int,...", "fifo|fair"."""
        item = "|".join(map(_kind_name, self.items))
        return " or ".join(f"{item},{item},..." if kind is tuple else _kind_name(kind) for kind in self.kinds)

    def parse(self, text: str) -> Any:
        """Parse a value, or raise ParameterError."""
        try:
            return converted(self.name, self.kinds, text, self.items)
        except ValueError as error:
            raise ParameterError(str(error)) from None


def parameters_of(function: Callable[..., Machine]) -> list[Parameter]:
    """Return a spec function's parameters. Raise ParameterError for a missing default or an unsupported type."""
    try:
        hints = hints_of(function)
    except (NameError, TypeError, SyntaxError) as error:
        raise ParameterError(f"{function.__name__}: a parameter's annotation cannot be read: {error}") from None
    found: list[Parameter] = []
    edition = default_edition(function)
    for p in signature_of(function).parameters.values():
        if p.default is p.empty:
            raise ParameterError(f"{function.__name__}: parameter {p.name} has no default. Give it one")
        hint = hints[p.name]
        kinds = kinds_of(hint)
        if not kinds:
            raise ParameterError(
                f"{function.__name__}: parameter {p.name} must be an int, a bool, an enum or a tuple of those, "
                f"not {getattr(hint, '__name__', hint)}"
            )
        found.append(_parameter(p.name, hint, p.default, edition))
    return found


def _parameter(name: str, hint: Any, default: Any, edition: str) -> Parameter:
    kinds, items = kinds_of(hint), item_kinds_of(hint, default)
    if isinstance(default, ByEdition):
        return Parameter(name, kinds, default.defaults.get(edition), default.defaults, items)
    return Parameter(name, kinds, default, items=items)


def parse_assignments(known: Sequence[Parameter], assignments: Sequence[str]) -> dict[str, Any]:
    """Parse ``name=value`` strings."""
    by_name = {p.name: p for p in known}
    values: dict[str, Any] = {}
    for text in assignments:
        name, equals, value = text.partition("=")
        if not equals:
            advice = ". To select a property, use --only" if text.isidentifier() and text not in by_name else ""
            raise ParameterError(f"expected NAME=VALUE, found {text!r}{advice}")
        check_known(by_name, name)
        if name in values:
            raise ParameterError(f"{name} is given twice")
        values[name] = by_name[name].parse(value)
    return values


def parse_ranges(known: Sequence[Parameter], given: Sequence[tuple[str, object]]) -> dict[str, Range]:
    """Return those of the ``given`` values or texts that are ranges. Raise ParameterError."""
    by_name = {p.name: p for p in known}
    names = [name for name, _ in given]
    ranges = {}
    for name, value in given:
        if not is_range(value):
            continue
        check_known(by_name, name)
        if names.count(name) > 1:
            raise ParameterError(f"{name} is given twice")
        parameter = by_name[name]
        takes_numbers = tuple in parameter.kinds and int in parameter.items
        if not (takes_numbers or int in parameter.kinds):
            if isinstance(value, str):
                continue  # the value of an enum may look like a range, and another text is refused as usual
            raise ParameterError(f"{name} is {parameter.kind}, and only a number can have a range")
        try:
            ranges[name] = as_range(value)
        except UsageError as error:
            raise ParameterError(f"{name}: {error}") from None
        if isinstance(ranges[name], tuple) and not takes_numbers:
            raise ParameterError(f"{name} is one number, so it takes one range")
    return ranges


def check_known(by_name: Mapping[str, object], name: str) -> None:
    """Raise ParameterError, listing the known parameters, if ``name`` is unknown."""
    if name not in by_name:
        known = f"The parameters are {', '.join(by_name)}" if by_name else "The spec has no parameters"
        guess = "".join(f" Did you mean {meant}?" for meant in get_close_matches(name, by_name, 1))
        raise ParameterError(f"there is no parameter {name!r}.{guess} {known}")


def shown(value: Any) -> Any:
    """Convert a value for JSON: enum members to their value, tuples to lists."""
    if is_open(value):
        return value
    if isinstance(value, enum.Enum):
        return NumberedMember.of(value) if type(value.value) is int else value.value
    return [shown(v) for v in value] if isinstance(value, tuple) else value


def check_size(name: str, value: int, least: int = 1, most: int = 1000) -> None:
    """Raise ValueError unless ``value`` is an integer within the bounds."""
    if type(value) not in (int, Size, Open) or not within((value,), least, most):
        raise ValueError(f"{name} must be an integer from {least} to {most}, not {value!r}")


def check_product(values: Mapping[str, int], most: int) -> None:
    """Raise ValueError if the product of ``values`` exceeds ``most``. A state has one cell per combination."""
    if not within(values.values(), 0, most):
        found = [number_of(value) for value in values.values()]
        numbers = f"{' x '.join(map(str, found))} = {prod(found)}"
        raise ValueError(f"{' x '.join(values)} must be at most {most}, not {numbers}")


def check_member(name: str, value: object, kind: type[enum.Enum]) -> None:
    """Raise ValueError unless ``value`` is a member of ``kind``."""
    if not isinstance(value, kind):
        raise ValueError(f"{name} must be one of {', '.join(str(m.value) for m in kind)}, not {value!r}")


def check_each(name: str, values: tuple[int, ...], count: int, of: str, least: int = 1, most: int = 1000) -> None:
    """Raise ValueError unless there are ``count`` values, one for each ``of``, all within the bounds."""
    if len(values) != count:
        raise ValueError(f"{name} needs one number per {of} ({count}), not {len(values)}")
    for number, value in enumerate(values, 1):
        check_size(f"{name} of {of} {number}", value, least, most)


def _kind_name(kind: type) -> str:
    if issubclass(kind, enum.Enum):
        return "|".join(map(spelled, kind))
    return {int: "int", bool: "true|false", tuple: "[...]"}[kind]
