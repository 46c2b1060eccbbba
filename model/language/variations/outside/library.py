"""What some of Python's own functions do with their arguments. The arguments of all others escape."""

from __future__ import annotations

import enum
import functools
import logging
import re
from collections import Counter, OrderedDict, deque
from typing import TYPE_CHECKING, Final

from model.language.python.bytecode import is_module_code
from model.language.terms.environments import CACHE
from model.language.variations.outside.things import CLASSES, ITEMS, UNNAMED, Arguments, Role, Thing, Things, union

if TYPE_CHECKING:
    from model.language.variations.outside.reader import Reader

CONTAINER_METHODS: Final = frozenset(("send", "__next__", "__enter__")).union(
    *map(dir, (list, set, deque, Counter, OrderedDict, str))
)
DECLARING: Final = (
    *("state", "replace_helper", "add_members", "add_guard", "replace_guard", "replace_write", "weaken"),
    *("action", "always", "sometimes", "possible", "terminal", "variable", "scalar"),
    *("auxiliary", "initially", "eventually", "leads_to", "finitely_often", "drop_guard", "drop_write", "excuse"),
)
"""Attributes by which an unknown object is taken for a machine."""

_MODULES: Final = (
    *("abc", "builtins", "collections", "contextlib", "copy", "dataclasses"),
    *("enum", "functools", "itertools", "logging", "operator", "types", "typing"),
)
_INSPECTING: Final = (
    *("isinstance", "issubclass", "callable", "id", "hash", "print", "repr", "str", "format"),
    *("int", "bool", "float", "abs", "round", "divmod", "range"),
)
_LOGGING: Final = ("debug", "info", "warning", "error")
_COUNTING: Final = ("len", "any", "all", "hasattr", "dir", "join", "index", "count")
_COLLECTING: Final = (
    *("list", "tuple", "set", "frozenset", "deque", "sorted", "reversed", "chain", "mappingproxy"),
    *("keys", "values", "union", "intersection", "difference", "fromkeys"),
)
_PAIRING: Final = ("zip", "enumerate", "items", "product", "combinations", "permutations", "pairwise")
_PICKING: Final = ("min", "max", "sum")
_STORING: Final = ("append", "appendleft", "add", "insert", "setdefault", "pop", "popleft", "send", "__enter__")
_WRAPPERS: Final = {
    wrapper.__name__: wrapper for wrapper in (property, staticmethod, classmethod, functools.cached_property)
} | {"cache": CACHE, "lru_cache": CACHE}


class Library:
    """Calls functions and methods whose code is not read."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self._heap = reader.heap
        self._objects = reader.objects

    def call(self, callee: Thing, arguments: Arguments) -> Things:
        """Return what ``callee`` may give."""
        if callee.owner is not None:
            found = self._method(callee.owner, callee.value, arguments)
        else:
            name = _name_of(callee)
            found = self._function(name, arguments)
            if found is None:
                found = self._reflect(name, arguments)
            if found is None:
                found = self._collect(name, arguments)
        return self._objects.escape({callee, *arguments.everything()}) if found is None else found

    def _method(self, owner: Thing, name: str, arguments: Arguments) -> Things | None:
        if name == "__setattr__" and owner.value is object:  # as in a frozen dataclass
            return self._reflect("setattr", arguments)
        if name == "setter" and owner.role is Role.WRAPPER:
            return self._function("property", arguments.after({owner}))
        if name == "itemgetter" and owner.role is Role.DATA:
            return self._objects.item(arguments.at(0), {owner})
        if name == "attrgetter":
            is_name = owner.role is Role.DATA and (owner.value or "").isidentifier()
            return self._objects.attribute(arguments.at(0), owner.value) if is_name else None
        if name in _LOGGING and isinstance(owner.value, logging.Logger):
            return self._function("print", arguments)
        if name in ("format", "format_map") and owner.role is Role.DATA:  # a field may read a property
            fields = self._heap.nested(arguments.everything())
            self._objects.any_attribute({thing for thing in fields if thing.role is Role.INSTANCE})
            return self._function("format", arguments)
        if owner.role not in (Role.CONTAINER, Role.DATA) and owner.value is not dict:
            return None
        given = arguments.everything()
        if name in _STORING or name == "get":
            if name != "get":
                self._reader.change({owner}, ITEMS, given)
            return self._heap.items({owner}) | given
        if name == "copy":
            return {self._reader.new(Role.CONTAINER, self._heap.items({owner}))}
        found = self._collect(name, arguments.after({owner}))
        if found is None:  # such as update or sort
            found = self._collect("dict" if name == "update" else "list", arguments.after({owner})) or set()
            self._reader.change({owner}, ITEMS, self._heap.items(found))
            return found | self._heap.items(found)
        return found

    def _collect(self, name: str, arguments: Arguments) -> Things | None:
        """Apply a function that takes the items of its arguments, and calls only its ``key``."""
        is_mapping = name in ("dict", "OrderedDict")
        is_iterator = name == "iter" and len(arguments.positional) == 1
        if not (is_mapping or is_iterator or name in _COUNTING + _COLLECTING + _PAIRING + _PICKING):
            return None
        reader, objects = self._reader, self._objects
        given = arguments.everything()
        items = objects.iterate(arguments.unnamed() if is_mapping else given)
        if is_mapping:
            pairs = {item for item in items if item.role is Role.CONTAINER}
            return {reader.new(Role.CONTAINER, union([items, self._heap.items(pairs), *arguments.keywords.values()]))}
        keys = objects.call(arguments.keywords.get("key", arguments.starred), Arguments((items | given,)))
        results = objects.inspect(items | keys)
        if name in _COUNTING:
            return {self._heap.data}
        if name in _PICKING:
            return items | arguments.unnamed() | arguments.keywords.get("default", set()) | results
        if name in _PAIRING:
            items = {reader.new(Role.CONTAINER, {*items, self._heap.data}, "pair")}
        return {reader.new(Role.CONTAINER, items | given if name == "fromkeys" else items)}

    def _function(self, name: str, arguments: Arguments) -> Things | None:
        """Apply a function that stores, wraps or looks at its arguments."""
        reader, heap = self._reader, self._heap
        given = arguments.everything()
        if name in _INSPECTING + _LOGGING:
            self._objects.inspect(given)
            return {heap.data}
        if name in ("dataclass", "lru_cache") and all(thing.role is Role.DATA for thing in arguments.unnamed()):
            return {heap.made(None, Role.FOREIGN, name)}  # the decorator with these options
        if name in _WRAPPERS:
            return {reader.new(Role.WRAPPER, given, _WRAPPERS[name])}
        match name:
            case "dataclass" | "contextmanager" | "total_ordering" | "unique" | "abstractmethod" | "copy" | "deepcopy":
                return arguments.at(0)
            case "defaultdict" if all(isinstance(thing.value, type) and thing.role is Role.FOREIGN for thing in given):
                return {reader.new(Role.CONTAINER, {reader.new(Role.CONTAINER, value="default")})}
            case "field" if "default" in arguments.keywords:
                return given
            case "attrgetter" | "itemgetter" if len(arguments.positional) == 1:
                return {heap.made(None, Role.METHOD, name, key) for key in given}
            case "getLogger":
                return {heap.existing(logging.root)}
            case "map" | "filter" if arguments.positional and not arguments.starred:
                items = tuple(map(self._objects.iterate, arguments.positional[1:]))
                results = self._objects.call(arguments.at(0), Arguments(items))
                return {reader.new(Role.CONTAINER, results if name == "map" else union(items))}
            case "asdict" | "astuple":
                return {reader.new(Role.CONTAINER, self._objects.any_attribute(given))}
            case "cast":
                return arguments.at(1)
            case "wraps":
                return {heap.made(None, Role.FOREIGN, "copy")}
            case "namedtuple":
                return {reader.new(Role.CLASS)}
            case "next":
                return self._objects.iterate(arguments.at(0)) | arguments.at(1)
            case "partial":
                wrapper = reader.new(Role.WRAPPER, given, functools.partial)
                heap.add(wrapper, "func", arguments.at(0))
                return {wrapper}
            case "SimpleNamespace":
                record = reader.new(Role.INSTANCE)
                self._objects.fill(record, arguments)
                return {record}
            case "replace":
                for record in arguments.at(0):
                    self._objects.fill(record, arguments._replace(positional=()))
                    self._objects.call(self._objects.inherited(record, ["__post_init__"]), Arguments())
                return arguments.at(0)
        return None

    def _reflect(self, name: str, arguments: Arguments) -> Things | None:
        """Apply a function that reaches names or classes."""
        reader, objects = self._reader, self._objects
        first = arguments.at(0)
        count = len(arguments.positional)
        attributes = {text.value if text.role is Role.DATA else None for text in arguments.at(1)}
        match name:
            case "getattr":
                found = (
                    objects.attribute(first, text) if text else objects.any_attribute(first) for text in attributes
                )
                return union(found) | arguments.at(2)
            case "setattr":
                for text in attributes:
                    objects.store_attribute(first, text or UNNAMED, arguments.at(2))
                return set()
            case "type" if count == 1:
                return objects.attribute(first, "__class__")
            case "super":
                return union(self._heap.read(reader.run.names, own) for own in reader.run.code.co_varnames[:1])
            case "vars" | "locals" | "globals":
                is_global = name == "globals" or is_module_code(reader.run.code)
                around = reader.module() if is_global else reader.run.names
                return objects.attribute(first if count else {around}, "__dict__")
            case "eval" | "exec" if count == 1:
                return union(self._evaluate(text.value if text.role is Role.DATA else None) for text in first)
            case "exec":  # what it defines, as when it loads a module, is no argument
                return objects.escape(union(self._heap.added(names, ITEMS) for names in arguments.at(1)))
            case "__build_class__":
                return union(self._build_class(body, arguments) for body in first if body.role is Role.FUNCTION)
        return None

    def _evaluate(self, source: str | None) -> Things:
        """The names in ``source`` escape. A computed text may name whatever it can see of the spec's module."""
        around = {self._reader.run.names, self._reader.module()}
        if source is None:
            modules = {target.value.__module__ for target in self._reader.targets}
            visible = self._objects.any_attribute(around)
            own = (thing for thing in visible if thing.exists and thing.role in (Role.FUNCTION, Role.CLASS))
            return self._objects.escape({thing for thing in own if thing.value.__module__ in modules})
        return self._objects.escape(union(self._objects.attribute(around, name) for name in re.findall(r"\w+", source)))

    def _build_class(self, body: Thing, arguments: Arguments) -> Things:
        reader, heap, objects = self._reader, self._heap, self._objects
        kind = reader.new(Role.CLASS)
        heap.add(kind, CLASSES, union(arguments.positional[2:]) | arguments.starred)
        if (run := reader.enter(body, Arguments())) is not None:
            for name in heap.names(run.names):
                values = heap.read(run.names, name)
                heap.add(kind, name, values)
                hooks = union(objects.inherited(value, ["__set_name__"]) for value in values)
                objects.call(hooks, Arguments(({kind},)))
        options = Arguments(keywords=arguments.keywords, starred={kind})
        objects.call(
            union(objects.inherited(base, ["__init_subclass__"]) for base in heap.read(kind, CLASSES)), options
        )
        objects.call(arguments.keywords.get("metaclass", set()), options)
        if any(isinstance(base.value, enum.EnumType) for base in heap.classes(kind)):
            heap.add(kind, ITEMS, objects.instantiate(kind, Arguments(starred=objects.any_attribute({kind}))))
        place = reader.module().known.get("__name__"), getattr(body.value, "co_qualname", None)
        same = {target for target in reader.targets if (target.value.__module__, target.value.__qualname__) == place}
        return same or {kind}


def _name_of(callee: Thing) -> str:
    """Return the name of one of Python's functions, or an empty text for anything else."""
    if not callee.exists:
        return callee.value or ""
    is_pythons = str(getattr(callee.value, "__module__", "")) in _MODULES
    return getattr(callee.value, "__name__", "") if is_pythons else ""
