"""Kernels compiled by Numba. Only ``search`` imports this, so small inputs never pay for the compiler."""

from __future__ import annotations

from collections.abc import Callable
from pickle import UnpicklingError
from typing import Any, TypeVar, cast

import numba

F = TypeVar("F", bound=Callable[..., Any])


def compiled(signature: str) -> Callable[[F], F]:
    """Compile a function at import, or load it from Numba's cache. It runs without the GIL."""

    def decorate(function: F) -> F:
        try:
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy", cache=True)(function))
        except (RuntimeError, OSError, EOFError, UnpicklingError):
            # no directory is writable, the disk is full, or the cache is cut off: compile in every process
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy")(function))

    return decorate
