"""Declares the liveness properties `eventually`, `leads_to` and `finitely_often`."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from dataclasses import replace
from types import FunctionType
from typing import TYPE_CHECKING, Any, NamedTuple

from model.language.machine import checks
from model.language.python.errors import Location, SpecError, standing_at, where
from model.language.python.marks import is_property_marked
from model.language.python.redirection import as_read
from model.language.terms import enabling, partial
from model.language.terms.amendments import parameters_among, reader
from model.language.terms.environments import Rerun
from model.language.terms.expressions import Const, Expr, Quantified, lift
from model.language.terms.fairness import check_fairness, declared_action
from model.language.terms.properties import Property, PropertyKind, Remarks
from model.language.terms.tracing import Kind, record
from model.language.terms.types import INT
from model.language.terms.walking import disjunction

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def declaration[F: Callable[..., Any]](
    machine: Machine, kind: PropertyKind, misplaced: object, fairness: object, rank: object = None
) -> Callable[[F], F]:
    """The decorator for a property of ``kind`` that assumes ``fairness``, and may state a ``rank``.

    Raises SpecError for invalid fairness. ``misplaced`` is the decorated function if the decorator was not called.
    """
    assumed = check_fairness(fairness if misplaced is None else misplaced, machine, kind.value, where())
    declared_at = where()
    if rank is not None and not isinstance(rank, FunctionType):
        example = "rank=lambda: sum(waiting[a] for a in App)"
        raise SpecError(f"the rank of @m.{kind.value} must be a function, as in {example}", declared_at)

    def declare(body: F) -> F:
        with machine._declaring("properties", body):
            add(body)
        return body

    def add(body: object) -> None:
        function, at = checks.property_function(machine, body)
        name = function.__name__
        parameters = checks.parameters(machine, function, sys._getframe(1), at, "property")
        machine._note_scope()
        machine._check_code(function)
        if rank is not None:
            machine._check_code(rank)

        def read() -> Property:
            _, result = record(name, Kind.PROPERTY, function, parameters, machine)
            bound = frozenset(p.uid for p in parameters)
            trigger, expr, counted = _statement(reader(machine), kind, name, result, bound, at)
            premises = () if trigger is None else (Quantified("any", parameters, trigger) if parameters else trigger,)
            doc = inspect.cleandoc(function.__doc__ or "")
            is_intended = is_property_marked(function.__code__, expr.at)
            claim = Property(
                name=name,
                doc=doc,
                kind=kind,
                condition=expr,
                premises=premises,
                at=at,
                parameters=parameters,
                trigger=trigger,
                fairness=assumed,
                counted=counted,
                remarks=Remarks(is_intended=is_intended),
            )
            return claim if rank is None else claim.with_remarks(rank=levels_of_rank(machine, claim, rank, declared_at))

        rerun = Rerun.of((function, rank), read)
        machine.properties.append(replace(rerun(), rerun=rerun))
        partial.check_property(machine, machine.properties[-1])

    return declare


class _Statement(NamedTuple):
    """These fields of a `Property`."""

    trigger: Expr | None
    condition: Expr
    counted: tuple[str, ...] = ()


def _statement(
    machine: Machine, kind: PropertyKind, name: str, result: object, bound: frozenset[int], at: Location
) -> _Statement:
    """Return what the property ``name`` states by returning ``result``."""

    def checked(condition: object) -> Expr:
        return checks.claim(machine, name, condition, bound, at)

    if kind is PropertyKind.EVENTUALLY:
        return _Statement(None, checked(result))
    if kind is PropertyKind.LEADS_TO:
        if not isinstance(result, tuple) or len(result) != 2:
            raise SpecError(
                f"{name} must return a pair of conditions, as in 'return waiting[j], running[j]', not {result!r}", at
            )
        return _Statement(checked(result[0]), checked(result[1]))
    listed = result if isinstance(result, tuple | list) else [result]
    if listed and all(map(declared_action, listed)):
        with standing_at(at):
            actions = [machine._action_of(action, name) for action in listed]
            can_fire = disjunction([enabling.enabled(action, ()) for action in actions])
            return _Statement(can_fire, Const(True), tuple(action.name for action in actions))
    if listed is result:
        raise SpecError(f"{name} must return one condition, or one or several actions, not {result!r}", at)
    event = checked(result)
    with standing_at(event.at):
        return _Statement(event, ~event)


def levels_of_rank(machine: Machine, claim: Property, rank: FunctionType, at: Location) -> tuple[Expr, ...]:
    """The numbers that ``rank`` returns. It may take parameters of ``claim``, by name."""
    owner = f"the rank of {claim.name}"
    known = {parameter.name: parameter for parameter in claim.parameters}
    wanted = {name: known[name] for name in parameters_among(rank, list(known), f"{claim.name}, unlike its rank,")}
    _, result = record(owner, Kind.PROPERTY, lambda: as_read(rank)(**wanted), (), machine)
    bound = frozenset(parameter.uid for parameter in claim.parameters)
    results = result if isinstance(result, tuple | list) and result else [result]
    for level in results:
        if not isinstance(level, Expr | int) or lift(level).type != INT:
            raise SpecError(f"{owner} must return an integer or a tuple of integers, but it returns {level!r}", at)
        checks.check_expression(reader(machine), owner, lift(level), bound, at)
    return tuple(map(lift, results))
