"""Copies a user's Python function together with its state, so that a failure can be confirmed on an unused copy.

A scheduling policy may remember earlier calls. `copy.deepcopy` copies an object's state, but returns a function as it
is. So we rebuild the function, with copies of all that it can change:

    seen = []                      # a global variable that it reads
    def place(cluster, cache={}):  # a default; also its closure and its attributes
        seen.append(cluster)
        return helper(cluster)     # a function of the same module, which is rebuilt too and sees the same new `seen`

    copy_with_state(place)(cluster)   # the original `seen` stays empty

Classes, the functions of other modules, and objects that cannot be copied, such as open files, are shared.
"""

import copy
import dis
import functools
from contextlib import suppress
from types import CellType, CodeType, FunctionType
from typing import Any

from gangproof.runtime.signatures import annotations_of


def copy_with_state[T](target: T) -> T:
    """Return a deep copy of a function, a `functools.partial` or another object."""
    function = getattr(target, "func", target)
    copied: T = _Copier(getattr(function, "__globals__", None)).copy(target)
    return copied


class _Copier:
    """Makes one copy. The functions whose global variables are ``old_globals`` are rebuilt."""

    def __init__(self, old_globals: dict[str, Any] | None) -> None:
        self._old_globals = old_globals
        self._new_globals = dict(old_globals or {})
        """Shared by all rebuilt functions. A variable is replaced by its copy once one of them reads it."""
        self._copied_globals: set[str] = set()
        self._copies: dict[int, Any] = {}
        """By the id of the original. It is `deepcopy`'s memo too, so what was shared stays shared in the copy."""

    def copy(self, value: Any) -> Any:
        if id(value) in self._copies:
            return self._copies[id(value)]
        if isinstance(value, FunctionType) and value.__globals__ is self._old_globals:
            return self._rebuild(value)
        if isinstance(value, functools.partial):
            return functools.partial(self.copy(value.func), *self.copy(value.args), **self.copy(value.keywords))
        with suppress(Exception):  # a user's object may refuse in any way
            return copy.deepcopy(value, self._copies)
        self._copies[id(value)] = value
        return value

    def _rebuild(self, old: FunctionType) -> FunctionType:
        # A function may refer to itself. So its copy is registered first, with empty cells, and is filled afterwards.
        old_cells = old.__closure__ or ()
        unfilled = [cell for cell in old_cells if id(cell) not in self._copies]  # another function may share a cell
        for cell in unfilled:
            self._copies[id(cell)] = CellType()
        closure = tuple(self._copies[id(cell)] for cell in old_cells)
        new = FunctionType(old.__code__, self._new_globals, old.__name__, closure=closure)
        self._copies[id(old)] = new

        for cell in unfilled:
            with suppress(ValueError):  # the variable has no value yet
                self._copies[id(cell)].cell_contents = self.copy(cell.cell_contents)
        new.__defaults__ = self.copy(old.__defaults__)
        new.__kwdefaults__ = self.copy(old.__kwdefaults__)
        new.__annotations__ = annotations_of(old)
        vars(new).update(self.copy(vars(old)))
        for name in _globals_read_by(old.__code__):
            if name in old.__globals__ and name not in self._copied_globals:
                self._copied_globals.add(name)
                self._new_globals[name] = self.copy(old.__globals__[name])
        return new


@functools.lru_cache(maxsize=1024)  # a test copies the same few functions for each of its clusters
def _globals_read_by(code: CodeType) -> tuple[str, ...]:
    """Return the global names that a function or its inner functions read. Only those are worth copying."""
    names = [instruction.argval for instruction in dis.get_instructions(code) if instruction.opname == "LOAD_GLOBAL"]
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            names += _globals_read_by(constant)
    return tuple(dict.fromkeys(names))
