"""Warns of a parameter that is given to a spec function, which never reads it.

The answer names the value, but is not about it. The warning goes to stderr, because not every result has a place for
one. It is no Python warning, which would fail the tests of a working spec under ``-W error``.
"""

from __future__ import annotations

import functools
import inspect
import sys
from collections.abc import Callable, Mapping
from types import CodeType
from typing import Final

from gangproof.runtime.cells import CellRun, current_notebook
from gangproof.runtime.owners import owner_of
from model.language.python.bytecode import instructions
from model.language.python.errors import definition
from specs._support.editions import EDITION

_READ_ANY_NAME: Final = frozenset({"locals", "vars", "eval", "exec", "f_locals"})
_OWN_DECORATORS: Final = ("model.language.", "specs._support.")


def warn_of_unread(function: Callable[..., object], values: Mapping[str, object]) -> None:
    """Warn of each of ``values`` that ``function`` declares and never reads."""
    written = inspect.unwrap(function, stop=_may_read_arguments)
    if not values or not inspect.isfunction(written) or owner_of(written).is_shipped:
        return
    for name in _unread_parameters(written.__code__):
        if name in values and name != EDITION:  # the loader reads that one
            _print_once(
                f"warning: {definition(written.__code__)}: {written.__name__} never reads its parameter {name}, so "
                f"its value has no effect. Use it, or pass it on, as in vary(SPEC, {name}={name})",
                _running_cell(),
            )


def _may_read_arguments(wrapper: Callable[..., object]) -> bool:
    """A user's decorator may use a value that the function below it ignores."""
    return not getattr(wrapper, "__globals__", {}).get("__name__", "").startswith(_OWN_DECORATORS)


def _unread_parameters(code: CodeType) -> list[str]:
    if not _READ_ANY_NAME.isdisjoint(code.co_names):
        return []
    mentioned = set(code.co_cellvars)  # by inner functions
    for instruction in instructions(code):
        if instruction.opname in ("LOAD_LOCAL", "STORE_LOCAL", "DELETE_LOCAL"):
            mentioned.add(instruction.argval)
    declared = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    return [name for name in declared if name not in mentioned]


def _running_cell() -> CellRun | None:
    notebook = current_notebook()
    return None if notebook is None else notebook.running


@functools.cache
def _print_once(text: str, cell_run: CellRun | None) -> None:
    """A proof or a sweep builds the spec many times. A cell that runs again has lost its output, and warns again."""
    sys.stderr.write(f"{text}\n")
