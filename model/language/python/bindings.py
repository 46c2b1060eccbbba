"""The places in which Python keeps a value. Each remembers its value, so that it can have it again for a while."""

import operator
from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any, Final

UNSET: Final = object()


class Binding(ABC):
    """A place in ``owner``, which the source calls ``name``. ``values`` are what it held when it was found."""

    __slots__ = ("name", "owner", "values")

    def __init__(self, owner: Any, name: str) -> None:
        self.owner = owner
        self.name = name
        self.values = self.read()

    @abstractmethod
    def read(self) -> Sequence[object]:
        """Return what it holds now."""

    @abstractmethod
    def write(self, values: Sequence[object]) -> None:
        """Make it hold a result of `read`."""

    def has_changed(self) -> bool:
        """Return whether it holds other objects than ``values``."""
        now = self.read()
        return len(now) != len(self.values) or not all(map(operator.is_, now, self.values, strict=True))


class Captured(Binding):
    """A local name that a nested function uses. The owner is its cell."""

    __slots__ = ()

    def read(self) -> Sequence[object]:
        """Return its value, if it has one."""
        try:
            return (self.owner.cell_contents,)
        except ValueError:
            return ()

    def write(self, values: Sequence[object]) -> None:
        """Assign or delete the name."""
        if values:
            self.owner.cell_contents = values[0]
        else:
            del self.owner.cell_contents


class Entry(Binding):
    """A global name, or an attribute of an object. The owner is the dictionary that has it."""

    __slots__ = ()

    def read(self) -> Sequence[object]:
        """Return its value, if it has one."""
        return (self.owner[self.name],) if self.name in self.owner else ()

    def write(self, values: Sequence[object]) -> None:
        """Assign or delete the name."""
        if values:
            self.owner[self.name] = values[0]
        else:
            del self.owner[self.name]


class Attribute(Binding):
    """An attribute of a class, or a slot of an object."""

    __slots__ = ()

    def read(self) -> Sequence[object]:
        """Return its value, if it has one."""
        if isinstance(self.owner, type):
            value = vars(self.owner).get(self.name, UNSET)
        else:
            value = getattr(self.owner, self.name, UNSET)
        return () if value is UNSET else (value,)

    def write(self, values: Sequence[object]) -> None:
        """Assign or delete the attribute."""
        if values:
            setattr(self.owner, self.name, values[0])
        else:
            delattr(self.owner, self.name)


class Contents(Binding):
    """All items of a list, deque, set or dictionary."""

    __slots__ = ()

    def read(self) -> Sequence[object]:
        """Return the items. Those of a dictionary are its keys and values in turn."""
        if isinstance(self.owner, dict):
            return [part for item in self.owner.items() for part in item]
        return list(self.owner)

    def write(self, values: Sequence[object]) -> None:
        """Replace the items."""
        self.owner.clear()
        if isinstance(self.owner, dict):
            self.owner.update(dict(zip(values[::2], values[1::2], strict=True)))
        elif isinstance(self.owner, set):
            self.owner.update(values)
        else:
            self.owner.extend(values)
