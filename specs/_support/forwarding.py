"""Gives a spec function with ``**sizes`` the parameters of the spec to which it passes them."""

import contextlib
import functools
import inspect
import itertools
import linecache
import re
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import signature_of
from model.language import Machine, SpecError
from model.language.machine.records import BoundSpec
from model.language.python import bytecode
from model.language.python.errors import definition, raised_at
from model.language.terms.environments import Environment
from model.language.terms.parameters import takes_any_keyword, typed_parameters
from specs._support.parameters import shown

type Calls = dict[object, BoundSpec | None]
"""For each spec with ``**sizes``, the call to which it passes them when it gets no arguments."""

_CALLS: Final[ContextVar[Calls | None]] = ContextVar("the calls that are known to the present build", default=None)


@contextlib.contextmanager
def remembering_calls(calls: Calls | None = None) -> Iterator[Calls]:
    """Share ``calls`` with the builds inside the block.

    A function must run once to show its parameters. If each of n nested variations did that again for the one below
    it, the innermost would run 2^n times. Nothing is kept longer, because a notebook may change what a function does.
    """
    if calls is None:
        calls = _CALLS.get()
    shared = {} if calls is None else calls
    token = _CALLS.set(shared)
    try:
        yield shared
    finally:
        _CALLS.reset(token)


def with_forwarded_parameters(
    function: Callable[..., Machine], call: BoundSpec | None, calls: Calls
) -> Callable[..., Machine]:
    """Return ``function`` with a signature that lists every parameter. Without arguments, it makes ``call``."""
    at = definition(inspect.unwrap(function).__code__)
    *own, rest = typed_parameters(function).values()
    if call is None:
        advice = f"call gangproof.vary(SPEC, **{rest.name}), or decorate that spec with @checked_parameters"
        raise SpecError(f"{function.__name__}: the spec that gets **{rest.name} is not known; {advice}", at)
    declared = typed_parameters(call.func)
    # The values that the function chooses itself become the defaults.
    forwarded = {
        name: parameter.replace(kind=parameter.KEYWORD_ONLY, default=call.keywords.get(name, parameter.default))
        for name, parameter in declared.items()
        if all(name != named.name for named in own)
    }

    @functools.wraps(function)
    def build(*arguments: Any, **keywords: Any) -> Machine:
        def missed_by(machine: Machine) -> dict[str, Any]:
            used = {name: declared[name].default for name in forwarded} | forwarded_values(function, machine)
            return {name: value for name, value in keywords.items() if not _is_same(used.get(name, value), value)}

        call_own = functools.partial(function, *arguments)
        given = {name: value for name, value in keywords.items() if not _is_default(forwarded.get(name), value)}
        with remembering_calls(calls):
            machine = _without_collisions(call_own, given)
            if missed := missed_by(machine):  # the function may derive a default from the other parameters
                machine = _without_collisions(call_own, given | missed)
        for name in missed_by(machine):
            advice = f"pass **{rest.name} on unchanged, or declare {name} as a parameter of its own"
            raise SpecError(f"{function.__name__} does not pass {name} to its spec; {advice}", at)
        return machine

    build.__signature__ = inspect.Signature([*own, *forwarded.values()])  # type: ignore[attr-defined]
    return build


def forwarded_values(function: Callable[..., Machine], machine: Machine) -> dict[str, Any]:
    """Return what ``**sizes`` stood for in the call of ``function`` that has just returned ``machine``."""
    written = inspect.unwrap(function)
    if machine.sized_by is None or not takes_any_keyword(written):
        return {}
    own = signature_of(written).parameters
    return {name: value for name, value in machine.sized_by.keywords.items() if name not in own}


def advice_on_missing_size(function: Callable[..., Machine], error: BaseException) -> str | None:
    """If ``error`` comes from an expression such as ``sizes["quota"]``, return what to write instead."""
    written = inspect.unwrap(function)
    cause = error.__cause__ if isinstance(error, SpecError) else error
    if type(cause) is not KeyError or not takes_any_keyword(written) or not (at := raised_at(cause.__traceback__)):
        return None
    rest = list(signature_of(written).parameters)[-1]
    names = re.findall(rf"""\b{rest}\[["'](\w+)["']\]""", linecache.getline(at.file, at.line))
    name = next((name for name in names if cause.args == (name,)), None)
    return name and (
        f"**{rest} has only the values that differ from the defaults. Declare the parameter, and pass it on: "
        f"def {written.__name__}({name}=DEFAULT, **{rest}), with vary(SPEC, {name}={name}, **{rest})"
    )


def _without_collisions(function: Callable[..., Machine], given: dict[str, Any]) -> Machine:
    """Call ``function`` without the keywords that it sets itself, as in ``design(quota=2, **sizes)``."""
    try:
        return function(**given)
    except TypeError as error:
        colliding = {name for name in given if f"multiple values for keyword argument {name!r}" in str(error)}
        if not colliding:
            raise
    return _without_collisions(function, {name: value for name, value in given.items() if name not in colliding})


def _is_default(parameter: inspect.Parameter | None, value: object) -> bool:
    return parameter is not None and _is_same(parameter.default, value)


def _is_same(first: object, second: object) -> bool:
    """Types are compared by name, because a file that is read again has new enums. A symbolic size is not compared."""
    if type(first) is tuple and type(second) is tuple:
        return len(first) == len(second) and all(map(_is_same, first, second, strict=True))
    return first is second or (type(first).__name__ == type(second).__name__ and shown(first) == shown(second))


def may_derive_defaults(spec: Callable[..., object]) -> bool:
    """Whether one of the user's functions behind ``spec`` does more with its ``**sizes`` than to pass them on."""
    for function in Environment(spec).functions():
        code = function.__code__
        if code.co_flags & inspect.CO_VARKEYWORDS and owner_of(function).is_users:
            name = inspect.getargs(code).varkw
            steps = list(bytecode.instructions(code))
            uses = (following for step, following in itertools.pairwise(steps) if name in _names_in(step.argval))
            if any(following.opname != "DICT_MERGE" for following in uses):
                return True
    return False


def _names_in(argument: object) -> tuple[object, ...]:
    """A constant tuple, such as the keywords of a call, counts as a mention of each of its items."""
    return argument if type(argument) is tuple else (argument,)
