"""Finds a member of a user's driver that was meant to be one of those which a test reads, but has another name.

A *driver* is a class that adapts a scheduler to a test against a spec. Apart from ``perform``, its members are
optional. So a test would go on without a misspelt one, and compare less than its author thinks:

    class Driver:
        def perform(self, action, *arguments): ...
        def observe(self): ...       # never called: the test asks for `observed`

A driver may also have a helper with such a name. So a member counts only if the proper one is absent, if it has the
shape of the proper one, and if the rest of the driver's code never uses it. A match stops the test as bad input, so a
wider rule here may refuse drivers that work today.
"""

import difflib
import dis
import functools
import inspect
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from types import CodeType
from typing import Final

from gangproof.runtime.signatures import signature_of

_OTHER_NAMES: Final = {
    "unobserved": r"unobserv",
    "observed": r"observ",
    "urgent": r"urgent",
    "events": r"^(get|possible|enabled)_?events$",
    "inputs": r"^get_?inputs$|^input_?actions$",
}
"""For each optional member, a pattern that its likely other names contain. The first that fits a name is taken."""
_LIKENESS: Final = 0.8
"""From this ratio of `difflib` on, a name is a typing error, as `obsreved` and `event` are."""


def misnamed_member(driver: object) -> tuple[str, str] | None:
    """Return the name of such a member of ``driver``, and the name that it should have."""
    names = dir(driver)
    for name in names:
        proper = _proper_name(name)
        if proper is None or proper in names:
            continue
        if _has_shape_of(proper, inspect.getattr_static(driver, name, None)) and not _is_used(name, driver):
            return name, proper
    return None


@functools.cache
def _proper_name(name: str) -> str | None:
    if name.startswith("_") or "observer" in name.lower():  # an observer is a listener
        return None
    likely = [proper for proper, pattern in _OTHER_NAMES.items() if re.search(pattern, name.lower())]
    # A typing error adds or drops at most one letter. `served` and `unserved` are words of their own.
    about_as_long = [proper for proper in _OTHER_NAMES if abs(len(proper) - len(name)) <= 1]
    misspelt = difflib.get_close_matches(name.lower(), about_as_long, cutoff=_LIKENESS)
    matches = likely or misspelt
    return matches[0] if matches else None


def _has_shape_of(proper: str, member: object) -> bool:
    """Whether ``member`` is a property, a method without arguments, or a value that could be the ``proper`` member."""
    if isinstance(member, property | functools.cached_property):
        return True
    if inspect.isfunction(member):
        return len(signature_of(member).parameters) == 1  # only `self`
    if proper == "observed":
        return isinstance(member, Mapping) and bool(member)
    return isinstance(member, list | tuple | set | frozenset) and bool(member) and all(map(_is_name, member))


def _is_name(item: object) -> bool:
    """An action is a string, and an event is a tuple that begins with one."""
    name = item[0] if isinstance(item, tuple) and item else item
    return isinstance(name, str)


def _is_used(name: str, driver: object) -> bool:
    """Whether another method of ``driver`` reads the attribute ``name``, or may look it up with `getattr`.

    The member's own body does not count, since ``observe`` often just returns ``self.scheduler.observe()``.
    """
    driver_class: type = type(driver)
    code = _code_beside(name, driver_class)
    if name in code.attributes:
        return True
    listed = [inspect.getattr_static(driver, member, ()) for member in ("inputs", "events")]
    strings = code.strings.union(_strings_in(listed))
    return any(_is_handler(name, action) for action in strings)


def _is_handler(name: str, action: str) -> bool:
    """Whether ``name`` owes its likeness to ``action``, as ``on_urgent_submit`` does to "urgent_submit"."""
    return name == action or (name.endswith(f"_{action}") and _proper_name(action) is not None)


@dataclass(frozen=True, kw_only=True)
class _Mentions:
    """The ``attributes`` that some methods read, and the ``strings`` among their constants."""

    attributes: frozenset[str]
    strings: frozenset[str]


@functools.lru_cache(maxsize=64)  # a test creates thousands of drivers of one class
def _code_beside(name: str, driver_class: type) -> _Mentions:
    """Return what the methods and properties of the class mention, apart from those called ``name``."""
    members = [member for base in driver_class.__mro__ for key, member in vars(base).items() if key != name]
    functions = [
        inspect.unwrap(function) for function in map(_getter_or_itself, members) if inspect.isfunction(function)
    ]
    bodies = [function.__code__ for function in functions if inspect.isfunction(function)]
    attributes = frozenset(attribute for body in bodies for attribute in _attributes_read(body))
    return _Mentions(attributes=attributes, strings=frozenset(_strings_in(bodies)))


def _getter_or_itself(member: object) -> object:
    return member.fget if isinstance(member, property) else member


def _attributes_read(code: CodeType) -> Iterator[str]:
    reads = ("LOAD_ATTR", "LOAD_SUPER_ATTR")
    yield from (instruction.argval for instruction in dis.get_instructions(code) if instruction.opname in reads)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):  # an inner function or a comprehension
            yield from _attributes_read(constant)


def _strings_in(part: object) -> Iterator[str]:
    """Yield the strings in nested collections, and among the constants of compiled code."""
    if isinstance(part, str):
        yield part
    elif isinstance(part, Collection):
        for item in part:
            yield from _strings_in(item)
    elif isinstance(part, CodeType):
        yield from _strings_in(part.co_consts)
