"""A user's own checks: functions of one decision, or of a history."""

from __future__ import annotations

import linecache
import reprlib
import traceback
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from operator import attrgetter
from types import ModuleType
from typing import Any

from gangproof.runtime.signatures import signature_of
from gangproof.runtime.user_files import is_isolating
from reference.errors import InputError, one_line
from reference.external.calls import call_user_code
from reference.external.errors import PolicyError, user_line
from reference.external.files import HostedObject, UserFile
from reference.external.imports import LocalFile, LocalObject
from reference.external.messages import Portable
from reference.framework.context import Decision, History
from reference.framework.findings import Check, Finding

_SECONDS = 60


@dataclass(frozen=True, slots=True)
class UserProperty:
    """``function`` takes a history, or a cluster and a placement, or those and a context."""

    name: str
    function: Callable[..., object] | HostedObject | LocalObject
    arity: int

    def check(self, *arguments: object) -> Iterator[Finding]:
        """Yield a finding if it returns False or a message, or an assertion fails. Raises InputError if it crashes."""
        function, arguments = self.function, arguments[: self.arity]
        if isinstance(function, LocalObject):
            yield from function.apply(partial(_findings, arguments))
            return
        if isinstance(function, HostedObject):
            try:
                yield from function.apply(partial(_findings, Portable.of(arguments)))
            except PolicyError as error:
                raise InputError(str(error), "") from error
            return

        def verdict() -> object:
            try:
                return function(*arguments)
            except AssertionError as error:
                frame = traceback.extract_tb(error.__traceback__)[-1]
                return str(error) or f"{user_line(error)}: {linecache.getline(frame.filename, frame.lineno or 0)}"

        try:
            result = call_user_code(self.name, verdict, _SECONDS, kind="property")
        except PolicyError as error:
            raise InputError(str(error), "") from error
        if type(result).__name__ in ("bool", "bool_"):  # also NumPy's
            result = None if result else "it returned False"
        if not isinstance(result, str | None):
            text = f"the property {self.name} returned {reprlib.repr(result)}, expected True, False, None or a message"
            raise InputError(text, "")
        if result:
            yield Finding(Check.PROPERTY, self.name, " ".join(one_line(result).split()))


def parse_properties(given: object) -> tuple[UserProperty, ...]:
    """Convert functions, ``FILE.py:NAME``, or a comma-separated list of those. Raises InputError."""
    items = given if isinstance(given, list | tuple) else given.split(",") if isinstance(given, str) else [given]
    return tuple(each if isinstance(each, UserProperty) else _property(each) for each in items if each)


def _findings(arguments: Any, hosted: UserProperty) -> list[Finding]:
    return list(hosted.check(*arguments))


def _property(given: object) -> UserProperty:
    if isinstance(given, str) and ".py:" in given:
        file, _, name = given.strip().rpartition(":")
        find = partial(_find, file, name)
        found = (
            HostedObject(UserFile(file, "property"), find)
            if is_isolating()
            else LocalObject(LocalFile(file, "property"), find)
        )
        return UserProperty(name, found, found.apply(attrgetter("arity")))
    if not callable(given):
        raise InputError(repr(given), "a function, or FILE.py:NAME", where="property")
    return _of_function(getattr(given, "__name__", type(given).__name__), given)


def _find(file: str, name: str, module: ModuleType) -> UserProperty:
    if not callable(function := getattr(module, name, None)):
        raise InputError(f"no function is named {name!r}", "", file)
    return _of_function(name, function)


def _of_function(name: str, function: Callable[..., object]) -> UserProperty:
    parameters = signature_of(function).parameters.values()
    arity = sum(each.default is each.empty and each.kind <= each.POSITIONAL_OR_KEYWORD for each in parameters)
    if not 1 <= arity <= 3:
        forms = "(history), (cluster, placement) or (cluster, placement, context)"
        raise InputError(f"the property {name} must take {forms}", "")
    return UserProperty(name, function, arity)


def check_decision(properties: Iterable[UserProperty], decision: Decision) -> Iterator[Finding]:
    """Yield the failures of the properties of one decision."""
    for each in properties:
        if each.arity > 1:
            yield from each.check(decision.cluster, decision.placement, decision.context)


def check_history(properties: Iterable[UserProperty], history: History) -> Iterator[Finding]:
    """Yield the failures of the properties of a history."""
    for each in properties:
        if each.arity == 1:
            yield from each.check(history)
