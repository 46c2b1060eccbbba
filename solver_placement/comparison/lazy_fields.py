"""Fields of a frozen dataclass with slots that are computed when somebody first reads them.

Such a field is given as ``Later(compute)``. Readers, ``==``, ``pickle`` and ``asdict`` only ever see its value.
"""

import dataclasses
from collections.abc import Callable
from typing import Any, NamedTuple


class Later(NamedTuple):
    """Stands in for the value of a lazy field."""

    compute: Callable[[], object]


class _LazyField:
    def __init__(self, slot: Any) -> None:
        self.slot = slot

    def __get__(self, instance: object, owner: type | None = None) -> object:
        if instance is None:
            return self
        if isinstance(stored := self.slot.__get__(instance), Later):
            self.slot.__set__(instance, stored.compute())
        return self.slot.__get__(instance)

    def __set__(self, instance: object, value: object) -> None:
        self.slot.__set__(instance, value)


def lazy_fields[T](*names: str) -> Callable[[type[T]], type[T]]:
    """Let these fields of a dataclass take a `Later`."""

    def decorate(kind: type[T]) -> type[T]:
        for name in names:
            setattr(kind, name, _LazyField(vars(kind)[name]))
        return kind

    return decorate


def replace_lazily[T](instance: T, **changes: object) -> T:
    """Like ``dataclasses.replace``, which would compute the lazy fields."""
    lazy = {name: field for name, field in vars(type(instance)).items() if isinstance(field, _LazyField)}
    stored = {name: field.slot.__get__(instance) for name, field in lazy.items()}
    return dataclasses.replace(instance, **(stored | changes))  # type: ignore[type-var]
