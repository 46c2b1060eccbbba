"""What a name may hold: an object that exists now, or all objects that one operation has made."""

import enum
import inspect
from collections import ChainMap, deque
from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field
from types import CodeType, FunctionType, MappingProxyType, ModuleType, SimpleNamespace
from typing import Any, Final, NamedTuple

from gangproof.runtime.owners import Owner, owner_of
from model.language.python.bindings import Captured
from model.language.python.redirection import code_of
from model.language.terms.environments import wrapped_by

ITEMS: Final = "<items>"
"""The place for the contents of a container or wrapper, and for the defaults of a function."""
UNKEYED: Final = "<unkeyed>"
"""The place for those items of a dictionary whose keys are not known."""
CLASSES: Final = "<classes>"
"""The place for the class of an instance, and for the bases of a class."""
UNNAMED: Final = "<unnamed>"
"""The place for attributes whose names are not known."""
RESULT: Final = "<result>"

ATOMS: Final = frozenset((int, bool, float, str, bytes, range, type(None), type(...)))
_LOADERS: Final = (
    "specs._support.loading",
    "specs._support.spec_names",
    "specs._support.calling",
    "specs._support.spec_files",
    "specs.registry",
)
"""Like `gangproof.machine`, they only call a spec. Their code leads to too much other code to be read."""
_COLLECTIONS: Final = (list, tuple, set, frozenset, deque)
_MAPPINGS: Final = (dict, MappingProxyType, ChainMap)


class Role(enum.Enum):
    """What can be done with a thing."""

    DATA = "a number or text"
    CONTAINER = "one of Python's collections, or an iterator"
    NAMES = "a module of the spec, or the names of a running function"
    FUNCTION = "a function of the spec"
    CLASS = "a class of the spec"
    INSTANCE = "an instance of such a class, or a namespace"
    BOUND = "a method of the spec, with its object"
    WRAPPER = "a property, partial function, cache, static method or class method"
    METHOD = "a library's method, with its object"
    LANGUAGE = "a part of gangproof"
    STATE = "the state of a variation"
    FOREIGN = "anything else"


@dataclass(eq=False)
class Thing:
    """``value`` is the object itself if it ``exists``. Otherwise it is a code, text or type, as ``role`` needs it."""

    role: Role
    value: Any = None
    exists: bool = False
    owner: Thing | None = None
    """The object of a method, or the names around a function."""
    known: Mapping[str, object] = field(default_factory=dict)
    """The present values of its attributes or names."""
    global_names: set[str] = field(default_factory=set)
    """The global names through which it has been reached."""

    @property
    def is_module(self) -> bool:
        """Whether its attributes are global names."""
        return self.role is Role.NAMES and self.owner is None


type Things = AbstractSet[Thing]


class Arguments(NamedTuple):
    """The arguments of a call. ``starred`` may go to any parameter."""

    positional: tuple[Things, ...] = ()
    keywords: Mapping[str, Things] = MappingProxyType({})
    starred: Things = frozenset()

    def at(self, position: int) -> Things:
        """Return the argument at ``position``."""
        return self.positional[position] if position < len(self.positional) else self.starred

    def after(self, first: Things) -> Arguments:
        """Return these arguments, with another in front."""
        return self._replace(positional=(first, *self.positional))

    def unnamed(self) -> Things:
        """Return those without a keyword."""
        return union([*self.positional, self.starred])

    def everything(self) -> Things:
        """Return all arguments."""
        return union([self.unnamed(), *self.keywords.values()])


def union(sets: Iterable[Things]) -> set[Thing]:
    """Return the things in any of ``sets``."""
    return set[Thing]().union(*sets)


def role_of(value: Any) -> Role:
    """Return the role of an object that exists."""
    kind = type(value)
    if kind is FunctionType:
        role, module = Role.FUNCTION, value.__globals__.get("__name__")
    elif issubclass(kind, ModuleType):
        role, module = Role.NAMES, value.__name__
    elif issubclass(kind, type):
        role, module = Role.CLASS, value.__module__
    else:
        role, module = Role.INSTANCE, kind.__module__
    if module in _LOADERS:
        return Role.LANGUAGE
    owner = owner_of(kind if role is Role.INSTANCE else value)
    if kind is SimpleNamespace or owner.is_spec:
        return role
    if owner is Owner.MODEL or str(module).partition(".")[0] == "gangproof":
        return Role.LANGUAGE
    if issubclass(kind, _COLLECTIONS + _MAPPINGS):
        return Role.CONTAINER
    return Role.WRAPPER if wrapped_by(value) and not inspect.isbuiltin(value) else Role.FOREIGN


def attributes_of(value: Any, role: Role) -> Mapping[str, object]:
    """Return the attributes that ``value`` itself has, without running any code of the spec."""
    if role is Role.CLASS:
        declared = {**vars(value), **vars(value).get("_member_map_", {})}
        if issubclass(value, tuple) and "_fields" in declared:
            declared.pop("__new__", None)  # which Python has generated to store the fields
        return {name: found for name, found in declared.items() if name == "__init__" or not _is_of_dataclass(found)}
    if role is not Role.INSTANCE:
        return vars(value) if isinstance(value, FunctionType | ModuleType) else {}
    kind = type(value)
    found = dict(object.__getattribute__(value, "__dict__")) if kind.__dictoffset__ else {}
    if isinstance(value, enum.Enum):
        found.pop("__objclass__", None)
        found |= {"name": value._name_, "value": value._value_}
    elif isinstance(value, tuple):
        found.update(zip(getattr(kind, "_fields", ()), value, strict=False))
    slots = (name for owner in kind.__mro__ for name, slot in vars(owner).items() if inspect.ismemberdescriptor(slot))
    return found | {name: getattr(value, name, None) for name in slots if not name.startswith("__")}


def _is_of_dataclass(method: object) -> bool:
    return type(method) is FunctionType and code_of(method).co_qualname.startswith("__create_fn__")


def captured_by(function: FunctionType) -> dict[str, object]:
    """Return the values of the names that ``function`` takes from the functions around it."""
    cells = map(Captured, function.__closure__ or (), code_of(function).co_freevars, strict=True)
    return {cell.name: cell.values[0] for cell in cells if cell.values}


def items_of(value: Any) -> list[object]:
    """Return what ``value`` contains or wraps."""
    kind = type(value)
    if issubclass(kind, _MAPPINGS):
        return [part for item in value.items() for part in item]
    if issubclass(kind, _COLLECTIONS):
        return list(value)
    if issubclass(kind, enum.EnumType):
        return list(value._member_map_.values())
    if kind is FunctionType:
        return list(vars(value).values())  # a library's decorator keeps the function there
    return list(wrapped_by(value))


def is_plain_container(value: object) -> bool:
    """Return whether ``value`` has nothing but items."""
    return type(value) in _COLLECTIONS + _MAPPINGS


def leaves_of(containers: list[object]) -> list[object]:
    """Return the items of ``containers`` at any depth, apart from containers."""
    seen = set(map(id, containers))
    todo = containers.copy()
    leaves = []
    while todo:
        for item in items_of(todo.pop()):
            if not is_plain_container(item):
                leaves.append(item)
            elif id(item) not in seen:
                seen.add(id(item))
                todo.append(item)
    return leaves


def defaults_of(function: FunctionType) -> dict[str, object]:
    """Return the default of each parameter that has one."""
    code = code_of(function)
    last_first = zip(code.co_varnames[: code.co_argcount][::-1], (function.__defaults__ or ())[::-1], strict=False)
    return dict(last_first) | (function.__kwdefaults__ or {})


def definition_of(code: CodeType) -> tuple[str, int, str]:
    """Identify a function. A top-level statement is compiled again to be read, so its code is another object."""
    return code.co_filename, code.co_firstlineno, code.co_qualname
