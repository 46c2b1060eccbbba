"""Finds the calls that have built two machines, so that a diff knows which values each one has.

A spec is a function that builds a machine. `same_values` calls the old one again with the values of the new machine, to
tell an edited property from one that only has other sizes. If we cannot repeat a call, it assumes an edit.

The loader records the call that it makes. For ``diff(pool(quota=1), pool(quota=2))`` the user has made both calls. But
a machine remembers the functions that were running when it was created, with their local values, which include the
arguments. Callers that both machines share, such as a test, are no part of either spec.
"""

import enum
import inspect
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from types import CodeType
from typing import Any

from gangproof.runtime.signatures import signature_of
from model.language import Machine
from model.language.machine.records import calls_at_creation
from model.language.python.bytecode import instructions, is_module_code


@dataclass(frozen=True, slots=True)
class SpecCall:
    """A call of the function with this ``code``. ``function`` is None if it cannot be found, as for a nested one."""

    code: object
    function: Callable[..., Machine] | None
    keywords: Mapping[str, Any]
    """What to pass to make the call again."""
    values: Mapping[str, Any]
    """Every parameter with its value, in a form that compares equal between two loads of a file."""


def calls_of(old: Machine, new: Machine) -> tuple[SpecCall, SpecCall]:
    """Return the outermost call behind each machine in which the two differ, or else the innermost."""
    pairs = list(zip(_running_calls(old), _running_calls(new), strict=False))
    for old_call, new_call in pairs:
        if old_call.code != new_call.code or old_call.values != new_call.values:
            return old_call, new_call
    return pairs[-1]


def _running_calls(machine: Machine) -> list[SpecCall]:
    """Return the calls that have led to ``machine``, the outermost first."""
    if (call := machine.sized_by) is not None:
        defaults = {name: parameter.default for name, parameter in signature_of(call).parameters.items()}
        code = getattr(inspect.unwrap(call.func), "__code__", call.func)  # each load of a file makes new functions
        return [SpecCall(code, call.func, call.keywords, machine.parameters or _comparable(defaults))]
    calls = [_call_in(code, names) for code, names in calls_at_creation(machine) if not is_module_code(code)]
    if machine.parameters or not calls:
        unknown_code = object()  # equals no other
        return [SpecCall(unknown_code, function=None, keywords={}, values=machine.parameters)]
    return calls


def _call_in(code: CodeType, names: Mapping[str, object]) -> SpecCall:
    """Describe a running call of ``code``. ``names`` are its local and global variables."""
    parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    # After ``quota += 1``, the name no longer has what was passed, and the addition is a part of the spec.
    assigned = {step.argval for step in instructions(code) if step.opname == "STORE_LOCAL"}
    keywords = {name: names[name] for name in parameters if name in names and name not in assigned}
    function: Any = names.get(code.co_name)
    can_repeat = getattr(inspect.unwrap(function), "__code__", None) is code and len(keywords) == len(parameters)
    return SpecCall(code, function if can_repeat else None, keywords, _comparable(keywords))


def _comparable(values: Mapping[str, Any]) -> dict[str, Any]:
    """Keep the values that a parameter may have, as a machine's ``parameters`` has them."""

    def plain(value: object) -> object:
        if isinstance(value, enum.Enum):
            return value.value
        if isinstance(value, tuple | list):
            return list(map(plain, value))
        return value if isinstance(value, int | str) else None

    return {name: plain(value) for name, value in values.items()}
