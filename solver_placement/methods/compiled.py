"""Numba compilation. Only ``search`` imports this, so small inputs never load the compiler."""

import functools
import hashlib
import inspect
import numbers
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from types import CodeType
from typing import Any, cast

import numba


def compiled[F: Callable[..., Any]](signature: str | tuple[object, ...]) -> Callable[[F], F]:
    """Compile a function at import, or load it from Numba's cache. It runs without the GIL."""

    def decorate(function: F) -> F:
        try:
            # Numba watches only the function's own file, but it names the cache after the function.
            function.__qualname__ = f"{function.__name__}_{_digest_of_sources(function)}"
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy", cache=True)(function))
        except Exception:  # noqa: BLE001 - a damaged cache can raise anything; a kernel error recurs below
            # The next process refills the cache. A read-only or full cache stays unused.
            with suppress(RuntimeError, OSError):
                numba.njit(cache=True)(function).recompile()  # without a signature, this only empties the cache
            return cast(F, numba.njit(signature, nogil=True, error_model="numpy")(function))

    return decorate


def _digest_of_sources(kernel: Callable[..., Any]) -> str:
    """Hash what is compiled into ``kernel``: the files of the functions that it calls, and its constants."""
    files = {__file__}  # for the compiler's options
    constants = set()
    functions = [kernel]
    for function in functions:  # the list grows
        files.add(function.__code__.co_filename)
        for name in _names_in(function.__code__):
            value = function.__globals__.get(name)
            callee = getattr(value, "py_func", value)
            if inspect.isfunction(callee) and callee not in functions:
                functions.append(callee)
            elif isinstance(value, numbers.Number | tuple):
                constants.add(f"{name}={value!r}")
    texts = [Path(file).read_text(encoding="utf-8") for file in files]
    return hashlib.sha256("\n".join(sorted([*texts, *constants])).encode()).hexdigest()[:16]


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)


def compiled_for[F: Callable[..., Any]](function: F, *arguments: object) -> F:
    """Like ``compiled``, for the types of these ``arguments``, which may be named tuples of arrays."""
    return cast(F, _compiled_for(function, tuple(map(numba.typeof, arguments))))


@functools.cache
def _compiled_for[F: Callable[..., Any]](function: F, types: tuple[object, ...]) -> F:
    return compiled(types)(function)


def compiled_part[F: Callable[..., Any]](function: F) -> F:
    """Compile a function with its compiled callers. It may not allocate, so arrays pass without reference counts."""
    options: dict[str, Any] = {"_nrt": False, "no_cpython_wrapper": True, "no_cfunc_wrapper": True}
    return cast(F, numba.njit(error_model="numpy", **options)(function))
