"""Refuses the attributes of a symbolic value that the manual does not name, while a body runs.

A symbolic value is also a node of an expression tree, and has the attributes of one::

    require(job.type == Kind.BATCH)     # the type of the node, which is never Kind.BATCH
    mode.name == "BURST"                # the name of the variable, and not that of its value

Python would compute False for both, and the machine would lack that part of the spec.

The engines read those attributes millions of times, so a permanent ``__getattribute__`` would be too slow. It is
installed only while a body runs whose code mentions the name of such an attribute.
"""

import contextlib
import functools
import sys
import threading
from collections.abc import Iterator
from types import FrameType
from typing import Final

from gangproof.runtime.owners import owner_of
from model.language.python.errors import SpecError, is_diagnostic, line_of
from model.language.python.origins import ORIGINS

DOCUMENTED: Final = frozenset(
    {
        *("next", "now", "is_", "is_none", "consistent"),  # variables and elements
        *("add", "assign", "clear", "contains", "discard", "is_empty", "size"),  # sets and records
        *("append", "head", "length", "position", "remove"),  # queues
        *("count", "has", "is_full", "lose", "receive", "send"),  # channels
        *("expire", "expired", "left", "off", "running", "start", "stop"),  # timers
    }
)
"""The attributes that a spec may use. So may it the fields of a record or a message, which ``__getattr__`` finds."""

_LOCK: Final = threading.Lock()
_guarded_bodies = 0
"""How many bodies need the guard now, in all threads."""


class Symbolic:
    """Base of all that a body gets from the language: expressions, variables, constants and data."""

    __slots__ = ()


@functools.cache
def internal_names() -> frozenset[str]:
    """Return the attributes that some symbolic class has, and that the manual does not name."""
    names: set[str] = set()
    classes: list[type] = [Symbolic]
    while classes:
        found = classes.pop()
        if not owner_of(found).is_spec:  # a sort may have attributes of the user's own
            names.update(dir(found), vars(found).get("__static_attributes__", ()))
            classes += found.__subclasses__()
    return frozenset(name for name in names - DOCUMENTED if not name.startswith("_"))


@contextlib.contextmanager
def hiding_internals() -> Iterator[None]:
    """Inside the block, raise a SpecError if a user's body reads one of the `internal_names` of a symbolic value."""
    global _guarded_bodies
    with _LOCK:
        _guarded_bodies += 1
        Symbolic.__getattribute__ = _checked_attribute  # type: ignore[method-assign, assignment]
    try:
        yield
    finally:
        with _LOCK:
            _guarded_bodies -= 1
            if _guarded_bodies == 0:
                del Symbolic.__getattribute__


def _checked_attribute(value: Symbolic, name: str) -> object:
    if name in internal_names() and _is_in_users_body(caller := sys._getframe(1)):
        object.__getattribute__(value, name)  # a field of a record raises AttributeError, which leads to `__getattr__`
        if not _is_users_own(type(value), name):
            raise SpecError(
                f"{value!r}.{name} cannot be read: {value!r} stands for a value of the state, and has no such "
                "attribute. Compare the value itself, as in phase == Phase.DONE. For a fact about each element, "
                "declare one with m.variable or m.constant, and index it, as in kind[j]",
                line_of(caller),
            )
    return object.__getattribute__(value, name)


def _is_in_users_body(frame: FrameType) -> bool:
    """A body may still print an attribute, or mention it in an error."""
    return ORIGINS.get() is not None and owner_of(frame).is_users and not is_diagnostic(line_of(frame))


def _is_users_own(kind: type, name: str) -> bool:
    return any(name in vars(owner) for owner in kind.__mro__ if owner_of(owner).is_spec)
