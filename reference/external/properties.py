"""Runs the checks that a user has written for their own scheduling policy, as in ``properties=checks.py:NAME``.

A *property* is a function. The number of its required parameters says when it is called:

    def no_gang_is_split(cluster, placement): ...            after each decision of the policy
    def oldest_first(cluster, placement, context): ...       the same, with the time and the policy's state
    def nobody_starves(history): ...                         once, after a simulation

It passes if it returns True or None. It fails if it returns False or a message, or if an ``assert`` in it fails. A
failure is a `Finding` against the policy. Any other exception is a mistake in the property, and so an InputError.

Like a policy, a property in a file may run in another process. The `UserProperty` here then only points to a second one
over there, which has the function.
"""

import linecache
import reprlib
import traceback
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from operator import attrgetter
from types import ModuleType
from typing import Any, Final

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

_SECONDS: Final = 60
"""The timeout of one check. A history may have thousands of decisions, so it is longer than that of a policy."""
_OF_HISTORY: Final = 1
_MAX_ARITY: Final = 3


@dataclass(frozen=True, slots=True)
class UserProperty:
    """One property. ``arity`` is the number of its required parameters."""

    name: str
    function: Callable[..., object] | HostedObject | LocalObject
    """The user's function, or for a file the way to the `UserProperty` that has it."""
    arity: int

    @property
    def is_of_history(self) -> bool:
        """Whether it judges a whole simulation, and not one decision."""
        return self.arity == _OF_HISTORY

    def check(self, *arguments: object) -> Iterator[Finding]:
        """Yield a finding if it fails. It gets as many of the arguments as it takes. Raises InputError."""
        function = self.function
        arguments = arguments[: self.arity]
        try:
            if isinstance(function, LocalObject):
                findings = function.apply(partial(_findings, arguments))
            elif isinstance(function, HostedObject):
                findings = function.apply(partial(_findings, Portable.of(arguments)))
            else:
                result = call_user_code(self.name, partial(_call, function, arguments), _SECONDS, kind="property")
                findings = self._findings_for(result)
        except PolicyError as error:  # the property has crashed or hung, which is not the policy's fault
            raise InputError(str(error), "") from error
        yield from findings

    def _findings_for(self, result: object) -> list[Finding]:
        if type(result).__name__ in ("bool", "bool_"):  # also NumPy's
            result = None if result else "it returned False"
        if not isinstance(result, str | None):
            text = f"the property {self.name} returned {reprlib.repr(result)}, expected True, False, None or a message"
            raise InputError(text, "")
        if not result:
            return []
        return [Finding(Check.PROPERTY, self.name, " ".join(one_line(result).split()))]


def _call(function: Callable[..., object], arguments: tuple[object, ...]) -> object:
    """Return the function's result. A failed assertion gives its message, or else its line of code."""
    try:
        return function(*arguments)
    except AssertionError as error:
        frame = traceback.extract_tb(error.__traceback__)[-1]
        return str(error) or f"{user_line(error)}: {linecache.getline(frame.filename, frame.lineno or 0)}"


def parse_properties(given: object) -> tuple[UserProperty, ...]:
    """Convert functions, ``FILE.py:NAME``, or a comma-separated list of those. Raises InputError."""
    items: Iterable[object]
    if isinstance(given, list | tuple):
        items = given
    elif isinstance(given, str):
        items = given.split(",")
    else:
        items = [given]
    return tuple(_parse_property(item) for item in items if item)


def _findings(arguments: Any, in_file: UserProperty) -> list[Finding]:
    """Runs where the file is. A `Portable` has by then become the tuple of arguments again."""
    return list(in_file.check(*arguments))


def _parse_property(given: object) -> UserProperty:
    if isinstance(given, UserProperty):
        return given
    if isinstance(given, str) and ".py:" in given:
        file, _, name = given.strip().rpartition(":")
        find = partial(_find, file, name)
        in_file: HostedObject | LocalObject
        if is_isolating():
            in_file = HostedObject(UserFile(file, "property"), find)
        else:
            in_file = LocalObject(LocalFile(file, "property"), find)
        return UserProperty(name, in_file, arity=in_file.apply(attrgetter("arity")))
    if not callable(given):
        raise InputError(repr(given), "a function, or FILE.py:NAME", where="property")
    return _of_function(getattr(given, "__name__", type(given).__name__), given)


def _find(file: str, name: str, module: ModuleType) -> UserProperty:
    function = getattr(module, name, None)
    if not callable(function):
        raise InputError(f"no function is named {name!r}", "", file)
    return _of_function(name, function)


def _of_function(name: str, function: Callable[..., object]) -> UserProperty:
    parameters = signature_of(function).parameters.values()
    positional = (parameter for parameter in parameters if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD)
    arity = sum(parameter.default is parameter.empty for parameter in positional)
    if not _OF_HISTORY <= arity <= _MAX_ARITY:
        forms = "(history), (cluster, placement) or (cluster, placement, context)"
        raise InputError(f"the property {name} must take {forms}", "")
    return UserProperty(name, function, arity)


def check_decision(properties: Iterable[UserProperty], decision: Decision) -> Iterator[Finding]:
    """Yield the failures of the properties of one decision."""
    for user_property in properties:
        if not user_property.is_of_history:
            yield from user_property.check(decision.cluster, decision.placement, decision.context)


def check_history(properties: Iterable[UserProperty], history: History) -> Iterator[Finding]:
    """Yield the failures of the properties of a history."""
    for user_property in properties:
        if user_property.is_of_history:
            yield from user_property.check(history)
