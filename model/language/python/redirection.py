"""Sends the calls of a Python function elsewhere, under whatever name they are made.

Bodies refer to a helper through closures, modules and classes, which other machines share. So no name is rebound.
Instead the function's own code is exchanged for a while.
"""

import contextlib
import functools
import threading
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from types import CodeType, FunctionType
from typing import Any, Final, cast

from model.language.python.errors import SpecError

type Dispatch = Callable[[FunctionType, tuple[Any, ...], dict[str, Any]], object]

BORROWING: Final = threading.RLock()
"""Held while the functions or names of a spec are not as its source has left them."""

TRANSLATOR: Final = ContextVar[Callable[[Any], Any] | None]("what translates a function of the user", default=None)
"""Set while a body is read as plain Python; see `model.language.translation`."""
TRANSLATED: Final = "<translated>"
"""The last constant of translated code."""


def as_read(function: Any) -> Any:
    """Return what the language must call in place of a user's ``function``, in the body that is being read."""
    if (translator := TRANSLATOR.get()) is not None:
        return translator(function)
    if needs_translation(function):
        raise SpecError(*function.__gangproof_needs_translation__)
    return function


def is_translated_code(code: CodeType) -> bool:
    """Return whether the translation has compiled ``code``."""
    return bool(code.co_consts) and code.co_consts[-1] is TRANSLATED


def standing_in_for(helper: FunctionType, call: Callable[..., Any]) -> FunctionType:
    """Return a function that has the name and signature of ``helper``, but runs ``call``."""

    @functools.wraps(helper)
    def stand_in(*arguments: Any, **keywords: Any) -> Any:
        return call(*arguments, **keywords)

    return cast(FunctionType, stand_in)


def original[T](value: T) -> T:
    """Return the helper for which ``value`` stands in, or else ``value``. Whatever inspects a function wants that."""
    function: Any = value
    if type(value) is FunctionType and function.__code__.co_name == "stand_in" and function.__globals__ is globals():
        return cast(T, vars(value)["__wrapped__"])
    return value


def needs_translation(function: object) -> bool:
    """Return whether the code of ``function`` has shown, without running, that the core cannot read it."""
    return hasattr(function, "__gangproof_needs_translation__")


@contextlib.contextmanager
def redirected(functions: Iterable[FunctionType], dispatch: Dispatch) -> Iterator[None]:
    """Pass each call of ``functions`` to ``dispatch``. That includes the calls of other threads."""
    with BORROWING:
        codes = {function: function.__code__ for function in functions}
        try:
            for function in codes:
                function.__code__ = _redirection(function, code_of(function), dispatch)
            yield
        finally:
            for function, code in codes.items():
                function.__code__ = code


def code_of(function: FunctionType) -> CodeType:
    """Return the code that ``function`` was defined with, even while it is redirected."""
    code = function.__code__
    return code.co_consts[-1] if code.co_filename == __file__ and code.co_name == "redirection" else code


def copy_of(function: FunctionType, name: str | None = None) -> FunctionType:
    """Return a copy of ``function`` that is not redirected. Listings show it as ``name``."""
    code = code_of(function) if name is None else code_of(function).replace(co_name=name)
    other = FunctionType(code, function.__globals__, code.co_name, function.__defaults__, function.__closure__)
    other.__kwdefaults__ = function.__kwdefaults__
    return other


def _redirection(function: FunctionType, own: CodeType, dispatch: Dispatch) -> CodeType:
    """Return code that calls ``dispatch`` for ``function``. Its last constant is the function's ``own`` code."""
    template = _template(len(own.co_freevars))
    call = functools.partial(dispatch, function)
    constants = [call if constant is ... else constant for constant in template.co_consts]
    return template.replace(co_consts=(*constants, own))


@functools.cache
def _template(captured: int) -> CodeType:
    """Python requires the new code of a function to capture as many variables as the old."""
    names = "".join(f"name{number}, " for number in range(captured))
    source = (
        f"def outer({names}):\n"
        "    def redirection(*arguments, **keywords):\n"
        "        dispatch = ...\n"
        "        return dispatch(arguments, keywords)\n"
        f"        return ({names})\n"
    )
    outer = next(each for each in compile(source, __file__, "exec").co_consts if isinstance(each, CodeType))
    return next(each for each in outer.co_consts if isinstance(each, CodeType))
