"""The types of expressions and the domains of variables.

A domain is what a variable, a parameter or a choice ranges over: ``bool``, an enum class, a ``range`` with step 1, or a
sort. Its type forgets the bounds of a range.
"""

from __future__ import annotations

import enum
import functools
from collections.abc import Mapping
from contextvars import ContextVar
from dataclasses import dataclass
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Final

from model.language.python.errors import SpecError, where

if TYPE_CHECKING:
    from model.language.terms.sorts import Sort

LARGEST: Final = 2**40
"""The bound on ranges and constants, which leaves room for sums in 64 bits."""

type Domain = type[bool] | type[enum.Enum] | range | type[Sort]


@dataclass(frozen=True, slots=True)
class BoolType:
    """Truth values; raw form 0 and 1."""

    def __str__(self) -> str:
        return "a boolean"


@dataclass(frozen=True, slots=True)
class IntType:
    """Integers."""

    def __str__(self) -> str:
        return "an integer"


@dataclass(frozen=True, slots=True)
class EnumType:
    """Members of one enum class; raw form is the position in the class."""

    cls: type[enum.Enum]

    @property
    def members(self) -> list[enum.Enum]:
        """The members in order, aliases left out."""
        return list(self.cls)

    def __str__(self) -> str:
        return f"a {self.cls.__name__}"


@dataclass(frozen=True, slots=True)
class SortType:
    """Elements of one sort; raw form is the position, from 0."""

    sort: type[Sort]

    def __str__(self) -> str:
        return f"an element of {self.sort.__name__}"


type Type = BoolType | IntType | EnumType | SortType
BOOL: Final = BoolType()
INT: Final = IntType()
INSTEAD_OF_FLOATS: Final = (
    "Write x * 3 // 4 for 0.75 * x, or count in a smaller unit, such as tenths in "
    "range(11). To compare ratios exactly, use a / b"
)


INSTEAD_OF_STRINGS: Final = 'Declare an enum, as in Phase = enum.Enum("Phase", "WAITING RUNNING"), and use its members'
WIDER_ENUMS: ContextVar[Mapping[Any, type[enum.Enum]]] = ContextVar(
    "the enums that have gained members in the variation that is being changed", default=MappingProxyType({})
)


def widened(domain: Domain) -> Domain:
    """``domain``, or the enum that stands for it in the variation that is being changed."""
    return WIDER_ENUMS.get().get(domain, domain)


def domain_type(domain: Domain) -> Type:
    """The type of the values of ``domain``."""
    domain = widened(domain)
    if isinstance(domain, range):
        return INT
    return BOOL if domain is bool else _class_type(domain)


@functools.lru_cache(maxsize=1_000)
def _class_type(domain: type) -> Type:
    from model.language.terms.sorts import Sort

    if issubclass(domain, enum.Enum):
        return EnumType(domain)
    if issubclass(domain, Sort):
        return SortType(domain)
    raise TypeError(f"not a domain: {domain!r}")


def check_value_domain(domain: Any, use: str) -> Domain:
    """``domain`` if a variable or a choice may range over it, else SpecError that names ``use``."""
    if isinstance(domain, range):
        if domain.step != 1 or domain.stop <= domain.start:
            raise SpecError(f"the range of {use} must have step 1 and at least one value, not {domain!r}", where())
        if domain.start < -LARGEST or domain.stop > LARGEST + 1:
            raise SpecError(
                f"the range of {use} must be within -2**40..2**40, not {domain!r}. Count in a larger unit", where()
            )
        return domain
    if domain is bool:
        return bool
    if isinstance(domain, type) and issubclass(domain, enum.Enum):
        if issubclass(domain, enum.Flag):
            raise SpecError(
                f"{use} cannot hold {domain.__name__}, which is a Flag whose members combine. Use one bool for each "
                "member",
                where(),
            )
        if not list(domain):
            raise SpecError(f"{use} cannot hold the enum {domain.__name__}, which has no members", where())
        return widened(domain)
    hint = ""
    if domain is int:
        hint = ". gangproof visits every state, so a number needs limits, as in range(4) for 0 to 3"
    elif domain is float:
        hint = f". A spec has only integers. {INSTEAD_OF_FLOATS}"
    elif domain is str or (isinstance(domain, list | tuple | set) and any(isinstance(each, str) for each in domain)):
        hint = f". A spec has no strings. {INSTEAD_OF_STRINGS}"
    elif isinstance(domain, type) and issubclass(domain, Sort):
        hint = ". For a variable that holds an element, use m.element"
    raise SpecError(
        f"the values of {use} must be given as bool, an enum class or range(...), not "
        f"{getattr(domain, '__name__', repr(domain))}{hint}",
        where(),
    )


def describe_domain(domain: Domain) -> str:
    """A domain in words, for messages."""
    if isinstance(domain, range):
        return f"{domain.start}..{domain.stop - 1}"
    return "true/false" if domain is bool else domain.__name__
