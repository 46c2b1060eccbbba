"""Keeps a user's function with the present values of its names, so that it can run again later."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CellType, CodeType, FunctionType, MethodType
from typing import Any

from gangproof.runtime.owners import owner_of


@dataclass(eq=False)
class _Held:
    """A user's function with the values of its names. A loop or a later cell may rebind them."""

    function: FunctionType
    code: CodeType
    globals: dict[str, object] = field(default_factory=dict)
    closure: dict[str, object] = field(default_factory=dict)


def held(value: object, done: dict[int, _Held] | None = None) -> object:
    """Return ``value`` in a form that `restored` accepts. Only a user's function needs another form."""
    if not isinstance(value, FunctionType) or owner_of(value.__code__).is_ours:
        return value
    done = {} if done is None else done
    if id(value) in done:
        return done[id(value)]
    if done and next(iter(done.values())).function.__globals__ is not value.__globals__:
        return value  # of a library
    found = done[id(value)] = _Held(value, value.__code__)
    annotated = re.findall(r"\w+", " ".join(each for each in value.__annotations__.values() if isinstance(each, str)))
    for name in {*_global_names(value.__code__), *annotated, "__name__", "__builtins__"} & value.__globals__.keys():
        found.globals[name] = held(value.__globals__[name], done)
    for name, cell in zip(value.__code__.co_freevars, value.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # the name has no value yet
            found.closure[name] = held(cell.cell_contents, done)
    return found


def _global_names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for each in code.co_consts:
        if isinstance(each, CodeType):
            yield from _global_names(each)


def restored(value: object, counterparts: dict[int, object]) -> object:
    """Return what `held` was given. ``counterparts`` replaces values by their `identity`, also inside functions."""
    if not isinstance(value, _Held):
        return counterparts.get(identity(value), value)
    if id(value) in counterparts:
        return counterparts[id(value)]
    old, names = value.function, dict[str, Any]()
    cells = {name: CellType() for name in value.code.co_freevars}
    new = FunctionType(value.code, names, old.__name__, old.__defaults__, tuple(cells.values()))
    new.__kwdefaults__ = old.__kwdefaults__
    new.__annotations__ = old.__annotations__
    new.__doc__ = old.__doc__
    counterparts[id(value)] = new
    names.update({name: restored(each, counterparts) for name, each in value.globals.items()})
    for name, each in value.closure.items():
        cells[name].cell_contents = restored(each, counterparts)
    return new


def identity(value: object) -> int:
    """Return the id of ``value``, or of its function if it is a method, which is a new object at each access."""
    return id(value.__func__ if isinstance(value, MethodType) else value)
