"""Compiles the methods of our dataclasses on first use.

Before Python 3.13, ``dataclass`` calls ``exec`` once for each of up to six methods, and a run uses few of them.
This replaces a private function, so it applies only to Python 3.11 and 3.12, which get nothing but security fixes.
"""

from __future__ import annotations

import dataclasses
import functools
import sys
from collections.abc import Callable
from types import FunctionType, MethodType
from typing import Any

_PACKAGES = ("gangproof.", "model.", "reference.", "solver_placement.")


def install() -> None:
    """Affect the modules that are imported next. Only the command line calls this, in a process of its own."""
    if sys.version_info < (3, 13) and (create := vars(dataclasses).get("_create_fn")):
        vars(dataclasses)["_create_fn"] = functools.partial(_method, create)


def _method(create: Callable[..., FunctionType], name: str, *arguments: object, **keywords: Any) -> object:
    compiled = functools.partial(create, name, *arguments, **keywords)
    is_ours = (keywords.get("globals") or {}).get("__name__", "").startswith(_PACKAGES)
    return _Deferred(name, compiled) if is_ours else compiled()


class _Deferred:
    """Replaces itself with the method when it is looked up."""

    def __init__(self, name: str, create: Callable[[], FunctionType]) -> None:
        self.__name__, self._create = name, create

    @functools.cached_property
    def _function(self) -> FunctionType:
        return self._create()

    def __get__(self, instance: object, owner: type) -> object:
        for each in owner.__mro__:
            if vars(each).get(self.__name__) is self:
                self._function.__qualname__ = f"{each.__qualname__}.{self.__name__}"
                setattr(each, self.__name__, self._function)
        return self._function if instance is None else MethodType(self._function, instance)

    def __call__(self, instance: object) -> object:
        """``dataclass`` wraps ``__repr__`` instead of setting it."""
        return self._function(instance)
