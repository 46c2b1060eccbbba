"""A dataclass for records that are created by the thousand."""

from dataclasses import dataclass, field
from typing import TypeVar, dataclass_transform

T = TypeVar("T")


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def record(cls: type[T]) -> type[T]:
    """Make a hashable dataclass that is frozen only for the type checker. A frozen one is much slower to create."""
    return dataclass(slots=True, unsafe_hash=True)(cls)
