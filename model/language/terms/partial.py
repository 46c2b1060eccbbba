"""Expressions that are undefined in some states, such as ``x[holder]`` while ``holder`` is none.

Engines see an ordinary ``ite`` with a default. A generated property checks that the default is never evaluated, so no
verdict can rest on it. As in TLC, evaluation goes from left to right and stops once the result is known.
"""

from __future__ import annotations

import itertools
import operator
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from model.language.python.errors import Location, SpecError, standing_at
from model.language.terms.definitions import Definition
from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.tracing import Update
from model.language.terms.walking import children, conjunction

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action
    from model.language.terms.variables import VariableBase

_FLAG = "_used_none"


class Partial(Ite):
    """``then``, which is defined only where ``condition`` holds."""

    __slots__ = ()


class Demand(Partial):
    """A `Partial` whose ``condition`` says all about where it is defined. Undefined parts of that do not count."""

    __slots__ = ()


def with_checks(machine: Machine, name: str, updates: Sequence[Update]) -> tuple[Update, ...]:
    """Add a write to each stage that may be undefined. It sets a flag, because no property sees the stage's state."""
    found: list[Update] = []
    for stage, group in itertools.groupby(updates, lambda each: each.stage):
        own = list(group)
        found += own
        if stage is not None:
            with standing_at(stage.at):
                if (defined := _are_defined(own)) is not None:
                    flag = _flag(machine, name)
                    if flag is None:
                        flag = machine.scalar(f"{name}{_FLAG}", bool, False)
                    flag.is_generated = True
                    found.append(
                        Update(
                            flag,
                            indices=(),
                            adds=False,
                            value=Const(True),
                            binders=(),
                            condition=~defined,
                            at=stage.at,
                            stage=stage,
                        )
                    )
    return tuple(found)


def _flag(machine: Machine, action: str) -> VariableBase | None:
    return next((each for each in machine.variables if each.is_generated and each.name == action + _FLAG), None)


def _is_flag(variable: VariableBase) -> bool:
    return variable.is_generated and not variable.is_local


def _are_defined(updates: Iterable[Update]) -> Expr | None:
    of = Definedness().of
    checked = (update for update in updates if not update.variable.may_be_undefined)
    return _all(*(_for_all(u.binders, _all(of(u.condition), _if(u.condition, of(u.value)))) for u in checked))


def check_action(machine: Machine, action: Action) -> None:
    """Add the property that the guard is defined, and that the writes are wherever they happen."""
    of = Definedness().of
    with standing_at(action.at):
        guard, writes = action.guard, _are_defined(each for each in action.updates if each.stage is None)
        defined = _for_all(action.symbols, _all(of(guard), _if(guard, writes)))
        if (flag := _flag(machine, action.name)) is not None:
            defined = _all(defined, ~Read(flag, ()))
    _declare(machine, action.name, PropertyKind.ALWAYS, defined, action.at)


def check_property(machine: Machine, claim: Property) -> None:
    """Add the property that ``claim`` is defined wherever it is evaluated."""
    defined = definedness_of_property(claim)
    if defined is not None and claim.kind is PropertyKind.INITIALLY:
        raise SpecError(
            f"the initial constraint {claim.name} cannot use an index that may be None. Go through the elements, as "
            "in all(x[a] for a in App if holder == a)",
            claim.at,
        )
    kind = PropertyKind.STEP if claim.kind is PropertyKind.STEP else PropertyKind.ALWAYS
    _declare(machine, claim.name, kind, defined, claim.at)


def definedness_of_property(claim: Property) -> Expr | None:
    """Return the condition under which ``claim`` is defined for all its parameters, or None if it always is."""
    of = Definedness().of
    parts = [claim.condition] if claim.trigger is None else [claim.trigger, claim.condition]
    with standing_at(claim.at):
        return _for_all(claim.parameters, _all(*map(of, parts)))


def definedness(expr: Expr) -> Expr | None:
    """Return the condition under which ``expr`` is defined, or None if it always is."""
    return Definedness().of(expr)


def with_definedness(machine: Machine, selected: Collection[str]) -> tuple[str, ...]:
    """Add to a selection what its verdicts depend on: the generated properties and the auxiliary invariants. An empty
    selection already means all."""
    needed = (each.name for each in machine.properties if each.is_generated or each.remarks.is_auxiliary)
    return (*selected, *needed) if selected else ()


def is_check_of(claim: Property, owner: str, at: Location) -> bool:
    """Return whether the language generated ``claim`` for the action or property ``owner``, which stands ``at``."""
    return claim.is_generated and claim.at == at and claim.name.rstrip("_") == f"{owner}_is_well_defined"


def _declare(machine: Machine, owner: str, kind: PropertyKind, defined: Expr | None, at: Location) -> None:
    if defined is not None:
        name = f"{owner}_is_well_defined"
        while any(each.name == name for each in machine.properties):
            name += "_"
        doc = f"{owner} never uses none where it needs an element, such as in an index."
        if owner in machine._audit.translated:
            doc = f"{owner} raises no error, such as for an index of None, a missing key or the min of an empty list."
        machine.properties.append(Property(name, doc, kind, defined, (), at, is_generated=True))


class Definedness:
    """Computes the condition under which an expression is defined. None means always."""

    def __init__(self) -> None:
        # Holding an expression keeps its identity unique.
        self._known: dict[int, tuple[Expr, Expr | None]] = {}
        self._definitions: dict[Definition, Definition | None] = {}

    def of(self, expr: Expr) -> Expr | None:
        if isinstance(expr, (Symbol, Const, Read, Lookup)):  # whose indices are symbols
            return None
        if id(expr) not in self._known:
            if isinstance(expr, Let):
                found = self._of_let(expr)
            else:
                below = list(map(self.of, children(expr)))
                is_total = not isinstance(expr, Partial) and all(map(operator.is_, below, itertools.repeat(None)))
                found = None if is_total else _combined(expr, below)
            self._known[id(expr)] = expr, found
        return self._known[id(expr)][1]

    def _of_let(self, use: Let) -> Expr | None:
        if use.definition not in self._definitions:
            self._definitions[use.definition] = self._of_definition(use.definition)
        found = self._definitions[use.definition]
        if found is None:
            return None
        # Stored digests depend on which parts the expanded condition shares with the expanded use.
        return Let(found, use.arguments, (lambda: self.of(use.body)) if found.is_encoding else None)

    def _of_definition(self, old: Definition) -> Definition | None:
        name, body = f"{old.name}_is_defined", self.of(old.body)
        if old.stage is not None:  # a false guard must not hide that the writes before it were undefined
            flags = [each.variable for each in old.updates if _is_flag(each.variable)]
            body = _all(~Read(flags[0], ()) if flags else None, body)
            afterwards = None if body is None else replace(old, name=name, body=body)()
            body = _all(_are_defined(each for each in old.updates if each.stage is None), afterwards)
        return None if body is None else Definition(name, old.parameters, body, old.is_encoding)


def _combined(expr: Expr, below: Sequence[Expr | None]) -> Expr | None:
    match expr:
        case Demand(condition=condition):
            return condition
        case Partial(condition=condition):
            return _all(below[0], condition, below[1])
        case Ite(condition=condition):
            return _all(below[0], _if(condition, below[1]), _if(~condition, below[2]))
        case Op(op="&" | "=>", args=(left, _)):
            return _all(below[0], _if(left, below[1]))
        case Op(op="|", args=(left, _)):
            return _all(below[0], _if(~left, below[1]))
        case Quantified(symbols=symbols):
            return _for_all(symbols, below[0])
        case After() if below[0] is not None:
            return After(below[0])
    return _all(*below)


def _all(*parts: Expr | None) -> Expr | None:
    kept = tuple(each for each in parts if each is not None)
    return conjunction(kept) if kept else None


def _if(condition: Expr, defined: Expr | None) -> Expr | None:
    return None if defined is None else ~condition | defined


def _for_all(symbols: tuple[Symbol, ...], defined: Expr | None) -> Expr | None:
    if defined is None or not symbols:
        return defined
    # Over the values of a choice, engines support only the existential quantifier.
    return ~Quantified("any", symbols, ~defined)
