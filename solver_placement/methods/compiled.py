"""Numba compilation. Only ``search`` imports this, so small inputs never load the compiler."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any, TypeVar, cast

import numba
from numba.core.caching import FunctionCache

F = TypeVar("F", bound=Callable[..., Any])


def compiled(signature: str) -> Callable[[F], F]:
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
