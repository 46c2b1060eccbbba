"""Refuses a value for a parameter that the spec's function never reads.

    def proposal(quota=3, **sizes):
        return vary("gang", **sizes)

With ``quota=2``, an answer would name that value, and be about the quota of 3.
"""

import functools
import inspect
from collections.abc import Callable, Container
from types import CodeType
from typing import Final

from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import owner_of
from model.language.python.bytecode import instructions
from model.language.python.errors import definition
from specs._support.editions import EDITION

_READ_ANY_NAME: Final = frozenset({"locals", "vars", "eval", "exec", "f_locals"})
_OWN_DECORATORS: Final = ("model.language.", "specs._support.")


class UnreadParameter(UserError):
    """It is no `SpecLoadError`, which a search takes to mean that the spec rejects one set."""


def refuse_unread(function: Callable[..., object], names: Container[str]) -> None:
    """Raise UnreadParameter if ``function`` declares one of these parameters, and never reads it."""
    written = inspect.unwrap(function, stop=_may_read_arguments)
    if not inspect.isfunction(written) or owner_of(written).is_shipped:
        return
    for name in _unread_parameters(written.__code__):
        if name in names and name != EDITION:  # the loader reads that one
            raise UnreadParameter(
                f"{definition(written.__code__)}: {written.__name__} never reads its parameter {name}, so its value "
                f"would have no effect. Use it, remove it, or pass it on, as in vary(SPEC, {name}={name})"
            )


def _may_read_arguments(wrapper: Callable[..., object]) -> bool:
    """A user's decorator may use a value that the function below it ignores."""
    return not getattr(wrapper, "__globals__", {}).get("__name__", "").startswith(_OWN_DECORATORS)


@functools.cache  # a search builds the spec many times
def _unread_parameters(code: CodeType) -> list[str]:
    if not _READ_ANY_NAME.isdisjoint(code.co_names):
        return []
    mentioned = set(code.co_cellvars)  # by inner functions
    for instruction in instructions(code):
        if instruction.opname in ("LOAD_LOCAL", "STORE_LOCAL", "DELETE_LOCAL"):
            mentioned.add(instruction.argval)
    declared = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    return [name for name in declared if name not in mentioned]
