"""The released shorthand for a hashable dataclass with slots."""

from dataclasses import dataclass
from typing import TypeVar

T = TypeVar("T")


def record(cls: type[T]) -> type[T]:
    return dataclass(slots=True, unsafe_hash=True)(cls)
