"""The helpers and properties of a spec, as words of a query."""

import inspect
from collections.abc import Callable, Iterator, Sequence
from types import FunctionType, MethodType
from typing import Any

from gangproof.runtime.signatures import signature_of
from model.language import Const, Expr, Machine, PropertyKind
from model.language.python.redirection import as_read
from model.language.terms.expressions import lift
from model.language.terms.tracing import Kind, record
from model.language.terms.walking import walk
from model.results.errors import QueryError

Helper = Callable[..., Any]


def find_helper(machine: Machine, name: str) -> Helper | None:
    """Return the function ``name`` if the spec defines it inside a function or attached object, or has called it."""
    found = (each for each in _candidates(machine, name) if isinstance(each, FunctionType | MethodType))
    for each in found:
        if not hasattr(each, "__gangproof_declared__") and not name.startswith("_"):
            if isinstance(each, MethodType) or "<locals>" in each.__qualname__ or _is_called(machine, each):
                return each
    return None


def _candidates(machine: Machine, name: str) -> Iterator[object]:
    yield from (getattr(each, name, None) for each in machine._attached.values())
    yield from (values.get(name) for _, values in reversed(machine._audit.scopes.values()))
    # An object that holds the spec's variables need not be attached.
    for _, values in machine._audit.scopes.values():
        for owner in values.values():
            method = inspect.getattr_static(type(owner), name, None)
            if isinstance(method, FunctionType) and _is_called(machine, method):
                yield MethodType(method, owner)


def _is_called(machine: Machine, function: FunctionType) -> bool:
    roots = [each.condition for each in (*machine.properties, *machine.terminals, *machine.initial_constraints)]
    for action in machine.actions:
        roots += [each.condition for each in action.guards]
        roots += [part for each in action.updates for part in (each.condition, each.value)]
    sites = (each.origin for root in roots for each in walk(root) if each.origin is not None)
    return any(call.code is function.__code__ for site in sites for call in site.call.stack())


def call_helper(name: str, helper: Helper, arguments: Sequence[Expr]) -> Expr:
    """Return the expression that ``helper`` builds. A literal arrives as its Python value."""
    given = [each.value if isinstance(each, Const) else each for each in arguments]
    try:
        signature_of(helper).bind(*given)
    except TypeError:
        parameters = ", ".join(signature_of(helper).parameters)
        raise QueryError(f"{name} takes ({parameters}), found {len(given)} arguments") from None
    _, result = record(name, Kind.PROPERTY, lambda: lift(as_read(helper)(*given)), ())
    assert isinstance(result, Expr)
    return result


def find_property(machine: Machine, name: str) -> Expr | None:
    """Return the condition of the property ``name``. Raises QueryError if one state does not decide it."""
    for each in (*machine.properties, *machine.auxiliaries, *machine.terminals, *machine.initial_constraints):
        if each.name == name:
            if each.kind.is_liveness or each.kind is PropertyKind.STEP:
                about = "runs" if each.kind.is_liveness else "steps"
                raise QueryError(f"{name} is a property of {about}, so it has no value in one state")
            return each.condition
    return None
