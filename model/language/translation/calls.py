"""Decides what a call in translated code runs, and what it passes.

``f(x)`` is compiled as ``result(callee(f)(argument(x)))``. So the call itself is still made by the user's frame, where
listings, errors and proofs look for it.
"""

import enum
import functools
import operator
import pkgutil
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from types import FunctionType, MethodType
from typing import Any

from gangproof.runtime.owners import owner_of
from model.language.python.discarded import without_effect
from model.language.python.errors import is_language, where
from model.language.python.origins import STAGE
from model.language.python.redirection import original
from model.language.terms.amendments import is_forwarding
from model.language.terms.expressions import Expr
from model.language.terms.types import BOOL
from model.language.translation import functions, words
from model.language.translation.checks import Mark, attached, mark
from model.language.translation.comparisons import is_symbolic, truth
from model.language.translation.compiling import is_translated, translated
from model.language.translation.containers import Container, Dict, List
from model.language.translation.iteration import Generated, items_of
from model.language.translation.operators import (
    changes_pythons_object,
    check_is_certain,
    is_certain,
    is_pythons_container,
    value,
    variable_of,
)
from model.language.translation.reading import current, refuse
from model.language.translation.values import Either, definite, is_tuple, needed, tuple_like, type_of


@dataclass
class Call:
    """A call whose arguments are being computed, or that is running."""

    function: Any
    is_translated: bool
    """Whether the callee understands the values of this package."""
    start: Mark | None = None
    """For a word of the core: where its next argument begins. The word decides where an undefined one counts."""
    copies: list[tuple[Any, list[Any]]] = field(default_factory=list)
    """The Python containers that it has got and must not change, each with its contents."""


def callee(function: Any) -> Any:
    """Return what runs in place of ``function``."""
    function = original(needed(function))
    owner = getattr(function, "__self__", None)
    if (owner is not None and isinstance(owner, random.Random | Iterator)) or changes_pythons_object(function):
        check_is_certain()
    replacement = functions.replacement_of(function)
    if replacement is None and isinstance(function, type | FunctionType):
        replacement = words.REPLACEMENTS.get(function)
    runs = replacement or translated(function)
    is_own_method = isinstance(function, MethodType) and isinstance(function.__self__, Container)
    is_own_class = isinstance(function, type) and owner_of(function).is_spec and not issubclass(function, enum.Enum)
    understands = bool(replacement) or is_own_method or is_own_class or is_translated(runs) or is_forwarding(function)
    is_word = isinstance(function, FunctionType) and is_language(function.__code__) and not is_forwarding(function)
    current().calls.append(Call(function, understands, mark() if is_word else None))
    return runs


def argument(given: Any) -> Any:
    """Return what the callee gets for ``given``."""
    call = current().calls[-1]
    if call.start is not None:
        given, call.start = attached(call.start, given), mark()
    if call.is_translated:
        is_key = isinstance(getattr(call.function, "__self__", None), Container) and callable(given)
        return translated(given) if is_key and call.function.__name__ == "sort" else given
    if any(call.function is inspector for inspector in (type, hasattr, id)) and is_symbolic(given):
        refuse(f"{call.function.__name__}() cannot see a value of the state. Use isinstance(), == or m.constant")
    return exported(given, call.copies)


def arguments(given: Any) -> list[Any]:
    """Return what the callee gets for ``*given``."""
    return [argument(part) for part in spread(given)]


def keywords(given: Any) -> dict[str, Any]:
    """Return what the callee gets for ``**given``."""
    mapping = given.as_python() if isinstance(given, Dict) else given
    return {name: argument(part) for name, part in mapping.items()}


def spread(given: Any) -> list[Any]:
    """Return the values of ``*given``."""
    listed = List(items_of(given))
    if not all(item.is_fixed for item in listed.stored()):
        refuse("* cannot spread values whose number depends on the state or on a sort. Pass them as one list")
    values: list[Any] = listed.as_python()
    return values


def result(returned: Any) -> Any:
    """End the call that has ``returned`` this."""
    reading = current()
    for copy, contents in reading.calls.pop().copies:
        now = _contents(copy)
        if len(now) != len(contents) or not all(map(operator.is_, now, contents, strict=True)):
            refuse(
                "this function changes a list, set or dictionary, and gangproof cannot follow its code. Use the "
                "methods of the container"
            )
    reading.note_effects()
    return value(returned)


def _contents(container: Any) -> list[Any]:
    return [*container, *container.values()] if isinstance(container, dict) else list(container)


def exported(given: Any, copies: list[tuple[Any, list[Any]]] | None = None) -> Any:
    """Return ``given`` as code that is not translated knows it."""
    if isinstance(given, Generated):
        given = List(items_of(given))
    if isinstance(given, Container):
        plain = given.as_python()
        if isinstance(plain, list | tuple):
            plain = type(plain)(exported(part) for part in plain)
        if copies is not None:
            copies.append((plain, _contents(plain)))
        return plain
    if copies is not None and is_pythons_container(given) and not is_certain():
        copies.append((given, _contents(given)))
    if isinstance(given, Either):
        return truth(given) if _is_used_as_condition(given) else definite(given)
    if is_tuple(given):
        parts = [exported(part, copies) for part in given]
        return given if all(map(operator.is_, parts, given, strict=True)) else tuple_like(given, parts)
    if isinstance(given, FunctionType | MethodType | functools.partial):
        return given if hasattr(given, "__gangproof_declared__") else callback(given)
    variable = variable_of(given)  # the core takes a variable for its present value
    if variable is not given and (given.stage if isinstance(given, Expr) else given._stage) is STAGE.get():
        return variable
    return given


def _is_used_as_condition(mixture: Either) -> bool:
    """Whether it comes from code like ``victims and fits()``, whose result is a list in some states."""
    parts = (mixture.first, mixture.second)
    if mixture.second is None:  # more likely a forgotten return
        return False
    return any(_is_used_as_condition(part) if isinstance(part, Either) else type_of(part) == BOOL for part in parts)


def callback(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return ``function`` for a caller that is not translated."""
    called = current().calls[-1].function if current().calls else None
    if type(called) is FunctionType and is_forwarding(called):  # so ``function`` is the replacement of that helper
        # By name, because that module imports this one.
        call_replacement = pkgutil.resolve_name("model.language.translation.boundary:call_replacement")
        return functools.partial(call_replacement, function, called)
    runs: Callable[..., Any] = translated(function)
    if not is_translated(runs):
        return function
    if is_forwarding(called):  # which only passes the result on
        return runs
    is_for_word = called is not None and current().calls[-1].start is not None

    @functools.wraps(function)
    def call(*given: Any, **named: Any) -> Any:
        current().skip_effects()
        start = mark()
        returned = runs(*given, **named)
        if is_for_word or called is None:  # the second is the body itself
            returned = attached(start, returned)
        if is_for_word:  # only the word knows for which elements it has called the function
            del current().needs[start.needs :]
        return exported(returned)

    return call


def statement(effects: int, computed: Any) -> None:
    """Reject a statement that only computes something. ``effects`` is `Reading.effects` before it."""
    if words.is_block(computed):
        refuse("when() without 'with' does nothing. Write 'with when(...):'")
    if current().effects == effects and is_symbolic(computed):
        raise without_effect(computed, where())
