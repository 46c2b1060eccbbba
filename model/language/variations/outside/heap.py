"""`Heap`: the set of things that each place may hold. The sets only grow, so reading the code again comes to an end."""

import inspect
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping
from types import MethodType
from typing import Any, Final

from model.language.python.redirection import original
from model.language.variations.lookup import State
from model.language.variations.outside.things import (
    ATOMS,
    CLASSES,
    ITEMS,
    Role,
    Thing,
    Things,
    attributes_of,
    captured_by,
    is_plain_container,
    items_of,
    leaves_of,
    role_of,
    union,
)

_OF_THE_SPEC: Final = (Role.CLASS, Role.INSTANCE)
_MAX_WORK: Final = 1_000_000
"""The things that may be read from places. That takes some seconds, and is far more than a bundled spec needs."""


class TooMuchCode(Exception):
    """The sets have not stopped growing within the budget."""


class Heap:
    """A place is a thing and a key, such as the name of an attribute. It starts with the value that it has now."""

    def __init__(self) -> None:
        self.data = Thing(Role.DATA)
        self.language = Thing(Role.LANGUAGE)
        self.unknown = Thing(Role.FOREIGN)
        """An argument from code that is not read."""
        self.reader: Any = None
        """The run that is being read."""
        self.outdated: set[Any] = set()
        """The runs that have read a place before it grew."""
        self._work = 0
        self._classes: dict[Thing, Things] = {}
        self._things: dict[Hashable, Thing] = {}
        self._added: dict[tuple[Thing, Hashable], Things] = {}
        self._present: dict[tuple[Thing, str], Things] = {}
        self._readers: dict[tuple[Thing, Hashable], set[object]] = defaultdict(set)

    def made(self, origin: Hashable, role: Role, value: Hashable = None, owner: Thing | None = None) -> Thing:
        """Return the one thing that stands for what ``origin`` makes."""
        key = origin, role, value, owner
        if key not in self._things:
            self._things[key] = Thing(role, value, owner=owner)
        return self._things[key]

    def module(self, names: Mapping[str, object]) -> Thing:
        """Return the thing for these global names."""
        return self._things.setdefault(("module", id(names)), Thing(Role.NAMES, known=names))

    def existing(self, value: Any, global_names: Iterable[str] = ()) -> Thing:
        """Return the thing for the object ``value``."""
        if type(value) in ATOMS:
            return self.data
        value = original(value)
        if type(value) is MethodType or (inspect.isbuiltin(value) and is_plain_container(value.__self__)):
            return self._method(value, self.existing(value.__self__, global_names))
        if id(value) not in self._things:
            role = Role.STATE if type(value) is State else role_of(value)
            if role is Role.NAMES:
                return self.module(vars(value))
            thing = self._things[id(value)] = Thing(role, value, exists=True, known=attributes_of(value, role))
            if role is Role.FUNCTION:
                thing.owner = Thing(Role.NAMES, owner=self.module(value.__globals__), known=captured_by(value))
                thing.owner.global_names = thing.global_names
        self._things[id(value)].global_names.update(global_names)
        return self._things[id(value)]

    def _method(self, method: Any, owner: Thing) -> Thing:
        function = self.existing(getattr(method, "__func__", None))
        if function.role in (Role.DATA, Role.FOREIGN):
            return self.made(None, Role.METHOD, method.__name__, owner)
        return self.made(None, Role.BOUND, function, owner)

    def add(self, thing: Thing, key: Hashable, values: Things) -> None:
        """Let a place also hold ``values``."""
        before = self._added.get((thing, key), frozenset())
        if not values <= before and thing.role not in (Role.DATA, Role.LANGUAGE) and thing is not self.unknown:
            self._added[thing, key] = before | values
            if isinstance(key, str) and not before:
                self.add(thing, str, {self.made(None, Role.DATA, key)})  # for `names`
            self.outdated.update(self._readers.pop((thing, key), ()))

    def added(self, thing: Thing, key: Hashable) -> Things:
        """Return what the code may have put in a place."""
        self._readers[thing, key].add(self.reader)
        found = self._added.get((thing, key), frozenset())
        self._work += 1 + len(found)
        if self._work > _MAX_WORK:
            raise TooMuchCode
        return found

    def read(self, thing: Thing, key: str) -> Things:
        """Return what a place holds now, or may have held."""
        if (thing, key) not in self._present:
            self._present[thing, key] = self._present_value(thing, key)
        return self._present[thing, key] | self.added(thing, key)

    def _present_value(self, thing: Thing, key: str) -> Things:
        if key in thing.known:
            return {self.existing(thing.known[key], [key] if thing.is_module else thing.global_names)}
        if key == CLASSES and thing.exists:
            return set(map(self.existing, thing.value.__bases__ if thing.role is Role.CLASS else [type(thing.value)]))
        if key != ITEMS or not thing.exists:
            return set()
        items = items_of(thing.value)
        found = {self.existing(item, thing.global_names) for item in items if not is_plain_container(item)}
        if inner := list(filter(is_plain_container, items)):  # one thing for all, because a table may be large
            rows = self.made(thing, Role.CONTAINER)
            rows.global_names = thing.global_names
            self.add(rows, ITEMS, {rows, *(self.existing(leaf, thing.global_names) for leaf in leaves_of(inner))})
            found.add(rows)
        return found

    def names(self, thing: Thing) -> set[str]:
        """Return the names of the attributes that ``thing`` itself may have."""
        found = {*thing.known, *(name.value for name in self.added(thing, str))}
        return {name for name in found if name.isidentifier()}

    def items(self, things: Things) -> Things:
        """Return what a loop over one of ``things``, or a subscript, may give."""
        unknown = {thing for thing in things if thing.role in (Role.DATA, Role.LANGUAGE, Role.FOREIGN, Role.METHOD)}
        return unknown | union(self.read(thing, ITEMS) for thing in things if thing.role is not Role.FUNCTION)

    def nested(self, things: Things) -> Things:
        """Return ``things``, and the items of those that are containers, at any depth."""
        return closure(things, lambda thing: self.read(thing, ITEMS) if thing.role is Role.CONTAINER else set())

    def classes(self, thing: Thing) -> Things:
        """Return the classes in which an attribute of ``thing`` is looked up."""
        if thing not in self._classes or not thing.exists:
            bases = closure({thing}, lambda kind: self.read(kind, CLASSES) if kind.role in _OF_THE_SPEC else set())
            self._classes[thing] = bases if thing.role is Role.CLASS else bases - {thing}
        return self._classes[thing]


def closure(start: Things, successors: Callable[[Thing], Things]) -> Things:
    """Return ``start`` and all that can be reached from it."""
    found = set(start)
    todo = list(found)
    while todo:
        new = successors(todo.pop()) - found
        found |= new
        todo += new
    return found
