"""Numba compilation. Only ``search`` imports this, so small inputs never load the compiler."""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import suppress
from typing import Any, TypeVar, cast

import numba
from numba.core.caching import FunctionCache

F = TypeVar("F", bound=Callable[..., Any])


def compiled(signature: str | tuple[object, ...]) -> Callable[[F], F]:
    """Compile a function at import, or load it from Numba's cache. It runs without the GIL."""

    def decorate(function: F) -> F:
        try:
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy", cache=True)(function))
        except Exception:  # noqa: BLE001 - a damaged cache can raise anything; a kernel error recurs below
            # The next process refills the cache. A read-only or full cache stays unused.
            with suppress(RuntimeError, OSError):
                FunctionCache(function).flush()  # type: ignore[no-untyped-call]
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy")(function))

    return decorate


def compiled_for(function: F, *arguments: object) -> F:
    """Like ``compiled``, for the types of these ``arguments``, which may be named tuples of arrays."""
    return cast(F, _compiled_for(function, tuple(map(numba.typeof, arguments))))


@functools.cache
def _compiled_for(function: F, types: tuple[object, ...]) -> F:
    return compiled(types)(function)


def compiled_part(function: F) -> F:
    """Compile a function with its compiled callers. It may not allocate, so arrays pass without reference counts."""
    options: dict[str, Any] = {"_nrt": False, "no_cpython_wrapper": True, "no_cfunc_wrapper": True}
    return cast(F, numba.njit(error_model="numpy", **options)(function))
