"""Gives an enum more members. Python's enums are closed, so a new class takes the place of the old one.

In a body of the variation, the two behave as one class: both list all members, and give the same object for a name.
That object is the *original* member, of the first class that had the name. Everywhere else the old class is unchanged.
"""

import enum
import functools
import itertools
import sys
from collections.abc import Iterator, Mapping, Sequence
from types import CodeType, FunctionType, MappingProxyType
from typing import Any, cast

from gangproof.runtime.owners import owner_of
from model.language.python import bytecode
from model.language.python.errors import SpecError, is_language, where
from model.language.python.redirection import code_of
from model.language.terms.environments import Environment
from model.language.terms.open_values import is_open
from model.language.terms.types import WIDER_ENUMS, domain_type
from model.language.terms.variables import OneOf, Scalar, VariableBase


def _original(value: object) -> Any:
    return vars(value).get("_original", value) if isinstance(value, enum.Enum) else value


def _widest(kind: Any) -> Any:
    """Return the enum that ``kind`` stands for, if a body of a variation has called this function's caller."""
    enums = WIDER_ENUMS.get()
    if not enums or is_language(sys._getframe(2).f_code):
        return None
    return enums.get(kind, kind if kind in enums.values() else None)


class _GrowingType(enum.EnumType):
    """The type of an enum to which some variation has added members."""

    def __iter__(cls) -> Iterator[Any]:
        widest = _widest(cls)
        return super().__iter__() if widest is None else map(_original, widest)

    def __reversed__(cls) -> Iterator[Any]:
        widest = _widest(cls)
        return super().__reversed__() if widest is None else map(_original, reversed(widest))

    def __len__(cls) -> int:
        widest = _widest(cls)
        return super().__len__() if widest is None else len(widest)

    def __getitem__(cls, name: str) -> Any:
        widest = _widest(cls)
        return super().__getitem__(name) if widest is None else _original(widest[name])

    def __getattr__(cls, name: str) -> Any:
        members = vars(_widest(cls) or cls).get("_member_map_", {})
        if name not in members:
            raise AttributeError(name, name=name, obj=cls)
        return members[name] if _widest(cls) is None else _original(members[name])

    def __contains__(cls, value: object) -> bool:
        widest = _widest(cls)
        if widest is not None and isinstance(value, enum.Enum) and value in list(widest):
            return True
        return super().__contains__(value)

    def __instancecheck__(cls, value: object) -> bool:
        widest = _widest(cls)
        return super().__instancecheck__(value) or WIDER_ENUMS.get().get(type(value), type(value)) is widest

    @property
    def __members__(cls) -> Any:
        widest = _widest(cls)
        if widest is None:
            return super().__members__
        return MappingProxyType({name: _original(member) for name, member in widest.__members__.items()})


class _WiderType(_GrowingType):
    def __getattribute__(cls, name: str) -> Any:
        found = super().__getattribute__(name)
        is_member = type(found) is cast(type, cls)
        return _original(found) if is_member and _widest(cls) is not None else found

    def __call__(cls, *arguments: Any, **keywords: Any) -> Any:
        found = super().__call__(*arguments, **keywords)
        return found if _widest(cls) is None else _original(found)


class _Wider(enum.Enum, metaclass=_WiderType):
    """Outside a body, a member is another object than its original, but equal to it."""

    def __eq__(self, other: object) -> Any:
        original = _original(self)
        if isinstance(other, enum.Enum):
            return original is _original(other)
        return original == other if isinstance(original, int | str) and isinstance(other, int | str) else NotImplemented

    def __hash__(self) -> int:
        original = _original(self)
        return hash(self._name_ if original is self else original)


@functools.cache
def _growing(metaclass: type) -> type:
    if issubclass(metaclass, _GrowingType):
        return metaclass
    return _GrowingType if metaclass is enum.EnumType else type(metaclass.__name__, (_GrowingType, metaclass), {})


def with_members(old: object, names: Sequence[Any]) -> type[enum.Enum]:
    """Return an enum with the members of ``old``, and then ``names``."""
    if not (isinstance(old, type) and issubclass(old, enum.Enum)):
        raise SpecError(f"expected an enum of the spec, found {old!r}", where())
    if not names:
        raise SpecError(f'name the new members, as in add_members({old.__name__}, "PAUSED")', where())
    for name in names:
        if not isinstance(name, str) or not name.isidentifier() or name.startswith("_"):
            raise SpecError(f"the name of a member must be a public Python identifier, not {name!r}", where())
        if name in old.__members__ or names.count(name) > 1:
            raise SpecError(f"{old.__name__} has a member {name} already", where())
    members = {name: member.value for name, member in old.__members__.items()}
    members |= {name: f"{old.__name__}.{name}" for name in names}  # values that no old member has
    new: Any = _Wider(old.__name__, members, module=old.__module__)  # type: ignore[call-arg]
    for member in old:
        new[member.name]._original = _original(member)
    for name, method in vars(old).items():
        if isinstance(method, FunctionType | property | classmethod | staticmethod) and name not in vars(new):
            if name not in ("__init__", "__eq__", "__hash__"):
                setattr(new, name, method)
    old.__class__ = _growing(type(old))  # type: ignore[method-assign, arg-type]
    new.__doc__ = old.__doc__
    return cast("type[enum.Enum]", new)


def check_identity(environments: Sequence[Environment]) -> None:
    """Raise SpecError if a body may compare with ``is`` a member that was taken from a wider enum outside it."""
    copies = [member for env in environments for member in env.members if _original(member) is not member]
    for function in (function for env in environments if copies for function in env.functions()):
        if owner_of(function).is_spec and _uses_is(code_of(function)):
            raise SpecError(
                f"{function.__name__} compares with 'is', but {copies[0]} was taken from the wider enum outside it. "
                f"Compare with ==, or write {copies[0]} inside the function",
                where(),
            )


def check_internals(part: str, environments: Sequence[Environment]) -> None:
    """Raise SpecError if a body reads the tables in which Python keeps an enum's members, because those do not grow."""
    for name in ("_member_names_", "_member_map_", "_value2member_map_"):
        if any(name in environment.names for environment in environments):
            raise SpecError(f"{part} reads {name}, which would miss the new members. Use __members__", where())


def _uses_is(code: CodeType) -> bool:
    """Return whether ``code`` compares by identity, other than with a constant such as None."""
    pairs = itertools.pairwise(bytecode.instructions(code))
    if any(operator.opname == "IS_OP" and operand.opname != "LOAD_CONST" for operand, operator in pairs):
        return True
    return any(_uses_is(nested) for nested in code.co_consts if isinstance(nested, CodeType))


def widen(variable: VariableBase, enums: Mapping[Any, type[enum.Enum]]) -> None:
    """Let the domain and the initial values of ``variable`` follow ``enums``, which maps old enums to wider ones."""
    if enums:
        variable.domain = enums.get(variable.domain, variable.domain)
        variable.initial = _widened(variable.initial, enums)
        if isinstance(variable, Scalar):
            variable.type = domain_type(variable.domain)


def _widened(initial: Any, enums: Mapping[Any, type[enum.Enum]]) -> Any:
    if isinstance(initial, OneOf):
        return OneOf(_widened(initial.values, enums))
    if isinstance(initial, tuple) and not is_open(initial):
        return tuple(_widened(each, enums) for each in initial)
    return enums[type(initial)][initial.name] if type(initial) in enums else initial
