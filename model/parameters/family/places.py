"""`LastingPlace`: an object that outlives a call of a spec's function, with its parts and the uses that may change it.

The objects exist when `kept_state` reads the source, so their present contents tell that ``TABLE["burst"]`` is a number
and ``TABLE["queues"]`` a list. A method counts as a write unless there is a reason to think that it only reads.
"""

import enum
import functools
import inspect
from collections import defaultdict, deque
from collections.abc import Hashable, Iterable, MutableMapping, MutableSequence, MutableSet
from dataclasses import dataclass, field, replace
from types import BuiltinMethodType, MappingProxyType, MemberDescriptorType, MethodType, MethodWrapperType
from typing import Any, Final

from gangproof.runtime.owners import Owner, owner_of
from model.language.terms.environments import CACHE, wrapped_by
from model.language.terms.sorts import Sort

_UNKNOWN: Final = object()
_MAX_WRAPPING: Final = 4  # or else ``x = [x]`` would be followed without end
_BOUND_METHODS: Final = (BuiltinMethodType, MethodType, MethodWrapperType)
_CONTAINERS: Final = (MutableMapping, MutableSequence, MutableSet)
_READING_METHODS: Final = frozenset(
    (*dir(tuple), *dir(frozenset), *dir(MappingProxyType), "most_common", "elements", "total")
) - {"__setattr__", "__delattr__", "__init__", "__ior__"}
"""Those that the immutable containers have too, and those of `Counter`."""
_WRITING_METHODS: Final = frozenset((*dir(list), *dir(set), *dir(dict), *dir(deque), "put")) - _READING_METHODS
"""Those that only the mutable containers have, and that of `queue.Queue`."""


@dataclass(frozen=True)
class LastingPlace:
    """An object or a variable that outlives a call. A new load of its file gives another place."""

    identity: Hashable
    name: str = field(compare=False)
    """The name through which the spec reaches it."""
    value: Any = field(default=_UNKNOWN, compare=False, repr=False)
    wrapping: int = 0
    """How many new containers are around it. ``[TABLE]`` has one, and to change that list does no harm."""

    def items(self) -> set[LastingPlace]:
        """Return what a subscript or a loop may take out of it."""
        if self.wrapping:
            return {replace(self, wrapping=self.wrapping - 1)}
        if inspect.isclass(self.value) and issubclass(self.value, Sort):
            return set()  # each loop over it makes a new symbol
        if isinstance(self.value, defaultdict) and self.value.default_factory not in (int, float, bool, str):
            # A missing key makes a new item that stays in it, so a write to that item is a write to the whole.
            return {self, *places(self.name, self.value.values())}
        if isinstance(self.value, dict | MappingProxyType):
            return places(self.name, self.value.values())
        return places(self.name, self.value) if isinstance(self.value, list | tuple | set | deque) else {self}

    def attribute(self, name: str) -> set[LastingPlace]:
        """Return what its attribute ``name`` may be. One that is computed stands for the whole object."""
        found = inspect.getattr_static(self.value, name, _UNKNOWN)
        if isinstance(found, MemberDescriptorType):
            found = getattr(self.value, name, _UNKNOWN)
        if self.is_library:
            return places(self.name, [found]) if isinstance(found, MutableMapping) else set()  # as os.environ
        cached = [each for each in (found, *wrapped_by(found)) if isinstance(each, CACHE)]
        if cached:
            return places(self.name, cached)
        is_computed = self.wrapping or found is _UNKNOWN or hasattr(type(found), "__get__")
        return {self} if is_computed else places(self.name, [found])

    def result(self) -> set[LastingPlace]:
        """Return what a call of it may give. A cache gives the same object to every caller."""
        if isinstance(self.value, CACHE):
            return {replace(self, value=_UNKNOWN, identity=(self.identity, "result"))}
        if isinstance(self.value, BuiltinMethodType):
            return {item for owner in places(self.name, [self.value.__self__]) for item in owner.items()}
        return set()

    @property
    def is_writable(self) -> bool:
        """False for a new container or a tuple around what can change."""
        return not self.wrapping and not isinstance(self.value, tuple)

    @property
    def is_library(self) -> bool:
        """Whether it is a module of a library."""
        return inspect.ismodule(self.value) and not owner_of(self.value).is_users

    def is_changed_by(self, method: str, *, gets_values: bool) -> bool:
        """Whether ``method`` may change it, other than by a statement of the user's.

        Little is known about a library's object. But it can keep a parameter only if its method ``gets_values``.
        """
        found = inspect.getattr_static(self.value, method, _UNKNOWN)
        # `kept_state` reads the source of a user's method, and finds its writes there.
        is_followed = any(inspect.isfunction(each) and owner_of(each).is_users for each in (found, *wrapped_by(found)))
        is_data = found is not _UNKNOWN and not inspect.isroutine(found)
        if is_followed or is_data or method in _READING_METHODS or inspect.ismodule(self.value):
            return False
        if isinstance(self.value, _CONTAINERS):
            return found is not _UNKNOWN
        return method in _WRITING_METHODS or gets_values

    def is_changed_by_call(self) -> bool:
        """Whether it is a bound method or a partial function that may change the object which it holds."""
        if isinstance(self.value, _BOUND_METHODS):
            return self.value.__name__ not in _READING_METHODS
        return isinstance(self.value, functools.partial)


def places(name: str, values: Iterable[object]) -> set[LastingPlace]:
    """Return a place for each of ``values`` that can change, or that holds something which can."""
    return {LastingPlace(id(value), name, value) for value in values if _can_change(value)}


def wrapped(found: Iterable[LastingPlace]) -> set[LastingPlace]:
    """Return the places as they are in a new container."""
    return {replace(place, wrapping=place.wrapping + 1) for place in found if place.wrapping < _MAX_WRAPPING}


def _can_change(value: object) -> bool:
    if isinstance(value, tuple):
        return any(map(_can_change, value))
    if isinstance(value, _BOUND_METHODS):
        return not inspect.ismodule(value.__self__) and _can_change(value.__self__)
    if isinstance(value, functools.partial):
        return any(_can_change(held) for held in wrapped_by(value) if not inspect.isfunction(held))
    if value is None or isinstance(value, int | float | str | enum.Enum | enum.EnumType):
        return False
    if inspect.ismodule(value):
        return not owner_of(value).is_shipped
    if inspect.isclass(value) or inspect.isfunction(value):
        return owner_of(value).is_users
    owner = owner_of(type(value))
    # By Python's convention, an object that is hashed by its value, such as a Fraction or a Path, never changes.
    is_hashed_by_value = type(value).__eq__ is not object.__eq__ and getattr(value, "__hash__", None) is not None
    return owner.is_users or (owner is Owner.LIBRARY and not is_hashed_by_value)
